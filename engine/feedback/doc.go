// Package feedback tells a writer which snapshots its replicas still read by, so that
// vacuum and pruning leave them what they need (PostgreSQL's hot_standby_feedback).
//
// This package is not supported API and may change in any release.
//
// # Model
//
//	replica: oldest snapshot ──── its LSN, a datagram now and then ───> Listen ──> txn
//	replica: ...             ───────────────────────────────────────────┘  the oldest of all
//
// A snapshot is an LSN on replicas too, so an LSN says it all. Which row versions and
// index pages that means is for the writer's transactions to say (txn.Manager.Keep):
// only they know every transaction. The storage has no part in it.
//
// # Rules
//
//	N1  A replica's oldest snapshot only grows newer, so a datagram that is lost,
//	    late, doubled or out of order keeps too much for a while, and never too
//	    little.
//	N2  The writer believes a replica for Config.Expiry after it has heard of it, by
//	    its own monotonic clock. One that is dead or cut off holds back nothing then.
//	N3  A read holds back the writer for Config.Longest at most, by the same clock.
//	N4  What could be removed before a replica was first heard of, or after it was
//	    given up, does not become needed again.
//
// # Not promised
//
//   - That no read is cancelled: not those that began before this boot of the writer
//     knew the replica, nor what N2 and N3 let go, nor those of a replica that restarts
//     at an older LSN than it had reported. What is removed all the same, the replica
//     settles (package replica, rule L5).
//   - That somebody who sends datagrams is a replica: checksums find damage only.
//
// # Departures from PostgreSQL
//
//   - There a standby says which XID its oldest snapshot needs.
//   - There the need ends with the walsender's connection, and with a replication slot
//     never. Here there is no connection, so it ends with time.
//   - Config.Longest has no counterpart there since old_snapshot_threshold is gone.
//
// It is off unless Config.Writers names somebody. It costs the writer space for the
// sake of another machine's reads; PostgreSQL has it off, too.
//
// Reading route: config.go, message.go, teller.go (replica), listener.go (writer).
package feedback
