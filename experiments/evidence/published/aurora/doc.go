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
// A mirrored volume continues in one zone after mirrored.degrade.
//
// This package is not supported API and may change in any release.
//
// # Reading the results of Aurora
//
// The benchmarks are simulated on the slides' machine divided by 32, and again divided by 16.
// aurora_setup.go has the inputs that the slides state, and the assumed value and the plausible
// variants of each that they omit. The CPU's speed is fitted to the slides' sustained rate of
// writes, and the other benchmarks are predicted with it. The published results were known.
//
// Data and checkpoint distance shrink 32 times more than the machine, so a checkpoint cycle takes
// a few seconds instead of a minute. Their ratio decides the page images, and is as published.
// The runs are too short for autovacuum, and the buffer pool holds all data.
//
// Recovery and loading are the work of one process, which gets the whole disk and network.
//
// For durability, the engine runs with one zone's disks erased, together with each subset of
// the other four nodes. The claim aurora-loss-rate compares a Monte Carlo simulation of
// those outcomes with model.Durability, not with a published figure.
package aurora
