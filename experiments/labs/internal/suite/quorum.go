package suite

import (
	"bytes"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/labs/kit"
	"tornpage/experiments/scenario"
)

const (
	writeQuorum   = 4
	gossipTimeout = 2 * time.Second
	// Once all nodes have all records, they may send records for idleGrace longer.
	// The tests then watch the network for idleWindow.
	idleGrace, idleWindow = time.Second, 300 * time.Millisecond
	// trafficTail is how long a run goes on after the final restart, so that traffic
	// which follows the restart is counted.
	trafficTail = 100 * time.Millisecond
)

func readUnreachable(v *scenario.Values) string {
	return v.Config("lab.unreachable", "zone that the writer's datagrams never reach").Choice("none", "none", "a", "b", "c")
}

func readOutage(v *scenario.Values) time.Duration {
	return v.Config("lab.outage", "if not 0, nodes must converge without a restart, and one node of the unreachable zone "+
		"receives nothing until this long after the writer stops").Duration(0, 0, 10*time.Second)
}

var (
	zones        = []string{"a", "b", "c"}
	storageNodes = []string{"s0", "s1", "s2", "s3", "s4", "s5"}
)

func zoneOf(process string) string {
	if i := slices.Index(storageNodes, process); i >= 0 {
		return zones[i/2]
	}
	return writerZone
}

// quorumChecker is the store on top of a solution's kit.Writer. It knows which
// nodes have synced each record, and checks every acknowledgement against that.
type quorumChecker struct {
	m      *machine
	writer kit.Writer
	log    []replicatedRecord // log[i] has LSN i+1
	acked  int                // length of the acknowledged prefix
	values [kit.KeyCount]kit.Value

	unreachable   string // zone that the writer cannot reach
	cutOff        string // node that receives nothing
	writerStopped bool
	idle          bool // no node may send a record
}

type replicatedRecord struct {
	writes   []kit.Write
	syncedOn []string
}

func quorumCluster(r *labRun) scenario.Topology {
	q := &quorumChecker{unreachable: readUnreachable(r.env.Values)}
	r.deliver = q.deliver
	if outage := readOutage(r.env.Values); outage > 0 {
		if zone := slices.Index(zones, q.unreachable); zone >= 0 {
			q.cutOff = storageNodes[2*zone+int(r.env.Plan.Seed%2)]
		}
		r.afterWorkload = func(m host.Machine) { q.convergeWithoutRestart(r, m, outage) }
	}
	nodes := []scenario.Node{r.node(scenario.WriterName, writerZone, func(m *machine) {
		if m.Boot() == 1 { // after the final power cut, the nodes have only each other
			q.m, q.writer = m, r.solution.NewWriter(m)
		}
		serve(m, q)
	})}
	for _, name := range storageNodes {
		nodes = append(nodes, r.node(name, zoneOf(name), func(m *machine) { r.solution.RunNode(m, openSegment(m, q)) }, walDisk))
	}
	return scenario.Topology{Nodes: nodes, Audit: func(m host.Machine) {
		q.awaitGossip(r, m, "the final restart")
		m.Sleep(trafficTail)
	}}
}

func (q *quorumChecker) deliver(from *machine, to string, datagram []byte) bool {
	if from.Name() == scenario.WriterName {
		return !q.writerStopped && zoneOf(to) != q.unreachable
	}
	if q.idle && len(datagram) > kit.ValueSize {
		for i, record := range q.log {
			if bytes.Contains(datagram, record.writes[0].Value[:]) {
				from.fail("gossip", "%s sent LSN %d to %s more than %v after every node had every record", from.Name(), i+1, to, idleGrace)
			}
		}
	}
	return to != q.cutOff
}

// convergeWithoutRestart verifies that nodes find out what their peers lack. Sending
// records blindly for a while misses the node that is cut off, and sending them
// forever fails the check of the idle network.
func (q *quorumChecker) convergeWithoutRestart(r *labRun, m host.Machine, outage time.Duration) {
	q.writerStopped = true
	m.Logf("the writer stops")
	m.Sleep(outage)
	q.cutOff = ""
	m.Logf("all nodes can reach each other")
	q.awaitGossip(r, m, "all nodes could reach each other again")
	m.Sleep(idleGrace)
	q.idle = true
	m.Sleep(idleWindow)
	q.idle = false
}

func (q *quorumChecker) Commit(writes []kit.Write) error {
	q.log = append(q.log, replicatedRecord{writes: writes})
	lsn := len(q.log)
	q.writer.Replicate(kit.LSN(lsn), kit.EncodeWrites(writes))
	for ; q.acked < lsn; q.acked++ {
		record := q.log[q.acked]
		if len(record.syncedOn) < writeQuorum {
			q.m.fail("durable", "Replicate(%d) returned while LSN %d was synced on only %d of 6 nodes %v",
				lsn, q.acked+1, len(record.syncedOn), record.syncedOn)
		}
		for _, w := range record.writes {
			q.values[w.Key] = w.Value
		}
	}
	return nil
}

func (q *quorumChecker) Read(keys []int) (values []kit.Value, err error) {
	for _, key := range keys {
		values = append(values, q.values[key])
	}
	return values, nil
}

// awaitGossip waits until every node has synced every acknowledged record.
func (q *quorumChecker) awaitGossip(r *labRun, m host.Machine, since string) {
	deadline := m.Now() + gossipTimeout
	for i := range q.acked {
		for len(q.log[i].syncedOn) < len(storageNodes) && r.violation == nil {
			if m.Now() > deadline {
				r.fail(m, "consistency", "%v after %s, LSN %d of %d is still synced only on %v",
					gossipTimeout, since, i+1, q.acked, q.log[i].syncedOn)
			}
			m.Sleep(10 * time.Millisecond)
		}
	}
}

// segment implements kit.Segment. The checker remembers what is durable; the file
// exists so that a sync takes time and can be interrupted.
type segment struct {
	m       *machine
	checker *quorumChecker
	file    host.File
	present map[kit.LSN]bool
	added   []kit.LSN // during this boot, in the order of Put
	synced  int       // length of the durable prefix of added
}

func openSegment(m *machine, checker *quorumChecker) *segment {
	file, err := m.Disk("wal").Open("segment", host.ClassWAL, true)
	m.exitOnError("opening the segment", err)
	m.exitOnError("syncing the directory", m.Disk("wal").SyncDir())
	s := &segment{m: m, checker: checker, file: file, present: map[kit.LSN]bool{}}
	for i, record := range checker.log {
		s.present[kit.LSN(i+1)] = slices.Contains(record.syncedOn, m.Name())
	}
	return s
}

func (s *segment) Put(lsn kit.LSN, record []byte) {
	log := s.checker.log
	if lsn == 0 || lsn > kit.LSN(len(log)) || !bytes.Equal(record, kit.EncodeWrites(log[lsn-1].writes)) {
		s.m.fail("contents", "%s stored bytes at LSN %d that are not the writer's record", s.m.Name(), lsn)
	}
	if !s.present[lsn] {
		s.present[lsn] = true
		s.added = append(s.added, lsn)
	}
}

func (s *segment) Sync() {
	end := len(s.added)
	if end == s.synced {
		return
	}
	_, err := s.file.WriteAt([]byte{1}, 0)
	s.m.exitOnError("writing the segment", err)
	s.m.exitOnError("syncing the segment", s.file.Sync())
	for ; s.synced < end; s.synced++ {
		lsn := s.added[s.synced]
		record := &s.checker.log[lsn-1]
		record.syncedOn = append(record.syncedOn, s.m.Name())
		s.m.Logf("synced LSN %d", lsn)
	}
}

func (s *segment) Get(lsn kit.LSN) ([]byte, bool) {
	if !s.present[lsn] {
		return nil, false
	}
	return kit.EncodeWrites(s.checker.log[lsn-1].writes), true
}
