package experiments

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments/design/local"
	"tornpage/experiments/scenario"
)

func TestFindSuggests(t *testing.T) {
	for typed, meant := range map[string]string{
		"aurora/tpcb": "quorum/tpcb", "Auroa/TPC-C": "quorum/tpcc", "neon/pgbench": "lake/tpcb", "mysql-cluster/bank": "ndb/bank",
		"pgpool-aurora/sql": "cache-quorum/sql", "tpcb/local": "local/tpcb", "local-tpcb": "local/tpcb",
		"quorum": "quorum/register", "bank": "local/bank", "demo": "demo/torn-page",
	} {
		_, err := Find(typed)
		assert.ErrorContains(t, err, fmt.Sprintf("did you mean %q?", meant), typed)
	}
	for _, typed := range []string{"", "/", "every2/tpcb", "ndbcluster/tpcc"} { // the last pair does not compose
		_, err := Find(typed)
		assert.ErrorContains(t, err, "designs: local, ", typed)
	}
}

// Registering for real would change the lists for all other tests; cmd/tornpage tests it in a program of its own.
func TestRegisterRefusesBadNames(t *testing.T) {
	for name, want := range map[string]string{"local": "already taken", "cache-local": "already taken", "demo": "already taken",
		"Mine": "lower-case", "a/b": "lower-case", "": "must start with a letter"} {
		d := local.Design()
		d.Name = name
		require.ErrorContains(t, Register([]scenario.Design{d}, nil), want, name)
	}
	require.ErrorContains(t, Register([]scenario.Design{{Name: "mine"}}, nil), "no Build")
	require.ErrorContains(t, Register(nil, Workloads()[:1]), "already taken")
	require.ErrorContains(t, Register(nil, nil, Scenario{Name: "LOCAL/bank"}), "already taken")
	require.ErrorContains(t, Register(nil, nil, Scenario{Name: "TestA"}, Scenario{Name: "testa"}), "already taken")
	require.Empty(t, registered)
}

func TestCopiedDesignIsNamedAsItsOwn(t *testing.T) {
	d := local.Design()
	d.Name = "mine"
	sc, err := Compose(withOwnDescription(d), Workloads()[0])
	require.NoError(t, err)
	require.Equal(t, "mine", sc.Budget.Storage)
	require.Contains(t, sc.About, "mine")
	require.NotContains(t, sc.About, "PostgreSQL")

	d.About = "two slots for each page"
	require.Equal(t, d.About, withOwnDescription(d).About)
}
