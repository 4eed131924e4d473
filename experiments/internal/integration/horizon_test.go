package integration_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

func TestFaultsBeyondTheHorizon(t *testing.T) {
	testtier.FullOnly(t)
	const lostWAL = "at 500ms disk db-m/wal lose\n"
	for _, c := range []struct {
		name, scenario, steps string
		want                  checkers.Result
		text                  string
	}{
		{"long", "local/register", "after 3 client.operation for 60s pause db", checkers.Holds, ""},
		{"healed", "local/register", "after 3 client.operation cut c1 <-> db\nat 9s heal c1 <-> db", checkers.Holds, ""},
		{"half healed", "local/register", "after 3 client.operation for 60s cut c1 <-> db\nat 500ms heal c1 -> db", checkers.Holds, ""},
		{"endless", "local/register", "at 10ms pause db", checkers.Broken, "never ends step 1 (pause db)"},
		{"two endless", "local/register", "at 0s disk db-m/wal slow=2x\nat 10ms pause db", checkers.Broken, "and step 2 (pause db)"},
		{"overlap", "local/register", "after 1 wal.flushed for 10s pause db\nat 0s for 1500ms link db -> c1 dup=1%", checkers.Holds, ""},
		{"failed starts", "lake/register", "after 2 db.opened for 1s disk sk1-m/data eio-write", checkers.Holds, ""},
		{"no effect", "local/register", lostWAL + "after event 1 +1500ms for 60s link c1 -> c2 dup=1%", checkers.Broken, ""},
		{"over before the audit", "local/register", lostWAL + "after event 1 +1500ms for 3s pause db", checkers.Broken, ""},
		{"endless but harmless", "local/register", "at 10ms disk db-m/wal slow=2x", checkers.Holds, ""},
		{"late", "local/bank", "after event 1 +1001ms for 90s pause db", checkers.Holds, ""},
		{"lost reply", "local/mixed", "after 2 db.opened +30ms for 1500ms cut db -> audit", checkers.Undecided, "after the horizon"},
		{"late on one copy", "quorum/register", "config quorum.spares=0 quorum.rebuild=0s\nafter 2 quorum.took-over for 20s pause s1", checkers.Undecided, "after the horizon"},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := measureWithOptions(t, "tornpage plan 1\nscenario "+c.scenario+" ops=20\nseed 1\n"+c.steps, run.Options{})
			require.Empty(t, m.Unfired)

			first := m.Checks()[0]
			require.Equal(t, c.want, first.Result, first.What)
			require.Contains(t, first.What+strings.Join(first.Details, "\n"), c.text)
		})
	}
}

func TestPlanCannotCrashTheAudit(t *testing.T) {
	sc, err := experiments.Find("local/register")
	require.NoError(t, err)

	for _, action := range []string{"kill audit", "power-off audit-m", "zone audit down", "boot audit"} {
		plan, err := faults.Parse(action, "tornpage plan 1\nscenario local/register\nseed 1\nat 50ms "+action)
		require.NoError(t, err)
		require.ErrorContains(t, sc.CheckPlan(plan), "the audit runs the final checks")
	}
}

// A tolerated fault breaks no check, however late it starts or ends in a plan without a quiet step.
func TestLateFaultIsNoStall(t *testing.T) {
	checkCorrectScenarios(t, func(t *rapid.T, sc experiments.Scenario) {
		plan := sc.Plan(rapid.Uint64Range(1, 1<<32).Draw(t, "seed"))
		lasting := slices.DeleteFunc(plan.Steps, func(s faults.Step) bool { return s.For == 0 })
		if len(lasting) == 0 {
			t.Skip("the plan has no lasting fault")
		}
		step := rapid.SampledFrom(lasting).Draw(t, "fault")
		step.For = rapid.SampledFrom([]time.Duration{step.For, 3 * time.Second, 40 * time.Second}).Draw(t, "duration")

		runWithFaultAt := func(event uint64) *run.Result {
			step.Trigger = faults.Trigger{Kind: faults.AfterEvent, Event: event}
			plan.Steps = []faults.Step{step}
			r, err := sc.Run(plan, run.Options{})
			require.NoError(t, err, "%v", plan)
			return r
		}
		const never = 1 << 40
		events := runWithFaultAt(never).Events
		r := runWithFaultAt(events * (100 - rapid.Uint64Range(1, 99).Draw(t, "percent of the run after the fault")) / 100)

		worst := checkers.Worst(r.Verdicts)
		blamesFault := func(v checkers.Verdict) bool { return strings.Contains(v.What, "acted after the horizon") }
		startedLate := r.Effects[0].At >= time.Second
		excused := startedLate && worst.Result == checkers.Undecided && slices.ContainsFunc(r.Verdicts, blamesFault)
		require.True(t, r.Green() || excused, "%v\n%v", worst, plan)
	})
}
