package narrative

import (
	"slices"

	"tornpage/checkers"
)

// lostCommits are the commits that recoveries discarded: those that the design reports, and the others.
type lostCommits struct {
	reported, unreported losses
	allowed              *Finding // that the design reports any loss at all, however small; may be nil
}

// losses are the rollbacks that lost commits before the final power cut, and those that did so in it.
type losses struct {
	planned, final checkers.Rollbacks
	finding        *Finding // has for each of their commits the outage that lost it; nil if their times are not known
}

func (d *detector) findLostCommits() *lostCommits {
	unreported := d.unreportedLosses()
	if d.Rollbacks.Commits() == 0 && unreported == nil {
		return nil
	}

	l := &lostCommits{reported: d.sortLosses("lost", d.Rollbacks), unreported: d.sortLosses("lost unreported", unreported)}
	if d.Log != nil && d.Passed && unreported == nil {
		l.allowed = d.count("allowed loss", []span{{}})
	}
	return l
}

func (d *detector) sortLosses(name string, rs checkers.Rollbacks) (l losses) {
	for _, r := range rs {
		switch {
		case r.Commits == 0:
		case d.AfterFinalCrash(r.Event):
			l.final = append(l.final, r)
		default:
			l.planned = append(l.planned, r)
		}
	}
	if d.Log == nil || slices.ContainsFunc(l.planned, func(r checkers.Rollback) bool { return r.Event == 0 }) {
		return l
	}

	var outages []span
	for _, r := range l.planned {
		outage := span{d.Log.TimeOf(d.lastCommitBefore(r.Event)), d.Log.TimeOf(r.Event)}
		outages = append(outages, slices.Repeat([]span{outage}, r.Commits)...)
	}
	l.finding = d.count(name, outages)
	return l
}

// isBeyondRecovery reports whether a writer's recovery ended before a commit that had been acknowledged.
func isBeyondRecovery(commit *checkers.Op, writer checkers.Boot) bool {
	return writer.End != 0 && commit.Return < writer.OpenedAt && commit.Token > writer.End
}

// unreportedLosses returns, by recovery, the acknowledged writes that are in none of the run's
// rollbacks, although their commit LSN lies beyond the end of the WAL that a later writer recovered.
func (d *detector) unreportedLosses() (all checkers.Rollbacks) {
	surviving := slices.DeleteFunc(slices.Clone(d.commits), func(op *checkers.Op) bool { return RolledBack(d.Rollbacks, op) })
	if len(surviving) == 0 {
		return nil
	}

	writers := d.writerBoots()
	for i, boot := range writers[1:] {
		// Later commits reuse the LSNs of lost ones, so each write counts only at the first recovery that lacks it.
		before := len(surviving)
		surviving = slices.DeleteFunc(surviving, func(op *checkers.Op) bool { return isBeyondRecovery(op, boot) })

		if lost := before - len(surviving); lost > 0 {
			previous := writers[i]
			all = append(all, checkers.Rollback{Event: boot.OpenedAt, Failover: boot.Host != previous.Host, Commits: lost})
		}
	}
	return all
}

// RolledBack reports whether a commit is, or may be, among those that rollbacks have lost.
func RolledBack(rs checkers.Rollbacks, commit *checkers.Op) bool {
	return rs.Fate(checkers.Access{Token: commit.Token, Call: commit.Call, Return: commit.Return, Writes: true}) != checkers.Survived
}
