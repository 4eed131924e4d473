// Package quorum is storage in which the log is the database: a writer sends log to
// six segments of each protection group, in three zones, and never writes a page.
// The segments (package node) make pages from the log.
//
// This package is not supported API and may change in any release.
//
// # Model
//
//	writer ── entries ──> six segments of each group ── pages ──> writer, replicas
//	   ^<──── SCL ─────────────┘     └── gossip ──┘
//	   └── durable log ──> replicas (Follower)
//
// A mini-transaction is one log record, and the volume has one log. A record goes
// whole to each group whose pages it changes; there it is an entry, with a link to
// the group's entry before. An epoch is a boot of a writer.
//
//	SCL    up to where a segment has the group's entries without a gap
//	PGCL   up to where a write quorum of the group has them
//	VDL    the end of the last record that, with every one before it, is complete
//	       in all of its groups: what is durable
//	PGMRPL (floor) the oldest point that anybody reads at
//
// Each rule of the protocol has a conversation in testdata; begin with writing.
//
// # Rules
//
//	V1  A group begins with the membership that its number and the configuration
//	    give: all who open a volume have the same configuration.
//	V2  An LSN is used once. Its upper 24 bits are the writer's epoch, the others a
//	    place in that epoch's log, which has room for 1 TiB.
//	V3  What survives of a group is one chain: the first entry taken over follows
//	    the last one that was complete, and each one its predecessor.
//	V4  VDL looks at records, not at groups: the oldest incomplete one holds it back,
//	    an idle group never does (testdata/durable).
//	V5  A new writer has promises of a read quorum of every group before it looks at
//	    anything: from then on no older one can complete a record (fencing).
//	V6  What a new writer finds above the durable point it first brings to a write
//	    quorum, and then shows (recovery).
//	V7  What it does not find is annulled. The volume's history says so, a list of
//	    epochs with their ends; the one of the newest epoch counts (truncation). It
//	    says what may live, not that it is there: its writer may have died before V6
//	    was done (interrupted).
//	V8  It annuls nothing that it could have read: a segment that answers late with
//	    unknown log makes it begin again, but only once while that segment's disk is stalled.
//	V9  A group takes log once a write quorum of it has the history, and a write
//	    quorum of group 0 knows that it exists: no later writer can overlook it.
//	V10 A membership counts once a write quorum of the one before has stored it. Log
//	    waits for no replacement that is being filled. When that has its pages, its say
//	    in recoveries, and all that was durable as it joined, log needs a quorum with it
//	    too; and it takes over once it has all that was durable then, also if another
//	    writer has begun the change (membership, moving, returning, opening_amid_changes). What a
//	    newer writer says of the members replaces what older ones have said
//	    (forgotten_change).
//	V11 A read names its point, and the end of the group's last entry up to there:
//	    any segment that has come so far can answer (reading).
//
// # Rebuilding a lost write quorum
//
// V10 cannot replace members once only three are left. With Config.Rebuild, a storage monitor
// (Monitor) then fences those three, fills a spare from them, and publishes the new members.
// The other three may only be cut off, and they are a read quorum too. So the decision is made
// outside the volume, in a register: one object that changes by compare-and-swap.
//
//	V12 Every takeover, of a writer or a monitor, first reserves its epoch in the register.
//	    So does every retry (two_halves).
//	V13 A monitor publishes members only while its epoch is the newest reserved one, after
//	    V5, and only members of which every read quorum has all durable WAL: a spare is
//	    filled first. It publishes the end of earlier changes before it begins its own (rebuild).
//	V14 A takeover starts from the published members, and ignores what nodes have from
//	    earlier epochs. A group that begins later leaves out the nodes that were silent
//	    then, in exception to V1 (rebuild_growth).
//
// No acknowledged commit is lost. Every old write quorum includes a fenced node, so the monitor
// finds each commit, and the old writer completes no more; G10 of package node keeps that true
// if a fenced node loses its disk. A rival with a lower epoch lacks its write quorum, and cannot
// publish. One with a higher epoch has reserved it either before the publication, which then
// fails, or after it, and knows the new members. A monitor that dies leaves a history on a minority
// and a change that never counted, as a writer may.
//
// Three things keep rivals from fencing each other for ever. A writer reserves only once a write
// quorum answers its probes. A monitor acts only after the register has been unchanged for
// Config.Rebuild, and keeps rewriting it while it copies. It gives up when no node stores anything.
// It then waits longer before its next attempt, and prefers other spares to those that stayed empty.
//
// The rebuild replaces as few members as a write quorum needs. V10 replaces the others, under the
// writer or, if there is none, under a monitor. A spare outside the member's zone is taken only
// after Config.Rebuild, and the writer moves that segment back when the zone returns. A writer
// that loses its quorum during a change stops, if the next one can open on the new members (ErrStranded).
//
// # Promises
//
//   - Those of engine.Storage. S3 holds with one zone lost for writes, and with one
//     node more for reads of the log, from which a monitor restores the write quorum.
//   - With fewer nodes nothing is acknowledged and nothing acknowledged is lost: the
//     volume goes on when they return.
//   - To open takes no redo, and reads some MiB of log at most, after any load.
//   - A lost disk, rotten pages and rotten log are filled by peers while writes go on
//     (filling, damage, log_damage).
//   - A replica gets whole records in the volume's order, and none that is not durable.
//   - Restore makes a volume as of any record end that the backup has (package backup);
//     Past tells which these are.
//
// # Not promised
//
//   - That a writer is never stopped for nothing. A takeover that arrives late, from a
//     boot that has died since, fences the present one; so does a node that has
//     promised the same epoch to a candidate that failed. Boot it again.
//   - A beginning without all nodes: a new volume needs each of them once, because a
//     lost volume must not be taken for a new one.
//   - With a monitor: that the volume opens while the register is unreachable (an open writer
//     goes on), or that it survives the loss of the register. Nor a rebuild from three
//     copies if one of them was being replaced by a spare that is gone too (rule Q7).
//   - Old versions: a read as of a point that nobody holds gives ErrOld.
//   - More than 16 million boots of writers, or a change of Config's geometry.
//
// # Departures from Aurora's papers
//
//   - The epoch is in the LSN, in place of numeric truncation ranges above VDL plus
//     the allocation limit. A range that reached a minority before its writer died can
//     annul later log; a list of (epoch, end) cannot.
//   - Fencing comes first and by promise, not last: while a new writer still looks
//     around, an old one that lives could complete what the new one is to annul. Two
//     candidates may choose the same epoch, so a promise names its owner.
//   - A record's end is a consistency point, so VCL is VDL.
//   - While a member is being replaced, a read needs a quorum of the set without
//     replacements, and so does a write until they are filled: see package member.
//   - Errata: pages are evicted when their LSN is at most VDL (SIGMOD 2017 prints the
//     reverse), and replicas apply what is at or below VDL (SIGMOD 2018: above).
//   - By default, sending has no timer, as there. Sending again has one, and so have signs of life:
//     without them an idle volume would not notice that its copies disappear.
//   - A writer that is up replaces failed segments itself. The papers require a write quorum
//     for every change of members, and do not say how three copies authorize one: V12 to V14
//     are this package's own, and a rebuild restarts the writer.
//
// Sources: Verbitski et al., Amazon Aurora: Design Considerations for High Throughput
// Cloud-Native Relational Databases, SIGMOD 2017; On Avoiding Distributed Consensus
// for I/Os, Commits, and Membership Changes, SIGMOD 2018.
//
// # Design decisions
//
// WAL, acknowledgements and gossip are datagrams: an acknowledgement is one increasing
// number, and connections would hide the gaps that gossip exists to fill. Records link back
// by volume (to find the end of the log), group (to detect gaps) and block (to build a page
// without an index).
//
//   - Extents of relations are assigned to groups in a map that is stored on ordinary pages,
//     so recovery, replicas and restore can read it as of any LSN.
//   - Group 0 records the other groups and the XID horizon, so a new writer need not read
//     old WAL.
//   - A replacement is a learner until it has both WAL and pages. Requiring both quorums at
//     once would stall commits when two other nodes are down.
//   - Replicas apply WAL to cached pages only. Comparing commit LSNs cancels fewer queries
//     than PostgreSQL's oldest-XID test. Feedback reports an LSN, because a replica does not
//     know transactions that have logged nothing.
//
// Reading route: testdata/writing, config.go, policies.go, writer.go (Append, ReadPage), send.go
// and group.go (from entry to VDL), open.go and cut.go (taking over), repair.go
// (members), read.go; probe.go, monitor.go, rebuild.go and placement.go (the storage monitor);
// stream.go and follower.go (replicas); restore.go, past.go, window.go;
// inspect.go (for checks). Then package node.
package quorum
