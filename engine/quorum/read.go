package quorum

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/engine"
	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/policy"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// reader reads each page from one segment, which its policies choose. It needs no read quorum: a request
// names the WAL that the page must include, and a segment that lacks it refuses (rule V11).
type reader struct {
	m          host.Machine
	cfg        *Config
	policies   policy.Set
	copies     []policy.Copy // by node, without the fields that change
	candidates []policy.Copy // scratch of choose
	port       *wire.Port
	nodes      []host.Addr
	latency    []time.Duration // moving averages, by node
	// times are, by node, how long it took for the requests that went to it first. Unlike latency,
	// which only has to rank the nodes, they do not start at zero.
	times []responseTime
	// avoidUntil is, by node, when one that let a request time out is a first choice again.
	avoidUntil []time.Duration
	active     []*call
	free       []*call
	lastID     uint64
	stopped    error
}

// source says who has a group's pages, and as of when.
type source struct {
	group   uint32
	members *member.Group
	scl     func(member.Node) wal.LSN // nil: not known, ask anybody
	only    []member.Node             // nobody else; nil: no matter
	bound   time.Duration             // give up after so long; 0: never
	// isEmpty says that the group has no entry yet, and so no page. Its segments may not even exist.
	isEmpty bool
	// point is the newest point that can be read, and the end of the group's
	// last entry at or below it: an idle group never gets any further.
	point func() (at, need wal.LSN)
}

// call is one request under way.
type call struct {
	cond   *host.Cond
	id     uint64
	kind   wire.Kind
	page   page.ID
	at     wal.LSN
	asked  []member.Node
	left   int // of asked, without an answer
	old    int // of asked, too new for the question
	failed int // of asked, whose copy is damaged
	began  time.Duration
	status wire.Status
	why    error
	count  uint32
	to     *page.Page
	done   bool
}

func newReader(m host.Machine, cfg *Config, policies policy.Set, port *wire.Port, nodes []host.Addr) *reader {
	r := &reader{m: m, cfg: cfg, policies: policies, port: port, nodes: nodes, times: make([]responseTime, len(nodes)),
		latency: make([]time.Duration, len(nodes)), avoidUntil: make([]time.Duration, len(nodes))}
	for n := range member.Node(len(nodes)) {
		r.copies = append(r.copies, cfg.Node.Describe(m, cfg.Scheme, n))
	}
	return r
}

// page blocks for a page as of at; 0: as it is now.
func (r *reader) page(s source, id page.ID, at wal.LSN, p *page.Page) error {
	if s.isEmpty {
		return fmt.Errorf("%w: %v", engine.ErrNoPage, id)
	}

	k := r.take(wire.GotPage, id)
	k.to = p
	defer r.give(k)
	if err := r.ask(s, k, &wire.Message{Kind: wire.GetPage, Group: s.group, Page: id}, at); err != nil {
		return err
	}
	if k.status == wire.Absent {
		return fmt.Errorf("%w: %v", engine.ErrNoPage, id)
	}
	return nil
}

// size blocks for how many of the count blocks from first on there are.
func (r *reader) size(s source, first page.ID, count uint32, at wal.LSN) (uint32, error) {
	if s.isEmpty {
		return 0, nil
	}

	k := r.take(wire.GotSize, first)
	defer r.give(k)
	err := r.ask(s, k, &wire.Message{Kind: wire.GetSize, Group: s.group, Page: first, Count: count}, at)
	return k.count, err
}

func (r *reader) take(kind wire.Kind, id page.ID) *call {
	var k *call
	if n := len(r.free); n > 0 {
		k = r.free[n-1]
		r.free = r.free[:n-1]
	} else {
		k = &call{cond: r.m.NewCond(host.WaitPageServer)}
	}
	*k = call{cond: k.cond, asked: k.asked[:0], kind: kind, page: id}
	r.active = append(r.active, k)
	return k
}

func (r *reader) give(k *call) {
	r.active = slices.DeleteFunc(r.active, func(x *call) bool { return x == k })
	r.free = append(r.free, k)
}

// oldest is the oldest point that is being read, at most now.
func (r *reader) oldest(now wal.LSN) wal.LSN {
	for _, k := range r.active {
		if k.at != 0 {
			now = min(now, k.at)
		}
	}
	return now
}

// ask asks one segment after the other until one has answered: the next one when
// the last is slow, or cannot serve.
func (r *reader) ask(s source, k *call, m *wire.Message, at wal.LSN) error {
	for begun := r.m.Now(); r.stopped == nil; {
		if s.bound > 0 && r.m.Now()-begun > s.bound {
			return errBound
		}
		now, need := s.point()
		k.at = now
		if at != 0 {
			k.at = at
		}
		m.At, m.Need = k.at, need
		r.lastID++
		k.id, k.done, k.left, k.old, k.failed, k.asked, k.began = r.lastID, false, 0, 0, 0, k.asked[:0], r.m.Now()
		m.ID = k.id
		for !k.done && r.stopped == nil {
			n, ok := r.choose(s, k, need)
			hedge := r.cfg.Hedge // with nobody left to ask, it only paces this loop
			if ok {
				hedge = min(max(r.policies.HedgeDelay(r.describe(n)), 0), policy.Never)
				k.asked = append(k.asked, n)
				k.left++
				r.port.Send(r.nodes[n], r.cfg.Node.Port, m)
				if len(k.asked) > 1 {
					r.m.Mark("quorum.read-hedged")
				}
			} else if k.left == 0 {
				break // nobody can
			}
			// Who says no is not waited out: the next one is asked at once.
			until, left := r.m.Now()+hedge, k.left
			for r.m.Now() < until && !k.done && k.left == left && r.stopped == nil {
				k.cond.WaitFor(int64(until - r.m.Now()))
			}
			if ok && !k.done && k.left == left {
				r.avoidUntil[n] = r.m.Now() + avoidHedges*hedge
				r.times[n].add(r.m.Now(), hedge)
			}
			if !ok && r.m.Now()-k.began > 4*r.cfg.Hedge {
				break // lost on the way
			}
		}
		switch {
		case k.done && k.status == wire.Failed:
			return fmt.Errorf("quorum: %v as of %v: every segment of group %d that answered has failed: %w", k.page, k.at, s.group, k.why)
		case k.done:
			return nil
		case at != 0 && k.old > 0 && k.failed == 0:
			// Who is silent may have it, and may be so for ever; who is behind will
			// not keep it either.
			return fmt.Errorf("%w: %v as of %v", ErrOld, k.page, at)
		case r.stopped == nil:
			r.m.Mark("quorum.read-again")
			host.SleepAs(r.m, host.WaitPageServer, r.cfg.Retry)
			if k.done && k.status != wire.Failed { // the answer came during the pause
				return nil
			}
		}
	}
	return r.stopped
}

// ErrOld says that nobody keeps a version so old: it was not held.
var ErrOld = errkind.New("quorum: the version is older than the segments keep: read a newer one", errkind.ErrTooOld)

var errBound = errors.New("no answer in time")

// avoidHedges is how many hedge delays an unresponsive node stays the last choice.
// Probing it again then costs a reader about 1% of its time.
const avoidHedges = 100

// choose returns the segment to ask next, or false if all that can have the page have been asked.
func (r *reader) choose(s source, k *call, need wal.LSN) (member.Node, bool) {
	r.candidates = r.candidates[:0]
	for _, m := range s.members.Members() {
		isExcluded := s.only != nil && !slices.Contains(s.only, m.Node)
		isBehind := s.scl != nil && s.scl(m.Node) < need
		if !m.Tail && !isExcluded && !isBehind && !slices.Contains(k.asked, m.Node) {
			c := r.describe(m.Node)
			if s.scl != nil {
				c.CompleteLSN = s.scl(m.Node)
			}
			r.candidates = append(r.candidates, c)
		}
	}
	if len(r.candidates) == 0 {
		return 0, false
	}

	chosen := r.policies.ReadFrom(r.candidates)
	return member.Node(slices.Index(r.cfg.Node.Nodes, chosen.Node)), true
}

// describe returns what this reader knows of a node.
func (r *reader) describe(n member.Node) policy.Copy {
	c := r.copies[n]
	c.Latency, c.Penalty = r.latency[n], max(0, r.avoidUntil[n]-r.m.Now())
	for _, k := range r.active {
		if !k.done && slices.Contains(k.asked, n) {
			c.InFlight++
		}
	}
	return c
}

// answered is a handler.
func (r *reader) answered(from host.Addr, m *wire.Message) {
	i := slices.IndexFunc(r.active, func(k *call) bool { return k.id == m.ID })
	n := slices.Index(r.nodes, from)
	if i < 0 || n < 0 || r.active[i].kind != m.Kind || r.active[i].page != m.Page || r.active[i].done {
		return // late, or a double
	}
	k := r.active[i]
	took := r.m.Now() - k.began
	r.latency[n] += (took - r.latency[n]) / 8
	if len(k.asked) == 1 {
		r.times[n].add(r.m.Now(), took)
	}
	k.left--
	switch m.Status {
	case wire.OK, wire.Absent:
		if m.Kind == wire.GotPage && m.Status == wire.OK {
			if !m.UnpackPage(k.to) {
				r.m.Logf("quorum: %v of %d bytes from %s; ignored", m.Page, len(m.Body), r.m.NameOf(from))
				return
			}
		}
		k.status, k.count, k.done = m.Status, m.Count, true
	case wire.TooOld:
		k.old++
	case wire.Failed:
		// One that others can mend is asked again: they have the page, if only a
		// newer version.
		k.failed++
		k.why = errkind.Decode(m.Body)
		k.status, k.done = m.Status, k.failed == len(k.asked) && k.failed >= 3
	}
	k.cond.Signal()
}

// stop ends all reading.
func (r *reader) stop(err error) {
	r.stopped = err
	for _, k := range r.active {
		k.cond.Signal()
	}
}
