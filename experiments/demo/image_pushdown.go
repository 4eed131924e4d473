package demo

import (
	"fmt"

	"tornpage/experiments/demo/recording"
)

var imagePushdown = Demo{
	Name:  "image-pushdown",
	Title: "Full-page writes when no page can tear",
	Question: "A pageserver never overwrites a page, so none can tear. It serves a read by replaying WAL deltas on the page's last image. " +
		"What happens if the writer turns full-page writes (FPW) off?",
	Terms: []Term{
		termWAL,
		{"pageserver", "a storage server that builds pages from the WAL"},
		{"safekeeper", "a storage server that makes the WAL durable"},
		{"image", "a complete copy of a page"},
		{"delta", "a WAL record that changes part of a page"},
		{"full-page write", "an image in the WAL, at a page's first change after a checkpoint"},
	},
	Takeaway: "Full-page writes also keep delta chains short. When storage builds the images itself, the WAL is small and reads stay cheap.",
	variants: pushdownVariants,
	explain:  explainImagePushdown,
}

var pushdownVariants = []variant{
	{label: "FPW on"},
	{label: "FPW off", settings: "fpw=off"},
	{label: "off, with pushdown", settings: "fpw=off lake.image-threshold=8"},
}

func explainImagePushdown(runs []*recording.Recording) (Figure, []Step, error) {
	const on, off, pushdown = 0, 1, 2
	f := timeFigure("Deltas replayed per read of a data page", 0, max(runs[on].WorkloadEnd, runs[off].WorkloadEnd, runs[pushdown].WorkloadEnd))
	var longest [3]recording.Sample
	var walBytes [3]int // per commit
	var bars []Bar
	for i, r := range runs {
		chains := r.Gauge("", "deltas replayed by the last data page read").Between(0, r.WorkloadEnd)
		f.addSeries(pushdownVariants[i].label, "deltas", chains, peak)
		commits := r.Result.History.Commits
		longest[i], walBytes[i] = chains.Peak(), int(commits[len(commits)-1].LSN-commits[0].LSN)/(len(commits)-1)
		bars = append(bars, Bar{pushdownVariants[i].label, float64(walBytes[i]), "bytes"})
	}
	if 2*max(longest[on].Value, longest[pushdown].Value) > longest[off].Value || 3*walBytes[pushdown] > 2*walBytes[on] {
		return f, nil, fmt.Errorf("the longest chains were %v, with %v WAL bytes per commit", longest, walBytes)
	}
	images := 0
	for _, node := range runs[pushdown].Nodes {
		images += len(runs[pushdown].Marks(node.Name, "pageserver.image-built").Between(0, runs[pushdown].WorkloadEnd))
	}
	chains := [...][]Chain{
		on:       chainsOf(runs[on], "from the WAL"),
		off:      chainsOf(runs[off], "from the WAL"),
		pushdown: chainsOf(runs[pushdown], "built by storage"),
	}
	if len(chains[on]) < 2 || len(chains[off]) != 1 || len(chains[pushdown]) < 2 {
		return f, nil, fmt.Errorf("page 0 had %d, %d and %d images", len(chains[on]), len(chains[off]), len(chains[pushdown]))
	}
	chainStep := func(run int, format string) Step {
		view, end := chainView(pushdownVariants[run].label, chains[run])
		return stepf(run, end, view, format, longestChain(view.Chain.Chains))
	}
	send := nextMessage(runs[on], "db", "sk2", runs[on].Commits.Next(runs[on].WorkloadEnd/10))
	return f, []Step{
		stepf(on, halfway(send), clusterView("db", "sk1", "sk2", "sk3", "ps1", "ps2").since(send.Sent),
			"As in Neon, the writer sends WAL to safekeepers and reads pages from pageservers, which build pages from that WAL."),
		chainStep(on, "A read replays the page's chain of deltas on its last image. "+
			"Each full-page write resets the chain, here after at most %d deltas.").
			ask("No page can tear. What happens if the writer turns FPW off?", 2, "Nothing changes", "Less WAL, at no cost", "Less WAL, but more work per read"),
		stepf(off, runs[off].WorkloadEnd, barsView("WAL per commit", bars[:2]...),
			"Without FPW, a commit costs %d WAL bytes instead of %d.", walBytes[off], walBytes[on]),
		chainStep(off, "But no new image arrives, so the chain only grows: to %d deltas by the end of the run."),
		chainStep(pushdown, "With image pushdown, the pageserver builds an image itself when a chain gets long: here at %d deltas."),
		stepf(pushdown, runs[pushdown].WorkloadEnd, chartView(f),
			"Over all pages, the pageservers build %d images. The worst read during the run replays %d deltas instead of %d.",
			images, longest[pushdown].Value, longest[off].Value),
		stepf(pushdown, runs[pushdown].WorkloadEnd, barsView("WAL per commit", bars...),
			"Those images are not in the WAL, so a commit costs %d WAL bytes.", walBytes[pushdown]),
	}, nil
}
