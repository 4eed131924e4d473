package study

import (
	"math"
	"slices"

	"tornpage/model/estimate"
)

// Keys of the metrics that include the WAL.
var walCarriers = []string{NetworkBytes, DiskBytes, DeviceBytes}

// findWithheld decides which figures of the simulation are not those of the server. It returns
// the sentences that say so; a figure that is not among the main ones needs none.
func (r *Result) findWithheld() (sentences []string) {
	r.Withheld = map[string]string{}
	withhold := func(reason string, keys ...string) {
		for _, key := range keys {
			if _, done := r.Withheld[key]; r.has(key) && !done {
				r.Withheld[key] = reason
			}
		}
	}

	if reasons := r.walDifferences(); len(reasons) > 0 {
		withhold(list(reasons), append(walCarriers, WALBytes, ImageBytes, "wal_records_per_txn", Recovery, DiskSpace, CheckpointDistance)...)
		withhold(list(reasons), CommitP50, CommitP99, TxnP50, TxnP99)
		figures := "WAL volume and latency"
		if slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.Bottleneck != estimate.CPU && a.Bottleneck != estimate.Offered }) {
			withhold(list(reasons), Throughput)
			figures = "WAL volume, throughput and latency"
		}
		sentences = append(sentences, figures+" are withheld, because "+list(reasons)+".")
	}

	if slices.ContainsFunc(r.Arms, (*Arm).hasShortOutage) {
		const reason = "the restarted writer had less WAL to replay than the real server would"
		withhold(reason, TxnP50, TxnP99)
		sentences = append(sentences, "The outage is too short, and transaction latency is withheld, because "+reason+
			". A study without --fault gives the recovery time.")
	}

	if partial := r.armsWhere((*Arm).isExtrapolated); len(partial) > 0 {
		const reason = "the run covered only a part of a checkpoint cycle"
		withhold(reason, Recovery, DiskSpace)
		if slices.ContainsFunc(partial, (*Arm).hasUncertainImages) {
			withhold("it depends on "+growthInput, ImageBytes)
		}
		for _, key := range walCarriers {
			if slices.ContainsFunc(partial, func(a *Arm) bool { return a.misstates(key) }) {
				withhold(reason, key)
			}
		}
		if r.Withheld[Recovery] == reason && len(r.study.Faults) == 0 { // a study of faults is not about the final power cut
			sentences = append(sentences, "Recovery time is withheld, because "+reason+".")
		}
	}

	if r.plan.Scale > 1 {
		withhold("WAL segments and other files of a fixed size were not scaled down", DiskSpace)
	}
	return sentences
}

// walDifferences says why PostgreSQL would write another volume of WAL in some run.
func (r *Result) walDifferences() (reasons []string) {
	const mostReasons = 2
	for _, a := range r.Arms {
		for _, p := range a.Points {
			reasons = append(reasons, p.WALDiffers...)
		}
	}

	slices.Sort(reasons)
	reasons = slices.Compact(reasons)
	return reasons[:min(len(reasons), mostReasons)]
}

// hasShortOutage reports whether a crash recovery in the window replayed only a part of a real checkpoint cycle.
func (a *Arm) hasShortOutage() bool {
	shortened := a.Scale > 1 || a.isExtrapolated()
	return shortened && a.run.WritesPages() && a.Metrics[Restarts].N > 0 && a.Metrics[Promotions].N == 0
}

// misstates reports whether the page images that extrapolation added or removed are much of a metric, or would be at their upper bound.
func (a *Arm) misstates(key string) bool {
	const tolerance = 0.15
	return slices.ContainsFunc(a.Points, func(p *Point) bool {
		value, mostAdded := p.Metrics[key], p.ExtrapolatedBytes+p.moreImageBytes
		return value > 0 && (math.Abs(p.ExtrapolatedBytes) > tolerance*value || mostAdded > leastMove*(value+mostAdded))
	})
}

func (r *Result) withholds(key string) bool {
	return r.Withheld[key] != "" || r.Baseline != nil && slices.Contains(r.Baseline.Withheld, key)
}
