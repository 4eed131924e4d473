package integration_test

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// evidenceScenarios returns every design and every workload at least once. The quick tier
// takes those that bring the most checks.
func evidenceScenarios() []experiments.Scenario {
	quick := []string{"local/register", "quorum/register", "ndb/register", "local/bank"}
	return slices.DeleteFunc(slices.Concat(experiments.Scenarios(), experiments.WrappedScenarios()), func(sc experiments.Scenario) bool {
		if !testtier.Full() {
			return !slices.Contains(quick, sc.Name)
		}
		return sc.Workload().Name != "register" && sc.Name != "local/"+sc.Workload().Name
	})
}

// runWithoutFaults runs a short plan with some settings, and stops it after maxEvents unless that is 0.
func runWithoutFaults(t *testing.T, sc experiments.Scenario, settings string, maxEvents uint64) *run.Result {
	t.Helper()
	p := faults.Plan{Scenario: sc.Name, Seed: 1}
	for _, setting := range strings.Fields("ops=24 " + settings) {
		key, value, _ := strings.Cut(setting, "=")
		changed, err := experiments.Set(p, key, value)
		require.NoError(t, err)
		p = changed
	}

	r, err := sc.Run(p, run.Options{MaxEvents: maxEvents})
	require.NoError(t, err)
	return r
}

// passedChecks returns the checks that a summary lists as passed, and requires that each has judged something.
func passedChecks(t *testing.T, r *run.Result) (passed []string) {
	t.Helper()
	for _, v := range r.Verdicts {
		if !v.Green() {
			continue
		}
		require.NotNil(t, v.Evidence.Judged, "%s has no count", v.Check)
		require.NotEmpty(t, v.Evidence.Judged.Unit, v.Check)
		require.Equal(t, v.Evidence.Judged.Count == 0, v.Vacuous(), v.Check)
		if !v.Vacuous() {
			passed = append(passed, v.Check)
		}
	}
	return passed
}

func requireNotPassed(t *testing.T, r *run.Result, checks ...string) {
	t.Helper()
	passed := passedChecks(t, r)
	for _, check := range checks {
		require.NotContains(t, passed, check)
	}
}

func TestChecksPassOnlyOnEvidence(t *testing.T) {
	for _, sc := range evidenceScenarios() {
		t.Run(sc.Name, func(t *testing.T) {
			hasKeys := sc.Workload().Name == "register"
			whole := runWithoutFaults(t, sc, "", 0)
			requireGreen(t, whole)
			for _, v := range whole.Verdicts {
				require.NotZero(t, run.LookUpCheck(v.Check).Class, "the check %s needs a row in the table of checks", v.Check)
			}
			require.Subset(t, passedChecks(t, whole), []string{"progress", "exits"})
			requireNotPassed(t, whole, "promotion") // no writer failed

			t.Run("without writes", func(t *testing.T) {
				r := runWithoutFaults(t, sc, "writes=0", 0)
				requireGreen(t, r)
				requireNotPassed(t, r, "durable")
				if hasKeys { // the other workloads commit while they load their tables
					requireNotPassed(t, r, "synced", "catch-up", "revoked", "restore")
				}
			})

			// The final power cut and the audit's reads come after the last event of these runs.
			t.Run("without a recovery", func(t *testing.T) {
				r := runWithoutFaults(t, sc, "", lastClientEvent(whole))
				requireNotPassed(t, r, "durable", "copies", "wal-copies", "restore", "restored pages", "quiet")
			})
			t.Run("without reads", func(t *testing.T) {
				const onlyPuts = "writes=100 mix=groups"
				r := runWithoutFaults(t, sc, onlyPuts, lastEventWithoutReads(runWithoutFaults(t, sc, onlyPuts, 0)))
				requireNotPassed(t, r, "dirty", "linear", "views", "atomic", "durable")
			})
		})
	}
}

// lastClientEvent returns the event at which a client called its last operation.
func lastClientEvent(r *run.Result) (event uint64) {
	for _, o := range r.History.Ops {
		if o.Worker > 0 {
			event = max(event, uint64(o.Call))
		}
	}
	return event
}

// lastEventWithoutReads returns the event at which the workload calls its first read, or else its last operation.
// Some clients read whatever the share of writes, such as those of replicas.
func lastEventWithoutReads(r *run.Result) uint64 {
	event := lastClientEvent(r)
	for _, o := range r.History.Ops {
		if o.Reads() || o.Kind == checkers.CAS {
			event = min(event, uint64(o.Call))
		}
	}
	return event
}

// The history says independently how many writes the final recovery had to keep.
func TestCountsMatchTheHistory(t *testing.T) {
	sc, err := experiments.Find("local/register")
	require.NoError(t, err)
	r := runWithoutFaults(t, sc, "mix=groups", 0)

	var reads, writes uint64
	for _, o := range r.History.Ops {
		if o.Outcome == checkers.Committed && o.Writes() {
			writes++
		} else if o.Outcome == checkers.Committed {
			reads++
		}
	}
	require.Positive(t, writes)

	counts := map[string]uint64{}
	for _, v := range r.Verdicts {
		counts[v.Check] = v.Evidence.Judged.Count
	}
	require.Subset(t, counts, map[string]uint64{"durable": writes, "synced": writes, "dirty": reads, "linear": reads + writes})
}

func TestHuntSumsCounts(t *testing.T) {
	sc, err := experiments.Find("local/register")
	require.NoError(t, err)
	readOnly := func(p faults.Plan) (faults.Plan, error) {
		p, err := small(faults.Plan{Scenario: p.Scenario, Seed: p.Seed})
		if err != nil {
			return p, err
		}
		return experiments.Set(p, "writes", "0")
	}
	run := func(from, seeds uint64, before *search.Totals) *search.Totals {
		totals, err := search.Hunt{Scenario: sc.Harness(), From: from, Seeds: seeds, Change: readOnly, Before: before}.Run(context.Background())
		require.NoError(t, err)
		return totals
	}

	whole := run(1, 3, nil)
	require.Equal(t, search.CheckTotal{Judged: checkers.Judged{Count: whole.Outcomes.Committed, Unit: "operation"}, Seeds: 3}, whole.Checks["linear"])
	require.Equal(t, []string{"checkpoints", "durable", "rows", "synced"}, whole.Unexercised())

	first := run(1, 1, nil)
	require.Equal(t, whole.Checks, search.Hunt{Scenario: sc.Harness()}.Merge(first, run(2, 2, nil), nil).Checks)

	// A resume file of an earlier release has no counts, so its seeds may have exercised any check.
	var old search.Totals
	require.NoError(t, json.Unmarshal([]byte(`{"Seeds": 1, "Marks": {}}`), &old))
	resumed := run(1, 3, &old)
	require.EqualValues(t, 2, resumed.CountedSeeds)
	require.Empty(t, resumed.Unexercised())
}
