package app

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/pgconf"
	"tornpage/faults"
	"tornpage/internal/pgtest"
)

func TestEveryPostgresParameterIsKnown(t *testing.T) {
	described, err := exec.Command(pgtest.Program(t, "postgres"), "--describe-config").Output()
	require.NoError(t, err)

	var unknown []string
	for line := range strings.Lines(string(described)) {
		name := strings.ToLower(strings.Fields(line)[0])
		if _, isKnown := ParameterMatters(name, "1"); !isKnown {
			unknown = append(unknown, name)
		}
	}
	require.NotEmpty(t, described)
	require.Empty(t, unknown)
}

func TestNoSettingIsTakenForAParameterWithoutEffect(t *testing.T) {
	for _, key := range knownKeys() {
		require.False(t, pgconf.NeedsTranslation(faults.KV{Key: key, Value: "1"}, knownKeys()), key)
	}
}

func TestStockRDSFileOpens(t *testing.T) {
	parameters, _, err := pgconf.Read("../pgconf/testdata/rds.conf")
	require.NoError(t, err)

	config, err := translateConfig(parameters)
	require.NoError(t, err)
	require.NoError(t, config.Enforce(pgconf.Use{Has: func(faults.KV) bool { return true }}))
}
