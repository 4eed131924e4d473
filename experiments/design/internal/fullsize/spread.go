package fullsize

import (
	"slices"
	"time"

	"tornpage/engine/page"
	"tornpage/internal/clockshift"
)

const (
	// The backlog of questions for other copies, counted in simulated questions. It never falls below the least, so that
	// the copies mix many transactions. The rest evens out the load, or each burst of the small server would be N times as long.
	leastBacklog, usualBacklog = 128, 384

	// A transaction's changes of a page follow each other closely, which matters to a policy with a cache.
	// A batch therefore has several questions, and grows while they are about pages that it has already.
	smallestBatch, largestBatch = 8, 32
)

// spread schedules the questions about the copies that the simulation does not follow. They take equal
// steps on the policy's clock, and timers fire between them. The followed question is then one among many in a steady
// stream, and is no more likely than another to get a share of a budget.
type spread struct {
	clock    time.Duration // of the full-size server
	isInCall bool          // the policy's code is running, during which the clock stands
	isExtra  bool          // the simulation does not follow that call, so its costs do not count

	gathering batch    // is not yet in the queue
	queue     []*batch // take turns
	backlog   int      // calls of the policy that both still need

	seen    int           // questions so far
	lastAt  time.Duration // of the latest
	meanGap float64       // nanoseconds between two questions of the full-size server
}

// batch is a few successive questions, which are repeated for one copy at a time.
type batch struct {
	pages      []page.ID
	questions  []func(n int)
	copy, next int // whose turn it is, and its next question
}

// present returns the simulated time on the clock of the full-size server. The world's clock must not be shifted.
func (v *View) present() time.Duration { return v.simulated.World.Now() * v.clockFactor }

// now returns the policy's time, also in its own tasks.
func (v *View) now() time.Duration {
	if !v.isInCall {
		v.clock = max(v.clock, v.present())
	}
	return v.clock
}

// call runs the policy's code under the clock of the full-size server, after all earlier questions. f must not block.
func (v *View) call(f func()) {
	world := v.simulated.World
	v.Env.World = world // a design may create its policy before the world exists
	v.catchUp()

	v.clock += time.Duration(v.meanGap)
	clockshift.Set(world, v.clock-world.Now())
	v.isInCall, v.simulated.Metrics.Copies = true, uint64(v.factor)
	defer v.endCall()
	f()
}

func (v *View) endCall() {
	clockshift.Set(v.simulated.World, 0)
	v.isInCall, v.isExtra, v.simulated.Metrics.Copies = false, false, 0
}

// repeat schedules a question about a page for each of the copies 1 to N-1. Each copy gets its questions in their order.
func (v *View) repeat(id page.ID, question func(n int)) {
	if v.factor == 1 {
		return
	}
	v.catchUp()

	// The mean must follow the load only slowly, or the load of the moment would count twice.
	if v.seen++; v.seen > 1 {
		gap := float64(v.present()-v.lastAt) / float64(v.factor)
		v.meanGap += (gap - v.meanGap) / float64(min(v.seen-1, 8*usualBacklog))
	}
	v.lastAt = v.present()

	b := &v.gathering
	if n := len(b.pages); n >= largestBatch || n >= smallestBatch && !slices.Contains(b.pages, id) {
		v.queue = append(v.queue, &batch{pages: b.pages, questions: b.questions, copy: 1})
		*b = batch{}
	}
	b.pages, b.questions = append(b.pages, id), append(b.questions, question)
	v.backlog += v.factor - 1
}

// catchUp asks the questions that are due before a followed one.
func (v *View) catchUp() { v.askUntilNow(leastBacklog) }

// catchUpForTimer keeps some questions back, or the next followed one would be the first to profit from the timer.
func (v *View) catchUpForTimer() { v.askUntilNow(leastBacklog + smallestBatch) }

// askUntilNow spreads questions over the time since the last one. The policy's CPU time does not count meanwhile.
func (v *View) askUntilNow(backlogToKeep int) {
	gap, others := v.present()-v.clock, v.factor-1
	available := v.backlog - backlogToKeep*others
	if gap <= 0 || available <= 0 {
		v.clock = max(v.clock, v.present())
		return
	}

	// If the simulated server has stalled, the few questions that are available must last for the whole gap.
	// A followed question after a pause would always find an unused budget.
	pace := 0.5 + 0.5*float64(available)/float64((usualBacklog-leastBacklog)*others)
	step := max(time.Duration(v.meanGap/pace), gap/time.Duration(available)) + 1

	world := v.simulated.World
	simulated := world.Now()
	v.isInCall, v.isExtra, v.simulated.Metrics.Copies = true, true, uint64(v.factor)
	defer v.endCall()

	// A followed question comes between two batches, as one more transaction would. In the
	// middle of one, it would find fewer tokens in a bucket than the copies' questions do.
	for end := v.clock + gap; v.clock < end || v.queue[0].next > 0; v.backlog-- {
		if v.clock >= end {
			step = time.Duration(v.meanGap)
		}
		v.clock += step
		clockshift.Set(world, v.clock-simulated)
		v.askNext()
	}
}

// askNext asks one question. A batch goes to the back of the queue when it has had one of its turns.
func (v *View) askNext() {
	const mostTurns = 64 // more would mix the batches little better, and miss the processor's cache
	b := v.queue[0]
	b.questions[b.next](b.copy)
	if b.next++; b.next < len(b.questions) {
		return
	}

	if b.copy, b.next = b.copy+1, 0; b.copy == v.factor {
		v.queue = v.queue[1:]
	} else if b.copy%max(v.factor/mostTurns, 1) == 0 {
		v.queue = append(v.queue[1:], b)
	}
}
