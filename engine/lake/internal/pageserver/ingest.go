package pageserver

import (
	"time"

	"tornpage/engine/host"
	"tornpage/engine/lake/config"
	"tornpage/engine/lake/internal/layer"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/lake/internal/walstream"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// timeline is one shard's part of a timeline. Its watermarks are ordered:
// ingestedLSN >= flushedLSN >= uploadedLSN.
type timeline struct {
	timelineIndex
	shard    *shard
	parent   *timeline // nil for the main timeline
	startLSN wal.LSN
	stopped  bool

	open        layer.Memory // receives new versions
	frozen      layer.Memory // is being flushed, or nil
	openBytes   int64        // memory of open: its WAL, versions and images
	frozenBytes int64        // the same for frozen
	frozenLSN   wal.LSN      // the end of the last layer that was frozen
	ingestedLSN wal.LSN
	uploadedLSN wal.LSN // covered by the uploaded index
	imageTarget wal.LSN // a compute has asked for an image layer here or later
	lastFlush   time.Duration
	running     wal.Running         // at ingestedLSN; only proto.TransactionShard keeps it current
	sizes       map[page.Rel]uint32 // at ingestedLSN, loaded on demand
	pushdown    pushdown

	record wal.Record    // being ingested
	pages  []wal.PageRef // that it changes
}

func startTimeline(sh *shard, info *proto.Timeline) *timeline {
	t := &timeline{
		shard: sh, startLSN: info.StartLSN, open: layer.Memory{}, sizes: map[page.Rel]uint32{}, lastFlush: sh.m.Now(),
		pushdown: pushdown{counters: map[layer.Key]*deltaCounter{}, reads: map[layer.Key]int{}, finished: sh.m.NewCond(host.WaitWork)},
	}
	t.restore(timelineIndex{id: info.ID, flushedLSN: info.StartLSN})
	if info.ID != proto.Main {
		t.parent = sh.timeline(info.Parent)
	}
	sh.m.Go("ingest", t.runIngest)
	if sh.cfg.ImagePolicy != nil && sh.cfg.IdleInterval > 0 {
		sh.m.Go("idle pages", t.watchIdlePages)
	}
	return t
}

// restore positions a timeline that has not ingested anything yet.
func (t *timeline) restore(index timelineIndex) {
	t.timelineIndex = index
	t.ingestedLSN, t.running = index.flushedLSN, index.flushedRunning.Clone()
}

func (t *timeline) stop() {
	t.stopped = true
	t.shard.advanced.Broadcast()
	t.pushdown.finished.Broadcast()
}

func (t *timeline) progress() proto.Progress {
	return proto.Progress{
		Timeline: t.id, Shard: t.shard.number, Generation: t.shard.generation,
		IngestedLSN: t.ingestedLSN, UploadedLSN: max(t.uploadedLSN, t.startLSN),
	}
}

// reached reports whether all WAL up to lsn is here, including the ancestors'.
func (t *timeline) reached(lsn wal.LSN) bool {
	return t.ingestedLSN >= lsn && (t.parent == nil || t.parent.reached(t.startLSN))
}

func (t *timeline) runIngest() {
	sh := t.shard
	for !t.stopped && !t.reached(t.startLSN) {
		sh.advanced.Wait()
	}
	// Delta counts are inherited from the ancestors, so their images must be in place.
	for child := t; child.parent != nil; child = child.parent {
		child.parent.awaitImages(child.startLSN)
	}
	reader := walstream.Reader{Client: sh.client, Turn: sh.number}
	for failures := 0; !t.stopped; {
		batch, err := reader.ReadShard(sh.cluster, sh.number, t.id, t.ingestedLSN)
		if err != nil {
			sh.m.Sleep(rpc.Backoff(failures, sh.cfg.Timeout))
			failures++
			continue
		}
		failures = 0
		t.prefetch(&batch)
		if batch.End > t.ingestedLSN && sh.retry(func() error { return t.ingestBatch(&batch) }) == nil {
			sh.advanced.Broadcast()
			if t.flushDue() {
				sh.wakeMaintenance()
			}
		}
		t.awaitMemory()
		sh.ingestRate.Wait()
	}
}

// versionBytes is the memory that a version takes besides its data.
const versionBytes = 64

// awaitMemory blocks while the in-memory layers take all of Config.LayerMemory. One of them
// is then being flushed, or is large enough to be flushed next.
func (t *timeline) awaitMemory() {
	for !t.stopped && t.openBytes+t.frozenBytes >= t.shard.cfg.LayerMemory {
		t.shard.m.Mark("pageserver.ingest-stalled")
		t.shard.wakeMaintenance()
		t.shard.advanced.Wait()
	}
}

// ingestBatch applies what the shard needs of a range of WAL. After an error, the next call continues at ingestedLSN.
func (t *timeline) ingestBatch(batch *proto.ShardWAL) error {
	for i := range batch.Parts {
		var err error
		switch part := &batch.Parts[i]; {
		case part.End <= t.ingestedLSN: // an earlier call has applied it
		case part.IsStub():
			err = t.ingestStub(part)
		default:
			t.ingestedLSN = max(t.ingestedLSN, part.Start())
			err = t.ingest(part.Records[t.ingestedLSN-part.Start():])
		}
		if err != nil {
			return err
		}
	}

	// Reads, flushes and backpressure wait for this LSN even if the WAL had nothing for this shard.
	t.ingestedLSN = batch.End
	return nil
}

// ingestStub applies what a record of other shards says of relation sizes, visibility maps and transactions.
func (t *timeline) ingestStub(stub *proto.WALPart) error {
	t.pages = stub.StubPages(t.pages[:0])
	t.record.Rmgr, t.record.Info = wal.RmgrHeap, stub.HeapOp // all that an image policy is told of the record
	if err := t.prepare(); err != nil {
		return err
	}

	t.applyPages(stub.End, layer.PackNote(stub.Cleared)) // of its pages, this shard owns only those of the note
	if stub.XID != 0 {
		nextXID := t.running.Next
		t.running.Began(stub.XID)
		if stub.Ends {
			t.running.Ended(stub.XID)
		}
		t.storeNextXID(nextXID, stub.End)
	}

	t.openBytes += versionBytes
	t.ingestedLSN = stub.End
	return nil
}

// ingest applies records that begin at ingestedLSN. It blocks only between records.
func (t *timeline) ingest(records []byte) error {
	t.shard.m.Charge(host.WorkRecordBytes, (len(records)+63)/64)
	for rec := &t.record; len(records) > 0; {
		rest, err := proto.DecodeRecord(rec, records, t.ingestedLSN)
		if err != nil {
			return corrupt(err)
		}
		t.shard.m.Charge(host.WorkRecord, 1)
		t.pages = rec.Pages(t.pages[:0])
		if err := t.prepare(); err != nil {
			return err
		}
		if err := t.applyTruncation(rec); err != nil {
			return err
		}
		t.applyPages(rec.End, records[:len(records)-len(rest)])
		if t.shard.number == proto.TransactionShard { // the others do not see every transaction end
			nextXID := t.running.Next
			if err := t.running.Note(rec); err != nil {
				return corrupt(err)
			}
			t.storeNextXID(nextXID, rec.End)
		}
		t.openBytes += int64(rec.End - t.ingestedLSN) // even if it changes no page: versions alias the batch
		t.ingestedLSN, records = rec.End, rest
	}
	return nil
}

// storeNextXID adds a version of the next XID if the record that ends at lsn has changed it.
func (t *timeline) storeNextXID(before uint32, lsn wal.LSN) {
	if t.running.Next != before {
		t.open.Add(layer.NextXIDKey, layer.Number(lsn, t.running.Next))
	}
}

func (sh *shard) owns(id page.ID) bool { return sh.cluster.ShardOf(id) == sh.number }

// prepare does all that may block before the record's pages are applied.
func (t *timeline) prepare() error {
	for _, ref := range t.pages {
		if err := t.loadSize(ref.ID.Rel); err != nil {
			return err
		}
		if !ref.Init && t.shard.owns(ref.ID) {
			if err := t.admitDelta(layer.PageKey(ref.ID)); err != nil {
				return err
			}
		}
	}
	if t.stopped {
		return errStopped
	}
	return nil
}

// applyPages files a record or a note under each page of this shard that it changes. Every
// shard tracks all relation sizes.
func (t *timeline) applyPages(lsn wal.LSN, record []byte) {
	for _, ref := range t.pages {
		t.extendTo(ref.ID, lsn)
		if t.shard.owns(ref.ID) {
			kind := layer.Delta
			if ref.Init {
				kind = layer.Init
			}
			t.addVersion(ref.ID, layer.Version{LSN: lsn, Kind: kind, Data: record})

			cost := len(record)/len(t.pages) + config.RecordOverhead
			t.shard.ingestRate.Spend(cost)
			if ingested := t.shard.cfg.Events.Ingested; ingested != nil {
				ingested(t.shard.number, cost)
			}
		}
	}
}

// applyTruncation writes tombstones, which hide older versions here and in ancestors.
func (t *timeline) applyTruncation(rec *wal.Record) error {
	rel, blocks, ok, err := rec.Truncate()
	if err != nil || !ok {
		return corrupt(err)
	}
	if err := t.loadSize(rel); err != nil || blocks >= t.sizes[rel] {
		return err
	}
	for id := (page.ID{Rel: rel, Block: blocks}); id.Block < t.sizes[rel]; id.Block++ {
		if t.shard.owns(id) {
			t.addVersion(id, layer.Version{LSN: rec.End, Kind: layer.Tombstone})
		}
	}
	t.setSize(rel, rec.End, blocks)
	t.shard.m.Mark("pageserver.relation-truncated")
	return nil
}

func (t *timeline) addVersion(id page.ID, v layer.Version) {
	t.open.Add(layer.PageKey(id), v)
	t.openBytes += versionBytes
	t.countVersion(layer.PageKey(id), v)
	t.reportVersion(id, v)
}

func (t *timeline) reportVersion(id page.ID, v layer.Version) {
	if report := t.shard.cfg.Events.VersionStored; report != nil {
		report(t.id, id, v.LSN, v.Kind == layer.Delta)
	}
}

func (t *timeline) loadSize(rel page.Rel) error {
	if _, ok := t.sizes[rel]; ok {
		return nil
	}
	chain, err := t.chain(layer.SizeKey(rel), t.ingestedLSN)
	if err == nil {
		t.sizes[rel] = chain.Number()
	}
	return err
}

// extendTo makes a relation long enough for a page.
func (t *timeline) extendTo(id page.ID, lsn wal.LSN) {
	if id.Block >= t.sizes[id.Rel] {
		t.setSize(id.Rel, lsn, id.Block+1)
	}
}

func (t *timeline) setSize(rel page.Rel, lsn wal.LSN, blocks uint32) {
	t.sizes[rel] = blocks
	t.open.Add(layer.SizeKey(rel), layer.Number(lsn, blocks))
}
