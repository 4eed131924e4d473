package main

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
)

func TestCompletion(t *testing.T) {
	for typed, want := range map[string]string{
		"hunt lake/":                         "lake/register",
		"plan print quorum/b":                "quorum/bank",
		"serve lak":                          "lake",
		"study local/ob":                     "local/observed",
		"demo t":                             "torn-page",
		"lab start d":                        "durable-log",
		"hunt local/register --set f":        "fpw=",
		"hunt local/register --set full_":    "full_page_writes=",
		"study local/tpcb --vary fpw=on,of":  "fpw=on,off",
		"serve quorum --set pool.":           "pool.pages=",
		"hunt local/register --strategy sw":  "swarm",
		"sweep some.pl":                      ":0",
		"run local/sql --set sql.script=txn": ":0",
	} {
		stdout, _ := expectExit(t, app.ExitClean, "__completeNoDesc "+typed)
		require.Contains(t, strings.Fields(stdout), want, typed)
	}
}

// typeInShell returns the output of the replay shell for some commands, and the event of each prompt.
func typeInShell(t *testing.T, file string, commands ...string) (stdout, stderr string, prompts []string) {
	require.NoError(t, os.WriteFile("commands", []byte(strings.Join(commands, "\n")+"\n"), 0o600))
	in, err := os.Open("commands")
	require.NoError(t, err)
	defer func(stdin *os.File) { os.Stdin, _ = stdin, in.Close() }(os.Stdin)
	os.Stdin = in

	stdout, stderr, code := call("replay", file, "--shell")
	require.Equal(t, app.ExitClean, code, stderr)
	for _, m := range regexp.MustCompile(`event (\d+)> `).FindAllStringSubmatch(stderr, -1) {
		prompts = append(prompts, m[1])
	}
	return stdout, stderr, prompts
}

// The prompt goes on and back; what it shows of an event is the same both ways.
func TestShell(t *testing.T) {
	handed(t)
	stdout, stderr, prompts := typeInShell(t, "lost.bundle", "300", "n all", "n 10 all", "p all", "p 10 all", "300", "goto 311",
		"state", "page 16384/1", "wal", "ops", "files", "foo", "goto 0", "n no-such-text", "help", "quit")
	require.Equal(t, "1 300 301 311 310 300 300 311 311 311 311 311 311 311 311 311 311", strings.Join(prompts, " "))
	lines := regexp.MustCompile(`(?m)^311 .*$`).FindAllString(stdout, -1)
	require.Len(t, lines, 2)
	require.Equal(t, lines[0], lines[1])
	require.Contains(t, stderr, `unknown command "foo"; type help`)
	require.Equal(t, 2, strings.Count(stderr, "the run has events 1 to "))
}

func TestShellShowsAGossipGap(t *testing.T) {
	t.Chdir(t.TempDir())
	plan, _ := expectExit(t, app.ExitClean, "demo gossip-gap --plan 1")
	require.NoError(t, os.WriteFile("gap.plan", []byte(plan), 0o600))
	stdout, _, prompts := typeInShell(t, "gap.plan", "n fault", "n lost", "list 200", "n s6 gossip-request", "messages", "state", "n s6 gossip-fill", "p fault", "p fault")

	lost := regexp.MustCompile(`a message from db to s6 is lost: append of WAL from (\S+)`).FindStringSubmatch(stdout)
	require.NotNil(t, lost, stdout)
	require.Contains(t, stdout, "step 1 begins (cut db -> s6)")
	require.Regexp(t, `s6 sends to s\d: gossip-request.*; arrives in event \d+, at \S+\n(.*\n)*\d+ messages? in flight`, stdout)
	require.Regexp(t, `s6 +boot 1 .* complete `+lost[1], stdout)
	require.Regexp(t, `s6 receives from s\d: gossip-fill of WAL from `+lost[1], stdout)
	require.NotContains(t, stdout, "task")
	require.Equal(t, prompts[1], prompts[len(prompts)-1], "going back finds the fault again")

	stdout, _, _ = typeInShell(t, "gap.plan", "n never arrives", "messages")
	require.Regexp(t, `never arrives\)\n\d+ messages? in flight`, stdout)
}

func TestSeedMayBeACommitHash(t *testing.T) {
	short, _ := expectExit(t, app.ExitClean, "plan print local/register --strategy swarm --seed 00000af")
	full, _ := expectExit(t, app.ExitClean, "plan print local/register --strategy swarm --seed 00000af"+strings.Repeat("c", 33))
	require.Equal(t, short, full)
	require.Contains(t, short, " 175000000\n")
	_, stderr := expectExit(t, app.ExitUsage, "hunt local/register --seed main")
	require.Contains(t, stderr, "or a commit hash")
}

func TestDefineFlag(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("init.sql", []byte("CREATE TABLE seat (id int); INSERT INTO seat VALUES (:seats)"), 0o644))
	require.NoError(t, os.WriteFile("txn.sql", []byte("SELECT id FROM seat WHERE id = :seats AND ':who' = 'a,b' \\gset"), 0o644))
	const files = " local/sql --set sql.init=init.sql --set sql.script=txn.sql"
	expectExit(t, app.ExitClean, "run"+files+" --no-faults --set ops=2 -D seats=3 --define who=a,b")
	_, stderr := expectExit(t, app.ExitUsage, "hunt"+files+" --seeds 1 -D seats=3")
	require.Contains(t, stderr, `txn.sql:1: \gset expected one row`)
	expectExit(t, app.ExitUsage, "run"+files+" -D seats")
}

// weakQuorum commits on s1, s2 and s4, and then lets a new writer hear only from the other three.
const weakQuorum = `tornpage plan 1
scenario quorum/register clients=2 think=10ms
config quorum.scheme=3/6
seed 1
at 100ms for 100ms zone c down
at 100ms for 100ms power-off s5-m
at 200ms for 100ms zone a down
at 200ms for 100ms power-off s2-m
at 220ms boot db-m
`

func TestLostCommitLeadsToItsTakeover(t *testing.T) {
	withPlan(t, weakQuorum)
	expectExit(t, app.ExitViolation, "run mine.plan --html mine.html")
	report, err := os.ReadFile("mine.html")
	require.NoError(t, err)

	_, exchange, _ := strings.Cut(string(report), `id="exchange-h"`)
	exchange, _, _ = strings.Cut(exchange, "</section>")
	require.Contains(t, exchange, "the check “quorums” broke")
	require.Regexp(t, `s3 → db</b> state, group \d, .*complete 100/`, exchange)
	require.Contains(t, exchange, "db: epoch 2")
	require.InDelta(t, 20, strings.Count(exchange, `<g class="arrow`), 10, "10 to 30 arrows")

	stdout, stderr, _ := typeInShell(t, "mine.plan", "goto 199ms", "state", "n install",
		"set", "set fpw", "set quorum.scheme=9/6", "set quorum.scheme=3/6+read4", "save safe.plan")
	require.Contains(t, stdout, "write quorum 3/6, read quorum 3/6")
	require.Regexp(t, `db sends to s\d: install, .*history \[\(epoch 1, end 100/`, stdout)
	require.Contains(t, stdout, "PASSED")
	for _, refusal := range []string{"set: expected KEY=VALUE", "set fpw: expected KEY=VALUE", "set quorum.scheme=9/6: "} {
		require.Contains(t, stderr, refusal)
	}

	saved, err := os.ReadFile("safe.plan")
	require.NoError(t, err)
	require.Contains(t, string(saved), "quorum.scheme=3/6+read4")
}
