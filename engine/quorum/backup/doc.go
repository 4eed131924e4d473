// Package backup is how a volume's continuous backup lies in object storage: the
// log of each protection group, and now and then its pages. Storage nodes write
// it, a restore reads it, and a process copies it to another region. No state but
// what object storage has.
//
// This package is not supported API and may change in any release.
//
// # Model
//
//	P/log/GROUP/TO-FROM-UPTO  entries of the group that lead from the end of one to
//	                          the end of another; behind TO there is none up to UPTO
//	P/index/GROUP/AT-TAKEN    where the group's pages as of AT are, complete since TAKEN
//	P/pages/GROUP/PART        some pages
//	P/history/EPOCH           which log of earlier writers counts
//	P/from/GROUP/AT           nothing older than the snapshot as of AT counts any more
//	P/pins/GROUP/AT-HOLDER    somebody reads that snapshot, or builds on it
//
// Numbers are hexadecimal, 16 digits, a group 8. P is the volume's prefix, of its
// own for each volume.
//
// One segment of each group writes, the first member that can; the others hear how
// far it is, give up their log only then, and go on in its place if it stops. While
// object storage is away their logs grow and nobody waits for it.
//
// A restore (quorum.Restore) looks for the newest point at or before its target for
// which every group has everything, and has new nodes make segments: the log since
// the snapshot is a segment's chain, and the snapshot's pages come when somebody
// asks for them, or in their turn. So the copy opens at once, whatever its size.
// Each step has a conversation in testdata.
//
// With a window (node.Backup.Keep) the backup stops to grow: who stages also thins out
// what no restore to a point within the window needs (Thin; testdata/window, held).
//
// Another region has an object service of its own and a process that copies the backup
// there (Follow; testdata/region). A restore there reads that service only.
//
// # Rules
//
//	B1  Only entries that are never annulled are put, so two writers of one
//	    stretch put the same, and stretches that overlap agree.
//	B2  A stretch is put only where the backup reaches its FROM already. So what
//	    lies behind a snapshot has no gap, whoever puts it, save where a new
//	    snapshot says so.
//	B3  An index is put last, and the parts that it names are never put again:
//	    their numbers are drawn.
//	B4  An index may name parts of older ones: pages that have not changed are not
//	    put twice, unless most of their part is no longer in use.
//	B5  The window begins with the newest snapshot that was complete when its time
//	    began. That snapshot, all later ones and all log behind it stay, and so does the
//	    word that no log follows it.
//	B6  Whoever reads a snapshot, or builds on one, first puts a pin and then looks
//	    where the window begins. Whoever thins first says where it begins and then
//	    looks for pins. So one of them sees the other, whatever is late or dies.
//	B7  Whoever thins lists parts, then pins, then snapshots; who makes a snapshot puts
//	    its pin, parts, index, and then lets go of the pin. So a part that no listed
//	    snapshot names and no pin covers is nobody's.
//	B8  A copier lists snapshots before log, and puts a snapshot's log first: so the
//	    copy has no gap that the original has not.
//	B9  The copy of no group is thinned beyond what those of all groups have come to:
//	    the original may be gone, and a restore needs a point that all have. A new
//	    group may have staged nothing yet, so the copy also keeps the original's window.
//
// # Promises
//
//   - Cover never leads over a gap, whatever is missing, doubled or damaged.
//   - Decoders never panic, and say what is wrong with which object.
//   - Thin never deletes what a restore to a point of the window needs, nor what one
//     that has begun still reads; two at once, and ones that died half-way, included.
//   - Under a steady load what is kept is bounded: at most twice the pages, and the log
//     and changed pages of one and a half windows.
//
// # Not promised
//
//   - A window that is exact to more than the nodes' clocks agree.
//   - A hold by somebody who is silent for an hour: a restore that was away for longer
//     may not find its pages any more, and has to begin again. The same hour passes
//     before what a dead node or restore held can go.
//   - Two copiers of one volume at once.
//   - A past before a loss of the whole backup: the next snapshot begins a new one.
//
// # Marks
//
//	backup.staged              a stretch of log is in object storage
//	backup.snapshot            so are a group's pages
//	backup.snapshot-disturbed  they changed meanwhile: it is tried again
//	backup.looked              a segment has looked how far others have come
//	backup.unavailable         object storage is away
//	backup.log-read            staged from disk: memory had given it up
//	backup.gap                 nobody has the log that comes next
//	backup.thinning            something that has left the window is about to be deleted
//	backup.thinned             all that had is deleted
//	backup.pinned              something had, and somebody still reads it
//	backup.pin-expired         who had put a pin was silent for an hour
//	backup.copied              a stretch of log is in the other region
//	backup.snapshot-copied     so is a snapshot
//	restore.segment            a node has a segment again, if not its pages
//	restore.page-asked         a reader got a page out of turn
//	restore.complete           a segment has all its pages
//	restore.done               the copy can be opened
//
// # Gaps and retention
//
// Snapshots are taken as of one LSN, since truncation would leave a fuzzy one without base
// pages. Nodes keep WAL until it is uploaded, and a replaced member uploads what it still
// has. If every member reports that it lacks the next record, or nobody supplies it for a
// minute, the backup restarts from a new snapshot. A restore into that hole stops at the
// last point before it, and reports that LSN. A target inside a gap of the backup is
// refused.
//
// The newest point that every group has backed up is kept even if it is older than the
// retention window. The writer sends that LSN to the nodes. Restores protect their data with
// pins, because a grace period would have to outlast the slowest restore.
//
// Reading route: testdata/restore, volume.go, cover.go, index.go; testdata/window,
// thin.go, pin.go; copy.go; then stage.go, snapshot.go, thin.go, restore.go and
// origin.go of package node, past.go, window.go and restore.go of package quorum.
package backup
