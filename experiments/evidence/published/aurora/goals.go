package aurora

import (
	"fmt"

	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
)

// goals are what a 4/6 quorum implies. Each compares quorum storage in two cases.
func goals(all cases) (goals []compare.Goal) {
	add := func(text string, pair cases, m study.Metric, met func(ratio float64) bool) {
		if len(pair) < 2 || len(pair[0].result.Arms) < 2 || len(pair[len(pair)-1].result.Arms) < 2 {
			return
		}
		mirroredBefore, before, ok1 := pair[0].medians(m)
		mirroredAfter, after, ok2 := pair[len(pair)-1].medians(m)
		n := study.FormatNumber
		goals = append(goals, compare.Goal{Text: text, Met: ok1 && ok2 && met(after/before),
			Reached: fmt.Sprintf("quorum from %s to %s %s; mirrored from %s to %s %[3]s", n(before), n(after), m.Unit, n(mirroredBefore), n(mirroredAfter))})
	}
	healthyAnd := func(name string) cases {
		return all.where(func(c *comparison) bool { return c.name == healthy || c.name == name })
	}
	add("a slow segment raises commit p99 by at most 25%", healthyAnd(slowDisk), commitP99, func(r float64) bool { return r <= 1.25 })
	add("losing a zone keeps at least 90% of the throughput", healthyAnd(lostZone), throughput, func(r float64) bool { return r >= 0.9 })
	add("recovery after the longest WAL takes at most 50% longer than after the shortest", all.in(openGroup), openTime, func(r float64) bool { return r <= 1.5 })
	return goals
}

var notes = []string{
	"Values are medians over seeds ± the 95% confidence interval. Below each is the paired difference from the row above; ~ marks one whose interval includes zero. " +
		"The workload is bank transfers from 32 clients with a mean pause of 10 ms. Network latencies and disks are typical values, not measurements.",
	"Traffic: quorum storage sends only WAL records, to each of six segments. A mirrored volume sends everything its disks write over five links: " +
		"WAL in 4 KiB blocks, full-page images, and the pages that checkpoints and evictions write. It sends fewer, larger messages.",
	"With a small buffer pool both designs read pages over the network. Quorum storage discards the pages it evicts; a mirrored volume writes them to four copies.",
	"Latency: a quorum commit waits for the fourth of six replies, which takes one round trip to another zone. A mirrored commit needs all four copies, " +
		"and usually waits for the previous WAL write as well. A slow or lost copy therefore delays or stops every commit.",
	"Recovery: a new quorum writer asks the segments how far their logs reach and replays nothing. On a mirrored volume it replays all WAL since the last checkpoint.",
	"Failover: the monitor suspects a writer after 300 ms of silence and promotes a replica once the 500 ms lease has expired. " +
		"A topology-aware driver then finds the new writer, while a DNS client keeps the old address for up to 5 s. A mirrored standby also replays the WAL, of which the two probing clients write little.",
	"Replicas are placed in zones b, c and a in turn. A quorum replica applies WAL to the pages it has cached and writes nothing. " +
		"An asynchronous streaming standby also receives full-page images, syncs the WAL, and replays all of it on its own disks.",
}
