package pageserver

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/lake/config"
	"tornpage/engine/lake/internal/layer"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/lake/internal/throttle"
)

var errStopped = errors.New("the shard was detached or the timeline deleted")

// ingestBurst lets a shard store one batch of WAL while it fetches the next.
const ingestBurst = 10 * time.Millisecond

// shard is one attachment of a shard, with its part of every timeline.
type shard struct {
	*server
	number     uint32
	generation uint64
	loaded     bool
	detached   bool
	timelines  []*timeline       // parents first
	advanced   *host.Cond        // a timeline ingested or uploaded WAL, or stopped
	ingestRate *throttle.Limiter // shared by the timelines

	work    *host.Cond // wakes maintenance
	workDue bool

	cache       map[layer.FileID]*cachedFile
	cachedBytes int64      // on the local disk, or reserved there
	cachedRuns  int        // entries of the directories in memory
	cacheClock  uint64     // orders cache accesses
	readers     *readGroup // reads that began since the last deletion

	uploads, downloads transferSlots

	sequence   uint64  // of the last object written
	indexKey   string  // the last index uploaded
	indexStale bool    // layers have changed since
	unlinked   garbage // still referenced by the uploaded index
	deletable  garbage // no longer referenced by it
	deleting   bool
}

func attach(s *server, number uint32, generation uint64) *shard {
	sh := &shard{
		server: s, number: number, generation: generation, cache: map[layer.FileID]*cachedFile{}, readers: &readGroup{},
		advanced: s.m.NewCond(host.WaitLogServer), work: s.m.NewCond(host.WaitWork),
		ingestRate: throttle.New(s.m, s.cfg.IngestRate, ingestBurst),
		uploads:    transferSlots{s.cfg.Transfers, s.m.NewCond(host.WaitWork)},
		downloads:  transferSlots{s.cfg.Transfers, s.m.NewCond(host.WaitBufferIO)},
	}
	if attached := s.cfg.Events.ShardAttached; attached != nil {
		attached(number, sh.mainProgress)
	}
	s.m.Go("shard maintenance", func() {
		if sh.retry(sh.loadIndex) == nil {
			s.m.Mark("pageserver.attached")
			sh.maintain()
		}
		sh.drainReaders()
		sh.evictTo(0)
	})
	return sh
}

func (sh *shard) detach() {
	sh.detached = true
	for _, t := range sh.timelines {
		t.stop()
	}
	sh.wakeMaintenance()
	sh.m.Mark("pageserver.detached")
}

func (sh *shard) wakeMaintenance() {
	sh.workDue = true
	sh.work.Signal()
}

func (sh *shard) timeline(id proto.TimelineID) *timeline {
	for _, t := range sh.timelines {
		if t.id == id {
			return t
		}
	}
	return nil
}

// syncTimelines starts and stops timelines to match the cluster map.
func (sh *shard) syncTimelines() {
	if !sh.loaded {
		return
	}
	for _, t := range sh.timelines {
		if sh.cluster.Deleted(t.id) {
			t.stop()
		}
	}
	for i := range sh.cluster.Timelines {
		if info := &sh.cluster.Timelines[i]; sh.timeline(info.ID) == nil {
			sh.timelines = append(sh.timelines, startTimeline(sh, info))
		}
	}
	sh.wakeMaintenance()
}

// dropStopped releases the layers of deleted timelines.
func (sh *shard) dropStopped() {
	sh.timelines = slices.DeleteFunc(sh.timelines, func(t *timeline) bool {
		if t.stopped {
			sh.unlink(t.layers)
		}
		return t.stopped
	})
}

// retry repeats attempt until it succeeds or its shard or timeline stops. Data
// that cannot be decoded or replayed ends the process.
func (sh *shard) retry(attempt func() error) error {
	for failures := 0; !sh.detached; failures++ {
		err := attempt()
		if err == nil || errors.Is(err, errStopped) {
			return err
		}
		if errors.Is(err, rpc.Invalid) {
			sh.m.Exit(fmt.Errorf("pageserver: shard %d: %w", sh.number, err))
		}
		if failures == 0 {
			sh.m.Logf("pageserver: shard %d: %v; retrying", sh.number, err)
		}
		sh.m.Sleep(rpc.Backoff(failures, sh.cfg.Timeout))
	}
	return errStopped
}

// corrupt marks a non-nil error as one that retrying cannot fix.
func corrupt(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", rpc.Invalid, err)
}

// maxParallel is how many reads or deletions one operation runs at a time.
const maxParallel = 16

func (sh *shard) mainProgress() config.ShardProgress {
	t := sh.timeline(proto.Main)
	if t == nil {
		return config.ShardProgress{}
	}

	deltas := t.layers.At(t.flushedLSN)
	if len(deltas) > 0 && deltas[0].Kind == layer.ImageLayer {
		deltas = deltas[1:]
	}
	return config.ShardProgress{IngestedLSN: t.ingestedLSN, UploadedLSN: t.uploadedLSN, DeltaBytes: int64(deltas.Bytes()) + t.openBytes + t.frozenBytes}
}
