package sql_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/sql"
	"tornpage/internal/pgtest"
	"tornpage/internal/testtier"
)

var conversationCount = flag.Uint64("sql.conversations", 30, "number of random conversations to compare with PostgreSQL")

const conversationSchema = `
	create table parent (id int primary key, n int not null);
	create table child (id int primary key, parent int references parent on update cascade, active bool not null);
	create index on child (parent);
	create unique index on child (parent) where active`

const conversationRows = `insert into parent values (1, 0), (2, 0), (3, 0); insert into child values (1, 1, true), (2, 2, false)`

// conversationTopics has the statements of conversations. Each ? is a small number, and {a|b} is a choice.
// A statement locks several rows only in a given order, because the order of a scan is unspecified.
var conversationTopics = [][]string{
	{
		"select * from parent where id = ? for {update|no key update|share|key share}{||| nowait| skip locked}",
		"select * from parent where id >= ? order by id limit 2 for {update|no key update|share|key share}{| skip locked}",
		"update parent set n = n + 1 where id = ?{|| and n = 0} returning *",
		"update parent set n = n + 1 where id = ?",
		"select * from parent where id = ?",
	},
	{
		"insert into child values (?, ?, false)",
		"update child set parent = ? where id = ? and not active",
		"delete from {parent|child} where id = ?",
		"update parent set n = n + 1 where id = ?",
		"update parent set id = ? where id = ?",
	},
	{
		"insert into parent values (?, 5){| on conflict do nothing| on conflict (id) do update set n = parent.n + 1} returning *",
		"delete from parent where id = ? returning n",
		"update parent set n = n + 1 where id = ?",
	},
	{
		"insert into child values (1?, ?, true){| on conflict do nothing| on conflict (parent) where active do nothing}",
		"update child set active = not active where id = {|1}? returning *",
		"select id from child where parent = ? and active",
	},
	{
		"select pg_advisory_{|xact_}lock{|_shared}({1|2})",
		"select pg_try_advisory_{|xact_}lock{|_shared}({1|2})",
		"select pg_advisory_unlock{|_shared}({1|2})",
		"select pg_advisory_unlock_all()",
	},
	{
		"with job as (select id from parent where n < ? order by id limit 1 for update{| skip locked}) update parent p set n = n + 1 from job where p.id = job.id returning p.*",
		"with old as (update parent set n = n + 1 where id = ? returning *) select old.n, p.n from old join parent p using (id)",
		"delete from child c using (values (?)) v (id) where c.id = v.id returning c.*",
		"select sum(n) from parent where (id, n) >= (?, 0)",
	},
}

var choicePattern = regexp.MustCompile(`\?|\{[^}]*\}`)

func fillIn(r *rand.Rand, template string) string {
	return choicePattern.ReplaceAllStringFunc(template, func(choice string) string {
		options := strings.Split(strings.Trim(strings.Replace(choice, "?", "1|2|3|3|4", 1), "{}"), "|")
		return options[r.IntN(len(options))]
	})
}

// TestConversations lets three sessions take turns, and compares results and waits with PostgreSQL's.
func TestConversations(t *testing.T) {
	testtier.FullOnly(t)
	url := pgtest.Start(t, "fsync=off", "jit=off", "autovacuum=off", "deadlock_timeout=50ms", "enable_seqscan=off", "enable_bitmapscan=off")
	postgres := &postgresTarget{t, url, dial(t, url), map[string]*pgconn.PgConn{}, map[string]chan *result{}}
	require.Nil(t, runPostgres(postgres.monitor, conversationSchema).err)

	counts := map[string]int{}
	for seed := *firstSeed; seed < *firstSeed+*conversationCount; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			require.Nil(t, runPostgres(postgres.monitor, "truncate parent, child; "+conversationRows).err)
			simulate(t, func(m host.Machine, database *compute.Engine) {
				e := singleNode(m, database)
				require.Nil(t, run(connect(t, e), conversationSchema+";"+conversationRows).err)
				simulated := &simulatedTarget{m, func(string) *sql.Session { return connect(t, e) }, map[string]*sql.Session{}, map[string]*result{}}

				c := &conversation{tornpage: newSide(simulated), postgres: newSide(postgres), sessions: simulated.sessions, counts: counts}
				defer c.tornpage.finish()
				defer c.postgres.finish()
				ending := c.run(rand.New(rand.NewPCG(seed, 0)))
				counts["ended by "+ending]++

				if transcript := strings.Join(c.transcript, "\n"); ending == disagreement {
					t.Error("\n" + transcript)
				} else if ending != agreement {
					t.Log(ending + "\n" + transcript)
				}
			})
		})
	}
	t.Log(counts)
}

var speakers = []string{"a", "b", "c"}

// side is one of the two servers of a conversation.
type side struct {
	scriptTarget
	waiting map[string]bool
}

func newSide(target scriptTarget) *side { return &side{target, map[string]bool{}} }

// say sends a statement, and returns what becomes of it and of those that were waiting.
func (s *side) say(name, text string) map[string]string {
	s.start(name, text)
	s.waiting[name] = true
	return s.settle()
}

// settle goes on until the same sessions wait twice in a row, because one that wakes may wake another.
func (s *side) settle() map[string]string {
	results := map[string]string{}
	for calm := 0; calm < 2; calm++ {
		for _, name := range slices.Sorted(maps.Keys(s.waiting)) {
			results[name] = "waits"
			if r := s.await(name); r != nil {
				results[name], calm = r.String(), -1
				delete(s.waiting, name)
			}
		}
	}
	return results
}

// finish ends all transactions and releases all locks.
func (s *side) finish() {
	for again := true; again; s.settle() {
		again = len(s.waiting) > 0
		for _, name := range speakers {
			if !s.waiting[name] {
				s.say(name, "rollback; select pg_advisory_unlock_all()")
			}
		}
	}
}

// The ways in which a conversation ends. Only a disagreement fails the test.
const (
	agreement     = "agreement"
	disagreement  = "disagreement"
	deadlock      = "a deadlock on both servers"
	extraFailure  = "a serialization failure of tornpage alone"
	pageConflict  = "a failure of PostgreSQL alone at serializable" // its predicate locks cover whole index pages
	twoAwakenings = "a race of two sessions that woke at once"
)

type conversation struct {
	tornpage, postgres *side
	sessions           map[string]*sql.Session
	counts             map[string]int
	transcript         []string
}

func (c *conversation) run(r *rand.Rand) (ending string) {
	level := fillIn(r, "{read committed|read committed|repeatable read|serializable}")
	topic := func() []string { return conversationTopics[r.IntN(len(conversationTopics))] }
	statements := slices.Concat(topic(), topic())

	for range 30 {
		free := slices.DeleteFunc(slices.Clone(speakers), func(name string) bool { return c.tornpage.waiting[name] })
		name, template := free[r.IntN(len(free))], statements[r.IntN(len(statements))]
		switch s := c.sessions[name]; {
		case s == nil:
			template = "set default_transaction_isolation = '" + level + "'"
		case s.Status() == 'I' && r.IntN(4) > 0:
			template = "begin; {|savepoint s; }" + template
		case s.Status() == 'E' || s.Status() == 'T' && r.IntN(4) == 0:
			template = "{commit|commit|commit|rollback|rollback to s}"
		}

		if ending := c.step(name, fillIn(r, template), level); ending != agreement {
			return ending
		}
	}
	return agreement
}

func (c *conversation) step(name, text, level string) string {
	waiters := len(c.postgres.waiting)
	got, want := c.tornpage.say(name, text), c.postgres.say(name, text)
	c.transcript = append(c.transcript, fmt.Sprintf("%s: %s --> %v", name, text, want))
	c.counts["statements"]++
	if want[name] == "waits" {
		c.counts["statements that waited"]++
	}

	has := func(results map[string]string, code string) bool {
		return slices.Contains(slices.Collect(maps.Values(results)), "ERROR "+code)
	}
	if has(got, "40P01") { // PostgreSQL notices it later, and may choose another victim
		for deadline := time.Now().Add(time.Second); !has(want, "40P01") && time.Now().Before(deadline); {
			time.Sleep(10 * time.Millisecond)
			maps.Copy(want, c.postgres.settle())
		}
		if has(want, "40P01") {
			return deadlock
		}
	}
	if maps.Equal(got, want) {
		return agreement
	}

	c.transcript = append(c.transcript, fmt.Sprint("tornpage: ", got))
	switch {
	case has(got, "40001") && level == "serializable":
		return extraFailure
	case has(want, "40001") && level == "serializable":
		return pageConflict
	case waiters == 2 && len(c.postgres.waiting) < 2 && len(c.tornpage.waiting) < 2:
		return twoAwakenings
	}
	return disagreement
}
