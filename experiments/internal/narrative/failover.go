package narrative

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/checkers"
)

// failover states the changes of the writer before the final power cut.
func (t *teller) failover() (Statement, bool) {
	if !t.OneWriter {
		return Statement{}, false
	}
	writers := slices.DeleteFunc(slices.Clone(t.History.Boots), func(b checkers.Boot) bool {
		return b.Follower || t.afterFinalCut(b.OpenedAt)
	})
	slices.SortStableFunc(writers, func(a, b checkers.Boot) int { return cmp.Compare(a.OpenedAt, b.OpenedAt) })

	var changes []string
	var handovers []span
	for i := 1; i < len(writers); i++ {
		if old, next := writers[i-1], writers[i]; old.Host != next.Host {
			opened := t.Log.timeOf(next.OpenedAt)
			changes = append(changes, fmt.Sprintf("from %s to %s at %s", old.Host, next.Host, formatTime(opened)))
			handovers = append(handovers, span{t.Log.timeOf(max(old.OpenedAt, t.lastCommitBefore(next.OpenedAt))), opened})
		}
	}
	if len(changes) == 0 {
		return Statement{}, false
	}

	actions, during := t.faultsIn(handovers...)
	return Statement{
		Kind: Failover, Text: "The writer failed over " + shortList(changes, "more time") + during,
		From: handovers[0].to, To: handovers[len(handovers)-1].to, Faults: actions, Numbers: Numbers{"failovers": int64(len(changes))},
	}, true
}
