package groupcommit

import (
	"time"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/evidence/pgbench"
	"tornpage/experiments/evidence/server"
)

// Clients has n clients change an account each, again and again, for d: each
// change is a transaction of its own, and a client begins the next once it has
// the answer. It gives the latency of every transaction, in the order of their
// ends. It is called in a task of the server's process, and blocks.
func Clients(t server.Task, accounts int64, n int, d time.Duration) ([]time.Duration, error) {
	b := &bench{t: t, accounts: uint64(accounts)}
	err := b.run(n, d)
	return b.latency, err
}

// bench is one run of a closed loop of clients: pgbench with one thread, which
// serves all connections one after the other, and a backend for each. All are
// tasks of the server's process and share its core, as on the machine that was
// measured.
type bench struct {
	t        server.Task
	accounts uint64
	until    time.Duration // no transaction begins from then on
	rand     host.Rand
	conns    []conn
	answered []int // connections with an answer, in the order of arrival
	arrived  *host.Cond
	open     int // transactions that have begun and not ended
	over     bool
	err      error

	latency []time.Duration // of every transaction, in the order of their ends
}

// conn is a connection: at most one statement is under way.
type conn struct {
	wake  *host.Cond // the backend waits for a statement
	asked bool
	aid   int32
	begun time.Duration
}

// run runs the clients for d.
func (b *bench) run(n int, d time.Duration) error {
	m := b.t.Machine
	b.until = m.Now() + d
	b.rand = m.Rand("groupcommit.aid", 0)
	b.arrived = m.NewCond(host.WaitClient)
	b.conns = make([]conn, n)
	for i := range b.conns {
		b.conns[i].wake = m.NewCond(host.WaitClient)
		m.Go("backend", func() { b.backend(i) })
	}
	for i := range b.conns {
		b.ask(i)
	}
	for b.open > 0 && b.err == nil {
		b.serve()
	}
	b.over = true
	for i := range b.conns {
		b.conns[i].wake.Signal()
	}
	return b.err
}

// serve is one turn of the client: it waits for answers, looks at every
// connection, and takes up the answers that have come.
func (b *bench) serve() {
	m := b.t.Machine
	for len(b.answered) == 0 {
		b.arrived.Wait()
	}
	answered := append([]int(nil), b.answered...)
	b.answered = b.answered[:0]
	for _, i := range answered {
		m.Charge(host.WorkMessage, 2) // the answer, and the next statement
		m.Pay()
		b.open--
		b.latency = append(b.latency, m.Now()-b.conns[i].begun)
		b.ask(i)
	}
}

// ask sends the next statement.
func (b *bench) ask(i int) {
	now := b.t.Now()
	if now >= b.until {
		return
	}
	c := &b.conns[i]
	c.aid, c.begun, c.asked = int32(b.rand.N(b.accounts))+1, now, true
	b.open++
	c.wake.Signal()
}

// backend executes the statements of connection i.
func (b *bench) backend(i int) {
	m, c := b.t.Machine, &b.conns[i]
	s := b.t.Engine.NewSession()
	defer s.Close()
	key := make([]row.Value, 1)
	stmts := []db.Stmt{{Kind: db.Update, Table: pgbench.Accounts, Key: key,
		Sets: []db.Set{{Column: 2, Add: true, Value: row.NewInt4(1)}}}}
	var out db.Results
	for {
		for !c.asked && !b.over {
			c.wake.Wait()
		}
		if b.over {
			return
		}
		c.asked = false
		key[0] = row.NewInt4(c.aid)
		m.Charge(host.WorkStatement, 1)
		out.Reset(0)
		s.Execute(stmts, &out)
		m.Charge(host.WorkMessage, 2) // the statement taken apart, the answer built
		m.Pay()
		if r := out.Last(); r.Err != nil && b.err == nil {
			b.err = r.Err
		}
		b.answered = append(b.answered, i)
		b.arrived.Signal()
	}
}
