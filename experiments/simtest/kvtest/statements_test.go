package kvtest_test

import (
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	harness "tornpage/experiments/harness/run"
	"tornpage/experiments/simtest/kvtest"
	"tornpage/faults"
)

// A user's servers get statements too, which claim no more than their histories show.
func TestStatementsOfUserServers(t *testing.T) {
	tell := func(s kvtest.Scenario) string {
		sc, err := build(s)
		require.NoError(t, err)
		plan, err := faults.Parse("x.plan", "tornpage plan 1\nscenario TestStore\nseed 1\nat 100ms for 300ms  kill store\n")
		require.NoError(t, err)
		m, err := sc.Trace(plan, harness.Options{})
		require.NoError(t, err)
		return strings.Join(m.Statements().Lines(), "\n")
	}

	puts := tell(scenario(files))
	require.Regexp(t, `^Commits stalled for 3\d\dms: no write .*\n  store was down for 300ms of that time\n  no acknowledged commit was lost\n`, puts)

	ownOperations := tell(bank(math.MaxUint64))
	require.Regexp(t, `^Clients stalled for 3\d\dms: no operation .*\n  store was down for (299|300)ms of that time\n`, ownOperations)
	require.NotContains(t, ownOperations, "write")
	t.Log("\n" + puts + "\n" + ownOperations)
}
