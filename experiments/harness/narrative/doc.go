// Package narrative records the facts of a run, and says what happened in a few statements. It links no database.
//
// Every traced run keeps a Record, which verdicts and all reports read. A Log adds what only statements need, and
// a Transcript every event in words. Record.See is their only listener.
// Three passes follow:
//
//  1. Detect derives Findings from those two, the history and the design's MarkMeanings. They have no text.
//  2. Package harness/rerun optionally gives each Episode of harm its Cause.
//  3. A writer puts the findings into words, as Statements or as Highlights. The Chart needs no cause.
//
// A Statement has facts from the record, and at most a cause that reruns have shown. What did not happen is left out, and so is
// what the run does not prove. The final power cut, which ends every run, is named apart or left out.
//
// This package is not supported API and may change in any release.
//
// # Causes
//
// An episode is clearly smaller in a rerun if a stall is half as long there, or is shorter by 50 ms and 5%, if a quarter of the events remain,
// or if one of the servers that a statement names lacks the event.
// A statement says "because of" only for a Cause without which at most half of the episode remains. Steps and settings face the same
// test. If its episodes have different causes, it says "partly". It also says where reruns did not decide.
//
// # Writes
//
// A write is a put, a compare-and-set, or a transaction that its workload reports as changing data. It is
// acknowledged when its client learns that it has committed; a compare-and-set must also have swapped. If the
// workload cannot tell writes from reads, all its operations count, and the text calls them so.
//
// # The statements
//
// Each paragraph ends with the names of the statement's Numbers.
//
// UntestedSteps: steps that began before the workload's first operation, or while no client had operations left
// (during_setup, without_clients).
//
// Stall: the time between two successive acknowledged writes in which clients had requests outstanding (stalls, longest_ns, total_ns).
// The first statement's numbers count all stalls of the run. A request is a write, an unanswered read, or an attempt to connect.
// A client has none while it thinks, sleeps, has finished, is down or is paused, nor before the workload's first operation.
//
// clock.FindStall measures it, as it does for the check "service". A series of requests is a stall if clients waited for the
// run's limit in it, or if ten writes failed over that time. The limit is ten times the median latency of the commits that met no fault, and
// at least four times their 90th percentile. Away from every fault it is five times as long, because healthy servers pause too.
// It is at most 100 ms if the first writer was down or paused for half of the gap, and at most the clients' timeout
// (or ten median latencies) if a design's mark shows that a server waited in it.
//
// The details follow the requests to their server, which was down, paused or restarting, or else name their wait event.
// A wait for storage is followed to the server's own disk, or to those of the design's other servers that were down, paused,
// cut off or waiting for a disk. Each wait must have lasted for more than half of the stall.
//
// Slowdown: ten or more answers that each took half of that limit, with at most two faster ones in a row between them.
// Near a fault, it is also ten answers that took twice the median latency, with at most eight faster ones in a row, if the
// throughput fell by a quarter. It must last four times their median latency, and so must a stall within one of the first sort, unless the writer was down in it
// (slowdowns, longest_ns, median_ns, usual_ns).
//
// ReadOutage: as Stall, for reads on replicas and on the writer, whose limit is at least that of commits.
// Failed reads are stated if reads stalled or a fault was active (failed, and the numbers of Stall).
//
// RefusedWrites: writes that a running server aborted, other than in a conflict (refused).
//
// ServerEvents: the ends and restarts of servers, their Acted marks, and disks that filled up (events).
//
// Failover: a server opens as the writer, and the previous writer was another. The first one is System.FirstWriter, even if
// it never opened. Without a single writer, a failover is the outage of a server with peers in its role, during which a
// new write was acknowledged (failovers).
//
// TornPages: the tears of package pagehistory. If a torn page is overwritten before it is read, the server's next repair mark
// says with what. If it is read first, a PageDamaged mark says that it was not repaired. Torn blocks of other files, such as
// the WAL, count only as other_blocks (torn, by_final_power_cut, and those of restored_from_image, rebuilt, restored,
// overwritten, discarded, not_repaired, read_back, not_read, undetermined and other_blocks that are not 0).
//
// LogGap: a server's marks from LogGapFound or LogGapFilled to LogGapClosed. A gap that closes by itself within 10 ms is only
// reordering, and is left out. The gap with the most records is described (filled, not_fetched, resent, and records if known).
//
// LostCommits: the commits in the run's rollbacks, which its design reports as the price of its settings
// (before_final_power_cut with its epochs and span_ns, and by_final_power_cut). Any other acknowledged write is lost if its
// commit LSN lies beyond the end of the WAL that a later writer recovered. The text never says that the design allows
// that, and a loss that LSNs do not prove is left out (beyond_recovered_wal, if not 0).
//
// Anomalies: what PostgreSQL's streaming replication allows and the strict design rules out. Long forks and missed own writes
// are those that the checks excused (those of long_forks, missed_own_write, rewound_reads, lost_recovered, lost_cancelled and
// lost_unsynced that are not 0).
//
// UnknownWrites: writes whose outcome their clients never learned. One has committed if a read or an audit shows it, and had no
// effect if the audit after the final power cut shows what it would have replaced. Where every commit in the WAL belongs to
// one operation, the commits that nobody acknowledged give the exact number. Ops are a write and a read that saw it
// (unknown, committed, no_effect, undetermined).
//
// StaleReads: a replica read is stale if its snapshot LSN precedes a write to one of its keys that was acknowledged before the
// read began. A transaction without keys reads everything. Its age is the time from the earliest such acknowledgement to the
// start of the read. Ops are a write and a read that missed it, of one client if possible
// (replica_reads, stale, oldest_ns, missed_own_write).
//
// SlowestCommit: the acknowledged write with the longest time from its call to its return. Ops is that write
// (commits, slowest_ns, median_ns).
//
// Reading route: record.go, system.go, statement.go, log.go; detect.go, finding.go, pace.go, flow.go, waits.go, and one file
// for each other kind; write.go, highlights.go, chart.go; timeline.go and transcript.go.
package narrative
