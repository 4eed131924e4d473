package planted

import (
	"flag"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/faults"
	"tornpage/faults/zoo"
	"tornpage/internal/testtier"
)

var postgresBugs = flag.String("postgres.bugs", "^(commit-ignores-standby|standby-reports-before-sync|read-without-newest-log|restart-forgets-index|ack-before-sync)$",
	"the planted bugs that TestExcusesHideNoBug hunts")

// streamingCode matches the files that the design streaming runs.
var streamingCode = regexp.MustCompile(`^engine/(btree|buffer|compute|db|feedback|fsm|heap|local|page|pager|replica|row|sql|standby|table|txn|vacuum|wal)/`)

// onStreaming returns a bug whose hunts use that design, and include a failover. Under PostgreSQL's behaviour it loses commits.
func onStreaming(t *testing.T, b zoo.Bug, like string, seeds uint64) zoo.Bug {
	text := "config standby.sync=on standby.promote=on streaming.like=" + like + `
after 60 client.operation for 90ms cut db <-> db2
after 60 client.operation +80ms for 20ms kill db
`
	if like == "postgres" {
		text += "after 60 client.operation +40ms cancel db\n"
	}
	failover, err := faults.Parse(t.Name(), "tornpage plan 1\nscenario streaming/register\nseed 1\n"+text)
	require.NoError(t, err)

	hints := b.Hunts
	if hints == nil {
		for _, workload := range []string{"register", "mixed", "bank", "isolation", "sqlgen"} {
			hints = append(hints, zoo.Hunt{Scenario: "local/" + workload})
		}
	}

	b.Hunts, b.Seeds = nil, seeds
	for _, h := range hints {
		design, workload, _ := strings.Cut(strings.Replace(h.Scenario, "/failover", "/register", 1), "/")
		if design != "local" && design != "streaming" {
			h.Steps = nil // they name servers of that design
		}
		h.Scenario, h.Config, h.Steps = "streaming/"+workload, faults.WithValues(h.Config, failover.Config...), slices.Concat(h.Steps, failover.Steps)
		b.Hunts = append(b.Hunts, h)
	}
	return b
}

// A bug that the strict design's hunt catches must also be caught while the checks excuse PostgreSQL's anomalies.
func TestExcusesHideNoBug(t *testing.T) {
	testtier.FullOnly(t)
	root, err := zoo.Root(".")
	require.NoError(t, err)
	bugs, err := zoo.All(root)
	require.NoError(t, err)

	chosen := regexp.MustCompile(*postgresBugs)
	bugs = slices.DeleteFunc(bugs, func(b zoo.Bug) bool {
		return !chosen.MatchString(b.Name) || !streamingCode.MatchString(b.Edits[0].File)
	})
	program := filepath.Join(t.TempDir(), "program")
	require.NoError(t, BuildServer(t.Context(), root, program, bugs))

	caught := 0
	for _, b := range bugs {
		hunter := newHunter(Program{Path: program, Bug: b.Name}, Program{Path: program})
		hunt := func(like string, seeds uint64) zoo.Trial {
			trial, err := hunter.Trial(t.Context(), onStreaming(t, b, like, seeds), rangeOf(0))
			require.NoError(t, err, b.Name)
			if !strings.Contains(trial.Control, "fpw=off") { // such a hint is safe only on its own design
				assert.Empty(t, trial.Control, "a plan fails without any planted bug")
			}
			return trial
		}

		switch lenient := hunt("postgres", 200); {
		case !lenient.Escaped():
			caught++
			t.Logf("%s: caught in %d seeds by %v", b.Name, lenient.Seeds, lenient.Found.Checks)
		case lenient.Reached == 0:
			t.Logf("%s: its code did not run", b.Name)
		case lenient.Apart[zoo.Panic]+lenient.Apart[zoo.Assert] > 0:
			t.Logf("%s: the engine panics before a check can fail", b.Name)
		case hunt("strict", 20).Escaped():
			t.Logf("%s: it escapes the strict design too", b.Name)
		default: // a longer hunt, because the strict one may have been lucky
			assert.False(t, hunt("postgres", 2000).Escaped(), "%s escapes only under streaming.like=postgres", b.Name)
		}
		hunter.Close()
	}
	require.GreaterOrEqual(t, caught, min(len(bugs), 5))
}
