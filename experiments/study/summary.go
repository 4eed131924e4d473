package study

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"tornpage/experiments/scenario"
	"tornpage/experiments/study/internal/figures"
	"tornpage/experiments/study/validated"
	"tornpage/internal/format"
)

// leastChange is the smallest relative difference that a summary or a chart reports.
const leastChange = 0.02

// One seed gives no interval, so a difference must be beyond the usual noise. A tail latency has far more of it.
const leastChangeOfOneSeed, leastTailChangeOfOneSeed = 0.1, 0.5

// writeSummary returns the answer: what changed, what limits each arm, what it risks,
// and what weakens these statements.
func (r *Result) writeSummary() []string { return append(r.findings(), r.caveats()...) }

func (r *Result) findings() []string {
	var speed []string
	if !r.withholds(Throughput) {
		speed = append([]string{r.bottlenecks(), r.checkpointDip()}, r.lagSentences()...)
	}
	return withoutEmpty(r.headline(), r.reservations(), speed, r.risks(), []string{r.restoreLoss()},
		r.safetyConditions(), r.imagelessSentences(), []string{r.recoveryTimes()}, r.advice())
}

// reservations are the sentences without which the headline would mislead.
func (r *Result) reservations() []string {
	return withoutEmpty(r.preemptedTriggers(), r.idleFactors(), r.assumptionSentences(true), r.stallSentences(),
		[]string{r.ingestBacklog()}, r.withheldSentences())
}

func (r *Result) caveats() []string {
	return withoutEmpty(r.baselineCaveats(), r.assumptionSentences(false), []string{r.uncheckedFit(), r.assumedInputs(), r.accuracy(), r.validation(validated.All()), r.extremeErrors(validated.All()), r.scaling(), r.cyclesSentence()},
		r.checkpointSentences(), []string{r.cliffSentence(), r.wideIntervals(), r.prototypeAdvice()})
}

// withoutEmpty joins lists of sentences, and leaves out those that are "".
func withoutEmpty(lists ...[]string) []string {
	return slices.DeleteFunc(slices.Concat(lists...), func(s string) bool { return s == "" })
}

// groupArms returns the different descriptions of the arms, each after the arms that it
// applies to. Arms with an empty description are left out.
func (r *Result) groupArms(describe func(*Arm) string) []string {
	return r.describeGroups(describe, func(arms []*Arm) string { return describe(arms[0]) })
}

// describeGroups is groupArms for descriptions that depend on the whole group. Arms of
// the same kind form a group, and those of the kind "" are left out.
func (r *Result) describeGroups(kind func(*Arm) string, describe func([]*Arm) string) (phrases []string) {
	var kinds []string
	groups := map[string][]*Arm{}
	for _, a := range r.Arms {
		k := kind(a)
		if k != "" && groups[k] == nil {
			kinds = append(kinds, k)
		}
		groups[k] = append(groups[k], a)
	}
	for _, k := range kinds {
		text := describe(groups[k])
		if arms := r.nameArms(groups[k]); arms != "" {
			text = arms[1:] + ", " + text
		}
		phrases = append(phrases, text)
	}
	return phrases
}

// nameArms names a set of arms briefly, after a preposition.
func (r *Result) nameArms(arms []*Arm) string {
	if len(r.Arms) == 1 {
		return ""
	} else if len(arms) == len(r.Arms) {
		return " in every arm"
	}

	// If the arms are all combinations of some levels, the factors that set them apart name them.
	var names []string
	combined := 1
	for _, f := range r.study.Factors {
		var labels []string
		for _, l := range f.Levels {
			if slices.ContainsFunc(arms, func(a *Arm) bool { return a.Settings[f.Name] == l.Label }) {
				labels = append(labels, l.Label)
			}
		}
		combined *= len(labels)
		if len(labels) < len(f.Levels) {
			names = append(names, f.Name+"="+strings.Join(labels, " or "))
		}
	}
	if combined == len(arms) {
		return " with " + strings.Join(names, " ")
	}

	names = nil
	for _, a := range arms {
		names = append(names, a.Name)
	}
	return " with " + format.List(names)
}

// nameChange names an arm by the levels in which it differs from the first.
func (r *Result) nameChange(a *Arm) string {
	var names []string
	for i, f := range r.study.Factors {
		if a.levels[i] > 0 {
			names = append(names, f.Name+"="+a.Settings[f.Name])
		}
	}
	return strings.Join(names, " ")
}

// risks says what the power cuts did, or that nobody looked.
func (r *Result) risks() (sentences []string) {
	safe := r.describeGroups(func(a *Arm) string {
		if a.Risk == nil || a.harm() != "" {
			return ""
		}
		return fmt.Sprint(a.Risk.PowerCuts, a.Risk.Kills > 0, a.Risk.Tested, a.overwritesPages(), a.unprotectedVerdict())
	}, describeUnharmed)
	untried := r.groupArms(func(a *Arm) string {
		if a.Risk == nil && a.harm() == "" {
			return a.unprotectedVerdict()
		}
		return ""
	})

	powerCuts := append(r.harms(), safe...)
	if weakened := weakenedSafeguards(r.plan.Servers()); len(powerCuts) == 0 && len(weakened) > 0 {
		remedy := "--crashes 20 runs crash trials"
		if r.study.Crashes > 0 {
			remedy = "the warnings say why"
		}
		powerCuts = []string{"not measured, despite " + format.List(weakened) + "; " + remedy}
		if len(r.failovers()) > 0 || len(untried) > 0 {
			powerCuts[0] = "the effect of power cuts was " + powerCuts[0]
		}
	}

	if all := withoutEmpty([]string{r.voidVerdict()}, r.failovers(), untried, powerCuts); len(all) > 0 {
		return []string{"Risk: " + strings.Join(all, "; ") + "." + r.describeTestedSize()}
	}
	return nil
}

// worstRisks is risks without the arms that kept their data, if some did not. It drops no warning.
func (r *Result) worstRisks() []string {
	lucky := slices.ContainsFunc(r.Arms, func(a *Arm) bool {
		untested := a.Risk != nil && !a.Risk.Tested && a.overwritesPages()
		return a.harm() == "" && (a.isUnprotected() || untested)
	})
	if len(r.harms()) == 0 || lucky {
		return r.risks()
	}
	return []string{"Risk: " + strings.Join(withoutEmpty([]string{r.voidVerdict()}, r.failovers(), r.harms()), "; ") + "." + r.describeTestedSize()}
}

// harms describes the damage in each group of arms that had some.
func (r *Result) harms() []string { return r.groupArms((*Arm).harm) }

// describeUnharmed describes arms whose crash trials, equally many, did no damage.
func describeUnharmed(arms []*Arm) string {
	a := arms[0]
	cuts := format.Plural(a.Risk.PowerCuts, "power cut")
	if a.Risk.Kills > 0 {
		cuts = format.Plural(a.Risk.PowerCuts, "trial") + " with power cuts and kills"
	}

	switch {
	case a.isUnprotected():
		return fmt.Sprintf("%s, although %s happened to do no damage", a.unprotectedVerdict(), cuts)
	case !a.overwritesPages():
		return "all data was correct after " + cuts
	case !a.Risk.Tested:
		return fmt.Sprintf("not tested for torn pages, because %s tore none (all data was correct)", cuts)
	}

	var torn []int
	for _, a := range arms {
		torn = append(torn, a.Risk.Outcomes[Repaired].Count)
	}
	count := strconv.Itoa(slices.Max(torn))
	if slices.Min(torn) < slices.Max(torn) {
		count = fmt.Sprintf("%d to %s", slices.Min(torn), count)
	}
	return fmt.Sprintf("all data was correct after %s, of which %s tore pages", cuts, count)
}

// powerCuts returns the arm's crash trials if one did damage, and otherwise the power cuts
// that end its measured runs.
func (a *Arm) powerCuts() (trials []Trial) {
	if a.harmedInTrials() {
		return a.trials
	}
	return a.measuredTrials()
}

func (a *Arm) harmedInTrials() bool {
	return slices.ContainsFunc(a.trials, func(t Trial) bool { return t.Outcome.harms() })
}

// harm describes the power cuts that did damage.
func (a *Arm) harm() string {
	trials := a.powerCuts()
	total := format.Plural(len(trials), "power cut")
	if a.run.HasFaults() && !a.harmedInTrials() { // either may have done the damage
		total = format.Plural(len(trials), "run") + " with the injected faults and a final power cut"
	}
	if slices.ContainsFunc(trials, func(t Trial) bool { return t.Problem != "" && t.TornByKill }) {
		total = format.Plural(len(trials), "kill") + " during a page write"
		if slices.ContainsFunc(trials, func(t Trial) bool { return t.Outcome.harms() && !t.TornByKill }) {
			total = format.Plural(len(trials), "trial") + " with power cuts and kills"
		}
	}

	var clauses []string
	for _, o := range []Outcome{Corrupt, Refused, RolledBack, RuleBroken} {
		harmed := slices.DeleteFunc(slices.Clone(trials), func(t Trial) bool { return t.Outcome != o })
		n, consequence := len(harmed), consequences[o]+nameServers(harmed)
		if n > 0 && len(clauses) == 0 {
			clauses = append(clauses, fmt.Sprintf("%d of %s %s", n, total, consequence))
		} else if n > 0 {
			clauses = append(clauses, fmt.Sprintf("%d %s", n, consequence))
		}
	}
	return format.List(clauses)
}

// nameServers says which servers refused to start, unless that was only the writer.
func nameServers(trials []Trial) string {
	var servers []string
	for _, t := range trials {
		if t.Server != "" && !slices.Contains(servers, t.Server) {
			servers = append(servers, t.Server)
		}
	}

	if len(servers) == 0 || slices.Equal(servers, []string{scenario.WriterName}) {
		return ""
	}
	slices.Sort(servers)
	return " (on " + strings.Join(servers, " or ") + ")"
}

var consequences = map[Outcome]string{
	Corrupt:    "left a database that silently served wrong data",
	Refused:    "left a database that did not start or could not be read",
	RolledBack: "lost the newest acknowledged commits",
	RuleBroken: "broke a storage rule without serving wrong data",
}

func (o Outcome) harms() bool { return consequences[o] != "" }

// wideIntervals asks for more seeds if a confidence interval is wider than its value.
func (r *Result) wideIntervals() string {
	var names []string
	for _, m := range r.measured(slices.Concat(speedMetrics, costMetrics, r.ownMetrics())) {
		if slices.ContainsFunc(r.Arms, func(a *Arm) bool {
			s := a.Metrics[m.Key]
			return s.N > 1 && s.High-s.Low > math.Abs(s.Median)
		}) {
			names = append(names, m.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("More seeds are needed for %s, where an interval is wider than its value; try --seeds %d.", format.List(names), max(10, 2*r.Seeds))
}

// withheldSentences say which of the main figures are withheld, and why.
func (r *Result) withheldSentences() (sentences []string) {
	if reason := r.Withheld[WALBytes]; reason != "" {
		names := "WAL volume and latency"
		if r.Withheld[Throughput] != "" {
			names = "WAL volume, throughput and latency"
		}
		sentences = append(sentences, names+" are withheld, because "+reason+".")
	}
	if r.Withheld[TxnP50] == figures.ShortOutage {
		sentences = append(sentences, "The outage is too short, and transaction latency is withheld, because "+figures.ShortOutage+
			". A study without --fault gives the recovery time.")
	}
	if r.Withheld[Recovery] == figures.PartialCycle && len(r.study.Faults) == 0 { // a study of faults is not about the final power cut
		sentences = append(sentences, "Recovery time is withheld, because "+figures.PartialCycle+".")
	}
	return append(sentences, r.armWithheldSentences()...)
}

func (r *Result) withholds(key string) bool {
	return r.Withheld[key] != "" || r.Baseline != nil && slices.Contains(r.Baseline.Withheld, key)
}
