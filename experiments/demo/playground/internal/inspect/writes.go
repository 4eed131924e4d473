package inspect

import (
	"slices"
	"strings"

	"tornpage/engine/page"
	"tornpage/experiments/harness/pagehistory"
)

// unlogged is the number of a sector whose bytes no logged write has produced.
const unlogged = -1

// writes numbers the logged changes of one page from 1, and says which of them gave a sector its bytes.
// The number depends only on the bytes, so it is the same in every copy of the page.
type writes struct {
	id      page.ID
	catalog catalog
	records []*pagehistory.Record
	numbers map[sector]int
	decoded map[*pagehistory.Version]rows
}

type sector struct {
	position int
	bytes    [pagehistory.SectorSize]byte
}

func (in *inspector) writesOf(id page.ID) *writes {
	if w := in.writes[id]; w != nil {
		return w
	}
	w := &writes{id, in.catalog, in.history.Records(id), map[sector]int{}, map[*pagehistory.Version]rows{}}
	in.writes[id] = w

	for i := range pagehistory.Sectors {
		w.numbers[sector{position: i}] = 0 // zeros
	}
	for i, r := range w.records {
		before := w.before(r)
		w.numberSectors(r.Content, before, pagehistory.Differing(id, r.Content.Page(), before.Page()), i+1)
	}
	return w
}

// numberSectors returns the write behind each sector of v. Bytes that are new get the number changed
// if they differ from those of like. Otherwise only a hint or the checksum is new, and they keep its number.
// A page that was loaded without WAL has no such version, and gets 0.
func (w *writes) numberSectors(v, like *pagehistory.Version, differs [pagehistory.Sectors]bool, changed int) (numbers []int) {
	for i, bytes := range v {
		key := sector{i, *bytes}
		if _, known := w.numbers[key]; !known {
			switch {
			case differs[i]:
				w.numbers[key] = changed
			case like != nil:
				w.numbers[key] = w.numbers[sector{i, *like[i]}]
			}
		}
		numbers = append(numbers, w.numbers[key])
	}
	return numbers
}

func (w *writes) number(r *pagehistory.Record) int { return slices.Index(w.records, r) + 1 }

// before returns the version that a record changed, or nil.
func (w *writes) before(r *pagehistory.Record) *pagehistory.Version {
	for _, earlier := range slices.Backward(w.records[:w.number(r)-1]) {
		if !earlier.IsLost(r.Event + 1) {
			return earlier.Content
		}
	}
	return nil
}

func (w *writes) rows(v *pagehistory.Version) rows {
	if w.decoded[v] == nil {
		w.decoded[v] = w.catalog.rows(w.id, v)
	}
	return w.decoded[v]
}

// changedRows returns the names of the rows that a record changes. The record may be nil.
func (w *writes) changedRows(r *pagehistory.Record) []string {
	if r == nil {
		return nil
	}
	return differingRows(w.rows(w.before(r)), w.rows(r.Content))
}

// change says what a record does: "key 5 = 35 (txn 18)", or else the name of its operation.
func (w *writes) change(r *pagehistory.Record) string {
	if names := w.changedRows(r); len(names) == 1 {
		return w.rows(r.Content).describe(names)[0]
	}
	if strings.HasSuffix(r.Operation, "PRUNE") {
		return "dead row versions are pruned"
	}
	return r.Operation
}
