package pgbench

import (
	"fmt"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/experiments/evidence/server"
	"tornpage/experiments/workload/pgrand"
)

// Client is one run of pgbench with one connection.
type Client struct {
	task   server.Task
	script Script
	scale  int64
	r      pgrand.Source
	s      db.Session
	out    db.Results
	values [9]row.Value
	stmts  []db.Stmt
}

// Connect begins a run. Its functions are called in a step of the server.
func Connect(t server.Task, script Script, scale int64, seed uint64) (*Client, error) {
	c := &Client{task: t, script: script, scale: scale, r: pgrand.Client0(seed), s: t.Engine.NewSession()}
	c.prepare()
	if !script.builtIn {
		return c, nil
	}
	return c, c.execute([]db.Stmt{{Kind: db.Scan, Table: Branches, Heap: true}}) // rule B3
}

// Close ends the connection.
func (c *Client) Close() { c.s.Close() }

// prepare makes the statements, whose values Run fills in.
func (c *Client) prepare() {
	v, n := &c.values, row.NewInt4(0)
	*v = [9]row.Value{n, n, n, n, n, n, n, row.NewTimestamp(0), row.Null()}
	add := func(table string, key, column int) db.Stmt {
		return db.Stmt{Kind: db.Update, Table: table, Key: v[key : key+1], Sets: []db.Set{{Column: column, Add: true, Value: n}}}
	}
	c.stmts = append(c.stmts, db.Stmt{Kind: db.Begin}, add(Accounts, 0, 2), db.Stmt{Kind: db.Get, Table: Accounts, Key: v[0:1]})
	if !c.script.small {
		c.stmts = append(c.stmts, add(Tellers, 1, 2), add(Branches, 2, 1))
	}
	c.stmts = append(c.stmts, db.Stmt{Kind: db.Insert, Table: History, Row: v[3:9]}, db.Stmt{Kind: db.Commit})
}

// Run executes n transactions, one after the other.
func (c *Client) Run(n int) error {
	for i := range n {
		c.fill(c.script.draw(&c.r, c.scale))
		if err := c.execute(c.stmts); err != nil {
			return fmt.Errorf("%s, transaction %d: %w", c.script.Name, i, err)
		}
	}
	return nil
}

// fill puts a transaction's numbers into the statements. History's columns are
// tid, bid, aid, delta, mtime, filler.
func (c *Client) fill(d draw) {
	v := &c.values
	v[0].N, v[1].N, v[2].N = d.aid, d.tid, d.bid
	v[3].N, v[4].N, v[5].N, v[6].N = d.tid, d.bid, d.aid, d.delta
	v[7].N = c.task.Now().Microseconds()
	for i := range c.stmts {
		if s := c.stmts[i].Sets; len(s) > 0 {
			s[0].Value.N = d.delta
		}
	}
}

func (c *Client) execute(stmts []db.Stmt) error {
	c.out.Reset(0)
	c.s.Execute(stmts, &c.out)
	if last := c.out.Last(); last.Err != nil {
		return last.Err
	}
	return nil
}
