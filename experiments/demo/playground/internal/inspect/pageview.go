package inspect

import (
	"cmp"
	"errors"
	"slices"

	"tornpage/engine/page"
	"tornpage/experiments/harness/pagehistory"
)

// PageView extends the JSON of demo.PageView, whose package is too large for the browser.
type PageView struct {
	Focus   string       `json:"focus"`
	Pool    PageCopy     `json:"pool"`
	Records []PageRecord `json:"records"`
	Omitted int          `json:"omitted"`          // further records
	Buffer  *PageCopy    `json:"buffer,omitempty"` // if the server has a double-write buffer
	File    *PageCopy    `json:"file,omitempty"`   // if it has data files
}

// PageCopy is the page in the buffer pool, in the double-write buffer or in its data file.
type PageCopy struct {
	LSN     string   `json:"lsn"`
	State   string   `json:"state"`
	Sectors []string `json:"sectors"` // "bad" if it does not belong to the version that the page LSN names, or "neutral"
	Writes  []int    `json:"writes"`  // the write that each sector came from; 0 for none, or unlogged
	Check   string   `json:"check"`   // whether a stored copy passes its verification
	Rows    []string `json:"rows"`    // the same ones in every copy
	lsn     page.LSN
}

// PageRecord is a WAL record that changes the page, or a checkpoint, which has only a label.
type PageRecord struct {
	LSN    string `json:"lsn"`
	Label  string `json:"label"`
	Write  int    `json:"write"`
	Change string `json:"change"`
	Bytes  int    `json:"bytes"`
	Image  bool   `json:"image"`
	Redo   string `json:"redo,omitempty"`
}

func (p *filePage) step(events []pagehistory.Event, w *writes, pinned *pagehistory.Record) Step {
	e := events[len(events)-1]
	live := slices.DeleteFunc(slices.Clone(p.records[:p.logged]), func(r *pagehistory.Record) bool { return r.IsLost(e.Number) })
	v := &PageView{Focus: "file", Pool: PageCopy{State: "no dirty copy"}}
	p.listRecords(v, w, live, cmp.Or(e.Record, pinned))

	switch {
	case e.Record != nil:
		v.Focus = "pool wal"
	case e.Kind == pagehistory.Stopped:
		v.Focus = "pool"
	case e.Kind == pagehistory.Buffered:
		v.Focus = "buffer"
	case e.Kind == pagehistory.CheckpointBegun, e.Kind == pagehistory.CheckpointDone:
		v.Focus = "wal"
	}

	// Rows are compared with the writer's last logged change too, which a standby or a data file may lack.
	var versions []rows
	for _, version := range []*pagehistory.Version{p.pool, p.buffer, e.File} {
		if version != nil {
			versions = append(versions, w.rows(version))
		}
	}
	if len(live) > 0 {
		versions = append(versions, w.rows(live[len(live)-1].Content))
	}
	shown := chooseRows(slices.Concat(w.changedRows(pinned), w.changedRows(e.Record)), versions...)

	if p.pool != nil {
		v.Pool = *p.describe(w, p.pool, "dirty", shown)
		v.Pool.Check = "" // a page gets its checksum when it is written
	} else if p.stopped && p.redo == nil {
		v.Pool.State = "lost"
	}
	if p.hasBuffer {
		v.Buffer = p.describe(w, p.buffer, "synced", shown)
	}
	if p.isTorn {
		v.File = p.describe(w, e.File, "torn", shown)
	} else if p.hasFiles {
		v.File = p.describe(w, e.File, p.fileState, shown)
	}
	return Step{Text: p.sentence(events), Page: v}
}

// chooseRows returns the few rows that a picture has room for: the pinned ones, and then those that differ.
func chooseRows(pinned []string, versions ...rows) (names []string) {
	const limit = 3
	for _, name := range slices.Concat(pinned, differingRows(versions...)) {
		if len(names) < limit && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// describe compares a copy, which may be nil, with the version that its own page LSN names.
func (p *filePage) describe(w *writes, v *pagehistory.Version, state string, rows []string) *PageCopy {
	if v == nil && state == "torn" {
		return &PageCopy{State: state, Check: "✗ the file ends before it"}
	} else if v == nil {
		return &PageCopy{State: "does not have the page"}
	}
	c := &PageCopy{lsn: p.lsnOf(v), LSN: p.lsnOf(v).String(), State: state, Check: verify(p.id, v.Page()), Rows: w.rows(v).describe(rows)}

	// A healthy page can differ too, by hints that are not logged. Redo also applies old records to a page of parts.
	intended := p.intended(v)
	var differs [pagehistory.Sectors]bool
	if isSuspect := p.isTorn && (state == "torn" || !p.id.Rel.HasParts()); isSuspect || p.fileState == "altered" || p.fileState == "damaged" {
		differs = pagehistory.Differing(p.id, intended.Page(), v.Page())
	}
	c.Writes = w.numberSectors(v, intended, differs, unlogged)
	for _, isForeign := range differs {
		c.Sectors = append(c.Sectors, map[bool]string{true: "bad", false: "neutral"}[isForeign])
	}
	return c
}

// verify says what a server finds when it reads a page. Without checksums, their field stays 0.
func verify(id page.ID, p *page.Page) string {
	hasChecksum := id.Rel.HasParts() || p.Checksum() != 0
	switch err := page.Verify(id, p, hasChecksum); {
	case errors.Is(err, page.ErrNew):
		return "all zeros"
	case err != nil && hasChecksum:
		return "✗ checksum fails"
	case err != nil:
		return "✗ header is invalid"
	case hasChecksum:
		return "✓ checksum holds"
	}
	return "no checksum"
}

// listRecords shows the last few records, or those around the current one, and always the image from which redo would start.
func (p *filePage) listRecords(v *PageView, w *writes, live []*pagehistory.Record, current *pagehistory.Record) {
	const rows = 4
	end := len(live)
	if i := slices.Index(live, current); i >= 0 {
		end = min(end, i+rows-1)
	}
	shown := slices.Clone(live[max(0, end-rows):end])
	image := slices.IndexFunc(live[:end], func(r *pagehistory.Record) bool { return replacesPage(r) && w.number(r) > p.checkpointed })
	if image >= 0 && image < end-rows {
		shown[0] = live[image]
	}

	v.Records, v.Omitted = []PageRecord{}, len(live)-len(shown)
	for _, r := range shown {
		fate := p.redo[r]
		if fate == "" && p.stopped && r.Lost != 0 { // recovery will end the WAL before it
			fate = "lost"
		}
		v.Records = append(v.Records, PageRecord{r.End.String(), r.Operation, w.number(r), w.change(r), r.Bytes, r.Image, fate})
	}

	addCheckpoint := func(after int, label string) {
		at := len(v.Records)
		for at > 0 && v.Records[at-1].Write > after {
			at--
		}
		v.Records = slices.Insert(v.Records, at, PageRecord{Label: label})
	}
	if p.hasFiles && p.checkpointed > 0 {
		addCheckpoint(p.checkpointed, "checkpoint: redo starts here")
	}
	if p.hasFiles && p.begun > p.checkpointed {
		addCheckpoint(p.begun, "checkpoint, not finished")
	}
}
