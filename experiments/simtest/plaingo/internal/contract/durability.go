package contract

import (
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/experiments/simtest/plaingo/internal/call"
)

// epochs returns the first and the last epoch in which an operation can have run. An epoch is
// the time between two of Run.Restarts, within which no write may be lost.
func (run *Run) epochs(called, returned int64) (first, last int) {
	first, _ = slices.BinarySearch(run.Restarts, called)
	if returned == checkers.Open {
		return first, len(run.Restarts)
	}
	last, _ = slices.BinarySearch(run.Restarts, returned+1)
	return first, last
}

// checkEpochs applies a check that allows no loss to the history, as Run.Durability permits.
// With less than Full, and with ShowsUnsyncedWrites, it checks each epoch by itself.
func (run *Run) checkEpochs(name string, ops []*Op, check func([]*Op) checkers.Verdict) checkers.Verdict {
	histories := [][]*Op{ops}
	if run.Durability != Full || run.ShowsUnsyncedWrites && !check(ops).Green() {
		histories = nil
		observed := run.observedWrites(ops)
		for epoch := range len(run.Restarts) + 1 {
			histories = append(histories, run.historyOf(ops, observed, epoch))
		}
	}

	worst := holds(name)
	for epoch, history := range histories {
		if !slices.ContainsFunc(history, (*Op).committed) {
			continue
		}
		if v := check(history); isWorse(v, worst) {
			v.Details = append(v.Details, run.explainSurvivors(ops, v.Ops, epoch)...)
			worst = v
		}
	}
	return worst.WithCount(countCommitted(ops), "operation")
}

// explainSurvivors says why the blamed writes of earlier epochs count, although a restart may lose writes.
func (run *Run) explainSurvivors(ops []*Op, blamed []int64, epoch int) (lines []string) {
	observed := run.observedWrites(ops)
	newest := run.newestSurvivors(ops, observed, epoch)

	for _, o := range ops {
		first, _ := run.epochs(o.Call, o.Return)
		if first >= epoch || run.Durability == Full || !slices.Contains(blamed, o.ID) {
			continue
		}

		survivor := newest[first]
		switch {
		case observed[epoch][o], run.Durability == Prefix && o == survivor:
			lines = append(lines, fmt.Sprintf("all of op %d must survive recovery, because a value of it was read after a restart", o.ID))
		case run.Durability == Prefix && survivor != nil && o.before(survivor):
			lines = append(lines, fmt.Sprintf("op %d must survive recovery, because the later write, op %d, did", o.ID, survivor.ID))
		}
	}
	return lines
}

// historyOf returns the operations that can have shaped the state of an epoch. An earlier write
// that may have been lost has an unknown outcome there, and earlier reads are left out. Under Full,
// only the reads that ShowsUnsyncedWrites excuses are.
func (run *Run) historyOf(ops []*Op, observed []map[*Op]bool, epoch int) (history []*Op) {
	newest, isExcused := run.newestSurvivors(ops, observed, epoch), run.mayShowLostWrites(ops, epoch)
	for _, o := range ops {
		first, last := run.epochs(o.Call, o.Return)
		writes := slices.ContainsFunc(o.In.Values, isValue)
		survivor := newest[first]
		switch {
		case first > epoch:
		case first == epoch && last == epoch, !o.committed(), run.Durability == Full && last <= epoch && !isExcused(o):
			history = append(history, o)
		case !writes:
		case run.Durability == Prefix && first == last && survivor != nil && (o == survivor || o.before(survivor)):
			history = append(history, o)
		case first < epoch && observed[epoch][o]:
			history = append(history, withoutReads(*o))
		default:
			lost := *o
			lost.Outcome, lost.Out = checkers.Unknown, call.Message{}
			history = append(history, &lost)
		}
	}
	return history
}

// mayShowLostWrites returns whether an operation has only read, and has seen an unacknowledged write that no read
// of a later epoch sees again. As with a KeyValue, one that also writes is never excused: it has made what it read durable.
func (run *Run) mayShowLostWrites(ops []*Op, epoch int) func(*Op) bool {
	lost := writers(slices.DeleteFunc(slices.Clone(ops), (*Op).committed))
	for _, o := range ops {
		if first, _ := run.epochs(o.Call, o.Return); first == epoch {
			for _, value := range o.Out.Values {
				delete(lost, value)
			}
		}
	}
	return func(o *Op) bool {
		onlyReads := o.Method != call.Receive && !slices.ContainsFunc(o.In.Values, isValue)
		return onlyReads && slices.ContainsFunc(o.Out.Values, func(value string) bool { return lost[value] != nil })
	}
}

// withoutReads returns only the writes of an operation that has survived a restart, because what it read may be lost.
func withoutReads(o Op) *Op {
	o.Out = call.Message{}
	if o.Method != call.Execute {
		return &o
	}

	var writes call.Message
	for i, value := range o.In.Values {
		if value != "" {
			writes.Keys, writes.Values = append(writes.Keys, o.In.Keys[i]), append(writes.Values, value)
		}
	}
	o.In = writes
	return &o
}

// observedWrites returns, for each epoch, the acknowledged writes that were read within it.
// It leaves out those of unknown outcome, which may have run in any later epoch.
func (run *Run) observedWrites(ops []*Op) []map[*Op]bool {
	observed := make([]map[*Op]bool, len(run.Restarts)+1)
	for epoch := range observed {
		observed[epoch] = map[*Op]bool{}
	}

	written := writers(ops)
	for _, o := range ops {
		first, last := run.epochs(o.Call, o.Return)
		for _, value := range o.Out.Values {
			if w := written[value]; first == last && w != nil && w.committed() {
				observed[first][w] = true
			}
		}
	}
	return observed
}

// newestSurvivors returns, for each earlier epoch, the last of its writes that must be in effect in the given one under Prefix.
func (run *Run) newestSurvivors(ops []*Op, observed []map[*Op]bool, epoch int) map[int]*Op {
	newest := map[int]*Op{}
	for reading, writes := range slices.Backward(observed) {
		if len(writes) == 0 {
			continue
		}

		// Later reads count, because a lost write never returns. Earlier reads count if a
		// write of their epoch has survived, because it follows all that the epoch began with.
		// Any read counts for a write from before a power failure, because that was on disk.
		readsCount := reading >= epoch || newest[reading] != nil
		for _, w := range ops {
			first, last := run.epochs(w.Call, w.Return)
			wasRead := first == last && last < min(reading, epoch) && writes[w]
			survived := wasRead && (readsCount || run.powerFailedBetween(last, reading))
			if survived && (newest[first] == nil || newest[first].Call < w.Call) {
				newest[first] = w
			}
		}
	}
	return newest
}

// powerFailedBetween reports whether a power failure separates an epoch from a later one.
func (run *Run) powerFailedBetween(earlier, later int) bool {
	return slices.ContainsFunc(run.Env.PowerFailures, func(event int64) bool {
		epoch, _ := run.epochs(event, event)
		return earlier <= epoch && epoch < later
	})
}

// WriteSurvived reports whether a client has read a value that was written before a restart.
func (run *Run) WriteSurvived() bool {
	acknowledgedAt := map[uint64]int64{}
	survived := false
	observe := func(called, returned int64, written, read []uint64) {
		for _, value := range written {
			acknowledgedAt[value] = returned
		}
		for _, value := range read {
			if at, known := acknowledgedAt[value]; known && value != 0 && at < called {
				first, last := run.epochs(at, called)
				survived = survived || first < last
			}
		}
	}

	for _, o := range run.Env.Recorder.History.Keyed().Ops {
		if o.Outcome == checkers.Committed {
			observe(o.Call, o.Return, o.Values, o.Results)
		}
	}
	for _, o := range run.ops {
		if o.committed() {
			observe(o.Call, o.Return, numbers(o.In.Values), numbers(o.Out.Values))
		}
	}
	return survived
}

func numbers(values []string) (all []uint64) {
	for _, value := range values {
		all = append(all, number(value))
	}
	return all
}
