package quorum

import (
	"bytes"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/quorum/blocks"
	"tornpage/engine/quorum/hotlog"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/node"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/watch"
)

// nodeDisks is what a storage node has synced, decoded from its writes.
type nodeDisks struct {
	log, pages watch.Disk
	chunk      wire.Message // scratch

	synced      promise
	promiseFile *watch.File
	entriesIn   map[*watch.File][]*entry
	removed     map[string][]*entry // the entries of removed files, by name
	content     map[*watch.File][]byte

	directory     map[blocks.Key]int32 // the slot of each page
	inUse         map[int32]bool       // the slots that directory names
	lastBatch     []byte
	batchTwice    bool // the last two writes to the directory were equal
	slotLSNs      map[int32]wal.LSN
	nextDirectory func() // installs the directory that is being written under a temporary name
	renamed       func() // the same after its rename, until the name is synced

	serving       bool // recovery has ended in this boot
	diskGone      bool // a disk was replaced under this boot, which will exit
	pagesReplaced bool
}

// segmentOnDisk is what a node has synced about one group.
type segmentOnDisk struct {
	state     segmentState
	stateFile *watch.File
	held      map[wal.LSN]*heldEntry // by end
}

type segmentState struct {
	epoch    uint64
	history  []wire.Span
	members  member.Group
	groups   uint32
	pagesAt  wal.LSN // the pages on disk have every entry up to here
	hasPages bool
}

type heldEntry struct {
	*entry
	copies int
	linked bool // it was acknowledged as part of a chain without gaps
}

func (n *nodeChecker) watchDisks() {
	n.log = watch.Disk{Writing: n.writingLog, Removing: n.removingLog, Reappeared: n.restoreLog, Replaced: func() {
		n.diskGone, n.synced, n.promiseFile, n.entriesIn = n.serving, promise{}, nil, map[*watch.File][]*entry{}
		clear(n.removed)
		for _, s := range n.segments {
			s.segmentOnDisk, s.history = segmentOnDisk{}, nil
		}
	}}
	n.pages = watch.Disk{Writing: n.writingPages, Renaming: n.renamingDirectory,
		Removing: func(*watch.File) { n.clearDirectory() },
		Replaced: func() { n.clearDirectory(); n.pagesReplaced = true },
	}
	n.entriesIn, n.slotLSNs = map[*watch.File][]*entry{}, map[int32]wal.LSN{}
	n.removed = map[string][]*entry{}
	n.content = map[*watch.File][]byte{}
	n.clearDirectory()
}

func (n *nodeChecker) attach(m host.Machine) host.Machine {
	n.serving, n.diskGone, n.renamed = false, false, nil
	return n.pages.Attach(n.c.env, n.log.Attach(n.c.env, m, hotlogDisk), pagesDisk)
}

var zeroSector [512]byte

// checkLogWrite verifies what recovery relies on to tell damage from a torn write. A write begins
// only when all earlier ones are synced (rules HL6 and HL9), changes no synced byte (HL4), and has
// no sector of zeros (HL10). Recovery itself writes again whatever it has read, rot included.
func (n *nodeChecker) checkLogWrite(f *watch.File, b []byte, off int) {
	if slices.ContainsFunc(n.log.Files(), func(f *watch.File) bool { return !f.Synced() }) {
		n.fail("wrote to %s before its previous write to the hot log was synced", f.Name)
	}
	synced := n.content[f][min(off, len(n.content[f])):]
	if overlap := min(len(synced), len(b)); !bytes.Equal(synced[:overlap], b[:overlap]) && !watch.Rotted(n.c.env, n.name, hotlogDisk) {
		n.fail("changed synced bytes of %s, from byte %d on", f.Name, off)
	}
	for at := 0; at < len(b) && n.serving; {
		part := b[at:min(len(b), at+len(zeroSector)-(off+at)%len(zeroSector))]
		if at += len(part); bytes.Equal(part, zeroSector[:len(part)]) {
			n.fail("wrote only zeros to the sector before byte %d of %s", off+at, f.Name)
		}
	}
}

// writingLog decodes a write to the hot log.
func (n *nodeChecker) writingLog(f *watch.File, b []byte, off int64) (durable func()) {
	n.checkLogWrite(f, b, int(off))
	b = slices.Clone(b)
	var entries []*entry
	var steps []func()

	// Recovery writes synced chunks again. Their promises and states must not replace newer ones.
	alreadySynced := 0
	if !n.serving {
		alreadySynced = min(max(0, len(n.content[f])-int(off)), len(b))
	}
	hotlog.EachBody(b[alreadySynced:], func(body []byte) {
		m := &n.chunk
		if !node.DecodeChunk(body, m) {
			return
		}
		switch group := m.Group; m.Kind {
		case wire.TakeOver:
			p := promise{m.Epoch, m.Owner}
			steps = append(steps, func() { n.synced, n.promiseFile = p, f })
		case wire.State:
			state := n.decodeState(m)
			steps = append(steps, func() { n.stateSynced(group, state, f) })
		default:
			eachEntry(m.Body, func(e wire.Entry) { entries = append(entries, n.c.volume.intern(group, e)) })
		}
	})
	return func() {
		if have := len(n.content[f]); int(off) <= have && have < int(off)+len(b) {
			n.content[f] = append(n.content[f], b[have-int(off):]...)
		}
		for _, step := range steps {
			step()
		}
		for _, e := range entries {
			n.segment(e.group).hold(e)
			e.syncedOn |= 1 << n.number
		}
		n.entriesIn[f] = append(n.entriesIn[f], entries...)
	}
}

// decodeState also verifies that pages are made of durable WAL only (rule G3).
func (n *nodeChecker) decodeState(m *wire.Message) segmentState {
	c := n.c
	if max(m.At, m.VDL) > c.volume.vdl {
		n.fail("recorded pages as of %v and durable point %v for group %d, but the WAL is durable only up to %v", m.At, m.VDL, m.Group, c.volume.vdl)
	}
	if m.Group == 0 && !slices.ContainsFunc(c.groupZero, func(config []byte) bool { return bytes.Equal(config, m.Config) }) {
		c.groupZero = append(c.groupZero, slices.Clone(m.Config))
	}
	members, _, _ := member.Decode(m.Config)
	full := slices.Contains(members.Members(), member.Member{Node: n.number})
	return segmentState{m.Epoch, slices.Clone(m.History), members, m.Groups, m.At, full && (m.Status == wire.OK || m.Status == wire.TooOld)}
}

func (n *nodeChecker) stateSynced(group uint32, state segmentState, f *watch.File) {
	s, v := n.segment(group), n.c.volume
	if state.hasPages && !s.state.hasPages {
		n.checkCopy(group, state.pagesAt)
	}
	s.state, s.stateFile = state, f
	v.group(group).installed[state.epoch] |= 1 << n.number
	for known := uint32(0); group == 0 && known < state.groups; known++ {
		v.group(known).knownTo |= 1 << n.number
	}
}

func (s *segmentOnDisk) hold(e *entry) {
	if s.held == nil {
		s.held = map[wal.LSN]*heldEntry{}
	}
	if s.held[e.end] == nil {
		s.held[e.end] = &heldEntry{entry: e}
	}
	s.held[e.end].copies++
}

// link follows the chain back from an entry to the pages. It returns the end of an entry
// that is not synced, or 0.
func (s *segmentOnDisk) link(end wal.LSN) (missing wal.LSN) {
	at := end
	for ; at > s.state.pagesAt; at = s.held[at].prev {
		if h := s.held[at]; h == nil {
			return at
		} else if h.linked {
			break
		}
	}
	for ; end > at; end = s.held[end].prev {
		s.held[end].linked = true
	}
	return 0
}

// removingLog verifies that a file of the hot log has the only copy of nothing that is still
// needed (rules G6 and HL8). After rot, the node may rightly have less than the checker knows of.
func (n *nodeChecker) removingLog(f *watch.File) {
	check := !watch.Rotted(n.c.env, n.name, hotlogDisk)
	if check && f == n.promiseFile {
		n.fail("removed %s, which has its last promise", f.Name)
	}
	for group := range n.c.volume.groups {
		if s := n.segments[uint32(group)]; check && s != nil && s.stateFile == f {
			n.fail("removed %s, which has the last state of group %d", f.Name, group)
		}
	}
	n.finishRename()
	checkPages := !n.pagesReplaced && !watch.Rotted(n.c.env, n.name, pagesDisk)
	for _, e := range n.entriesIn[f] {
		s := n.segment(e.group)
		h := s.held[e.end]
		if h.copies--; h.copies > 0 {
			continue
		}
		if delete(s.held, e.end); check && h.linked && e.end <= s.acked && survives(s.state.history, e.end) {
			n.checkDropped(s, e, checkPages)
		}
	}
	n.removed[f.Name] = n.entriesIn[f]
	delete(n.entriesIn, f)
	delete(n.content, f)
}

// restoreLog counts the entries of a file as synced again, after a crash has undone its removal.
// The node needs them if the state that replaced them has rotted.
func (n *nodeChecker) restoreLog(f *watch.File) {
	n.entriesIn[f] = n.removed[f.Name]
	delete(n.removed, f.Name)
	for _, e := range n.entriesIn[f] {
		n.segment(e.group).hold(e)
	}
}

func (n *nodeChecker) checkDropped(s *segmentModel, e *entry, checkPages bool) {
	if e.end > s.state.pagesAt {
		n.fail("dropped the acknowledged entry ending at %v of group %d, but its synced pages are as of %v", e.end, e.group, s.state.pagesAt)
	}
	if b := n.c.backup; b != nil && e.end > b.group(e.group).end {
		n.fail("dropped the entry ending at %v of group %d, but the backup ends at %v", e.end, e.group, b.group(e.group).end)
	}
	for _, ref := range e.refs {
		id := ref.Page
		if !checkPages || !s.state.hasPages || ref.Group != e.group || id.Block == wire.Cut || n.c.volume.truncated[id.Rel] > e.end {
			continue
		}
		if slot, ok := n.directory[blocks.Key{Group: e.group, Page: id}]; !ok || !id.Rel.HasParts() && n.slotLSNs[slot] < e.end {
			n.fail("dropped the entry ending at %v of group %d, but has not synced its change to %v", e.end, e.group, id)
		}
	}
}

// writingPages verifies that a crash would leave a whole version of every page (rule K2): no slot
// is overwritten while the synced directory names it, and the directory names only synced slots.
func (n *nodeChecker) writingPages(f *watch.File, b []byte, off int64) (durable func()) {
	n.finishRename()
	if f.Name == blocks.PagesFile {
		for slot := int32(off / page.Size); len(b) >= page.Size; slot, b = slot+1, b[page.Size:] {
			if n.slotLSNs[slot] = (*page.Page)(b).LSN(); n.inUse[slot] {
				n.fail("overwrote slot %d of %s, which its synced directory still names", slot, f.Name)
			}
		}
		return nil
	}
	if pages := n.pages.Find(blocks.PagesFile); pages != nil && !pages.Synced() {
		n.fail("wrote to %s before %s was synced", f.Name, pages.Name)
	}
	n.batchTwice, n.lastBatch = bytes.Equal(b, n.lastBatch), append(n.lastBatch[:0], b...)
	placements, whole := blocks.DecodeBatch(b)
	apply := func() {
		if whole {
			n.clearDirectory()
		}
		n.place(placements)
	}
	if f.Name != blocks.DirectoryFile {
		n.nextDirectory = apply
		return nil
	}
	return apply
}

func (n *nodeChecker) renamingDirectory(f *watch.File, to string) {
	if n.renamed = n.nextDirectory; !f.Synced() {
		n.fail("renamed %s to %s before it was synced", f.Name, to)
	}
}

func (n *nodeChecker) finishRename() {
	if f := n.pages.Find(blocks.DirectoryFile); n.renamed != nil && f != nil && f.NameSynced() && n.pages.Find(blocks.DirectoryFile+".new") == nil {
		n.renamed()
		n.renamed = nil
	}
}

func (n *nodeChecker) clearDirectory() {
	n.directory, n.inUse = map[blocks.Key]int32{}, map[int32]bool{}
}

func (n *nodeChecker) place(list []blocks.Placement) {
	for _, p := range list {
		if old, ok := n.directory[p.Key]; ok {
			delete(n.inUse, old)
			delete(n.directory, p.Key)
		}
	}
	for _, p := range list {
		if p.Slot >= 0 {
			n.directory[p.Key], n.inUse[p.Slot] = p.Slot, true
		}
	}
}

// checkFlushed verifies that a flush of pages has synced all that it wrote (rule K1), with two
// copies of its batch (K4).
func (n *nodeChecker) checkFlushed() {
	if n.finishRename(); !n.batchTwice {
		n.fail("finished a flush of its pages with one copy of the directory's batch")
	}
	for _, f := range n.pages.Files() {
		if !f.Synced() || !f.NameSynced() {
			n.fail("finished a flush of its pages before %s and its name were synced", f.Name)
		}
	}
}
