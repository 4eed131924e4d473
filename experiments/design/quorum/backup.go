package quorum

import (
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
	"strings"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/quorum/backup"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/violation"
	"tornpage/experiments/design/internal/watch"
)

// backupChecker is the check "backup". It verifies each put and delete when it reaches the
// object store, so it does not depend on which points are restored later. A request may take
// effect without an answer, so permissions count from the request and obligations from the answer.
type backupChecker struct {
	*violation.First
	volume   *volumeModel
	original *backupChecker // set if this is the copy in another region
	groups   map[uint32]*groupBackup
}

// groupBackup is what one object store has of one group.
type groupBackup struct {
	end, upto wal.LSN // of the last entry, and up to where no other follows
	restarted wal.LSN // the last snapshot that followed a gap
	from      wal.LSN // where the window begins
	parts     map[uint64]*partObject
	snapshots map[string]snapshotObject // by key
	pins      map[string]*pinObject     // by key
}

type partObject struct {
	checksum uint32
	stored   bool
}

type snapshotObject struct {
	at    wal.LSN
	parts []uint64
}

type pinObject struct {
	at             wal.LSN
	holder         uint64
	held, released bool
}

// pinnedPartBits is how many low bits of a part's number do not name the pin under which it is put.
const pinnedPartBits = 20

func newBackupChecker(check *violation.First, volume *volumeModel, original *backupChecker) *backupChecker {
	return &backupChecker{First: check, volume: volume, original: original, groups: map[uint32]*groupBackup{}}
}

// runStore is objects.Run under the check "backup".
func (c *protocolChecker) runStore(m host.Machine, cfg objects.Config) {
	if c != nil {
		m = watch.Objects(m, cfg, c.backup.changing)
	}
	objects.Run(m, cfg)
}

// copyStore returns runStore for the store in another region.
func (c *protocolChecker) copyStore() func(host.Machine, objects.Config) {
	if c == nil {
		return objects.Run
	}
	b := newBackupChecker(c.backup.First, c.volume, c.backup)
	return func(m host.Machine, cfg objects.Config) { objects.Run(watch.Objects(m, cfg, b.changing), cfg) }
}

func (b *backupChecker) group(number uint32) *groupBackup {
	if b.groups[number] == nil {
		b.groups[number] = &groupBackup{parts: map[uint64]*partObject{}, snapshots: map[string]snapshotObject{}, pins: map[string]*pinObject{}}
	}
	return b.groups[number]
}

// backupChange is a request for the key PREFIX/KIND/GROUP/NUMBER-NUMBER-....
type backupChange struct {
	objects.Change
	by      string
	group   uint32
	numbers [3]uint64
}

func (b *backupChecker) changing(by string, change objects.Change) (done func()) {
	path := strings.Split(change.Key, "/")
	if len(path) != 4 || path[0] != backupOf {
		return nil
	}
	b.Count(1)

	group, _ := strconv.ParseUint(path[2], 16, 32)
	c := backupChange{Change: change, by: by, group: uint32(group)}
	for i, word := range strings.SplitN(path[3], "-", len(c.numbers)) {
		c.numbers[i], _ = strconv.ParseUint(word, 16, 64)
	}
	switch g := b.group(c.group); path[1] {
	case "log":
		b.changeLog(g, c)
	case "index":
		return b.changeSnapshot(g, c)
	case "pages":
		return b.changePart(g, c)
	case "pins":
		return g.changePin(c)
	case "from":
		b.changeWindow(g, c)
	}
	return nil
}

// needed returns the oldest snapshot that the window or a pin still needs (rules B5 and B6).
func (g *groupBackup) needed() wal.LSN {
	at := g.from
	for _, p := range g.pins {
		if p.held && !p.released {
			at = min(at, p.at)
		}
	}
	return at
}

// changePin counts a pin as held if it was stored before the window moved past it.
func (g *groupBackup) changePin(c backupChange) (done func()) {
	p := g.pins[c.Key]
	if p == nil {
		p = &pinObject{at: wal.LSN(c.numbers[0]), holder: c.numbers[1]}
		g.pins[c.Key] = p
	}
	p.released = p.released || c.Delete
	return func() { p.held = p.held || g.from <= p.at }
}

// changeLog verifies that a stretch has exactly the durable entries of its range (rule B1) and
// continues the backup (B2), and that WAL is deleted only below all needed snapshots (B5).
func (b *backupChecker) changeLog(g *groupBackup, c backupChange) {
	to, from, upto := wal.LSN(c.numbers[0]), wal.LSN(c.numbers[1]), wal.LSN(c.numbers[2])
	if c.Delete {
		superseded := from == to && (g.upto > upto || b.original != nil)
		if needed := g.needed(); upto > needed && !superseded {
			b.Fail("%s deleted %s, but a restore may need all WAL after %v", c.by, c.Key, needed)
		}
		return
	}
	log, at := b.volume.group(c.group), from
	eachEntry(c.Body, func(raw wire.Entry) {
		if e := b.volume.intern(c.group, raw); !e.durable || e.prev != at {
			b.Fail("%s put %s with the entry ending at %v, which is not the next durable one", c.by, c.Key, e.end)
		}
		at = raw.End()
	})
	if at != to || upto > b.volume.vdl || log.lastDurable(upto) != to {
		b.Fail("%s put %s, but the last durable entry of group %d up to %v ends at %v, and the volume is durable up to %v",
			c.by, c.Key, c.group, upto, log.lastDurable(upto), b.volume.vdl)
	}
	if from > g.end && b.original == nil {
		b.Fail("%s put %s, which leaves a gap after %v", c.by, c.Key, g.end)
	}
	g.end, g.upto = max(g.end, to), max(g.upto, upto)
}

// changeSnapshot verifies that an index follows its parts (rules B3 and B4) and, in a copy, its
// WAL (B8), and that a needed one stays (B5).
func (b *backupChecker) changeSnapshot(g *groupBackup, c backupChange) (done func()) {
	s := snapshotObject{at: wal.LSN(c.numbers[0])}
	if c.Delete {
		if delete(g.snapshots, c.Key); s.at >= g.needed() {
			b.Fail("%s deleted %s, but a restore may need every snapshot from %v on", c.by, c.Key, g.needed())
		}
		return nil
	}
	index, err := backup.DecodeIndex(c.Body)
	if err != nil || s.at > b.volume.end {
		b.Fail("%s put %s, which is no snapshot of durable pages (%v)", c.by, c.Key, err)
	}
	for _, run := range index.Runs {
		s.parts = append(s.parts, run.Part)
		if p := g.parts[run.Part]; s.at >= g.from && (p == nil || !p.stored) {
			b.Fail("%s put %s, which names the missing part %x", c.by, c.Key, run.Part)
		}
	}
	if s.at > g.end {
		if g.restarted = s.at; b.original != nil && b.original.group(c.group).gapless() <= g.end {
			b.Fail("%s copied %s before its WAL: the copy ends at %v", c.by, c.Key, g.end)
		}
	}
	g.end, g.upto = max(g.end, s.at), max(g.upto, s.at)
	return func() { g.snapshots[c.Key] = s }
}

// gapless returns the LSN after which the backup has all WAL.
func (g *groupBackup) gapless() wal.LSN { return max(g.from, g.restarted) }

// changePart verifies that a part never changes (rule B3), and stays while a needed snapshot
// names it or its maker holds a pin (B7).
func (b *backupChecker) changePart(g *groupBackup, c backupChange) (done func()) {
	number := c.numbers[0]
	if !c.Delete {
		sum := crc32.ChecksumIEEE(c.Body)
		if g.parts[number] == nil {
			g.parts[number] = &partObject{checksum: sum}
		} else if g.parts[number].checksum != sum {
			b.Fail("%s put %s again with other pages", c.by, c.Key)
		}
		return func() { g.parts[number].stored = true }
	}
	if p := g.parts[number]; p != nil {
		p.stored = false
	}
	needed := g.needed()
	for _, key := range slices.Sorted(maps.Keys(g.snapshots)) {
		if s := g.snapshots[key]; s.at >= needed && slices.Contains(s.parts, number) {
			b.Fail("%s deleted %s, which %s names", c.by, c.Key, key)
		}
	}
	for _, p := range g.pins {
		if p.held && !p.released && p.holder == number>>pinnedPartBits {
			b.Fail("%s deleted %s while its snapshot was being made", c.by, c.Key)
		}
	}
	return nil
}

// changeWindow verifies that a window never begins after what another group has reached, which
// would leave no point that all groups have (rule B9).
func (b *backupChecker) changeWindow(g *groupBackup, c backupChange) {
	at := wal.LSN(c.numbers[0])
	if c.Delete {
		if at >= g.from {
			b.Fail("%s deleted %s, the newest start of the window", c.by, c.Key)
		}
		return
	}
	g.from = max(g.from, at)
	for number, log := range b.volume.groups {
		reached := b.group(uint32(number)).upto
		if reached == 0 {
			continue // a restore does not know of this group yet
		}
		if b.original != nil {
			reached = max(reached, b.original.group(uint32(number)).gapless())
		}
		if reached < at && log.lastDurable(at) > 0 {
			b.Fail("%s moved the window of group %d to %v, but the backup of group %d ends at %v", c.by, c.group, at, number, reached)
		}
	}
}
