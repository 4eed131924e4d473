// Package recording captures a simulated run as plain data, for demos and the playground.
//
// Record observes the simulator and the scenario's topology, so it works for any
// design and does not change the trace hash. A design adds figures of its own with
// scenario.Env.Gauge. Times are simulated, and nanoseconds in JSON.
//
// This package is not supported API and may change in any release.
package recording

import (
	"slices"
	"sort"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/experiments/harness/rerun"
	"tornpage/experiments/harness/run"
)

// Never is the time of something that did not happen. It is later than any run's
// end, and exact as a JavaScript number.
const Never time.Duration = 1 << 53

// Recording is one run.
type Recording struct {
	Scenario string `json:"scenario"`
	About    string `json:"about"`
	Plan     string `json:"plan"`
	Hash     string `json:"hash"`
	Events   uint64 `json:"events"`
	// WorkloadEnd is when the final power cut and the audit begin.
	WorkloadEnd time.Duration `json:"workloadEnd"`
	End         time.Duration `json:"end"`

	Encrypted bool      `json:"encrypted"` // the disks hold ciphertext
	Nodes     []*Node   `json:"nodes"`
	Messages  []Message `json:"messages"`
	Faults    []Fault   `json:"faults"`
	Actions   []Fault   `json:"actions"` // the plan's other steps, such as a switchover
	Gauges    []*Gauge  `json:"gauges"`
	// Commits holds the time and latency of each write acknowledged to a client.
	Commits Series `json:"commits"`

	// Records is the WAL. Durable and Acknowledged count records from its start.
	Records      []WALRecord `json:"records"`
	Durable      Series      `json:"durable"`      // as the writer reports it
	Acknowledged Series      `json:"acknowledged"` // to a client
	Checkpoints  Series      `json:"checkpoints"`  // the number of records before each checkpoint's redo point

	// Switches has the values of the settings that the playground offers as switches.
	Switches map[string]bool `json:"switches"`

	Story []Line `json:"story"` // empty until Tell is called

	// HasLostCommits is set if a recovery lost acknowledged commits. Some settings allow that, so no check need fail.
	HasLostCommits bool `json:"hasLostCommits"`
	// KeptAllCommits is set if the checks have shown that no acknowledged commit was lost.
	KeptAllCommits bool `json:"keptAllCommits"`

	Verdicts []Verdict `json:"verdicts"` // worst first; without the checks that had nothing to check
	// Porcupine is the HTML of porcupine's timeline for one group of keys, if the workload has keys.
	Porcupine string           `json:"porcupine"`
	Chart     *narrative.Chart `json:"chart"` // as "tornpage run" draws it; nil if no client worked
	Notes     []string         `json:"notes"` // warnings about the plan, and what was left out

	Result *run.Result          `json:"-"`
	Pages  *pagehistory.History `json:"-"` // nil unless RecordPages made the recording
	Opened Series               `json:"-"` // when a writer had recovered, and its index in Nodes
	// Statements says what happened, as "tornpage run" does.
	Statements narrative.Statements `json:"-"`
	measured   *run.Traced
	reruns     *rerun.Reruns // those that found the causes, or nil
	marks      map[markID]Series
}

// Node is a server or a client.
type Node struct {
	Name    string   `json:"name"`
	Role    string   `json:"role"` // such as "safekeeper"
	Zone    string   `json:"zone"`
	Machine string   `json:"machine"`
	Disks   []string `json:"disks"`
	Client  bool     `json:"client"`
	Copies  int      `json:"-"`      // how many nodes of its kind store each record; 0 if the design does not say
	Up      Series   `json:"up"`     // 1 while the process runs, otherwise 0
	Writer  Series   `json:"writer"` // 1 from its recovery as the writer until another node takes over
	// Log lists the WAL records that reached this node's disks, in the order they were synced.
	Log     []Copy `json:"log"`
	Applied Series `json:"applied"` // on a replica, the number of records applied
}

// Copy is a WAL record on one node's disk.
type Copy struct {
	Record int           `json:"record"` // index in Recording.Records
	Synced time.Duration `json:"synced"`
	Lost   time.Duration `json:"lost"` // when the disk was replaced, or Never
}

// WALRecord is a record that a writer appended.
type WALRecord struct {
	LSN       string        `json:"lsn"` // of its end
	Appended  time.Duration `json:"at"`
	Discarded time.Duration `json:"discarded"` // when recovery ended the log before it, or Never

	Image        bool          `json:"image,omitempty"` // it has a full-page image
	Commit       bool          `json:"commit,omitempty"`
	Acknowledged time.Duration `json:"acknowledged,omitempty"` // when a client learned of the commit, or 0
	crashes      int           // of the world before it was appended
	bytes        int
	XID          uint32       `json:"-"`
	Op           *checkers.Op `json:"-"` // that was acknowledged
	Required     int          `json:"-"` // how many nodes must sync a commit; 0 if the design does not say
}

// Message is a datagram or a message on a connection.
type Message struct {
	From    int           `json:"from"` // index in Recording.Nodes
	To      int           `json:"to"`
	Bytes   uint64        `json:"bytes"`
	Sent    time.Duration `json:"at"`
	Arrived time.Duration `json:"arrived"` // or Never
	Kind    MessageKind   `json:"kind"`
}

// Fault is an action of the plan while it was in effect.
type Fault struct {
	Action string        `json:"action"` // as a plan writes it
	From   time.Duration `json:"at"`
	To     time.Duration `json:"until"`
	// Nodes are the affected nodes. A network fault affects what they send to Peers.
	Nodes []string `json:"nodes"`
	Peers []string `json:"peers"`

	FakesWALSyncs bool `json:"-"` // a disk with WAL reports success for what it has not stored
}

// Gauge is a figure that the design reported.
type Gauge struct {
	Node   string `json:"node"` // empty for the whole cluster
	Name   string `json:"name"`
	Values Series `json:"values"`
}

// Verdict is the result of one checker.
type Verdict struct {
	Check   string   `json:"check"`
	Result  string   `json:"result"`
	Rule    string   `json:"rule"`
	What    string   `json:"what"`
	Details []string `json:"details"`
}

type markID struct{ node, mark string }

// Node returns the named node, or nil.
func (r *Recording) Node(name string) *Node {
	if i := slices.IndexFunc(r.Nodes, func(n *Node) bool { return n.Name == name }); i >= 0 {
		return r.Nodes[i]
	}
	return nil
}

// Marks returns a sample for each time that a node reached a mark.
func (r *Recording) Marks(node, mark string) Series { return r.marks[markID{node, mark}] }

// Gauge returns the values of a gauge.
func (r *Recording) Gauge(node, name string) Series {
	for _, g := range r.Gauges {
		if g.Node == node && g.Name == name {
			return g.Values
		}
	}
	return nil
}

// Latencies returns the end time and latency of each successful client operation that match accepts.
func (r *Recording) Latencies(match func(*checkers.Op) bool) (s Series) {
	for _, op := range r.completed() {
		if match(op) {
			s = append(s, Sample{op.End, int64(op.End - op.Start)})
		}
	}
	return s
}

// completed returns the workload's successful operations in the order they returned.
func (r *Recording) completed() (ops []*checkers.Op) {
	for i := range r.Result.History.Ops {
		if op := &r.Result.History.Ops[i]; op.Outcome == checkers.Committed && op.End <= r.WorkloadEnd {
			ops = append(ops, op)
		}
	}
	sort.SliceStable(ops, func(i, j int) bool { return ops[i].Return < ops[j].Return })
	return ops
}

// Stored reports, for each WAL record, whether a node has synced it by a time.
func (r *Recording) Stored(node string, at time.Duration) []bool {
	stored := make([]bool, len(r.Records))
	for _, c := range r.Node(node).Log {
		if c.Synced <= at && at < c.Lost {
			stored[c.Record] = true
		}
	}
	return stored
}
