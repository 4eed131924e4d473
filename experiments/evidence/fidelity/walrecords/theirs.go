package walrecords

import (
	"fmt"
	"strings"

	"tornpage/engine/compute"
	"tornpage/experiments/evidence/measured"
)

// record is what is compared of a log record. Lengths in bytes.
type record struct {
	Kind    string // pg_waldump's, as "Heap/INSERT+INIT"
	Length  int    // without images
	Total   int
	Images  int
	HoleOff int // of the first image
	HoleLen int
	Saved   int  // by its compression
	Catalog bool // of a system table
}

// group is what records are counted by in a case: those with images apart.
type group struct {
	kind   string
	images bool
}

func (r *record) group() group { return group{r.Kind, r.Images > 0} }

func (g group) String() string {
	if g.images {
		return g.kind + " with image"
	}
	return g.kind
}

// key names a case and the settings that it was measured with.
type key struct {
	name        string
	checksums   bool
	compression string // off, pglz, lz4, zstd
	fpw         bool
}

func (k key) String() string {
	s := k.name
	if k.checksums {
		s += ", checksums"
	}
	return s
}

// theirs is a record of the real server's.
type theirs struct {
	record
	seq      int // its place in the case
	nth      int // of its group in the case, from 0
	same     int // records of its group in the case
	min, max int // their lengths without images
	refs     string
	desc     string
}

// known is a case as it was measured.
type known struct {
	key
	records []theirs
}

// measuredCases gives the cases in the file's order.
func measuredCases() []*known {
	var all []*known
	byKey := map[key]*known{}
	for _, r := range measured.Read(measured.WALRecords) {
		k := key{r.Text("case_id"), r.On("data_checksums"), r.Text("wal_compression"), r.On("full_page_writes")}
		c := byKey[k]
		if c == nil {
			c = &known{key: k}
			byKey[k] = c
			all = append(all, c)
		}
		t := theirs{seq: int(r.Int("seq")), same: int(r.Int("same_kind_in_case")), refs: r.Text("blkrefs"), desc: r.Text("desc"),
			min: int(r.Int("same_kind_min_rec_len")), max: int(r.Int("same_kind_max_rec_len")),
			record: record{Kind: r.Text("rmgr") + "/" + r.Text("op"), Length: int(r.Int("rec_len_without_fpi")),
				Total: int(r.Int("tot_len")), Images: int(r.Int("n_fpi"))}}
		for column, at := range map[string]*int{"fpi_hole_offset": &t.HoleOff, "fpi_hole_length": &t.HoleLen, "fpi_compression_saved": &t.Saved} {
			if r.Has(column) {
				*at = int(r.Int(column))
			}
		}
		for _, before := range c.records {
			if before.group() == t.group() {
				t.nth++
			}
		}
		t.Catalog = catalog(t.refs)
		c.records = append(c.records, t)
	}
	return all
}

// String is a record as tables show it.
func (r record) String() string {
	s := fmt.Sprintf("%d", r.Length)
	if r.Images > 0 {
		s += fmt.Sprintf(" + %d", r.Total-r.Length)
		if r.Images > 1 {
			s += fmt.Sprintf(" of %d images", r.Images)
		}
		s += fmt.Sprintf(", hole %d+%d", r.HoleOff, r.HoleLen)
	}
	if r.Saved > 0 {
		s += fmt.Sprintf(", saved %d", r.Saved)
	}
	return s
}

// catalog reports a record of PostgreSQL's system tables, whose files have
// numbers below those of users'.
func catalog(refs string) bool {
	for _, ref := range strings.Fields(refs) {
		var space, db, rel int
		if n, _ := fmt.Sscanf(ref, "%d/%d/%d", &space, &db, &rel); n == 3 && rel < int(compute.DefaultRel) {
			return true
		}
	}
	return false
}
