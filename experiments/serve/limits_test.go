//go:build unix

package serve

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/pgwire"
	"tornpage/internal/testtier"
)

func TestLongMessagesAndResults(t *testing.T) {
	testtier.FullOnly(t)
	for name, cache := range map[string]string{"direct": "", "cached": "shmem"} {
		t.Run(name, func(t *testing.T) {
			url, ctx := startServer(t, Options{Cache: cache}).url, testContext(t)
			_, err := connect(t, url).PgConn().Exec(ctx, "SELECT 1"+strings.Repeat(" ", 2*pgwire.MaxMessage)).ReadAll()
			requireState(t, "54000", err)

			// The result exceeds every queue on its way, so the server must wait for the client.
			rows, _ := connect(t, url).Query(ctx, "SELECT repeat('x', 100000) FROM generate_series(1, 1200)")
			time.Sleep(500 * time.Millisecond)
			for rows.Next() {
			}
			require.NoError(t, rows.Err())
			require.EqualValues(t, 1200, rows.CommandTag().RowsAffected())
		})
	}
}
