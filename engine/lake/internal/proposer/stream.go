package proposer

import (
	"fmt"
	"slices"

	"tornpage/engine"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/wal"
)

// maxInFlight is the number of unacknowledged appends per safekeeper. WAL that
// arrives while the window is full goes out as one batch.
const maxInFlight = 8

// minRetained is the least committed WAL kept for a lagging safekeeper, so that
// one slow sync does not force it into peer recovery.
const minRetained = 256 << 10

// stream is one attempt to replicate to a safekeeper: an Elected message, then
// appends. Any failure replaces it with a new stream.
type stream struct {
	member    proto.Member // Copy is set by the reply to Elected
	failures  int
	streaming bool
	closed    bool
	inFlight  int
	active    bool    // an append was sent since the last keep-alive
	sentLSN   wal.LSN // end of the WAL sent
	ackedLSN  wal.LSN // flush LSN acknowledged in this term and generation

	sentCommit  wal.LSN
	savedCommit wal.LSN // durable on the safekeeper
}

// End returns the LSN at which the next record begins.
func (p *Proposer) End() wal.LSN { return p.bufferLSN + wal.LSN(len(p.buffer)) }

// Unflushed returns the number of bytes appended since the last Flush.
func (p *Proposer) Unflushed() int { return int(p.End() - p.flushLSN) }

// Append buffers a record and returns its end LSN.
func (p *Proposer) Append(record []byte) wal.LSN {
	p.buffer = append(p.buffer, record...)
	p.buffer = append(p.buffer, make([]byte, proto.Padded(len(record))-len(record))...)
	return p.End()
}

// Flush starts replicating the buffered WAL, unless lsn is already on its way.
func (p *Proposer) Flush(lsn wal.LSN) {
	if lsn > p.flushLSN {
		p.flushLSN = p.End()
		p.sendAll()
	}
}

// Drain blocks until a quorum has stored the commit LSN, so that readers can
// reach it without this compute.
func (p *Proposer) Drain() error {
	target := p.commitLSN
	saved := func() bool { return p.quorum(func(s *stream) bool { return s.savedCommit >= target }) }
	for !saved() {
		if err := p.client.Err(); err != nil {
			return err
		}
		if len(p.streams) > 0 {
			p.openStreams()
		}
		rpc.Await(p.m, p.changed, p.cfg.Timeout, saved)
	}
	return nil
}

func (p *Proposer) closeStreams() {
	for _, s := range p.streams {
		s.closed, s.streaming = true, false
	}
	p.streams = nil
}

func (p *Proposer) openStreams() {
	p.closeStreams()
	for _, node := range p.membership.Nodes() {
		s := &stream{member: proto.Member{Node: node}}
		p.streams = append(p.streams, s)
		p.announce(s)
	}
}

// retry replaces a failed stream. What it had acknowledged still counts.
func (p *Proposer) retry(old *stream) {
	if old.closed || p.client.Err() != nil {
		return
	}
	old.closed, old.streaming = true, false
	s := &stream{member: old.member, failures: old.failures + 1, ackedLSN: old.ackedLSN}
	p.streams[slices.Index(p.streams, old)] = s
	p.m.After(rpc.Backoff(old.failures, p.cfg.Timeout), func() {
		if s.failures > 1 { // the timeline may have moved to other safekeepers
			p.adoptMembership(p.owner.Membership())
		}
		if !s.closed {
			p.announce(s)
		}
	})
}

func (p *Proposer) announce(s *stream) {
	req := &proto.Elected{Timeline: p.timeline, Membership: p.membership, History: p.history, CommitLSN: p.commitLSN, BufferLSN: p.bufferLSN}
	state := &proto.CopyState{}
	p.client.Go(s.member.Node, req, state, func(err error) {
		p.changed.Broadcast()
		if err == nil && !s.closed {
			p.observe(state)
		}
		switch {
		case s.closed:
		case err != nil:
			p.retry(s)
		case state.Term > p.history.Last().Term:
			p.closeStreams()
			if p.started {
				p.m.Go("election", p.reelect)
			}
		default:
			s.member.Copy, s.streaming = state.Member.Copy, true
			s.sentLSN, s.sentCommit, s.savedCommit = state.FlushLSN, state.CommitLSN, state.CommitLSN
			p.acknowledge(s, state.FlushLSN)
		}
	})
}

func (p *Proposer) sendAll() {
	for _, s := range p.streams {
		p.send(s)
	}
}

// send transmits the WAL and the commit LSN that a safekeeper lacks.
func (p *Proposer) send(s *stream) {
	if !s.streaming {
		return
	}
	if s.sentLSN < p.bufferLSN {
		p.retry(s) // Elected makes it recover from its peers
		return
	}
	for s.sentLSN < p.flushLSN && s.inFlight < maxInFlight {
		p.sendAppend(s, proto.FirstBatch(p.buffer[s.sentLSN-p.bufferLSN:]))
	}
	if s.sentCommit < p.commitLSN && s.inFlight < maxInFlight {
		p.client.Notify(s.member.Node, p.nextAppend(s, nil))
	}
}

func (p *Proposer) nextAppend(s *stream, records []byte) *proto.Append {
	p.outgoing = proto.Append{
		Timeline: p.timeline, Generation: p.membership.Generation, Term: p.history.Last().Term,
		From: s.sentLSN, CommitLSN: p.commitLSN, Records: records,
	}
	s.sentLSN += wal.LSN(len(records))
	s.sentCommit = p.commitLSN
	return &p.outgoing
}

func (p *Proposer) sendAppend(s *stream, records []byte) {
	s.inFlight++
	s.active = true
	reply := &proto.LSNReply{}
	p.client.Go(s.member.Node, p.nextAppend(s, records), reply, func(err error) {
		s.inFlight--
		if err != nil {
			p.retry(s)
		} else if !s.closed {
			s.failures = 0
			p.acknowledge(s, reply.LSN)
		}
	})
}

// keepAlive repeats the commit LSN on idle streams. It is also how an idle
// compute notices that it has been fenced.
func (p *Proposer) keepAlive() {
	if p.client.Err() != nil {
		return
	}
	for _, s := range p.streams {
		if s.streaming && !s.active {
			p.sendAppend(s, nil)
		}
		s.active = false
	}
	p.m.After(p.cfg.Timeout, p.keepAlive)
}

func (p *Proposer) acknowledge(s *stream, flushed wal.LSN) {
	if flushed > p.End() { // two computes can win one term if a quorum is no majority
		p.closeStreams()
		p.owner.Fenced(fmt.Errorf("%w: %s has WAL that another compute wrote in this one's term", engine.ErrFenced, s.member.Node))
		return
	}

	s.ackedLSN = flushed
	if lsn := p.quorumLSN(); p.started && lsn > p.commitLSN {
		p.commit(lsn)
	}
	p.send(s)
}

func (p *Proposer) quorum(agrees func(*stream) bool) bool {
	return p.membership.Quorum(p.cfg.Quorum.Size, func(m proto.Member) bool {
		return slices.ContainsFunc(p.streams, func(s *stream) bool { return s.member == m && agrees(s) })
	})
}

// quorumLSN returns the highest LSN that a quorum has flushed, or 0 if that is
// below the term's start: as in Raft, WAL of earlier terms is not committed by
// counting its copies.
func (p *Proposer) quorumLSN() (lsn wal.LSN) {
	for _, candidate := range p.streams {
		acked := candidate.ackedLSN
		if acked > lsn && acked >= p.history.Last().LSN && p.quorum(func(s *stream) bool { return s.ackedLSN >= acked }) {
			lsn = acked
		}
	}
	return lsn
}

// commit publishes a commit LSN. Committed WAL stays buffered for lagging
// safekeepers, up to a limit.
func (p *Proposer) commit(lsn wal.LSN) {
	if report := p.cfg.Events.Committed; report != nil {
		report(p.timeline, p.history.Last().Term, p.commitLSN, p.buffer[p.commitLSN-p.bufferLSN:lsn-p.bufferLSN])
	}
	p.commitLSN = lsn
	p.owner.Committed(lsn)
	p.sendAll()
	keep := lsn
	for _, s := range p.streams {
		keep = min(keep, s.ackedLSN, s.sentLSN)
	}
	keep = max(keep, p.bufferLSN, lsn-min(lsn, wal.LSN(max(p.cfg.MaxUncommitted, minRetained))))
	// Moving the rest down only once it is the smaller part keeps the cost linear.
	if drop := int(keep - p.bufferLSN); drop >= len(p.buffer)/2 {
		p.buffer, p.bufferLSN = append(p.buffer[:0], p.buffer[drop:]...), keep
	}
}
