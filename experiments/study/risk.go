package study

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/stats"
	"tornpage/faults"
)

// Outcome is how a power cut ended.
type Outcome string

// The outcomes.
const (
	Intact   Outcome = "intact"           // no page was torn, and all data was correct
	Repaired Outcome = "repaired"         // pages or blocks were torn, and all data was correct after recovery
	Refused  Outcome = "refused"          // the database did not start, or answered reads with errors
	Corrupt  Outcome = "silently_corrupt" // the database served wrong data, or lost a commit, without an error
	// RuleBroken means that a check of the storage's own rules failed, such as a missing
	// page image or a torn page that reached the writer, but clients saw only correct data.
	RuleBroken Outcome = "rule_broken"
	// RolledBack occurs only with scenario.EpochCommits or asynchronous commits.
	RolledBack Outcome = "rolled_back" // the newest acknowledged commits were lost, as the design allows
	Unfinished Outcome = "unfinished"  // the run ended before its checks could decide, and none had failed
)

var outcomes = []Outcome{Intact, Repaired, Refused, Corrupt}

// outcomes leaves out RuleBroken, RolledBack and Unfinished unless a trial ended that way.
func (r *Result) outcomes() []Outcome {
	all := slices.Clip(outcomes)
	for _, o := range []Outcome{RuleBroken, RolledBack, Unfinished} {
		if slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.Risk != nil && a.Risk.Outcomes[o].Count > 0 }) {
			all = append(all, o)
		}
	}
	return all
}

func (o Outcome) label() string { return strings.ReplaceAll(string(o), "_", " ") }

// Trial is one run that ended with a power cut, recovery and an audit.
type Trial struct {
	Seed      uint64  `json:"seed"`
	Plan      string  `json:"plan"` // replays the run
	Hash      string  `json:"hash"` // of the run's trace
	Outcome   Outcome `json:"outcome"`
	TornPages int     `json:"torn_pages"`        // as "tornpage run" counts them
	Tears     int     `json:"tears,omitempty"`   // of pages or blocks, in the files that test the design's protection
	Problem   string  `json:"problem,omitempty"` // the check that failed
	Server    string  `json:"server,omitempty"`  // the one that refused to start

	// Killed says that the trial also killed a server during a page write. TornByKill says
	// that this tore the page, and that the other fields describe that run.
	Killed     bool `json:"killed,omitempty"`
	TornByKill bool `json:"torn_by_kill,omitempty"`

	// UnprotectedWrites counts the page writes that redo could not have repaired if they had torn. It is nil if nothing counted them.
	// In a measured run of an image policy, they are those of the server that the policy saw.
	UnprotectedWrites *int `json:"unprotected_page_writes,omitempty"`
	// A measured run with such writes is repeated with crashes within them. UnprotectedTears counts
	// the torn pages that the design survived, and Damage is the repetition that it did not.
	UnprotectedTears int    `json:"unprotected_pages_torn,omitempty"`
	Damage           *Trial `json:"damage_after_tear,omitempty"`

	// HuntedSeeds is set if the trial stands for a hunt whose seeds have all passed.
	HuntedSeeds int `json:"hunted_seeds,omitempty"`
}

func (t Trial) unexplained() bool  { return t.Problem != "" && !t.tore() }
func (t Trial) isUnfinished() bool { return t.Outcome == Unfinished }
func (t Trial) tore() bool         { return t.TornPages > 0 || t.Tears > 0 }

// Risk counts the outcomes of an arm's crash trials.
//
// A trial is a fully checked run with the arm's settings at the small sizes of a
// hunt, where pages are written all the time. After a random number of operations
// every server loses power. If that tears no page, the trial is repeated with a power
// cut just before a sync of pages. If the data survives, it is repeated with a kill during a page
// write, and the worse outcome counts. The counts therefore compare protections under stress;
// they are not failure rates of a production system.
type Risk struct {
	PowerCuts int               `json:"power_cuts"`      // one for each trial
	Kills     int               `json:"kills,omitempty"` // the trials that also had a kill
	Outcomes  map[Outcome]Share `json:"outcomes"`
	Failures  []Trial           `json:"failures"` // the trials in which a check failed or could not decide
	// Tested is false if no trial tore a page or did any harm. The trials then say
	// nothing about the protection against torn pages.
	Tested bool `json:"tested"`
}

// Share is how often an outcome occurred, with the 95% interval of its probability.
type Share struct {
	Count int     `json:"count"`
	Low   float64 `json:"low"`
	High  float64 `json:"high"`
}

// String prints the count with its interval; for a count of 0 that is an upper bound.
func (s Share) String() string {
	if s.Count == 0 {
		return fmt.Sprintf("0 (at most %s%%)", FormatNumber(100*s.High))
	}
	return fmt.Sprintf("%d (%s-%s%%)", s.Count, FormatNumber(100*s.Low), FormatNumber(100*s.High))
}

func newRisk(trials []Trial) *Risk {
	if len(trials) == 0 {
		return nil
	}
	slices.SortFunc(trials, func(a, b Trial) int { return cmp.Compare(a.Seed, b.Seed) })
	r := &Risk{PowerCuts: len(trials), Outcomes: map[Outcome]Share{}, Failures: []Trial{}}
	counts := map[Outcome]int{}
	for _, t := range trials {
		if counts[t.Outcome]++; t.Problem != "" || t.isUnfinished() {
			r.Failures = append(r.Failures, t)
		}
		if t.Killed {
			r.Kills++
		}
	}
	r.Tested = counts[Intact] < len(trials)
	for _, o := range slices.AppendSeq(slices.Clip(outcomes), maps.Keys(counts)) {
		low, high := stats.Proportion(counts[o], len(trials))
		r.Outcomes[o] = Share{counts[o], low, high}
	}
	return r
}

// safeguards are the settings that protect data, with the values that do so fully.
var safeguards = Settings("fpw=on fpw.toggle=0s checksums=on zero-damaged=off trust-cache=off sync-retry=off standby.sync=on quorum.scheme=4/6")

// weakensSafeguard reports whether a server has a setting that protects its data less than it could.
func weakensSafeguard(s describe.Server) bool {
	return s.Value("ndb.replicas") == "1" || slices.ContainsFunc(safeguards, func(full faults.KV) bool {
		return s.Given.Sets(full.Key) && !describe.SameValue(s.Value(full.Key), full.Value)
	})
}

// chooseCrashes returns the number of crash trials per arm.
func (s Study) chooseCrashes(servers []describe.Server) int {
	prototype := slices.ContainsFunc(servers, func(s describe.Server) bool { return isOutside(s.Plan) })
	if s.Crashes == 0 && prototype || s.Crashes == AutoCrashes && (prototype || slices.ContainsFunc(servers, weakensSafeguard)) {
		return DefaultCrashes
	}
	return max(s.Crashes, 0)
}

// A crash trial has a random number of operations between these.
const fewestOps, mostOps = 40, 200

// trialPlan returns a crash trial. It has no fault steps: the power cut is the one
// with which every run ends, directly after the last operation.
func (a *Arm) trialPlan(seed uint64) faults.Plan {
	r := host.NewRand(host.RandKey(seed, "study", 0, "power cut", 0))
	p := faults.Plan{Scenario: a.run.Plan.Scenario, Seed: seed, Config: slices.Clone(a.server.Given.Plan.Config),
		Params: Settings(fmt.Sprintf("horizon=0s ops=%d", fewestOps+r.N(mostOps-fewestOps)))}
	for _, kv := range a.server.Given.Plan.Params {
		// Of the workload's settings a trial keeps the choices, but not the sizes.
		if !isQuantity(kv.Value) && kv.Key != "measure" && a.run.Setting(kv.Key).AppliesIn(scenario.Checked) {
			p.Params = append(p.Params, kv)
		}
	}
	// A trial keeps the frequent checkpoints of a hunt. Before its first one, WAL
	// replay rebuilds every page from nothing, and any design would look safe.
	p.Config = slices.DeleteFunc(p.Config, func(kv faults.KV) bool {
		return kv.Key == "checkpoint.time" || kv.Key == "checkpoint.bytes" || kv.Key == "checkpoint.records"
	})
	// It also keeps a hunt's hardware, whose speed suits the timeouts, and its small buffer
	// pool. A production pool would never evict a page, and may not fit in memory.
	const largestPool = 1024
	speedKeys := []string{"cost.cpu", "cost.disk", "cost.net", "disk.iops", "disk.mbps", "disk.standby.read", "disk.sync", "disk.sync-tail"}
	pool := faults.NewValues("", p.Config).Int("pool.pages", 0, 0, math.MaxInt64)
	p.Config = slices.DeleteFunc(p.Config, func(kv faults.KV) bool {
		return kv.Key == "pool.pages" && pool > largestPool || slices.Contains(speedKeys, kv.Key) || !a.run.Setting(kv.Key).AppliesIn(scenario.Checked)
	})
	// A database that does not start would otherwise repeat its recovery hundreds of times.
	p.Config = faults.WithValues(p.Config, faults.KV{Key: "restart.stop-loop", Value: "on"})
	return p
}

// outcomeOf returns what the failure of a check means in a scenario.
func outcomeOf(check, scenarioName string) Outcome {
	_, workload, _ := strings.Cut(scenarioName, "/")
	sc, err := experiments.Find("local/" + workload)
	builtIn := err == nil && !experiments.Catalog().IsRegistered(sc)
	switch class := run.LookUpCheck(check).Class; {
	case class == run.Availability:
		return Refused
	case class == run.Data, class == 0 && !builtIn: // the checks of a user's workload judge data
		return Corrupt
	}
	return RuleBroken
}

// newTrial classifies a finished run.
func newTrial(r *run.Result) Trial {
	t := Trial{Seed: r.Plan.Seed, Plan: (&run.Traced{Result: r}).Expecting().String(), Hash: fmt.Sprintf("%016x", r.Hash), Outcome: Intact}
	t.TornPages, t.UnprotectedWrites = int(r.Struck["torn-page"]), unprotectedWritesOf(r)
	for _, c := range r.Crashes {
		for _, f := range c.Files {
			if testsProtection(r, c.Disk, f.Name) {
				t.Tears += len(f.Torn)
			}
		}
	}
	problems := map[Outcome]string{} // the first of each kind
	for _, v := range slices.Backward(r.Verdicts) {
		if v.Result == checkers.Broken {
			problems[outcomeOf(v.Check, r.Plan.Scenario)] = v.Check + ": " + v.What
		}
	}
	switch {
	case r.Green() && r.HasRefusedTear:
		t.Outcome = Refused
	case r.Green() && bench.StatsOf(r.Stats).Rollbacks.Commits() > 0:
		t.Outcome = RolledBack
	case r.Green() && t.tore():
		t.Outcome = Repaired
	case r.Green():
	case problems[Corrupt] != "":
		t.Outcome, t.Problem = Corrupt, problems[Corrupt]
	case r.Failure != nil:
		t.Outcome, t.Problem = Refused, r.Failure.Error()
	case len(r.Refusals) > 0:
		exit := r.Refusals[len(r.Refusals)-1]
		t.Outcome, t.Problem, t.Server = Refused, exit.Reason, exit.Host
	case problems[Refused] != "":
		t.Outcome, t.Problem = Refused, problems[Refused]
	case problems[RuleBroken] != "":
		t.Outcome, t.Problem = RuleBroken, problems[RuleBroken]
	default:
		t.Outcome = Unfinished
	}
	return t
}

// unprotectedWritesOf returns a run's count of the page writes that redo could not have repaired, or nil if it has none.
func unprotectedWritesOf(r *run.Result) *int {
	if m := bench.StatsOf(r.Stats).Measurement; m != nil {
		if n, isCounted := m.Counters[setting.UnprotectedWrites]; isCounted {
			return new(int(n))
		}
	}
	for _, v := range r.Verdicts {
		if v.Check == "crash-safe" {
			return new(v.Evidence.Excused)
		}
	}
	return nil
}

// outcomePercent estimates the probability of an outcome, in percent. It has no estimate if the
// arm is unsafe although its crash trials did no damage, because they were then too small to tell.
func (a *Arm) outcomePercent(o Outcome) stats.Estimate {
	r := a.Risk
	if r == nil || a.isUnsafe() && !slices.ContainsFunc(a.trials, func(t Trial) bool { return t.Outcome.harms() }) {
		return stats.Estimate{}
	}
	s := r.Outcomes[o]
	return stats.Estimate{Median: 100 * float64(s.Count) / float64(r.PowerCuts), Low: 100 * s.Low, High: 100 * s.High, N: r.PowerCuts}
}

// FailedPoints counts the measured runs that ended refused or silently corrupt.
func (a *Arm) FailedPoints() (n int) {
	for _, p := range a.Points {
		if p.Problem != "" {
			n++
		}
	}
	return n
}
