package torndemo

import (
	"fmt"
	"strings"

	"tornpage/engine/page"
	"tornpage/internal/screen"
)

// drawPage draws one torn page, the one with the most kinds of damage: its
// sectors, its LSN and what that did to its rows. Nothing torn: no picture.
func drawPage(t *tornRun, d *DemoRun) []string {
	p := worstPage(d)
	if p == nil {
		return nil
	}
	b := &screen.Screen{}
	b.Line("Block %d in run 2 after the power failure (sectors: N new, o old, = unchanged)", p.Block)
	var numbers, letters, holds strings.Builder
	for i, c := range []byte(p.Sectors) {
		fmt.Fprintf(&numbers, " %2d ", i)
		fmt.Fprintf(&letters, "| %c ", c)
		fmt.Fprintf(&holds, "|%s", t.content(p.Block, i))
	}
	rule := strings.Repeat("+---", len(p.Sectors)) + "+"
	for _, s := range []string{numbers.String(), rule, letters.String() + "|", holds.String() + "|", rule} {
		b.Line("   %s", strings.TrimRight(s, " "))
	}
	b.Paragraph("   ", "   ", "hdr: header and line pointers; new: rows added since the checkpoint; row: older rows; blank: free space")
	t.explainLSN(b, p)
	for i := range d.Wrong {
		if r := &d.Wrong[i]; r.Block == p.Block {
			t.explainRow(b, p, r)
		}
	}
	return strings.Split(strings.TrimRight(b.String(), "\n"), "\n")
}

// worstPage is the torn page with the most kinds of damage, then with the most
// wrong rows; the first one if no row is wrong.
func worstPage(d *DemoRun) *DemoPage {
	var worst *DemoPage
	most := -1
	for i := range d.Torn {
		kinds, rows := map[string]bool{}, 0
		for _, r := range d.Wrong {
			if r.Block == d.Torn[i].Block {
				kinds[r.Damage] = true
				rows++
			}
		}
		if n := len(kinds)*page.MaxItems + rows; n > most {
			worst, most = &d.Torn[i], n
		}
	}
	return worst
}

// content says what a sector of the page holds.
func (t *tornRun) content(block int64, sector int) string {
	from, to := sector*demoSector, (sector+1)*demoSector
	switch {
	case sector == 0:
		return "hdr"
	case from >= t.filled.page(block).Upper():
		return "row"
	case to > t.loaded.page(block).Upper():
		return "new"
	}
	return "   "
}

// explainLSN says what recovery makes of the page's header.
func (t *tornRun) explainLSN(b *screen.Screen, p *DemoPage) {
	old, loaded := t.filled.page(p.Block).LSN(), t.loaded.page(p.Block).LSN()
	switch p.Sectors[0] {
	case 'N', '=':
		b.Paragraph("   ", "   ", "The header has the new page LSN, %s, so recovery skips this page's WAL records and the old sectors are never repaired.", p.LSN)
	case 'o':
		b.Paragraph("   ", "   ", "The header has the old page LSN, %v, and the last change is at %v, so recovery replays every change.", old, loaded)
	default:
		b.Paragraph("   ", "   ", "The header has page LSN %s, between the checkpoint (%v) and the last change (%v), so recovery replays only the later changes.", p.LSN, old, loaded)
	}
}

// explainRow says which sector did what to a row.
func (t *tornRun) explainRow(b *screen.Screen, p *DemoPage, r *DemoRow) {
	var parts []string
	for _, v := range versions(t.loaded.page(p.Block), r.Key) {
		letter := p.Sectors[v.sector]
		state := "stored"
		switch {
		case letter == 'o' && v.visible:
			state = "never stored"
		case letter == 'o':
			state = "not marked as replaced"
			if r.Committed == 0 {
				state = "not marked as deleted"
			}
		case !v.visible && r.Committed == 0:
			state = "marked as deleted"
		case !v.visible:
			state = "marked as replaced"
		}
		parts = append(parts, fmt.Sprintf("%v, sector %d (%c), %s", v.value, v.sector, letter, state))
	}
	b.Paragraph(fmt.Sprintf("   key %-4d %-19s ", r.Key, r.Damage+":"), strings.Repeat(" ", 32), "%s", strings.Join(parts, "; "))
}
