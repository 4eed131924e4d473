package sql_test

import (
	"cmp"
	"fmt"
	"io"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/engine/sql"
	"tornpage/internal/testtier"
)

func TestTransfersBesideDDL(t *testing.T) {
	const total = "select sum(a.balance), sum(b.balance) from accounts a join accounts b using (id)"
	changes := []string{
		"create index by_balance on accounts (balance)", "alter table accounts add column note text", "alter table log add column note text",
		"drop index by_balance", "alter table accounts drop column note", "alter table log drop column note", "vacuum",
	}
	for seed := range testtier.Pick[uint64](1, 5) {
		onEachLayout(t, func(t *testing.T, m host.Machine, open func(string) *sql.Session) {
			admin, random := open("admin"), rand.New(rand.NewPCG(seed, 0))
			mustRun(t, admin, `create table accounts (id int primary key, balance int); create table log (n serial primary key, id int, delta int);
				insert into accounts select g, 0 from generate_series(0, 4) g;
				create function f() returns trigger language plpgsql as
					'begin insert into log (id, delta) values (new.id, new.balance - old.balance); return null; end';
				create trigger f after update on accounts for each row execute function f()`)
			retry := func(s *sql.Session, text string) string {
				for {
					m.Sleep(time.Duration(random.IntN(500)) * time.Microsecond)
					r := run(s, text)
					if r.err == nil {
						return r.String()
					}
					require.Contains(t, []string{"40001", "40P01"}, r.err.Code, "%s: %v", text, r.err)
				}
			}
			running := 4
			for i := range running {
				m.Go("client", func() {
					s := open(strconv.Itoa(i))
					mustRun(t, s, fmt.Sprintf("set default_transaction_isolation = '%v'", db.Level(i/3)))
					for range 20 {
						retry(s, fmt.Sprintf("update accounts set balance = balance - 1 where id = %d; update accounts set balance = 1 + balance where id + 0 = %d",
							random.IntN(3), 2+random.IntN(3)))
						require.Equal(t, "(0,0)", retry(s, total))
					}
					running--
				})
			}
			for i := 0; running > 0; i++ {
				retry(admin, changes[i%len(changes)])
				m.Sleep(3 * time.Millisecond)
			}
			require.Equal(t, "(160)", mustRun(t, admin, "select count(*) from log"))
			require.Equal(t, "(5)", mustRun(t, admin, "select count(*) from accounts a where balance = (select sum(delta) from log where id = a.id)"))
		})
	}
}

func TestPreparedStatementFollowsTheCatalog(t *testing.T) {
	onEachLayout(t, func(t *testing.T, _ host.Machine, open func(string) *sql.Session) {
		s, admin := open("a"), open("b")
		mustRun(t, admin, "create user ann; create table t (id int); insert into t values (1); grant select on t to ann")
		mustRun(t, s, "set role ann")
		st, err := s.Prepare("q", "select * from t", nil)
		require.NoError(t, err)
		for _, step := range [][2]string{
			{"", "(1)"},
			{"truncate t; insert into t values (2)", "(2)"},
			{"revoke select on t from ann", "ERROR 42501"},
			{"grant select on t to ann; alter table t add column v int", "ERROR 0A000"},
			{"drop table t", "ERROR 42P01"},
		} {
			mustRun(t, admin, step[0])
			r := &result{columns: st.Columns}
			require.Equal(t, step[1], r.finish(cmp.Or(s.Execute(st, nil, r), s.Sync())).String(), step[0])
		}
	})
}

func TestCancel(t *testing.T) {
	simulate(t, func(m host.Machine, database *compute.Engine) {
		e := singleNode(m, database)
		s, holder := connect(t, e), connect(t, e)
		mustRun(t, holder, "create table t (id int); insert into t values (1); commit; begin; delete from t")
		for _, text := range []string{"delete from t", "create index on t (id)", "select pg_sleep(100)", "select count(*) from generate_series(1, 1e15::bigint)"} {
			m.After(time.Millisecond, s.Cancel)
			require.Equal(t, "ERROR 57014", run(s, text).String(), text)
			s.Cancel() // while idle
			require.Equal(t, "(1)", mustRun(t, s, "table t"))
		}
	})
}

// cancelingOutput cancels the statement when it produces a row or asks for COPY data.
type cancelingOutput struct {
	result
	cancel func()
	data   string
}

func (o *cancelingOutput) Row([]row.Value) error {
	o.cancel()
	return nil
}

func (o *cancelingOutput) CopyIn(bool, int) io.Reader {
	o.cancel()
	return strings.NewReader(o.data)
}

func TestCancelOfAShortStatement(t *testing.T) {
	simulate(t, func(m host.Machine, database *compute.Engine) {
		s := connect(t, singleNode(m, database))
		mustRun(t, s, "create table t (id int)")
		for _, c := range []struct{ text, data string }{
			{"copy t from stdin", "1\n2\n"}, {"copy t from stdin", ""}, {"insert into t values (1) returning id", ""},
		} {
			require.ErrorContains(t, s.Query(c.text, &cancelingOutput{cancel: s.Cancel, data: c.data}), "57014", c.text)
			require.Equal(t, "(0)", mustRun(t, s, "select count(*) from t"))
		}
	})
}

func TestParserGuard(t *testing.T) {
	for _, c := range []struct {
		open, close string
		depth       int
	}{
		{"(", ")", 200}, {"((select ", ")+1)", 20}, {"substring(", ",1)", 30}, {"not ", "", 5000},
		{"1+", "", 5000}, {"1,1 union select ", "", 5000}, {"case when ", " then 1 end", 5000},
	} {
		_, err := sql.Parse("select " + strings.Repeat(c.open, c.depth) + "1" + strings.Repeat(c.close, c.depth))
		require.ErrorContains(t, err, "54001", c.open)
	}
	_, err := sql.Parse("insert into t values " + strings.Repeat("(1, 'x'), ", 5000) + "(1, 'x')")
	require.NoError(t, err)
}

func TestStartupParametersThatWouldNotLastAreRefused(t *testing.T) {
	simulate(t, func(m host.Machine, database *compute.Engine) {
		e := singleNode(m, database)
		for name, value := range map[string]string{"transaction_read_only": "on", "transaction_isolation": "repeatable read"} {
			_, err := e.NewSession("postgres", map[string]string{name: value})
			require.Error(t, err)
			require.Equal(t, "Use default_"+name+".", sql.AsError(err).Hint)
		}
	})
}

func TestAdvisoryLocksEndWithTheirSession(t *testing.T) {
	onEachLayout(t, func(t *testing.T, m host.Machine, open func(string) *sql.Session) {
		holder, other := open("holder"), open("other")
		mustRun(t, holder, "select pg_advisory_lock(1), pg_advisory_lock(1); begin; select pg_advisory_xact_lock(1), pg_advisory_lock_shared(2)")
		require.Equal(t, "(f,f)", mustRun(t, other, "select pg_try_advisory_lock(1), pg_try_advisory_lock(2)"))

		holder.Close()
		m.Sleep(time.Millisecond)
		require.Equal(t, "(t,t)", mustRun(t, other, "select pg_try_advisory_lock(1), pg_try_advisory_lock(2)"))
	})
}

func TestSessionLockJoinsDeadlockDetection(t *testing.T) {
	onEachLayout(t, func(t *testing.T, m host.Machine, open func(string) *sql.Session) {
		a, b := open("a"), open("b")
		mustRun(t, a, "create table t (id int); insert into t values (1); select pg_advisory_lock(1)")
		mustRun(t, b, "begin; delete from t")

		var waited *result
		m.Go("b", func() { waited = run(b, "select pg_advisory_lock(1)") })
		m.Sleep(time.Second)
		require.Equal(t, "ERROR 40P01", run(a, "delete from t").String())

		m.Sleep(time.Second)
		require.Nil(t, waited, "the victim keeps its session's lock")
		mustRun(t, a, "select pg_advisory_unlock(1)")
		m.Sleep(time.Second)
		require.Equal(t, "()", waited.String())
	})
}
