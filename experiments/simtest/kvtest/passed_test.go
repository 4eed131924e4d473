package kvtest_test

import (
	"flag"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// setVerbose gives a test the flag -v, or takes it away.
func setVerbose(t *testing.T, value string) {
	t.Helper()
	old := flag.Lookup("test.v").Value.String()
	require.NoError(t, flag.Set("test.v", value))
	t.Cleanup(func() { require.NoError(t, flag.Set("test.v", old)) })
}

func TestVerboseShowsOneSeed(t *testing.T) {
	t.Chdir(t.TempDir())
	setVerbose(t, "false")
	require.Empty(t, watch(t, "TestStore", run(scenario(files)), "seeds=5").statements)

	setVerbose(t, "true")
	w := watch(t, "TestStore", run(scenario(files)), "seed=3", "seeds=5")
	require.Len(t, w.statements, 1)
	require.Regexp(t, `(?is)^what happened in seed 3:\n.*slowest[^\n]*\n    the median`, w.statements[0])
}

func TestReportOfAPass(t *testing.T) {
	t.Chdir(t.TempDir())
	const plan = "tornpage plan 1\nscenario TestStore\nseed 9\nat 50ms for 300ms kill store\n"
	require.NoError(t, os.WriteFile("kill.plan", []byte(plan), 0o600))

	for _, c := range []struct{ flag, file, want string }{
		{"seeds=5", "out/TestStore-1-passed.html", "-tornpage.seed=1 -tornpage.strategy=swarm"},
		{"plan=kill.plan", "out/TestStore-9-passed.html", "store is down, 50ms to 350ms"},
	} {
		w := watch(t, "TestStore", run(scenario(files)), "report=out", c.flag)
		require.Empty(t, w.errors)
		require.Contains(t, w.logs, "report "+c.file)

		report, err := os.ReadFile(c.file)
		require.NoError(t, err)
		require.Contains(t, string(report), `<header class="holds">`)
		require.Contains(t, string(report), c.want)
	}
}
