package quorum

import (
	"cmp"
	"math/bits"
	"slices"

	"tornpage/engine/page"
	"tornpage/engine/quorum"
	"tornpage/engine/quorum/extent"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/node"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/violation"
)

// volumeModel is the volume's WAL as the disks of the storage nodes show it. It verifies
// each durable point (VDL) that a writer announces.
type volumeModel struct {
	*violation.First
	cfg         *quorum.Config
	quorums     *quorums
	groups      []*groupLog
	unconfirmed []*entry
	vdl         wal.LSN     // the highest that any writer has announced
	end         wal.LSN     // of the last durable record
	history     []wire.Span // of the newest writer that has opened

	extents    map[page.ID]uint32 // the group of each extent, by its first page
	placements int                // durable records that change the extent map
	truncated  map[page.Rel]wal.LSN
}

// groupLog is the model of one protection group.
type groupLog struct {
	entries    map[wal.LSN]*entry // by end, including annulled ones
	durable    []*entry           // in order
	installed  map[uint64]nodeSet // by epoch: the nodes that have synced its history
	knownTo    nodeSet            // the nodes whose segment of group 0 has synced that this group exists
	first      map[int][]byte     // the first membership, by the number of earlier publications in the register
	membership uint32             // the highest that a writer has adopted, or a storage monitor published
	adoptedIn  uint64             // the epoch in which that happened
	shown      shownGroup
}

// entry is a WAL record in one group.
type entry struct {
	group          uint32
	lsn, end, prev wal.LSN
	checksum       uint32
	refs           []wire.Ref
	syncedOn       nodeSet
	durable        bool
}

// nodeSet has a bit for each storage node.
type nodeSet uint64

func (s nodeSet) has(n member.Node) bool { return s&(1<<n) != 0 }
func (s nodeSet) count() int             { return bits.OnesCount64(uint64(s)) }

func nodesWhere(names []string, includes func(name string) bool) (s nodeSet) {
	for n, name := range names {
		if includes(name) {
			s |= 1 << n
		}
	}
	return s
}

// survives reports whether a history keeps the record that ends at an LSN.
func survives(history []wire.Span, end wal.LSN) bool {
	for _, s := range slices.Backward(history) {
		if s.Epoch == node.Epoch(end) {
			return s.End == 0 || end <= s.End
		}
	}
	return end == 0
}

func newVolumeModel(check *violation.First, s *settings) *volumeModel {
	return &volumeModel{First: check, cfg: &s.quorum, quorums: s.quorums, extents: map[page.ID]uint32{}, truncated: map[page.Rel]wal.LSN{}}
}

func (v *volumeModel) group(number uint32) *groupLog {
	for int(number) >= len(v.groups) {
		v.groups = append(v.groups, &groupLog{entries: map[wal.LSN]*entry{}, installed: map[uint64]nodeSet{}, first: map[int][]byte{}})
	}
	return v.groups[number]
}

func (g *groupLog) adopted(membership uint32, epoch uint64) {
	if membership > g.membership {
		g.membership, g.adoptedIn = membership, epoch
	}
}

// lastDurable returns the end of the last durable entry at or below an LSN, or 0.
func (g *groupLog) lastDurable(lsn wal.LSN) wal.LSN {
	i, found := slices.BinarySearchFunc(g.durable, lsn, func(e *entry, lsn wal.LSN) int { return cmp.Compare(e.end, lsn) })
	switch {
	case found:
		return lsn
	case i == 0:
		return 0
	}
	return g.durable[i-1].end
}

// intern returns the model of an entry. An LSN is used once (rule V2), so all copies must agree.
func (v *volumeModel) intern(group uint32, raw wire.Entry) *entry {
	g := v.group(group)
	_, checksum := wal.HeaderSum(raw.Record())
	e := g.entries[raw.End()]
	if e == nil {
		e = &entry{group: group, lsn: raw.LSN(), end: raw.End(), prev: raw.Prev(), checksum: checksum, refs: make([]wire.Ref, raw.Refs())}
		for i := range e.refs {
			e.refs[i] = raw.Ref(i)
		}
		g.entries[e.end], v.unconfirmed = e, append(v.unconfirmed, e)
	} else if e.lsn != raw.LSN() || e.prev != raw.Prev() || e.checksum != checksum {
		v.Fail("group %d has two different entries that end at %v", group, e.end)
	}
	return e
}

// eachEntry calls f with the entries in the body of a message, up to any that does not decode.
func eachEntry(body []byte, f func(wire.Entry)) {
	for len(body) > 0 {
		e, rest, err := wire.NextEntry(body)
		if err != nil {
			return
		}
		f(e)
		body = rest
	}
}

// confirm verifies a writer's new durable point. Every record up to it must be synced on a write
// quorum in each of its groups (rules V4 and V6), and no other writer may annul it (V5 and V7).
func (v *volumeModel) confirm(writer string, history []wire.Span, vdl wal.LSN) {
	epoch, newest := lastEpoch(history), lastEpoch(v.history)
	if epoch < newest {
		if vdl != node.First(epoch) && !survives(v.history, vdl) {
			v.Fail("%s made %v durable in epoch %d, which the writer of epoch %d has annulled", writer, vdl, epoch, newest)
		}
		return
	}
	if epoch > newest && !survives(history, v.end) {
		v.Fail("%s opened epoch %d with a history that annuls the durable record ending at %v", writer, epoch, v.end)
	}
	if vdl < v.vdl {
		v.Fail("%s moved the durable point back from %v to %v", writer, v.vdl, vdl)
	}
	v.history, v.vdl = history, vdl
	var batch []*entry
	v.unconfirmed = slices.DeleteFunc(v.unconfirmed, func(e *entry) bool {
		if e.end <= vdl && survives(history, e.end) {
			batch = append(batch, e)
		}
		return e.end <= vdl
	})
	slices.SortFunc(batch, func(a, b *entry) int { return cmp.Compare(a.end, b.end) })
	for _, e := range batch {
		v.confirmEntry(writer, e)
	}
	if vdl != v.end && vdl != node.First(epoch) {
		v.Fail("%s counts %v as durable, but the records on the disks end at %v", writer, vdl, v.end)
	}
}

func (v *volumeModel) confirmEntry(writer string, e *entry) {
	v.Count(1)
	g := v.group(e.group)
	if !v.quorums.canWrite(e.syncedOn) {
		v.Fail("%s counts %v as durable, but in group %d the record ending at %v is synced on %s", writer, v.vdl, e.group, e.end, v.quorums.tooFew(e.syncedOn))
	}
	if last := g.lastDurable(e.end); e.prev != last { // rule V3
		v.Fail("in group %d the durable entry ending at %v follows %v, but the one before it ends at %v", e.group, e.end, e.prev, last)
	}
	e.durable, g.durable = true, append(g.durable, e)
	if e.end == v.end {
		return // the same record in another group
	}
	if e.lsn != v.end && e.lsn != node.First(node.Epoch(e.lsn)) {
		v.Fail("%s counts %v as durable, but no disk has the WAL from %v to %v", writer, v.vdl, v.end, e.lsn)
	}
	v.end = e.end
	for _, ref := range e.refs {
		if v.group(ref.Group).entries[e.end] == nil {
			v.Fail("%s counts %v as durable, but no disk of group %d has the record ending at %v", writer, v.vdl, ref.Group, e.end)
		}
		v.checkPlacement(ref, e.end)
	}
}

// checkPlacement verifies that an extent is placed before its first change (rule E1), and
// stays in one group (E3).
func (v *volumeModel) checkPlacement(ref wire.Ref, end wal.LSN) {
	first := page.ID{Rel: ref.Page.Rel, Block: ref.Page.Block - ref.Page.Block%v.cfg.Extent.Extent}
	switch group, known := v.extents[first]; {
	case ref.Page.Block == wire.Cut:
		v.truncated[ref.Page.Rel] = end
	case ref.Page.Rel == extent.MapRel:
		v.placements++
	case ref.Page.Rel == page.StatusRel:
	case known && group != ref.Group:
		v.Fail("the record ending at %v puts %v in group %d, but its extent is in group %d", end, ref.Page, ref.Group, group)
	case !known:
		if v.extents[first] = ref.Group; len(v.extents) > v.placements {
			v.Fail("the record ending at %v changes %v before its extent is placed", end, ref.Page)
		}
	}
}
