package quorum

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/timing"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

// service checks that storage calls of the writer and replicas return promptly
// whenever a write quorum of nodes is healthy.
type service struct {
	env     *scenario.Env
	nodes   []string // the storage nodes
	quorums *quorums
	watches []*stopwatch // one per boot
	writer  *stopwatch   // of the newest writer
	ended   bool         // the workload is over; later calls are not checked

	slowSyncs map[string][]checkers.Span // by machine: syncs in the tail of the disk's latency distribution
	refills   map[string][]checkers.Span // by node: times at which it copied a peer's pages
	diskWaits timing.DiskWaits
}

// newService returns nil outside checked runs, and on disks with a low IOPS
// limit, where every node waits once the limit is reached.
func newService(env *scenario.Env, s *settings) *service {
	if budget := env.Settings.Disk.Profile.WriteIOPS; env.Mode != scenario.Checked || 0 < budget && budget < leastBudget {
		return nil
	}
	return &service{env: env, nodes: s.quorum.Node.Nodes, quorums: s.quorums, slowSyncs: map[string][]checkers.Span{}, refills: map[string][]checkers.Span{}}
}

const (
	// serviceBound has room for two segments that do not answer a read (5 ms each)
	// and two messages that are lost (10 ms each). No seed of 2,500 took 20 ms.
	serviceBound = 30 * time.Millisecond
	// leastBudget is more operations a second than a busy node asks of its disk.
	leastBudget = 10_000
	// recovery is for how long after a fault a process counts as unhealthy: a writer opens, a
	// node catches up.
	recovery = 300 * time.Millisecond
)

// stopwatch times the calls of one boot to its storage that may wait.
type stopwatch struct {
	s       *service
	process string
	calls   []timedCall
	free    []int
	stopped bool
	started []time.Duration // of each call that was timed
	long    []longCall      // those that took longer than serviceBound
}

type longCall struct {
	checkers.Wait
	onDisks time.Duration // the part in which a healthy node waited for its disk
	excused bool          // it has been counted among the excused calls
}

type timedCall struct {
	what  string
	id    page.ID
	lsn   wal.LSN
	needs wal.LSN // the WAL whose syncs it may wait for
	event int64
	from  time.Duration // Never: the place is free
}

// timedStorage is a writer's storage.
type timedStorage struct {
	engine.Storage
	*stopwatch
}

// timedFollower is a replica's.
type timedFollower struct {
	engine.Follower
	*stopwatch
}

// storage times that of one more boot of a writer.
func (s *service) storage(_ *scenario.Env, m host.Machine, st engine.Storage) engine.Storage {
	if s.writer != nil { // it is about to be fenced, and may learn of that late
		s.writer.stop()
	}
	s.writer = s.watch(m)
	return timedStorage{st, s.writer}
}

// follower times that of one more boot of a replica. s may be nil.
func (s *service) follower(m host.Machine, f engine.Follower) engine.Follower {
	if s == nil {
		return f
	}
	return timedFollower{f, s.watch(m)}
}

func (s *service) watch(m host.Machine) *stopwatch {
	s.env.World.OnSync(s.recordSync)
	s.diskWaits.Watch(s.env, s.nodes)
	w := &stopwatch{s: s, process: m.Name(), stopped: s.ended}
	s.watches = append(s.watches, w)
	return w
}

// recordSync keeps syncs that take half of the bound, because a write may wait for two.
func (s *service) recordSync(file sim.FileID, latency time.Duration) {
	s.diskWaits.RecordSync(file, latency)
	if now := s.env.World.Now(); latency > serviceBound/2 {
		s.slowSyncs[file.Machine] = append(s.slowSyncs[file.Machine], checkers.Span{From: now, Until: now + latency})
	}
}

// ackState is what a segment has last acknowledged.
type ackState struct {
	scl                wal.LSN
	epoch              uint64
	membership, groups uint32
	votes              bool
}

// recordForService notes which calls may have waited for the syncs behind an acknowledgement.
func (n *nodeChecker) recordForService(s *segmentModel, ack *wire.Message) {
	if n.c.diskWaits == nil || !n.c.diskWaits.CountsSyncs() {
		return
	}

	last := s.lastAck
	s.lastAck = ackState{ack.SCL, ack.Epoch, ack.Member, ack.Groups, ack.Status != wire.Behind}

	entries := n.c.volume.group(ack.Group).entries
	switch oldest := entries[ack.SCL]; {
	case last.epoch != ack.Epoch || last.membership != ack.Member || last.groups != ack.Groups || last.votes != s.lastAck.votes: // any flush may wait for that
		n.c.diskWaits.RecordAcknowledgement(n.name, 0)
	case oldest != nil && ack.SCL > last.scl:
		for oldest.prev > last.scl && entries[oldest.prev] != nil {
			oldest = entries[oldest.prev]
		}
		n.c.diskWaits.RecordAcknowledgement(n.name, oldest.lsn)
	}
}

// node records when one boot of a storage node copies pages from its peers. s may be nil.
func (s *service) node(m host.Machine) host.Machine {
	if s == nil {
		return m
	}
	name, segments := m.Name(), 0
	finish := func() {
		if spans := s.refills[name]; len(spans) > 0 {
			last := &spans[len(spans)-1]
			last.Until = min(last.Until, s.env.World.Now())
		}
	}
	finish() // a crash ended it
	return scenario.OnMark(m, func(mark string) {
		switch mark {
		case "quorum.filling":
			if segments++; segments == 1 {
				s.refills[name] = append(s.refills[name], checkers.Span{From: s.env.World.Now(), Until: faults.Never})
			}
		case "quorum.filled":
			if segments--; segments == 0 {
				finish()
			}
		}
	})
}

// end is the end of the load: calls under way have waited until now. Those of boots
// before ended with them.
func (s *service) end() {
	if s == nil {
		return
	}
	for _, w := range s.watches {
		w.stop()
	}
	s.ended = true
}

// stop ends the calls under way. Later calls are not checked.
func (w *stopwatch) stop() {
	for i := range w.calls {
		w.calls[i].needs = timing.Unfinished
		w.end(i)
	}
	w.stopped = true
}

func (w *stopwatch) begin(what string, id page.ID, lsn, needs wal.LSN) int {
	if len(w.free) == 0 {
		w.free = append(w.free, len(w.calls))
		w.calls = append(w.calls, timedCall{})
	}
	i := w.free[len(w.free)-1]
	w.free = w.free[:len(w.free)-1]
	w.calls[i] = timedCall{what, id, lsn, needs, w.s.env.Recorder.Stamp(), w.s.env.Recorder.Now()}
	return i
}

func (w *stopwatch) end(i int) {
	c := &w.calls[i]
	if c.from == faults.Never {
		return
	}
	if !w.stopped {
		w.started = append(w.started, c.from)
	}
	if now := w.s.env.Recorder.Now(); now-c.from > serviceBound && !w.stopped {
		what := fmt.Sprintf("%s's %s %v", w.process, c.what, c.id)
		if c.lsn != 0 {
			what = fmt.Sprintf("%s's %s %v", w.process, c.what, c.lsn)
		}
		wait := checkers.Wait{What: what, Event: c.event, From: c.from, Until: now}
		w.long = append(w.long, longCall{Wait: wait, onDisks: w.s.diskWaits.Since(c.from, now, c.needs)})
	}
	c.from = faults.Never
	w.free = append(w.free, i)
}

// Admit implements engine.Storage.
func (t timedStorage) Admit(bytes int) error {
	call := t.begin("wait for WAL space above", page.ID{}, t.Storage.Durable(), 0)
	err := t.Storage.Admit(bytes)
	t.calls[call].needs = t.Storage.Durable() // only WAL that becomes durable makes room
	t.end(call)
	return err
}

// WaitDurable implements engine.Storage.
func (t timedStorage) WaitDurable(lsn wal.LSN) error {
	defer t.end(t.begin("wait for the flush of", page.ID{}, lsn, lsn))
	return t.Storage.WaitDurable(lsn)
}

// ReadPage implements engine.Storage.
func (t timedStorage) ReadPage(id page.ID, changedBy, at wal.LSN, p *page.Page) error {
	defer t.end(t.begin("read of", id, 0, changedBy))
	return t.Storage.ReadPage(id, changedBy, at, p)
}

// Evict implements engine.Storage.
func (t timedStorage) Evict(id page.ID, p *page.Page) error {
	defer t.end(t.begin("eviction of", id, 0, page.LSNOf(id, p)))
	return t.Storage.Evict(id, p)
}

// Size implements engine.Storage.
func (t timedStorage) Size(r page.Rel, at wal.LSN) (uint32, error) {
	defer t.end(t.begin("size request for", page.ID{Rel: r}, 0, at))
	return t.Storage.Size(r, at)
}

// ReadPage implements engine.Follower.
func (t timedFollower) ReadPage(id page.ID, at wal.LSN, p *page.Page) error {
	defer t.end(t.begin("read of", id, 0, at))
	return t.Follower.ReadPage(id, at, p)
}

// Size implements engine.Follower.
func (t timedFollower) Size(r page.Rel, at wal.LSN) (uint32, error) {
	defer t.end(t.begin("size request for", page.ID{Rel: r}, 0, at))
	return t.Follower.Size(r, at)
}

// verdict compares the calls with what is owed. Where as many nodes are unhealthy as a write can
// do without, it waits for all others, and so for the slowest answer of a healthy disk;
// with one more at hand it does not, unless that node is in a slow sync too.
func (s *service) verdict(disk simdisk.Profile) checkers.Verdict {
	bound := serviceBound * time.Duration(s.env.Hardware.NetworkSlowdown())
	bound = max(bound, 4*(disk.Write.Mean()+disk.Barrier.Mean())) // a write may wait for two syncs, and for seeks
	bound += timing.CPUDelay(s.env)
	v := checkers.Service(nil, nil, bound)
	slowest := disk.Write.Longest() + disk.Barrier.Longest()
	calls := 0
	for _, w := range s.watches {
		owed := s.owed(w.process, 0, nil)
		for _, at := range w.started {
			if slices.ContainsFunc(owed, func(o checkers.Span) bool { return o.From <= at && at < o.Until }) {
				calls++
			}
		}

		if len(w.long) > 0 && v.Green() {
			v = s.checkCalls(w.long, s.owed(w.process, 1, s.slowSyncs), bound)
		}
		if len(w.long) > 0 && v.Green() {
			v = s.checkCalls(w.long, owed, bound+slowest)
		}
	}
	if v.Green() {
		v.What = s.diskWaits.DescribeExcused()
	}
	return v.WithCount(calls, "call")
}

// checkCalls extends the bound of each call by the time that it may have spent on healthy disks.
func (s *service) checkCalls(calls []longCall, owed []checkers.Span, bound time.Duration) (v checkers.Verdict) {
	for i, c := range calls {
		waits := []checkers.Wait{c.Wait}
		if v = checkers.Service(waits, owed, bound+c.onDisks); !v.Green() {
			break
		}
		if !c.excused && !checkers.Service(waits, owed, bound).Green() {
			calls[i].excused = true
			s.diskWaits.Excuse(c.onDisks)
		}
	}
	return v
}

// owed are the times at which who asks is well, and the quorums could do without reserve
// more nodes than are unhealthy. So many may be in a slow sync.
func (s *service) owed(asks string, reserve int, slowSyncs map[string][]checkers.Span) (owed []checkers.Span) {
	times, unhealthy := []time.Duration{0, faults.Never}, map[string][]checkers.Span{}
	for _, p := range append([]string{asks}, s.nodes...) {
		unhealthy[p] = s.unhealthySpans(p)
		for _, sp := range slices.Concat(unhealthy[p], slowSyncs[s.env.World.MachineOf(p)]) {
			times = append(times, sp.From, sp.Until)
		}
	}
	slices.Sort(times)
	for i, t := range times[:len(times)-1] {
		if t == times[i+1] || !s.well(asks, t, reserve, unhealthy, slowSyncs) {
			continue
		}
		if n := len(owed); n > 0 && owed[n-1].Until == t {
			owed[n-1].Until = times[i+1]
		} else {
			owed = append(owed, checkers.Span{From: t, Until: times[i+1]})
		}
	}
	return owed
}

func (s *service) well(asks string, at time.Duration, reserve int, unhealthy, slowSyncs map[string][]checkers.Span) bool {
	down := nodesWhere(s.nodes, func(n string) bool { return covers(unhealthy[n], at) })
	slow := nodesWhere(s.nodes, func(n string) bool { return covers(slowSyncs[s.env.World.MachineOf(n)], at) })

	q := s.quorums
	return q.shortfall(q.stopsService, down) > reserve && q.shortfall(q.stopsService, down|slow) > 0 && !covers(unhealthy[asks], at)
}

// unhealthySpans returns a process's faults, each with the time to recover from it. A page
// copy that starts within that time extends it, because it takes longer with more data. So
// does a sync that began during the fault, because a slow disk finishes it at the old speed.
func (s *service) unhealthySpans(process string) (spans []checkers.Span) {
	for _, sp := range s.env.Health.Spells(process) {
		faultEnd := sp.Until
		for _, sync := range s.slowSyncs[s.env.World.MachineOf(process)] {
			if sp.From <= sync.From && sync.From < faultEnd {
				sp.Until = max(sp.Until, sync.Until)
			}
		}
		spans = append(spans, checkers.Span{From: sp.From, Until: wellAgain(sp)})
	}
	faulty := len(spans)
	for _, refill := range s.refills[process] {
		if covers(spans[:faulty], refill.From) {
			spans = append(spans, refill)
		}
	}
	return spans
}

func covers(spans []checkers.Span, at time.Duration) bool {
	return slices.ContainsFunc(spans, func(sp checkers.Span) bool { return sp.From <= at && at < sp.Until })
}

func wellAgain(s faults.Spell) time.Duration {
	if s.Until == faults.Never {
		return faults.Never
	}
	return s.Until + recovery
}
