// Package diskcheck asks, at each disk operation of engine/local, whether recovery would succeed
// after a crash at that moment. It needs no crash, and covers writers and standbys alike.
//
// The check "checkpoints" has the rules that move the redo point and log images (L6, L8), and compares base backups.
// The check "crash-safe" has the others, and counts the page writes that could tear beyond repair.
// Both see the engine's own calls, above any wrapper of its disks. Nothing counts as durable until
// this boot has synced it, since a killed process may have left it in the page cache only (L9).
package diskcheck

import (
	"maps"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/violation"
	"tornpage/experiments/design/internal/watch"
	"tornpage/experiments/scenario"
	"tornpage/internal/format"
)

// checks has the results of one run, over all servers and boots.
type checks struct {
	env         *scenario.Env
	checkpoints *violation.First
	crashSafe   *violation.First
	observed    bool
	unprotected int // page writes

	skipsDamaged bool // false only for an image policy that lacks SkipDamaged
}

// Add puts every storage that is opened with env.Settings.Local under the checks.
func Add(env *scenario.Env, t *scenario.Topology) {
	if env.Mode != scenario.Checked {
		return
	}
	c := &checks{
		env:         env,
		checkpoints: violation.NewFirst(env, "checkpoints", "page change"),
		crashSafe:   violation.NewFirst(env, "crash-safe", "disk write"),
	}
	t.InheritedVerdicts = c.verdicts

	c.skipsDamaged = true
	if newPolicy := env.Settings.Local.NewImagePolicy; newPolicy != nil {
		env.Settings.Local.NewImagePolicy = func(m host.Machine) local.ImagePolicy {
			policy := newPolicy(m)
			c.skipsDamaged = policy.SkipDamaged || policy.Repair != nil
			return policy
		}
	}
	env.Settings.Local.Observe = c.observe
}

func (c *checks) verdicts() []checkers.Verdict {
	switch {
	case !c.observed: // the design has another storage
		return nil
	case c.env.Settings.Local.TrustCache: // recovery then relies on unsynced data by design
		return []checkers.Verdict{c.checkpoints.Verdict()}
	}

	v := c.crashSafe.Verdict()
	if v.Evidence.Excused = c.unprotected; v.Green() && c.unprotected > 0 {
		v.What = "except for " + format.Plural(c.unprotected, "unprotected page write") + ", which a crash could tear and redo could not repair"
	}
	return []checkers.Verdict{c.checkpoints.Verdict(), v}
}

func (c *checks) observe(storage *local.Storage) local.Observer {
	c.observed = true
	return &storageChecker{
		checks: c, storage: storage, segments: map[*watch.File][]byte{}, copied: map[page.ID]*page.Page{},
		changes: map[page.ID][]change{}, writtenLSN: map[page.ID]wal.LSN{}, images: map[page.ID]PageImages{},
	}
}

// storageChecker follows one local.Storage or local.Copy. It implements local.Observer.
type storageChecker struct {
	*checks
	storage  *local.Storage
	server   string
	data     host.Disk
	canTear  bool
	sequence uint64 // orders changes and writes

	hasAppended bool // until then, only redo has changed pages

	control        *wal.Control // as a crash would leave it; nil until this boot has synced one
	controlOffset  int64
	controlWritten bool // by this boot, durably or not
	discarded      bool // a standby has removed the control file, but may still write to it
	removalAtRisk  bool // a power failure could bring that file back

	segments    map[*watch.File][]byte // as last written
	unsyncedWAL []walWrite
	syncedLSN   wal.LSN // the end of the highest WAL write that is durable

	changes     map[page.ID][]change // that are not durable in the data files, oldest first
	uncounted   []wal.LSN            // the ends of the changes that no checkpoint has covered yet
	writtenLSN  map[page.ID]wal.LSN  // of the last write since recovery ended
	images      map[page.ID]PageImages
	copied      map[page.ID]*page.Page // by a base backup
	truncations []truncation           // that are logged, and not yet made
}

type change struct {
	end, pageLSN wal.LSN
	sequence     uint64
}

type truncation struct {
	rel    page.Rel
	blocks uint32
	end    wal.LSN
}

// Disks wraps the server's disks.
func (s *storageChecker) Disks(server string, logs, data host.Disk) (host.Disk, host.Disk) {
	s.server, s.data, s.canTear = server, data, canTear(s.env, server)

	logState := &watch.Disk{NamesInCache: true, Writing: s.checkWALWrite, Removing: s.checkSegmentRemoval}
	logState.Renaming = func(f *watch.File, _ string) { s.checkSegmentRemoval(f) }
	dataState := &watch.Disk{
		NamesInCache: true, Writing: s.checkDataWrite, Truncating: s.checkTruncation, SyncFailed: s.noteFailedSync,
	}

	noLosses := func() uint64 { return 0 } // a storage does not outlive its disks
	return logState.Wrap(logs, noLosses), controlDisk{dataState.Wrap(data, noLosses), s}
}

// DataDisk is not called, because the checker has the method Disks.
func (*storageChecker) DataDisk(disk host.Disk) host.Disk { return disk }

// Checkpointed comes too late: checkControlWrite has judged the checkpoint.
func (*storageChecker) Checkpointed() {}

// Appended notes the changes of a writer's record.
func (s *storageChecker) Appended(m *wal.MTR, end wal.LSN) {
	s.hasAppended = true
	for i := range m.Blocks() {
		id, p, flags, hasImage := m.Block(i)
		if p == nil {
			continue
		}
		s.noteChange(id, end, page.LSNOf(id, p))
		if hasImage || flags&wal.WillInit != 0 {
			s.Imaged(id, end)
		} else if m.Rmgr() != wal.RmgrXLOG { // redo ignores a record that stands for hint bits
			s.images[id] = s.images[id].WithChange(end)
		}
	}

	if rel, blocks, ok := m.Truncation(); ok {
		s.Truncated(rel, blocks, end)
	}
}

// Replayed notes a change of redo. One that recovery finds on the page already may be in the page cache only (L9).
func (s *storageChecker) Replayed(id page.ID, end wal.LSN, p *page.Page, applied bool) {
	switch {
	case applied && !id.Rel.HasParts():
		s.noteChange(id, end, p.LSN())
	case applied || s.isRecovering() && !s.env.Settings.Local.TrustCache:
		s.noteChange(id, end, 0) // the page's LSN does not show this change, so any later write covers it
	}
}

// Truncated notes the record of a truncation, and forgets the changes of the pages that it removes.
func (s *storageChecker) Truncated(rel page.Rel, blocks uint32, end wal.LSN) {
	s.truncations = append(s.truncations, truncation{rel, blocks, end})
	maps.DeleteFunc(s.changes, func(id page.ID, _ []change) bool { return id.Rel == rel && id.Block >= blocks })
}

// Imaged notes a record from which redo can rebuild a page.
func (s *storageChecker) Imaged(id page.ID, end wal.LSN) { s.images[id] = s.images[id].WithImage(end) }

func (s *storageChecker) isRecovering() bool { return s.storage.Durable() == 0 }

func (s *storageChecker) noteChange(id page.ID, end, pageLSN wal.LSN) {
	s.sequence++
	s.changes[id] = append(s.changes[id], change{end, pageLSN, s.sequence})
	if !s.isRecovering() {
		s.uncounted = append(s.uncounted, end)
	}
}
