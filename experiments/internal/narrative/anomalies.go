package narrative

import (
	"fmt"
	"slices"
	"sort"
	"strings"

	"tornpage/checkers"
	"tornpage/internal/format"
)

// anomalies states each anomaly of PostgreSQL's streaming replication that the run had. The statement begins with the first one.
func (t *teller) anomalies() (Statement, bool) {
	s := Statement{Kind: Anomalies, From: t.cutAt, To: t.cutAt, Numbers: Numbers{}}
	var clauses []string
	add := func(name string, n int, layout, noun string) {
		if n > 0 {
			s.Numbers[name] = int64(n)
			clauses = append(clauses, fmt.Sprintf(layout, format.Plural(n, noun)))
		}
	}

	for _, v := range t.Verdicts {
		if v.Evidence.Excused > 0 && v.Evidence.Event > 0 {
			s.From = min(s.From, t.Log.TimeOf(v.Evidence.Event))
		}
		switch v.Check {
		case "views":
			add("long_forks", v.Evidence.Excused, "%s on the writer saw two commits in the opposite order to a read on the standby (a long fork)", "read")
		case "read-your-writes":
			add("missed_own_write", v.Evidence.Excused, "%s missed the client's own write despite remote_apply", "read")
		}
	}
	add("rewound_reads", t.countRewoundReads(&s), "a restarted standby answered %s from an older state than it had shown before", "read")

	var lost checkers.StandbyLoss
	acknowledged := 0
	for _, r := range t.Rollbacks {
		if r.Standby == (checkers.StandbyLoss{}) || !r.Failover { // PostgreSQL loses none of these in a restart
			continue
		}
		s.From, acknowledged = min(s.From, t.Log.TimeOf(r.Event)), acknowledged+r.Commits
		lost.Recovered += r.Standby.Recovered
		lost.Cancelled += r.Standby.Cancelled
		lost.Unsynced += r.Standby.Unsynced
	}
	add("lost_recovered", lost.Recovered, "a failover lost %s that a restarted writer had shown without waiting for the standby", "commit")
	add("lost_cancelled", lost.Cancelled, "a failover lost %s whose wait for the standby was cancelled", "commit")
	add("lost_unsynced", lost.Unsynced, "a failover lost %s that the standby had written but not synced (remote_write)", "commit")
	if silent := lost.Cancelled + lost.Unsynced - acknowledged; silent > 0 {
		clauses = append(clauses, fmt.Sprintf("%d of those changed no row, or no client learned of the commit", silent))
	}

	s.Text = "As in PostgreSQL, " + strings.Join(clauses, nextLine)
	return s, clauses != nil
}

// countRewoundReads counts the reads on a replica whose snapshot is older than one that the replica had returned before they began.
// It moves the start of s back to the first of them.
func (t *teller) countRewoundReads(s *Statement) (n int) {
	if !t.History.Contract.ReplicaRewinds {
		return 0
	}
	reads := t.operations(func(op *checkers.Op) bool {
		return op.Outcome == checkers.Committed && op.Token != 0 && !t.IsWrite(op) && t.onReplica(op)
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
			s.From = min(s.From, read.End)
		}
	}
	return n
}
