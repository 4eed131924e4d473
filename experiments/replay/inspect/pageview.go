package inspect

import (
	"fmt"
	"strings"

	"tornpage/engine/page"
	"tornpage/internal/format"
)

// PageLines decode a page: its header, then each item.
func PageLines(id page.ID, p *page.Page, isTorn bool) (lines []string) {
	state := "valid"
	if err := page.Verify(id, p, p.Checksum() != 0); err != nil {
		state = "INVALID: " + err.Error()
	} else if !id.Rel.HasParts() && *p != (page.Page{}) && !readable(id, p) {
		state = "INVALID"
	}
	if isTorn && state == "valid" {
		state = "the page is torn, although it passes verification"
	} else if isTorn {
		state = "the page is torn; " + state
	}

	if id.Rel.HasParts() {
		return append([]string{state}, parts(id, p)...)
	}
	sum := "no checksum"
	if p.Checksum() != 0 {
		sum = fmt.Sprintf("checksum %04x", p.Checksum())
	}
	lines = append(lines, fmt.Sprintf("LSN %v, %s, flags %04x, free space %d to %d, special area from %d; %s",
		p.LSN(), sum, p.Flags(), p.Lower(), p.Upper(), p.Special(), state))
	if !readable(id, p) {
		return append(lines, "line pointers are unreadable")
	}
	if meta, err := p.IndexMeta(); err == nil && p.Special() < page.Size {
		return append(lines, fmt.Sprintf("index metapage: %+v", meta))
	}
	for off := uint16(1); off <= p.MaxOffset(); off++ {
		lines = append(lines, fmt.Sprintf("%3d  %s", off, item(p, off)))
	}
	return lines
}

// dataShown is how many bytes of a row or key are shown.
const dataShown = 24

func item(p *page.Page, off uint16) string {
	at := p.ItemID(off)
	switch at.Flags() {
	case page.Redirect:
		return fmt.Sprintf("redirect to %d", at.Offset())
	case page.Dead:
		return "dead"
	case page.Unused:
		return "unused"
	}
	if p.Special() < page.Size {
		t := p.IndexTuple(off)
		if t.List() {
			return fmt.Sprintf("posting list of %d TIDs, %v to %v, %d bytes: % x", t.Rows().Len(), t.TID(), t.LastTID(), t.Size(), shortened(t[page.IndexHeader:t.KeySize()]))
		}
		return fmt.Sprintf("entry for %v, %d bytes: % x", t.TID(), t.Size(), shortened(t[page.IndexHeader:]))
	}
	t := p.Tuple(off)
	return fmt.Sprintf("xmin %d, xmax %d, ctid %v, hint bits %04x, %d bytes: % x",
		t.Xmin(), t.Xmax(), t.Ctid(), t.Infomask()&page.HintBits, len(t), shortened(t.Data()))
}

func shortened(b []byte) []byte { return b[:min(len(b), dataShown)] }

// parts list what a page of parts holds: transactions with an end, or blocks
// that are visible to all.
func parts(id page.ID, p *page.Page) []string {
	var words []string
	for n := range uint32(page.StatusXIDs) {
		switch {
		case id.Rel.IsVM() && page.VMGet(p, n) != 0:
			words = append(words, fmt.Sprintf("block %d all-visible", id.Block*page.VMBlocks+n))
		case !id.Rel.IsVM() && page.Status(p, id.Block*page.StatusXIDs+n) != page.InProgress:
			xid := id.Block*page.StatusXIDs + n
			words = append(words, fmt.Sprintf("xid %d %v", xid, page.Status(p, xid)))
		}
	}
	return strings.Split(format.WrapList(words), "\n")
}

// readable reports whether the items of a page can be read.
func readable(id page.ID, p *page.Page) bool {
	if page.Verify(id, p, false) != nil {
		return false
	}

	const lastInternalRel = 3 // the volume's map and its owner's name have a special area too
	if p.Special() < page.Size && id.Rel > lastInternalRel {
		return page.ValidateIndex(id, p) == nil
	}
	return page.ValidateItems(id, p) == nil
}
