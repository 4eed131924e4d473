package pageserver

import (
	"fmt"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/lake/internal/layer"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// resolve waits for the WAL that a read needs, and returns the timeline and LSN
// to read at. The caller must call chain before it next blocks, so that GC cannot
// run between the cutoff check and the choice of layers.
func (s *server) resolve(at proto.ReadPoint) (*timeline, wal.LSN, error) {
	if owner := s.cluster.Owner(at.Timeline, at.LSN); owner != nil {
		at.Timeline = owner.ID
	}
	t, err := s.findTimeline(at.Shard, at.Timeline)
	if err != nil {
		return nil, 0, err
	}
	ready := func() bool { return t.stopped || t.reached(at.NotModifiedSince) }
	if !ready() {
		s.m.Mark("pageserver.read-waited")
	}
	if !rpc.Await(s.m, t.shard.advanced, s.cfg.Timeout/2, ready) {
		return nil, 0, fmt.Errorf("timed out waiting for WAL up to %v; ingested up to %v", at.NotModifiedSince, t.ingestedLSN)
	}
	if t.stopped {
		return nil, 0, errStopped
	}
	if cutoff := s.cluster.Timeline(t.id).CutoffLSN; at.LSN < cutoff {
		s.m.Mark("pageserver.read-too-old")
		return nil, 0, fmt.Errorf("%w: %v is below the GC cutoff %v", rpc.TooOld, at.LSN, cutoff)
	}
	return t, min(at.LSN, t.ingestedLSN), nil
}

func (s *server) getPage(req *proto.GetPage) (*proto.PageReply, error) {
	t, lsn, err := s.resolve(req.At)
	if err != nil {
		return nil, err
	}
	key := layer.PageKey(req.Page)
	chain, err := t.chain(key, lsn)
	if err != nil {
		return nil, err
	}

	exists, err := s.reconstruct(chain, req.Page)
	if report := s.cfg.Events.PageServed; report != nil && exists {
		report(req.At.Timeline, req.Page, chain.Deltas())
	}
	if exists {
		t.countRead(key, lsn, chain, &s.scratch)
	}
	return &proto.PageReply{Exists: exists, Page: &s.scratch}, err
}

func (s *server) getSize(req *proto.GetSize) (*proto.SizeReply, error) {
	t, lsn, err := s.resolve(req.At)
	if err != nil {
		return &proto.SizeReply{}, err
	}
	chain, err := t.chain(layer.SizeKey(req.Rel), lsn)
	return &proto.SizeReply{Blocks: chain.Number()}, err
}

// firstXID is PostgreSQL's FirstNormalTransactionId.
const firstXID = 3

func (s *server) basebackup(req *proto.Basebackup) (*proto.BasebackupReply, error) {
	t, lsn, err := s.resolve(req.At)
	if err != nil {
		return nil, err
	}
	reply := &proto.BasebackupReply{LSN: lsn}
	if lsn == t.ingestedLSN {
		reply.Running = t.running.Clone()
	}
	chain, err := t.chain(layer.NextXIDKey, lsn)
	reply.Running.Next = max(chain.Number(), firstXID)
	return reply, err
}

// reconstruct replays a chain into s.scratch.
func (s *server) reconstruct(chain layer.Chain, id page.ID) (exists bool, err error) {
	s.m.Charge(host.WorkPageCopy, 1)
	s.m.Charge(host.WorkRedo, chain.Deltas())
	exists, err = s.replayer.Reconstruct(chain, id, &s.scratch)
	return exists, corrupt(err)
}

// chain collects a key's versions from lsn down to a base: from memory, then from
// layers, then from the ancestors as of the branch points.
func (t *timeline) chain(key layer.Key, lsn wal.LSN) (chain layer.Chain, err error) {
	group := t.shard.readers
	group.active++
	defer func() { group.active-- }()
	for source := t; source != nil && !chain.Complete(); source, lsn = source.parent, source.startLSN {
		if t.stopped { // its branch point is no longer retained
			return nil, errStopped
		}
		chain = chain.Extend(source.open[key], lsn).Extend(source.frozen[key], lsn)
		for _, l := range slices.Backward(source.layers.At(lsn)) {
			if chain.Complete() {
				break
			}
			if f := l.FileFor(key); f != nil {
				run, err := t.shard.readRun(f, key, lsn)
				if err != nil {
					return nil, err
				}
				chain = chain.Extend(run, lsn)
			}
		}
	}
	return chain, nil
}

// readGroup counts reads in progress.
type readGroup struct{ active int }

// drainReaders waits for the reads that have begun, without delaying new ones.
func (sh *shard) drainReaders() {
	group := sh.readers
	sh.readers = &readGroup{}
	for waits := 0; group.active > 0; waits++ {
		sh.m.Sleep(rpc.Backoff(waits, sh.cfg.Timeout))
	}
}
