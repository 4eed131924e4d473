package sql_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/compute"
	"tornpage/engine/host"
)

// As in PostgreSQL, a literal is read when the statement is prepared, and a cast runs with the statement.
func TestPreparedStatementAfterTheTimeZoneChanges(t *testing.T) {
	simulate(t, func(m host.Machine, database *compute.Engine) {
		s, err := singleNode(m, database).NewSession("postgres", map[string]string{"TimeZone": "Asia/Tokyo"})
		require.NoError(t, err)
		st, err := s.Prepare("s", "select timestamptz '2024-01-01', timestamp '2024-01-01'::timestamptz", nil)
		require.NoError(t, err)

		for _, c := range []struct{ before, want string }{
			{"set time zone 'UTC'", "(2023-12-31 15:00:00+00,2024-01-01 00:00:00+00)"},
			{"create table unrelated (id int)", "(2023-12-31 15:00:00+00,2024-01-01 00:00:00+00)"},
			{"reset timezone", "(2024-01-01 00:00:00+09,2024-01-01 00:00:00+09)"},
		} {
			mustRun(t, s, c.before)
			r := &result{session: s, columns: st.Columns}
			require.Equal(t, c.want, r.finish(s.Execute(st, nil, r)).String(), c.before)
		}
	})
}
