package docs_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/internal/reseed"
)

// firstBrokenCheck runs a plan, and returns the check that its report begins with, or "" if it passes.
func firstBrokenCheck(t *testing.T, binary, plan string) string {
	stdout, failed := runPlan(t, binary, plan, "--json", "--no-reruns")
	if !failed {
		return ""
	}

	var run struct{ Verdicts []struct{ Check string } }
	require.NoError(t, json.Unmarshal([]byte(stdout), &run))
	return run.Verdicts[0].Check
}

// TestUnsafeStorage runs the plans for which full-page-writes.md says that a server cannot start.
func TestUnsafeStorage(t *testing.T) {
	binary := buildCommand(t)
	for _, name := range []string{
		"ordinary-disk", "killed-write", "buffered-write", "small-record", "unprotected-standby",
		"snapshot-wal-first", "snapshot-data-first",
	} {
		t.Run(name, func(t *testing.T) {
			reseed.File(t, "full-page-writes/"+name+".plan", func(plan string) bool {
				check := firstBrokenCheck(t, binary, plan)
				return check == "progress" || check == "exits"
			})
		})
	}

	require.Empty(t, firstBrokenCheck(t, binary, readText(t, "full-page-writes/snapshot-together.plan")))
}

// TestStandbyRestart runs the plan with which experiments/design/README.md shows that a restarted standby goes back in time.
func TestStandbyRestart(t *testing.T) {
	binary := buildCommand(t)
	reseed.File(t, "designs/standby-restart.plan", func(plan string) bool {
		return firstBrokenCheck(t, binary, plan) == "read-your-writes"
	})
}

// TestLostWritesOnPages runs the plan of each page that shows a lost write. It is the page's only plan,
// so reseed can treat the whole page as a saved plan.
func TestLostWritesOnPages(t *testing.T) {
	binary := buildCommand(t)
	for page, name := range map[string]string{"teaching.md": "fsync.plan", "guarantees.md": "lost-write.plan"} {
		reseed.File(t, page, func(text string) bool {
			require.Equal(t, 1, strings.Count(text, "\nseed "), page)
			_, plan, _ := strings.Cut(text, " file="+name+"\n")
			plan, _, _ = strings.Cut(plan, "```")
			return firstBrokenCheck(t, binary, plan) == "durable"
		})
	}
}

// TestSeedOfTornPageHunt checks that the hunt of failures.md reads a torn page. With -rewrite it finds a seed
// that does, after which TestFigures updates the rest of the page. More seeds in the command would not do,
// because a hunt explains only the first that fails, and another check may fail there.
func TestSeedOfTornPageHunt(t *testing.T) {
	binary, page := buildCommand(t), readText(t, "failures.md")
	hunt := regexp.MustCompile(`(?m)^(tornpage hunt local/register --seed )(\d+)( .*)`).FindStringSubmatch(page)
	require.NotNil(t, hunt)
	first, err := strconv.ParseUint(hunt[2], 10, 64)
	require.NoError(t, err)

	command := func(seed uint64) string { return fmt.Sprint(hunt[1], seed, hunt[3]) }
	seed := reseed.Seed(t, first, func(seed uint64) bool {
		report := runFigure(t, binary, t.TempDir(), command(seed)+" --shrink 0 # text")[0].Text
		return regexp.MustCompile(`pages broken: Page \d+ of table \d+ is torn`).MatchString(report)
	})

	if *rewrite {
		require.NoError(t, os.WriteFile("failures.md", []byte(strings.ReplaceAll(page, hunt[0], command(seed))), 0o644))
	} else {
		require.Equal(t, first, seed, "failures.md no longer shows a torn page; if schedules have changed, run .ci/refresh")
	}
}
