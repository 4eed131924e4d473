package safekeeper

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/config"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/objects"
	"tornpage/engine/quorum/hotlog"
	"tornpage/engine/wal"
)

// server is one run of a safekeeper process.
type server struct {
	m       host.Machine
	cfg     *config.Config
	peers   *rpc.Client
	store   *objects.Client
	rand    host.Rand
	copies  map[proto.TimelineID]*acceptor
	journal *hotlog.Log
	trimmed hotlog.Pos // journal files below have been dropped
	buf     []byte
	record  wal.Record    // being filtered for a shard
	pages   []wal.PageRef // that it changes

	unsynced     []heldReply // in journal order
	readers      []walReader
	journalReads []*journalRead
	lastArchive  time.Duration // when partial segments were last offloaded
}

// heldReply is sent once the journal is synced up to pos.
type heldReply struct {
	pos   hotlog.Pos
	to    rpc.Responder
	reply codec.Value
	about []config.SafekeeperState // for Events.SafekeeperReplied
}

// walReader is a request for committed WAL. It waits while there is none.
type walReader struct {
	*proto.ReadWAL
	to    rpc.Responder        // for errors
	reply func(records []byte) // sends the records, or a shard's part of them
	since time.Duration
}

// Run serves until the disk fails, and returns that error.
func Run(m host.Machine, cfg *config.Config) error {
	s := &server{
		m: m, cfg: cfg, peers: rpc.NewClient(m, cfg.Port, cfg.Timeout), store: objects.NewClient(m, cfg.Objects),
		rand: m.Rand("safekeeper.copy", 0), copies: map[proto.TimelineID]*acceptor{}, lastArchive: m.Now(),
	}
	if err := s.openJournal(); err != nil {
		return err
	}
	if report := cfg.Events.SafekeeperRestarted; report != nil {
		for _, a := range s.sortedCopies() {
			report(a.eventState())
		}
	}
	s.journal.OnSync(s.releaseReplies)
	listener := rpc.Listen(m, cfg.Port)
	rpc.Handle(listener, s.handleVote)
	rpc.Handle(listener, s.handleElected)
	rpc.Handle(listener, s.handleAppend)
	rpc.Handle(listener, s.handleRead)
	rpc.Handle(listener, s.handleReadShard)
	rpc.Handle(listener, s.handleRecover)
	rpc.Handle(listener, s.handleHeartbeat)
	s.expireReaders()
	return s.journal.Run()
}

func (s *server) sortedCopies() (copies []*acceptor) {
	for _, id := range slices.Sorted(maps.Keys(s.copies)) {
		copies = append(copies, s.copies[id])
	}
	return copies
}

// copyOf returns the copy of a timeline, or replies with an error and returns nil.
func (s *server) copyOf(id proto.TimelineID, r rpc.Responder) *acceptor {
	a := s.copies[id]
	if a == nil {
		r.Reply(nil, rpc.NotFound)
	}
	return a
}

// replyWhenSynced sends a reply once the state of the copies that it describes is durable.
func (s *server) replyWhenSynced(r rpc.Responder, reply codec.Value, err error, copies ...*acceptor) {
	if err != nil {
		r.Reply(reply, err)
		return
	}
	held := heldReply{pos: s.journal.End(), to: r, reply: reply}
	if s.cfg.Events.SafekeeperReplied != nil {
		for _, a := range copies {
			held.about = append(held.about, a.eventState())
		}
	}
	if s.journal.Durable() == s.journal.End() {
		s.send(&held)
	} else {
		s.unsynced = append(s.unsynced, held)
	}
}

func (s *server) send(held *heldReply) {
	for _, state := range held.about {
		s.cfg.Events.SafekeeperReplied(state)
	}
	held.to.Reply(held.reply, nil)
}

func (a *acceptor) eventState() config.SafekeeperState {
	return config.SafekeeperState{
		Node: a.Member.Node, Timeline: a.Timeline, Copy: a.Member.Copy, Generation: a.Membership.Generation,
		Term: a.Term, LeaderTerm: a.Following().Term, StartLSN: a.StartLSN, FlushLSN: a.FlushLSN,
	}
}

func (s *server) releaseReplies(synced hotlog.Pos) {
	n := 0
	for ; n < len(s.unsynced) && s.unsynced[n].pos <= synced; n++ {
		s.send(&s.unsynced[n])
	}
	s.unsynced = slices.Delete(s.unsynced, 0, n)
}

func (s *server) handleVote(req *proto.Vote, r rpc.Responder) {
	if a := s.copyOf(req.Timeline, r); a != nil {
		s.replyWhenSynced(r, a.vote(req), nil, a)
	}
}

func (s *server) handleElected(req *proto.Elected, r rpc.Responder) {
	if a := s.copyOf(req.Timeline, r); a != nil {
		err := a.elected(req)
		s.replyWhenSynced(r, new(a.CopyState), err, a)
		if a.FlushLSN < req.BufferLSN {
			s.startRecovery(a)
		}
	}
}

func (s *server) handleAppend(req *proto.Append, r rpc.Responder) {
	if a := s.copyOf(req.Timeline, r); a != nil {
		err := a.append(req)
		s.replyWhenSynced(r, &proto.LSNReply{LSN: a.FlushLSN}, err, a)
	}
}

func (s *server) handleRecover(req *proto.Recover, r rpc.Responder) {
	if a := s.copyOf(req.Timeline, r); a != nil {
		reply, parts := a.donate(req)
		s.withWAL(parts, func(records []byte, err error) {
			reply.Records = records
			r.Reply(reply, err)
		})
	}
}

func (s *server) handleRead(req *proto.ReadWAL, r rpc.Responder) {
	s.read(req, r, func(records []byte) { r.Reply(&proto.WALReply{Records: records}, nil) })
}

func (s *server) read(req *proto.ReadWAL, r rpc.Responder, reply func(records []byte)) {
	reader := walReader{req, r, reply, s.m.Now()}
	if a := s.copyOf(req.Timeline, r); a != nil && !a.serveRead(reader) {
		s.readers = append(s.readers, reader)
	}
}

// serveRead replies with committed WAL only. It returns false if there is none yet.
func (a *acceptor) serveRead(req walReader) bool {
	switch {
	case req.From < a.StartLSN:
		req.to.Reply(nil, fmt.Errorf("%w: WAL below %v has been removed", rpc.TooOld, a.StartLSN))
	case req.From < a.CommitLSN:
		parts := a.wal.span(req.From, a.CommitLSN, proto.MaxBatch)
		a.server.withWAL(parts, func(records []byte, err error) {
			if err != nil {
				req.to.Reply(nil, err)
				return
			}
			req.reply(records)
		})
	default:
		return false
	}
	return true
}

func (s *server) wakeReaders(a *acceptor) {
	s.readers = slices.DeleteFunc(s.readers, func(w walReader) bool {
		return w.Timeline == a.Timeline && a.serveRead(w)
	})
}

// expireReaders answers waiting readers before their requests time out.
func (s *server) expireReaders() {
	period := s.cfg.Timeout * 2 / 5
	for len(s.readers) > 0 && s.m.Now()-s.readers[0].since >= period {
		s.readers[0].reply(nil)
		s.readers = s.readers[1:]
	}
	s.m.After(period, s.expireReaders)
}
