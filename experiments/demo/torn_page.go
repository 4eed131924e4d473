package demo

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/experiments"
	"tornpage/experiments/demo/recording"
	"tornpage/experiments/demo/torndemo"
	"tornpage/experiments/harness/pagehistory"
)

var tornPage = Demo{
	Name:  Default,
	Title: torndemo.Title,
	Question: "Every commit is safe in the WAL when the power fails, but the changed 8 KiB pages are not yet synced, " +
		"and the disk writes only 512-byte sectors atomically. Can recovery restore every row?",
	Terms: []Term{
		termWAL,
		{"checkpoint", "a sync of all changed pages; recovery starts from the last one"},
		{"redo", "the replay of WAL records during recovery"},
		{"page LSN", "the WAL position of a page's last change, stored in its header"},
		{"buffer pool", "the server's cache of pages"},
		termFPW,
	},
	Takeaway: "Redo needs an intact page to start from. Full-page writes supply one, checksums only detect the damage, " +
		"and atomic direct I/O prevents it.",
	variants: tornPageVariants(),
	explain:  explainTornPage,
}

// The runs of the demo, as indexes in torndemo.Settings.
const (
	withImages = iota
	unprotected
	withChecksums
	atomicWrites
)

func tornPageVariants() (variants []variant) {
	for i, s := range torndemo.Settings {
		variants = append(variants, variant{label: s.Label, settings: s.Changes, mayFail: i == unprotected || i == withChecksums})
	}
	return variants
}

// tornPageStory is the same block in each of the four runs.
type tornPageStory struct {
	runs   []*recording.Recording
	report *torndemo.DemoReport
	pages  []*pageScenes
}

func explainTornPage(runs []*recording.Recording) (Figure, []Step, error) {
	report, err := torndemo.NewDemoReport(experiments.Catalog(), runs[0].Result.Plan.Seed)
	if err != nil {
		return Figure{}, nil, err
	}
	for i, run := range report.Runs {
		if run.Hash != runs[i].Hash {
			return Figure{}, nil, errors.New("the plan file differs from the plan of demo/torn-page")
		}
		if run.Class != run.Expected {
			return Figure{}, nil, fmt.Errorf("run %d ended as %s, expected %s", i+1, run.Class, run.Expected)
		}
	}
	block := slices.MaxFunc(report.Runs[unprotected].Torn, func(a, b torndemo.DemoPage) int { return a.Wrong - b.Wrong }).Block
	story := tornPageStory{runs: runs, report: report}
	f := Figure{Title: fmt.Sprintf("Block %d after the restart", block), Left: "first sector", Right: "last sector",
		Legend: []State{{"new", Good}, {"stale", Bad}, {"unchanged", Neutral}}}
	for i, r := range runs {
		h, err := scenesOf(r, block)
		if err != nil {
			return f, nil, err
		}
		if crashed := h.describe(h.crashed.page, len(h.changes), ""); i != atomicWrites && crashed.count(Bad) == 0 {
			return f, nil, fmt.Errorf("block %d was not torn in run %d", block, i+1)
		}
		row := Row{Label: torndemo.Settings[i].Label}
		for _, tone := range h.describe(h.recovered.page, len(h.changes), "").Sectors {
			row.States = append(row.States, slices.IndexFunc(f.Legend, func(s State) bool { return s.Tone == tone }))
		}
		f.Rows, story.pages = append(f.Rows, row), append(story.pages, h)
	}
	return f, slices.Concat(story.repairSteps(), story.corruptionSteps(), story.alternativeSteps()), nil
}

// repairSteps follow the page from the checkpoint to its repair, with full-page writes on.
func (s tornPageStory) repairSteps() []Step {
	const run = withImages
	h, label := s.pages[run], torndemo.Settings[run].Label
	first, n := h.changes[0], len(h.changes)
	changed, torn := h.inPool(label, "pool", 1), h.inFile(label, h.crashed, "torn")
	redone, _ := h.afterRedo(label)
	rows, _ := s.rowsView(run)
	return []Step{
		stepf(run, h.checkpointed.at, h.inPool(label, "file", 0), "A checkpoint has synced block %d of a table. This 8 KiB page is %d sectors, and the disk writes only a sector atomically.",
			h.id.Block, pagehistory.Sectors),
		stepf(run, first.At, changed, "A transaction changes one row in the buffer pool. That touches %d sectors, including the first, which holds the page LSN.", changed.Page.Pool.count(Good)),
		stepf(run, first.At, h.inPool(label, "wal", 1), "It is the first change since the checkpoint, so the WAL record carries an image of the page without its free space: %d bytes.", first.Record.Bytes),
		stepf(run, s.writeOf(run, n-1).End, h.inPool(label, "wal", n), "The page changes %d times in all, and later records need no image. Each commit has synced its WAL.", n),
		stepf(run, h.written.at, h.inFile(label, h.written, "not synced"), "The buffer pool evicts the page and writes it to the data file. Only the next checkpoint will sync that file.").
			ask("The power fails before the sync. What can the file hold?", 1, "Only the old or the new page", "Any mix of old and new sectors"),
		stepf(run, h.crashed.at, torn, "The page is torn. Of its changed sectors, %d reached the disk and %d did not.", torn.Page.File.count(Good), torn.Page.File.count(Bad)),
		stepf(run, h.recovered.at, redone, "Redo overwrites the torn page with the image from the WAL, and replays the later records on it."),
		stepf(run, s.runs[run].WorkloadEnd, rows, "Every row reads back as it was committed."),
	}
}

// corruptionSteps repeat the power failure without full-page writes.
func (s tornPageStory) corruptionSteps() []Step {
	const run = unprotected
	h, label := s.pages[run], "full-page writes off"
	torn := h.inFile(label, h.crashed, "torn")
	torn.Page.Focus = "wal file"
	redone, skipped := h.afterRedo(label)
	rows, wrong := s.rowsView(run)
	return []Step{
		stepf(run, h.crashed.at, torn, "Now the same power failure without full-page writes. Every change is in the WAL, but there is no image.").
			ask("Every change is in the WAL. How does recovery end?", 2, "It repairs the page", "It reports an error", "Rows are wrong, with no error"),
		stepf(run, h.recovered.at, redone, "The first sector has page LSN %s, so redo skips %d of %d records as already applied. Stale sectors remain.",
			h.crashed.page.LSN(), skipped, len(h.changes)),
		stepf(run, s.runs[run].WorkloadEnd, rows, "The server starts without an error, and returns wrong data for %d of these %d rows.", wrong, len(h.changes)),
	}
}

// alternativeSteps try checksums and atomic writes in place of full-page writes.
func (s tornPageStory) alternativeSteps() []Step {
	checked, atomic := s.pages[withChecksums], s.pages[atomicWrites]
	const checkedLabel, atomicLabel = "no images, checksums on", "no images, atomic direct I/O"
	torn := checked.crashed.page
	refused := checked.inFile(checkedLabel, checked.recovered, fmt.Sprintf("checksum %04x, expected %04x", torn.Checksum(), page.ComputeChecksum(checked.id.Block, torn)))
	version := "every sector is new"
	if atomic.crashed.page.LSN() < atomic.after(len(atomic.changes)).LSN() {
		version = "all its sectors are from the same older version, including the page LSN"
	}
	redone, skipped := atomic.afterRedo(atomicLabel)
	var walBytes []Bar
	for i, run := range s.report.Runs {
		walBytes = append(walBytes, Bar{torndemo.Settings[i].Label, float64(run.LogPerChange), "bytes"})
	}
	return []Step{
		stepf(withChecksums, checked.crashed.at, checked.inFile(checkedLabel, checked.crashed, "torn"), "The third run also has no images, but each page has a checksum. The page tears again.").
			ask("With checksums but no images, how does recovery end?", 1, "It repairs the page", "It reports an error", "Rows are wrong, with no error"),
		stepf(withChecksums, checked.recovered.at, refused, "A torn page fails its checksum, and nothing can repair it. Redo stops at the first one it reads, and the server refuses to start."),
		stepf(atomicWrites, atomic.crashed.at, atomic.inFile(atomicLabel, atomic.crashed, "not torn"), "The last run uses atomic direct I/O, so the page cannot tear: %s.", version),
		stepf(atomicWrites, atomic.recovered.at, redone, "The page LSN describes the whole page, so redo needs no image. It replays the %d records that are newer.", len(atomic.changes)-skipped),
		stepf(atomicWrites, s.runs[atomicWrites].WorkloadEnd, barsView("WAL per transaction", walBytes...), "Full-page writes need no special disk, but here they cost %.1f times as much WAL.",
			walBytes[withImages].Value/walBytes[atomicWrites].Value),
	}
}

// writeOf returns the transaction that made a change. The run has only one client.
func (s tornPageStory) writeOf(run, change int) checkers.Op {
	ops := s.runs[run].Result.History.Ops
	return ops[slices.IndexFunc(ops, func(op checkers.Op) bool { return op.Return >= int64(s.pages[run].changes[change].Record.Event) })]
}

// rowsView compares the page's changed rows with what the client read after recovery.
func (s tornPageStory) rowsView(run int) (v *View, wrong int) {
	h := s.pages[run]
	v = &View{Title: fmt.Sprintf("Changed rows of block %d after recovery", h.id.Block), Table: []TableRow{{Cells: []string{"Key", "Committed", "Read back", "Result"}}}}
	for i := range h.changes {
		write := s.writeOf(run, i)
		key, committed := write.Keys[0], torndemo.DemoValue(write.Values[0]).String()
		row := TableRow{[]string{fmt.Sprint(key), committed, committed, "correct"}, Good}
		for _, r := range s.report.Runs[run].Wrong {
			if r.Key == key {
				row.Cells[2], row.Cells[3], row.Tone = r.ReadBack(), "wrong", Bad
				wrong++
			}
		}
		v.Table = append(v.Table, row)
	}
	return v, wrong
}
