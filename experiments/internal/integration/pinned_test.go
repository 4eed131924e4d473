package integration_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/story"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// TestPinned guards the scenarios against accidental change. The file "runs"
// changes with the engine: run with -rewrite and explain it in the commit.
func TestPinned(t *testing.T) {
	datadriven.Walk(t, "testdata/pinned", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			sc, err := experiments.Find(d.Input)
			require.NoError(t, err)
			switch d.Cmd {
			case "long":
				return pinnedRun(t, smallServer(t, sc.Name, 30*time.Second, "20"))
			case "measured":
				if sc.Name != "local/tpcb" && !testtier.Full() && !d.Rewrite {
					return d.Expected
				}
				return pinnedRun(t, measuredPlan(t, sc.Name, "keys=40 clients=4 warmup=20ms duration=50ms", smallBuffers))
			}
			var seed uint64
			d.ScanArgs(t, "seed", &seed)
			if (seed > 1 || !isSampled(sc)) && !testtier.Full() && !d.Rewrite {
				return d.Expected
			}
			return pinnedRun(t, sc.Plan(seed))
		})
	})
}

func pinnedRun(t *testing.T, p faults.Plan) string {
	r, err := experiments.Run(p, run.Options{Context: t.Context()})
	require.NoError(t, err)
	require.True(t, r.Green(), "%v %v\n%s", r.Failure, r.Verdicts, faults.Print(p)) // -rewrite must not pin a failure

	var verdicts []string
	for _, v := range r.Verdicts {
		require.NotEmpty(t, story.Rule(experiments.Catalog().Empty().Harness(), v.Check), "check %s needs a description, in its design's Checks", v.Check)
		require.NotZero(t, run.LookUpCheck(v.Check).Class, "check %s needs a row in the table of checks", v.Check)
		verdicts = append(verdicts, v.Check)
	}
	slices.Sort(verdicts)
	text := fmt.Sprintf("hash %016x, %d events, %d operations\n%s", r.Hash, r.Events, len(r.History.Ops), strings.Join(verdicts, ", "))
	if m := bench.StatsOf(r.Stats).Measurement; m != nil {
		text += fmt.Sprintf("\n%d commits, %d WAL bytes, %d network bytes, recovery in %v", m.Commits, m.WALBytes, m.NetworkBytes, m.Recovery)
	}
	return text
}
