package study

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"tornpage/experiments/study/internal/figures"
	"tornpage/experiments/study/validated"
	"tornpage/internal/format"
)

// leastChange is the smallest relative difference that a summary or a chart reports.
const leastChange = 0.02

// One seed gives no interval, so a difference must be beyond the usual noise. A tail latency has far more of it, and a maximum most.
const leastChangeOfOneSeed, leastTailChangeOfOneSeed, leastMaximumFactorOfOneSeed = 0.1, 0.5, 4

// writeSummary returns the answer: what changed, what limits each arm, what it risks,
// and what weakens these statements.
func (r *Result) writeSummary() []string { return append(r.findings(), r.caveats()...) }

func (r *Result) findings() []string {
	var speed []string
	if !r.withholds(Throughput) {
		speed = append([]string{r.bottlenecks(), r.checkpointDip()}, r.lagSentences()...)
	}
	return withoutEmpty(r.headline(), r.assumptionSentences(true), r.reservations(), speed, r.allEvidence(), []string{r.failoverSentence(), r.restoreLoss()},
		r.safetyConditions(), r.imagelessSentences(), []string{r.recoveryTimes()}, r.advice())
}

// reservations are the sentences without which the headline would mislead.
func (r *Result) reservations() []string {
	return withoutEmpty(r.preemptedTriggers(), r.stallSentences(), r.failoverNotes(), []string{r.unsustainableSpeed()}, r.withheldSentences(), r.idleFactors())
}

func (r *Result) caveats() []string {
	validation, _ := r.validation(validated.All())
	var withheld []string
	if r.lacksDiskWritesByChoice() {
		withheld = r.armWithheldSentences(diskFigure)
	}
	return withoutEmpty(r.baselineCaveats(), r.assumptionSentences(false), []string{r.uncheckedFit(), r.assumedInputs(), r.accuracy(), validation, r.extremeErrors(validated.All()),
		r.uncompared(validated.All()), r.scaling(), r.cyclesSentence(), r.testedSizes()},
		r.checkpointSentences(), withheld, []string{r.cliffSentence(latencyMetrics), r.wideIntervals(), r.prototypeAdvice()})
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
			names = append(names, f.nameLevel(strings.Join(labels, " or ")))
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
			names = append(names, f.nameLevel(a.Settings[f.Name]))
		}
	}
	return strings.Join(names, " ")
}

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
	sentences = append(sentences, r.armWithheldSentences(mainFigures...)...)
	if !r.lacksDiskWritesByChoice() {
		sentences = append(sentences, r.armWithheldSentences(diskFigure)...)
	}
	return sentences
}

func (r *Result) withholds(key string) bool {
	return r.Withheld[key] != "" || r.Baseline != nil && slices.Contains(r.Baseline.Withheld, key)
}
