package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/internal/testtier"
)

// runShards writes the files 1 to 4.
func runShards(t *testing.T, command string) {
	for i := 1; i <= 4; i++ {
		_, stderr, code := call(strings.Fields(fmt.Sprintf("%s --shard %d/4 --resume %[2]d", command, i))...)
		require.LessOrEqual(t, code, app.ExitViolation, stderr)
	}
}

func TestMergeEqualsOneMachine(t *testing.T) {
	testtier.FullOnly(t)
	for name, c := range map[string]struct {
		command, output string
		code            int
	}{
		"hunt":         {"hunt local/register --seed 5 --seeds 10 --set ops=20", "", app.ExitClean},
		"empty shards": {"hunt local/register --seeds 2 --set ops=20 --no-faults", "", app.ExitClean},
		"failures":     {"hunt local/register --seeds 16 --set fpw=off --set checksums=off --shrink 0", " --shrink 0", app.ExitViolation},
		"study": {"study local/tpcb --vary fpw=on,off --seeds 2 --crashes 1 --set keys=500 --set pool.pages=64 --set redo.pages=64 " +
			"--set wal.segment=1MiB --warmup 0s --duration 10ms", " --html report", app.ExitClean},
		"claims": {"claims aurora-replica-writes --short --sensitivity", " --html report", app.ExitClean},
	} {
		t.Run(name, func(t *testing.T) {
			if name == "claims" {
				testtier.FullOnly(t)
			}
			t.Chdir(t.TempDir())
			result := func(command string) string {
				require.NoError(t, os.WriteFile("report", nil, 0o600))
				stdout, _ := expectExit(t, c.code, command+c.output+" --json")
				return stdout + fileText(t, "report")
			}
			runShards(t, c.command)
			require.Equal(t, result(c.command), result("merge 3 1 4 2"))
		})
	}
}

func TestMergeRefusals(t *testing.T) {
	t.Chdir(t.TempDir())
	const hunt = "hunt local/register --seeds 4 --set ops=10 --no-faults"
	runShards(t, hunt)
	expectExit(t, app.ExitClean, hunt+" --seed 9 --shard 2/4 --resume other")
	expectExit(t, app.ExitClean, hunt+" --resume plain")
	expectExit(t, app.ExitClean, hunt+" --shard 1/1 --resume whole")
	second := fileText(t, "2")
	for name, text := range map[string]string{
		"killed":  second[:len(second)-100],
		"windows": "\ufeff" + strings.ReplaceAll(second, "\n", "\r\n"),
		"edited":  strings.Replace(fileText(t, "whole"), "--seeds=4", "--csv=1", 1),
	} {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
	for command, want := range map[string]string{
		"merge 1 3":                      "missing shard 2/4, 4/4",
		"merge 1 2 3 4 2":                "duplicated shard 2/4",
		"merge other 1 3 4":              "mismatched shard 2/4: other",
		"merge 1 killed 3 4":             "unfinished shard 2/4: killed",
		"merge plain":                    "plain: not a file written by --shard",
		"merge edited":                   "not the command of a shard",
		"merge 1 2 3 4 --html x":         "--html does not apply",
		hunt + " --shard 0/4":            "I from 1 to N",
		hunt + " --shard 1/4 --for 1s":   "--for",
		hunt + " --shard 1/4 --resume 2": "a file of its own",
		"study local/tpcb --shard 1/2":   "--resume FILE",
	} {
		_, stderr := expectExit(t, app.ExitUsage, command)
		require.Contains(t, stderr, want)
	}
	expectExit(t, app.ExitClean, hunt+" --shard 2/4 --resume killed")
	require.Equal(t, second, fileText(t, "killed"))
	expectExit(t, app.ExitClean, "merge 1 windows 3 4")
}
