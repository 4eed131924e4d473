package demo

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/engine/compute"
	"tornpage/engine/page"
	"tornpage/experiments"
	"tornpage/experiments/demo/recording"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/experiments/workload/register"
)

// PageView shows one database page in the three places that hold it.
type PageView struct {
	Focus   string       `json:"focus"` // the places that the step is about, of "pool wal file"
	Pool    PageCopy     `json:"pool"`  // without sectors unless the page is dirty
	Records []PageRecord `json:"records"`
	File    PageCopy     `json:"file"`
}

// PageCopy is the page in the buffer pool or in its data file.
type PageCopy struct {
	LSN     string `json:"lsn"`
	State   string `json:"state"`
	Sectors []Tone `json:"sectors"` // Good: changed since the checkpoint; Bad: lacks a change; Neutral: unchanged
}

// PageRecord is a WAL record that changes the page.
type PageRecord struct {
	LSN   string `json:"lsn"` // of its end
	Label string `json:"label"`
	Bytes int    `json:"bytes"`
	Image bool   `json:"image"`
	Redo  string `json:"redo,omitempty"` // what recovery did with it
}

// pageScenes are the events of one page that the torn-page demo shows, from the checkpoint to the end of recovery.
type pageScenes struct {
	id                                        page.ID
	changes, redo                             []pagehistory.Event
	checkpointed, written, crashed, recovered snapshot
}

// snapshot is a page in its data file at some time.
type snapshot struct {
	at   time.Duration
	page *page.Page
}

// scenesOf runs a recording's plan again, and picks the scenes from the history of one block of the table.
func scenesOf(r *recording.Recording, block int64) (*pageScenes, error) {
	sc, err := experiments.Find(r.Scenario)
	if err != nil {
		return nil, err
	}
	rerun, err := recording.RecordPages(sc, r.Result.Plan)
	if err != nil {
		return nil, err
	}

	h := &pageScenes{id: page.ID{Rel: compute.DefaultRel, Block: uint32(block)}}
	h.checkpointed.at, h.crashed.at = r.Marks("load", register.MarkFilled).Next(0), r.Faults[0].From
	h.recovered.at = min(r.Marks("db", "recovery.done").Next(0), r.Marks("db", "recovery.refused").Next(0))
	for _, e := range rerun.Pages.Copy("db-m", h.id).Events {
		for _, s := range []*snapshot{&h.checkpointed, &h.crashed, &h.recovered} {
			if e.At <= s.at {
				s.page = e.File.Page()
			}
		}

		switch {
		case e.At <= h.checkpointed.at || e.At > h.recovered.at:
		case e.Kind == pagehistory.Logged:
			h.changes, h.written = append(h.changes, e), snapshot{}
		case e.Kind == pagehistory.Written && h.written.page == nil:
			h.written = snapshot{e.At, e.File.Page()}
		case e.Kind == pagehistory.Replayed, e.Kind == pagehistory.Skipped:
			h.redo = append(h.redo, e)
		}
	}
	if len(h.changes) < 2 || h.written.page == nil {
		return nil, errors.New("the torn page was not changed twice and written")
	}
	return h, nil
}

// after returns the page with its first n changes.
func (h *pageScenes) after(n int) *page.Page {
	if n == 0 {
		return h.checkpointed.page
	}
	return h.changes[n-1].Pool.Page()
}

// describe compares each sector of p with the checkpoint, and with the page after n changes.
func (h *pageScenes) describe(p *page.Page, n int, state string) PageCopy {
	return PageCopy{LSN: p.LSN().String(), State: state, Sectors: pagehistory.Classify(h.id, h.checkpointed.page, h.after(n), p, Neutral, Good, Bad)}
}

// count returns the number of sectors with a tone.
func (c PageCopy) count(tone Tone) int {
	return len(slices.DeleteFunc(slices.Clone(c.Sectors), func(t Tone) bool { return t != tone }))
}

// view shows the first n changes in the WAL, and a copy of the page in its file.
func (h *pageScenes) view(label, focus string, n int, file PageCopy) *View {
	v := &PageView{Focus: focus, File: file, Records: []PageRecord{}}
	for _, c := range h.changes[:n] {
		v.Records = append(v.Records, PageRecord{LSN: c.Record.End.String(), Label: c.Record.Operation, Bytes: c.Record.Bytes, Image: c.Record.Image})
	}
	return &View{Title: fmt.Sprintf("Block %d: %s", h.id.Block, label), Page: v}
}

// inPool shows the page after n changes, while its file still has the checkpoint's version.
func (h *pageScenes) inPool(label, focus string, n int) *View {
	v := h.view(label, focus, n, h.describe(h.checkpointed.page, 0, "as of the checkpoint"))
	if v.Page.Pool.State = "no dirty copy"; n > 0 {
		v.Page.Pool = h.describe(h.after(n), n, "dirty")
	}
	return v
}

// inFile shows all changes in the WAL, and a snapshot of the file.
func (h *pageScenes) inFile(label string, s snapshot, state string) *View {
	v := h.view(label, "file", len(h.changes), h.describe(s.page, len(h.changes), state))
	if v.Page.Pool.State = "page evicted"; s.at >= h.crashed.at {
		v.Page.Pool.State = "lost with the power"
	}
	return v
}

// afterRedo shows the recovered page, and returns how many records redo skipped.
func (h *pageScenes) afterRedo(label string) (v *View, skipped int) {
	v = h.inFile(label, h.recovered, "after recovery")
	v.Page.Focus = "wal file"
	for i, e := range h.redo {
		v.Page.Records[i].Redo = e.RedoAction()
		if e.Kind == pagehistory.Skipped {
			skipped++
		}
	}
	return v, skipped
}
