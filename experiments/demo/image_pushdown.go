package demo

import (
	"fmt"
	"slices"

	"tornpage/experiments/internal/recording"
)

var imagePushdown = Demo{
	Name:  "image-pushdown",
	Title: "Full-page writes when no page can tear",
	Question: "A pageserver never overwrites a page, so none can tear. It serves a read by replaying WAL deltas on the page's last image. " +
		"What happens if the writer turns full-page writes (FPW) off?",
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
	var charts []*View  // with the runs so far
	var bars []Bar
	for i, r := range runs {
		chains := r.Gauge("", "deltas replayed by the last data page read").Between(0, r.WorkloadEnd)
		f.addSeries(pushdownVariants[i].label, "deltas", chains, peak)
		commits := r.Result.History.Commits
		longest[i], walBytes[i] = chains.Peak(), int(commits[len(commits)-1].LSN-commits[0].LSN)/(len(commits)-1)
		soFar := f
		soFar.Rows = slices.Clone(f.Rows)
		charts, bars = append(charts, chartView(soFar)), append(bars, Bar{pushdownVariants[i].label, float64(walBytes[i]), "bytes"})
	}
	if 2*max(longest[on].Value, longest[pushdown].Value) > longest[off].Value || 3*walBytes[pushdown] > 2*walBytes[on] {
		return f, nil, fmt.Errorf("the longest chains were %v, with %v WAL bytes per commit", longest, walBytes)
	}
	images := 0
	for _, node := range runs[pushdown].Nodes {
		images += len(runs[pushdown].Marks(node.Name, "pageserver.image-built").Between(0, runs[pushdown].WorkloadEnd))
	}
	const walTitle = "WAL per commit"
	send := nextMessage(runs[on], "db", "sk2", runs[on].Commits.Next(runs[on].WorkloadEnd/10))
	return f, []Step{
		stepf(on, halfway(send), clusterView("db", "sk1", "sk2", "sk3", "ps1", "ps2").since(send.Sent),
			"As in Neon, the writer sends WAL to safekeepers and reads pages from pageservers. A pageserver builds pages from the WAL, and never overwrites one."),
		stepf(on, runs[on].WorkloadEnd, charts[on], "A read replays the page's WAL records (deltas) on its last image. With full-page writes (FPW), that is at most %d deltas.", longest[on].Value).
			ask("No page can tear. What happens if the writer turns FPW off?", 1, "Less WAL, at no cost", "Less WAL, but more work per read", "Nothing changes"),
		stepf(off, runs[off].WorkloadEnd, barsView(walTitle, bars[:2]...), "Without FPW, a commit costs %d WAL bytes instead of %d.", walBytes[off], walBytes[on]),
		stepf(off, runs[off].WorkloadEnd, charts[off], "But the chains of deltas grow without new images: the worst read replays %d deltas.", longest[off].Value),
		stepf(pushdown, runs[pushdown].WorkloadEnd, charts[pushdown], "With image pushdown, the pageservers build %d images themselves. No read replays more than %d deltas.",
			images, longest[pushdown].Value),
		stepf(pushdown, runs[pushdown].WorkloadEnd, barsView(walTitle, bars...), "Those images are not in the WAL, so a commit costs %d WAL bytes.", walBytes[pushdown]),
	}, nil
}
