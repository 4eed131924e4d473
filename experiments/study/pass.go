package study

import (
	"fmt"
	"slices"

	"tornpage/internal/pass"
)

// findGaps returns what the study lacks for a pass.
func (r *Result) findGaps() (gaps pass.Gaps) {
	for _, a := range r.Arms {
		for _, gap := range a.evidence().Gaps() {
			gap.Reason = a.Name + ": " + gap.Reason
			gaps = append(gaps, gap)
		}
	}

	// That a fault stops some arms and not others is a result, so any arm can show the commits.
	var work pass.Evidence
	committed := pass.Fact{Kind: pass.Operation}
	for _, a := range r.Arms {
		if len(a.Points) == 0 || a.estimate != nil { // it has not run yet, or is not simulated
			work.Show(committed)
		}
		for _, p := range a.Points {
			work.Need(pass.Need{Fact: committed, Reason: "no transaction committed", Next: "raise --duration, or end the faults within it"})
			if p.Metrics[Throughput] > 0 {
				work.Show(committed)
			}
			work.Add(p.Writes.Evidence())
		}
	}
	return append(gaps, work.Gaps()...)
}

// evidence requires that each run has finished its checks, and that each fault has taken effect in some seed.
func (a *Arm) evidence() (e pass.Evidence) {
	crashes := a.crashes()
	if i := slices.IndexFunc(crashes, Trial.isUnfinished); i >= 0 {
		e.Need(pass.Need{
			Fact: pass.Fact{Kind: pass.Finished, Name: fmt.Sprint("a run with seed ", crashes[i].Seed)},
			Next: "add --plans DIR, and replay that run's plan to see why",
		})
	}

	// A point lists only the faults that took no effect.
	var idle []string
	for _, p := range a.Points {
		idle = append(idle, p.Unfired...)
	}
	for _, p := range a.Points {
		for _, fault := range idle {
			e.Require(pass.Fact{Kind: pass.Step, Name: fmt.Sprintf("the fault %q", fault)}, !slices.Contains(p.Unfired, fault),
				"make sure that it begins within --duration, that its target is up, and that it meets a message or a disk call; or remove it")
		}
	}
	return e
}
