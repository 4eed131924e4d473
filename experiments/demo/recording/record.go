package recording

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/story"
	"tornpage/experiments/replay/moment"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// Limits that keep a recording within a browser tab's memory.
const (
	maxEvents   = 5_000_000
	maxMessages = 100_000
	maxClients  = 64
)

var checkpointBegun = sim.MarkKey("checkpoint.begun")

// recorder fills a Recording during a run.
type recorder struct {
	*Recording
	env      *scenario.Env
	topology *scenario.Topology
	wal      *walTracker
	faults   moment.FaultLog
	inFlight map[uint64]int  // index in Messages, by send event
	position map[int64]int64 // WAL records up to an operation's LSN, by operation ID
}

// Record runs a plan. The error is about the plan; failed checks are in the recording.
func Record(sc experiments.Scenario, p faults.Plan) (*Recording, error) { return record(sc, p, nil) }

// RecordPages is Record, and also fills Recording.Pages.
func RecordPages(sc experiments.Scenario, p faults.Plan) (*Recording, error) {
	return record(sc, p, &pagehistory.History{})
}

func record(sc experiments.Scenario, p faults.Plan, pages *pagehistory.History) (*Recording, error) {
	out := &Recording{Pages: pages, Scenario: sc.Name, About: sc.About, Plan: faults.Print(p), WorkloadEnd: Never,
		Notes: sc.Warnings(p), marks: map[markID]Series{}}
	r := &recorder{Recording: out, wal: newWALTracker(out), inFlight: map[uint64]int{}, position: map[int64]int64{}}
	result, err := sc.Trace(p, run.Options{Pages: pages, MaxEvents: maxEvents, Trace: r.observeEvent, System: bench.Instruments{Witness: &oracle.Witness{
		Built: r.attach, Logged: r.wal.append, Position: r.wal.observePosition, Applied: r.wal.observeReplica, Disks: r.wal,
		Faults: func(w faults.World) faults.World { return r.faults.Watch(diskLossObserver{w, r.wal}) },
	}}})
	if err != nil {
		return nil, err
	}
	if r.Nodes == nil {
		return nil, fmt.Errorf("the run did not start: %s", result.Worst().What)
	}
	r.finish(result)
	return out, nil
}

func (r *recorder) attach(env *scenario.Env, t *scenario.Topology) error {
	if env.Mode != scenario.Checked {
		return errors.New("a plan with measure=on or soak=on keeps no history to show; run it with tornpage replay")
	}
	if n := env.Settings.Clients; n > maxClients {
		return fmt.Errorf("at most %d clients can be shown, and the plan has %d; run it with tornpage replay", maxClients, n)
	}
	r.env, r.topology, r.wal.env, r.wal.rule = env, t, env, t.WAL
	r.Encrypted = env.Hardware.Encrypted
	env.OnGauge = r.observeGauge
	onEnd, workloadEnded := env.Recorder.OnEnd, t.WorkloadEnded
	env.Recorder.OnEnd = func(op *checkers.Op) {
		r.position[op.ID] = r.wal.count(op.Token) // now, because LSNs are reused after a crash
		if onEnd != nil {
			onEnd(op)
		}
	}
	t.WorkloadEnded = func() {
		r.WorkloadEnd = env.World.Now()
		if workloadEnded != nil {
			workloadEnded()
		}
	}
	return nil
}

func (r *recorder) addNodes(w *sim.World) {
	servers := slices.Concat(r.topology.Nodes, r.topology.Auxiliary)
	for _, name := range w.Processes() {
		n := &Node{Name: name, Machine: w.MachineOf(name), Disks: w.Disks(w.MachineOf(name))}
		n.Client = !slices.ContainsFunc(servers, func(s scenario.Node) bool { return s.Name == name })
		n.Role = roleOf(r.Scenario, n)
		for _, zone := range w.Zones() {
			if slices.Contains(w.MachinesIn(zone), n.Machine) {
				n.Zone = zone
			}
		}
		r.Nodes = append(r.Nodes, n)
	}
}

func (r *recorder) observeEvent(w *sim.World, e *trace.Event) {
	if r.Nodes == nil {
		r.addNodes(w)
	}
	at, node := time.Duration(e.At), int(e.Who)-1
	switch e.Kind {
	case trace.PowerOff:
		r.wal.powerOff(w.Machines()[e.A])
	case trace.Mark:
		id := markID{r.Nodes[node].Name, e.Data}
		r.marks[id] = append(r.marks[id], Sample{at, int64(e.A)})
		if e.Data == checkpointBegun {
			r.Checkpoints = append(r.Checkpoints, Sample{at, int64(len(r.Records))})
		}
	case trace.Send:
		if r.WorkloadEnd == Never && len(r.Messages) < maxMessages {
			r.inFlight[e.N] = len(r.Messages)
			r.Messages = append(r.Messages, Message{From: node, To: int(e.A), Bytes: e.B, Sent: at, Arrived: Never})
		}
	case trace.Deliver:
		if i, ok := r.inFlight[w.SendEvent()]; ok {
			r.Messages[i].Arrived = at
			delete(r.inFlight, w.SendEvent())
		}
	}
}

func (r *recorder) observeGauge(node, name string, value int64) {
	i := slices.IndexFunc(r.Gauges, func(g *Gauge) bool { return g.Node == node && g.Name == name })
	if i < 0 {
		i, r.Gauges = len(r.Gauges), append(r.Gauges, &Gauge{Node: node, Name: name})
	}
	r.Gauges[i].Values = append(r.Gauges[i].Values, Sample{r.env.World.Now(), value})
}

func (r *recorder) finish(m *run.Traced) {
	r.Result, r.Hash, r.Events, r.End = m.Result, fmt.Sprintf("%016x", m.Hash), m.Events, m.Virtual
	r.WorkloadEnd, r.measured = min(r.WorkloadEnd, r.End), m

	record := m.Record()
	for _, b := range record.Boots {
		up := &r.Node(b.Process).Up
		up.set(b.Start.At, 1)
		if b.End.Event != 0 {
			up.set(b.End.At, 0)
		}
	}

	for i := range r.Messages {
		message := &r.Messages[i]
		message.Kind = kindOf(r.Nodes[message.From], r.Nodes[message.To], message.Sent)
	}
	r.Commits = r.Latencies(record.IsCommit)
	for _, op := range r.completed() {
		if record.IsCommit(op) {
			r.Acknowledged.set(op.End, max(r.position[op.ID], r.Acknowledged.At(op.End)))
			if n := r.position[op.ID]; n > 0 && r.Records[n-1].Acknowledged == 0 {
				r.Records[n-1].Acknowledged, r.Records[n-1].Op = op.End, op
			}
		}
	}
	for _, span := range r.faults.Spans(r.End) {
		r.Faults = append(r.Faults, r.describeFault(span))
	}
	for _, v := range slices.DeleteFunc(m.Checks(), checkers.Verdict.Vacuous) {
		r.Verdicts = append(r.Verdicts, Verdict{v.Check, v.Result.String(), story.Rule(experiments.Catalog().Empty().Harness(), v.Check), v.What, v.Details})
	}
	r.Porcupine, r.Statements, r.Chart = porcupineTimeline(m), m.Statements(), m.Findings().Chart()
	r.HasLostCommits = slices.ContainsFunc(r.Statements, func(s narrative.Statement) bool { return s.Kind == narrative.LostCommits })
	var unfired []string
	for _, i := range m.Unfired {
		unfired = append(unfired, m.Plan.Steps[i].Action.String())
	}
	if unfired != nil {
		r.Notes = append(r.Notes, "Steps that were never triggered: "+strings.Join(unfired, "; "))
	}
	if n := len(r.Messages); n == maxMessages {
		r.Notes = append(r.Notes, fmt.Sprintf("Only the first %d messages, up to %v, are shown.", n, r.Messages[n-1].Sent))
	}
}

func (r *recorder) describeFault(span moment.FaultSpan) Fault {
	f := Fault{Action: span.Action.String(), From: span.From, To: span.To}
	info, onSim := faults.Describe(span.Action), faults.OnSim{World: r.env.World}
	f.Nodes, f.Peers = onSim.Under(faults.End(info.On)), onSim.Under(faults.End(info.Peer))
	if info.Crashes { // it lasts until the node boots
		f.To = min(r.Node(f.Nodes[0]).Up.Next(f.From+1), r.End)
	}
	return f
}

// porcupineTimeline draws the first key that a failed check names, or else the busiest key.
func porcupineTimeline(m *run.Traced) string {
	history := m.History.Keyed()
	var suspects []int64
	for _, v := range m.Checks() {
		suspects = append(suspects, v.Ops...)
	}
	var key int64
	uses := map[int64]int{}
	for _, op := range history.Ops {
		if len(op.Keys) == 0 {
			continue
		}
		if len(suspects) > 0 && op.ID == suspects[0] {
			key = op.Keys[0]
			break
		}
		if uses[op.Keys[0]]++; uses[op.Keys[0]] > uses[key] {
			key = op.Keys[0]
		}
	}
	var html strings.Builder
	if err := new(checkers.Checker).Picture(&html, history, key); err != nil {
		return "" // no keys, or a malformed history, which has its own verdict
	}
	return html.String()
}
