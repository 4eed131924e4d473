package page

import (
	"tornpage/engine/errkind"
)

var errItems = errkind.New("items overlap or leave the page; restore the page", errkind.ErrBadPage)

// Compact moves all items to the end of the page in line pointer order, drops
// unused line pointers at the end of the array (PostgreSQL 15 does), and sets
// HasFreeLines. What lay in the room that becomes the hole stays there, as in
// PostgreSQL: a torn page shows it. An error leaves the page as it was.
//
// Most pages have one item fewer than at the last time, and one that is new: only
// the bytes between the two move, and the rest of the page is not touched.
func (p *Page) Compact() error {
	c, ok := p.packed()
	if !ok {
		return errItems
	}
	p.SetLower(uint16(c.lower))
	p.SetUpper(uint16(c.upper))
	p.SetFlag(HasFreeLines, c.unused)
	switch n := c.to - c.from; {
	case n <= 0: // every item stays
	case n <= Size/2:
		p.packHalf(&c)
	default:
		p.packAll(&c)
	}
	return nil
}

// packing is what a compaction is going to do.
type packing struct {
	lower, upper int
	unused       bool // line pointers among the others
	from, to     int  // bytes of the items that move, where they are now
	first, top   int  // where the first line pointer of those lies, and the upper end of its item's room
	last         int  // the lower end of the last one's
}

// packed looks at the line pointers alone. False: an item is not where one can be.
func (p *Page) packed() (c packing, ok bool) {
	last := p.MaxOffset()
	for last > 0 && p.ItemID(last).Flags() == Unused {
		last--
	}
	lower, special := itemPos(last+1), p.Special()
	c = packing{lower: lower, from: Size}
	if special > Size || special < lower || special%Align != 0 {
		return c, false
	}
	upper := special
	for lines := p[HeaderSize:lower]; len(lines) >= ItemIDSize; lines = lines[ItemIDSize:] {
		id := ItemID(le.Uint32(lines))
		size := id.Len()
		if id.Flags() == Unused {
			c.unused = true
			continue
		}
		if size == 0 {
			continue
		}
		from := id.Offset() // Normal, or Dead with storage
		top := upper
		upper -= RoundUp(size)
		if upper < lower || from < max(lower, int(p.Upper())) || from+size > special {
			return c, false
		}
		if from != upper {
			if c.to == 0 {
				c.first, c.top = lower-len(lines), top
			}
			c.from, c.to, c.last = min(c.from, from), max(c.to, from+size), upper
		}
	}
	c.upper = upper
	return c, true
}

// packHalf and packAll are pack with a copy of what moves. A conversion copies
// into memory that nobody has to clear first.
func (p *Page) packHalf(c *packing) {
	at := min(c.from, Size/2)
	old := [Size / 2]byte(p[at:])
	p.pack(c, old[c.from-at:])
}

func (p *Page) packAll(c *packing) {
	old := *p
	p.pack(c, old[c.from:])
}

// pack carries c out. old is a copy of the page from c.from on.
func (p *Page) pack(c *packing, old []byte) {
	upper := c.top
	for lines := p[c.first:c.lower]; len(lines) >= ItemIDSize && upper > c.last; lines = lines[ItemIDSize:] {
		id := ItemID(le.Uint32(lines))
		size := id.Len()
		if id.Flags() == Unused || size == 0 {
			continue
		}
		end := upper
		upper -= RoundUp(size)
		if from := id.Offset(); from != upper {
			le.PutUint64(p[end-Align:], 0) // padding
			copy(p[upper:], old[from-c.from:from-c.from+size])
			le.PutUint32(lines, uint32(MakeItemID(upper, id.Flags(), size)))
		}
	}
}
