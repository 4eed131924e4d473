// Package member says who the members of a protection group are, and what a
// quorum of them is. Pure code: no tasks, no I/O.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// A group has as many members as its scheme says, each on a storage node of its
// own. An LSN is durable in the group once a write quorum has everything up to
// it; a read quorum finds whatever is durable.
//
// Who is suspected of being dead gets a replacement at once, and nobody decides
// yet: one set of members holds the suspect, one its replacement, and a write
// needs a quorum of both. Then either the suspect returns (Revert) or the
// replacement has caught up (Complete). While it is filled, log may be counted
// without it (With), or a healthy member could not be replaced without a stall when
// the others are just enough. A second failure inside the first doubles the sets
// again:
//
//	epoch 1   ABCDEF
//	epoch 2   ABCDEF ABCDEG                  F is suspected, G joins
//	epoch 3   ABCDEF ABCDEG ABCDHF ABCDHG    E is suspected, H joins
//	epoch 4   ABCDEG ABCDHG                  G has caught up, F is out
//
// # Promises
//
//	Q1  Every write quorum meets every read quorum and every write quorum of
//	    its group.
//	Q2  Every write quorum of a group meets every read quorum and every write
//	    quorum of the group that any one change makes of it.
//	Q3  No change stops writes: members that nobody suspects and that were a
//	    write quorum before it are one after it. With 4/6, ABCD always suffice.
//	Q4  What was durable stays in reach of every read quorum through any
//	    number of changes, if callers keep the rules below.
//	Q5  Reached is the highest LSN that a write quorum has. It allocates nothing.
//	Q6  Decode never panics, and what it accepts is a group that New and
//	    Suspect could have made.
//	Q7  Who has heard from a read quorum of each set (Heard) has met every write
//	    quorum of the group that any one change makes of it.
//
// # What callers do
//
//   - A change counts once a write quorum of the old group has stored it. Then
//     whoever still reads by the old group meets a node that knows better (Q1).
//     The other direction of Q2 does not hold: after Complete, the old group's
//     read quorums can miss a new write.
//   - So a new writer looks for a newer group until it has heard enough (Q7): one
//     that was never counted may have been found, and used, by a writer since.
//   - The newest group is that of the newest writer, and then of the highest epoch:
//     what a writer has not counted before it died may be lost, and its epoch is used
//     again.
//   - A replacement joins empty, whatever its node held before.
//   - Reached can fall when a replacement begins to count, for it may lag behind.
//     What was durable stays so: keep the highest answer. Revert and Complete
//     never lower it.
//   - Complete comes when the replacement has all that was durable when it
//     joined, or, if log was counted without it at first, when it began to count:
//     its SCL is at least that highest answer. Later writes need no such care, they
//     had a quorum with the replacement in it.
//   - A change of members itself always needs the quorum with all replacements.
//   - Revert is for a suspect that still has its log, or to give up on a
//     replacement. Who comes back without its log is still to be replaced.
//
// # A departure from Aurora
//
// The paper reads by a quorum of any set while a change is under way. That loses
// data: C, D, E and F store a record, F is suspected, G joins, the writer dies;
// A, B and G are three of ABCDEG, and none of them has the record. Here a read
// needs a quorum of the first set, the one without replacements, which every
// write had. Nothing wider is safe before a replacement has caught up, and then
// Complete makes it count.
//
// # Not promised
//
//   - Q1 to Q4 and Q7 for a scheme that is not Repairable. NewScheme accepts it, so
//     that a run can show what it loses.
//   - Repair with ThreeOfThree: a dead member is part of every write quorum, so
//     no change can be stored without it. Only a storage monitor, which decides
//     outside the group, can replace it (rule V13 of package quorum).
//   - Places: a quorum counts slots. That a replacement lies in its slot's zone is up to whoever picks it.
//
// Source: Verbitski et al., Amazon Aurora: On Avoiding Distributed Consensus for
// I/Os, Commits, and Membership Changes, SIGMOD 2018, §4.
//
// Reading route: scheme.go, member.go, quorum.go, change.go, codec.go.
package member
