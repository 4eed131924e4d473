package suite

import (
	"fmt"
	"strings"
	"time"
)

// cost accumulates what a solution used between its first recovery and the end
// of the workload, over all runs of a part.
type cost struct {
	commits                   int64
	commitTime, longestCommit time.Duration
	wal, data                 diskCost
	largestCheckpoint         int64 // bytes written to the data disk from the start of one checkpoint to the next
	pageFileWrites            int64 // calls of PageFile.Write
	networkBytes              int64
	gets, storageReads        int64
	horizonLag                int64 // most records retained that no view needed
}

type diskCost struct{ read, written, syncs, renames, peakSize int64 }

// metric is a figure that a budget can limit.
type metric struct {
	name  string
	value func(*cost) float64
}

type limit struct {
	metric metric
	max    float64
}

func ratio(a, b int64) float64 { return float64(a) / float64(max(b, 1)) }

var (
	walSyncs       = metric{"WAL syncs per commit", func(c *cost) float64 { return ratio(c.wal.syncs, c.commits) }}
	walBytes       = metric{"WAL bytes per commit", func(c *cost) float64 { return ratio(c.wal.written, c.commits) }}
	walSize        = metric{"peak WAL size in KiB", func(c *cost) float64 { return ratio(c.wal.peakSize, 1024) }}
	walRenames     = metric{"WAL renames per commit", func(c *cost) float64 { return ratio(c.wal.renames, c.commits) }}
	deferredWrites = metric{"Write calls per page written", func(c *cost) float64 { return ratio(c.pageFileWrites*pageSize, c.data.written) }}
	dataSyncs      = metric{"data syncs per commit", func(c *cost) float64 { return ratio(c.data.syncs, c.commits) }}
	pageWrites     = metric{"pages written per commit", func(c *cost) float64 { return ratio(c.data.written, c.commits*pageSize) }}
	pageReads      = metric{"pages read per commit", func(c *cost) float64 { return ratio(c.data.read, c.commits*pageSize) }}
	dataSize       = metric{"peak data size in pages", func(c *cost) float64 { return ratio(c.data.peakSize, pageSize) }}
	burstPages     = metric{"most pages written per checkpoint interval", func(c *cost) float64 { return ratio(c.largestCheckpoint, pageSize) }}
	meanLatency    = metric{"mean commit latency in ms", func(c *cost) float64 { return ratio(c.commitTime.Microseconds(), c.commits*1000) }}
	worstLatency   = metric{"longest commit in ms", func(c *cost) float64 { return ratio(c.longestCommit.Microseconds(), 1000) }}
	networkBytes   = metric{"network bytes per commit", func(c *cost) float64 { return ratio(c.networkBytes, c.commits) }}
	storageReads   = metric{"storage reads per Get", func(c *cost) float64 { return ratio(c.storageReads, c.gets) }}
	horizonLength  = metric{"most records retained needlessly", func(c *cost) float64 { return float64(c.horizonLag) }}
)

// Limits describes what the part limits, in the words that its handout must use.
func (p Part) Limits() (lines []string) {
	if p.mechanism != nil {
		lines = p.mechanism.Limits()
	}
	for _, l := range p.limits {
		lines = append(lines, fmt.Sprintf("%s ≤ %g", l.metric.name, l.max))
	}
	return lines
}

func (c *cost) compare(limits []limit) Outcome {
	passed := true
	var lines []string
	for _, l := range limits {
		value, note := l.metric.value(c), "limit"
		if value > l.max {
			passed, note = false, "OVER the limit of"
		}
		lines = append(lines, fmt.Sprintf("%s: %.2f (%s %g)", l.metric.name, value, note, l.max))
	}
	return Outcome{Passed: passed, Message: strings.Join(lines, "\n")}
}
