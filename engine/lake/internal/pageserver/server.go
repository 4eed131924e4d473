// Package pageserver turns committed WAL into page versions and serves them.
//
// A pageserver runs the shards that the controller has attached to it. For each
// timeline, a shard ingests WAL into an in-memory layer, which it flushes to the
// object store and later compacts. The local disk only caches layer files.
package pageserver

import (
	"fmt"
	"strings"

	"tornpage/engine/host"
	"tornpage/engine/lake/config"
	"tornpage/engine/lake/internal/layer"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/objects"
	"tornpage/engine/page"
)

// server is one run of a pageserver process.
type server struct {
	m           host.Machine
	cfg         *config.Config
	client      *rpc.Client
	store       *objects.Client
	disk        host.Disk
	incarnation uint64
	cluster     *proto.ClusterMap // the newest seen
	shards      []*shard          // nil where not attached here
	replayer    *layer.Replayer
	scratch     page.Page // valid until the task next blocks
}

// Run serves forever.
func Run(m host.Machine, cfg *config.Config) error {
	r := m.Rand("pageserver.incarnation", 0)
	s := &server{
		m: m, cfg: cfg, client: rpc.NewClient(m, cfg.Port, cfg.Timeout), store: objects.NewClient(m, cfg.Objects),
		disk: m.Disk(cfg.Disk), incarnation: proto.UniqueID(m, &r), cluster: &proto.ClusterMap{}, replayer: layer.NewReplayer(),
	}
	// Cache files are never synced, so those of earlier runs are discarded. Failing
	// to remove one only wastes space.
	leftovers, _ := s.disk.List()
	listener := rpc.Listen(m, cfg.Port)
	rpc.Handle(listener, s.handleHeartbeat)
	rpc.HandleShared(listener, s.getPage)
	rpc.HandleShared(listener, s.getSize)
	rpc.HandleShared(listener, s.basebackup)
	rpc.HandleBlocking(listener, s.awaitProgress)
	for _, name := range leftovers {
		if strings.HasPrefix(name, cachePrefix) {
			_ = s.disk.Remove(name)
		}
	}
	for idle := m.NewCond(host.WaitWork); ; {
		idle.Wait()
	}
}

func (s *server) handleHeartbeat(req *proto.Heartbeat, r rpc.Responder) {
	s.applyMap(&req.Map)
	reply := &proto.HeartbeatReply{Incarnation: s.incarnation}
	for _, sh := range s.shards {
		if sh != nil {
			for _, t := range sh.timelines {
				reply.Progress = append(reply.Progress, t.progress())
			}
		}
	}
	r.Reply(reply, nil)
}

// applyMap attaches and detaches shards. A generation is bound to one run of one
// pageserver, so a restarted process waits for a new one.
func (s *server) applyMap(m *proto.ClusterMap) {
	if m.Version <= s.cluster.Version {
		return
	}
	s.cluster = m
	if s.shards == nil {
		s.shards = make([]*shard, len(m.Shards))
	}
	for i, a := range m.Shards {
		if sh := s.shards[i]; sh != nil && sh.generation != a.Generation {
			sh.detach()
			s.shards[i] = nil
		}
		if sh := s.shards[i]; sh != nil {
			sh.syncTimelines()
		} else if a.Node == s.m.Name() && a.Incarnation == s.incarnation {
			s.shards[i] = attach(s, uint32(i), a.Generation)
		}
	}
}

func (s *server) findTimeline(shard uint32, id proto.TimelineID) (*timeline, error) {
	if s.cluster.Deleted(id) {
		return nil, fmt.Errorf("%w: timeline %d was deleted", rpc.NotFound, id)
	}
	if shard < uint32(len(s.shards)) && s.shards[shard] != nil {
		if t := s.shards[shard].timeline(id); t != nil {
			return t, nil
		}
	}
	return nil, fmt.Errorf("shard %d of timeline %d is not attached here", shard, id)
}

func (s *server) awaitProgress(req *proto.AwaitProgress) (*proto.Progress, error) {
	t, err := s.findTimeline(req.Shard, req.Timeline)
	if err != nil {
		return nil, err
	}
	if req.Materialize {
		t.imageTarget = max(t.imageTarget, req.UploadedLSN)
		t.shard.wakeMaintenance()
	}
	rpc.Await(s.m, t.shard.advanced, s.cfg.Timeout/2, func() bool {
		return t.stopped || t.ingestedLSN >= req.IngestedLSN || t.uploadedLSN >= req.UploadedLSN
	})
	return new(t.progress()), nil
}
