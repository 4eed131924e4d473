// Package study measures a scenario under several configurations and compares them.
//
// A Study varies some factors. Each combination of their levels is an arm, and each
// arm runs once per seed; one such run is a point. All arms use the same seeds, so
// they are compared pairwise. A point is an ordinary plan with measure=on, which
// replays to the same figures.
//
//	sc, _ := experiments.Find("local/tpcb") // or experiments.Compose
//	result, err := study.Study{
//		Scenario: sc,
//		Factors:  []study.Factor{study.Vary("fpw", "on", "off")},
//	}.Run(ctx, study.Options{})
//
// Results do not depend on the number of workers or on resuming. See docs/studies.md.
//
// This package is not supported API and may change in any release.
//
// # From a flag to a table
//
// A study has four stages, which are packages in internal and pass plain values. None of them simulates.
// This package calls them (stages.go), does the runs (queue.go, simulate.go), and prints a finished Result.
// Take the WAL volume in "tornpage study local/tpcb --vary fpw=on,off":
//
//  1. The flag becomes a Factor, and arms.go makes an input for each of its levels. Package describe turns
//     that into a full-size Server, and adds what the user did not state. A short run without checkpoints,
//     the survey, gives the server its Load: the throughput, and how often each page changes.
//     A calibration file takes the survey's place, and the Setup then lists the further runs that it needs.
//  2. Package plan divides the servers of each scenario by one factor, so that a checkpoint cycle is cheap to simulate. It
//     chooses a warm-up that ages the tables, and a window of whole cycles. The result is a Run for each arm.
//  3. The queue simulates that with each seed, and NewPoint divides the window's WAL by its commits. Package
//     figures corrects the page images for what the run could not show, in all metrics that contain WAL.
//     It withholds those that would still be wrong. Arm.summarize then takes the median of the seeds.
//  4. Package alternatives lists the same servers with other assumptions, such as more data. They pass
//     through stages 2 and 3 with one seed, and end with their window. If one moves the answer,
//     ranges.go makes it a range or adds a sentence. So do the bounds of the page images, which need no run.
//
// unsettled.go and backlogs.go withhold the figures of an arm that did not cover whole cycles of its design. further.go lists every
// further run, with the figures that it supplies or withholds. verdict.go judges each arm's safety from all of its runs.
//
// Result.Table finally prints Arm.Metrics. The folder testdata/pinned has the plans and results of twelve studies.
//
// An arm with a duration skips the survey, and runs as it was given. With faults, the window ends a second
// after the last one. The final power cut follows half a checkpoint cycle after a window of whole cycles.
//
// # Differences and intervals
//
// A change between two arms is that of their medians, with the interval of the changes seed by seed. It is reported
// if it is at least 2% and its interval excludes zero. It must be at least 10% between arms with different scale factors.
// With one seed it must be at least 10%, or 50% for a p99 latency or a recovery time, or fourfold for a
// maximum. Arms that keep up with the same rate never differ in throughput.
//
// Intervals are Student's t, widened for the median. They assume roughly normal variation between seeds,
// and are not corrected for multiple comparisons. A withheld figure has empty columns in CSV.
//
// # Bottlenecks
//
// A run samples the writer's sessions about 100 times, and follows each lock wait to the session at the
// head of its chain. A study names the resource behind the most common wait:
//
//   - WAL flushes: Commits wait for a local fsync. The utilization is the share of the time in which
//     a WAL write or fsync was in progress.
//   - CPU: The writer's cores. If their utilization is low, one lock holder at a time is running.
//   - A disk or network, such as "data disk IOPS": That device is at least 80% utilized.
//   - commit latency, page read latency, page write latency: Sessions wait for round trips.
//   - WAL rate limit, backpressure from storage, pageserver ingest: The design throttles the writer.
//   - client round trips: Lock holders are idle in a transaction.
//   - number of clients, offered load: The server could do more than it is asked to.
//   - "a stall in" another name: Commits stopped.
//
// "While row locks are held" means that at least half of the active sessions were queued for locks.
//
// The flag --load of run and replay shows the waits of one run. Its times of wait events are exact,
// and its statements and blockers are sampled (--load-every). Its keys in JSON are load, statements and
// blocking. It samples no replica, and shows no blockers for key-value workloads. Behind the query cache,
// a SQL statement appears as the table operations that it runs. Neither --load nor a study sees lock
// waits inside the data nodes of ndb.
//
// # Steadiness and replay lag
//
// Page images come in a burst after each checkpoint. A study divides the checkpoint cycle into tenths,
// and reports the throughput of the slowest and the fastest. The variation is the standard deviation of
// the tenths, relative to their mean. Noise adds a few percent in short cycles. These figures need
// clients without a fixed rate, and a window of at most ten cycles. The dip after a checkpoint is how far the
// slowest of the first four tenths is below the mean; it needs only enough commits.
//
// Lag is the age of the oldest commit that a replica has not replayed. A study reports it for every
// design with a replica, and says when it grows without bound. The settings standby.protection,
// standby.pool.pages and disk.standby.* make a standby differ from its writer.
//
// # Crash trials
//
// These settings enable crash trials by default: fpw=off, fpw.toggle, checksums=off,
// zero-damaged=on, trust-cache=on, standby.sync=off, ndb.replicas=1 and a quorum.scheme
// other than 4/6. A count of zero is printed with the upper end of its exact 95% interval.
//
// A study of a user's own design also has trials by default. A trial has the arm's settings, but the
// small sizes and frequent checkpoints of a hunt, and none of the study's faults. Every server loses power
// directly after a randomly chosen operation. If that tears no page, the trial is repeated with a further
// power cut just before a server syncs its pages. A torn write to the WAL or to a double-write buffer
// does not count as a torn page. If the data survives and the design overwrites pages, the trial is
// repeated with a kill during a page write, unless the study states kill.torn-writes=off.
//
// If a fault of the study stops a writer that has a standby, the standby is promoted at once, and the
// study counts the commits that it lacked. standby.promote=off restarts the writer instead. As in
// PostgreSQL, a promoted synchronous standby commits nothing until the former writer follows it.
//
// Unless it is given, a study of lake has checksums=off, as Neon does. That default does not enable crash trials.
//
// # Temporary files and the load cache
//
// Simulated disks that exceed their memory go to TMPDIR, or to /var/tmp if that is a tmpfs.
// They are gone when the process ends, even if it is killed. A study that needs over 1 GiB
// for them says so before it starts. If they do not fit, it runs fewer jobs at once, or is
// refused.
//
// Bulk loads are cached in tornpage/loads in your cache directory, such as ~/.cache. A
// study, or a run or replay with measure=on, reuses a load if the executable, the settings
// that shape the data and the contents of the input files are the same. A load is verified
// by its checksum before use, and repeated if it is damaged. It is removed when a new one
// needs the room, or finds it unused for a week. While a load is being cached it takes its
// disk space twice; one that would leave less than 2 GiB free is not cached.
// Set TORNPAGE_LOAD_CACHE=off if a workload of your own loads data that no setting names.
//
// # Estimates
//
// Estimates cover the designs local, doublewrite, mirrored, quorum and lake, and any design that sets
// scenario.Design.Estimate. They cover the workloads tpcb, tpcc, sysbench, bank, ingest and observed.
// They have no latency percentiles, recovery time or network bytes, and leave out autovacuum, deadlocks
// and compaction in storage.
//
// An estimate is computed in four steps:
//
//   - Pages: A trace of at most 100 MB of data divides each table and index into groups of P
//     pages that a transaction touches t times. P grows with the data.
//   - WAL: n transactions after a checkpoint have logged P * (1 - exp(-t*n/P)) images of
//     each group. Buffer pool misses follow from the same formula.
//   - Costs: Short runs on the arm's design and hardware give each device's time per
//     transaction, WAL byte, flush, page read and page write.
//   - Throughput: A queueing model of the clients, under the limits of CPU, WAL flushes,
//     disks, network, row locks and the design's rate settings.
//
// With --duration, or a checkpoint.time up to 5 s, the window is that of the simulation.
// Otherwise it is the third and fourth checkpoint cycle after the bulk load, with the WAL
// records of the first five minutes.
// The age matters, because the first update of a full page logs more than later ones.
//
// The settings keys, tpcc.warehouses, tpcb.branches, sysbench.tables, pool.pages,
// disk.cache, cores and clients may exceed their usual limits.
//
// A table that only gets inserts grows, and with it the groups of an index on random keys.
// A self-check predicts a small simulation from inputs at a half, a quarter or an eighth of
// its size, and --plans saves those simulations. It is one short run, so a single stall can
// move its result a lot. Small data often has another bottleneck than large data, and the summary
// then says which bottleneck was not checked.
//
// The model is weakest in three cases:
//
//   - When page writes saturate a disk, throughput is too high, most of all behind a full
//     double-write buffer.
//   - When checkpoints overrun their distance, a small error in their speed is a large error in
//     WAL volume.
//   - With 16 or more busy cores, throughput is too high, because waits for the WAL insertion lock
//     are only approximated.
//
// # Studies of a real server
//
// With a Server (server.go), a study also runs the server's own settings, and all arms at full load on the
// disks that bound a range. baseline.go, assumed.go and advice.go turn them into the summary. The JSON
// then has "baseline", and each arm has "capacity" for a range or a fixed rate. JSON and CSV also have
// the metrics that are not predictions; baseline.withheld lists them.
//
// Advice takes a setting of --set for a fact about the server, and one of --vary for a question. It
// therefore never recommends an arm that needs other hardware or more shared_buffers.
//
// # Laws
//
// The tests named TestLaw* check these rules on generated designs, workloads and servers, and
// ".ci/soak laws" runs fresh cases of each.
//
//   - Identity: A wrapper that changes nothing changes no figure, or the study names the capability
//     that the wrapper lost.
//   - Conservation: WAL, disk and network bytes agree with what the servers wrote and sent. Sessions,
//     throughput and latency obey Little's law.
//   - Scale: A scaled-down study of a calibrated server has the ratios of a larger one within 10%,
//     or says that it does not.
//   - Choices: If a longer warm-up, another plausible memory or the cycle at full size changes an
//     effect by a third, the study gives a range that includes it.
//   - Monotony: A faster disk or link, or more cores, never lowers throughput beyond the interval.
//   - Advice: Advice needs no hardware that the user did not state, and agrees with the tables and
//     the risk.
//
// # Output
//
//   - --csv FILE: One row per arm. Each metric has KEY, KEY_low, KEY_high, and the same for
//     KEY_diff.
//   - --benchstat FILE: One line per run, for benchstat -col /fpw FILE.
//   - --json: server, summary, ranges, withheld, runs, risk_voided_by, arms[].scale,
//     arms[].verdict.{result,text,crashes,evidence,plan,plan_file},
//     arms[].settings, arms[].bottleneck, arms[].busiest_resource,
//     arms[].lock_wait_share, arms[].whole_checkpoint_cycles, arms[].withheld, arms[].p99_ranges,
//     arms[].metrics.KEY.{median,low,high,n,difference,change_percent}, arms[].crashes,
//     arms[].points, warnings. An estimate adds arms[].limits, estimate.checks and the metric
//     data_write_bytes_per_txn.
//
// The main keys are txn_per_s, commit_p50_ms, commit_p99_ms, page_read_p50_ms,
// page_read_p99_ms, wal_bytes_per_txn, network_bytes_per_txn, cross_zone_bytes_per_txn, disk_bytes_per_txn,
// disk_space_bytes, catch_up_ms, longest_stall_ms and recovery_ms; metrics.go has the rest. A metric that a run
// cannot have, such as page-read latency without a buffer pool miss, is left out.
//
// In the text tables, +438% [+130,+1,200] gives the bounds of an interval that is far from symmetric.
//
// # Limits
//
//   - A study has at most 256 arms and 100,000 runs, and keys is at most 400 million after scaling.
//   - A setting that applies to no arm is refused. One that applies to only some designs
//     gets a warning, as do values with identical measurements.
//   - Concurrent runs share an estimated 1.5 GiB of memory per job, and a run that needs
//     more than three quarters of the machine is refused. --memory replaces both limits.
//
// # PostgreSQL parameters in configuration files
//
// A file may use include, include_if_exists and include_dir. As in PostgreSQL, postgresql.auto.conf
// follows the main file. It is read from data_directory, or else from the main file's folder. The last
// assignment wins, and --set and --vary act as the last line of the last file. --vary refuses what has
// no setting of its own, such as autovacuum; use --set for that.
//
// Each parameter is followed by the setting that it becomes:
//
//   - max_wal_size: checkpoint.bytes: divided by 1 + checkpoint_completion_target, in whole
//     segments.
//   - min_wal_size: wal.kept, in segments.
//   - shared_buffers: pool.pages, and wal.buffer unless wal_buffers is set.
//   - autovacuum = off: vacuum.nap=0s.
//   - synchronous_commit: synchronous-commit; the value local also sets standby.sync=off.
//   - synchronous_standby_names: standby.sync, which is off if it is empty or omitted. A list of
//     several standbys is refused, since the design has one.
//   - wal_keep_size: wal.held. A replication slot, which can hold more, is assumed only with
//     max_slot_wal_keep_size, primary_slot_name or wal_receiver_create_temp_slot.
//   - hot_standby_feedback = on: feedback.every, which is wal_receiver_status_interval.
//   - wal_recycle = off: wal.kept=0 and wal.init-zero=on.
//   - fsync = off, ignore_checksum_failure, ignore_invalid_pages: Nothing; see Study.VoidedBy.
//
// # Design decisions
//
//   - A bulk load always runs in a simulation of its own, cached or not, so a point replays
//     with the same hash outside its study.
//   - Disks spill through explicit reads and writes, in 64 KiB blocks. Rejected: mmap, where
//     a full disk is a signal and no limit can be set.
//   - Studies, claims and validation share one set of defaults. Validation may set only what
//     describes the reference server.
//   - Intervals are Student's t around the median: a rank interval needs six seeds, and most
//     studies have three.
//   - Crash trials run at hunt sizes under the page oracle. At realistic sizes each costs
//     seconds and few tear a page.
//   - Long checkpoint cycles are covered by scaling the whole server down. Pacing the clients or
//     shortening the cycle alone makes nearly every change log a page image.
//   - Each design has its own factor, so that its figures are the same beside any other design. Arms of one
//     design share a factor, because their errors of scaling then cancel.
//   - A survey chooses the scale factor, not a formula for each workload, so that a user's own
//     workload is treated like the built-in ones.
//   - With a checkpoint_timeout under a minute, the warm-up has at most 20 cycles. Such a study is
//     compared with a benchmark on tables that were just loaded. It also checks the steady state.
//   - A scaled-down comparison runs again at a smaller factor, because no rule predicts which workloads scale.
//   - An image policy is shown the full-size server inside the small run, so that its answers move every figure. A full-size
//     run takes too long, and an affordable larger one would miss most limits.
//   - Limits of time are tested on a quiet server, because months under the full load would take days to simulate.
//   - Alternatives follow from plans, not from results, because shards must know them before any point has run.
//   - Another data size or flush time describes another server, so it gets a sentence and not a range.
//   - Row locks are never the bottleneck. Their holders wait for something, and that is what
//     a user can change.
//   - A crash trial is aimed only if it tore nothing, so that most trials run once.
//   - An estimate takes page patterns from the local design and costs from the real one,
//     because loading 100 MB into lake or quorum is too slow.
//   - An estimate checks itself on the user's own arms. A stored table of errors would say
//     nothing about their hardware.
package study
