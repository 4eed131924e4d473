package study

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/figures"
	"tornpage/internal/format"
)

// windowKeys are the metrics that describe the measurement, and so hold even if nothing else does.
var windowKeys = []string{WindowSeconds, Checkpoints, CheckpointInterval, CheckpointDistance, Errors}

// withhold records why an arm's metrics are not those of its server. The first reason counts.
func (a *Arm) withhold(reason string, keys ...string) {
	for _, key := range keys {
		if _, has := a.Metrics[key]; has && a.Withheld[key] == "" {
			a.Withheld[key] = reason
		}
	}
}

// withholdAll withholds every metric but those that describe the measurement.
func (a *Arm) withholdAll(reason string) {
	for key := range a.Metrics {
		if !slices.Contains(windowKeys, key) {
			a.withhold(reason, key)
		}
	}
}

// withholdUnsettled withholds the figures that do not stand for whole cycles of the arm's design.
// One such seed is enough, because the others may only have missed a part of the cycle.
func (a *Arm) withholdUnsettled() {
	for _, p := range a.Points {
		if p.Unsettled != "" {
			a.withholdAll(p.Unsettled)
		}
		for _, b := range p.Unsteady {
			a.withholdBacklog(p, b)
		}
		if p.HiddenRedo {
			a.withhold("the design has a cycle of several checkpoints, and no control file on the writer shows where redo starts", Recovery)
		}
	}

	if a.Scale > 1 && a.run.Scenario.Design().CycleBytes != nil {
		a.withhold("storage must first catch up on a backlog, which scaling down shortens, but not in proportion (--duration measures at full size)", Recovery)
	}
	if a.outside() && a.isExtrapolated() {
		a.withhold("the run covered only a part of a checkpoint cycle, and your design may act differently in the rest, "+
			"also on throughput (without --fault, --set window=cycles simulates it)", append(figures.WALCarriers(), WALBytes, ImageBytes)...)
	}
}

// mayMissEffects reports whether a user's design ran for only a part of its cycle, so that equal figures prove nothing.
func (r *Result) mayMissEffects() bool {
	return slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.outside() && a.isExtrapolated() })
}

// withheldFigure is a figure that stands for a group of metrics, and the subject of the sentence that withholds them.
type withheldFigure struct{ key, subject string }

var (
	mainFigures = []withheldFigure{{Throughput, "All figures are"}, {WALBytes, "WAL volume is"}, {TxnP99, "Transaction p99 is"}, {Recovery, "Recovery time is"}}
	diskFigure  = withheldFigure{DiskBytes, "Disk writes are"}
)

// lacksDiskWritesByChoice reports whether no arm has disk writes, in a window that the user chose. Most short windows lack them, so that is no news.
func (r *Result) lacksDiskWritesByChoice() bool {
	return !slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.Withheld[DiskBytes] == "" || !a.hasUsersWindow() })
}

// armWithheldSentences say which of the figures are withheld for some arms only, and why.
func (r *Result) armWithheldSentences(groups ...withheldFigure) (sentences []string) {
	for _, figure := range groups {
		reason := func(a *Arm) string {
			isExplained := figure.key != Throughput && a.Withheld[Throughput] != "" || figure.key == DiskBytes && a.Withheld[WALBytes] != ""
			if r.withholds(figure.key) || isExplained {
				return ""
			}
			return a.Withheld[figure.key]
		}

		withheld := r.armsWhere(func(a *Arm) bool { return reason(a) != "" })
		for _, same := range groupBy(withheld, reason) {
			first := withheld[same[0]]
			arms := r.armsWhere(func(a *Arm) bool { return reason(a) == reason(first) })
			subject := figure.subject
			if figure.key == Throughput && first.Withheld[WALBytes] == "" {
				subject = "Throughput, latencies and disk writes are"
			} else if figure.key == DiskBytes && first.Withheld[NetworkBytes] != "" {
				subject = "Disk and network bytes are"
			}
			sentences = append(sentences, fmt.Sprintf("%s withheld%s, because %s.", subject, r.nameArms(arms), reason(first)))
		}
	}
	return sentences
}

// describeCycles says how many whole cycles the runs measured, or returns "" if they measured none.
// A cycle ends when the start of redo moves.
func (r *Result) describeCycles() string {
	length := func(a *Arm) string {
		if len(a.Points) == 0 || !a.WholeCycles || a.Points[0].Cycles == 0 || a.Withheld[Throughput] != "" {
			return ""
		} else if n := a.Points[0].CycleCheckpoints; n > 1 {
			return fmt.Sprintf("whole cycles of %d checkpoints", n)
		}
		return "whole checkpoint cycles"
	}

	phrases := r.describeGroups(length, func(arms []*Arm) string {
		var counts []float64
		for _, a := range arms {
			for _, p := range a.Points {
				counts = append(counts, float64(p.Cycles))
			}
		}
		text := describe.FormatRange(counts, format.Number) + " " + length(arms[0])
		if slices.Max(counts) == 1 {
			text = strings.Replace(text, "cycles", "cycle", 1)
		}
		return text
	})
	return strings.TrimPrefix(strings.Join(phrases, "; "), "in every arm, ")
}

// cyclesSentence is describeCycles for the summary.
func (r *Result) cyclesSentence() string {
	if cycles := r.describeCycles(); cycles != "" {
		return "Measured: " + cycles + "."
	}
	return ""
}

// whyWithheld returns the reason for which a metric is withheld for all or some arms of the batch, or "".
func (b *batch) whyWithheld(key string) string {
	reason := b.withheld[key]
	for _, a := range b.arms {
		reason = cmp.Or(reason, a.Withheld[key])
	}
	return reason
}
