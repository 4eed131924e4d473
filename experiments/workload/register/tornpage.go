package register

import (
	"encoding/binary"
	"time"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/experiments/scenario"
)

// The marks of TornPage, in order.
const (
	MarkFilled = "demo.filled" // the table is filled and checkpointed
	MarkLoaded = "demo.loaded" // all changes are acknowledged; their pages are written but not synced
	MarkCut    = "demo.cut"    // where the plan cuts the power
	MarkRead   = "demo.read"   // every row was read after recovery
)

// CheckpointPort is where TornPage asks the writer for a checkpoint.
const CheckpointPort host.Port = 2

// demoHole leaves every eighth key out of the initial table, to be inserted later.
const demoHole = 8

// TornPage returns the scripted single-client workload of the torn-page demo.
func TornPage() scenario.Workload {
	return scenario.Workload{
		Name: "torn-page", Requires: scenario.Keys, Settings: scenario.Common("keys", "group", "value.bytes"),
		New: func(env *scenario.Env) (scenario.Driver, error) {
			env.Settings.Clients = 1
			return &tornDriver{driver{env: env}}, nil
		},
	}
}

type tornDriver struct{ driver }

func (d *tornDriver) Client(c *scenario.Client) func(host.Machine) {
	return (&tornClient{client: d.newClient(c)}).boot
}

// tornClient is the demo's only client, so that the order of its requests, and
// with it that of the server's page writes, depends on the seed alone: with and
// without images the disk is in the same state when the power goes.
type tornClient struct {
	*client
	conn *db.Client
}

// boot is the load's process. Booted again it only reads, if that. It does not
// end, so that nobody boots it again.
func (l *tornClient) boot(m host.Machine) {
	l.conn = nil
	if !l.Finished {
		l.work(m)
	}
	for idle := m.NewCond(host.WaitWork); ; {
		idle.Wait()
	}
}

func (l *tornClient) work(m host.Machine) {
	l.id = l.rec.NewClientID()
	if m.Boot() == 1 {
		l.fill(m)
		l.order(m)
		m.Mark(MarkFilled)
		l.change(m)
		l.readEvery(m, l.s.Compute.RowsPerPage) // one row a page: the pool must write what it holds
		m.Mark(MarkLoaded)
		m.Mark(MarkCut)
		l.conn.Close()
	}
	l.readEvery(m, 1)
	m.Mark(MarkRead)
	l.Finish()
}

// connect gives a connection that works.
func (l *tornClient) connect(m host.Machine) *db.Client {
	for l.conn == nil || l.conn.Broken() != nil {
		conn, err := db.Dial(m, scenario.WriterName, scenario.Port, l.s.Timeout)
		if err != nil {
			m.Sleep(5 * time.Millisecond)
			continue
		}
		l.conn = conn
	}
	return l.conn
}

// fill writes the table, a transaction for each group of keys.
func (l *tornClient) fill(m host.Machine) {
	for from := int64(0); from < l.s.Keys; from += l.s.Group {
		var keys []int64
		for k := from; k < min(from+l.s.Group, l.s.Keys); k++ {
			if k%demoHole != demoHole-1 {
				keys = append(keys, k)
			}
		}
		l.put(m, l.op(checkers.MultiPut, keys...), false)
	}
}

// order asks for a checkpoint and waits for it.
func (l *tornClient) order(m host.Machine) {
	for {
		conn, err := m.Dial(m.Lookup(scenario.WriterName), CheckpointPort)
		if err == nil {
			conn.Send([]byte("checkpoint"))
			_, err = conn.Recv(nil)
			conn.Close()
		}
		if err == nil {
			return
		}
		m.Sleep(5 * time.Millisecond)
	}
}

// demoChanged is the chance of a row to be changed, one in so many: about four
// rows a page.
const demoChanged = 14

// change changes some rows, in key order, a transaction each: it inserts where
// there is none, and otherwise updates or, one in three, deletes.
func (l *tornClient) change(m host.Machine) {
	r := m.Rand("demo.change", 0)
	for k := range l.s.Keys {
		if r.Chance(1, demoChanged) {
			l.put(m, l.op(checkers.Put, k), k%demoHole != demoHole-1 && r.Chance(1, 3))
		}
	}
}

// put does one write.
func (l *tornClient) put(m host.Machine, op checkers.Op, remove bool) {
	conn := l.connect(m)
	op.Values = make([]uint64, len(op.Keys))
	bytes := make([][]byte, len(op.Keys))
	for i := range op.Keys {
		if !remove {
			op.Values[i] = l.rec.NewValue()
			bytes[i] = l.fixedValue(op.Values[i])
		}
	}
	i := l.rec.Begin(op)
	var o db.Outcome
	if op.Kind == checkers.Put {
		o = conn.Put(op.Keys[0], bytes[0])
	} else {
		o = conn.MultiPut(op.Keys, bytes)
	}
	switch o.Status {
	case db.Committed:
		l.rec.End(i, checkers.Committed, o.Token)
	case db.Aborted:
		l.rec.End(i, checkers.Aborted, 0)
	default:
		l.rec.End(i, checkers.Unknown, 0)
		l.id = l.rec.NewClientID()
	}
}

// fixedValue is encodeValue at full length, so that all tuples have one size.
func (l *tornClient) fixedValue(v uint64) []byte {
	b := binary.LittleEndian.AppendUint64(nil, v)
	for i := len(b); i < l.s.Value; i++ {
		b = append(b, byte(v)+byte(i))
	}
	return b
}

// readEvery reads every n-th row, one by one: a row that cannot be read must
// not hide others.
func (l *tornClient) readEvery(m host.Machine, n int64) {
	for k := int64(0); k < l.s.Keys; {
		conn := l.connect(m)
		l.read(l.op(checkers.Get, k), conn, false)
		if conn.Broken() == nil {
			k += max(n, 1)
		}
	}
}
