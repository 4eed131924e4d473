// This file is provided. The grader replaces it with the original.

package lab

import (
	"encoding/binary"

	"tornpage/experiments/labs/kit"
)

// A page is 8 KiB:
//
//	bytes 0-3   checksum, in the labs that use one
//	bytes 4-11  page LSN: the last log record applied to the page
//	the rest    four values, spread out so that each is in a different sector;
//	            the tests keep other rows in the 448 bytes after each value
const (
	PageSize     = 8192
	SlotsPerPage = 4
	PageCount    = kit.KeyCount / SlotsPerPage
)

// PageID is a page's number, from 0 to PageCount-1.
type PageID int

// Page is the contents of a page, the same in memory and on disk.
type Page [PageSize]byte

func (p *Page) Checksum() uint32       { return binary.LittleEndian.Uint32(p[:]) }
func (p *Page) SetChecksum(sum uint32) { binary.LittleEndian.PutUint32(p[:], sum) }
func (p *Page) LSN() kit.LSN           { return kit.LSN(binary.LittleEndian.Uint64(p[4:])) }
func (p *Page) SetLSN(lsn kit.LSN)     { binary.LittleEndian.PutUint64(p[4:], uint64(lsn)) }

func (p *Page) slot(i int) *kit.Value { return (*kit.Value)(p[1024+i*2048:]) }

// otherRows returns the parts of the page that the tests fill and verify.
func (p *Page) otherRows() (areas [][]byte) {
	for i := range SlotsPerPage {
		areas = append(areas, p[1024+i*2048:][kit.ValueSize:512])
	}
	return areas
}

// Apply XORs a change's delta into its slot. Applying it twice undoes it.
func (p *Page) Apply(c Change) { *p.slot(c.Slot) = p.slot(c.Slot).XOR(c.Delta) }

// Change is a modification of one page. A log record holds all the changes of one
// transaction, each to a different page.
type Change struct {
	Page  PageID
	Slot  int
	Delta kit.Value
	Image *Page // optional full-page image, used only in the torn-pages lab
}

// EncodeChanges returns a log record.
func EncodeChanges(changes []Change) (record []byte) {
	for _, c := range changes {
		record = append(append(record, byte(c.Page), byte(c.Slot)), c.Delta[:]...)
		if c.Image == nil {
			record = append(record, 0)
		} else {
			record = append(append(record, 1), c.Image[:]...)
		}
	}
	return record
}

// DecodeChanges reverses EncodeChanges. The log has already validated the record.
func DecodeChanges(record []byte) (changes []Change) {
	for len(record) > 0 {
		c := Change{Page: PageID(record[0]), Slot: int(record[1]), Delta: kit.Value(record[2:])}
		hasImage := record[2+kit.ValueSize] == 1
		record = record[3+kit.ValueSize:]
		if hasImage {
			image := Page(record)
			c.Image, record = &image, record[PageSize:]
		}
		changes = append(changes, c)
	}
	return changes
}
