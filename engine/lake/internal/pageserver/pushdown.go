package pageserver

import (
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
	reads    map[layer.Key]int // since the last base or scheduled image
	jobs     []*imageJob       // in LSN order; the first is unfinished
	claimed  int               // leading jobs that a worker has taken
	workers  int
	finished *host.Cond
}

type deltaCounter struct {
	deltas   int  // since the last base or scheduled image
	building bool // an image is scheduled
}

// imageJob replaces a key's version at lsn with an image.
type imageJob struct {
	memory layer.Memory
	key    layer.Key
	lsn    wal.LSN
	done   bool
}

// admitDelta blocks until a page can take another delta. Counters are not stored:
// after an attach or a branch, each is recomputed from the layers on first use.
func (t *timeline) admitDelta(key layer.Key) error {
	if t.shard.cfg.ImagePolicy == nil {
		return nil
	}
	counter := t.pushdown.counters[key]
	if counter == nil {
		chain, err := t.chain(key, t.ingestedLSN)
		if err != nil {
			return err
		}
		counter = &deltaCounter{deltas: chain.Deltas()}
		t.pushdown.counters[key] = counter
	}
	for counter.building && t.wantsImage(key, counter.deltas+1, false) && !t.stopped {
		t.pushdown.finished.Wait()
	}
	return nil
}

func (t *timeline) wantsImage(key layer.Key, deltas int, isRead bool) bool {
	return t.shard.cfg.ImagePolicy(config.PageChain{ID: key.Page(), IsRead: isRead, Deltas: deltas, Reads: t.pushdown.reads[key]})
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
	counter.deltas++
	if v.Kind != layer.Delta {
		counter.deltas = 0
		return
	}
	if !t.wantsImage(key, counter.deltas, false) {
		return
	}
	*counter = deltaCounter{building: true}
	delete(p.reads, key)
	t.openBytes += page.Size
	p.jobs = append(p.jobs, &imageJob{memory: t.open, key: key, lsn: v.LSN})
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
func (t *timeline) countRead(key layer.Key, lsn wal.LSN, deltas int, p *page.Page) {
	if t.shard.cfg.ImagePolicy == nil {
		return
	}
	t.pushdown.reads[key]++

	// Only the open layer can take a version, and only within its own range of LSNs.
	isOpen := lsn > max(t.flushedLSN, t.frozenLSN)
	hasRoom := t.openBytes+t.frozenBytes < t.shard.cfg.LayerMemory
	if !t.wantsImage(key, deltas, true) || deltas == 0 || !isOpen || !hasRoom {
		return
	}

	image := layer.Version{LSN: lsn, Kind: layer.Image, Data: layer.PackImage(p)}
	t.shard.m.Charge(host.WorkPageCopy, 1)
	newer := t.open.Put(key, image)
	t.openBytes += page.Size
	if counter := t.pushdown.counters[key]; counter != nil {
		counter.deltas = min(counter.deltas, newer)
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
