package recording

import (
	"cmp"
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
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// Limits that keep a recording within a browser tab's memory, and its user's patience.
const (
	maxEvents   = 5_000_000
	maxMessages = 100_000
	maxClients  = 64
	maxOps      = 50_000
	maxKeys     = 100_000
	maxSeconds  = 120 // of simulated time
)

// recorder fills a Recording during a run.
type recorder struct {
	*Recording
	env        *scenario.Env
	topology   *scenario.Topology
	wal        *walTracker
	finalEvent uint64          // the last one before the final crash; 0 until then
	inFlight   map[uint64]int  // index in Messages, by send event
	position   map[int64]int64 // WAL records up to an operation's LSN, by operation ID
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
	result, err := sc.Trace(p, run.Options{Pages: pages, MaxEvents: maxEvents, Transcript: &narrative.Transcript{SkipsContents: true, Emit: r.observeEvent}, System: bench.Instruments{Witness: &oracle.Witness{
		Built:  func(env *scenario.Env, t *scenario.Topology) error { return r.attach(p, env, t) },
		Logged: r.wal.append, Position: r.wal.observePosition, Applied: r.wal.observeReplica, Disks: r.wal,
		Faults: func(w faults.World) faults.World {
			r.addNodes(w.(faults.OnSim).World)
			return diskLossObserver{w, r.wal}
		},
	}}})
	if err != nil {
		return nil, err
	}
	if r.Nodes == nil {
		return nil, fmt.Errorf("the run did not start: %s", result.Worst().What)
	}
	if result.Why == sim.TooMany {
		return nil, fmt.Errorf("at most %s events can be shown, and the run has more; lower ops, or run it with tornpage replay", format.Count(maxEvents))
	}
	r.finish(result)

	if describe := sc.Design().Facts; describe != nil {
		if facts := describe(scenario.NewValues(p, nil)); len(facts) > 0 {
			out.About = strings.Replace(out.About, "; ", ": "+facts[0].Value+"; ", 1)
		}
	}
	return out, nil
}

func (r *recorder) attach(p faults.Plan, env *scenario.Env, t *scenario.Topology) error {
	if env.Mode != scenario.Checked {
		return errors.New("a plan with measure=on or soak=on keeps no history to show; run it with tornpage replay")
	}
	if err := checkLimits(env.Settings, p); err != nil {
		return err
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
		r.WorkloadEnd, r.finalEvent = env.World.Now(), env.World.Event()
		if workloadEnded != nil {
			workloadEnded()
		}
	}
	return nil
}

// checkLimits refuses a run that is too large before it starts. The limit on events would take long to reach.
func checkLimits(s *scenario.Settings, p faults.Plan) error {
	thinking := time.Duration(s.Ops/s.Clients) * s.Think / 4 // half of the operations have a pause, of half the think time
	length := max(run.LengthOf(p), s.Horizon, thinking)

	check := func(asked, most int, unit string) error {
		if asked <= most {
			return nil
		}
		return fmt.Errorf("at most %s %s can be shown, and the plan has %s; run it with tornpage replay", format.Count(most), unit, format.Count(asked))
	}
	return cmp.Or(check(s.Clients, maxClients, "clients"), check(s.Ops, maxOps, "operations"),
		check(int(s.Keys), maxKeys, "keys"), check(int(length.Seconds()), maxSeconds, "simulated seconds"))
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
		for _, d := range r.topology.Dependencies {
			if slices.Contains(d.Nodes, name) {
				n.Copies = d.Copies
			}
		}
		r.Nodes = append(r.Nodes, n)
	}
}

// observeEvent takes the events of the run's transcript, which arrive late.
func (r *recorder) observeEvent(e narrative.Event) {
	switch e.Kind {
	case trace.Mark:
		id := markID{e.Process, e.Name}
		r.marks[id] = append(r.marks[id], Sample{e.At, int64(e.Number)})
		if e.Name == "checkpoint.begun" {
			earlier, _ := slices.BinarySearch(r.wal.events, e.N)
			r.Checkpoints = append(r.Checkpoints, Sample{e.At, int64(earlier)})
		}
	case trace.Send:
		if (r.finalEvent == 0 || e.N <= r.finalEvent) && len(r.Messages) < maxMessages {
			r.inFlight[e.N] = len(r.Messages)
			from, to := slices.Index(r.Nodes, r.Node(e.Process)), slices.Index(r.Nodes, r.Node(e.Peer))
			r.Messages = append(r.Messages, Message{From: from, To: to, Bytes: e.Number, Sent: e.At, Arrived: Never})
		}
	case trace.Deliver:
		if i, ok := r.inFlight[e.Sent]; ok {
			r.Messages[i].Arrived = e.At
			delete(r.inFlight, e.Sent)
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
	for _, step := range record.Faults() {
		for _, action := range faults.OneWay(step.Action) {
			info, onSim := faults.Describe(action), faults.OnSim{World: r.env.World}
			fakesSyncs := slices.Contains(action.Kinds(), faults.KindLostSync) || slices.Contains(action.Kinds(), faults.KindLostWrite)
			r.Faults = append(r.Faults, Fault{
				Action: action.String(), From: step.From, To: step.To, FakesWALSyncs: fakesSyncs && r.wal.holdsWAL(info.Disk),
				Nodes: onSim.Under(faults.End(info.On)), Peers: onSim.Under(faults.End(info.Peer)),
			})
		}
	}
	for _, step := range record.Steps {
		if action := step.Action.String(); !step.IsFault() && action != "quiet" {
			r.Actions = append(r.Actions, Fault{Action: action, From: step.From, To: step.From})
		}
	}
	for _, auditor := range r.topology.Auxiliary {
		r.Node(auditor.Name).Log = nil // it stores WAL only for the final audit
	}

	for _, v := range slices.DeleteFunc(m.Checks(), checkers.Verdict.Vacuous) {
		r.Verdicts = append(r.Verdicts, Verdict{v.Check, v.Result.String(), story.Rule(experiments.Catalog().Empty().Harness(), v.Check), v.What, v.Details})
	}
	r.Porcupine, r.Statements, r.Chart = porcupineTimeline(m), m.Statements(), m.Findings().Chart()
	r.HasLostCommits = slices.ContainsFunc(r.Statements, func(s narrative.Statement) bool { return s.Kind == narrative.LostCommits })
	r.KeptAllCommits = m.Findings().KeptAllCommits()
	var missed []string
	for i, step := range m.Plan.Steps {
		hitNothing := len(step.Action.Kinds()) > 0 && i < len(m.Effects) && m.Effects[i].Hits == 0
		if hitNothing || slices.Contains(m.Unfired, i) {
			missed = append(missed, step.Action.String())
		}
	}
	if missed != nil {
		r.Notes = append(r.Notes, "Steps that had no effect: "+strings.Join(missed, "; "))
	}
	if n := len(r.Messages); n == maxMessages {
		r.Notes = append(r.Notes, fmt.Sprintf("Only the first %d messages, up to %v, are shown.", n, r.Messages[n-1].Sent))
	}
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
