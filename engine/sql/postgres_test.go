package sql_test

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/sql"
	"tornpage/internal/pgtest"
	"tornpage/internal/testtier"
)

var (
	firstSeed = flag.Uint64("sql.seed", 1, "first seed of the differential test")
	seedCount = flag.Uint64("sql.seeds", 10, "number of seeds of the differential test")
)

const statementsPerSeed = 500

// TestPostgres compares with a real PostgreSQL server.
func TestPostgres(t *testing.T) {
	testtier.FullOnly(t)
	url := pgtest.Start(t, "fsync=off", "jit=off", "autovacuum=off")
	reset := func(t *testing.T) *pgconn.PgConn {
		conn := dial(t, url)
		require.Nil(t, runPostgres(conn, "drop schema public cascade; create schema public; grant usage on schema public to public").err)
		return conn
	}
	for _, path := range scripts(t, "postgres") {
		t.Run(filepath.Base(path), func(t *testing.T) {
			runScript(t, path, &postgresTarget{t, url, reset(t), map[string]*pgconn.PgConn{}, map[string]chan *result{}}, *rewrite)
		})
	}
	outcomes := map[string]int{}
	for seed := *firstSeed; seed < *firstSeed+*seedCount; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			conn := reset(t)
			simulate(t, func(m host.Machine, database *compute.Engine) {
				s, g := connect(t, singleNode(m, database)), newGenerator(seed)
				for i := 0; i < statementsPerSeed && !t.Failed(); i++ {
					outcomes[compareStatement(t, s, conn, g.next())]++
				}
			})
		})
	}
	t.Log("statements by outcome:", outcomes)
	assert.Zero(t, outcomes["42601"], "the generator makes syntax errors")
}

// compareStatement compares parameter types, column names and types, the command tag
// and the rows, or else the SQLSTATE. It returns the kind of outcome.
func compareStatement(t *testing.T, s *sql.Session, conn *pgconn.PgConn, st generated) string {
	summary := func(params []sql.Type, r *result) string {
		if r.err != nil {
			return r.String()
		}
		if !st.ordered {
			slices.Sort(r.rows)
		}
		text := strings.ReplaceAll(fmt.Sprint(params), "enum[]", "enum") // PostgreSQL's OIDs do not tell them apart
		for _, c := range r.columns {
			text += fmt.Sprintf(" %s:%v", c.Name, c.Type)
		}
		return text + " " + r.tag + " " + r.String()
	}
	gotParams, got := runPrepared(s, st)
	wantParams, want := runPreparedPostgres(conn, st)
	if a, b := summary(gotParams, got), summary(wantParams, want); a != b || s.Status() != conn.TxStatus() {
		t.Errorf("%s %q\ntornpage:   %c %v %s\nPostgreSQL: %c %v %s", st.text, st.params, s.Status(), got.err, a, conn.TxStatus(), want.err, b)
	}
	switch {
	case want.err != nil:
		return want.err.Code
	case want.rows != nil:
		return "rows"
	}
	return "no rows"
}

func runPrepared(s *sql.Session, st generated) ([]sql.Type, *result) {
	r := &result{binary: st.binary}
	prepared, err := s.Prepare("", st.text, nil)
	if err != nil {
		return nil, r.finish(err)
	}
	params := make([]sql.Value, len(prepared.Params))
	for i, t := range prepared.Params {
		if params[i], err = t.Decode(st.params[i], false); err != nil {
			s.Abort()
			return nil, r.finish(err)
		}
	}
	r.columns = prepared.Columns
	return prepared.Params, r.finish(cmp.Or(s.Execute(prepared, params, r), s.Sync()))
}

func runPreparedPostgres(conn *pgconn.PgConn, st generated) (params []sql.Type, _ *result) {
	description, err := conn.Prepare(context.Background(), "", st.text, nil)
	if err != nil {
		return nil, new(result).finish(err)
	}
	var formats []int16
	if st.binary {
		formats = []int16{1}
	}
	r := fromPostgres(conn.ExecPrepared(context.Background(), "", st.params, nil, formats).Read())
	for _, oid := range description.ParamOIDs {
		params = append(params, sql.Type(oid))
	}
	for _, field := range description.Fields {
		r.columns = append(r.columns, sql.Column{Name: field.Name, Type: sql.Type(field.DataTypeOID)})
	}
	return params, r
}

func dial(t *testing.T, url string) *pgconn.PgConn {
	conn, err := pgconn.Connect(context.Background(), url)
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, conn.Close(context.Background())) })
	return conn
}

func fromPostgres(answer *pgconn.Result) *result {
	r := &result{tag: answer.CommandTag.String()}
	for _, fields := range answer.Rows {
		r.addRow(fields)
	}
	return r.finish(answer.Err)
}

func runPostgres(conn *pgconn.PgConn, text string) *result {
	if text, input := splitInput(text); input != "" {
		tag, err := conn.CopyFrom(context.Background(), strings.NewReader(input), text)
		return fromPostgres(&pgconn.Result{CommandTag: tag, Err: err})
	}
	answers, err := conn.Exec(context.Background(), text).ReadAll()
	if err != nil {
		return new(result).finish(err)
	}
	return fromPostgres(answers[len(answers)-1])
}

type postgresTarget struct {
	t       *testing.T
	url     string
	monitor *pgconn.PgConn
	conns   map[string]*pgconn.PgConn
	results map[string]chan *result
}

func (p *postgresTarget) start(name, text string) {
	if p.conns[name] == nil {
		p.conns[name], p.results[name] = dial(p.t, p.url), make(chan *result, 1)
	}
	conn, results := p.conns[name], p.results[name]
	go func() { results <- runPostgres(conn, text) }()
}

func (p *postgresTarget) await(name string) *result {
	for {
		select {
		case r := <-p.results[name]:
			return r
		case <-time.After(2 * time.Millisecond):
			if runPostgres(p.monitor, fmt.Sprintf("select pg_blocking_pids(%d)", p.conns[name].PID())).String() != "({})" {
				return nil
			}
		}
	}
}
