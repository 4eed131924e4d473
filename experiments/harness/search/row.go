package search

import (
	"fmt"
	"strconv"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/pass"
)

// Row is one seed of a hunt in numbers, without its history.
type Row struct {
	Scenario  string
	Seed      uint64
	Verdict   checkers.Verdict // the worst
	Hash      uint64
	Events    uint64
	Virtual   time.Duration
	Steps     int // of the plan
	Unfired   int // of them
	Outcomes  run.Outcomes
	Kills     uint64
	PowerOffs uint64
	Torn      uint64
	Refusals  int
	Engine    [5]uint64 // as engineColumns
	Struck    []uint64  // by kind of fault
	// Plan is the text of a failing run's plan, if it is not the seed's own.
	Plan string
	// PorcupineOps is how many operations porcupine found linearizable.
	PorcupineOps uint64
	// Overloaded reports that a client missed its time limit only because it queued behind others.
	Overloaded     bool
	HasRefusedTear bool // as in run.Result
	// Demands has the result of each demanded guarantee, by name, as the total of this one seed.
	Demands map[string]DemandTotal
	// Statements is nil without Hunt.KeepStatements.
	Statements narrative.Statements

	plan     faults.Plan
	planned  kindSet
	group    run.Breach // of a failed run
	marks    map[string]uint64
	checks   map[string]CheckTotal
	drills   map[string]DrillTotal
	evidence pass.Evidence
}

// Ran returns the plan whose result the row of a hunt has. That is not always the one that the strategy drew.
func (r *Row) Ran() faults.Plan { return r.plan }

// RowOf keeps of a run what a hunt adds up.
func RowOf(m *run.Traced) *Row {
	r := &Row{
		Scenario: m.Plan.Scenario, Seed: m.Plan.Seed, Verdict: m.Worst(), Hash: m.Hash, Events: m.Events,
		Virtual: m.Virtual, Steps: len(m.Plan.Steps), Unfired: len(m.Unfired), Outcomes: run.OutcomesOf(m.History),
		Kills: m.Kills, PowerOffs: m.PowerOffs, Torn: m.Torn, Refusals: len(m.Refusals), HasRefusedTear: m.HasRefusedTear,
		Struck: make([]uint64, len(faults.Kinds())), marks: m.Marks, Overloaded: m.Overloaded, checks: checkTotalsOf(m),
	}
	if !r.Verdict.Green() {
		r.group = m.Group()
	}
	if m.Stats != nil {
		r.Engine = m.Stats.Counters()
	}
	for k, n := range m.Kinds {
		r.Struck[k] = n
		r.planned |= 1 << k
	}
	return r
}

// engineColumns are counters of the writer, over all its boots.
var engineColumns = [...]string{"transactions", "records", "record_bytes", "images", "checkpoints"}

// Columns are the names of a CSV file's columns: one row a seed, one value a
// cell, times in nanoseconds, no wall time. New columns go to the end of their
// group; struck_ columns follow the kinds of fault.
func Columns() []string {
	cols := []string{
		"scenario", "seed", "result", "check", "hash", "events", "virtual_ns", "steps", "unfired",
		"ops", "committed", "aborted", "unknown", "pending", "kills", "power_offs", "torn_pages", "refusals",
	}
	cols = append(cols, engineColumns[:]...)
	for _, k := range faults.Kinds() {
		cols = append(cols, "struck_"+k.String())
	}
	return cols
}

// Cells are the row's values in the order of Columns.
func (r *Row) Cells() []string {
	check := r.Verdict.Check
	if r.Verdict.Green() {
		check = ""
	}
	n := func(v uint64) string { return strconv.FormatUint(v, 10) }
	cells := []string{
		r.Scenario, n(r.Seed), r.Verdict.Result.String(), check, fmt.Sprintf("%016x", r.Hash), n(r.Events),
		strconv.FormatInt(int64(r.Virtual), 10), strconv.Itoa(r.Steps), strconv.Itoa(r.Unfired),
		n(r.Outcomes.All()), n(r.Outcomes.Committed), n(r.Outcomes.Aborted), n(r.Outcomes.Unknown), n(r.Outcomes.Pending),
		n(r.Kills), n(r.PowerOffs), n(r.Torn), strconv.Itoa(r.Refusals),
	}
	for _, v := range r.Engine {
		cells = append(cells, n(v))
	}
	for _, v := range r.Struck {
		cells = append(cells, n(v))
	}
	return cells
}

func addOutcomes(o *run.Outcomes, p run.Outcomes) {
	o.Committed += p.Committed
	o.Aborted += p.Aborted
	o.Unknown += p.Unknown
	o.Pending += p.Pending
}

// RunPlan returns the plan that the seed's result comes from.
func (r *Row) RunPlan() faults.Plan { return r.plan }
