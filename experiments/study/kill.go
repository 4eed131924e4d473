package study

import (
	"cmp"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// rulesOutTornKills reports whether the user has stated that a kill never ends a write early.
func (a *Arm) rulesOutTornKills() bool { return !a.run.IsOn(setting.TornWritesKey) }

// killTrial repeats the survey's run, and kills a server while it writes a page. On Linux, that
// can tear a buffered write on any disk. The trial is empty if no server wrote a page.
func (a *Arm) killTrial(survey *run.Result, r *host.Rand, opt run.Options) (Trial, error) {
	syncs := pageSyncs(survey)
	if len(syncs) == 0 {
		return Trial{}, nil
	}
	target := syncs[r.N(uint64(len(syncs)))]

	plan := survey.Plan
	plan.Params = faults.WithValues(plan.Params, faults.KV{Key: "horizon", Value: faults.FormatDuration(survey.Virtual)})
	writes, err := a.findPageWrites(plan, survey, target, opt)
	if err != nil || len(writes) == 0 {
		return Trial{}, err
	}

	// Redo rebuilds a new page under any protection, so the kill aims at the quarter of the writes with the oldest pages.
	slices.SortStableFunc(writes, func(a, b pageWrite) int { return cmp.Compare(b.age, a.age) })
	write := writes[r.N(uint64(len(writes)/4+1))]
	kill := faults.OnMark(write.count, sim.MarkIOWrite, target.Process)
	plan = plan.WithSteps([]faults.Step{
		{Trigger: kill, Action: faults.Kill{Host: target.Process}},
		{Trigger: kill.After(time.Millisecond), Action: faults.Quiet{}},
	})

	var world *sim.World
	result, err := runner.Inspect(a.run.Scenario, plan, opt, func(w *sim.World, _ func() local.Stats) { world = w })
	if err != nil {
		return Trial{}, err
	}

	trial := newTrial(result)
	trial.Killed = !slices.Contains(result.Unfired, 0)
	trial.TornByKill = slices.ContainsFunc(world.TornWrites(), func(w sim.TornWrite) bool { return testsProtection(survey, w.Disk, w.File) })
	if trial.TornByKill {
		trial.Tears++
		if trial.Outcome == Intact {
			trial.Outcome = Repaired
		}
	}
	return trial, nil
}

// pageWrite is a write that a kill can aim at.
type pageWrite struct {
	count uint64 // of sim.MarkIOWrite in its process
	age   uint64 // writes since the page was first written
}

// findPageWrites runs a plan, and returns the page writes of the target's process to the target's
// disk, up to the final power cut.
func (a *Arm) findPageWrites(plan faults.Plan, survey *run.Result, target sim.ProtocolEvent,
	opt run.Options) (writes []pageWrite, err error) {
	// The mark does not name its file, but it directly follows the trace event that does.
	type place struct{ file, offset uint64 }
	var last place
	opt.Trace = func(_ *sim.World, e *trace.Event) {
		if e.Kind == trace.Write {
			last = place{e.A, e.B}
		}
	}
	wrotePage := func(w *sim.World) bool {
		machine := w.MachineOf(target.Process)
		disk, err := w.Disk(machine, target.Disk)
		return err == nil && slices.ContainsFunc(disk.List(), func(file string) bool {
			return testsProtection(survey, target.Disk, file) && w.TracedFile(machine, target.Disk, file) == last.file
		})
	}

	firstWrite := map[place]uint64{}
	var await func(w *sim.World, count uint64)
	await = func(w *sim.World, count uint64) {
		w.OnMark(sim.MarkIOWrite, target.Process, count, func() {
			if len(w.Crashes()) == 0 && wrotePage(w) {
				firstWrite[last] = cmp.Or(firstWrite[last], count)
				writes = append(writes, pageWrite{count, count - firstWrite[last]})
			}
			await(w, count+1)
		})
	}
	_, err = runner.Inspect(a.run.Scenario, plan, opt, func(w *sim.World, _ func() local.Stats) { await(w, 1) })
	return writes, err
}
