package sim

import (
	"fmt"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/host/coop"
	"tornpage/sim/draw"
)

// Schedule decides the free choices of a world: which of the events that are due
// at the same time goes first, and which of the waiting gets a core. The zero
// value draws each of them uniformly.
type Schedule struct {
	Policy Policy
	// Changes is how many times, of Priorities, a task falls behind. At most 64.
	Changes int
	// Horizon is the number of events within which they do. Default 20,000.
	Horizon uint64
	// Until is the event up to which choices follow the policy; later ones are
	// first come, first served. Up to there the run is the same as without it.
	// 0: no limit.
	Until uint64
	// Stall is the longest time for which a task is descheduled at a few places in
	// the code, which the seed selects. 0: never. It has no effect under Order.
	Stall time.Duration
	// LongStall is how long a few of those stalls last instead. 0: none does.
	LongStall time.Duration
}

// Policy is how a Schedule chooses.
type Policy uint8

// The policies.
const (
	// Uniform draws among all, anew each time.
	Uniform Policy = iota
	// Priorities is PCT (Burckhardt et al., "A randomized scheduler with
	// probabilistic guarantees of finding bugs", ASPLOS 2010): tasks and
	// processes' handlers have drawn priorities, and the highest goes first. At
	// drawn events the task that runs falls below all that have not fallen.
	//
	// Two departures. Here most orders are decided by time, not by who goes
	// first, so that a task that fell also falls behind: before each work it
	// waits, up to a quantum, as if others had the cores. And what yields, or has
	// had a quantum, lets all others go first once: whoever polls would starve
	// what it waits for.
	Priorities
	// Order is first come, first served, without a draw.
	Order
)

// String is the policy's name in a plan.
func (p Policy) String() string {
	return [...]string{"uniform", "priorities", "order"}[p]
}

const (
	maxChanges     = 64
	defaultHorizon = 20_000
)

// check names the first thing that is wrong.
func (s *Schedule) check() error {
	if s.Policy > Order || s.Changes < 0 || s.Changes > maxChanges {
		return fmt.Errorf("sim: Schedule: policy %d, %d changes: want a policy up to %d and 0 to %d changes", s.Policy, s.Changes, Order, maxChanges)
	}
	if s.Stall < 0 {
		return fmt.Errorf("sim: Schedule: stall %v: want 0 or a positive time", s.Stall)
	}
	return nil
}

// chooser carries a Schedule out.
type chooser struct {
	Schedule
	plain   bool // the zero Schedule, which the loop carries out itself
	key     uint64
	quantum uint64
	changes []uint64 // events from which on a task is to fall, ascending
	fallen  []fallen
	stalls  staller
}

// fallen is a task that fell.
type fallen struct {
	task   uint32
	rank   uint64
	most   uint64 // longest wait at a payment, ns
	behind draw.Stream
}

func newChooser(s Schedule, seed uint64, quantum time.Duration) chooser {
	c := chooser{Schedule: s, plain: s.Policy == Uniform && s.Until == 0, key: draw.Key(seed, "priorities"), quantum: uint64(quantum)}
	c.stalls = newStaller(s, seed)
	if s.Horizon == 0 {
		s.Horizon = defaultHorizon
	}
	if s.Policy != Priorities {
		return c
	}
	r := draw.New(seed, "priorities", "changes")
	for range s.Changes {
		c.changes = append(c.changes, 1+r.N(s.Horizon))
	}
	slices.Sort(c.changes)
	c.fallen = make([]fallen, 0, s.Changes)
	return c
}

// now is the policy for a choice after event n.
func (c *chooser) now(n uint64) Policy {
	if c.Until > 0 && n >= c.Until {
		return Order
	}
	return c.Policy
}

// find gives the index of a task that fell, or -1.
func (c *chooser) find(task uint32) int {
	for i := range c.fallen {
		if c.fallen[i].task == task {
			return i
		}
	}
	return -1
}

// slow reports whether a task that pays after event n waits longer than others.
func (c *chooser) slow(t *coop.Task, n uint64) bool {
	return c.now(n) == Priorities && (len(c.changes) > 0 && n >= c.changes[0] || c.find(t.ID()) >= 0)
}

// wait is how long a slow task does so. It falls first, if that is due.
func (c *chooser) wait(t *coop.Task, n uint64) int64 {
	i := c.find(t.ID())
	for ; len(c.changes) > 0 && n >= c.changes[0]; c.changes = c.changes[1:] {
		if i < 0 {
			i = len(c.fallen)
			c.fallen = append(c.fallen, fallen{task: t.ID()})
		}
		// As in the paper the places below are drawn, not in the order of the
		// changes: a race may need the one that fell first to stay last.
		r := host.NewRand(draw.FoldN(c.key, 1<<33|uint64(len(c.changes))))
		c.fallen[i] = fallen{t.ID(), r.Uint64()&^rankHigh | 1, c.quantum >> r.N(7), r}
	}
	f := &c.fallen[i]
	return int64(f.behind.N(f.most))
}

// Ranks of the first kind are above those of tasks and handlers, and the last
// below: among equal ones the first to come goes first.
const (
	rankFirst = 1<<64 - 1
	rankHigh  = 1 << 63 // of those that did not fall, at least
	rankLast  = 0
)

func (c *chooser) task(t *coop.Task) uint64 {
	if i := c.find(t.ID()); i >= 0 {
		return c.fallen[i].rank
	}
	return draw.FoldN(c.key, uint64(t.ID())) | rankHigh
}

// process is the rank of a process's handlers.
func (c *chooser) process(a host.Addr) uint64 {
	return draw.FoldN(c.key, 1<<32|uint64(a)) | rankHigh
}

// pick gives the index in the ready set, of n events, of the next, by a
// Schedule that is not plain.
func (w *World) pick(n int) int {
	i := 0
	switch w.chooser.now(w.log.N()) {
	case Uniform:
		return int(w.choice.N(uint64(n)))
	case Priorities:
		i = highest(n, w.eventRank)
	}
	w.q.ToEnd(i) // where taking it leaves the others in their order
	return n - 1
}

// pickJob gives the index in c's queue of the job that gets the core, likewise.
func (w *World) pickJob(c *cores) int {
	i, n := 0, len(c.queue)
	switch w.chooser.now(w.log.N()) {
	case Uniform:
		return int(c.choice.N(uint64(n)))
	case Priorities:
		i = highest(n, func(i int) uint64 { return w.jobRank(c.jobs.at(c.queue[i])) })
	}
	j := c.queue[i]
	copy(c.queue[i:], c.queue[i+1:])
	c.queue[n-1] = j
	return n - 1
}

// keeps reports whether a task whose work is done would get its core back if it
// had more: by priorities it then keeps it, as with Config.Timeshare. Else two
// tasks that work would take turns whatever their priorities.
func (w *World) keeps(c *cores, done *job) bool {
	if len(c.queue) == 0 || w.chooser.now(w.log.N()) != Priorities {
		return false
	}
	own := w.jobRank(done)
	return !slices.ContainsFunc(c.queue, func(i uint32) bool {
		j := c.jobs.at(i)
		return !j.void() && w.jobRank(j) >= own
	})
}

// highest gives the first of n with the highest rank.
func highest(n int, rank func(i int) uint64) int {
	best, top := 0, rank(0)
	for i := 1; i < n; i++ {
		if r := rank(i); r > top {
			best, top = i, r
		}
	}
	return best
}

func (w *World) eventRank(i int) uint64 {
	switch it := w.q.Look(i); it.Kind {
	case evYield:
		return rankLast
	case evWake:
		return w.chooser.task(w.loop.At(it.Ref))
	case evCore:
		return w.jobRank(w.machines[it.Ref].cpu.jobs.at(it.Gen))
	case evDeliver:
		return w.chooser.process(w.messages.at(it.Ref).to)
	case evCall:
		if inc := w.calls.at(it.Ref).inc; inc != nil {
			return w.chooser.process(inc.p.addr)
		}
	}
	return rankFirst
}

// jobRank is the rank of work on a core, or for one. What handlers have left to
// do goes first.
func (w *World) jobRank(j *job) uint64 {
	switch {
	case j.late:
		return rankLast
	case j.task == nil:
		return rankFirst
	}
	return w.chooser.task(j.task)
}
