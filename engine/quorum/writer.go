package quorum

import (
	"fmt"
	"time"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/invariant"
	"tornpage/engine/local/lsnwait"
	"tornpage/engine/page"
	"tornpage/engine/policy"
	"tornpage/engine/quorum/extent"
	"tornpage/engine/quorum/internal/register"
	"tornpage/engine/quorum/node"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// Writer is the writer's storage. It lives for one boot.
type Writer struct {
	m       host.Machine
	cfg     Config
	port    *wire.Port
	nodes   []host.Addr // by number
	numbers map[host.Addr]int
	heard   []time.Duration // by node: its last acknowledgement for any group
	backup  backupProgress
	reads   *reader

	policies    policy.Set
	appendTimes []responseTime // by node

	// Insertion.
	insertion *host.Latch
	pos       wal.Position // where the next record goes
	extents   *extent.Map
	placing   wal.MTR
	refs      []wire.Ref
	blocks    map[page.Rel]uint32 // at least so many blocks are there
	exact     map[page.Rel]bool   // and no more

	// The log on its way: send.go.
	epoch, owner uint64
	history      []wire.Span
	groups       []*group
	under        []record // not complete yet, in order
	first        uint64   // the number of under[0]
	unsent       *host.Cond
	wanted       wal.LSN // somebody waits for the log to be durable up to here
	durable      *lsnwait.Point
	gate         *lsnwait.Gate
	open         bool
	began        wal.LSN // where this writer's own log begins
	stream       stream
	streamed     []byte // scratch of stream

	// Opening: open.go.
	sending  bool      // the sender runs
	unseen   bool      // a segment has log that was not read
	rival    uint64    // the highest epoch that refused this writer
	restarts int       // of the takeover, because a node had WAL that was not read
	told     []told    // by node number
	found    [][]found // by group
	volume   *volume   // that found is of
	answered *host.Cond
	recent   recent

	failedFills []int // by node: how often it has failed to become a member

	// With a storage monitor: probe.go and rebuild.go.
	register   *register.Client // nil: the volume has no monitor
	record     register.Record  // as this writer read it before it reserved its epoch
	reserve    func() error     // raises epoch above rival
	probes     probes
	onStop     func(error)
	rebuilding bool        // a monitor decides the members, and repair does not
	rewriting  *host.Latch // orders a monitor's writes to the register
}

var _ engine.Storage = (*Writer)(nil)

// NewWriter makes the storage of one boot of a writer.
func NewWriter(m host.Machine, cfg Config) *Writer {
	cfg = cfg.withDefaults()
	w := new(Writer)
	if cfg.Observe != nil {
		m = cfg.Observe(m, w, &cfg)
	}

	*w = Writer{
		m: m, cfg: cfg, policies: cfg.policies(m), numbers: map[host.Addr]int{}, heard: make([]time.Duration, len(cfg.Node.Nodes)),
		insertion: host.NewLatch(m, host.WaitWALInsert),
		extents:   extent.New(cfg.Extent),
		blocks:    map[page.Rel]uint32{},
		exact:     map[page.Rel]bool{},
		unsent:    m.NewCond(host.WaitWALWriter),
		answered:  m.NewCond(host.WaitLogServer),
		durable:   lsnwait.New(m),
	}
	for i, name := range cfg.Node.Nodes {
		a := m.Lookup(name)
		w.nodes = append(w.nodes, a)
		w.numbers[a] = i
	}
	w.gate = lsnwait.NewGate(m, cfg.Unacknowledged, func() uint64 { return uint64(w.pos.End - w.durable.LSN()) })
	w.gate.OnHeld(func() { w.want(w.pos.End) })
	w.port = wire.NewPort(m, cfg.Node.Port, w.receive)
	w.reads = newReader(m, &w.cfg, w.policies, w.port, w.nodes)
	w.appendTimes = make([]responseTime, len(w.nodes))
	w.reads.lastID = firstQuestion(m, cfg.Turn)
	w.stream.w = w
	w.failedFills = make([]int, len(w.nodes))

	if cfg.Rebuild > 0 {
		w.register, w.reserve = register.NewClient(m, cfg.Node.Register), w.reserveForWriter
		w.rewriting = host.NewLatch(m, host.WaitLogServer)
		w.probes = probes{interval: cfg.probeInterval(), nodes: make([]probedNode, len(w.nodes))}
	}
	return w
}

// receive is a handler.
func (w *Writer) receive(from host.Addr, m *wire.Message) {
	switch m.Kind {
	case wire.Ack:
		w.acknowledged(from, m)
	case wire.GotPage, wire.GotSize:
		w.reads.answered(from, m)
	case wire.Refused:
		w.refused(from, m)
	case wire.State:
		w.stated(from, m)
	case wire.Found:
		w.gotFound(from, m)
	case wire.Staged:
		w.staged(m)
	case wire.Probed:
		if n, known := w.numbers[from]; known && w.register != nil {
			w.recordProbed(n, m)
		}
	}
}

// Admit blocks while too much log is on its way.
func (w *Writer) Admit(bytes int) error { return w.gate.Admit(bytes) }

// Floor is 0: pages are made from the log, and nothing can tear.
func (w *Writer) Floor() wal.LSN { return 0 }

// Durable is VDL.
func (w *Writer) Durable() wal.LSN { return w.durable.LSN() }

// WaitDurable blocks until VDL has reached lsn.
func (w *Writer) WaitDurable(lsn wal.LSN) error {
	for _, g := range w.groups {
		if g.sent < min(lsn, g.tail) {
			g.batcher.AddCommit()
		}
	}
	w.want(lsn)
	return w.durable.Wait(lsn)
}

// Append gives the record its place in the volume's log, and leaves it to the
// sender for each group whose pages it changes. A page of an extent that is new
// has the extent placed first, by a record of its own.
func (w *Writer) Append(m *wal.MTR, builtFor wal.LSN) (wal.LSN, error) {
	w.insertion.Lock()
	defer w.insertion.Unlock()
	if err := w.durable.Err(); err != nil {
		return 0, err
	}
	for i := range m.Blocks() {
		id, p, _, _ := m.Block(i)
		if p == nil {
			continue
		}
		if _, placed := w.extents.Group(id); !placed {
			w.place(id)
		}
	}
	w.m.Pay() // nothing waits from here on: a record that is sent belongs to an Append that has returned
	return w.insert(m), nil
}

// place puts an extent into a group, a new one if all others are full.
func (w *Writer) place(id page.ID) {
	number := w.extents.Place(&w.placing, id)
	if number == uint32(len(w.groups)) {
		w.m.Mark("quorum.volume-grown")
		w.grow(w.epoch)
		w.introduce(w.groups[number]) // its log waits for that
	}
	w.placing.Build(0)
	w.insert(&w.placing)
}

// grow adds a group, which began in an epoch, with its first membership.
func (w *Writer) grow(born uint64) {
	number := uint32(len(w.groups))
	members, err := w.published(number)
	if err != nil {
		invariant.Broken("V1", "group %d: %v", number, err)
	}
	g := w.newGroup(number, members)
	g.born = born
	w.groups = append(w.groups, g)
	if len(w.record.Lost) > 0 {
		w.stream.changed(g) // replicas would assume the members that the configuration gives
	}
}

// insert is Append for a record whose extents are placed.
func (w *Writer) insert(m *wal.MTR) wal.LSN {
	lsn := w.pos.End
	rec, _ := m.Finish(w.pos.Prev, 0)
	end := lsn + wire.Space(len(rec))
	if node.Epoch(end) != w.epoch {
		invariant.Broken("V2", "epoch %d has no room for a record at %v", w.epoch, lsn)
	}
	w.m.Charge(host.WorkRecordBytes, (len(rec)+63)/64)
	w.route(m)
	parts := 0
	for i, r := range w.refs {
		if w.isFirst(i) {
			w.put(w.groups[r.Group], lsn, w.refs, rec)
			parts++
		}
	}
	if parts == 0 { // of no page: group 0 keeps it
		w.put(w.groups[0], lsn, nil, rec)
		parts = 1
	}
	w.under = append(w.under, record{end: end, parts: parts})
	w.stream.add(m, lsn, end, w.refs, rec)
	w.pos = wal.Position{End: end, Prev: lsn}
	m.Stamp(end)
	w.resize(m)
	w.gate.Spent(len(rec))
	return end
}

// route lists the pages that a record changes, with their groups.
func (w *Writer) route(m *wal.MTR) {
	w.refs = w.refs[:0]
	for i := range m.Blocks() {
		id, p, flags, _ := m.Block(i)
		if p == nil {
			continue
		}
		g, _ := w.extents.Group(id)
		ref := wire.Ref{Group: g, Page: id}
		if flags&wal.WillInit == 0 {
			ref.Before = page.LSNOf(id, p)
		}
		w.refs = append(w.refs, ref)
	}
	if rel, blocks, ok := m.Truncation(); ok {
		for _, g := range w.extents.Extents(rel) {
			w.refs = append(w.refs, wire.Ref{Group: g, Page: page.ID{Rel: rel, Block: wire.Cut}, Before: wal.LSN(blocks)})
		}
	}
}

// isFirst reports that no ref before the i-th has its group.
func (w *Writer) isFirst(i int) bool {
	for _, r := range w.refs[:i] {
		if r.Group == w.refs[i].Group {
			return false
		}
	}
	return true
}

// resize keeps up with the sizes that a record changes.
func (w *Writer) resize(m *wal.MTR) {
	for i := range m.Blocks() {
		if id, p, _, _ := m.Block(i); p != nil && id.Block >= w.blocks[id.Rel] {
			w.blocks[id.Rel] = id.Block + 1
		}
	}
	if rel, blocks, ok := m.Truncation(); ok {
		w.blocks[rel], w.exact[rel] = blocks, true
	}
}

// ReadPage asks one segment for the page as of VDL, or as of at.
func (w *Writer) ReadPage(id page.ID, changedBy, at wal.LSN, p *page.Page) error {
	if err := w.WaitDurable(changedBy); err != nil {
		return err
	}
	number, placed := w.extents.Group(id)
	if !placed || at == 0 && w.exact[id.Rel] && id.Block >= w.blocks[id.Rel] {
		return fmt.Errorf("%w: %v", engine.ErrNoPage, id)
	}
	return w.reads.page(w.source(number), id, at, p)
}

// source is what a read of a group needs to know.
func (w *Writer) source(number uint32) source {
	g := w.groups[number]
	return source{group: number, members: &g.members, point: func() (at, need wal.LSN) {
		at = w.durable.LSN()
		g.forget(at)
		return at, g.need
	}, scl: g.sclOf}
}

// Evict does nothing: the pages are in the log.
func (w *Writer) Evict(id page.ID, p *page.Page) error {
	if lsn := page.LSNOf(id, p); lsn > w.Durable() {
		invariant.Broken("S4", "%v with LSN %v is evicted, the log is durable to %v", id, lsn, w.Durable())
	}
	return w.durable.Err()
}

// Size asks the group of the relation's last extent, once in a boot: from then
// on the writer knows by itself.
func (w *Writer) Size(r page.Rel, at wal.LSN) (uint32, error) {
	if err := w.durable.Err(); err != nil {
		return 0, err
	}
	if at == 0 && w.exact[r] {
		return w.blocks[r], nil
	}
	n, err := w.size(r, at)
	if err != nil || at != 0 {
		return n, err
	}
	if !w.exact[r] { // no cut meanwhile
		w.blocks[r], w.exact[r] = max(n, w.blocks[r]), true
	}
	return w.blocks[r], nil
}

func (w *Writer) size(r page.Rel, at wal.LSN) (uint32, error) {
	return sizeOf(w.reads, w.extents, w.cfg.Extent.Extent, w.source, r, at)
}

// sizeOf is a relation's size as far as it is durable. Extents at the end may be
// empty: the relation was cut. Others were never placed: whoever was to write there
// died, and a later extent was placed before.
func sizeOf(reads *reader, extents *extent.Map, extent uint32, from func(uint32) source, r page.Rel, at wal.LSN) (uint32, error) {
	first, number, ok := extents.Last(r)
	for ok {
		n, err := reads.size(from(number), page.ID{Rel: r, Block: first}, extent, at)
		if err != nil || n > 0 || first == 0 {
			return first + n, err
		}
		for ok = false; !ok && first > 0; {
			first -= extent
			number, ok = extents.Group(page.ID{Rel: r, Block: first})
		}
	}
	return 0, nil
}

// floor is the group's PGMRPL: the oldest point that anybody reads at.
func (w *Writer) floor() wal.LSN { return w.reads.oldest(w.stream.floor(w.durable.LSN())) }

// Stop ends the boot, also within Open: another writer is to take over. It does
// not block.
func (w *Writer) Stop(why error) { w.stop(why) }

// OnStop has f called when the writer stops, or at once if it has. A storage monitor
// fences idle writers too, whose engine would not notice that before its next write. f must not block.
func (w *Writer) OnStop(f func(why error)) {
	if w.onStop = f; w.durable.Err() != nil {
		f(w.durable.Err())
	}
}

// Epoch is the writer's, once Open has taken over: no other one has it.
func (w *Writer) Epoch() uint64 { return w.epoch }

// stop ends the boot (S6).
func (w *Writer) stop(err error) {
	if w.durable.Err() != nil {
		return
	}
	w.m.Logf("quorum: writer stops: %v", err)
	w.m.Mark("quorum.stopped")
	w.durable.Stop(err)
	w.gate.Stop(err)
	w.unsent.Signal()
	w.answered.Broadcast()
	w.reads.stop(err)
	w.stream.end()
	if w.onStop != nil {
		w.onStop(err)
	}
}
