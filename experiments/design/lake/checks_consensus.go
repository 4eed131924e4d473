package lake

import (
	"cmp"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/lake"
	"tornpage/engine/lake/config"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/watch"
)

// consensusLog is what the safekeepers' messages have shown of one timeline.
type consensusLog struct {
	memberships  []lake.Membership // oldest first
	membershipAt time.Duration     // when the last one was added
	votes        map[uint64][]vote // by term
	granted      map[uint64]uint64 // by copy: the highest term in any reply before its last
	flushed      map[flushID]wal.LSN
	lastCommits  map[uint64]position // by generation: the last commit whose quorum is of no later one
}

type vote struct {
	member     lake.Member
	membership lake.Membership // of the request
	log        position
}

// flushID names a copy's acknowledgements to the leader of a term, in one generation.
type flushID struct{ term, generation, copy uint64 }

// position is the end of a log, ordered by term and then by LSN.
type position struct {
	term uint64
	lsn  wal.LSN
}

func (p position) before(q position) bool {
	return cmp.Or(cmp.Compare(p.term, q.term), cmp.Compare(p.lsn, q.lsn)) < 0
}

func newConsensusLog() consensusLog {
	return consensusLog{votes: map[uint64][]vote{}, granted: map[uint64]uint64{}, flushed: map[flushID]wal.LSN{}, lastCommits: map[uint64]position{}}
}

// isQuorumOf and isQuorum state the quorums independently of the engine.
func (c *checker) isQuorumOf(set []lake.Member, agrees func(lake.Member) bool) bool {
	count := 0
	for _, m := range set {
		if agrees(m) {
			count++
		}
	}
	return count >= c.cfg.Quorum.Size
}

func (c *checker) isQuorum(m lake.Membership, agrees func(lake.Member) bool) bool {
	return c.isQuorumOf(m.Members, agrees) && (len(m.Next) == 0 || c.isQuorumOf(m.Next, agrees))
}

// watchSafekeeper returns the machine for a boot of a safekeeper. c may be nil.
func (c *checker) watchSafekeeper(m host.Machine) host.Machine {
	if c == nil {
		return m
	}
	return watch.Conns(c.watchJournal(m), c.cfg.WithDefaults().Port, func(peer host.Addr) watch.Tap {
		if slices.Contains(c.cfg.Safekeepers, m.NameOf(peer)) {
			return watch.Tap{} // peer recovery, whose results the other replies show
		}
		pending := map[uint64]func(reply []byte){}
		return watch.Tap{
			Received: func(b []byte) {
				f := lake.SplitFrame(b)
				if check := c.safekeeperRequest(m.Name(), f); check != nil {
					pending[f.ID] = check
				}
			},
			Sending: func(b []byte) {
				f := lake.SplitFrame(b)
				if check := pending[f.ID]; check != nil && f.Succeeded {
					check(f.Body)
				}
				delete(pending, f.ID)
			},
		}
	})
}

// safekeeperRequest returns the check of a request's reply, or nil.
func (c *checker) safekeeperRequest(node string, f lake.Frame) func(reply []byte) {
	if f.ID == 0 {
		return nil
	}
	if req := new(lake.AppendRequest); lake.DecodeAs(f, req) {
		return func([]byte) { c.appended(node, req) }
	}
	if req := new(lake.VoteRequest); lake.DecodeAs(f, req) {
		return func(b []byte) {
			if reply := new(lake.VoteReply); lake.Decode(b, reply) && reply.Granted {
				c.voted(req, &reply.State)
			}
		}
	}
	if req := new(lake.ElectedRequest); lake.DecodeAs(f, req) {
		c.checkElection(req)
		return func([]byte) {
			c.noteFlushed(c.journals[node].replied)
		}
	}
	if req := new(lake.ReadWALRequest); lake.DecodeAs(f, req) {
		return func(b []byte) {
			if reply := new(lake.WALReply); lake.Decode(b, reply) && len(reply.Records) > 0 {
				c.requireCommitted(node, req.Timeline, req.From+wal.LSN(len(reply.Records)))
				c.matchRecords(node, req.Timeline, req.From, reply.Records)
			}
		}
	}
	if req := new(lake.ReadShardWALRequest); lake.DecodeAs(f, req) {
		return func(b []byte) {
			if reply := (&lake.ShardWAL{From: req.From}); lake.Decode(b, reply) && reply.End != req.From {
				c.shardWALRead(node, req, reply)
			}
		}
	}
	return nil
}

// voted verifies that a safekeeper votes once per term, and not in an older generation (rule L1).
func (c *checker) voted(req *lake.VoteRequest, s *lake.CopyState) {
	l := c.log(req.Timeline)
	if earlier := l.granted[s.Member.Copy]; req.Term <= earlier || req.Membership.Generation != s.Membership.Generation {
		c.fail(checkElections, req.Timeline, "%s voted in term %d and generation %d, but had accepted term %d and generation %d",
			s.Member.Node, req.Term, req.Membership.Generation, earlier, s.Membership.Generation)
	}
	log := position{lsn: s.FlushLSN}
	for _, start := range s.History {
		if start.LSN <= s.FlushLSN {
			log.term = start.Term
		}
	}
	l.votes[req.Term] = append(l.votes[req.Term], vote{s.Member, req.Membership, log})
}

// checkElection verifies that a leader has the votes of a quorum, none of whose logs is more
// advanced than its own (rule L3).
func (c *checker) checkElection(req *lake.ElectedRequest) {
	n := len(req.History)
	term, own := req.History[n-1].Term, position{req.History[max(0, n-2)].Term, req.History[n-1].LSN}
	votes := c.log(req.Timeline).votes[term]
	elects := func(first vote) bool {
		return c.isQuorum(first.membership, func(m lake.Member) bool {
			return slices.ContainsFunc(votes, func(v vote) bool {
				return v.member == m && v.membership.Generation == first.membership.Generation && !own.before(v.log)
			})
		})
	}
	if !slices.ContainsFunc(votes, elects) {
		c.fail(checkElections, req.Timeline, "term %d continues the WAL of term %d at %v, but no quorum has voted for it with at most that WAL", term, own.term, own.lsn)
	}
}

// appended verifies that a safekeeper takes WAL only from the leader that it follows, in its
// own term and generation (rule L2).
func (c *checker) appended(node string, req *lake.AppendRequest) {
	s := c.journals[node].replied
	if s.Timeline != req.Timeline || s.Term != req.Term || s.LeaderTerm != req.Term || s.Generation != req.Generation {
		c.fail(checkElections, req.Timeline, "%s accepted WAL of term %d and generation %d, but is in term %d and generation %d, and follows term %d",
			node, req.Term, req.Generation, s.Term, s.Generation, s.LeaderTerm)
	}
	c.noteFlushed(s)
}

func (c *checker) noteFlushed(s config.SafekeeperState) {
	if s.Term == s.LeaderTerm {
		c.log(s.Timeline).flushed[flushID{s.Term, s.Generation, s.Copy}] = s.FlushLSN
	}
}

// requireQuorum verifies that a quorum has acknowledged a commit in its term and in one
// generation (rule L4).
func (c *checker) requireQuorum(id lake.TimelineID, term uint64, end wal.LSN) {
	l := c.log(id)
	for _, m := range slices.Backward(l.memberships) {
		if c.isQuorum(m, func(member lake.Member) bool { return l.flushed[flushID{term, m.Generation, member.Copy}] >= end }) {
			if commit := (position{term, end}); l.lastCommits[m.Generation].before(commit) {
				l.lastCommits[m.Generation] = commit
			}
			return
		}
	}
	c.fail(checkElections, id, "term %d committed up to %v, which no quorum of any membership has acknowledged in that term", term, end)
}

// requireCommitted verifies that readers get committed WAL only (rule L5).
func (c *checker) requireCommitted(node string, id lake.TimelineID, end wal.LSN) {
	if committed := c.log(id).commitLSN; end > committed {
		c.fail(checkLogs, id, "%s gave a reader WAL up to %v, but only %v is committed", node, end, committed)
	}
}
