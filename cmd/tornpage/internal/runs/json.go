package runs

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
	"tornpage/internal/pass"
)

// The JSON forms. Hashes are text, since 64 bits are above what JSON numbers
// keep; times are nanoseconds; wall_ns alone differs from run to run.

type verdictJSON struct {
	Check   string           `json:"check"`
	Result  string           `json:"result"`
	What    string           `json:"what,omitempty"`
	Details []string         `json:"details,omitempty"`
	Ops     []int64          `json:"ops,omitempty"`
	Judged  *checkers.Judged `json:"judged,omitempty"`
}

func jsonOfVerdict(v checkers.Verdict) verdictJSON {
	return verdictJSON{v.Check, v.Result.String(), v.What, v.Details, v.Ops, v.Evidence.Judged}
}

type outcomesJSON struct {
	All       uint64 `json:"all"`
	Committed uint64 `json:"committed"`
	Aborted   uint64 `json:"aborted"`
	Unknown   uint64 `json:"unknown"`
	Pending   uint64 `json:"pending"`
}

func outcomes(o run.Outcomes) outcomesJSON {
	return outcomesJSON{o.All(), o.Committed, o.Aborted, o.Unknown, o.Pending}
}

type RunJSON struct {
	Scenario    string             `json:"scenario"`
	Seed        uint64             `json:"seed"`
	Result      string             `json:"result"`
	Gaps        pass.Gaps          `json:"inconclusive,omitempty"`
	Answer      string             `json:"answer,omitempty"`
	Expected    string             `json:"expected,omitempty"`
	Diverged    *divergedJSON      `json:"diverged,omitempty"`
	Nearby      *nearbyJSON        `json:"nearby,omitempty"`
	Verdicts    []verdictJSON      `json:"verdicts"`
	Explanation []string           `json:"explanation,omitempty"`
	PlanFile    string             `json:"plan_file,omitempty"`
	Hash        string             `json:"hash"`
	Events      uint64             `json:"events"`
	VirtualNS   int64              `json:"virtual_ns"`
	WallNS      int64              `json:"wall_ns"`
	Steps       int                `json:"steps"`
	Unfired     []int              `json:"unfired_steps"`
	Operations  outcomesJSON       `json:"operations"`
	Porcupine   uint64             `json:"porcupine_ops,omitempty"`
	Struck      map[string]uint64  `json:"faults_struck"`
	Kills       uint64             `json:"kills"`
	PowerOffs   uint64             `json:"power_offs"`
	Torn        uint64             `json:"torn_pages"`
	Refusals    int                `json:"refusals"`
	Marks       map[string]uint64  `json:"marks"`
	Warnings    []string           `json:"warnings,omitempty"`
	Load        []loadJSON         `json:"load,omitempty"`
	Statements  []statementJSON    `json:"statements,omitempty"`
	Blocking    []blockingJSON     `json:"blocking,omitempty"`
	Performance map[string]float64 `json:"performance,omitempty"`
	// WALDiffers says why the WAL volume of a measured run is not PostgreSQL's.
	WALDiffers  []string           `json:"wal_differs,omitempty"`
	Interrupted bool               `json:"interrupted,omitempty"`
	Long        *longJSON          `json:"long,omitempty"`
	Rollbacks   checkers.Rollbacks `json:"rollbacks,omitempty"`

	Narrative  narrative.Statements `json:"narrative,omitempty"`
	Chart      *narrative.Chart     `json:"chart,omitempty"`
	FinalCrash finalCrashJSON       `json:"final_crash"`
}

// finalCrashJSON is the part of a run's totals that belongs to the crash with which every run ends.
type finalCrashJSON struct {
	Kills     uint64 `json:"kills"`
	PowerOffs uint64 `json:"power_offs"`
	Torn      uint64 `json:"torn_pages"`
	Exits     uint64 `json:"refusals"`
}

// nearbyJSON counts the schedules near a saved failure that now passes.
type nearbyJSON struct {
	Runs        int    `json:"runs"`
	Failed      int    `json:"failed"` // the recorded check
	FailedOther int    `json:"failed_other"`
	TooFew      bool   `json:"too_few,omitempty"` // to show that the bug is fixed
	PlanFile    string `json:"plan_file,omitempty"`
}

// divergedJSON is the first event that is not the one of a recorded run.
type divergedJSON struct {
	Event uint64 `json:"event"`
	Was   string `json:"was"`
	Is    string `json:"is"`
}

func jsonOf(m *run.Traced, wall time.Duration, file string) *RunJSON {
	j := &RunJSON{
		Scenario: m.Plan.Scenario, Seed: m.Plan.Seed, Result: m.Worst().Result.String(),
		Explanation: m.Explain(file), PlanFile: file,
		Hash: fmt.Sprintf("%016x", m.Hash), Events: m.Events, VirtualNS: int64(m.Virtual), WallNS: int64(wall),
		Steps: len(m.Plan.Steps), Unfired: []int{}, Operations: outcomes(run.OutcomesOf(m.History)), Porcupine: m.PorcupineOps,
		Struck: map[string]uint64{}, Kills: m.Kills, PowerOffs: m.PowerOffs, Torn: m.Torn, Refusals: len(m.Refusals),
		Marks: m.Marks, Warnings: append(stepWarnings(m), warnings(m)...), Interrupted: m.Interrupted, Rollbacks: bench.StatsOf(m.Stats).Rollbacks,
		Narrative: m.Statements(), Chart: m.Findings().Chart(), FinalCrash: finalCrashJSON(m.Final),
	}
	if point := measuredPoint(m.Result); point != nil {
		j.Performance, j.WALDiffers = point.Metrics, bench.StatsOf(m.Stats).Measurement.WALDiffers
	}
	for _, i := range m.Unfired {
		j.Unfired = append(j.Unfired, i+1)
	}
	for k, n := range m.Kinds {
		j.Struck[k.String()] = n
	}
	for _, v := range m.Checks() {
		j.Verdicts = append(j.Verdicts, jsonOfVerdict(v))
	}
	return j
}

type groupJSON struct {
	Check  string   `json:"check"`
	Result string   `json:"result"`
	Cause  string   `json:"cause"`
	Seeds  []uint64 `json:"seeds"`
	First  []string `json:"first_explained"`
	Plan   string   `json:"first_plan,omitempty"`
}

type HuntJSON struct {
	Scenario    string            `json:"scenario"`
	FirstSeed   uint64            `json:"first_seed"`
	Seeds       uint64            `json:"seeds"`
	Result      string            `json:"result"`
	Gaps        pass.Gaps         `json:"inconclusive,omitempty"`
	Hash        string            `json:"hash"`
	Events      uint64            `json:"events"`
	VirtualNS   int64             `json:"virtual_ns"`
	WallNS      int64             `json:"wall_ns"`
	Operations  outcomesJSON      `json:"operations"`
	CrashPoints uint64            `json:"crash_points"`
	Torn        uint64            `json:"torn_pages"`
	Struck      []string          `json:"faults_struck"`
	NeverStruck []string          `json:"faults_never_struck"`
	Marks       map[string]uint64 `json:"marks"`
	Missed      []string          `json:"marks_missed"`
	Failures    []groupJSON       `json:"failures"`
	Porcupine   uint64            `json:"porcupine_ops"`
	Overloaded  uint64            `json:"overloaded_seeds,omitempty"`
	Interrupted bool              `json:"interrupted,omitempty"`

	Drills       map[string]search.DrillTotal `json:"drills,omitempty"`
	Checks       map[string]search.CheckTotal `json:"checks,omitempty"`
	CountedSeeds uint64                       `json:"counted_seeds"` // that Checks covers
	Unexercised  []string                     `json:"checks_never_exercised"`

	Demands   []demandJSON     `json:"demands,omitempty"`
	Narrative []statementTotal `json:"narrative,omitempty"`
}

// demandJSON is the result of one demanded guarantee, with the number of seeds for each result.
type demandJSON struct {
	Guarantee string             `json:"guarantee"`
	Result    string             `json:"result"`
	Seeds     search.DemandTotal `json:"seeds"`
}

func totalsJSON(sc experiments.Scenario, f *runFlags, t *search.Totals, wall time.Duration, failures []failure) *HuntJSON {
	j := &HuntJSON{
		Scenario: sc.Name, FirstSeed: f.seed, Seeds: t.Seeds, Result: t.Worst().String(), Gaps: t.AllGaps(),
		Hash: fmt.Sprintf("%016x", t.Hash), Events: t.Events, VirtualNS: int64(t.Virtual), WallNS: int64(wall),
		Operations: outcomes(t.Outcomes), CrashPoints: t.Kills + t.PowerOffs, Torn: t.Torn,
		Struck: names(t.Struck), NeverStruck: names(t.NeverStruck()), Marks: t.Marks,
		Missed: append([]string{}, t.Missed...), Failures: []groupJSON{}, Porcupine: t.PorcupineOps, Drills: t.Drills,
		Overloaded: t.Overloaded, Checks: t.Checks, CountedSeeds: t.CountedSeeds, Unexercised: append([]string{}, t.Unexercised()...),
	}
	for _, name := range sortedKeys(t.Demands) {
		j.Demands = append(j.Demands, demandJSON{name, t.Demands[name].Result(), t.Demands[name]})
	}
	for _, x := range failures {
		j.Failures = append(j.Failures, groupJSON{x.Check, x.Result.String(), x.Cause, x.Seeds, x.lines, x.file})
		for _, g := range x.also {
			j.Failures = append(j.Failures, groupJSON{Check: g.Check, Result: g.Result.String(), Cause: g.Cause, Seeds: g.Seeds})
		}
	}
	return j
}

func names(kinds []faults.Kind) []string {
	all := []string{}
	for _, k := range kinds {
		all = append(all, k.String())
	}
	return all
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
