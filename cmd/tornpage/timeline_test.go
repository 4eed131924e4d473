package main

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/runs"
	"tornpage/internal/reseed"
	"tornpage/internal/testtier"
)

// effects says, for each kind of timeline entry, what the shell must show at its event. $1 is the entry's first group.
var effects = map[string]string{
	`^Disk (\S+) starts`:                    `active faults: .*disk $1 `,
	`^(\S+) loses power`:                    `on $1 +its machine is off`,
	`and (\S+) lose power`:                  `on $1 +its machine is off`,
	`data pages? (?:is|are) torn`:           `is torn since event \d+; .*: [=no]*o[=no]*\n`,
	`^(\S+) is killed`:                      `$1 +boot \d+ +on \S+ +is down`,
	`ends in the middle of page (\d+)`:      `page \d+/$1 in \S+ is torn since event \d+; .*: [=n]*n[=no]*o[=o]*\n`,
	`^(\S+) exits: `:                        `$1 +boot \d+ +on \S+ +is down: \w`,
	`its WAL ends at (\w+/\w+)`:             `runs .*recovered $1`,
	`reports its WAL flushed up to (\S+)\.`: `durable $1`,
	`changes page (\d+) .*LSN (\S+)\)`:      `$2 +\d+ +(not )?durable .*block $1`,
	`^Client \d (?:writes|deletes)`:         `running +.*(put|cas)`,
	`acknowledgement \(LSN (\S+)\)`:         `finished +.*$1`,
	`reads keys? \d+.* and sees`:            `finished +.*get`,
}

var (
	lostSync = failingPlan{
		"local/register clients=2 keys=6 ops=12 after=0\nseed 8\nat 20ms for 500ms disk db-m/wal lost-sync\nat 200ms for 1ms power-off db-m",
		"durable", `starts acknowledging.*Client \d (writes|deletes).*flushed up to.*acknowledgement \(LSN.*its WAL ends at.*reads keys? \d+.* and sees`,
	}
	tornByPowerCut = failingPlan{
		"local/register clients=2 keys=24 ops=60 after=0\nconfig fpw=off value.bytes=200\nseed 15\nat 200ms for 1ms power-off db-m",
		"progress", `changes page.*data pages? (is|are) torn.*db exits: `,
	}
	tornByKill = failingPlan{
		"local/register\nconfig fpw=off disk.sector=8KiB synchronous-commit=off\nseed 1\nafter 150 io.write on db for 10ms kill db",
		"progress", `is killed.*ends in the middle of page`,
	}
	lostSyncOfLogServer = failingPlan{
		"remote/register clients=1 ops=20\nconfig restart.stop-loop=on\nseed 1\nat 5ms for 800ms disk log-m/log lost-sync\n" +
			"at 90ms for 1ms power-off db-m\nat 90ms for 1ms power-off pages-m\nat 90ms for 1ms power-off log-m",
		"durable", `and \S+ lose power`,
	}
)

func TestTimelineEntriesShowTheirEffects(t *testing.T) {
	testtier.FullOnly(t)
	entry, seen := regexp.MustCompile(`^[ >]+(\d+) +\S+s  (.*)`), map[string]bool{}
	for _, plan := range []failingPlan{lostSync, tornByPowerCut, tornByKill, lostSyncOfLogServer} {
		plan.enter(t)
		stdout, _ := expectExit(t, app.ExitViolation, "run mine.plan --no-reruns --json")
		var run runs.RunJSON
		require.NoError(t, json.Unmarshal([]byte(stdout), &run))

		for _, line := range run.Explanation {
			fields := entry.FindStringSubmatch(line)
			if fields == nil {
				continue
			}
			state, _, _ := typeInShell(t, "mine.plan", fields[1], "state", "wal")
			state = state[strings.LastIndex(state, "after event "):]
			for kind, effect := range effects {
				pattern := regexp.MustCompile(kind)
				if match := pattern.FindStringSubmatchIndex(fields[2]); match != nil {
					seen[kind] = true
					require.Regexp(t, string(pattern.ExpandString(nil, effect, fields[2], match)), state, line)
				}
			}
		}
	}
	for kind := range effects {
		require.True(t, seen[kind], "no timeline has %q", kind)
	}
}

func TestTornPageIsNotCalledValid(t *testing.T) {
	const lastPowerCut = "n 2 db-m loses power"
	t.Chdir(t.TempDir())
	var torn []string
	unchecked := strings.Replace(tornByPowerCut.text, "fpw=off", "fpw=off checksums=off", 1)
	reseed.Plan(t, "tornpage plan 1\nscenario "+unchecked+"\n", func(plan string) bool {
		writeText(t, "mine.plan", plan)
		state, _, _ := typeInShell(t, "mine.plan", lastPowerCut, "state")
		torn = regexp.MustCompile(`(page 16384/\d+) in \S+ is torn`).FindStringSubmatch(state)
		return torn != nil
	})

	stdout, _, _ := typeInShell(t, "mine.plan", lastPowerCut, torn[1])
	_, onDisk, _ := strings.Cut(stdout, "on disk")
	require.Contains(t, onDisk, "the page is torn")
	require.NotContains(t, onDisk, "; valid")
}

func TestShellShowsWhoHasWhat(t *testing.T) {
	testtier.FullOnly(t)
	withPlan(t, "tornpage plan 1\nscenario quorum/register writes=100\nseed 1\nat 50ms for 50ms cut db -> s6\n"+
		"at 200ms for 100ms link db -> zone app delay=200ms\nat 500ms for 100ms zone b down\nat 500ms for 100ms kill s1\n")
	stateAt := func(command string) string {
		stdout, _, _ := typeInShell(t, "mine.plan", command, "state")
		return stdout[strings.LastIndex(stdout, "after event "):]
	}

	gap, complete := stateAt("n s6 quorum.gap"), regexp.MustCompile(`s[56] +boot 1 .*runs +(group .*)`)
	positions := complete.FindAllStringSubmatch(gap, -1)
	require.Len(t, positions, 2, gap)
	require.NotEqual(t, positions[0][1], positions[1][1], "s6 lags behind s5")

	require.Regexp(t, `in flight, the oldest first:(\n.*){1,4} db sends to c\d: response committed`, stateAt("goto 280ms"))

	lost := stateAt("n begins (zone")
	require.Len(t, regexp.MustCompile(`s\d +boot 1 .*(is off|is down) +group \d complete`).FindAllString(lost, -1), 3, lost)
}

func TestShellAsksWhatIf(t *testing.T) {
	const harmless = "tornpage plan 1\nscenario local/register clients=2 keys=6 ops=12 after=0\nseed 8\nat 10ms for 1ms pause c1\n"
	var stdout, stderr string
	var prompts []string
	reseed.Plan(t, harmless, func(plan string) bool {
		withPlan(t, plan)
		stdout, stderr, prompts = typeInShell(t, "mine.plan", "goto 15ms", "inject for 2s disk db-m/wal lost-sync", "inject at 200ms for 1ms power-off db-m",
			"n fault", "save Lost.plan", "plan", "drop lost-sync", "drop 7", "inject kill nobody", "inject")
		return breaks(t, fileText(t, "Lost.plan"), "durable")
	})

	require.Equal(t, prompts[1], prompts[3], "the past stays as it was")
	require.Regexp(t, `(?s)FAILED.*durable broken.*step 2 begins \(disk db-m/wal lost-sync.*\n3 steps\nPASSED`, stdout)
	require.Regexp(t, `(?s)the shell goes back.*drop "7": 0 steps match.*nobody.*inject: expected a step`, stderr)

	stdout, _ = expectExit(t, app.ExitViolation, "replay Lost.plan")
	require.Regexp(t, `^REPRODUCED.*hash equal`, stdout)
}

func TestTraceHasTheWordsOfTheShell(t *testing.T) {
	withPlan(t, "tornpage plan 1\nscenario quorum/register ops=10\nseed 1\nat 10ms for 10ms kill s1\n")
	expectExit(t, app.ExitClean, "run mine.plan --trace events")
	text, err := os.ReadFile("events")
	require.NoError(t, err)

	listed, _, _ := typeInShell(t, "mine.plan", "list 1000000 all")
	_, afterFirst, _ := strings.Cut(string(text), "\n")
	require.True(t, strings.HasSuffix(listed, afterFirst))
}

// A shrunk plan often has only the operations that follow the faults.
func TestInjectKeepsThePastAfterTheFaults(t *testing.T) {
	withPlan(t, "tornpage plan 1\n# expect: condition broken\nscenario local/register ops=2 after=1 clients=2 only=none\nseed 7\n")
	stdout, stderr, prompts := typeInShell(t, "mine.plan", "goto 100", "inject for 5ms power-off db-m", "n db-m loses power", "state")
	require.Equal(t, prompts[1], prompts[2])
	require.Contains(t, stdout, "active faults: power-off db-m")
	require.NotContains(t, stderr, "goes back")
	require.Contains(t, stderr, "leaves out the Go test's own condition")

	stdout, stderr = expectExit(t, app.ExitUnknown, "replay mine.plan")
	require.NotContains(t, stdout, "FIXED")
	require.Contains(t, stderr, "was not checked")
	expectExit(t, app.ExitUsage, "replay mine.plan --until 5 --trace events")
}
