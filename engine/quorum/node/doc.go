// Package node is a storage node of storage quorum: segments, one for each
// protection group that it is a member of, over one log and one store of pages.
//
// This package is not supported API and may change in any release.
//
// # Model
//
//	writer ──> chain, hot log ──> acknowledgement          the foreground
//	                │
//	                ├── gossip: what is missing comes from peers
//	                ├── coalesce: the log up to the floor becomes pages
//	                ├── flush, and the log that the pages cover is dropped
//	                ├── stage: log and pages go to the backup
//	                └── scrub: what has rotted comes from peers
//
// A segment's chain is the entries that its pages do not have yet, each following
// the one before; what lies behind a gap waits beside it. A page as of any point
// between the pages and the chain's end is made when it is asked for, by the page's
// own back-links.
//
// The node's log (package hotlog) holds promises, states of segments and entries.
// Order matters among states only: which entries live, the last history says. The
// pages (package blocks) are never overwritten. Nothing is replayed before a node
// serves.
//
// # Rules
//
//	G1  A node takes log from the newest writer that it has promised itself to, and
//	    from no older one. It answers a takeover once the promise is durable, and with
//	    it all that older writers have left here.
//	G2  It acknowledges what is durable and has no gap, and says so again when asked:
//	    an acknowledgement may be lost, late or doubled.
//	G3  Pages are made from what is never annulled: entries at or below the floor,
//	    which lies at or below VDL.
//	G4  A segment that has lost log has no say in what the group has, until it has
//	    everything that it may have acknowledged. Up to where that is, its writer says,
//	    in answer to a question that is younger than the loss.
//	G5  Who has nothing of a group vouches that it has acknowledged nothing only if
//	    its disk is older than the group, and whole. Its peers tell how old that is.
//	G6  Log is dropped once the pages that it made are durable, and the backup, if
//	    there is one, has it. What the log must go on to say is written again first.
//	G7  Background work gives way to the foreground until too much is kept.
//	G8  A node that has lost log, and so perhaps a promise, obeys no writer until a
//	    read quorum of its peers has told it which ones there were (recall.go).
//	G9  A segment answers for a point only if none of its pages is newer, and if it
//	    knows which log lives of the epochs before that.
//	G10 With a storage monitor, a node that has lost log also obeys the epoch that is
//	    reserved in the volume's register: the peers of G8 may all be on the far side
//	    of a partition (recall.go).
//
// # Promises
//
//   - kill and power-off at any time, and the loss or rot of either disk: the node goes
//     on with what it has, says what that is, and gets the rest from its peers.
//   - A page is given out as of the point asked for, or not at all: Behind, TooOld or
//     Failed say why.
//   - Bytes from elsewhere are checked; what does not decode is logged and ignored.
//
// # Not promised
//
//   - Memory that is bounded while the writer's floor stands still: a reader that
//     holds an old point holds the log since then.
//   - A segment that moves away from a living node: a member that was replaced keeps
//     what it has, unused.
//   - That a failed disk is told from a slow one. An error of the log ends the process
//     (the next boot knows what is durable).
//
// # Repair and disk format
//
// A spare replaces a segment that has not answered for quorum.suspect, or for eight times as
// long if its node answers for other groups. At most eight groups are repaired at once, and
// only while a write quorum answers. Otherwise the load of copying pages makes healthy nodes
// look dead.
//
// Each chunk in the hot log records where its write began, and a write begins only after
// earlier ones are synced. That separates corruption, which peers repair, from a torn tail,
// which is truncated. A marker after each sync would leave a window in which nothing is
// proven. A disk that acknowledges a sync and loses whole sectors of the last write goes
// undetected.
//
// Pages are never overwritten: a flush fills free slots, syncs, and appends to a directory
// with checksums. With two alternating slots, a stale page would be served when the newer
// one rots.
//
// Reading route: config.go, segment.go, memory.go, node.go (the foreground), takeover.go,
// recover.go, recall.go, probe.go; read.go, changes.go; gossip.go, keep.go; fill.go and mend.go (from peers); stage.go,
// unstaged.go, snapshot.go, thin.go, restore.go and origin.go (the backup); observe.go.
package node
