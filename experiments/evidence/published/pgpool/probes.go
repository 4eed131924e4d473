package pgpool

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"tornpage/experiments/evidence/measured"
)

// Columns of the measurements that a probe can observe.
const (
	secondHit   = "second_select_from_cache"
	laterHit    = "select_after_action_from_cache"
	before      = "result_before"
	afterCached = "result_after_via_pgpool"
	afterDirect = "result_after_direct"
	stale       = "stale_result_returned"
)

// observation is what a probe saw, by column and in the words of the measurements.
type observation map[string]string

// probe is one row of the measurements.
type probe struct{ measured.Row }

func (p probe) name() string  { return p.Text("probe") }
func (p probe) query() string { return p.Text("query") }

// truncatedSetups completes the setups that the file cuts off, by how they end there.
// The text is inferred from the rows' other columns.
var truncatedSetups = [][2]string{
	{"create function f() r", "eturns trigger language plpgsql as 'begin update cnt set n=n+1; return new; end';" +
		"create trigger tr after update on t for each row execute function f()"},
	{"insert into p values", "(1),(2); insert into c values(1,1),(2,2)"},
	{"insert into s2", ".t values(1,222)"},
	{"'select v from ", "t where id=1'; create table one(x int); insert into one values(1)"},
	{"'select v from t w", "here id=1'; create table one(x int); insert into one values(1)"},
	{"'update t set v=11 where", " id=1'"},
	{"do also update t ", "set v=11 where id=1"},
	{"using (id=1", "); grant select on t to bob"},
}

func (p probe) setup() string {
	setup := p.Text("setup")
	for _, truncated := range truncatedSetups {
		if strings.HasSuffix(setup, truncated[0]) {
			setup += truncated[1]
		}
	}
	switch p.name() {
	case "function_timestamptz_column":
		setup += "create table tz(ts timestamptz); insert into tz values('2020-01-01 00:00:00+00')"
	case "function_timestamp_column":
		setup += "create table tz(ts2 timestamp); insert into tz values('2020-01-01')"
	case "race_control_no_update", "race_slow_select_vs_update": // a tenth of the rows is slow enough
		setup = "create table big(a int); insert into big select * from generate_series(1,300)"
	}
	return "create user bob; create user eve;" + setup
}

// login is a user and the first statements of a session.
type login struct{ user, script string }

// logins holds the sessions before and after the action, where they are not plain.
var logins = map[string][2]login{
	"two_schemas_search_path": {{script: "set search_path=s1"}, {script: "set search_path=s2"}},
	"temp_shadows_permanent":  {{}, {script: "create temp table t(id int, v int); insert into t values(1,999)"}},
	"temp_table":              {{script: "create temp table tt(v int); insert into tt values(1)"}, {script: "create temp table tt(v int); insert into tt values(2)"}},
	"session_datestyle":       {{}, {script: "set datestyle='SQL, DMY'"}},
	"set_role":                {{}, {script: "set role eve"}},
	"other_user_no_privilege": {{user: "bob"}, {user: "eve"}},
	"revoke":                  {{user: "bob"}, {user: "bob"}},
	"revoke_direct":           {{user: "bob"}, {user: "bob"}},
	"rls":                     {{user: "bob"}, {user: "bob"}},
}

func (p probe) run(c *testbed) observation {
	c.connect(direct, "").run(p.setup())
	switch name := p.name(); {
	case name == "rolled_back_txn_select_first":
		return p.rollback(c)
	case name == "repeatable_read_snapshot":
		return p.repeatableRead(c)
	case name == "read_own_write_in_txn":
		return p.ownWrite(c)
	case name == "expire_2s":
		return p.expiry(c)
	case strings.HasPrefix(name, "pgpool_restart_"):
		return p.restart(c)
	case strings.HasPrefix(name, "race_"):
		return p.race(c)
	case strings.HasPrefix(name, "protocol_"):
		return p.protocol(c)
	case strings.HasPrefix(name, "function_"): // the results are times and random numbers
		s := c.connect(proxy, "").run(p.query())
		return observation{secondHit: yesNo(s.query(p.query()).hit)}
	}
	return p.standard(c)
}

func yesNo(b bool) string { return choose(b, "yes", "no") }

func choose(b bool, yes, no string) string {
	if b {
		return yes
	}
	return no
}

// standard runs the query twice, then the action, then the query in a new session.
func (p probe) standard(c *testbed) observation {
	first := logins[p.name()][0]
	s := c.connect(proxy, first.user).run(first.script)
	initial, second := s.query(p.query()), s.query(p.query())
	switch p.name() {
	case "temp_table":
	case "control_copy_from":
		c.exchange([]pgproto3.Message{&pgproto3.Query{String: "copy t from stdin"}, &pgproto3.CopyData{Data: []byte("5\t50\n")}, &pgproto3.CopyDone{}})
	default:
		c.connect(choose(p.Text("modified_through") == "direct", direct, proxy), "").run(p.Text("modifying_action"))
	}
	o := p.reread(c)
	o[before], o[secondHit] = initial.text, yesNo(second.hit)
	if p.name() == "maxcache" { // the file only describes the rows
		return observation{secondHit: o[secondHit], laterHit: o[laterHit], stale: o[stale]}
	}
	return o
}

// reread runs the query in new sessions, through the proxy and directly.
func (p probe) reread(c *testbed) observation {
	later := logins[p.name()][1]
	cached := c.connect(proxy, later.user).run(later.script).query(p.query())
	truth := c.connect(direct, later.user).run(later.script).query(p.query())
	return observation{laterHit: yesNo(cached.hit), afterCached: cached.text, afterDirect: truth.text, stale: yesNo(cached.text != truth.text)}
}

const update = "update t set v=11 where id=1;"

func (p probe) rollback(c *testbed) observation {
	s := c.connect(proxy, "").run("begin; insert into t values(3,1)")
	inside := s.query(p.query())
	s.run("rollback")
	o := p.reread(c)
	o[before], o[secondHit] = inside.text, o[laterHit]
	return o
}

func (p probe) repeatableRead(c *testbed) observation {
	s := c.connect(proxy, "").run("begin isolation level repeatable read")
	first := s.query(p.query())
	c.connect(proxy, "").run(update + p.query())
	second := s.query(p.query())
	return observation{before: first.text, afterCached: second.text, secondHit: yesNo(second.hit),
		stale: choose(first.text == second.text, "no", "snapshot violated")}
}

func (p probe) ownWrite(c *testbed) observation {
	other := c.connect(proxy, "").run(p.query())
	own := c.connect(proxy, "").run("begin;" + update)
	during := fmt.Sprintf("own=%s other=%s", own.query(p.query()).text, other.query(p.query()).text)
	own.run("commit")
	o := p.reread(c)
	o[before] = during
	return o
}

// twoSteps fills the cache, and repeats the query after each of two actions.
func (p probe) twoSteps(c *testbed, firstAction, secondAction func()) observation {
	initial := c.connect(proxy, "").query(p.query())
	firstAction()
	between := p.reread(c)
	secondAction()
	o := p.reread(c)
	o[before], o[secondHit], o[afterCached] = initial.text, between[laterHit], between[afterCached]+" then "+o[afterCached]
	if between[stale] == "yes" && o[stale] == "no" {
		o[stale] = "until expiry"
	}
	return o
}

func (p probe) expiry(c *testbed) observation {
	return p.twoSteps(c, func() { c.connect(direct, "").run(update) }, func() { c.m.Sleep(3200 * time.Millisecond) })
}

func (p probe) restart(c *testbed) observation {
	c.loseOIDDir = strings.HasSuffix(p.name(), "_lost")
	return p.twoSteps(c, c.restartProxy, func() { c.connect(proxy, "").run(update) })
}

// race commits the action while the query runs.
func (p probe) race(c *testbed) observation {
	reader, writer := c.connect(proxy, ""), c.connect(proxy, "")
	c.m.Go("writer", func() {
		c.m.Sleep(time.Millisecond)
		writer.run(p.Text("modifying_action"))
	})
	reader.run(p.query())
	c.m.Sleep(time.Second)
	o := p.reread(c)
	return observation{secondHit: o[laterHit], stale: o[stale]}
}

// protocol sends what pgbench does under -M extended or -M prepared.
func (p probe) protocol(c *testbed) observation {
	const executions = 50
	text, _, _ := strings.Cut(p.query(), " (pgbench")
	parse := &pgproto3.Parse{Name: choose(p.name() == "protocol_prepared", "P_0", ""), Query: text}
	execute := []pgproto3.Message{&pgproto3.Bind{PreparedStatement: parse.Name}, &pgproto3.Describe{ObjectType: 'P'}, &pgproto3.Execute{}, &pgproto3.Sync{}}
	var requests [][]pgproto3.Message
	if parse.Name == "" {
		execute = append([]pgproto3.Message{parse}, execute...)
	} else {
		requests = append(requests, []pgproto3.Message{parse, &pgproto3.Sync{}})
	}
	c.exchange(append(requests, slices.Repeat([][]pgproto3.Message{execute}, executions)...)...)
	return observation{secondHit: fmt.Sprintf("%d hits of %d", c.hits(), executions)}
}

// measured returns a column of the row, without psql's error position. A simulated
// race runs once, so trials that all agreed count as one.
func (p probe) measured(column string) string {
	text, _, _ := strings.Cut(p.Text(column), "; LINE")
	return cmp.Or(map[string]string{"0 of 1 trials": "no", "1 of 1 trials": "yes", "5 of 5 trials": "yes"}[text], text)
}
