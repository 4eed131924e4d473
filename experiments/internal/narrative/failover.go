package narrative

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/checkers"
)

// failover states the changes of the writer before the final power cut.
func (t *teller) failover() (Statement, bool) {
	if t.FirstWriter == "" {
		return t.takeover()
	}

	writers := slices.DeleteFunc(t.writerBoots(), func(b checkers.Boot) bool { return t.afterFinalCut(b.OpenedAt) })
	var changes []string
	var handovers []span
	for i := 1; i < len(writers); i++ {
		if old, next := writers[i-1], writers[i]; old.Host != next.Host {
			opened := t.Log.timeOf(next.OpenedAt)
			changes = append(changes, fmt.Sprintf("from %s to %s at %s", old.Host, next.Host, formatTime(opened)))
			handovers = append(handovers, span{t.Log.timeOf(max(old.OpenedAt, t.lastCommitBefore(next.OpenedAt))), opened})
		}
	}
	return t.describeFailovers("The writer failed over ", changes, handovers)
}

// writerBoots returns the boots that opened as the writer, in order. An entry for FirstWriter
// precedes them, because that server has the role even if it fails before it opens.
func (t *teller) writerBoots() []checkers.Boot {
	boots := append([]checkers.Boot{{Host: t.FirstWriter}}, t.History.Boots...)
	boots = slices.DeleteFunc(boots, func(b checkers.Boot) bool { return b.Follower })
	slices.SortStableFunc(boots, func(a, b checkers.Boot) int { return cmp.Compare(a.OpenedAt, b.OpenedAt) })
	return boots
}

// takeover is the failover of a system without a single writer: a server with peers in its role
// stopped, and a write that began afterwards was acknowledged while it was still down.
func (t *teller) takeover() (Statement, bool) {
	var changes []string
	var handovers []span
	for _, outage := range t.Log.outages {
		hasPeers := func(role Role) bool { return len(role.Servers) > 1 && slices.Contains(role.Servers, outage.process) }
		during := func(op *checkers.Op) bool { return outage.from < op.Start && op.End < min(outage.to, t.cutAt) }

		if first := slices.IndexFunc(t.commits, during); first >= 0 && slices.ContainsFunc(t.Roles, hasPeers) {
			resumed := t.commits[first].End
			changes = append(changes, fmt.Sprintf("from %s between %s and %s", outage.process, formatTime(outage.from), formatTime(resumed)))
			handovers = append(handovers, span{outage.from, resumed})
		}
	}
	return t.describeFailovers("The other servers took over ", changes, handovers)
}

func (t *teller) describeFailovers(subject string, changes []string, handovers []span) (Statement, bool) {
	if len(changes) == 0 {
		return Statement{}, false
	}

	byEnd := func(a, b span) int { return cmp.Compare(a.to, b.to) }
	actions, during := t.faultsIn(handovers...)
	return Statement{
		Kind: Failover, Text: subject + shortList(changes, "more time") + during,
		From: slices.MinFunc(handovers, byEnd).to, To: slices.MaxFunc(handovers, byEnd).to, Faults: actions, Numbers: Numbers{"failovers": int64(len(changes))},
	}, true
}
