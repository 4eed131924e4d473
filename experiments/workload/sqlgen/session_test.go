package sqlgen

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/workload/sqlmodel"
)

// A statement trigger cancels COPY before the server has read anything, and a row trigger after it has.
func TestSessionContinuesAfterCanceledCopy(t *testing.T) {
	p := startPostgres(t)
	s := p.connect()
	defer s.Close()
	p.exec(t, s, "CREATE TABLE t (n int)", `CREATE FUNCTION cancel() RETURNS trigger LANGUAGE plpgsql AS
		$$ BEGIN PERFORM pg_cancel_backend(pg_backend_pid()), pg_sleep(60); END $$`)

	send := func(st sqlmodel.Statement) *sqlmodel.Step {
		st.Parameterized = st.Text
		step := &sqlmodel.Step{Statement: &st}
		require.True(t, s.Exchange([]*sqlmodel.Step{step}))
		return step
	}

	for _, level := range []string{"ROW", "STATEMENT"} {
		p.exec(t, s, "CREATE OR REPLACE TRIGGER cancel BEFORE INSERT ON t FOR EACH "+level+" EXECUTE FUNCTION cancel()")

		for _, protocol := range []sqlmodel.Protocol{{}, {Extended: true}} {
			p.exec(t, s, "BEGIN")
			copied := send(sqlmodel.Statement{Text: "COPY t FROM STDIN", CopyData: []byte("1\n"), Protocol: protocol})
			rollback := send(sqlmodel.Statement{Text: "ROLLBACK", Protocol: protocol})
			count := send(sqlmodel.Statement{Text: "SELECT count(*) FROM t"})

			require.Equal(t, "57014", copied.Code)
			require.Equal(t, "ROLLBACK", rollback.Tag, "%s trigger, %+v", level, protocol)
			require.Equal(t, [][]string{{"0"}}, count.Rows)
		}
	}
}

func TestPipelineRollsBackAfterCanceledBegin(t *testing.T) {
	p := startPostgres(t)
	s := p.connect()
	defer s.Close()
	p.exec(t, s, "CREATE TABLE t (n int)", "CREATE SEQUENCE attempts")

	const cancelOnce = "SELECT pg_cancel_backend(pg_backend_pid()), pg_sleep(60) WHERE nextval('attempts') = 1; "
	var steps []*sqlmodel.Step
	for _, text := range []string{cancelOnce + "BEGIN", "INSERT INTO t VALUES (1)", "ROLLBACK", "SELECT count(*), currval('attempts') FROM t"} {
		steps = append(steps, &sqlmodel.Step{Statement: &sqlmodel.Statement{Text: text}})
	}

	require.True(t, confirmedBegin{s}.Pipeline(steps))
	require.Equal(t, "INSERT 0 1", steps[1].Tag)
	require.Equal(t, [][]string{{"0", "2"}}, steps[3].Rows)
}
