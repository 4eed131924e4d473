package docs_test

import (
	"encoding/json"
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
