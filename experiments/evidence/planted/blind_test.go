package planted

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/faults/zoo"
)

func TestPickerFollowsTheEditedCode(t *testing.T) {
	bug := zoo.Bug{Name: "bug", Edits: []zoo.Edit{{File: "engine/a/x.go"}}}
	picks := func(probes ...string) map[string]int {
		var samples []sample
		for _, p := range probes {
			samples = append(samples, sample{experiments.Scenario{Name: p}, 1000, []string{p}})
		}
		p, count := newPicker(bug, samples), map[string]int{}
		for range 1000 {
			c := p.next()
			count[c.scenario.Name]++
			p.record(c, c.events, c.probes)
		}
		return count
	}
	n := picks("engine/b/x.go", "engine/a/y.go", "engine/a/x.go", "bug")
	require.Greater(t, n["bug"], n["engine/a/x.go"])
	require.Greater(t, n["engine/a/x.go"], n["engine/a/y.go"])
	require.Positive(t, n["engine/a/y.go"])
	require.Zero(t, n["engine/b/x.go"])
	require.Len(t, picks("engine/b/x.go", "engine/c/x.go"), 2, "if no scenario is known to run the package, all are tried")
}
