package integration_test

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// TestLastingFaultsTable generates the table of the designs' README from their declarations.
func TestLastingFaultsTable(t *testing.T) {
	variants := map[string][]string{"streaming": {"standby.sync=off", "standby.promote=on"}, "mirrored": {"mirrored.failover=off"}}

	table := "| Design | Servers | Faults | How many, or while | Extra time |\n|---|---|---|---|---|\n"
	for _, design := range experiments.Designs() {
		for _, config := range append([]string{""}, variants[design.Name]...) {
			name := "`" + strings.TrimSpace(design.Name+" "+config) + "`"
			for _, tolerance := range declaredAvailability(t, design, config) {
				table += toleranceRow(name, tolerance)
				name = ""
			}
		}
	}

	const path = "../../design/README.md"
	text, err := os.ReadFile(path)
	require.NoError(t, err)

	got := strings.ReplaceAll(string(text), "\r\n", "\n")
	want := regexp.MustCompile(`\| Design \| Servers \| Faults .*\n(\|.*\n)*`).ReplaceAllLiteralString(got, table)
	require.Contains(t, want, table)
	if flag.Lookup("rewrite").Value.String() == "true" { // datadriven's flag
		require.NoError(t, os.WriteFile(path, []byte(want), 0o644))
		return
	}
	require.Equal(t, want, got, "run this test with -rewrite")
}

func declaredAvailability(t *testing.T, design scenario.Design, config string) (declared faults.Availability) {
	build := design.Build
	design.Build = func(env *scenario.Env) (scenario.Topology, error) {
		topology, err := build(env)
		declared = topology.Availability
		return topology, err
	}
	sc := withRegister(t, design)

	plan := faults.Plan{Scenario: sc.Name, Seed: 1, Params: []faults.KV{{Key: "ops", Value: "4"}}}
	if key, value, ok := strings.Cut(config, "="); ok {
		plan.Config = []faults.KV{{Key: key, Value: value}}
	}
	_, err := sc.Run(plan, run.Options{})
	require.NoError(t, err)
	return declared
}

func toleranceRow(design string, tolerance faults.Tolerance) string {
	limit, extra := tolerance.While, ""
	switch {
	case tolerance.Holds != nil:
	case tolerance.AtOnce >= len(tolerance.Servers):
		limit = "all"
	default:
		limit = fmt.Sprint(tolerance.AtOnce)
	}
	if tolerance.Repair > 0 {
		extra = tolerance.Repair.String()
	}

	if tolerance.Holds == nil && tolerance.AtOnce == 0 {
		return ""
	}
	return fmt.Sprintf("| %s | %s | %s | %s | %s |\n", design, strings.Join(tolerance.Servers, ", "), describeImpairments(tolerance.Of), limit, extra)
}

func describeImpairments(of faults.Impairment) string {
	if of|faults.SlowDisk == faults.AnyImpairment {
		return "any"
	}

	names := map[faults.Impairment]string{
		faults.Stopped: "dead", faults.Paused: "paused", faults.BadLink: "lost messages", faults.SlowLink: "late messages",
		faults.SlowDisk: "slow disk", faults.LateSyncs: "syncs up to 100 ms late", faults.HungDisk: "hung disk", faults.FailingDisk: "failing disk",
	}
	var listed []string
	for bit := faults.Impairment(1); bit != 0; bit <<= 1 {
		if of&bit != 0 {
			listed = append(listed, names[bit])
		}
	}
	return strings.Join(listed, ", ")
}
