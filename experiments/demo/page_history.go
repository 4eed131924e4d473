package demo

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/engine/compute"
	"tornpage/engine/page"
	"tornpage/experiments"
	"tornpage/experiments/internal/recording"
	"tornpage/experiments/moment"
	"tornpage/experiments/workload/register"
	"tornpage/sim"
	"tornpage/sim/trace"
)

const sectorSize = 512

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

// pageChange is a logged change and the page that it left in the buffer pool.
type pageChange struct {
	at     time.Duration
	record moment.Record
	page   *page.Page
}

// snapshot is a page in its data file at some time.
type snapshot struct {
	at   time.Duration
	page *page.Page
}

// pageHistory follows one page of a torn-page run from the checkpoint to the end of recovery.
type pageHistory struct {
	id                                        page.ID
	changes                                   []pageChange
	checkpointed, written, crashed, recovered snapshot
}

// followPage runs a recording's plan again and watches one block of the table.
func followPage(r *recording.Recording, block int64) (*pageHistory, error) {
	sc, err := experiments.Find(r.Scenario)
	if err != nil {
		return nil, err
	}
	h := &pageHistory{id: page.ID{Rel: compute.DefaultRel, Block: uint32(block)}}
	err = moment.Walk(sc, r.Result.Plan, r.Result.History, 1, func(m *moment.Moment) uint64 {
		if h.observe(m, r.Faults[0]); h.recovered.page != nil {
			return 0
		}
		return m.Event.N + 1
	})
	if err == nil && (len(h.changes) < 2 || h.written.page == nil) {
		err = errors.New("the torn page was not changed twice and written")
	}
	return h, err
}

func (h *pageHistory) observe(m *moment.Moment, outage recording.Fault) {
	now := m.World.Now()
	onDisk := func() snapshot {
		p, _ := m.OnDisk(h.id)
		return snapshot{now, p}
	}
	marks := func(name string) bool { return m.Event.Kind == trace.Mark && m.Event.Data == sim.MarkKey(name) }
	switch {
	case marks(register.MarkFilled):
		h.checkpointed = onDisk()
	case h.checkpointed.page == nil:
	case now < outage.From:
		if p, _ := m.Written(h.id); p.LSN() > h.latest().LSN() {
			h.changes, h.written = append(h.changes, pageChange{now, m.Records(p.LSN(), 1)[0], p}), snapshot{}
		} else if len(h.changes) > 0 && h.written.page == nil {
			if s := onDisk(); s.page.LSN() == p.LSN() {
				h.written = s
			}
		}
	case marks("recovery.begun"):
		h.crashed = snapshot{outage.From, onDisk().page}
	case marks("recovery.done"), marks("recovery.refused"):
		h.recovered = onDisk()
	}
}

// latest returns the page with all of its changes so far.
func (h *pageHistory) latest() *page.Page {
	if len(h.changes) == 0 {
		return h.checkpointed.page
	}
	return h.changes[len(h.changes)-1].page
}

// content returns a page without its checksum and hint bits, which change without a WAL record.
func content(p *page.Page) *page.Page {
	const checksumOffset, hintBitsOffset, hintBits = 8, 21, 0x0f
	c := *p
	c[checksumOffset], c[checksumOffset+1] = 0, 0
	for item := uint16(1); item <= c.MaxOffset(); item++ {
		if tuple := c.Item(item); len(tuple) >= page.TupleHeader {
			tuple[hintBitsOffset] &^= hintBits
		}
	}
	return &c
}

// describe compares each sector of p with the checkpoint, and with the page after n changes.
func (h *pageHistory) describe(p *page.Page, n int, state string) PageCopy {
	versions := []*page.Page{content(h.checkpointed.page)}
	for _, change := range h.changes[:n] {
		versions = append(versions, content(change.page))
	}
	c, actual := PageCopy{LSN: p.LSN().String(), State: state}, content(p)
	for from := 0; from < page.Size; from += sectorSize {
		same := func(a, b *page.Page) bool { return bytes.Equal(a[from:from+sectorSize], b[from:from+sectorSize]) }
		switch {
		case same(versions[0], versions[n]):
			c.Sectors = append(c.Sectors, Neutral)
		case !same(actual, versions[n]) && slices.ContainsFunc(versions, func(v *page.Page) bool { return same(actual, v) }):
			c.Sectors = append(c.Sectors, Bad)
		default:
			c.Sectors = append(c.Sectors, Good)
		}
	}
	return c
}

// count returns the number of sectors with a tone.
func (c PageCopy) count(tone Tone) int {
	return len(slices.DeleteFunc(slices.Clone(c.Sectors), func(t Tone) bool { return t != tone }))
}

// view shows the first n changes in the WAL, and a copy of the page in its file.
func (h *pageHistory) view(label, focus string, n int, file PageCopy) *View {
	v := &PageView{Focus: focus, File: file, Records: []PageRecord{}}
	for _, c := range h.changes[:n] {
		v.Records = append(v.Records, PageRecord{LSN: c.record.End.String(), Label: c.record.Operation, Bytes: c.record.Bytes, Image: c.record.Image})
	}
	return &View{Title: fmt.Sprintf("Block %d: %s", h.id.Block, label), Page: v}
}

// inPool shows the page after n changes, while its file still has the checkpoint's version.
func (h *pageHistory) inPool(label, focus string, n int) *View {
	v := h.view(label, focus, n, h.describe(h.checkpointed.page, 0, "as of the checkpoint"))
	if v.Page.Pool.State = "no dirty copy"; n > 0 {
		v.Page.Pool = h.describe(h.changes[n-1].page, n, "dirty")
	}
	return v
}

// inFile shows all changes in the WAL, and a snapshot of the file.
func (h *pageHistory) inFile(label string, s snapshot, state string) *View {
	v := h.view(label, "file", len(h.changes), h.describe(s.page, len(h.changes), state))
	if v.Page.Pool.State = "page evicted"; s.at >= h.crashed.at {
		v.Page.Pool.State = "lost with the power"
	}
	return v
}

// afterRedo shows the recovered page, and returns how many records redo skipped. Redo
// always restores an image, and otherwise skips a record at or below the page LSN.
func (h *pageHistory) afterRedo(label string) (v *View, skipped int) {
	v = h.inFile(label, h.recovered, "after recovery")
	v.Page.Focus = "wal file"
	lsn := h.crashed.page.LSN()
	for i, c := range h.changes {
		switch record := &v.Page.Records[i]; {
		case c.record.Image:
			record.Redo, lsn = "restored", c.record.End
		case c.record.End <= lsn:
			record.Redo = "skipped"
			skipped++
		default:
			record.Redo = "replayed"
		}
	}
	return v, skipped
}
