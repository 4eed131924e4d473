package sql_test

import (
	"cmp"
	"errors"
	"io"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"tornpage/engine/compute"
	"tornpage/engine/compute/computetest"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/sql"
	"tornpage/engine/sql/internal/zone"
	"tornpage/sim"
)

var errFinished = errors.New("finished")

// simulate runs f on a simulated machine with an empty database.
func simulate(t testing.TB, f func(m host.Machine, database *compute.Engine)) {
	simulateWith(t, compute.Config{Relational: true}, f)
}

func simulateWith(t testing.TB, cfg compute.Config, f func(m host.Machine, database *compute.Engine)) {
	world, err := sim.New(sim.Config{MaxEvents: 1 << 62,
		Machines: []sim.Machine{{Name: "m", Zone: "a"}},
		Hosts: []sim.Host{{Name: "db", Machine: "m", Boot: func(m host.Machine) {
			database, err := compute.Open(m, new(computetest.Mem).Boot(m), cfg)
			require.NoError(t, err)
			f(m, database)
			m.Exit(errFinished)
		}}}})
	require.NoError(t, err)
	defer world.Close()
	world.BootAll()
	world.Run(time.Hour)
	if failure := world.Failure(); failure != nil {
		t.Fatal(failure, failure.Stack)
	}
	require.ErrorIs(t, world.LastExit("db"), errFinished)
}

func singleNode(m host.Machine, database db.Backend) *sql.Engine {
	return sql.NewEngine(m, sql.Config{Connect: sql.Local(database), SingleNode: true})
}

func connect(t testing.TB, e *sql.Engine) *sql.Session {
	s, err := e.NewSession("postgres", nil)
	require.NoError(t, err)
	return s
}

// result is the answer to the last statement of a query, from either database.
type result struct {
	session *sql.Session // if set, values are printed in its time zone
	columns []sql.Column
	rows    []string
	notices []string
	tag     string
	err     *sql.Error
	binary  bool
	input   string // for COPY
}

func (r *result) Columns(columns []sql.Column) { r.columns, r.rows = columns, nil }
func (r *result) Complete(tag string)          { r.tag = tag }
func (r *result) Notice(n *sql.Error)          { r.notices = append(r.notices, n.Severity+": "+n.Message) }
func (r *result) CopyIn(bool, int) io.Reader   { return strings.NewReader(r.input) }

func (r *result) Row(values []sql.Value) error {
	var z *zone.Zone
	if r.session != nil {
		z = r.session.Zone()
	}
	fields := make([][]byte, len(values))
	for i, v := range values {
		if !v.IsNull() {
			fields[i] = r.columns[i].Type.AppendIn(z, []byte{}, v, r.binary)
		}
	}
	r.addRow(fields)
	return nil
}

func (r *result) addRow(fields [][]byte) {
	texts := make([]string, len(fields))
	for i, field := range fields {
		if quoted := strconv.Quote(string(field)); field != nil {
			texts[i] = quoted[1 : len(quoted)-1]
		} else {
			texts[i] = "NULL"
		}
	}
	r.rows = append(r.rows, "("+strings.Join(texts, ",")+")")
}

func (r *result) finish(err error) *result {
	if pg, ok := errors.AsType[*pgconn.PgError](err); ok {
		r.err = &sql.Error{Code: pg.Code, Message: pg.Message}
	} else if err != nil {
		r.err = sql.AsError(err)
	}
	return r
}

// String returns the SQLSTATE, the rows, or else the command tag.
func (r *result) String() string {
	if r.err != nil {
		return "ERROR " + r.err.Code
	}
	return cmp.Or(strings.Join(r.rows, " "), r.tag)
}

// splitInput splits `statement <<< "COPY data"`.
func splitInput(text string) (statement, input string) {
	statement, input, _ = strings.Cut(text, " <<< ")
	input, _ = strconv.Unquote(input)
	return statement, input
}

func run(s *sql.Session, text string) *result {
	text, input := splitInput(text)
	r := &result{session: s, input: input}
	return r.finish(s.Query(text, r))
}

func mustRun(t testing.TB, s *sql.Session, text string) string {
	t.Helper()
	r := run(s, text)
	require.Nil(t, r.err, text)
	return r.String()
}
