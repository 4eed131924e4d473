package study

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// crashTrial runs a plan of trialPlan. If the power cut at its end tears no page, the trial
// has not tested the protection, and is repeated with a further power cut that is aimed.
// If the data survives, the trial is repeated with a kill during a page write.
func (a *Arm) crashTrial(ctx context.Context, plan faults.Plan, reuse *sim.Reuse) (Trial, error) {
	survey, err := a.run.Scenario.Run(plan, run.Options{Context: ctx, Reuse: reuse, RecordSyncs: true})
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return Trial{}, fmt.Errorf("crash trial: %w", err)
	}
	trial := newTrial(survey)
	aims := host.NewRand(host.RandKey(plan.Seed, "study", 0, "aim", 0))
	for attempt := 0; attempt < aimedAttempts(survey) && trial.Outcome == Intact; attempt++ {
		aimed, ok := aimPowerCut(plan, survey, &aims)
		if !ok {
			break
		}
		result, err := a.run.Scenario.Run(aimed, run.Options{Context: ctx, Reuse: reuse})
		if err = cmp.Or(ctx.Err(), err); err != nil {
			return Trial{}, fmt.Errorf("aimed crash trial: %w", err)
		}
		trial = newTrial(result)
	}
	if trial.Problem == "" && a.overwritesPages() && !a.rulesOutTornKills() {
		killed, err := a.killTrial(survey, &aims, run.Options{Context: ctx, Reuse: reuse})
		if err = cmp.Or(ctx.Err(), err); err != nil {
			return Trial{}, fmt.Errorf("crash trial with a kill: %w", err)
		}
		if killed.Problem != "" || killed.Outcome == Repaired && trial.Outcome == Intact {
			trial = killed
		}
		trial.Killed = killed.Killed
	}

	return trial, nil
}

// overwritesPages reports whether the arm has data files that are written in place. A user's design is
// assumed to, unless it is built on storage that only appends.
func (a *Arm) overwritesPages() bool {
	return a.run.WritesPages() || a.outside() && !a.run.Has("quorum.spares") && !a.run.Has("lake.shards")
}

// aimedAttempts returns how often a trial is repeated at most. Many syncs of a relation file
// find it clean, and runs of the local storage are cheap.
func aimedAttempts(survey *run.Result) int {
	if usesLocalStorage(survey) {
		return 3
	}
	return 1
}

func usesLocalStorage(r *run.Result) bool { return bench.StatsOf(r.Stats).Local.Checkpoints > 0 }

// aimPowerCut adds a power cut just before a server syncs pages, when the most of them are
// in flight. survey is the run of the plan as it is. ok is false if that synced no pages.
func aimPowerCut(plan faults.Plan, survey *run.Result, r *host.Rand) (aimed faults.Plan, ok bool) {
	syncs := pageSyncs(survey)
	if len(syncs) == 0 {
		return plan, false
	}
	target := syncs[r.N(uint64(len(syncs)))]
	// The first syncs create the tables, and the last may not happen again in a run that differs a little.
	count := target.Count/3 + 1 + r.N(target.Count/2+1)
	cut := faults.OnMark(min(count, target.Count), target.Mark, target.Process)
	plan.Params = faults.WithValues(plan.Params, faults.KV{Key: "horizon", Value: faults.FormatDuration(survey.Virtual)})
	return plan.WithSteps([]faults.Step{
		{Trigger: cut, Action: faults.PowerOff{Machine: scenario.MachineOf(target.Process)}},
		{Trigger: cut.After(time.Millisecond), Action: faults.Quiet{}},
	}), true
}

// pageSyncs returns the run's syncs of files that hold pages.
func pageSyncs(survey *run.Result) []sim.ProtocolEvent {
	return slices.DeleteFunc(slices.Clone(survey.Syncs), func(e sim.ProtocolEvent) bool {
		_, file, _ := strings.Cut(e.Mark, "/")
		return file == "" || !testsProtection(survey, e.Disk, file)
	})
}

// testsProtection reports whether a torn write to a file tests a design's protection. One to the
// WAL, or to a file beside the relations such as a double-write buffer, does not.
func testsProtection(r *run.Result, disk, file string) bool {
	if usesLocalStorage(r) && disk == "data" {
		return strings.HasPrefix(file, "rel") // the mark of a sync leaves out the relation's number
	}
	return disk != "wal"
}
