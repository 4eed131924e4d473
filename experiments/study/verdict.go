package study

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/scenario"
	"tornpage/experiments/scenario/protection"
	"tornpage/experiments/study/internal/alternatives"
	"tornpage/faults"
	"tornpage/internal/format"
)

// Safety is what a crash does to an arm's data.
type Safety string

// The results of a verdict.
const (
	Safe           Safety = "safe"
	LosesData      Safety = "loses data"
	RefusesToStart Safety = "refuses to start" // or fails to read a damaged page
	NotTested      Safety = "not tested"
)

// Verdict is the one statement on an arm's safety, from all of its runs. Every output has its Text.
type Verdict struct {
	Result   Safety `json:"result"`
	Text     string `json:"text"`     // such as "safe in 23 crashes" or "unsafe: loses data"
	Crashes  int    `json:"crashes"`  // the crash trials, and the power cuts that end the measured runs
	Evidence string `json:"evidence"` // one line
	// Lacks names the standard guarantees that the design does not give under the arm's settings, such as "linearizable".
	Lacks []string `json:"lacks_guarantees,omitempty"`
	// Plan replays the damage, if a run showed some. PlanFile is for the caller that saves it.
	Plan     string `json:"plan,omitempty"`
	PlanFile string `json:"plan_file,omitempty"`
}

func (a *Arm) isUnsafe() bool {
	return a.Verdict.Result == LosesData || a.Verdict.Result == RefusesToStart
}

// crashes returns every run of the arm that ended with a crash. The crash trials come first, because they replay fastest.
func (a *Arm) crashes() []Trial { return slices.Concat(a.trials, a.measuredCrashes()) }

func (a *Arm) measuredCrashes() (crashes []Trial) {
	points := a.Points
	if larger := a.finished(alternatives.HiddenLimits); larger != nil {
		points = slices.Concat(points, larger.Points)
	}
	for _, p := range points {
		if a.estimate == nil {
			crashes = append(crashes, p.Trial)
		}
	}
	return crashes
}

// judge sets the arm's verdict. Damage that a run showed comes first, and then damage that
// follows from the settings, which a few crashes can miss.
func (a *Arm) judge(voidedBy []string) {
	v := Verdict{Crashes: len(a.crashes())}
	if v.Result, v.Evidence, v.Plan = a.observedDamage(); v.Result == "" {
		v.Result, v.Evidence = a.predictedDamage(voidedBy)
	}
	if v.Result == "" {
		v.Result, v.Evidence = a.judgeUnharmed()
	}

	a.Verdict, a.Verdict.Text = v, string(v.Result)
	if a.isUnsafe() {
		a.Verdict.Text = "unsafe: " + a.Verdict.Text
	} else if v.Result == Safe {
		a.Verdict.Text = "safe in " + countCrashes(v.Crashes)
	}
	a.noteLackingGuarantees()
}

// anomalies says what clients can see without each of scenario.StandardGuarantees.
var anomalies = map[scenario.Guarantees]string{
	scenario.DurableAfterCrash: "lost commits", scenario.DurableAfterFailover: "loss at failover",
	scenario.Linearizable: "stale reads", scenario.MonotonicReads: "stale reads", scenario.ConsistentPrefix: "long forks",
}

// noteLackingGuarantees adds to the verdict what the design declares that it does not promise. Crashes cannot show that.
func (a *Arm) noteLackingGuarantees() {
	promise, err := a.run.Scenario.Promise(a.trialPlan(1))
	if err != nil { // as for asynchronous commits, which are unsafe anyway
		return
	}

	var allowed []string
	for _, g := range (scenario.StandardGuarantees &^ promise.Declared).List() {
		if promise.Inapplicable[g] == "" {
			a.Verdict.Lacks, allowed = append(a.Verdict.Lacks, g.String()), append(allowed, anomalies[g])
		}
	}
	if len(allowed) > 0 && !a.isUnsafe() {
		a.Verdict.Text += "; allows " + format.List(slices.Compact(allowed))
		a.Verdict.Evidence += "; the design does not promise " + format.List(a.Verdict.Lacks)
	}
}

// countCrashes has no thousands separator, which would need quotes in CSV.
func countCrashes(n int) string {
	if n == 1 {
		return "1 crash"
	}
	return fmt.Sprint(n, " crashes")
}

var consequences = map[Outcome]string{
	Corrupt:    "silently left wrong data",
	RolledBack: "lost the newest acknowledged commits",
	Refused:    "left the database unable to start or read",
	RuleBroken: "broke a storage rule without serving wrong data",
}

func (o Outcome) harms() bool { return consequences[o] != "" }

// observedDamage describes the worst outcome of the arm's runs, and returns the plan of one that had it.
func (a *Arm) observedDamage() (result Safety, evidence, plan string) {
	crashes := a.crashes()
	for _, o := range []Outcome{Corrupt, RolledBack, Refused, RuleBroken} {
		harmed := slices.DeleteFunc(slices.Clone(crashes), func(t Trial) bool { return t.Outcome != o })
		if len(harmed) == 0 {
			continue
		}

		evidence = fmt.Sprintf("%d of %s %s", len(harmed), countCrashes(len(crashes)), consequences[o])
		switch first := harmed[0]; {
		case first.Server != "" && first.Server != scenario.WriterName:
			evidence += " on " + first.Server
		case a.run.HasFaults() && !slices.Contains(a.trials, first): // either may have done the damage
			evidence += ", after the injected faults"
		}
		if !slices.ContainsFunc(harmed, func(t Trial) bool { return !t.TornByKill }) {
			evidence += ", by a kill during a page write"
		}
		return a.safetyAfter(o), evidence, harmed[0].Plan
	}

	for _, t := range a.hunts {
		if t.Outcome.harms() {
			return a.safetyAfter(t.Outcome), fmt.Sprintf("the faults of seed %d of a hunt %s", t.Seed, consequences[t.Outcome]), t.Plan
		}
	}

	quiet := a.quietServer()
	for _, t := range append(crashes, quiet.Trial) {
		if t.Damage == nil {
			continue
		}
		evidence = "a crash within a page write that had no image " + consequences[t.Damage.Outcome]
		if t.Damage == quiet.Damage {
			evidence += ", after " + formatUptime(quiet.Metrics[firstUnprotected]) + " of uptime"
		}
		return a.safetyAfter(t.Damage.Outcome), evidence, t.Damage.Plan
	}

	if quiet.Problem != "" {
		problem, _, _ := strings.Cut(quiet.Problem, "\n")
		return RefusesToStart, "a server that ran for long stopped: " + problem, quiet.Plan
	}
	return "", "", ""
}

func (a *Arm) safetyAfter(o Outcome) Safety {
	return map[Outcome]Safety{Corrupt: LosesData, RolledBack: LosesData, Refused: RefusesToStart, RuleBroken: a.afterTornPage()}[o]
}

// afterTornPage returns what follows if nothing repairs a torn page.
func (a *Arm) afterTornPage() Safety {
	if a.run.IsOn("checksums") {
		return RefusesToStart
	}
	return LosesData
}

// predictedDamage returns the damage that no crash happened to do, or nothing.
func (a *Arm) predictedDamage(voidedBy []string) (result Safety, evidence string) {
	switch {
	case len(voidedBy) > 0:
		return LosesData, "the setting " + strings.Join(voidedBy, " and ") + " lets a power cut corrupt this server"
	case a.commitsAsynchronously():
		return LosesData, "a crash loses the commits that were acknowledged before their flush"
	case a.losesCommitsAtFailover():
		return LosesData, "a failover loses the commits that the standby has not received"
	case a.canMissCommits():
		return LosesData, "read and write quorums need not overlap, so a recovery during an outage can miss commits"
	case a.canTearPages() && !a.outside() && a.omitsImages() && a.run.Has(protection.Key):
		return a.afterTornPage(), "nothing repairs a page that a power cut or a kill tears"
	}
	return "", ""
}

func (a *Arm) canMissCommits() bool {
	canMiss := a.run.Scenario.Design().CanMissCommits
	return canMiss != nil && canMiss(scenario.NewValues(a.run.Plan, nil))
}

// judgeUnharmed says whether the crashes, none of which did damage, have tested the arm.
func (a *Arm) judgeUnharmed() (result Safety, evidence string) {
	crashes := a.crashes()
	correct := "all data was correct after " + countCrashes(len(crashes))
	var hunted string
	for _, t := range a.hunts {
		hunted = ", and a hunt passed " + format.Plural(t.HuntedSeeds, "seed")
	}

	switch {
	case slices.ContainsFunc(slices.Concat(crashes, a.hunts), Trial.isUnfinished):
		return NotTested, "a run did not finish its checks"
	case len(a.Points) > 0 && a.Metrics[Throughput].Median == 0:
		return NotTested, "no transaction committed"
	case slices.ContainsFunc(a.run.Plan.Steps, func(s faults.Step) bool { return faults.Damages(s.Action) }):
		return NotTested, correct + ", but crash trials run without the faults that damage a disk; hunt a plan with them"
	case a.canTearPages() && a.untornWrites() > 0:
		return NotTested, format.Plural(a.untornWrites(), "page write") + " had no image, and too few of them could be torn to test that"
	case a.noTrials != "":
		return NotTested, "no crash trials ran; a warning says why"
	case a.Risk == nil:
		return NotTested, "no crash trials ran; --crashes 20 runs them"
	case !a.overwritesPages():
		return Safe, correct + hunted
	case !a.Risk.Tested:
		return NotTested, correct + ", but no crash trial tore a page"
	}

	torn := slices.DeleteFunc(crashes, func(t Trial) bool { return t.Outcome != Repaired })
	return Safe, fmt.Sprintf("%s, of which %d tore pages%s", correct, len(torn), hunted)
}

// countUnprotected adds up the page writes that redo could not have repaired.
func countUnprotected(runs ...Trial) (writes int) {
	for _, t := range runs {
		if t.UnprotectedWrites != nil {
			writes += *t.UnprotectedWrites
		}
	}
	return writes
}

// evidence returns a sentence for each group of arms with one of the results. It names the plan's file once that is saved.
func (r *Result) evidence(results ...Safety) (sentences []string) {
	for _, result := range results {
		for _, phrase := range r.groupArms(func(a *Arm) string {
			switch {
			case a.Verdict.Result != result:
				return ""
			case a.Verdict.PlanFile != "":
				return a.Verdict.Evidence + " (" + a.Verdict.PlanFile + ")"
			}
			return a.Verdict.Evidence
		}) {
			sentences = append(sentences, format.Capitalize(phrase)+".")
		}
	}
	return sentences
}

func (r *Result) allEvidence() []string {
	return r.evidence(LosesData, RefusesToStart, NotTested, Safe)
}
