package suite

import (
	"encoding/binary"
	"fmt"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/labs/kit"
	"tornpage/experiments/scenario"
)

// driver is the workload of all labs: transactions that read or write up to four
// keys, each on a different page.
type driver struct {
	env     *scenario.Env
	stopped bool // by a violation

	finished      int // clients that have run their last operation
	afterWorkload func(host.Machine)
}

func newDriver(env *scenario.Env) (scenario.Driver, error) {
	return &driver{env: env}, nil
}

func (*driver) Verdicts() []checkers.Verdict { return nil }

func (d *driver) keyCount() int64 { return min(d.env.Settings.Keys, kit.KeyCount) }

func (d *driver) Client(c *scenario.Client) func(host.Machine) {
	return func(m host.Machine) {
		s := session{m: m, env: d.env, id: d.env.Recorder.NewClientID()}
		var random host.Rand
		for !d.stopped && c.Next(m, &random) {
			if s.connect() {
				c.Count(s.execute(d.draw(c.Worker, &random)))
				d.afterOperation(m, c)
			}
		}
	}
}

// afterOperation calls afterWorkload after the run's last operation. It must precede
// the last call of Client.Next, which starts the final power cut.
func (d *driver) afterOperation(m host.Machine, c *scenario.Client) {
	if s := d.env.Settings; d.afterWorkload != nil && d.env.Quiet() && c.Done >= c.Ops && c.AfterQuiet >= s.After {
		if d.finished++; d.finished == s.Clients {
			d.afterWorkload(m)
		}
	}
}

func (d *driver) draw(worker int, random *host.Rand) checkers.Op {
	op := checkers.Op{Worker: worker, Kind: checkers.MultiGet}
	key := int64(random.N(uint64(d.keyCount())))
	for n := 1 + random.N(4); n > 0 && key >= 0; n-- {
		op.Keys = append(op.Keys, key)
		key -= keysPerPage
	}
	if random.Chance(uint64(d.env.Settings.Writes), 100) {
		op.Kind = checkers.MultiPut
		for range op.Keys {
			op.Values = append(op.Values, d.env.Recorder.NewValue())
		}
	}
	return op
}

// Audit reads every key.
func (d *driver) Audit(m host.Machine) {
	s := session{m: m, env: d.env, id: d.env.Recorder.NewClientID()}
	for key := int64(0); key < d.keyCount() && !d.stopped; {
		if s.connect() && s.execute(checkers.Op{Kind: checkers.Get, Keys: []int64{key}}) {
			key++
		}
	}
}

// session is a client's connection to the process "db". A request is the index of
// an operation in the history, and the reply holds the IDs of the values read.
type session struct {
	m    host.Machine
	env  *scenario.Env
	conn host.Conn
	id   int
}

func (s *session) connect() bool {
	if s.conn != nil {
		return true
	}
	conn, err := s.m.Dial(s.m.Lookup(scenario.WriterName), scenario.Port)
	if err != nil {
		s.m.Sleep(3 * time.Millisecond)
		return false
	}
	s.conn = conn
	return true
}

// execute runs and records an operation, and reports whether it was acknowledged.
func (s *session) execute(op checkers.Op) bool {
	op.Client, op.Host = s.id, scenario.WriterName
	recorder, conn, answered := s.env.Recorder, s.conn, false
	index := recorder.Begin(op)
	s.m.After(s.env.Settings.Timeout, func() {
		if !answered {
			conn.Close()
		}
	})
	conn.Send(binary.BigEndian.AppendUint32(nil, uint32(index)))
	reply, err := conn.Recv(nil)
	answered = true
	if err != nil {
		s.conn, s.id = nil, recorder.NewClientID()
		recorder.End(index, checkers.Unknown, 0)
		return false
	}
	for recorded := &recorder.History.Ops[index]; len(reply) > 0; reply = reply[8:] {
		recorded.Results = append(recorded.Results, binary.BigEndian.Uint64(reply))
	}
	recorder.End(index, checkers.Committed, 0)
	return true
}

// makeValue expands a value's ID with bytes that reveal damage. ID 0 is all zeros.
func makeValue(key int, id uint64) (v kit.Value) {
	if id != 0 {
		binary.BigEndian.PutUint64(v[:], id)
		random := host.NewRand(host.Mix(id*kit.KeyCount + uint64(key)))
		for i := 8; i < len(v); i += 8 {
			binary.BigEndian.PutUint64(v[i:], random.Uint64())
		}
	}
	return v
}

func valueID(key int, v kit.Value) (id uint64, intact bool) {
	id = binary.BigEndian.Uint64(v[:])
	return id, v == makeValue(key, id)
}

func describeValue(key int, v kit.Value) string {
	if id, intact := valueID(key, v); intact {
		return fmt.Sprintf("value %d", id)
	}
	return "bytes that no client wrote to it"
}
