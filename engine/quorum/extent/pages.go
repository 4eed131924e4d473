package extent

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"tornpage/engine/errkind"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// A page of the map: the standard header, entries up to lower, and a special
// area with the magic number and the blocks of an extent.
const (
	magic       = 0x50415845 // "EXAP"
	specialSize = 8
	special     = page.Size - specialSize
	entrySize   = 12 // relation, extent, group: four bytes each
	perPage     = (special - page.HeaderSize) / entrySize
)

// lowerField is where a page's header has lower (pd_lower).
var lowerField = wal.Range{From: 12, To: 14}

var le = binary.LittleEndian

func newPage(extent uint32) *page.Page {
	p := new(page.Page)
	p.Init(specialSize)
	le.PutUint32(p[special:], magic)
	le.PutUint32(p[special+4:], extent)
	return p
}

func entries(p *page.Page) int { return (p.Lower() - page.HeaderSize) / entrySize }

func entryAt(p *page.Page, i int) entry {
	b := p[page.HeaderSize+i*entrySize:]
	return entry{rel: page.Rel(le.Uint32(b)), extent: le.Uint32(b[4:]), group: le.Uint32(b[8:])}
}

// appendEntry gives the byte at which e lies now.
func appendEntry(p *page.Page, e entry) (at int) {
	at = p.Lower()
	le.PutUint32(p[at:], uint32(e.rel))
	le.PutUint32(p[at+4:], e.extent)
	le.PutUint32(p[at+8:], e.group)
	p.SetLower(uint16(at + entrySize))
	return at
}

// dropEntry removes the last entry. The hole stays zero, as redo leaves it.
func dropEntry(p *page.Page) {
	at := p.Lower() - entrySize
	clear(p[at : at+entrySize])
	p.SetLower(uint16(at))
}

// Load makes x the map that the pages hold: read is called for blocks 0, 1 and
// on of MapRel, until one does not exist. After an error x is as it was.
func (x *Map) Load(read func(block uint32, p *page.Page) (exists bool, err error)) error {
	y := New(x.cfg)
	for {
		n := len(y.pages)
		v := version{block: uint32(n), p: new(page.Page), advice: "read it from another segment of group 0, or restore the volume"}
		if exists, err := read(v.block, v.p); err != nil {
			return fmt.Errorf("page %d of the map of extents: %w", n, err)
		} else if !exists {
			break
		}
		if n > 0 && entries(y.pages[n-1]) < perPage {
			return v.refuse("it follows a page with %d entries, want %d", entries(y.pages[n-1]), perPage)
		}
		if err := v.check(x.cfg.Extent); err != nil {
			return err
		}
		for i := range entries(v.p) {
			if err := y.add(v, i); err != nil {
				return err
			}
		}
		y.pages = append(y.pages, v.p)
	}
	*x = *y
	return nil
}

// Apply follows the log: x becomes the map as of r.End. Records that change no
// page of the map, and those that it has already, change nothing. After an
// error x is as it was.
func (x *Map) Apply(r *wal.Record) error {
	for i := range r.Blocks {
		if id := r.Blocks[i].ID; id.Rel == MapRel {
			if err := x.apply(r, i, id.Block); err != nil {
				return fmt.Errorf("%v does not continue the map of extents, which has %d pages here: %w", r, len(x.pages), err)
			}
		}
	}
	return nil
}

func (x *Map) apply(r *wal.Record, i int, block uint32) error {
	x.withdraw()
	v := version{block: block, p: new(page.Page), advice: "records were missed, load the map again"}
	n, old := uint32(len(x.pages)), 0
	if block < n {
		*v.p, old = *x.pages[block], entries(x.pages[block])
		if v.p.LSN() >= r.End {
			return nil
		}
	}
	if block > n || block == n && n > 0 && entries(x.pages[n-1]) < perPage {
		return v.refuse("the pages before it are not full")
	}
	had := string(v.p[page.HeaderSize : page.HeaderSize+old*entrySize])
	if _, err := wal.Apply(r, i, v.p); err != nil {
		return v.refuse("%w", err)
	}
	if err := v.check(x.cfg.Extent); err != nil {
		return err
	}
	if entries(v.p) != old+1 || string(v.p[page.HeaderSize:page.HeaderSize+len(had)]) != had {
		return v.refuse("%d entries become %d, want one more and the others as they were (E3)", old, entries(v.p))
	}
	if err := x.add(v, old); err != nil {
		return err
	}
	if block == n {
		x.pages = append(x.pages, nil)
	}
	x.pages[block] = v.p
	return nil
}

// version is a page of the map that is to be believed or refused.
type version struct {
	block  uint32
	p      *page.Page
	advice string
}

func (v version) refuse(format string, args ...any) error {
	return fmt.Errorf("page %d of the map of extents, LSN %v: %w; %s", v.block, v.p.LSN(), fmt.Errorf(format, args...), v.advice)
}

// check refuses a page that is none of a map with such extents, whatever its
// entries.
func (v version) check(extent uint32) error {
	p := v.p
	err := page.Verify(page.ID{Rel: MapRel, Block: v.block}, p, false)
	var bad *page.Corrupt
	switch {
	case errors.As(err, &bad):
		return v.refuse("%s", bad.Reason)
	case err != nil:
		return v.refuse("%w", err)
	case p.Special() != special || p.Upper() != special || le.Uint32(p[special:]) != magic:
		return v.refuse("%w", errkind.Damagedf("upper %d, special %d, magic number %08x; want %d, %d, %08x",
			p.Upper(), p.Special(), le.Uint32(p[special:]), special, special, uint32(magic)))
	case entries(p) == 0 || p.Lower() != page.HeaderSize+entries(p)*entrySize:
		return v.refuse("lower %d, want %d and a multiple of %d more", p.Lower(), page.HeaderSize, entrySize)
	}
	if n := le.Uint32(p[special+4:]); n != extent {
		v.advice = fmt.Sprintf("open the volume with Extent %d", n)
		return v.refuse("extents have %d blocks, the configuration says %d", n, extent)
	}
	return nil
}

// add takes entry i of a page, unless it cannot follow those that x has.
func (x *Map) add(v version, i int) error {
	e := entryAt(v.p, i)
	if group, placed := x.groups.get(e.key()); placed {
		return v.refuse("entry %d places extent %d of relation %v in group %d, which lies in group %d (E3)", i, e.extent, e.rel, e.group, group)
	}
	if fixed(e.rel) || e.extent > math.MaxUint32/x.cfg.Extent {
		return v.refuse("entry %d places extent %d of relation %v, which has none", i, e.extent, e.rel)
	}
	if uint64(e.group) > uint64(len(x.held)) {
		return v.refuse("entry %d names group %d, the volume has %d (E4)", i, e.group, len(x.held))
	}
	x.take(e)
	return nil
}
