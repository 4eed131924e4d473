// Package aurora is the experiment that compares quorum storage with mirrored
// volumes (RDS Multi-AZ), and its replicas with streaming replication: network
// traffic, commit latency under faults, recovery, restart, failover and replica lag.
//
// Each case is a study (package study) of two designs with the same seeds, network
// and disks. The workload is bank transfers, which have no hot row, so that
// transactions wait for storage and not for each other. Goals are what the design
// implies, never a number of milliseconds.
//
// Aurora is a second experiment on the same parts. It scales down the published
// benchmarks of Aurora PostgreSQL and gives each figure a value to compare with.
//
// A mirrored volume here waits for a lost copy; it never continues with fewer.
//
// # Reading the results of Aurora
//
// The throughput and checkpoint claims use the analytic model at the published sizes, all on
// one machine; aurora_estimates.go has its published, assumed and fitted inputs. The fitted time of
// a statement is about ten times the calibrated one, and stands for parsing and contention.
//
// PostgreSQL's checkpoints are held to their distance (estimate.Checkpoint.Hold). As a setting, the
// distance would be overrun: thousands of runnable sessions leave the checkpointer little CPU.
// PostgreSQL would then log few page images, and be almost as fast as Aurora. Other readings of
// the slides also match fewer ratios.
//
// The other benchmarks are simulated on two cores with the calibrated CPU costs. Each core has
// 1/4,096 of the data (recovery: 1/1,024), 1/32 of the clients and 1/8 of the instance's EBS
// limits, half for WAL and half for data. They assume uniform keys, 10 Gbit/s, and a checkpoint
// every 12.5 GB where the slides give no distance.
//
// Recovery is timed after a crash just before a checkpoint completes.
//
// For durability, the engine runs with one zone's disks erased, together with each subset of
// the other four nodes. The claim aurora-loss-rate compares a Monte Carlo simulation of
// those outcomes with model.Durability, not with a published figure.
package aurora
