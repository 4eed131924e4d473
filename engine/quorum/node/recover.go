package node

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"

	"tornpage/engine/page"
	"tornpage/engine/quorum/blocks"
	"tornpage/engine/quorum/hotlog"
	"tornpage/engine/quorum/wire"
)

// The chunks of a node's log begin with what they are. A state chunk is a
// message of kind State; the last one of a segment counts.
const (
	chunkPromise = iota + 1 // the newest writer: a message of kind TakeOver
	chunkState
	chunkEntries // group, then entries
	chunkGone    // group: the segment has moved away
	chunkOrigin  // the backup that some pages of the next state's segment are only in
)

// entriesChunk is the beginning of a chunk of entries.
func entriesChunk(group uint32) []byte {
	return []byte{chunkEntries, byte(group), byte(group >> 8), byte(group >> 16), byte(group >> 24)}
}

// recovery is what a boot reads from the log. Order does not matter but among
// states: an entry lives if the last history lets it.
type recovery struct {
	n       *node
	entries map[uint32][]held
	states  map[uint32]*segment
	origin  string // of the next state
	pin     uint64 // its hold on that
}

// recover reads the log. Nothing is replayed into pages before the node serves:
// the chain is all that a segment needs.
func (n *node) recover() (err error) {
	r := recovery{n: n, entries: map[uint32][]held{}, states: map[uint32]*segment{}}
	if n.log, err = hotlog.Open(n.m, n.m.Disk(n.cfg.LogDisk), n.cfg.HotLog, r.chunk); err != nil {
		return fmt.Errorf("hot log: %w", err)
	}
	if err = n.openPages(); err != nil {
		return fmt.Errorf("pages: %w", err)
	}
	for _, s := range r.states { //tornvet:ordered the highest epoch counts
		n.epoch = max(n.epoch, s.epoch) // the promise may have rotted, and the segments not
	}
	if n.born == 0 || len(n.log.Lost()) > 0 {
		n.recall = recall{lost: true, question: n.question(), words: make([]word, len(n.peers))}
	}
	pagesLost, err := n.checkPages()
	if err != nil {
		return fmt.Errorf("pages: %w", err)
	}
	for _, group := range slices.Sorted(maps.Keys(r.states)) {
		n.segments = append(n.segments, r.states[group])
	}
	for _, s := range n.segments {
		if n.pages.Flushed() < s.flush { // damage that looks like a power-off
			n.m.Mark("quorum.pages-gone-back")
			s.mixed = true
		}
		s.mixed = s.mixed || pagesLost
		s.partial = s.partial || len(n.log.Lost()) > 0
		s.joined = s.joined && len(n.log.Lost()) == 0
		s.question = n.question()
		n.assign(s)
		s.loose = r.entries[s.group]
		if err := s.install(s.history); err != nil {
			return err
		}
		n.unstaged(s, r.entries[s.group])
		s.scl = s.end() // all of it was read from the disk
		s.before = s.scl
		s.floor = s.applied
	}
	return nil
}

// openPages opens the disk of pages. If nothing says any more which page lies
// where, all are lost, and peers have them.
func (n *node) openPages() (err error) {
	disk := n.m.Disk(n.cfg.PageDisk)
	n.pages, err = blocks.Open(n.m, disk, n.cfg.Blocks)
	if !errors.Is(err, blocks.ErrDamaged) {
		return err
	}
	n.m.Mark("quorum.directory-damaged")
	n.m.Logf("quorum: storage node: %v; copying all pages from peers", err)
	if err = blocks.Wipe(disk); err == nil {
		n.pages, err = blocks.Open(n.m, disk, n.cfg.Blocks)
	}
	return err
}

// question is a number that no message has yet.
func (n *node) question() uint64 { return n.rand.N(1<<62) + 1 }

// diskKey is a page that says no more than that this disk was used before.
var diskKey = blocks.Key{Group: ^uint32(0)}

// checkPages finds out whether one of the two disks has lost everything. Without
// its log a node has no use for the pages; without the pages it has to copy them,
// and until it has, every boot must find them lost: see vouch.
func (n *node) checkPages() (lost bool, err error) {
	_, used, known := n.pages.Cached(diskKey)
	logged := n.born != 0 || n.epoch != 0
	switch used = used || !known; {
	case logged && !used:
		n.m.Mark("quorum.pages-lost")
		return true, nil
	case !logged && used:
		n.m.Mark("quorum.log-lost")
		n.pages.Clear()
	case logged:
		n.vouched = true
		return false, nil
	}
	n.pages.Put(diskKey, new(page.Page))
	n.vouched = true
	return false, n.pages.Flush()
}

// vouch has the disk say that its pages count, once all that were lost are there
// again. The next flush takes it along.
func (n *node) vouch() {
	if !n.vouched && !slices.ContainsFunc(n.segments, func(s *segment) bool { return s.mixed }) {
		n.pages.Put(diskKey, new(page.Page))
		n.vouched = true
	}
}

func (r *recovery) chunk(at hotlog.Pos, b []byte) error {
	if len(b) == 0 {
		return fmt.Errorf("chunk at %d is empty", at)
	}
	var m wire.Message
	switch body := b[1:]; b[0] {
	case chunkPromise:
		if err := wire.Decode(body, &m); err != nil {
			return fmt.Errorf("chunk at %d: %w", at, err)
		}
		r.n.epoch, r.n.owner, r.n.born = m.Epoch, m.Owner, m.Born
	case chunkState:
		if err := wire.Decode(body, &m); err != nil {
			return fmt.Errorf("chunk at %d: %w", at, err)
		}
		return r.state(&m)
	case chunkEntries:
		if len(body) < 4 {
			return fmt.Errorf("chunk at %d: entries in %d bytes", at, len(body))
		}
		return r.take(binary.LittleEndian.Uint32(body), slices.Clone(body[4:]), at)
	case chunkOrigin:
		if len(body) <= 8 {
			return fmt.Errorf("chunk at %d: a backup in %d bytes", at, len(body))
		}
		r.pin, r.origin = binary.LittleEndian.Uint64(body), string(body[8:])
	case chunkGone:
		if len(body) != 4 {
			return fmt.Errorf("chunk at %d: a group of %d bytes", at, len(body))
		}
		delete(r.states, binary.LittleEndian.Uint32(body))
		delete(r.entries, binary.LittleEndian.Uint32(body))
	default:
		return fmt.Errorf("chunk at %d is of kind %d, which there is not", at, b[0])
	}
	return nil
}

func (r *recovery) state(m *wire.Message) error {
	epoch, err := memberEpoch(m.Config)
	if err != nil {
		return fmt.Errorf("state of group %d: %w", m.Group, err)
	}
	var from *origin
	if r.origin != "" {
		from, r.origin = r.n.newOrigin(r.origin), ""
		from.pin = from.v.Held(m.Group, m.At, r.pin)
	}
	r.states[m.Group] = &segment{
		origin: from,
		group:  m.Group, epoch: m.Epoch, history: slices.Clone(m.History),
		config: slices.Clone(m.Config), member: epoch, groups: m.Groups, next: m.Next,
		born: m.Born, partial: m.Status == wire.Behind || m.Status == wire.TooOld, joined: m.Count == 1, flush: m.ID,
		mixed: m.Status == wire.Behind || m.Status == wire.Failed, flushed: m.At, applied: m.At, vdl: m.VDL,
	}
	return nil
}

func (r *recovery) take(group uint32, body []byte, at hotlog.Pos) error {
	for len(body) > 0 {
		e, rest, err := wire.NextEntry(body)
		if err != nil {
			return fmt.Errorf("chunk at %d: %w", at, err)
		}
		r.entries[group] = append(r.entries[group], held{e, at})
		body = rest
	}
	return nil
}

// promise puts the newest writer into the log.
func (n *node) promise() hotlog.Pos {
	m := wire.Message{Kind: wire.TakeOver, Epoch: n.epoch, Owner: n.owner, Born: n.born}
	n.encoded = wire.Encode(n.encoded, &m)
	return n.log.Append([]byte{chunkPromise}, n.encoded)
}

// save puts a segment's state into the log.
func (n *node) save(s *segment) hotlog.Pos {
	if s.origin != nil {
		n.log.Append([]byte{chunkOrigin}, append(binary.LittleEndian.AppendUint64(nil, s.origin.pin.Holder()), s.origin.prefix...))
	}
	s.saved = n.log.End()
	m := n.state(s)
	m.Epoch = s.epoch
	n.encoded = wire.Encode(n.encoded, &m)
	return n.log.Append([]byte{chunkState}, n.encoded)
}

// state is what a segment says of itself.
func (n *node) state(s *segment) wire.Message {
	m := wire.Message{
		Kind: wire.State, Group: s.group, Epoch: n.epoch, Owner: n.owner, Groups: s.groups, Next: s.next, Born: s.born,
		At: s.flushed, SCL: s.scl, VDL: s.vdl, History: s.history, Config: s.config, ID: n.pages.Flushed(),
	}
	switch {
	case s.partial && !s.mixed:
		m.Status = wire.TooOld
	case s.partial:
		m.Status = wire.Behind
	case s.mixed:
		m.Status = wire.Failed
	}
	if s.joined {
		m.Count = 1
	}
	return m
}
