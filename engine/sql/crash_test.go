package sql_test

import (
	"errors"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/sql"
	"tornpage/internal/testtier"
)

// crashingNode is an SQL node that dies at a chosen backend call. The backend then
// rolls back its sessions, as recovery does when both crash together.
type crashingNode struct {
	database  db.Backend
	callsLeft int
	sessions  []sql.Backend
}

type crashingBackend struct {
	sql.Backend
	node *crashingNode
}

func (n *crashingNode) connect() (sql.Backend, error) {
	backend, err := sql.Local(n.database)()
	n.sessions = append(n.sessions, backend)
	return crashingBackend{backend, n}, err
}

func (b crashingBackend) Close() {}

func (b crashingBackend) Do(batch *db.Batch) (*db.Results, error) {
	if b.node.callsLeft--; b.node.callsLeft < 0 {
		return nil, errors.New("crashed")
	}
	return b.Backend.Do(batch)
}

// runUntilCrash runs a query on a new node that survives so many calls.
func runUntilCrash(m host.Machine, database db.Backend, calls int, text string) (acknowledged, crashed bool) {
	node := &crashingNode{database: database, callsLeft: calls}
	if s, err := sql.NewEngine(m, sql.Config{Connect: node.connect, SingleNode: true}).NewSession("postgres", nil); err == nil {
		acknowledged = run(s, text).err == nil
	}
	m.Sleep(10 * time.Millisecond) // for garbage collection
	for _, backend := range node.sessions {
		backend.Close()
	}
	return acknowledged, node.callsLeft < 0
}

func TestDDLIsAtomicAtEveryCrashPoint(t *testing.T) {
	state := func(s *sql.Session) (parts []string) {
		for _, probe := range []string{"table t", "table u", "explain select from t where id = 1", "insert into t values (1, 1)"} {
			parts = append(parts, run(s, "begin; "+probe).String())
			run(s, "rollback")
		}
		return parts
	}
	statements := []string{
		"alter table t add primary key (id)",
		"alter table t add column n serial",
		"create unique index on t (v)", // fails
		"truncate t; insert into t values (3, 3)",
		"create table u (id serial primary key); insert into u default values; drop table t",
		"create temp table u (id int)",
		"alter table t alter id add generated always as identity; truncate t restart identity",
	}
	for _, text := range testtier.Pick(statements[:2], statements) {
		simulate(t, func(m host.Machine, database *compute.Engine) {
			attempt := func(calls int) (got []string, acknowledged, crashed bool) {
				mustRun(t, connect(t, singleNode(m, database)), "create table t (id int not null, v int); insert into t values (1, 1), (2, 1)")
				acknowledged, crashed = runUntilCrash(m, database, calls, text)
				s := connect(t, singleNode(m, database))
				got = state(s)
				mustRun(t, s, "drop table if exists t, u")
				m.Sleep(10 * time.Millisecond)
				var resources db.Results
				database.NewSession().Execute([]db.Stmt{{Kind: db.Scan, Table: "sql_resources"}}, &resources)
				require.Equal(t, 1, resources.Last().Rows(), "%s, %d calls: only the ID sequence may remain", text, calls)
				return got, acknowledged, crashed
			}
			before, _, _ := attempt(0)
			after, _, _ := attempt(math.MaxInt)
			for calls := 1; ; calls++ {
				got, acknowledged, crashed := attempt(calls)
				if acknowledged || !slices.Equal(got, before) {
					require.Equal(t, after, got, "%s, %d calls", text, calls)
				}
				if !crashed {
					return
				}
			}
		})
	}
}

func TestSequenceValuesNeverRepeatAfterCrash(t *testing.T) {
	const draw = "insert into drawn select nextval('s') from generate_series(1, 40)" // two blocks
	simulate(t, func(m host.Machine, database *compute.Engine) {
		s := connect(t, singleNode(m, database))
		mustRun(t, s, "create sequence s increment 7; create table drawn (n bigint)")
		for calls, crashed := 0, true; crashed; calls++ {
			_, crashed = runUntilCrash(m, database, calls, "begin;"+draw+"; commit;"+draw)
			mustRun(t, s, draw)
		}
		require.Equal(t, "(0,t)", mustRun(t, s, "select count(*) - count(distinct n), bool_and(n % 7 = 1) from drawn"))
	})
}

func TestOnlyUncommittedSequenceValuesRepeatAfterCrash(t *testing.T) {
	const draw = "begin; select max(nextval('s')) from generate_series(1, 40)"
	for _, c := range []struct {
		name, own, other string
		closes           bool
		next             string
	}{
		{name: "open transaction", next: "(1)"},
		{name: "read in another session", other: "table t", next: "(1)"},
		{name: "commit without a write", own: "commit", next: "(97)"},
		{name: "write in another session", other: "insert into t values (1)", next: "(97)"},
		{name: "clean shutdown", closes: true, next: "(97)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			simulate(t, func(m host.Machine, database *compute.Engine) {
				crashing := singleNode(m, database)
				s := connect(t, crashing)
				mustRun(t, s, "create sequence s; create table t (n int)")
				require.Equal(t, "(40)", mustRun(t, s, draw))

				mustRun(t, s, c.own)
				mustRun(t, connect(t, crashing), c.other)
				if c.closes {
					s.Close()
				}

				require.Equal(t, c.next, mustRun(t, connect(t, singleNode(m, database)), "select nextval('s')"))
			})
		})
	}
}

func TestBootstrapResumesAfterCrash(t *testing.T) {
	for calls := range 6 {
		simulate(t, func(m host.Machine, database *compute.Engine) {
			runUntilCrash(m, database, calls, "")
			mustRun(t, connect(t, singleNode(m, database)), "create table t (id serial)")
		})
	}
}
