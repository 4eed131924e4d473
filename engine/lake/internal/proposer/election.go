// Package proposer is the compute side of lake's WAL consensus: it wins a term,
// streams WAL to the safekeepers and computes the commit LSN.
package proposer

import (
	"fmt"
	"slices"
	"time"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/lake/config"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/wal"
)

// Owner is how a proposer calls back. None of the functions may block.
type Owner struct {
	// Membership returns the controller's membership as last seen, and refreshes it.
	Membership func() proto.Membership
	// Committed reports a new commit LSN.
	Committed func(wal.LSN)
	// Fenced reports that another compute has taken over. It must close the client.
	Fenced func(error)
}

// Proposer leads one timeline. Call Elect, then Start, then Append and Flush.
// It stops when its RPC client is closed.
type Proposer struct {
	m        host.Machine
	cfg      *config.Config
	client   *rpc.Client
	timeline proto.TimelineID
	owner    Owner
	rand     host.Rand
	changed  *host.Cond // a reply arrived during an election or Drain

	membership  proto.Membership
	history     proto.History // ends with the term that this proposer won
	highestTerm uint64        // seen on any safekeeper
	streams     []*stream     // empty between terms
	started     bool

	buffer    []byte // WAL from bufferLSN on
	bufferLSN wal.LSN
	flushLSN  wal.LSN // WAL up to here should be sent
	commitLSN wal.LSN
	outgoing  proto.Append // reused: the client encodes a request at once
}

// New returns a proposer that has not yet contacted anyone.
func New(m host.Machine, cfg *config.Config, client *rpc.Client, timeline proto.TimelineID, owner Owner) *Proposer {
	return &Proposer{
		m: m, cfg: cfg, client: client, timeline: timeline, owner: owner,
		rand: m.Rand("proposer.backoff", uint64(timeline)), changed: m.NewCond(host.WaitLogServer),
	}
}

// Elect wins a term and blocks until a quorum holds the WAL up to its start.
// Only then is it final which WAL of earlier computes survives.
func (p *Proposer) Elect() (proto.TermStart, error) {
	for failures := 0; p.client.Err() == nil; failures++ {
		if term, donor := p.campaign(); donor != nil {
			p.bufferLSN = donor.FlushLSN
			p.lead(donor.History.UpTo(donor.FlushLSN), term)
			// If the donor fails before anyone copies its WAL, only a new election helps.
			rpc.Await(p.m, p.changed, 2*p.cfg.Timeout, func() bool { return p.quorumLSN() != 0 || len(p.streams) == 0 })
			if p.quorumLSN() != 0 && p.client.Err() == nil {
				return p.history.Last(), nil
			}
			p.closeStreams()
		}
		p.pause(failures)
	}
	return proto.TermStart{}, p.client.Err()
}

// Start publishes the term's start as committed. Call it directly after Elect,
// without blocking in between.
func (p *Proposer) Start() {
	p.started, p.commitLSN = true, p.bufferLSN
	p.commit(p.bufferLSN)
	p.m.After(p.cfg.Timeout, p.keepAlive)
}

// reelect continues this compute's log in a new term, after a safekeeper voted
// for a candidate that may never have taken over.
func (p *Proposer) reelect() {
	for failures := 0; p.client.Err() == nil; failures++ {
		p.pause(failures)
		if term, donor := p.campaign(); donor != nil {
			p.m.Mark("proposer.reelected")
			p.lead(p.history, term)
			return
		}
	}
}

// pause waits a random time, so that competing candidates fall out of step.
func (p *Proposer) pause(failures int) {
	d := rpc.Backoff(failures, p.cfg.Timeout)
	p.m.Sleep(d/2 + time.Duration(p.rand.N(uint64(d)+1)))
}

// campaign runs one election. It returns the voter with the most advanced log,
// or nil if the election was lost.
func (p *Proposer) campaign() (term uint64, donor *proto.CopyState) {
	p.adoptMembership(p.owner.Membership())
	if p.poll(0) == nil {
		return 0, nil
	}
	term = p.highestTerm + 1
	for _, voter := range p.poll(term) {
		if donor == nil || donor.LogPosition().Less(voter.LogPosition()) {
			donor = voter
		}
	}
	return term, donor
}

// poll requests votes, or greetings for term 0. It returns the states of a
// quorum that agreed, or nil.
func (p *Proposer) poll(term uint64) []*proto.CopyState {
	var voters []*proto.CopyState
	req := &proto.Vote{Timeline: p.timeline, Membership: p.membership, Term: term}
	pending, open := 0, true
	for _, node := range req.Membership.Nodes() {
		pending++
		reply := &proto.VoteReply{}
		p.client.Go(node, req, reply, func(err error) {
			pending--
			p.changed.Broadcast()
			if err != nil || !open {
				return
			}
			p.observe(&reply.State)
			if (reply.Granted || term == 0) && req.Membership.Contains(reply.State.Member) {
				voters = append(voters, &reply.State)
			}
		})
	}
	voted := func(m proto.Member) bool {
		return slices.ContainsFunc(voters, func(s *proto.CopyState) bool { return s.Member == m })
	}
	for pending > 0 && !req.Membership.Quorum(p.cfg.Quorum.Size, voted) {
		p.changed.Wait()
	}
	open = false
	if !req.Membership.Quorum(p.cfg.Quorum.Size, voted) || p.client.Err() != nil {
		return nil
	}
	return voters
}

// observe learns from a safekeeper's state. A running compute cannot adopt
// another's WAL, because its cache would be stale, so it stops.
func (p *Proposer) observe(s *proto.CopyState) {
	p.highestTerm = max(p.highestTerm, s.Term)
	if other := s.LogPosition().Term; p.started && other > p.history.Last().Term {
		p.m.Mark("proposer.fenced")
		p.closeStreams()
		p.owner.Fenced(fmt.Errorf("%w: %s follows term %d, and this compute has term %d", engine.ErrFenced, s.Member.Node, other, p.history.Last().Term))
	}
	p.adoptMembership(s.Membership)
}

// adoptMembership switches to a newer membership. Acknowledgements count only
// in the generation in which they were given, so all streams start over.
func (p *Proposer) adoptMembership(m proto.Membership) {
	if m.Generation <= p.membership.Generation {
		return
	}
	p.membership = m
	if len(p.streams) > 0 {
		p.m.Mark("proposer.membership-changed")
		p.openStreams()
	}
}

// lead begins a term at the end of the log.
func (p *Proposer) lead(earlier proto.History, term uint64) {
	p.history = append(slices.Clip(earlier), proto.TermStart{Term: term, LSN: p.End()})
	p.flushLSN = p.End()
	if report := p.cfg.Events.Elected; report != nil {
		report(p.timeline, term, p.End())
	}
	p.m.Mark("proposer.elected")
	p.openStreams()
}
