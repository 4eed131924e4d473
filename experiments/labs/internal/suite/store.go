package suite

import (
	"encoding/binary"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/labs/kit"
	"tornpage/experiments/scenario"
	"tornpage/sim"
)

// checkpointEvery is the number of commits between the starts of two checkpoints.
const checkpointEvery = 10

// requestTimeout is far longer than any fault of a lab lasts.
const requestTimeout = 2 * time.Second

type checkpointer interface{ Checkpoint() error }

// singleNode returns the topology of a lab whose solution is a kit.Store or a kit.Log.
func singleNode(disks ...sim.Disk) func(*labRun) scenario.Topology {
	return func(r *labRun) scenario.Topology {
		records := issuedRecords{}
		boot := func(m *machine) {
			store, err := openStore(m, records)
			m.exitOnError("recovery", err)
			serve(m, store)
		}
		return scenario.Topology{Nodes: []scenario.Node{r.node(scenario.WriterName, writerZone, boot, disks...)}}
	}
}

// openStore calls the entry point that the solution has.
func openStore(m *machine, records issuedRecords) (kit.Store, error) {
	switch solution := m.run.solution; {
	case solution.OpenLog != nil:
		return openLogStore(m, records)
	case solution.OpenPaged != nil:
		return solution.OpenPaged(m, pageChecker{m})
	default:
		return solution.Open(m)
	}
}

// server executes the clients' operations on a store.
type server struct {
	m         *machine
	store     kit.Store
	commits   int // since the last checkpoint started
	committed *host.Cond
}

func serve(m *machine, store kit.Store) {
	s := &server{m: m, store: store, committed: m.NewCond(host.WaitCheckpoint)}
	m.sinceCheckpoint = 0
	if m.Boot() == 1 {
		m.run.cost = m.run.total
	}
	m.run.env.Recorder.Boot(checkers.Boot{Host: m.Name(), Boot: m.Boot()})
	m.Machine.Listen(scenario.Port, func(conn host.Conn) {
		m.Go("session", func() { s.runSession(conn) })
	})
	if c, ok := store.(checkpointer); ok {
		m.Go("checkpointer", func() { s.runCheckpoints(c) })
	}
}

func (s *server) runSession(conn host.Conn) {
	for {
		request, err := conn.Recv(nil)
		if err != nil {
			return
		}
		op := s.m.run.env.Recorder.History.Ops[binary.BigEndian.Uint32(request)]
		answered := false
		s.m.After(requestTimeout, func() {
			if !answered {
				s.m.fail("service", "%v of keys %v (op %d) has not returned after %v", op.Kind, op.Keys, op.ID, requestTimeout)
			}
		})
		if op.Writes() {
			s.commit(op)
			conn.Send(nil)
		} else {
			conn.Send(s.read(op))
		}
		answered = true
	}
}

func (s *server) commit(op checkers.Op) {
	var writes []kit.Write
	for i, key := range op.Keys {
		writes = append(writes, kit.Write{Key: int(key), Value: makeValue(int(key), op.Values[i])})
	}
	start := s.m.Now()
	s.m.exitOnError("commit", s.store.Commit(writes))
	s.m.Logf("acknowledged commit of keys %v, values %v", op.Keys, op.Values)
	c, elapsed := s.m.run.cost, s.m.Now()-start
	c.commits++
	c.commitTime += elapsed
	c.longestCommit = max(c.longestCommit, elapsed)
	s.commits++
	s.committed.Signal()
}

func (s *server) read(op checkers.Op) (reply []byte) {
	var keys []int
	for _, key := range op.Keys {
		keys = append(keys, int(key))
	}
	values, err := s.store.Read(keys)
	s.m.exitOnError("read", err)
	for i, key := range keys {
		id, intact := valueID(key, values[i])
		if !intact {
			s.m.fail("contents", "on boot %d, key %d holds %s", s.m.Boot(), key, describeValue(key, values[i]))
		}
		reply = binary.BigEndian.AppendUint64(reply, id)
	}
	return reply
}

func (s *server) runCheckpoints(store checkpointer) {
	for {
		for s.commits < checkpointEvery {
			s.committed.Wait()
		}
		s.commits = 0
		s.m.sinceCheckpoint = 0
		s.m.Logf("checkpoint starting")
		s.m.exitOnError("checkpoint", store.Checkpoint())
		s.m.Logf("checkpoint complete")
	}
}
