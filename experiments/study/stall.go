package study

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/stats"
)

// endsStalled reports whether a fault stopped the commits of every run for good.
func (a *Arm) endsStalled() bool {
	return a.run.HasFaults() && len(a.Points) > 0 && !slices.ContainsFunc(a.Points, func(p *Point) bool { return p.figures().StalledSeconds() == 0 })
}

// isOverloaded reports whether the clients offer more than the server can do.
func (a *Arm) isOverloaded() bool {
	rate := a.run.Number("rate")
	return rate > 0 && !a.run.HasFaults() && len(a.Points) > 0 && a.Metrics[Throughput].Median < 0.9*rate &&
		a.Metrics[TxnP50].Median/1000 > 0.1*a.Metrics[WindowSeconds].Median
}

// isUnbounded reports whether a metric of the arm is a latency that only the end of the window limits.
func (a *Arm) isUnbounded(key string) bool {
	isLatency := key == TxnP50 || key == TxnP99
	return isLatency && a.isOverloaded() || (isLatency || key == LongestStall || strings.HasPrefix(key, "commit_")) && a.endsStalled()
}

// stallSentences name the arms whose averages hide that they stopped, or fall behind without limit.
func (r *Result) stallSentences() (sentences []string) {
	if arms := r.armsWhere((*Arm).endsStalled); len(arms) > 0 {
		p := arms[0].Points[0]
		after := formatQuantity(stats.Estimate{Median: describe.Round(1000*(p.Metrics[WindowSeconds]-p.figures().StalledSeconds()), 2)}, "ms")
		text := fmt.Sprintf("Commits stopped after %s%s and did not resume, so throughput depends on the length of the window.",
			after, r.nameArms(arms))
		if arms[0].Metrics[Promotions].N > 0 && arms[0].run.IsOn("standby.sync") {
			text += " A promoted synchronous standby waits for a standby of its own."
		}
		sentences = append(sentences, text)
	}

	if arms := r.armsWhere((*Arm).isOverloaded); len(arms) > 0 {
		sentences = append(sentences, fmt.Sprintf("The server cannot keep up with the offered load%s, so latency grows without bound.", r.nameArms(arms)))
	}
	return sentences
}
