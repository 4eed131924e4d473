package checkers

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"tornpage/engine/page"
)

const pagesCheck = "pages"

// sectorSize is the granule of sharing and of reports: the smallest unit that
// a disk writes whole (design.md: sectors of 512 B or 4 KiB).
const sectorSize = 512

const sectors = page.Size / sectorSize

// Layout says how a page is laid out, and so what may differ.
type Layout uint8

// The layouts. A page whose header is not sane is compared raw.
const (
	Heap     Layout = iota // standard page of heap tuples
	Index                  // standard page of index tuples; a B-tree's special area
	Raw                    // no header at all: pages of parts
	Standard               // Index if there is a special area, else Heap
)

// Masking says what a storage may return differently from what was appended.
type Masking struct {
	Hints  bool                 // bits set without a log record may differ
	Sums   bool                 // and the sums in pages of parts, which are only right on what was sealed
	Layout func(page.ID) Layout // nil: Raw for pages of parts, else Standard
}

// Oracle knows what storage must return for a page at an LSN, from having seen
// every page as it was when its change was appended. It shares no redo code
// with the engine: it never applies a record.
type Oracle struct {
	masking Masking
	pages   map[page.ID]*chain
	floor   page.LSN // versions below are forgotten
	bytes   int
	older   page.Page // room for a version that is not the newest
	spare   []*chain  // cleared, from earlier runs
	recent  *chain    // of the page that was asked for last, most often the next too; nil: none
	asked   page.ID   // it
}

// NewOracle returns an oracle that has seen no page.
func NewOracle(m Masking) *Oracle {
	return &Oracle{masking: m, pages: make(map[page.ID]*chain)}
}

// Oracle is NewOracle with the memory of the oracle that this Checker gave
// before, which must not be used any more.
func (c *Checker) Oracle(m Masking) *Oracle {
	if c.pages == nil {
		c.pages = NewOracle(m)
		return c.pages
	}
	o := c.pages
	for _, ch := range o.pages { // which page gets which memory is not seen
		ch.clear()
		o.spare = append(o.spare, ch)
	}
	clear(o.pages)
	o.recent = nil
	o.masking, o.floor, o.bytes = m, 0, 0
	return o
}

// find gives the chain of a page, nil if there is none.
func (o *Oracle) find(id page.ID) *chain {
	if o.recent != nil && o.asked == id {
		return o.recent
	}
	o.recent, o.asked = o.pages[id], id
	return o.recent
}

// chain is that of a page, made if there is none.
func (o *Oracle) chain(id page.ID) *chain {
	c := o.find(id)
	if c != nil {
		return c
	}
	if n := len(o.spare); n > 0 {
		c, o.spare = o.spare[n-1], o.spare[:n-1]
	} else {
		c = &chain{}
	}
	o.pages[id] = c
	o.recent = c
	return c
}

// Appended records the page that a mini-transaction with end LSN at left, as
// stamped. Of several calls with one LSN the last counts. An LSN below the
// page's last one is a Broken verdict: the log went back.
func (o *Oracle) Appended(id page.ID, at page.LSN, p *page.Page) Verdict {
	c := o.chain(id)
	if last := c.last(); last > at {
		return broken(pagesCheck, nil, "%v appended at %v after %v", id, at, last).onPage(id, at)
	}
	o.bytes += c.append(at, p, o.raw(id))
	return holds(pagesCheck)
}

// Truncated records that the mini-transaction with end LSN at cut a relation to
// so many blocks: pages from there on are absent until they are appended again.
// Without such a call a page that was there stays.
func (o *Oracle) Truncated(rel page.Rel, blocks uint32, at page.LSN) Verdict {
	var late []page.ID           // changed by a later record than the one that cut them off
	for id, c := range o.pages { // each page on its own: order is not seen
		switch {
		case id.Rel != rel || id.Block < blocks || c.versions[len(c.versions)-1].cut:
		case c.last() < at:
			c.cutOff(at)
		default:
			late = append(late, id)
		}
	}
	if len(late) == 0 {
		return holds(pagesCheck)
	}
	id := slices.MinFunc(late, func(a, b page.ID) int { return cmp.Compare(a.Block, b.Block) })
	return broken(pagesCheck, nil, "%v truncated at %v after %v", id, at, o.Latest(id)).onPage(id, at)
}

// Check holds what storage returned for (id, at) against the last version at
// or below at; got is nil if storage said that the page is absent.
func (o *Oracle) Check(id page.ID, at page.LSN, got *page.Page) Verdict {
	if at < o.floor {
		return undecided(pagesCheck, nil, "%v at %v: the page oracle has discarded versions below %v", id, at, o.floor)
	}
	c, n := o.find(id), 0
	if c != nil {
		n = c.upTo(at)
	}
	switch absent := n == 0 || c.versions[n-1].cut; {
	case absent && got == nil:
		return holds(pagesCheck)
	case n == 0:
		return broken(pagesCheck, nil, "%v at %v: want no page, got one with LSN %v", id, at, page.LSNOf(id, got)).onPage(id, at)
	case absent:
		return broken(pagesCheck, nil, "%v at %v: want no page after the truncation at %v, got one with LSN %v",
			id, at, c.versions[n-1].lsn, page.LSNOf(id, got)).onPage(id, at)
	case got == nil:
		return broken(pagesCheck, nil, "%v at %v: want the page with LSN %v, got no page", id, at, c.versions[n-1].lsn).onPage(id, at)
	}
	want := c.newest
	if n < len(c.versions) {
		want = &o.older
		c.content(n-1, want)
	}
	if o.masking.Sums && id.Rel.HasParts() && sameParts(want, got) || samePage(want, got, o.raw(id)) {
		return holds(pagesCheck)
	}
	return o.compare(id, at, want, got, c, n-1)
}

// CheckSize verifies the number of blocks that storage reported for a relation as of at: no page lies just beyond
// them, and the last one is not truncated. It may be one that the engine has allocated and never logged.
func (o *Oracle) CheckSize(rel page.Rel, at page.LSN, blocks uint32) Verdict {
	if next := o.Check(page.ID{Rel: rel, Block: blocks}, at, nil); !next.Green() || blocks == 0 {
		return next
	}

	last := page.ID{Rel: rel, Block: blocks - 1}
	if c := o.find(last); c != nil {
		if n := c.upTo(at); n > 0 && c.versions[n-1].cut {
			return broken(pagesCheck, nil, "%v at %v: want no page after the truncation at %v, got a size that includes it",
				last, at, c.versions[n-1].lsn).onPage(last, at)
		}
	}
	return holds(pagesCheck)
}

// samePage is the quick answer of most checks: equal bytes, but for what compare
// leaves out of any standard page. That is the checksum, which is only right on what
// was sealed, and the hole between line pointers and tuples, often most of the page.
func samePage(a, b *page.Page, raw bool) bool {
	if raw {
		return *a == *b
	}
	lower, upper, ok := hole(a)
	if !ok {
		lower, upper = page.Size, page.Size
	}
	return bytes.Equal(a[upper:], b[upper:]) && bytes.Equal(a[atFlags:lower], b[atFlags:lower]) &&
		bytes.Equal(a[:atChecksum], b[:atChecksum])
}

// sameParts is samePage where the sum that each part begins with may differ.
func sameParts(a, b *page.Page) bool {
	for at := 0; at < page.Size; at += partSize {
		if !bytes.Equal(a[at+partSum:at+partSize], b[at+partSum:at+partSize]) {
			return false
		}
	}
	return true
}

// raw reports whether the pages of id have no header.
func (o *Oracle) raw(id page.ID) bool { return o.expected(id) == Raw }

// expected is the layout of id by the caller's word, or by its relation.
func (o *Oracle) expected(id page.ID) Layout {
	switch {
	case o.masking.Layout != nil:
		return o.masking.Layout(id)
	case id.Rel.HasParts():
		return Raw
	}
	return Standard
}

// Latest returns the LSN of the last version recorded of a page (that of the
// record that cut it off, if it was), 0 if none.
func (o *Oracle) Latest(id page.ID) page.LSN {
	if c := o.find(id); c != nil {
		return c.last()
	}
	return 0
}

// Newest copies the last recorded version of a page to p. It reports false if there
// is none, or the page was truncated.
func (o *Oracle) Newest(id page.ID, p *page.Page) bool {
	c := o.find(id)
	if c == nil || len(c.versions) == 0 || c.versions[len(c.versions)-1].cut {
		return false
	}
	*p = *c.newest
	return true
}

// Peek is Newest without the copy, and returns nil for a page that does not exist. The caller
// must not change the page, which is valid until the next call of Appended.
func (o *Oracle) Peek(id page.ID) *page.Page {
	c := o.find(id)
	if c == nil || len(c.versions) == 0 || c.versions[len(c.versions)-1].cut {
		return nil
	}
	return c.newest
}

// Pages lists the pages that were ever recorded, sorted.
func (o *Oracle) Pages() []page.ID {
	return slices.SortedFunc(maps.Keys(o.pages), page.ID.Compare)
}

// Bytes returns the bytes of page content allocated since the beginning.
func (o *Oracle) Bytes() int { return o.bytes }

// Forget drops versions that no read at or above below can ask for: every
// version but the last one at or below it.
func (o *Oracle) Forget(below page.LSN) {
	if below <= o.floor {
		return
	}
	o.floor = below
	for _, c := range o.pages { // each page on its own: order is not seen
		if n := c.upTo(below); n > 1 {
			c.dropBelow(n - 1)
		}
	}
}

// Crashed drops what recovery annulled: all versions above end, the LSN at
// which the recovered log ends.
func (o *Oracle) Crashed(end page.LSN) {
	o.recent = nil
	for id, c := range o.pages { // each page on its own: order is not seen
		switch n := c.upTo(end); n {
		case len(c.versions):
		case 0:
			delete(o.pages, id)
		default:
			c.dropAbove(n)
		}
	}
}
