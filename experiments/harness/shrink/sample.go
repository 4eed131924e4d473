package shrink

import (
	"cmp"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim/draw"
)

// samplesPerFault bounds the samples in a row that may pass, for each fault of the plan.
const samplesPerFault = 6

// sampleFaults runs random subsets of the faults with other seeds, until at most enough faults are left.
func (s *search) sampleFaults(enough int) {
	random := draw.New(s.plan.Seed, "shrink", textOf(s.plan))
	misses := 0
	for s.left > s.reserve && s.size().Faults > enough && misses < samplesPerFault*s.size().Faults {
		batch := make([]faults.Plan, s.jobs)
		for i := range batch {
			batch[i] = s.drawSample(&random)
		}
		misses += len(batch)
		if s.tryTogether(batch) {
			misses = 0
			s.dropAfterViolation() // another seed may fail much earlier
		}
	}
}

// drawSample returns the smallest plan with another seed and fewer faults.
func (s *search) drawSample(random *draw.Stream) faults.Plan {
	at, times := s.startTimes()
	kept := drawTimes(random, times)
	p := s.plan
	p.Seed += 1 + random.N(1000)
	if random.Chance(1, 4) { // only a trigger at a mark hits a narrow window with another seed
		return keeping(p, func(step int) bool { return kept[at[step]] })
	}
	p.Steps = s.withFixedTimes()
	p = keeping(p, func(step int) bool {
		_, isHeal := p.Steps[step].Action.(faults.Heal) // the fixed durations include it
		return kept[at[step]] && !isHeal
	})
	if random.Chance(1, 4) {
		return p
	}
	return shortened(p)
}

// drawTimes returns the start times of the faults to keep. Steps that start together stay together,
// such as the cuts of one partition. At least one time is left out, and the last ones seldom are.
func drawTimes(random *draw.Stream, times []time.Duration) map[time.Duration]bool {
	kept := map[time.Duration]bool{}
	count := uint64(len(times))
	if count < 2 {
		return kept
	}
	if random.Chance(1, 2) {
		last := 1 + random.N(1+random.N(count-1))
		for _, t := range times[count-last:] {
			kept[t] = true
		}
	} else {
		quarters := 1 + random.N(3)
		for _, t := range times {
			kept[t] = random.Chance(quarters, 4)
		}
		kept[times[count-1]] = true
	}
	kept[times[random.N(count)]] = false
	return kept
}

// withFixedTimes returns the steps of the smallest plan, each at the time and for the duration that it had in
// its run. A trigger such as the eighth election would never fire without the faults that caused seven others.
func (s *search) withFixedTimes() []faults.Step {
	steps := slices.Clone(s.plan.Steps)
	for i, e := range s.best.Effects[:min(len(s.best.Effects), len(steps))] {
		if e.Event == 0 {
			continue
		}
		steps[i].Trigger = faults.At(e.At.Truncate(time.Microsecond))
		if e.EndEvent != 0 {
			steps[i].For = max(e.EndAt-e.At, time.Microsecond).Truncate(time.Microsecond)
		}
	}
	return steps
}

// shortened moves faults with fixed times towards the start, ends the faults with the last of them, and
// scales the operations to match. Such a run is cheaper, and its final crash can replace one of the plan.
func shortened(p faults.Plan) faults.Plan {
	steps := slices.DeleteFunc(slices.Clone(p.Steps), func(step faults.Step) bool {
		return step.Action == faults.Quiet{} || step.Trigger.Kind != faults.AtTime
	})
	oldEnd, ends := p.QuietAt()
	if len(steps) == 0 || !ends || oldEnd == 0 {
		return p
	}
	slices.SortStableFunc(steps, func(a, b faults.Step) int { return cmp.Compare(a.Trigger.Time, b.Trigger.Time) })
	shift := (steps[0].Trigger.Time * 3 / 4).Truncate(time.Millisecond)
	end := time.Duration(0)
	for i := range steps {
		steps[i].Trigger.Time -= shift
		end = max(end, steps[i].Trigger.Time+steps[i].For+time.Millisecond)
	}
	p = p.WithSteps(append(steps, faults.Step{Trigger: faults.At(end), Action: faults.Quiet{}}))
	l := loadOf(p)
	each := min(l.each, 1+int(time.Duration(l.each)*end/oldEnd))
	return set(p, "ops", strconv.Itoa(each*l.clients))
}

// tryTogether runs plans at the same time, and takes the one with the fewest steps that fails as the first plan did.
func (s *search) tryTogether(plans []faults.Plan) bool {
	plans = slices.DeleteFunc(plans, func(p faults.Plan) bool { return !s.admit(p) })
	slices.SortStableFunc(plans, func(a, b faults.Plan) int { return len(a.Steps) - len(b.Steps) })
	for i, m := range s.runAll(plans) {
		if m != nil && s.failsAsFirst(m) {
			return s.accept(plans[i], m)
		}
	}
	return false
}

// runAll runs plans and counts them. A timed search runs several at once. A plan that could not run gives nil.
func (s *search) runAll(plans []faults.Plan) []*run.Traced {
	runs := make([]*run.Traced, len(plans))
	if s.jobs == 1 || s.perTry == 0 {
		for i, p := range plans {
			runs[i], _ = s.carry(p)
		}
		return runs
	}

	began := time.Now()
	var group sync.WaitGroup
	slots := make(chan struct{}, s.jobs)
	for i, p := range plans {
		slots <- struct{}{}
		group.Go(func() {
			defer func() { <-slots }()
			runs[i], _ = s.sc.Trace(p, run.Options{MaxEvents: s.bound, Context: s.ctx})
		})
	}
	group.Wait()

	s.tries += len(plans)
	s.left -= max(len(plans), int(time.Since(began)/s.perTry))
	if s.interrupted() {
		s.left = 0
		clear(runs)
	}
	return runs
}

// jobsOf returns how many plans may run at the same time. The caller's Run need not allow several.
func jobsOf(opt Options) int {
	if opt.Run != nil {
		return 1
	}
	return runtime.GOMAXPROCS(0)
}
