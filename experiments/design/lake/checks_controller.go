package lake

import (
	"fmt"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/lake"
	"tornpage/engine/objects"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/watch"
)

const clusterMapKey = "cluster-map"

// mapModel is what the controller has stored and published.
type mapModel struct {
	published *lake.ClusterMap // the newest in a heartbeat
	stored    uint64           // the highest version that has reached the object store
}

// watchController returns the machine for a boot of the controller. c may be nil.
func (c *checker) watchController(m host.Machine) host.Machine {
	if c == nil {
		return m
	}
	var last *lake.ClusterMap // that this boot has tried to store
	published := false        // it has stored one, so each further map follows from the one before
	m = watch.Conns(m, c.cfg.Objects.ListenPort(), func(host.Addr) watch.Tap {
		return watch.Tap{Sending: func(b []byte) {
			next := new(lake.ClusterMap)
			if change, ok := objects.DecodeChange(b); ok && change.Key == clusterMapKey && lake.Decode(change.Body, next) {
				if last != nil && next.Version == last.Version+1 && published {
					c.checkMapChange(last, next)
				}
				last = next
				c.noteMemberships(next)
			}
		}}
	})
	return watch.Conns(m, c.cfg.WithDefaults().Port, func(peer host.Addr) watch.Tap {
		heartbeats := map[uint64]bool{} // that a pageserver has not answered
		return watch.Tap{
			Sending: func(b []byte) {
				if f, req := lake.SplitFrame(b), new(lake.HeartbeatRequest); lake.DecodeAs(f, req) {
					heartbeats[f.ID] = slices.Contains(c.cfg.Pageservers, m.NameOf(peer))
					published = true
					c.mapPublished(&req.Map)
				}
			},
			Received: func(b []byte) {
				f, reply := lake.SplitFrame(b), new(lake.HeartbeatReply)
				if heartbeats[f.ID] && f.Succeeded && lake.Decode(f.Body, reply) {
					c.noteUploads(reply)
				}
				delete(heartbeats, f.ID)
			},
		}
	})
}

// noteMemberships records the memberships that computes may learn. A later controller may
// reuse the generation of a map that was never stored.
func (c *checker) noteMemberships(m *lake.ClusterMap) {
	for _, t := range m.Timelines {
		l := c.log(t.ID)
		if n := len(l.memberships); n == 0 || !sameMembership(l.memberships[n-1], t.Membership) {
			l.memberships, l.membershipAt = append(l.memberships, t.Membership), c.env.World.Now()
		}
	}
}

func sameMembership(a, b lake.Membership) bool {
	return a.Generation == b.Generation && slices.Equal(a.Members, b.Members) && slices.Equal(a.Next, b.Next)
}

// mapPublished verifies that a map is stored before it is published, and that each
// attachment has a higher generation, also across restarts of the controller (rule L9).
func (c *checker) mapPublished(m *lake.ClusterMap) {
	c.checks[checkMap].Count(1)
	if m.Version > c.stored {
		c.fail(checkMap, lake.Main, "the controller published version %d of its map, but has stored only version %d", m.Version, c.stored)
	}
	old := c.published
	if old != nil && m.Version <= old.Version {
		return // a heartbeat may have waited for its connection
	}
	c.published = m
	for i := 0; old != nil && i < len(m.Shards); i++ {
		if a, was := m.Shards[i], old.Shards[i]; a != was && a.Generation <= was.Generation {
			c.fail(checkMap, lake.Main, "shard %d is attached anew in generation %d, after generation %d", i, a.Generation, was.Generation)
		}
	}
}

// noteUploads records the progress of current attachments. A stale owner's index is never read again.
func (c *checker) noteUploads(reply *lake.HeartbeatReply) {
	for _, p := range reply.Progress {
		if l := c.log(p.Timeline); p.Generation >= c.published.Shards[p.Shard].Generation {
			l.reported[p.Shard] = max(l.reported[p.Shard], p.UploadedLSN)
		}
	}
}

// checkMapChange verifies a map that the controller is about to store against the one before.
func (c *checker) checkMapChange(old, next *lake.ClusterMap) {
	for _, t := range old.Timelines {
		c.log(t.ID).deleting = next.Timeline(t.ID) == nil
	}
	for i := range next.Timelines {
		t := &next.Timelines[i]
		was, parent := old.Timeline(t.ID), next.Timeline(t.Parent)
		switch {
		case parent == nil: // rule L10
			c.fail(checkRetention, t.ID, "the parent of the branch is being deleted")
		case was == nil && t.StartLSN < parent.CutoffLSN:
			c.fail(checkRetention, t.ID, "the branch begins at %v, below its parent's GC cutoff %v", t.StartLSN, parent.CutoffLSN)
		case was != nil:
			c.checkHorizons(was, t)
			c.checkMembership(t.ID, was.Membership, t.Membership)
		}
	}
}

// checkHorizons verifies the LSNs below which WAL and layers may be removed (rules L7 and L10).
func (c *checker) checkHorizons(was, t *lake.MapTimeline) {
	l := c.log(t.ID)
	if reported := slices.Min(l.reported); t.UploadedLSN > max(was.UploadedLSN, reported) {
		c.fail(checkRetention, t.ID, "the controller releases the WAL up to %v, but the current owner of a shard has reported layers only up to %v", t.UploadedLSN, reported)
	}
	if archived := l.archivedFrom(was.ArchiveLSN); t.ArchiveLSN > archived {
		c.fail(checkRetention, t.ID, "the controller counts the WAL up to %v as archived, but the archive ends at %v", t.ArchiveLSN, archived)
	}
	if t.CutoffLSN < was.CutoffLSN || t.CutoffLSN > max(was.CutoffLSN, t.UploadedLSN) {
		c.fail(checkRetention, t.ID, "the GC cutoff moves from %v to %v, with layers uploaded up to %v", was.CutoffLSN, t.CutoffLSN, t.UploadedLSN)
	}
}

// checkMembership verifies that members change through a joint membership, which ends only when
// the old members can commit no more and the new ones have all that they did commit (rule L6).
func (c *checker) checkMembership(id lake.TimelineID, was, next lake.Membership) {
	if was.Generation == 0 || sameMembership(was, next) {
		return
	}
	begins := len(was.Next) == 0 && len(next.Next) > 0 && slices.Equal(next.Members, was.Members)
	ends := len(next.Next) == 0 && slices.Equal(next.Members, was.Next)
	if next.Generation != was.Generation+1 || !begins && !ends {
		c.fail(checkMap, id, "membership %d is replaced by membership %d without a joint one", was.Generation, next.Generation)
	}
	if !ends {
		return
	}
	l := c.log(id)
	if c.isQuorumOf(was.Members, func(m lake.Member) bool { return l.replied[m.Copy].Generation < was.Generation }) {
		c.fail(checkMap, id, "joint membership %d ends although a quorum of the old members has not entered it", was.Generation)
	}
	for generation := range was.Generation {
		commit := l.lastCommits[generation]
		has := func(m lake.Member) bool {
			s := l.replied[m.Copy]
			return s.Term >= commit.term && s.LeaderTerm >= commit.term && s.FlushLSN >= commit.lsn
		}
		if !c.isQuorumOf(next.Members, has) {
			c.fail(checkMap, id, "joint membership %d ends before a quorum of the new members has the commit at %v of term %d", was.Generation, commit.lsn, commit.term)
		}
	}
}

// watchStore returns the machine for a boot of the object store. c may be nil.
func (c *checker) watchStore(m host.Machine) host.Machine {
	if c == nil {
		return m
	}
	return watch.Objects(m, c.cfg.Objects, func(by string, change objects.Change) (done func()) {
		var id lake.TimelineID
		var segment lsnRange
		if next := new(lake.ClusterMap); change.Key == clusterMapKey && lake.Decode(change.Body, next) {
			c.stored = max(c.stored, next.Version)
		} else if _, err := fmt.Sscanf(change.Key, "wal/%08x/%016x-%016x", &id, &segment.last, &segment.first); err == nil {
			return c.changeArchive(by, id, segment, change)
		}
		return nil
	})
}

// changeArchive verifies that the archive gets committed WAL only (rule L5), and keeps it
// above the GC cutoff (L10).
func (c *checker) changeArchive(by string, id lake.TimelineID, segment lsnRange, change objects.Change) (done func()) {
	l := c.log(id)
	if change.Delete {
		if t := c.published.Timeline(id); t != nil && segment.last > max(l.cutoff, t.CutoffLSN) && !l.deleting {
			c.fail(checkRetention, id, "%s deleted the archived WAL up to %v, above the GC cutoff %v", by, segment.last, l.cutoff)
		}
		return nil
	}
	if segment.last > l.commitLSN {
		c.fail(checkLogs, id, "%s archived WAL up to %v, but only %v is committed", by, segment.last, l.commitLSN)
	}
	return func() { l.archive = append(l.archive, segment) }
}

// archivedFrom returns how far the archived segments lead from an LSN without a gap.
func (l *observedLog) archivedFrom(lsn wal.LSN) wal.LSN {
	l.archivedLSN = max(l.archivedLSN, lsn)
	for before := -1; before != len(l.archive); {
		before = len(l.archive)
		l.archive = slices.DeleteFunc(l.archive, func(segment lsnRange) bool {
			if segment.first > l.archivedLSN {
				return false
			}
			l.archivedLSN = max(l.archivedLSN, segment.last)
			return true
		})
	}
	return l.archivedLSN
}
