package pilot

import (
	"cmp"
	"math"

	"tornpage/engine/page"
	"tornpage/experiments/scenario"
	"tornpage/experiments/scenario/protection"
	"tornpage/model/estimate"
	"tornpage/sim/simdisk"
)

// commitCosts divides the latency of a commit into the flush, of which one runs at a
// time, and the rest.
func (r costRuns) commitCosts(c Config) (flush, replication estimate.Cost) {
	commits := r.solo.commits()
	if commits == 0 {
		return flush, replication
	}
	total := r.marginal(func(o *observation) float64 { return commits * o.typicalCommit() })
	disk := r.diskOf(r.base.WALDisk).Profile
	flush.Byte = perUnit(disk.WriteBytes)
	if c.terms().Commit == scenario.VolumeFlush { // the volume writes both WAL and pages twice
		flush.Byte = max(flush.Byte, total.Byte)
		flush.Write = max(2*page.Size*perUnit(disk.WriteBytes), r.marginal((*observation).committing).Write)
	}
	latency := (r.solo.committing() - max(flush.Byte, total.Byte)*r.solo.walBytes()) / commits
	flush.Flush = max(latency, perUnit(disk.WriteIOPS))
	if c.terms().Commit == scenario.PipelinedFlush {
		flush.Flush = max(min(disk.MeanSync().Seconds(), latency), perUnit(disk.WriteIOPS))
		replication = estimate.Cost{Flush: max(0, latency-flush.Flush), Byte: max(0, total.Byte-flush.Byte)}
	}
	flush.Byte *= 1 + c.zeroFilledShare()
	return flush, replication
}

// perUnit turns a rate into seconds. A rate of 0 is unlimited.
func perUnit(rate int64) float64 {
	if rate == 0 {
		return 0
	}
	return 1 / float64(rate)
}

// diskOf returns the first disk with a name.
func (r costRuns) diskOf(name string) simdisk.Config {
	for _, n := range r.base.Servers {
		for _, d := range n.Disks {
			if d.Name == name {
				return d.Config
			}
		}
	}
	return simdisk.Config{}
}

// zeroFilledShare returns the part of the WAL segments that are new and first filled with
// zeros. The others are recycled, at most wal.kept of them per checkpoint.
func (c Config) zeroFilledShare() float64 {
	if !c.on("wal.init-zero") {
		return 0
	}
	distance := cmp.Or(c.number("checkpoint.bytes"), math.Inf(1))
	return max(0, 1-c.number("wal.kept")*c.number("wal.segment")/distance)
}

func (r costRuns) dataDisk(c Config) estimate.DataDisk {
	if !c.writesPages() {
		return estimate.DataDisk{}
	}
	if c.terms().Commit == scenario.VolumeFlush {
		return r.networkVolume(c)
	}
	disk := r.diskOf("data")
	d := deviceOf(disk.Profile)
	d.CachePages, d.Shared, d.FlushAfter = c.number("disk.cache"), disk.SharesDevice, c.number("checkpoint.flush-after")
	d.Queue, d.Merge, d.Writeback = float64(disk.Queue), float64(disk.MergeBytes)/page.Size, disk.WritebackAge.Seconds()
	if name := c.text(protection.Key); name == "" || name == protection.DoubleWrite { // the others only declare the settings
		d.Batch = c.number("doublewrite.pages")
		d.Ring = d.Batch * c.number("doublewrite.batches")
	}
	if d.Queue > 0 { // a short queue cannot keep a deep device busy
		d.Request = max(d.Request, disk.Profile.Write.Mean().Seconds()/d.Queue)
	}
	return d
}

func deviceOf(p simdisk.Profile) estimate.DataDisk {
	return estimate.DataDisk{
		Read: p.Read.Mean().Seconds(), Sync: p.MeanSync().Seconds(), Transfer: page.Size * perUnit(p.WriteBytes),
		Request: max(perUnit(p.WriteIOPS), p.Write.Mean().Seconds()/float64(p.Depth)), Serial: p.Serial,
	}
}

// networkVolume describes data files on a volume in the writer's zone. A page that misses
// the writer's cache of at most 2 GiB is read from there.
func (r costRuns) networkVolume(c Config) (d estimate.DataDisk) {
	const mostCached = math.MaxInt32 / page.Size
	if c.number("disk.cache") > 0 { // otherwise the volume's server has all pages in memory
		d = deviceOf(r.diskOf(r.base.WALDisk).Profile)
	}
	d.CachePages = min(cmp.Or(c.number("disk.cache"), mostCached), mostCached)
	d.Read += 2 * c.seconds("net.zone")
	return d
}
