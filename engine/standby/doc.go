// Package standby is PostgreSQL's streaming replication: a writer on storage local, and
// standbys that have its log and repeat it on disks of their own. They serve reads, and
// one of them takes over when the writer is gone.
//
// This package is not supported API and may change in any release.
//
// # Model
//
//	writer ── commits ──> log ──1──> sender ══ log ══> receiver ──2──> log of the standby
//	   │                  disk                            │                │
//	   └── pages, disk             <── written, synced ───┘   ┌─────3──────┴────4────┐
//	                                   replayed            package replica    pages, disk
//
// The sender reads the log from the files once it is durable (1). The receiver writes it
// to the same place of its own log and syncs it (2). From there it is read for those who
// read from the standby (3), and repeated on the standby's pages (4).
//
// A replica asks for pages as of an LSN, and a standby has one version of each on disk. So
// replay never passes the oldest point that anybody still reads at (Follower.Hold), and the
// few records between that and the newest read are kept in memory: they are applied to the
// copy of a page that is given out. Reads do not wait for the disk's pages, and no old
// version is stored. Rejected: replay and reads in step, where each record waits for the
// slowest page read, and versions of pages, which are what storage quorum is for.
//
// # Tolerates
//
// kill and power-off of each machine and cuts of each link, at any time and together. With
// Config.Synchronous also the loss of the writer's machine for good.
//
// # What a failover loses
//
//	Synchronous 0   commits that were on their way: acknowledged, read by others, and
//	                gone. As synchronous_commit = local, or no synchronous_standby_names.
//	Synchronous n   nothing that was acknowledged or read, if the one that is promoted
//	                has the longest log of n standbys or more. While fewer than n can be
//	                reached nothing commits. As synchronous_commit = on.
//
// With Config.Apply a commit also waits until those standbys show it to new reads, as with
// synchronous_commit = remote_apply. A client then reads its own writes there. Such reads are
// still not linearizable, because a standby shows a commit before the writer does.
//
// With Config.Write a commit waits only until those standbys have written it, as with
// synchronous_commit = remote_write. A failover then loses it if the standby lost power
// before it synced the commit. Killing the standby's process loses nothing.
//
// # Two behaviours
//
// The default of Config is stricter than PostgreSQL. Config.LikePostgres, together with the methods
// WaitForStandbys and PublishOnWake of compute.Engine, behaves as PostgreSQL does. The design
// streaming turns all three on, unless streaming.like=strict. The two behaviours differ in seven places.
//
// The order of commits. By default, the first session that wakes makes all durable commits
// visible, in WAL order. The standby replays them in the same order, so it shows only states
// that the writer shows too. In PostgreSQL each session makes its own commit visible when the
// operating system next runs it. If A commits before B and B's session wakes first, the writer
// shows B without A, while the standby may have shown A without B. No single order explains
// both reads. This is a long fork, and it needs no fault.
//
// A restarted writer. By default, it serves only once its synchronous standbys have all the WAL
// that recovery found. In PostgreSQL only the committing session waits for the standby, and
// a crash ends that session. The restarted writer therefore serves at once, and shows commits
// that no standby has. They were never acknowledged, but a failover can lose what was read.
//
// A cancelled wait. By default, nothing but the standby ends a commit's wait. In PostgreSQL
// the wait can be cancelled (Writer.CancelWaits). The commit is already durable on the writer and
// cannot be undone, so it succeeds with a warning. A failover can then lose an acknowledged commit.
//
// A restarted standby. By default, it replays all the WAL on its disk before it serves, so it
// never goes back in time. PostgreSQL serves from the minimum recovery point, which is as far as
// replay had come when it last wrote a newer page. Until it has caught up, it shows an older
// state than before the restart, and misses commits that remote_apply has acknowledged.
//
// A new connection. By default, a standby connects at once. PostgreSQL first replays all the WAL on
// its disk, after a restart and after every lost connection, so synchronous commits wait for its replay.
//
// A full WAL disk on the standby. By default, the standby exits. In PostgreSQL only the WAL
// receiver fails and tries again, while the server keeps answering reads.
//
// A standby behind the retained WAL. By default, it fetches a new base backup. In PostgreSQL it
// keeps serving its old state until an operator rebuilds it (Config.Rebuild).
//
// # Rules
//
//	Y1  A standby's log is the writer's, byte for byte. It is sent only what is durable on
//	    the writer's disk: no crash of that makes the standby's log the longer one.
//	Y2  What arrives counts in whole records, each of which continues the one before:
//	    nothing else is reported, given out or repeated.
//	Y3  A standby goes on from where its log ends only if the writer's log has the very
//	    record that is last there. CRCs chain, so all before it is equal, too. A log
//	    that went on elsewhere after a promotion is never mixed in.
//	Y4  A copy is given up only where the writer is known to have more: on a newer
//	    timeline, or on the same one with log that begins behind what is here. Else the
//	    copy may be the best there is: it stays, and the standby ends with an error.
//	Y5  What a writer has left on its disks is read from only after the present writer
//	    has agreed to it. A standby's disks are opened by no writer before Promote.
//	Y6  With Synchronous, what Durable says is on so many standbys. Open waits for them,
//	    too: what a boot finds in its log may not have been seen by anybody yet.
//	    With LikePostgres only commits wait for them (WaitReleased).
//	Y7  Pages on a standby's disks are never newer than the oldest point that is read at.
//	Y8  A copy is all files as they are, each block of another moment, and log from the
//	    redo point before. It counts once its log reaches beyond every page.
//	Y9  A standby's recovery begins at a redo point of the writer's (a restartpoint).
//	    It learns of them from the checkpoint records that it replays, however far it lags.
//	    Replay continues while a restartpoint writes and syncs pages.
//	Y10 Log is kept for each standby from the last record on that it has, up to
//	    Config.Local.HeldLog. Who is further behind begins anew.
//	Y11 Promotions are numbered. The number is the upper half of a writer's epoch, so that
//	    epochs of a new timeline lie above all of older ones.
//	Y12 A writer that starts Alone waits for no standby until one follows it. Y6 holds again once
//	    that standby has what was committed meanwhile, which Config.Protected reports.
//
// # Not promised
//
//   - That the old writer is dead: whoever promotes has to see to it (a lease, or the power
//     switch). With Synchronous an old writer without its standbys acknowledges nothing, but
//     it still answers reads.
//   - Who is to be promoted. A synchronous writer that has opened has standbys with all that
//     anybody has seen; of one that has not, they need not have heard.
//   - That the writer keeps row versions for readers (hot_standby_feedback): what it removes
//     early cancels them, see package replica.
//   - Cascades: a standby is followed by nobody.
//   - Repair of a page that tears on a standby's disk while the writer logs no images. Each
//     standby then needs a protection of its own.
//
// # Departures from PostgreSQL
//
//   - By default, those under "Two behaviours". Page writes then also wait for the standbys,
//     and no minimum recovery point is kept.
//   - With LikePostgres, a commit overtakes at most seven others, even if its wait was cancelled.
//   - One connection brings copy and log. A copy begins at the last checkpoint, unless it has to
//     force full-page images. If page writes wait for the standbys, it locks what it reads instead.
//   - Slots are not stored: after a boot the writer keeps what its files have.
//   - The CRC is checked when log arrives, by PostgreSQL when it is replayed.
//   - A former writer whose WAL has diverged fetches a new copy by itself; there is no pg_rewind.
//   - Replay writes the pages that it evicts itself. PostgreSQL also runs its background writer.
//   - Every checkpoint record starts a restartpoint. PostgreSQL waits for the standby's own
//     checkpoint_timeout or max_wal_size.
//   - Config.Retry applies only once a standby has streamed, as if it had been started after its writer.
//   - Only the standby sends heartbeats, while it does not wait for its WAL disk. Timeouts are noticed at the next one.
//   - Streaming resumes after the last whole record, whose CRC shows the writer that the two logs agree.
//     PostgreSQL fetches the current segment again from its beginning.
//
// Sources: PostgreSQL 15 replication/walsender.c, walreceiver.c, syncrep.c, slot.c,
// backup/basebackup.c, access/transam/xlogrecovery.c, xlog.c (CreateRestartPoint).
//
// Reading route: config.go, message.go; writer.go, feed.go; follower.go, line.go, receive.go,
// replay.go, restartpoint.go; testdata: each rule as a story; local/copy.go, local/log.go,
// local/minrecovery.go, local/restartpoint.go.
package standby
