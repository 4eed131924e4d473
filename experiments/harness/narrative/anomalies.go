package narrative

import (
	"slices"
	"sort"
	"time"

	"tornpage/checkers"
)

// anomalies counts what PostgreSQL's streaming replication allows, and the strict design rules out.
type anomalies struct {
	from                                     time.Duration // of the first one
	longForks, missedOwnWrites, rewoundReads int
	lost                                     checkers.StandbyLoss
	acknowledged                             int // of the lost commits
}

func (d *detector) findAnomalies() *anomalies {
	a := &anomalies{from: d.cutAt}
	for _, v := range d.Verdicts {
		if v.Evidence.Excused > 0 && v.Evidence.Event > 0 {
			a.from = min(a.from, d.Log.TimeOf(v.Evidence.Event))
		}
		switch v.Check {
		case "views":
			a.longForks = v.Evidence.Excused
		case "read-your-writes":
			a.missedOwnWrites = v.Evidence.Excused
		}
	}
	a.rewoundReads = d.countRewoundReads(a)

	for _, r := range d.Rollbacks {
		if r.Standby == (checkers.StandbyLoss{}) || !r.Failover { // PostgreSQL loses none of these in a restart
			continue
		}
		a.from, a.acknowledged = min(a.from, d.Log.TimeOf(r.Event)), a.acknowledged+r.Commits
		a.lost.Recovered += r.Standby.Recovered
		a.lost.Cancelled += r.Standby.Cancelled
		a.lost.Unsynced += r.Standby.Unsynced
	}

	if a.longForks+a.missedOwnWrites+a.rewoundReads+a.lost.Recovered+a.lost.Cancelled+a.lost.Unsynced == 0 {
		return nil
	}
	return a
}

// countRewoundReads counts the reads on a replica whose snapshot is older than one that the replica had returned before they began.
// It moves the start of a back to the first of them.
func (d *detector) countRewoundReads(a *anomalies) (n int) {
	if !d.History.Contract.ReplicaRewinds {
		return 0
	}
	reads := d.operations(func(op *checkers.Op) bool {
		return op.Outcome == checkers.Committed && op.Token != 0 && !d.IsWrite(op) && d.onReplica(op)
	})
	reads = byReturn(reads)

	// newest[i] is the read with the newest snapshot up to reads[i], since the standby was last another server.
	newest := slices.Clone(reads)
	for i, read := range reads {
		if i > 0 && newest[i-1].Host == read.Host && newest[i-1].Token > read.Token {
			newest[i] = newest[i-1]
		}

		earlier := sort.Search(i, func(j int) bool { return reads[j].Return >= read.Call })
		if earlier > 0 && newest[earlier-1].Host == read.Host && newest[earlier-1].Token > read.Token {
			n++
			a.from = min(a.from, read.End)
		}
	}
	return n
}
