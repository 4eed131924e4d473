package integration_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
)

// Two seeds that met one defect have one breach, whatever their numbers.
func TestBreach(t *testing.T) {
	broken := func(check, what string) *run.Traced {
		return &run.Traced{Result: &run.Result{Evidence: run.NoEvidence{}, Verdicts: []checkers.Verdict{{Check: check, Result: checkers.Broken, What: what}}}}
	}
	a := broken("durable", "put of client 3 (op 17, events 12..90, commit LSN 0/1A40) is gone after 1.5ms").Breach()
	b := broken("durable", "put of client 11 (op 230, events 4120..4188, commit LSN 1/FF) is gone after 20µs").Breach()
	require.Equal(t, a, b)
	require.Equal(t, "put of client # is gone after #", a.Cause)
	require.Equal(t, "durable broken", a.String())
	c := broken("durable", "get of client 1 saw 5").Breach()
	require.NotEqual(t, a, c)
	require.True(t, a.Same(c))
	require.False(t, a.Same(broken("linear", "x").Breach()))
	green := (&run.Traced{Result: &run.Result{Evidence: run.NoEvidence{}, Verdicts: []checkers.Verdict{{Check: "durable", Result: checkers.Holds}}}}).Breach()
	require.Equal(t, run.Breach{Result: checkers.Holds}, green)
	require.Equal(t, "holds", green.String())
}
