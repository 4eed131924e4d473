package story

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/engine/page"
	"tornpage/experiments/harness/pagehistory"
)

// Page is a page that went wrong, beside what it should have been.
type Page struct {
	Name     string    `json:"name"`
	Event    uint64    `json:"event"` // at which it was found so, or became so
	What     string    `json:"what"`  // how it went wrong
	Versions []Version `json:"versions"`
	Fields   []Field   `json:"fields,omitempty"`
	Differ   []Bytes   `json:"differ,omitempty"` // where the bad version differs from the good one
	More     int       `json:"more,omitempty"`   // stretches that are not in Differ
}

// Version is one content of a page.
type Version struct {
	Role string `json:"role"` // good, old, bad
	// Sectors has a letter for each 512 bytes: "=" all versions are equal there,
	// n as in the good one, o as in the old one, b neither.
	Sectors string `json:"sectors"`
	// Cells has a letter for each 64 bytes: h header and line pointers, d data,
	// "." nothing.
	Cells string `json:"cells"`
}

// Field is a field of the page's header in each version.
type Field struct {
	Name   string   `json:"name"`
	Values []string `json:"values"`
	Bad    bool     `json:"bad,omitempty"` // the last one contradicts something
}

// Bytes is a part of a page in which bytes differ.
type Bytes struct {
	At    int    `json:"at"` // the first of them
	Count int    `json:"count"`
	Name  string `json:"name"` // the part's
	Want  string `json:"want"` // some from At on, in hexadecimal
	Got   string `json:"got"`
}

// show fills in versions, header and bytes. Any version may be nil.
func (p *Page) show(id page.ID, good, old, bad *page.Page) {
	like := good
	if like == nil {
		like = bad
	}
	type one struct {
		role string
		page *page.Page
	}
	var all []one
	var bare [3]*page.Page
	for i, v := range []one{{"good", good}, {"old", old}, {"bad", bad}} {
		if v.page != nil {
			m := pagehistory.Masked(id, v.page, like)
			bare[i] = &m
			all = append(all, v)
		}
	}
	var pages []*page.Page
	for _, v := range all {
		letters := letters(v.role, bare)
		p.Versions = append(p.Versions, Version{v.role, letters, cells(v.page, !id.Rel.HasParts())})
		pages = append(pages, v.page)
	}
	if !id.Rel.HasParts() {
		p.Fields = fields(id, pages)
	}
	if good != nil && bad != nil {
		p.differ(bare[0], bare[2], func(at int) string { return partOf(id, good, at) })
	}
}

// letters compares the sectors of one version with those of the others: good,
// old and bad.
func letters(role string, all [3]*page.Page) string {
	var b strings.Builder
	for s := 0; s < page.Size; s += sector {
		at := func(i int) string {
			if all[i] == nil {
				return ""
			}
			return string(all[i][s : s+sector])
		}
		good, old, bad := at(0), at(1), at(2)
		letter := byte('b')
		switch {
		case good == bad && (old == "" || old == good):
			letter = '='
		case role == "good" || role == "bad" && bad == good:
			letter = 'n'
		case role == "old" && old == good:
			letter = 'n'
		case role == "old" || bad == old:
			letter = 'o'
		}
		b.WriteByte(letter)
	}
	return b.String()
}

// cells says what lies where.
func cells(p *page.Page, layout bool) string {
	const cell = 64
	var b strings.Builder
	for at := 0; at < page.Size; at += cell {
		switch {
		case [cell]byte(p[at:]) == [cell]byte{}:
			b.WriteByte('.')
		case layout && at < p.Lower():
			b.WriteByte('h')
		default:
			b.WriteByte('d')
		}
	}
	return b.String()
}

// fields decodes the headers.
func fields(id page.ID, pages []*page.Page) (all []Field) {
	row := func(name string, value func(*page.Page) string) *Field {
		f := Field{Name: name}
		for _, p := range pages {
			f.Values = append(f.Values, value(p))
		}
		all = append(all, f)
		return &all[len(all)-1]
	}
	last := pages[len(pages)-1]
	row("page LSN", func(p *page.Page) string { return p.LSN().String() })
	stored := row("stored checksum", func(p *page.Page) string {
		if p.Checksum() == 0 {
			return "none"
		}
		return fmt.Sprintf("%04x", p.Checksum())
	})
	stored.Bad = last.Checksum() != 0 && last.Checksum() != page.ComputeChecksum(id.Block, last)
	row("computed checksum", func(p *page.Page) string { return fmt.Sprintf("%04x", page.ComputeChecksum(id.Block, p)) })
	row("free space (lower to upper)", func(p *page.Page) string { return fmt.Sprintf("%d to %d", p.Lower(), p.Upper()) })
	row("line pointers", func(p *page.Page) string { return fmt.Sprint(p.MaxOffset()) })
	const few = 6
	for off := uint16(1); off <= few; off++ {
		if !slices.ContainsFunc(pages, func(p *page.Page) bool { return p.ItemID(off) != pages[0].ItemID(off) }) {
			continue
		}
		row(fmt.Sprintf("line pointer %d", off), func(p *page.Page) string { return pointer(p.ItemID(off)) })
	}
	return all
}

func pointer(i page.ItemID) string {
	switch i.Flags() {
	case page.Normal:
		return fmt.Sprintf("%d bytes at %d", i.Len(), i.Offset())
	case page.Redirect:
		return fmt.Sprintf("redirect to %d", i.Offset())
	case page.Dead:
		return "dead"
	}
	return "unused"
}

// partOf names what a byte of a page belongs to.
func partOf(id page.ID, p *page.Page, at int) string {
	switch {
	case id.Rel.HasParts():
		return ""
	case at < 8:
		return "LSN"
	case at < page.HeaderSize:
		return "header"
	case at < p.Lower():
		return "line pointer"
	case at >= p.Special():
		return "special area"
	}
	for off := uint16(1); off <= p.MaxOffset(); off++ {
		it := p.ItemID(off)
		in := at - it.Offset()
		if it.Flags() != page.Normal || in < 0 || in >= it.Len() {
			continue
		}
		if p.Special() < page.Size {
			return fmt.Sprintf("index entry %d", off)
		}
		return fmt.Sprintf("row version %d, %s", off, rowPart(in))
	}
	return "free space"
}

// decoded are the parts of which Fields has the meaning.
var decoded = []string{"LSN", "header", "line pointer"}

// rowPart names a byte of a row version, by PostgreSQL's fields.
func rowPart(at int) string {
	for _, f := range []struct {
		end  int
		name string
	}{{4, "xmin (inserting transaction)"}, {8, "xmax (deleting transaction)"}, {12, "cid"}, {18, "ctid (next row version)"}, {24, "flags"}} {
		if at < f.end {
			return f.name
		}
	}
	return "data"
}

// differ lists the parts of a page in which bytes differ, with the first of them.
func (p *Page) differ(good, bad *page.Page, name func(at int) string) {
	const width, most = 8, 10
	for at := 0; at < page.Size; at++ {
		if good[at] == bad[at] {
			continue
		}
		d := Bytes{At: at, Name: name(at)}
		end := min(at+width, page.Size)
		d.Want, d.Got = spaced(good[at:end]), spaced(bad[at:end])
		for ; at < page.Size && (good[at] == bad[at] || name(at) == d.Name); at++ {
			if good[at] != bad[at] {
				d.Count++
			}
		}
		at--
		if slices.Contains(decoded, d.Name) {
			continue
		}
		if len(p.Differ) < most {
			p.Differ = append(p.Differ, d)
		} else {
			p.More++
		}
	}
}

func spaced(b []byte) string { return fmt.Sprintf("% x", b) }
