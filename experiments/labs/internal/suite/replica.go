package suite

import (
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/labs/kit"
	"tornpage/experiments/scenario"
)

// sharedLog models the writer and the storage, which outlive the replica.
type sharedLog struct {
	records []kit.Record // records[i] has LSN i+1
}

func (l *sharedLog) last() kit.LSN { return kit.LSN(len(l.records)) }

func (l *sharedLog) valueAt(key int, at kit.LSN) (v kit.Value) {
	for i := range at {
		if l.records[i].Key == key {
			v = v.XOR(l.records[i].Delta)
		}
	}
	return v
}

// lastCommit returns the last transaction boundary at or before an LSN.
func (l *sharedLog) lastCommit(at kit.LSN) kit.LSN {
	for at > 0 && !l.records[at-1].Commit {
		at--
	}
	return at
}

// viewChecker is the store on top of one boot of a solution's kit.Replica. It
// streams the log to the replica and checks each view against the log.
type viewChecker struct {
	m        *machine
	log      *sharedLog
	replica  kit.Replica
	appended *host.Cond

	received, durable kit.LSN // as passed to the replica
	token             kit.LSN // newest LSN that any client has seen
	horizon           kit.LSN // as released by the replica
	views             []kit.LSN
}

func replicaNode(r *labRun) scenario.Topology {
	log := &sharedLog{}
	boot := func(m *machine) {
		start := log.last()
		c := &viewChecker{m: m, log: log, appended: m.NewCond(host.WaitWork), received: start, durable: start, token: start, horizon: start}
		c.replica = r.solution.NewReplica(m, sharedStorage{c}, start)
		m.Go("records", func() { c.stream(&c.received, "Receive", func(lsn kit.LSN) { c.replica.Receive(log.records[lsn-1]) }) })
		m.Go("durable", func() { c.stream(&c.durable, "SetDurable", c.replica.SetDurable) })
		serve(m, c)
	}
	return scenario.Topology{Nodes: []scenario.Node{r.node(scenario.WriterName, writerZone, boot)}}
}

func (c *viewChecker) pause(longest time.Duration) {
	c.m.Sleep(time.Duration(c.m.random.N(uint64(longest))))
}

// stream advances position to the end of the log at a random pace.
func (c *viewChecker) stream(position *kit.LSN, method string, deliver func(kit.LSN)) {
	for {
		for *position == c.log.last() {
			c.appended.Wait()
		}
		c.pause(200 * time.Microsecond)
		*position++
		c.m.Logf("%s(%d), commit record: %t", method, *position, c.log.records[*position-1].Commit)
		deliver(*position)
		c.m.run.cost.horizonLag = max(c.m.run.cost.horizonLag, int64(c.oldestNeeded())-int64(c.horizon))
	}
}

// oldestNeeded returns the LSN of the oldest view that is open or can be opened.
func (c *viewChecker) oldestNeeded() kit.LSN {
	needed := c.readable()
	for _, view := range c.views {
		needed = min(needed, view)
	}
	return needed
}

// readable returns the newest commit that the replica has received and knows to be durable.
func (c *viewChecker) readable() kit.LSN { return c.log.lastCommit(min(c.received, c.durable)) }

func (c *viewChecker) Commit(writes []kit.Write) error {
	for i, w := range writes {
		delta := w.Value.XOR(c.log.valueAt(w.Key, c.log.last()))
		c.log.records = append(c.log.records, kit.Record{LSN: c.log.last() + 1, Key: w.Key, Delta: delta, Commit: i == len(writes)-1})
	}
	c.token = c.log.last()
	c.appended.Broadcast()
	return nil
}

func (c *viewChecker) Read(keys []int) ([]kit.Value, error) {
	if c.m.random.Chance(1, 4) { // a slow query without a session token
		c.m.Go("query", func() { c.query(0, keys, 2*time.Millisecond) })
	}
	return c.query(c.token, keys, 100*time.Microsecond), nil
}

func (c *viewChecker) query(token kit.LSN, keys []int, think time.Duration) (values []kit.Value) {
	view := c.openView(token)
	c.views = append(c.views, view)
	for _, key := range keys {
		c.pause(think)
		c.m.run.cost.gets++
		got, want := c.replica.Get(view, key), c.log.valueAt(key, view)
		if got != want {
			c.m.fail("views", "Get(view %d, key %d) returned %s; want %s", view, key, describeValue(key, got), describeValue(key, want))
		}
		values = append(values, got)
	}
	i := slices.Index(c.views, view)
	c.views = slices.Delete(c.views, i, i+1)
	c.m.Logf("CloseView(%d)", view)
	c.replica.CloseView(view)
	return values
}

func (c *viewChecker) openView(token kit.LSN) kit.LSN {
	oldest := max(token, c.readable())
	view := c.replica.OpenView(token)
	c.m.Logf("OpenView(%d) = %d", token, view)
	switch {
	case view < oldest:
		c.m.fail("views", "OpenView(%d) returned the stale LSN %d; want at least %d", token, view, oldest)
	case view > c.durable:
		c.m.fail("views", "OpenView(%d) returned LSN %d, but the durable LSN is %d", token, view, c.durable)
	case view != c.log.lastCommit(view):
		c.m.fail("views", "OpenView(%d) returned LSN %d, which is in the middle of a transaction", token, view)
	}
	return view
}

// sharedStorage implements kit.Storage.
type sharedStorage struct{ checker *viewChecker }

func (s sharedStorage) Release(horizon kit.LSN) {
	c := s.checker
	if needed := c.oldestNeeded(); horizon > needed {
		c.m.fail("views", "Release(%d) discards LSN %d, at which a view is open or can be opened", horizon, needed)
	}
	c.horizon = max(c.horizon, horizon)
}

func (s sharedStorage) Read(key int, at kit.LSN) kit.Value {
	c := s.checker
	c.m.run.cost.storageReads++
	c.pause(time.Millisecond)
	if at < c.horizon || at > c.durable {
		c.m.fail("views", "storage cannot read key %d at LSN %d: the released horizon is %d and the durable LSN is %d", key, at, c.horizon, c.durable)
	}
	return c.log.valueAt(key, at)
}
