package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/internal/testtier"
)

// No check fails on any of these inputs, but only some have the evidence that a pass needs.
func TestPassNeedsEvidence(t *testing.T) {
	const (
		local    = "tornpage plan 1\nscenario local/register ops=40\nseed 1\n"
		never    = local + "after 100000 wal.flushed on db kill db\n"
		inVain   = "tornpage plan 1\nscenario failover/register ops=40\nseed 1\nat 50ms switchover db\n"
		outage   = local + "at 10ms for 20ms power-off db-m\n"
		demand   = local + "config demand=durable-disk-loss\n"
		onlyRead = "tornpage plan 1\nscenario local/register clients=1 ops=1 writes=0 after=0 think=20ms timeout=20ms\nseed 1\nat 3ms for 300ms pause db\n"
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
		{"hunt --seeds 2", local + "at 20ms heal db <-> c1\n", app.ExitUnknown, "c1) took no effect"},
		{"hunt --seeds 2", local + "at 10ms cut db <-> c1\nat 200ms heal db <-> c1\n", app.ExitClean, "clean"},
		{"hunt --seeds 2", outage + "at 15ms kill db\n", app.ExitUnknown, "kill db) took no effect"},
		{"hunt --seeds 2", outage + "at 15ms for 2ms nic db-m slow=10x\n", app.ExitUnknown, "slow=10x) took no effect"},
		{"hunt --seeds 2", outage + "at 15ms for 50ms nic db-m slow=10x\n", app.ExitClean, "clean"},
		{"hunt --for 1ns", local, app.ExitClean, "1 seed from 1, clean"},
		{"run", never, app.ExitClean, "hold, but step 1 "},

		{"run", demand, app.ExitUnknown, "INCONCLUSIVE: demand=durable-disk-loss was not tested"},
		{"run --json", demand, app.ExitUnknown, `"result": "undecided"`},
		{"hunt --seeds 2", demand, app.ExitUnknown, "it needs a step such as"},
		{"run --set writes=0", local, app.ExitUnknown, "no write took effect"},

		{"run --seeds 8", onlyRead, app.ExitUnknown, "no write took effect"}, // some seeds lack even their read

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

func TestScriptsNeedAWriteThatChangesARow(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	writeText(t, "init.sql", "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0);")
	const files = " local/sql --set sql.init=init.sql --set sql.script=txn.sql"
	const study = "study" + files + " --set rate=300 --duration 2s --seeds 1 --crashes 0 --no-alternatives"

	writeText(t, "txn.sql", "UPDATE t SET n = n + 1 WHERE id = 2;")
	for _, command := range []string{"run" + files, "hunt --seeds 2" + files, study} {
		_, stderr := expectExit(t, app.ExitUnknown, command)
		require.Contains(t, stderr, "no write took effect", command)
	}

	writeText(t, "txn.sql", "\\set id random(1, 50)\nUPDATE t SET n = n + 1 WHERE id = :id;")
	stdout, stderr := expectExit(t, app.ExitClean, study)
	require.Contains(t, strings.Join(strings.Fields(stdout+stderr), " "), "of the writing transactions changed a row")

	writeText(t, "txn.sql", "SELECT n FROM t;")
	expectExit(t, app.ExitClean, "run"+files)
}

func TestStudyOfAFailedSwitchoverIsInconclusive(t *testing.T) {
	testtier.FullOnly(t)
	study := strings.Fields("study failover/tpcb --set keys=2000 --set clients=2 --set rate=50 --duration 2s --seeds 1 --crashes 0 --no-alternatives")
	study = append(study, "--fault", "at 500ms switchover db2")
	_, stderr, code := call(study...)
	require.Equal(t, app.ExitClean, code, stderr)

	_, stderr, code = call(append(study, "--fault", "at 100ms for 1800ms kill db2")...)
	require.Equal(t, app.ExitUnknown, code, stderr)
	require.Contains(t, stderr, `switchover db2" took no effect`)
}

func TestStudyNamesASplitBrain(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	study := strings.Fields("study ndb/tpcb --set keys=2000 --set rate=200 --set ndb.zones=3 --set ndb.heartbeat=100ms --duration 4s --seeds 1 --crashes 0 --no-alternatives")
	study = append(study, "--fault", "at 100ms for 2s cut zone a <-> zone b")

	stdout, stderr, code := call(append(study, "--set", "ndb.mgm-nodes=0")...)
	require.Equal(t, app.ExitViolation, code, stdout+stderr)
	require.Contains(t, strings.Join(strings.Fields(stdout+stderr), " "), "a split brain")

	stdout, stderr, code = call(study...)
	require.Equal(t, app.ExitClean, code, stdout+stderr)
}
