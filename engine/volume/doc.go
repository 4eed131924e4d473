// Package volume is a network volume: disks of a machine that are kept by
// servers elsewhere, as Amazon EBS keeps them, and mirrored into a second zone,
// as RDS Multi-AZ does. It is the baseline that quorum storage is held against:
// storage local runs on it unchanged.
//
// This package is not supported API and may change in any release.
//
// # Model
//
//	zone a:  writer ──1──> volume ──2──> mirror
//	           │3
//	zone b:  standby ──4──> volume ──5──> mirror
//
// Attach gives a machine whose disks are a page cache above such a volume. What
// is dirty becomes entries of one log, numbered by the writer; each server has
// the log in a journal and carries it out on its files. A server acknowledges an
// entry once its own journal and its mirror's have it. The writer sends it on
// to the standby only then, and a Sync returns once that chain has answered too:
//
//	latency = trip + max(volume, mirror) + trip to zone b + max(volume, mirror)
//
// Steps 1, 3 and 5 are sequential, and all four copies must answer: a 4/4 quorum.
// Mirror, Standby and the standby's mirror can each be left out.
//
// A zone is current if it has every acknowledged entry, and otherwise stale. A register outside
// both zones says which are current (Config.Register). A writer may attach in either zone.
//
// # Tolerates
//
// kill and power-off of any of its machines, cuts of any link, at any time and
// together; and the loss of one server's disk, if it has a mirror. While a copy
// in the writer's zone is away, nothing is acknowledged. While one in the other
// zone is, writes pause for Config.Degrade, and then continue with two copies.
//
// # Rules
//
//	V1  An entry is acknowledged once it is durable on every copy behind the one
//	    that says so. What was acknowledged is on all copies of every current zone.
//	V2  Entries are numbered without a gap, and each names the epoch of the one
//	    before: two logs that share a point are equal up to there (Raft's log
//	    matching).
//	V3  After a break a sender asks what the other side has, and goes on behind
//	    it. So each entry is carried out once and in order, however often
//	    connections break. A copy that has another log, or none, is made equal
//	    first: by the entries that it lacks, or by all files.
//	V4  A server carries out only what its journal has, durably. Entries say what
//	    is to be, not what is to change: repeating them in order on files that
//	    are further gives the same files.
//	V5  A server answers a new writer once its mirror has all that it has.
//	V6  A writer attaches only in a current zone. It begins at the end of that zone's
//	    log, or of the other's if that is current, answers, and ends later. The
//	    other zone then gets the same log, unless it is declared stale.
//	V7  A writer reserves a new epoch in the register, and begins with an entry that
//	    has it. No server takes entries of an older epoch from then on. An older
//	    writer needs that zone, and can no longer change the register, so it
//	    acknowledges nothing new: it exits.
//	V8  A writer stops waiting for the other zone only after the register says that
//	    its own zone alone is current. Of two writers, only the newer can record that.
//	V9  A stale zone catches up while writes go on. The writer then waits for both
//	    zones again, and records both as current once they have all acknowledged entries.
//	V10 A server never replaces its log with one that ends earlier, whoever orders it.
//	    A later log has every entry that was acknowledged of an earlier one.
//
// # Not promised
//
//   - That what was not synced survives a kill. On a real machine the operating
//     system has the page cache; here the process has, so that a kill is to its
//     files what a power-off is. Storage local tolerates both.
//   - That a superseded writer's reads are fresh: it learns of its end when it
//     next needs the volume.
//   - Writes while the only current zone is away. Nor attaching, or continuing in
//     one zone, while the register is unreachable.
//   - Reads from the volume while its server sends all files to a zone that rejoins.
//     There is no map of changed blocks.
//   - Protection from bits that rot on a server's disk.
//   - What EBS does inside. Here a write is one synced write to a journal on each
//     server, and files follow in the background; a volume's IOPS and latency are
//     those of the servers' disks.
//
// Atomic is a block of 4 KiB: a page of 8 KiB can tear between two, and full-page
// images are needed as on a disk, unless Config.BlockSize is 8 KiB.
//
// Sources: A. Verbitski et al., "Amazon Aurora", SIGMOD 2017, figure 2 (the chain
// and its five steps); D. Ongaro, J. Ousterhout, "Raft", ATC 2014, for V2 and V6.
//
// Rejected: writing files in place before acknowledging. One sync for each file
// that a batch touches, and no way to tell which of two copies is further.
//
// # When WAL is flushed
//
// WAL is flushed when a commit waits for it, because flushing on the first record would make
// a lone commit traverse the chain twice.
//
// # Design decisions
//
//   - The register is an object, as for quorum storage. The monitors of package cluster
//     cannot hold it, because they keep no log and may lose their disks.
//   - AWS does not publish how Multi-AZ fences a zone, or its timeouts. V7 to V9 are this package's own.
//
// Reading route: entry.go, tail.go, message.go; server.go, journal.go, state.go,
// recover.go, files.go; feeder.go, copy.go, standby.go; attach.go, client.go, open.go,
// register.go, zones.go, cache.go, disk.go.
package volume
