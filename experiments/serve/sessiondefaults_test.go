//go:build unix

package serve

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSessionDefaults(t *testing.T) {
	s := startServer(t, Options{Design: "local", SessionDefaults: map[string]string{
		"default_transaction_isolation": "repeatable read", "default_transaction_read_only": "on",
	}})
	conn := connect(t, s.url)

	var level string
	require.NoError(t, conn.QueryRow(testContext(t), "show transaction_isolation").Scan(&level))
	require.Equal(t, "repeatable read", level)

	_, err := conn.Exec(testContext(t), "create table t (id int)")
	requireState(t, "25006", err)
}
