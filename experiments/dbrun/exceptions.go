package dbrun

import (
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/internal/format"
)

// noteExceptions makes the checks that hold say what the design's promise has excused.
func (x *checkedRun) noteExceptions(verdicts []checkers.Verdict) {
	history := &x.Recorder.History
	lost := x.allowedRollbacks().Commits()

	for i := range verdicts {
		v := &verdicts[i]
		if !v.Green() || v.Vacuous() {
			continue
		}

		var excused []string
		add := func(applies bool, what string) {
			if applies {
				excused = append(excused, "for "+what)
			}
		}
		add(lost > 0 && run.LookUpCheck(v.Check).Is(run.ExcusesLosses), format.Plural(lost, "lost commit")+", which the settings allow")
		add(v.Check == "synced" && (x.Settings.AsyncCommit || x.Env.SetsAsyncCommit), "asynchronous commits, which do not wait for a sync")
		add(v.Check == "linear" && history.Contract.PerRow, "the order between different rows")

		if excused != nil {
			v.Evidence.HasException = true
			v.What = strings.TrimSuffix("except "+strings.Join(excused, ", and ")+"; "+v.What, "; ")
		}
	}
}
