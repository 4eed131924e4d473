package quorum

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"tornpage/engine"
	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/invariant"
	"tornpage/engine/page"
	"tornpage/engine/quorum/extent"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// ErrCutOff says that the writer no longer has the log from where a replica is:
// the replica begins anew.
var ErrCutOff = errkind.New("quorum: the writer's log does not reach back to this replica's point; boot it again")

// Follower is a replica's side of the storage: the log comes from the writer,
// pages from the segments.
type Follower struct {
	m       host.Machine
	cfg     Config
	port    *wire.Port
	reads   *reader
	extents *extent.Map
	groups  []followed
	conn    host.Conn // nil: none
	heard   time.Duration
	arrived *host.Cond
	begun   bool
	failed  error
	epoch   uint64
	running engine.Running
	got     wal.LSN // the log has arrived up to here
	given   wal.LSN // and was given out up to here
	in      wire.Message
	out     []byte
	log     []byte       // arrived, not given out
	entries []wire.Entry // of log
	read    []byte       // given out last
	taken   []wire.Entry // of read
	batch   engine.Batch
	hold    wal.LSN
}

// followed is a group as a replica knows it.
type followed struct {
	members member.Group
	need    wal.LSN // the last entry's end, of what was given out
}

var _ engine.Follower = (*Follower)(nil)

// NewFollower makes the follower of one boot.
func NewFollower(m host.Machine, cfg Config) *Follower {
	cfg = cfg.withDefaults()
	f := &Follower{m: m, cfg: cfg, extents: extent.New(cfg.Extent), arrived: m.NewCond(host.WaitLogServer)}
	var nodes []host.Addr
	for _, name := range cfg.Node.Nodes {
		nodes = append(nodes, m.Lookup(name))
	}
	f.port = wire.NewPort(m, cfg.Node.Port, func(from host.Addr, in *wire.Message) {
		if in.Kind == wire.GotPage || in.Kind == wire.GotSize {
			f.reads.answered(from, in)
		}
	})
	f.reads = newReader(m, &f.cfg, cfg.policies(m), f.port, nodes)
	f.reads.lastID = firstQuestion(m, cfg.Turn)
	return f
}

// Start begins at the durable point as the writer knows it.
func (f *Follower) Start() (wal.LSN, engine.Running, error) {
	f.m.Go("stream", f.run)
	for !f.begun && f.failed == nil {
		f.arrived.Wait()
	}
	if f.failed != nil {
		return 0, engine.Running{}, f.failed
	}
	at := f.given
	err := f.extents.Load(func(block uint32, p *page.Page) (bool, error) {
		err := f.reads.page(f.source(0), page.ID{Rel: mapRel, Block: block}, at, p)
		if isNoPage(err) {
			return false, nil
		}
		return err == nil, err
	})
	return at, f.running, err
}

// run keeps the stream connected, to whichever of the writers answers.
func (f *Follower) run() {
	for i := 0; f.failed == nil; i++ {
		writer := f.cfg.Writers[i%len(f.cfg.Writers)]
		c, err := f.m.Dial(f.m.Lookup(writer), f.cfg.StreamPort)
		if err != nil {
			f.m.Sleep(f.cfg.Retry)
			continue
		}
		if f.failed != nil {
			c.Close()
			return
		}
		f.conn, f.heard = c, f.m.Now()
		c.OnRecv(func(b []byte, err error) { f.receive(c, b, err) })
		f.send(&wire.Message{Kind: wire.Subscribe, At: f.got})
		for f.conn == c && f.m.Now()-f.heard < 4*f.cfg.Alive {
			f.m.Sleep(f.cfg.Alive)
			f.report()
		}
		c.Close()
		f.conn = nil
		f.m.Mark("quorum.stream-broken")
		f.m.Sleep(f.cfg.Retry)
	}
}

// Stop ends the follower: Start and Next give why. It does not block.
func (f *Follower) Stop(why error) {
	if f.failed == nil {
		f.failed = why
	}
	f.reads.stop(why)
	if f.conn != nil {
		f.conn.Close()
		f.conn = nil
	}
	f.arrived.Broadcast()
}

// report says how far this replica is, and what it holds.
func (f *Follower) report() {
	if f.conn != nil && f.begun {
		f.send(&wire.Message{Kind: wire.Hold, SCL: f.got, Floor: f.hold})
	}
}

func (f *Follower) send(m *wire.Message) {
	f.out = wire.Encode(f.out, m)
	f.conn.Send(f.out)
}

// receive is a handler.
func (f *Follower) receive(c host.Conn, b []byte, err error) {
	if f.conn != c {
		return
	}
	if err == nil {
		f.m.Charge(host.WorkMessage, 1)
		err = wire.Decode(b, &f.in)
	}
	if err == nil {
		f.heard = f.m.Now()
		err = f.take(&f.in)
	}
	if err != nil {
		f.m.Logf("quorum: stream: %v; connection closed", err)
		c.Close()
		f.conn = nil
	}
}

func (f *Follower) take(m *wire.Message) error {
	switch m.Kind {
	case wire.Started:
		return f.started(m)
	case wire.Refused:
		f.failed = ErrCutOff
		f.arrived.Broadcast()
	case wire.Members:
		g, _, err := member.Decode(m.Config)
		if err != nil || m.Group > uint32(len(f.groups)) {
			return fmt.Errorf("members of group %d, of %d: %w", m.Group, len(f.groups), err)
		}
		own := f.group(m.Group)
		own.members, own.need = g, max(own.need, m.Need)
	case wire.Stream:
		if !f.begun {
			f.begun = true // the memberships have come before
			f.arrived.Broadcast()
		}
		return f.records(m)
	default:
		return fmt.Errorf("message of kind %d makes no sense here", m.Kind)
	}
	return nil
}

func (f *Follower) started(m *wire.Message) error {
	f.epoch = m.Epoch
	if f.begun {
		return nil
	}
	f.got, f.given, f.hold = m.At, m.At, m.At
	f.running = engine.Running{Next: m.Next}
	for b := m.Body; len(b) >= 4; b = b[4:] {
		f.running.XIDs = append(f.running.XIDs, binary.LittleEndian.Uint32(b))
	}
	return nil
}

func (f *Follower) records(m *wire.Message) error {
	from := len(f.log)
	f.log = append(f.log, m.Body...)
	for rest := f.log[from:]; len(rest) > 0; {
		e, more, err := wire.NextEntry(rest)
		if err != nil {
			return err
		}
		if e.End() > m.VDL {
			return fmt.Errorf("a record up to %v, durable to %v", e.End(), m.VDL)
		}
		if rest = more; e.End() > f.got {
			f.entries = append(f.entries, e)
		}
	}
	f.got = max(f.got, m.VDL)
	if len(f.entries) > 0 {
		f.arrived.Broadcast()
	}
	return nil
}

// Next blocks for what is durable and was not given out before.
func (f *Follower) Next() (engine.Batch, error) {
	for len(f.entries) == 0 && f.failed == nil {
		f.arrived.Wait()
	}
	if f.failed != nil {
		return engine.Batch{}, f.failed
	}
	// The batch before is not needed any more, and its memory takes what comes.
	f.entries, f.taken = f.taken[:0], f.entries
	f.log, f.read = f.read[:0], f.log
	b := &f.batch
	b.Records, b.Commits = slices.Grow(b.Records[:0], len(f.taken))[:len(f.taken)], b.Commits[:0]
	for i, e := range f.taken {
		rec := &b.Records[i]
		if err := e.Decode(rec); err != nil {
			return engine.Batch{}, fmt.Errorf("quorum: follower: %w", err)
		}
		if err := f.follow(e, rec); err != nil {
			return engine.Batch{}, fmt.Errorf("quorum: follower: %w", err)
		}
	}
	f.given = b.Records[len(b.Records)-1].End
	b.Durable = f.given
	return *b, nil
}

// follow keeps the map, the groups' ends and the commits.
func (f *Follower) follow(e wire.Entry, rec *wal.Record) error {
	if err := f.extents.Apply(rec); err != nil {
		return err
	}
	for i := range max(1, e.Refs()) {
		group := uint32(0)
		if e.Refs() > 0 {
			group = e.Ref(i).Group
		}
		f.group(group).need = rec.End
	}
	return f.batch.Ended(rec)
}

// group is what this replica knows of a group; one that it has not heard of yet
// is as it began.
func (f *Follower) group(number uint32) *followed {
	for int(number) >= len(f.groups) {
		first, err := f.cfg.first(uint32(len(f.groups)))
		if err != nil {
			invariant.Broken("V1", "group %d: %v", len(f.groups), err)
		}
		f.groups = append(f.groups, followed{members: first})
	}
	return &f.groups[number]
}

// source is what a read of a group needs to know: the group's last entry that
// was given out is at or above the last one below any point that is asked for.
func (f *Follower) source(number uint32) source {
	g := f.group(number)
	point := func() (at, need wal.LSN) { return f.given, f.groups[number].need }
	return source{group: number, members: &g.members, isEmpty: g.need == 0, point: point}
}

// ReadPage asks one segment for the page as of at.
func (f *Follower) ReadPage(id page.ID, at wal.LSN, p *page.Page) error {
	number, placed := f.extents.Group(id)
	if !placed {
		return fmt.Errorf("%w: %v", engine.ErrNoPage, id)
	}
	return f.reads.page(f.source(number), id, at, p)
}

// Size asks for the end of the relation's last extent.
func (f *Follower) Size(r page.Rel, at wal.LSN) (uint32, error) {
	return sizeOf(f.reads, f.extents, f.cfg.Extent.Extent, f.source, r, at)
}

// Hold keeps the segments from giving up versions from at on. Row versions are
// not held: what the writer removes too early cancels reads.
func (f *Follower) Hold(at wal.LSN, _ uint32) { f.hold = max(f.hold, at) }
