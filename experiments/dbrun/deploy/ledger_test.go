package deploy

import (
	"errors"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments/harness/journal"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// TestDeployTables: a ledger that several processes keep is judged as one.
func TestDeployTables(t *testing.T) {
	testtier.FullOnly(t)
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "run")
	r, err := Run(t.Context(), Builtin, deployPlanFile(t, "bank.plan"), DeployOptions{Dir: dir})
	require.NoError(t, err)
	require.True(t, r.Green(), "%v", r)
	require.Equal(t, map[string]uint64{"db": 3, "c2": 1}, r.Killed)
	for _, check := range []string{"ledger", "integrity"} {
		require.True(t, slices.ContainsFunc(r.Verdicts, func(v checkers.Verdict) bool { return v.Check == check && v.Green() }), check)
	}
	accounts, err := readJournals(dir, "", nil)
	require.NoError(t, err)
	l, _, err := mergedLedger(t, r.Plan, accounts...)
	require.NoError(t, err)
	require.Greater(t, len(l.Transfers), 60)
	require.NotEmpty(t, l.Audits)
	last := l.Audits[len(l.Audits)-1]
	require.Len(t, last.Balances, 16)
	require.NotEmpty(t, last.Journal)
	require.GreaterOrEqual(t, len(l.Boots), 3)
	requireGone(t, r.Log)

	// The same ledger with one posting changed: somebody lost an update.
	i := slices.IndexFunc(l.Transfers, func(x checkers.Transfer) bool { return slices.Contains(last.Journal, x.ID) })
	l.Transfers[i].Postings[0].Amount--
	l.Transfers[i].Postings[1].Amount++
	require.Equal(t, checkers.Broken, l.Check().Result)
}

// mergedLedger merges journals as a deployment of a ledger workload does.
func mergedLedger(t *testing.T, p faults.Plan, accounts ...*account) (*checkers.Ledger, []checkers.Verdict, error) {
	x, err := Builtin(p)
	require.NoError(t, err)
	verdicts, err := mergedVerdicts(x, accounts)
	return x.Driver.(interface{ Ledger() *checkers.Ledger }).Ledger(), verdicts, err
}

// TestFindingsThroughJournals: what a process found is a finding of the run.
func TestFindingsThroughJournals(t *testing.T) {
	path := filepath.Join(t.TempDir(), "c1.1.journal")
	j, err := journal.Create(path)
	require.NoError(t, err)
	defer func() { require.NoError(t, j.Close()) }()
	integrity := func() checkers.Verdict {
		a, err := readJournal(path, "c1", nil)
		require.NoError(t, err)
		_, verdicts, err := mergedLedger(t, faults.Plan{Scenario: "local/bank"}, a)
		require.NoError(t, err)
		return verdicts[1]
	}
	require.Equal(t, checkers.Undecided, integrity().Result)
	j.Note("checked", "accounts")
	require.Equal(t, checkers.Holds, integrity().Result)
	i := session.Integrity{Env: &scenario.Env{Recorder: &scenario.Recorder{Journal: j}}}
	i.Report("block 3 is %q", "odd")
	i.Env.Recorder.BackgroundError(errors.New("and 4"))
	require.Equal(t, checkers.Verdict{Check: "integrity", Result: checkers.Broken, What: `block 3 is "odd"`, Details: []string{"and 4"}}.WithCount(1, "table"), integrity())
}

func TestDeployRefusesLongRuns(t *testing.T) {
	p, err := faults.Parse("plan", "tornpage plan 1\nscenario local/tpcb soak=on\nseed 1\n")
	require.NoError(t, err)
	_, err = Run(t.Context(), Builtin, p, DeployOptions{})
	require.ErrorContains(t, err, "a long run (soak) is simulated only")
}
