package shrink

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

func TestChosenSettingsAndNeededSafeguardsStay(t *testing.T) {
	sc := toyScenario(t)
	kept := []faults.KV{{Key: "checksums", Value: "off"}, {Key: "pool.pages", Value: "77"}}
	p := set(with(sc.Plan(1), append(kept, faults.KV{Key: "fpw", Value: "off"})), "keys", "40")
	r, err := Shrink(sc, p, Options{Keep: []string{"pool.pages", "keys", "clients"}, Run: toy(func(p faults.Plan) checkers.Verdict {
		if slices.Contains(p.Config, kept[0]) {
			return red("without checksums")
		}
		return green
	})})
	require.NoError(t, err)
	require.Subset(t, r.Plan.Config, kept)
	require.Equal(t, 2, r.Last.Settings, "fpw=off is not needed")
	require.EqualValues(t, 40, loadOf(r.Plan).keys)
	require.Equal(t, 1, loadOf(r.Plan).clients)
}

// With after=1, each of the clients would get a further operation.
func TestPlanNeverGrows(t *testing.T) {
	sc := toyScenario(t)
	p := set(set(set(set(sc.Plan(1).WithSteps(nil), "clients", "4"), "ops", "8"), "after", "0"), "only", "1:1,4:1")
	r, err := Shrink(sc, p, Options{Run: toy(func(other faults.Plan) checkers.Verdict {
		if textOf(other) == textOf(p) || loadOf(other).after > 0 {
			return red("lost")
		}
		return green
	})})
	require.NoError(t, err)
	require.Equal(t, r.First.Operations, r.Last.Operations)
}

// The same check failing in other words, or over another error, is another failure.
func TestCauseStays(t *testing.T) {
	sc := toyScenario(t)
	for _, other := range [][2]string{{"worker 1 is stuck", "no tuple at item 3"}, {"nothing committed", "checksum 4c04, want bb9d"}} {
		r, err := Shrink(sc, sc.Plan(1), Options{Run: func(p faults.Plan) (*run.Traced, error) {
			text := other
			if n := len(loadOf(p).ops); n > 20 {
				text = [2]string{"nothing committed", red("no tuple at item %d", n).What}
			}
			return &run.Traced{Result: &run.Result{Evidence: run.NoEvidence{}, Plan: p, Refusals: []checkers.Exit{{Reason: text[1]}, {Reason: text[1]}},
				Verdicts: []checkers.Verdict{{Check: "progress", Result: checkers.Broken, What: text[0]}}}}, nil
		}})
		require.NoError(t, err)
		require.Equal(t, 21, r.Last.Operations)
	}
}

// A fault that matters with one seed only is dropped, and the safeguard is named first.
func TestIncidentalPartsAreNotBlamed(t *testing.T) {
	sc := toyScenario(t)
	fpw, pool := faults.KV{Key: "fpw", Value: "off"}, faults.KV{Key: "pool.pages", Value: "5"}
	p := with(sc.Plan(1), []faults.KV{pool, fpw})
	p.Steps = []faults.Step{{Trigger: faults.At(time.Millisecond), For: time.Millisecond, Action: faults.PowerOff{Machine: "db-m"}}}
	r, err := Shrink(sc, p, Options{Run: toy(func(p faults.Plan) checkers.Verdict {
		if slices.Contains(p.Config, fpw) && slices.Contains(p.Config, pool) && (len(p.Steps) > 0 || p.Seed == 4) {
			return red("torn")
		}
		return green
	})})
	require.NoError(t, err)
	require.Empty(t, r.Plan.Steps)
	require.Equal(t, []string{"with fpw=on", "without pool.pages=5"}, []string{r.Without[0].Change, r.Without[1].Change})
}
