package sim

import (
	"slices"

	"tornpage/engine/host/coop"
	"tornpage/sim/draw"
	"tornpage/sim/sched"
	"tornpage/sim/trace"
)

// cores is a machine's processor: work runs on a free core or waits for one,
// and whoever has had a quantum makes room. Which of the waiting runs next is
// drawn.
type cores struct {
	total  int
	free   int
	speed  int64 // Machine.Speed
	lacks  int64 // Machine.Reserved
	jobs   slab[job]
	queue  []uint32 // jobs that wait
	choice draw.Stream
	holder *coop.Task // keeps a core although its job is done (Config.Timeshare)
	ran    int64      // for how long it has had it
	holds  uint32

	contention Contention
	inserter   *coop.Task // has just got the latch for inserting WAL, and no core
	deferred   int64      // work of such tasks that the next job takes on
}

// timeFor returns how long these cores need for work that takes debt at normal speed.
func (c *cores) timeFor(debt int64) int64 {
	if c.speed == 0 || c.speed == NormalSpeed {
		return debt
	}
	return (debt*NormalSpeed + c.speed - 1) / c.speed
}

// elapsed returns how long work takes on one core while so many others are idle. Busy
// cores share the loss of a reserved part equally, and an idle core absorbs it.
func (c *cores) elapsed(work int64, idle int) int64 {
	if c.lacks == 0 || idle > 0 {
		return work
	}
	whole := int64(c.total) * WholeCore
	return work * whole / (whole - c.lacks)
}

// job is CPU work to be done for a task, or for nobody (a handler's).
type job struct {
	task  *coop.Task
	gen   uint32
	left  int64
	epoch uint32
	late  bool  // it has had a quantum, and made room
	ran   int64 // since it got the core
}

// void reports work that nobody waits for any more: its process has died.
func (j *job) void() bool { return j.task != nil && j.task.Gen() != j.gen }

// Compute implements coop.Driver: t has parked until its debt is served.
func (m *incarnation) Compute(t *coop.Task, gen uint32, debt int64) {
	w, on := m.w, m.p.m
	debt = on.cpu.deferInsert(t, on.cpu.timeFor(m.addContention(debt)))
	if stall := w.chooser.stalls.pending; stall > 0 {
		w.chooser.stalls.pending = 0
		w.delayJob(on, job{task: t, gen: gen, left: max(debt, 1), epoch: on.epoch}, stall)
		return
	}
	if debt == 0 {
		w.q.Push(sched.Item{At: w.now, Kind: evYield, Ref: t.Index(), Gen: gen})
		return
	}
	j := job{task: t, gen: gen, left: debt, epoch: on.epoch}
	if w.chooser.plain || !w.chooser.slow(t, w.log.N()) {
		w.addJob(on, j)
		return
	}
	w.delayJob(on, j, w.chooser.wait(t, w.log.N()))
}

// delayJob lets a job compete for a core only after delay nanoseconds.
func (w *World) delayJob(on *machine, j job, delay int64) {
	w.reportCoreWait(on, delay)
	i := on.cpu.jobs.take()
	*on.cpu.jobs.at(i) = j
	w.q.Push(sched.Item{At: w.now + delay, Kind: evBehind, Ref: on.index, Gen: i})
}

// behind lets a task that fell behind have its turn, if it still lives.
func (w *World) behind(m *machine, i uint32) {
	j := *m.cpu.jobs.at(i)
	m.cpu.jobs.free(i)
	if j.epoch == m.epoch && !j.void() {
		w.addJob(m, j)
	}
}

// SkipWork implements coop.Skipper.
func (m *incarnation) SkipWork(t *coop.Task, debt int64) bool {
	if c := &m.w.chooser; c.Stall > 0 && c.now(m.w.log.N()) != Order && c.stalls.visit(debt) {
		return false
	}
	if debt == 0 {
		return m.stay(t)
	}
	if !m.w.chooser.plain && m.w.chooser.slow(t, m.w.log.N()) {
		return false
	}
	c := &m.p.m.cpu
	return c.free > 0 && m.SkipTo(t, m.w.now+c.elapsed(c.timeFor(debt), c.free-1))
}

// SkipTo implements coop.Skipper: the event is recorded as if the task had been
// resumed. Whatever the loop looks at between two events forbids it.
func (m *incarnation) SkipTo(t *coop.Task, at int64) bool {
	w := m.w
	if !w.q.Before(at) || w.busy(m) {
		return false
	}
	w.now = at
	w.pollIfDue()
	w.log.Add(at, trace.TaskRun, 0, uint64(t.ID()), 0, 0)
	return true
}

// stay is a yield: the next of the ready set, t among it, is drawn here. If it
// is t itself, no switch is needed.
func (m *incarnation) stay(t *coop.Task) bool {
	w := m.w
	if w.q.Now() != w.now || w.busy(m) {
		return false
	}
	// A lone task costs no draw, as in the loop.
	if n := w.q.Ready(); n > 0 {
		if !w.chooser.plain && w.chooser.now(w.log.N()) != Uniform {
			return false // all others go first
		}
		if i := int(w.choice.N(uint64(n + 1))); i < n {
			w.forced = i + 1
			return false
		}
	}
	w.log.Add(w.now, trace.TaskRun, 0, uint64(t.ID()), 0, 0)
	return true
}

// busy reports whether the loop has something to see to before m may go on.
func (w *World) busy(m *incarnation) bool {
	return w.log.N()+1 >= w.quietTo || m.paused || w.marking != nil
}

func (w *World) addJob(m *machine, j job) {
	i := m.cpu.jobs.take()
	*m.cpu.jobs.at(i) = j
	if m.cpu.holder != nil && m.cpu.holder == j.task {
		m.cpu.jobs.at(i).ran = m.cpu.ran
		m.cpu.holder = nil
		w.slice(m, i)
		return
	}
	if m.cpu.free == 0 {
		m.cpu.queue = append(m.cpu.queue, i)
		return
	}
	m.cpu.free--
	w.slice(m, i)
}

// slice lets job i run until it is done or its quantum is over.
func (w *World) slice(m *machine, i uint32) {
	length := m.cpu.elapsed(min(m.cpu.jobs.at(i).left, int64(w.cfg.Quantum)), m.cpu.free)
	if len(m.cpu.queue) > 0 {
		w.reportCoreWait(m, length)
	}
	w.q.Push(sched.Item{At: w.now + length, Kind: evCore, Ref: m.index, Gen: i})
}

// coreDone ends a slice: the job goes on, makes room, or is done.
func (w *World) coreDone(it sched.Item) {
	m := w.machines[it.Ref]
	c := &m.cpu
	j := c.jobs.at(it.Gen)
	if j.epoch != m.epoch {
		c.jobs.free(it.Gen) // the power-off has freed its core
		return
	}
	ran := min(j.left, int64(w.cfg.Quantum))
	j.left -= ran
	j.ran += ran
	over := j.left == 0 || j.void()
	if !over && len(c.queue) == 0 {
		w.slice(m, it.Gen)
		return
	}
	done := *j
	if over {
		c.jobs.free(it.Gen)
	} else {
		j.ran, j.late = 0, true
		c.queue = append(c.queue, it.Gen)
	}
	if over && c.holder == nil && done.task != nil && !done.void() && done.ran < int64(w.cfg.Quantum) &&
		(w.cfg.Timeshare || !w.chooser.plain && w.keeps(c, &done)) {
		w.hold(m, done)
	} else {
		w.next(m)
	}
	if over && done.task != nil {
		w.do(sched.Item{At: w.now, Kind: evWake, Ref: done.task.Index(), Gen: done.gen})
	}
}

// hold keeps the core for a task whose job is done, until it has run and either
// pays again (addJob) or does not.
func (w *World) hold(m *machine, done job) {
	c := &m.cpu
	c.holder, c.ran = done.task, done.ran
	c.holds++
	w.q.Push(sched.Item{At: w.now, Kind: evRelease, Ref: m.index, Gen: c.holds})
}

// released ends a hold: its task has blocked on something else.
func (w *World) released(m *machine, hold uint32) {
	if c := &m.cpu; c.holder != nil && c.holds == hold {
		c.holder = nil
		w.next(m)
	}
}

// next gives the core that has become free to one of the waiting.
func (w *World) next(m *machine) {
	c := &m.cpu
	for i := len(c.queue) - 1; i >= 0; i-- {
		if c.jobs.at(c.queue[i]).void() {
			c.jobs.free(c.queue[i])
			c.queue = slices.Delete(c.queue, i, i+1)
		}
	}
	n := len(c.queue)
	if n == 0 {
		c.free++
		return
	}
	i := 0
	if n > 1 && w.chooser.plain {
		i = int(c.choice.N(uint64(n)))
	} else if n > 1 {
		i = w.pickJob(c)
	}
	j := c.queue[i]
	c.queue[i] = c.queue[n-1]
	c.queue = c.queue[:n-1]
	c.jobs.at(j).late = false
	w.slice(m, j)
}
