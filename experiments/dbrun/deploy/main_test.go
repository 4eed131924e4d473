package deploy_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/deploy"
	"tornpage/faults"
)

// it sets the default catalog

// TestMain makes the test program a process of what the tests deploy.
func TestMain(m *testing.M) {
	deploy.Builtin = experiments.Catalog().BuildReal
	if handled, code := deploy.RunChild(deploy.Builtin); handled {
		os.Exit(code)
	}
	os.Exit(m.Run())
}

func TestKillPlan(t *testing.T) {
	for _, name := range []string{"local/register", "remote/register"} {
		sc, err := experiments.Find(name)
		require.NoError(t, err)
		p, err := experiments.KillPlan(sc, 3, 5)
		require.NoError(t, err)
		require.Len(t, p.Steps, 5)
		require.NoError(t, deploy.OnlyKills(p))
		again, err := experiments.KillPlan(sc, 3, 5)
		require.NoError(t, err)
		require.Equal(t, faults.Print(p), faults.Print(again))
		parsed, err := faults.Parse("plan", faults.Print(p))
		require.NoError(t, err)
		require.Equal(t, p.Steps, parsed.Steps)
	}
}
