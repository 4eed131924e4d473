package safekeeper

import (
	"tornpage/engine/host"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/lake/internal/walstream"
	"tornpage/engine/wal"
)

// handleHeartbeat applies the cluster map and starts the background work that
// the controller asks for.
func (s *server) handleHeartbeat(req *proto.Heartbeat, r rpc.Responder) {
	for _, a := range s.sortedCopies() {
		s.applyMap(a, &req.Map)
	}
	segment := wal.LSN(s.cfg.SegmentBytes)
	if s.m.Now()-s.lastArchive >= s.cfg.FlushInterval {
		segment, s.lastArchive = 1, s.m.Now()
	}
	for _, d := range req.Directives {
		if t := req.Map.Timeline(d.Timeline); t != nil && d.Create && s.copies[t.ID] == nil {
			s.createCopy(t)
		}
		a := s.copies[d.Timeline]
		if a == nil || !a.Membership.Contains(a.Member) {
			continue
		}
		a.raiseTerm(d.MinTerm)
		if a.Following().Less(d.Following) || a.CommitLSN < d.CommitLSN {
			s.startRecovery(a)
		}
		if d.Archive && !a.archiving && a.CommitLSN >= a.ArchiveLSN+segment {
			a.archiving = true
			s.m.Go("offload WAL", func() { s.archive(a) })
		}
	}
	s.trimJournal()
	reply, copies := &proto.HeartbeatReply{}, s.sortedCopies()
	for _, a := range copies {
		a.saveCommit()
		reply.Copies = append(reply.Copies, a.CopyState)
	}
	s.replyWhenSynced(r, reply, nil, copies...)
}

// applyMap updates or deletes a copy. A copy joins in the generation after its
// creation or never, so even a delayed map cannot delete a member.
func (s *server) applyMap(a *acceptor, m *proto.ClusterMap) {
	t := m.Timeline(a.Timeline)
	excluded := t != nil && t.Membership.Generation > a.CreatedIn && !t.Membership.Contains(a.Member)
	switch {
	case excluded || m.Deleted(a.Timeline):
		delete(s.copies, a.Timeline)
		s.log(journalRecord{kind: recordDelete, timeline: a.Timeline})
		s.m.Mark("safekeeper.copy-deleted")
	case t != nil:
		a.adoptMembership(t.Membership)
		a.removeWAL(t)
	}
}

func (s *server) createCopy(t *proto.Timeline) {
	a := &acceptor{server: s, CopyState: proto.CopyState{
		Timeline: t.ID, Member: proto.Member{Node: s.m.Name(), Copy: proto.UniqueID(s.m, &s.rand)},
		CreatedIn: t.Membership.Generation, Membership: t.Membership, History: proto.History{{LSN: t.StartLSN}},
		StartLSN: t.StartLSN, FlushLSN: t.StartLSN, CommitLSN: t.StartLSN, ArchiveLSN: t.StartLSN,
	}}
	s.copies[t.ID] = a
	a.save()
}

// startRecovery fetches missing WAL from the first peer that has any.
func (s *server) startRecovery(a *acceptor) {
	if a.recovering {
		return
	}
	a.recovering = true
	s.m.Go("peer recovery", func() {
		nodes := a.Membership.Nodes()
		for range nodes {
			if node := nodes[a.recoverFrom%len(nodes)]; node != s.m.Name() && s.recoverFrom(a, node) {
				break
			}
			a.recoverFrom++
		}
		a.recovering = false
	})
}

// recoverFrom copies a peer's WAL and reports whether it gained anything.
func (s *server) recoverFrom(a *acceptor, node string) (gained bool) {
	for s.journal.Wait(s.journal.End()) == nil {
		var reply proto.RecoverReply
		err := s.peers.Call(node, &proto.Recover{Timeline: a.Timeline, History: a.History, FlushLSN: a.FlushLSN}, &reply, host.WaitLogServer)
		position, commit := a.Following(), a.CommitLSN
		if err != nil || s.copies[a.Timeline] != a || a.catchUp(&reply) != nil || a.Following() == position && a.CommitLSN == commit {
			break
		}
		gained = true
		s.m.Mark("safekeeper.recovered")
		if a.FlushLSN >= reply.State.FlushLSN {
			break
		}
	}
	return gained
}

// archive offloads committed WAL. After a failure, a later heartbeat retries.
func (s *server) archive(a *acceptor) {
	var segments []span
	end := a.ArchiveLSN
	for end < a.CommitLSN {
		segment := a.wal.span(end, a.CommitLSN, s.cfg.SegmentBytes)
		if len(segment) == 0 {
			break
		}
		segments, end = append(segments, segment), segment[len(segment)-1].end()
	}
	upload := func(i int) error {
		records, err := s.load(segments[i])
		if err != nil {
			return err
		}
		return walstream.Archive(s.store, a.Timeline, segments[i][0].lsn, records)
	}
	if rpc.Parallel(s.m, len(segments), s.cfg.Transfers, upload) == nil {
		a.ArchiveLSN = max(a.ArchiveLSN, end)
		s.m.Mark("safekeeper.wal-archived")
	}
	a.archiving = false
}
