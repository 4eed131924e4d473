package pageserver

import (
	"time"

	"tornpage/engine/host"
	"tornpage/engine/lake/config"
	"tornpage/engine/lake/internal/layer"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// imageWorkers is the number of tasks per timeline that build images.
const imageWorkers = 4

// pushdown generates page images in storage, in place of full-page writes.
//
// When Config.ImagePolicy asks for an image at a delta, a background task replaces that
// delta with one. Ingest waits only if the page is due another image before the first is
// built. If the policy asks at every K-th delta, no read replays 2K deltas or more.
type pushdown struct {
	counters map[layer.Key]*deltaCounter
	keys     []layer.Key       // of counters, in a deterministic order
	reads    map[layer.Key]int // since the last base or scheduled image
	jobs     []*imageJob       // in LSN order; the first is unfinished
	claimed  int               // leading jobs that a worker has taken
	workers  int
	finished *host.Cond
}

// deltaCounter describes the deltas of a page since its last base or scheduled image.
type deltaCounter struct {
	deltas, bytes  int
	oldest, newest time.Duration // when those deltas arrived
	askedIdle      time.Duration // the idle time at which the policy was last asked
	building       bool          // an image is scheduled
	isIndex        bool
}

// imageJob replaces a key's version at lsn with an image.
type imageJob struct {
	memory layer.Memory
	key    layer.Key
	lsn    wal.LSN
	done   bool
}

func (t *timeline) buildsImages() bool {
	return t.shard.cfg.ImagePolicy != nil || t.shard.cfg.ImageThreshold > 0
}

// admitDelta blocks until a page can take another delta. Counters are not stored:
// after an attach or a branch, each is recomputed from the layers on first use.
func (t *timeline) admitDelta(key layer.Key) error {
	if !t.buildsImages() {
		return nil
	}
	counter := t.pushdown.counters[key]
	if counter == nil {
		chain, err := t.chain(key, t.ingestedLSN)
		if err != nil {
			return err
		}
		now := t.shard.m.Now()
		counter = &deltaCounter{deltas: chain.Deltas(), bytes: chain.DeltaBytes(), oldest: now, newest: now}
		t.pushdown.counters[key], t.pushdown.keys = counter, append(t.pushdown.keys, key)
	}
	for counter.building && t.wantsImage(key, config.PageChain{Deltas: counter.deltas + 1, Bytes: counter.bytes}) && !t.stopped {
		t.pushdown.finished.Wait()
	}
	return nil
}

// wantsImage completes the description of a chain, and asks the policy or the threshold about it.
func (t *timeline) wantsImage(key layer.Key, chain config.PageChain) bool {
	cfg := t.shard.cfg
	if cfg.ImagePolicy == nil {
		return cfg.ImageThreshold > 0 && !chain.IsRead && chain.Deltas >= cfg.ImageThreshold
	}

	chain.ID, chain.Reads = key.Page(), t.pushdown.reads[key]
	if !chain.IsRead && !chain.IsIdle {
		chain.Record, chain.XID, chain.IsIndex = wal.KindOf(t.record.Rmgr, t.record.Info), t.record.XID, t.record.Rmgr == wal.RmgrBtree
	}
	if counter := t.pushdown.counters[key]; counter != nil && counter.deltas > 0 {
		chain.Age, chain.Idle = t.shard.m.Now()-counter.oldest, t.shard.m.Now()-counter.newest
	}
	return cfg.ImagePolicy(chain)
}

// countVersion accounts for the version just added to the open layer. Any base
// resets the count, including a full-page image in the WAL.
func (t *timeline) countVersion(key layer.Key, v layer.Version) {
	p := &t.pushdown
	if v.Kind != layer.Delta {
		delete(p.reads, key)
	}
	counter := p.counters[key]
	if counter == nil {
		return
	}
	if v.Kind != layer.Delta {
		counter.deltas, counter.bytes = 0, 0
		return
	}

	counter.newest, counter.askedIdle, counter.isIndex = t.shard.m.Now(), 0, t.record.Rmgr == wal.RmgrBtree
	if counter.deltas == 0 {
		counter.oldest = counter.newest
	}
	counter.deltas++
	counter.bytes += len(v.Data)
	if t.wantsImage(key, config.PageChain{Deltas: counter.deltas, Bytes: counter.bytes}) {
		t.scheduleImage(key, v.LSN)
	}
}

// watchIdlePages asks the policy about the pages that have deltas and no longer change, until the timeline stops.
func (t *timeline) watchIdlePages() {
	m, interval := t.shard.m, t.shard.cfg.IdleInterval
	for m.Sleep(interval); !t.stopped; m.Sleep(interval) {
		for _, key := range t.pushdown.keys {
			counter := t.pushdown.counters[key]
			idle := m.Now() - counter.newest
			isDue := counter.deltas > 0 && !counter.building && idle >= max(interval, counter.askedIdle+counter.askedIdle/8)

			// The page's last delta may be in a flushed layer, so the image gets the newest LSN.
			if !isDue || !t.canStoreImage(t.ingestedLSN) {
				continue
			}
			counter.askedIdle = idle
			if t.wantsImage(key, config.PageChain{IsIdle: true, IsIndex: counter.isIndex, Deltas: counter.deltas, Bytes: counter.bytes}) {
				t.scheduleImage(key, t.ingestedLSN)
			}
		}
	}
}

// canStoreImage reports whether the open layer has room, and covers an LSN. No other layer can take a version.
func (t *timeline) canStoreImage(lsn wal.LSN) bool {
	return lsn > max(t.flushedLSN, t.frozenLSN) && t.openBytes+t.frozenBytes < t.shard.cfg.LayerMemory
}

// scheduleImage has a background task put a page's image as of an LSN into the open layer.
func (t *timeline) scheduleImage(key layer.Key, lsn wal.LSN) {
	p := &t.pushdown
	*p.counters[key] = deltaCounter{building: true}
	delete(p.reads, key)
	t.openBytes += page.Size
	p.jobs = append(p.jobs, &imageJob{memory: t.open, key: key, lsn: lsn})
	if p.workers < imageWorkers {
		p.workers++
		t.shard.m.Go("build images", t.buildImages)
	}
}

func (t *timeline) buildImages() {
	p := &t.pushdown
	for p.claimed < len(p.jobs) {
		job := p.jobs[p.claimed]
		p.claimed++
		image, err := t.materialize(job.key, job.lsn)
		if err != nil {
			break // stopped
		}
		job.memory.Put(job.key, image)
		job.done, p.counters[job.key].building = true, false
		for len(p.jobs) > 0 && p.jobs[0].done {
			p.jobs[0] = nil
			p.jobs, p.claimed = p.jobs[1:], p.claimed-1
		}
		p.finished.Broadcast()
		t.reportImage(job.key, image)
	}
	p.workers--
}

// countRead accounts for a read that has built p as of lsn, and stores p if the policy asks for that.
// It does not block.
func (t *timeline) countRead(key layer.Key, lsn wal.LSN, chain layer.Chain, p *page.Page) {
	if t.shard.cfg.ImagePolicy == nil {
		return
	}
	t.pushdown.reads[key]++

	isIndex := !key.Page().Rel.HasParts() && p.IsIndex()
	wanted := t.wantsImage(key, config.PageChain{IsRead: true, IsIndex: isIndex, Deltas: chain.Deltas(), Bytes: chain.DeltaBytes()})
	if !wanted || chain.Deltas() == 0 || !t.canStoreImage(lsn) {
		return
	}

	image := layer.Version{LSN: lsn, Kind: layer.Image, Data: layer.PackImage(p)}
	t.shard.m.Charge(host.WorkPageCopy, 1)
	newer := t.open.Put(key, image)
	t.openBytes += page.Size
	if counter := t.pushdown.counters[key]; counter != nil && newer < counter.deltas {
		counter.deltas, counter.bytes = newer, layer.Chain(nil).Extend(t.open[key], t.ingestedLSN).DeltaBytes()
	}
	delete(t.pushdown.reads, key)
	t.reportImage(key, image)
}

func (t *timeline) reportImage(key layer.Key, image layer.Version) {
	if report := t.shard.cfg.Events.ImageBuilt; report != nil {
		report(len(image.Data))
	}
	t.shard.m.Mark("pageserver.image-built")
	t.reportVersion(key.Page(), image)
}

// awaitImages blocks until every image scheduled at or below lsn is in place.
func (t *timeline) awaitImages(lsn wal.LSN) {
	for p := &t.pushdown; len(p.jobs) > 0 && p.jobs[0].lsn <= lsn && !t.stopped; {
		p.finished.Wait()
	}
}

// materialize returns a key's value at lsn as an image or a tombstone. It fails
// only if the timeline stops.
func (t *timeline) materialize(key layer.Key, lsn wal.LSN) (layer.Version, error) {
	sh, v := t.shard, layer.Version{LSN: lsn, Kind: layer.Tombstone}
	err := sh.retry(func() error {
		chain, err := t.chain(key, lsn)
		if err != nil || len(chain) == 0 {
			return err
		}
		if kind := chain[0].Kind; kind == layer.Image || kind == layer.Tombstone {
			v.Kind, v.Data = kind, chain[0].Data
			return nil
		}
		_, err = sh.reconstruct(chain, key.Page())
		v.Kind, v.Data = layer.Image, layer.PackImage(&sh.scratch)
		sh.m.Charge(host.WorkPageCopy, 1)
		sh.m.Pay()
		return err
	})
	return v, err
}
