package assertion

import (
	"go/parser"
	"go/token"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/faults"
)

func TestParse(t *testing.T) {
	for _, c := range []struct {
		fields          string
		failed, reached bool
	}{
		{`"assert_type":"always","hit":true,"condition":false`, true, false},
		{`"assert_type":"always","hit":true,"condition":true`, false, false},
		{`"assert_type":"always","hit":false,"condition":false`, false, false},
		{`"assert_type":"sometimes","hit":true,"condition":false`, false, false},
		{`"assert_type":"sometimes","hit":true,"condition":true`, false, true},
		{`"assert_type":"reachability","hit":true,"condition":false`, true, false},
		{`"assert_type":"reachability","hit":true,"condition":true`, false, true},
		{`"assert_type":"always","hit":true,"condition":false,"message":"` + withoutCgo + `"`, false, false},
	} {
		e, err := Parse([]byte(`{"antithesis_assert":{` + c.fields + "}}\n"))
		require.NoError(t, err)
		require.Equal(t, []bool{c.failed, c.reached}, []bool{e.Failed(), e.Reached()}, c.fields)
	}
	e, err := Parse([]byte(`{"antithesis_sdk":{"sdk_version":"0.9.0"}}`))
	require.NoError(t, err)
	require.False(t, e.Failed() || e.Reached())
}

func TestAssertionsInSource(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "main.go", `package main
		import check "`+assertPackage+`"
		func main() {
			check.Always(true, "no mark", nil)
			check.AlwaysLessThan(1, 2, "Queue is short", nil)
			check.AlwaysOrUnreachable(true, "need not run", nil)
			check.Unreachable("must not run", nil)
			check.Sometimes(true, "Leader changed!", nil)
			check.SometimesGreaterThan(2, 1, "long queue", nil)
			check.Reachable("snapshot", nil)
			check.Reachable(variable, nil)
			assert.Reachable("another package", nil)
		}`, 0)
	require.NoError(t, err)
	require.Equal(t, Catalog{
		Marks:  []string{"leader-changed", "long-queue", "snapshot"},
		Always: []string{"no mark", "Queue is short"},
	}, scanFile(file))
}

// FuzzParse requires that a plan can name the mark of any assertion.
func FuzzParse(f *testing.F) {
	f.Add([]byte(`{"antithesis_assert":{"message":" é ","hit":true,"details":{"n":1}}}`))
	f.Fuzz(func(t *testing.T, line []byte) {
		e, _ := Parse(line)
		step := faults.Step{Trigger: faults.OnMark(1, MarkName(e.Message), ""), Action: faults.Quiet{}}
		require.NoError(t, faults.Plan{Scenario: "test", Steps: []faults.Step{step}}.Check())
	})
}
