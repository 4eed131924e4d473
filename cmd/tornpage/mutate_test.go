package main

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
)

func TestListMutants(t *testing.T) {
	stdout, _ := expectExit(t, app.ExitClean, "zoo --mutate 6 --seed 3 --list --json engine/local")
	var out map[string][]struct{ Package, Operator string }
	require.NoError(t, json.Unmarshal([]byte(stdout), &out))
	require.Len(t, out["mutants"], 6)
	require.Equal(t, "drop-sync", out["mutants"][0].Operator)
	for _, m := range out["mutants"] {
		require.Contains(t, m.Package, "engine/local")
	}
}

// These are refused before anything is compiled.
func TestMutateAndCoverageRefusals(t *testing.T) {
	for line, want := range map[string]string{
		"zoo --mutate 0":                             "between 1 and",
		"zoo --mutate 3 sim":                         "not a package or file of the engine",
		"zoo --mutate 3 --trials 2":                  "cannot be combined with --trials",
		"hunt --coverage none/*":                     "no scenario is named",
		"hunt --coverage local/bank --shard 1/2":     "cannot be combined with --shard",
		"hunt --coverage local/bank --set fpw=maybe": "fpw",
	} {
		_, stderr := expectExit(t, app.ExitUsage, line)
		require.Contains(t, stderr, want)
	}
}
