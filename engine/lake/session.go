package lake

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/lake/internal/walstream"
	"tornpage/engine/objects"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// session is a compute's connection to one timeline. It routes requests by a
// cached cluster map, and retries until they succeed or the client is closed.
type session struct {
	m          host.Machine
	cfg        *Config
	timeline   TimelineID
	client     *rpc.Client
	store      *objects.Client
	wal        walstream.Reader
	cluster    *proto.ClusterMap // nil before connect; always contains the timeline
	refreshing bool
	stop       func(error) // stops the session's owner, which closes the client
}

func newSession(m host.Machine, cfg Config, timeline TimelineID, stop func(error)) *session {
	s := &session{m: m, cfg: cfg.WithDefaults(), timeline: timeline, store: objects.NewClient(m, cfg.Objects), stop: stop}
	s.client = rpc.NewClient(m, s.cfg.Port, s.cfg.Timeout)
	s.wal.Client = s.client
	if err := cfg.Validate(); err != nil {
		s.client.Close(err)
	}
	return s
}

// retry repeats attempt for as long as it fails with a temporary error. The pauses are accounted to ev.
func (s *session) retry(ev host.WaitEvent, attempt func() error) error {
	for failures := 0; s.client.Err() == nil; failures++ {
		if err := attempt(); err == nil || rpc.CodeOf(err) != rpc.Unavailable {
			return err
		}
		s.refresh()
		host.SleepAs(s.m, ev, rpc.Backoff(failures, s.cfg.Timeout))
	}
	return s.client.Err()
}

// connect blocks until the session has a cluster map.
func (s *session) connect() error {
	return s.retry(host.WaitSleep, func() error {
		if s.cluster == nil {
			return rpc.Unavailable
		}
		return nil
	})
}

// refresh fetches the cluster map in the background.
func (s *session) refresh() {
	if s.refreshing {
		return
	}
	s.refreshing = true
	latest := &proto.ClusterMap{}
	s.client.Go(s.cfg.Controller, &proto.GetMap{}, latest, func(err error) {
		s.refreshing = false
		switch {
		case err != nil:
		case latest.Timeline(s.timeline) == nil:
			s.stop(fmt.Errorf("%w: %d", ErrNoTimeline, s.timeline))
		default:
			s.cluster = latest
		}
	})
}

func (s *session) info() *proto.Timeline { return s.cluster.Timeline(s.timeline) }

func (s *session) callShard(shard uint32, req rpc.Request, reply codec.Value) error {
	return s.retry(host.WaitPageServer, func() error {
		node := s.cluster.Shards[shard].Node
		if node == "" {
			return rpc.Unavailable
		}
		return s.client.Call(node, req, reply, host.WaitPageServer)
	})
}

func (s *session) readPoint(shard uint32, notModifiedSince, lsn wal.LSN) proto.ReadPoint {
	return proto.ReadPoint{Timeline: s.timeline, Shard: shard, LSN: lsn, NotModifiedSince: notModifiedSince}
}

func (s *session) getPage(id page.ID, notModifiedSince, lsn wal.LSN, p *page.Page) error {
	if report := s.cfg.Events.PageRequested; report != nil {
		report(s.timeline, id, notModifiedSince, lsn)
	}

	at, reply := s.readPoint(s.cluster.ShardOf(id), notModifiedSince, lsn), proto.PageReply{Page: p}
	if err := s.callShard(at.Shard, &proto.GetPage{At: at, Page: id}, &reply); err != nil {
		return fmt.Errorf("read %v: %w", id, err)
	}
	if !reply.Exists {
		return fmt.Errorf("%w: %v", engine.ErrNoPage, id)
	}
	return nil
}

func (s *session) getSize(rel page.Rel, notModifiedSince, lsn wal.LSN) (uint32, error) {
	at, reply := s.readPoint(s.cluster.ShardOf(page.ID{Rel: rel}), notModifiedSince, lsn), proto.SizeReply{}
	err := s.callShard(at.Shard, &proto.GetSize{At: at, Rel: rel}, &reply)
	return reply.Blocks, err
}

// latest, as the LSN of a read, selects the last LSN that the shard has ingested.
const latest = ^wal.LSN(0)

// basebackup returns the newest state between two LSNs.
func (s *session) basebackup(atLeast, atMost wal.LSN) (reply proto.BasebackupReply, err error) {
	err = s.callShard(proto.TransactionShard, &proto.Basebackup{At: s.readPoint(proto.TransactionShard, atLeast, atMost)}, &reply)
	return reply, err
}

// readWAL blocks for committed records starting at from, and decodes them into
// dst[:0]. WAL that the safekeepers have removed comes from the archive.
func (s *session) readWAL(from wal.LSN, dst []wal.Record) ([]wal.Record, error) {
	var b []byte
	err := s.retry(host.WaitSleep, func() (err error) {
		for len(b) == 0 && err == nil {
			b, err = s.wal.Read(s.info(), from)
			if len(b) == 0 && s.wal.Turn%8 == 0 {
				s.refresh() // former members may look idle rather than fail
			}
		}
		switch {
		case errors.Is(err, rpc.NotFound): // on this safekeeper
			return rpc.Unavailable
		case errors.Is(err, rpc.TooOld):
			s.m.Mark("lake.archive-read")
			b, err = walstream.ReadArchive(s.store, s.timeline, from)
		}
		return err
	})
	s.m.Charge(host.WorkRecordBytes, (len(b)+63)/64)
	for dst = dst[:0]; len(b) > 0 && err == nil; {
		dst = slices.Grow(dst, 1)[:len(dst)+1]
		rec := &dst[len(dst)-1]
		b, err = proto.DecodeRecord(rec, b, from)
		from = rec.End
	}
	return dst, err
}
