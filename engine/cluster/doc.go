// Package cluster makes one database of several instances over one volume: one
// writes, the others read, and when the writer is gone a replica takes its place.
//
// This package is not supported API and may change in any release.
//
// # Model
//
//	instance ──── report ────> monitor ── decision ──> its disk
//	    └──<── orders, lease ──────┘└──<── who is the writer? ── Names ┐
//	    └───────────<── what are you? ────────────────────── Driver ─── client
//
// Instances report to the monitor all the time. It answers who is the writer of
// which term, and gives that one a lease. When the lease has run out, the first
// instance that lives, in the order that the user gave, is promoted: a term of its
// own, kept on disk before anybody is told.
//
// A promoted replica takes the volume over, which fences the old writer there. Its
// cached pages stay, but for those that have changed since: it begins warm. An
// instance that is no longer the writer becomes a replica.
//
// Clients find the writer by name, from an answer that they keep for its time to
// live, or by a driver that knows all instances and asks them.
//
// # Rules
//
//	F1  For each term there is one decision, and terms only grow: whatever dies
//	    while one is being made, at most one of two is ever told.
//	F2  What the writer answers was the latest at some time after it was asked: its
//	    lease still runs once the answer is made. Without one it holds the answer
//	    back until it has one again, or breaks the connection.
//	F3  The monitor promotes only when the last lease that anybody may have is over;
//	    a writer serves only after a lease that it had since it opened the volume.
//	    So who reads from an old writer reads before a newer one has begun.
//	F4  Writes need no lease: the storage refuses those of an old writer.
//	F5  A page stays cached over a promotion only if the log shows that it is as the
//	    new writer would read it.
//	F6  A writer that lives and does not get to serve loses its place, if another
//	    instance lives. If it has never served, its successor gets twice the time.
//	F7  With several monitors, the writer needs leases from a majority. Each monitor
//	    enters a new term only after its own last lease has ended, so two majorities
//	    never overlap in time. A new term needs a majority's pre-vote.
//	F8  In a switchover the writer drains its transactions and stops answering before
//	    it releases its lease. The monitors then promote without waiting for expiry.
//
// # Not promised
//
//   - That anybody is promoted without a majority of the monitors, or that the writer
//     answers then for longer than its lease. A monitor that dies or loses its disk
//     never makes two writers.
//   - That sessions live on: those of an instance that changes its role end with an
//     error that says so.
//   - That the first in the order gets its place back.
//   - That a name leads to an instance that serves: it is as old as its time to live.
//   - Leases where two clocks differ in speed by more than Config.Drift.
//
// Sources: Gray and Cheriton, "Leases", SOSP 1989; Aurora's failover tiers and
// endpoints (AWS, User Guide for Aurora). An incident in which both instances of a
// planned failover wrote (Hightouch, "Uncovering a race condition in Aurora
// RDS") is what F4 keeps from doing harm.
//
// # Switchover
//
// The target asks the writer to step down. The writer refuses new transactions, gives open
// ones cluster.lease to finish, and releases its lease (marks cluster.draining and
// cluster.released). It keeps the lease if an asynchronous commit is still not durable
// by then. Otherwise the monitors promote the target at once. If it dies, an ordinary
// failover follows. Nothing happens if the target is down, is the writer, or cannot reach
// the writer within cluster.opening. The step needs the simulator. A client that dials the
// old writer by its cached name may be disconnected without an answer.
//
// # Reader endpoint
//
// With cluster.readers=balanced, each new read connection goes to the next replica that
// serves, or to the writer if none does. A promoted replica leaves the rotation and the old
// writer joins it. Open connections are not moved. Unlike Aurora's DNS name, the endpoint
// runs in the client and asks the instances.
// Under serve, a relay on --reader-port takes its place.
//
// # Design decisions
//
// The term number encodes the writer, so monitors need no log to agree.
//
// With pool.lasting=on the buffer pool survives a process crash. A frame is unsealed before
// each change and sealed after; the next writer keeps sealed frames at or below the last
// known durable LSN. A copy or checksum per change would cost more than the change.
//
// Reading route: config.go, monitor.go with decision.go, election.go, member.go,
// instance.go, writer.go, kept.go, clients.go, readers.go; message.go.
package cluster
