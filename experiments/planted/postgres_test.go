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

	compared := 0
	for _, b := range bugs {
		hunter := NewHunter(Program{Path: program, Bug: b.Name}, Program{Path: program})
		hunt := func(like string, seeds uint64) zoo.Trial {
			trial, err := hunter.Trial(t.Context(), onStreaming(t, b, like, seeds), rangeOf(0))
			require.NoError(t, err, b.Name)
			assert.Empty(t, trial.Control, "a plan fails without any planted bug")
			return trial
		}

		// The second hunt is longer, so that a lucky first one does not fail the test.
		if strict := hunt("strict", 20); strict.Escaped() {
			t.Logf("%s: not compared, because it escapes the strict design", b.Name)
		} else {
			compared++
			lenient := hunt("postgres", 300)
			t.Logf("%s: %d seeds when strict, %d like PostgreSQL %v", b.Name, strict.Seeds, lenient.Seeds, lenient.Found.Checks)
			assert.False(t, lenient.Escaped(), "%s escapes only under streaming.like=postgres", b.Name)
		}
		hunter.Close()
	}
	require.GreaterOrEqual(t, compared, min(len(bugs), 5))
}
