package lake

import (
	"time"

	"tornpage/engine/host"
	"tornpage/engine/lake"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
)

// Names of the figures that describe page reconstruction in a measured run.
const (
	hotChainLength = "hot_chain_length"   // histogram: deltas replayed per probe
	hotReadMicros  = "hot_read_us"        // histogram: latency of a probe
	pushdownBytes  = "pushed_image_bytes" // counter: images built by pushdown
)

// probeDelay lets pageservers ingest a record, so that its probe does not wait for WAL.
const probeDelay = 20 * time.Millisecond

// prober measures GetPage on the pages of a random sample of WAL records. It runs
// on a machine of its own, so that its reads do not queue for the writer's cores.
//
// The most often changed pages have the longest delta chains, but they stay in a
// warm buffer pool, whose misses therefore say little about them. A compute reads
// them when it resumes, fails over or starts as a replica.
type prober struct {
	metrics *scenario.Metrics
	every   uint64 // WAL records per sample
	queue   []pageVersion
	reading *pageVersion // nil between reads
}

type pageVersion struct {
	id  page.ID
	lsn wal.LSN
}

// run returns only if the follower cannot start.
func (p *prober) run(m host.Machine, follower *lake.Follower) error {
	for p.reading = nil; len(p.queue) == 0; { // an earlier lease would hold back GC
		m.Sleep(probeDelay)
	}
	if _, _, err := follower.Start(); err != nil {
		return err
	}
	for buf := new(page.Page); ; {
		batch := p.queue
		p.queue = nil
		m.Sleep(probeDelay)
		for _, v := range batch {
			p.reading = &v
			began := m.Now()
			if follower.ReadPage(v.id, v.lsn, buf) == nil {
				p.metrics.Observe(hotReadMicros, (m.Now() - began).Microseconds())
			}
			follower.Hold(v.lsn, 0)
		}
		p.reading = nil
		p.metrics.Add(pushdownBytes, 0) // reported as zero when pushdown is off
	}
}

// samplingWriter queues a sample of its records for a prober.
type samplingWriter struct {
	mainWriter
	prober *prober
	rand   host.Rand
}

func (w *samplingWriter) Append(record *wal.MTR, builtFor wal.LSN) (wal.LSN, error) {
	lsn, err := w.Writer.Append(record, builtFor)
	if p := w.prober; err == nil && p.metrics.Active && record.Blocks() > 0 && w.rand.Chance(1, p.every) {
		// Status and visibility map pages never get a full-page image, so their chains would hide what images do for tables.
		if id, changed, _, _ := record.Block(0); changed != nil && !id.Rel.HasParts() {
			p.queue = append(p.queue, pageVersion{id, lsn})
		}
	}
	return lsn, err
}

func (d *deployment) bootProber(m host.Machine) {
	d.env.Server(m).Exit(d.prober.run(m, lake.NewFollower(m, d.cfg, lake.Main)))
}

// recordChain keeps the chain lengths of probes apart from those of buffer pool misses.
func (d *deployment) recordChain(_ lake.TimelineID, id page.ID, deltas int) {
	name := ChainLength
	if p := d.prober; p != nil && p.reading != nil && p.reading.id == id {
		name = hotChainLength
	}
	d.env.Metrics.Observe(name, int64(deltas))
}
