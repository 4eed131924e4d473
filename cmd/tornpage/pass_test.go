package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
)

// No check fails on any of these inputs, but only some have the evidence that a pass needs.
func TestPassNeedsEvidence(t *testing.T) {
	const (
		local    = "tornpage plan 1\nscenario local/register ops=40\nseed 1\n"
		never    = local + "after 100000 wal.flushed on db kill db\n"
		inVain   = "tornpage plan 1\nscenario failover/register ops=40\nseed 1\nat 50ms switchover db\n"
		outage   = local + "at 10ms for 20ms power-off db-m\n"
		demand   = local + "config demand=durable-disk-loss\n"
		write    = "0 :invoke :write 1\n0 :ok :write 1\n"
		noWrite  = "0 :invoke :write 1\n0 :info :write 1\n"
		noRead   = "1 :invoke :read nil\n1 :fail :read nil\n"
		readNil  = "1 :invoke :read nil\n1 :ok :read nil\n"
		readOne  = "1 :invoke :read nil\n1 :ok :read 1\n"
		appended = "0 :invoke :txn [[:append :x 1]]\n0 :ok :txn [[:append :x 1]]\n"
	)
	t.Chdir(t.TempDir())

	for _, c := range []struct {
		command, input string
		code           int
		want           string
	}{
		{"hunt --seeds 2", never, app.ExitUnknown, "inconclusive (step 1 (after 100000 wal.flushed on db kill db) took no effect)"},
		{"hunt --seeds 2 --json", never, app.ExitUnknown, `"result": "undecided"`},
		{"hunt --seeds 2", inVain, app.ExitUnknown, "switchover db) took no effect"},
		{"hunt --seeds 2", local + "at 20ms for 5ms kill db\n", app.ExitClean, "clean"},
		{"hunt --seeds 2", local + "at 20ms boot db\n", app.ExitUnknown, "boot db) took no effect"},
		{"hunt --seeds 2", outage + "at 15ms kill db\n", app.ExitUnknown, "kill db) took no effect"},
		{"hunt --seeds 2", outage + "at 15ms for 2ms nic db-m slow=10x\n", app.ExitUnknown, "slow=10x) took no effect"},
		{"hunt --seeds 2", outage + "at 15ms for 50ms nic db-m slow=10x\n", app.ExitClean, "clean"},
		{"hunt --for 1ns", local, app.ExitClean, "1 seed from 1, clean"},
		{"run", never, app.ExitClean, "hold, but step 1 "},

		{"run", demand, app.ExitUnknown, "INCONCLUSIVE: demand=durable-disk-loss was not tested"},
		{"run --json", demand, app.ExitUnknown, `"result": "undecided"`},
		{"hunt --seeds 2", demand, app.ExitUnknown, "it needs a step such as"},
		{"run --set writes=0", local, app.ExitUnknown, "no write took effect"},

		{"check", write + noRead, app.ExitUnknown, "no read succeeded"},
		{"check", noWrite + readNil, app.ExitUnknown, "no write took effect"},
		{"check", appended, app.ExitUnknown, "no read succeeded"},
		{"check", "0 :invoke :txn [[:w :x 1] [:r :x nil]]\n0 :ok :txn [[:w :x 1] [:r :x 1]]\n", app.ExitUnknown, "no key that was written"},
		{"check", noWrite + readOne, app.ExitClean, "holds"},
	} {
		require.NoError(t, os.WriteFile("input", []byte(c.input), 0o600))
		stdout, stderr, code := call(append(strings.Fields(c.command), "input")...)
		require.Equal(t, c.code, code, "%s\n%s%s%s", c.command, c.input, stdout, stderr)
		require.Contains(t, strings.Join(strings.Fields(stdout+stderr), " "), c.want, c.command)
	}
}

// A step that took effect before a hunt was resumed still counts, and one that did not is still missing.
func TestResumedHuntKeepsItsGaps(t *testing.T) {
	t.Chdir(t.TempDir())
	plan := "tornpage plan 1\nscenario local/register ops=40\nseed 1\nafter 100000 wal.flushed on db kill db\n"
	require.NoError(t, os.WriteFile("never.plan", []byte(plan), 0o600))

	for _, seeds := range []string{"2", "2", "3"} {
		_, stderr, code := call("hunt", "never.plan", "--resume", "my.hunt", "--seeds", seeds)
		require.Equal(t, app.ExitUnknown, code, stderr)
		require.Contains(t, stderr, "took no effect")
	}
}
