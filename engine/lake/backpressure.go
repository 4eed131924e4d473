package lake

import (
	"slices"

	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/wal"
)

// shardLag is a shard's progress as last reported.
type shardLag struct {
	ingested, uploaded wal.LSN
	polling            bool
}

// awaitPageservers blocks while any shard is further behind than the limits allow.
func (w *Writer) awaitPageservers() {
	overLimit := func(s shardLag) bool {
		return w.Durable() > min(s.ingested+wal.LSN(w.cfg.MaxIngestLag), s.uploaded+wal.LSN(w.cfg.MaxFlushLag))
	}
	for slices.ContainsFunc(w.lag, overLimit) && w.durable.Err() == nil {
		w.m.Mark("lake.backpressure")
		w.lagChanged.Wait()
	}
}

// watchPageservers polls the shards that are past half of a limit. The others
// cost no messages.
func (w *Writer) watchPageservers() {
	for i := range w.lag {
		if _, behind := w.progressRequest(i); behind && !w.lag[i].polling {
			w.lag[i].polling = true
			w.m.Go("backpressure", func() { w.pollShard(i) })
		}
	}
}

// progressRequest asks for any progress on the watermarks that are behind.
func (w *Writer) progressRequest(shard int) (req proto.AwaitProgress, behind bool) {
	req = proto.AwaitProgress{Timeline: w.timeline, Shard: uint32(shard), IngestedLSN: latest, UploadedLSN: latest}
	s := &w.lag[shard]
	if w.Durable() > s.ingested+wal.LSN(w.cfg.MaxIngestLag/2) {
		req.IngestedLSN, behind = s.ingested+1, true
	}
	if w.Durable() > s.uploaded+wal.LSN(w.cfg.MaxFlushLag/2) {
		req.UploadedLSN, behind = s.uploaded+1, true
		// The ingested LSN must not grow stale while this request waits for an upload.
		req.IngestedLSN = min(req.IngestedLSN, s.ingested+wal.LSN(w.cfg.MaxIngestLag/2)+1)
	}
	return req, behind
}

func (w *Writer) pollShard(shard int) {
	s := &w.lag[shard]
	for req, behind := w.progressRequest(shard); behind; req, behind = w.progressRequest(shard) {
		var reply proto.Progress
		if err := w.callShard(req.Shard, &req, &reply); err != nil {
			w.Stop(err)
			return
		}
		if reply.IngestedLSN == s.ingested && reply.UploadedLSN == s.uploaded {
			w.refresh() // this may be a former owner
		}
		s.ingested, s.uploaded = reply.IngestedLSN, reply.UploadedLSN
		w.lagChanged.Broadcast()
	}
	s.polling = false
}

// Materialize asks every shard for an image layer, for example after a bulk load.
// It blocks until the WAL appended so far is in layers in the object store.
func (w *Writer) Materialize() error {
	end := w.proposer.End()
	if err := w.WaitDurable(end); err != nil {
		return err
	}
	return rpc.Parallel(w.m, len(w.lag), len(w.lag), func(shard int) (err error) {
		req := &proto.AwaitProgress{Timeline: w.timeline, Shard: uint32(shard), IngestedLSN: latest, UploadedLSN: end, Materialize: true}
		for reply := (proto.Progress{}); reply.UploadedLSN < end && err == nil; w.refresh() {
			err = w.callShard(req.Shard, req, &reply)
		}
		return err
	})
}
