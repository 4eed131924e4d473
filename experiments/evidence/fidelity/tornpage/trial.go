package tornpage

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/engine/page"
	"tornpage/experiments/evidence/server"
)

// sector is what the disk writes whole, in bytes; a page has sectors of them.
const (
	sector  = 512
	sectors = pageSize / sector
)

// The tears, as the server's trials name them.
const (
	newFirst   = "new_first4K_old_last4K"
	oldFirst   = "old_first4K_new_last4K"
	randomTear = "random_512B_sectors"
)

var tears = []string{newFirst, oldFirst, randomTear}

// mask is a set of sectors: bit i is sector i of the page.
type mask uint16

// tear is one page to be made of sectors of two versions.
type tear struct {
	target int // heapTarget or keyTarget
	block  int
	old    mask // the sectors of the version at the checkpoint
	option string
}

// torn is the page of both versions.
func (c *crashed) torn(t tear) *page.Page {
	p, old := block(c.after[t.target], t.block), block(c.before[t.target], t.block)
	for i := range sectors {
		if t.old&(1<<i) != 0 {
			copy(p[i*sector:(i+1)*sector], old[i*sector:])
		}
	}
	return p
}

// tornBytes is how many bytes of the old sectors differ between the versions.
func (c *crashed) tornBytes(t tear) (n int) {
	p, whole := c.torn(t), block(c.after[t.target], t.block)
	for i := range p {
		if p[i] != whole[i] {
			n++
		}
	}
	return n
}

// put writes the torn page over the data file. To ignore its checksum is to give
// it the right one (see doc.go).
func (c *crashed) put(srv *server.Server, t tear) error {
	p := c.torn(t)
	id := page.ID{Rel: c.rel(t.target), Block: uint32(t.block)}
	if t.option == ignoreChecksum {
		page.Seal(id, p, true)
	}
	f, err := srv.Disk(server.Data).Open(c.files[t.target], false)
	if err != nil {
		return err
	}
	if _, err := f.WriteAt(p[:], int64(t.block)*pageSize); err != nil {
		return err
	}
	return f.Sync()
}

// view is what a recovered server shows.
type view struct {
	err      error  // of the first step that failed
	refused  bool   // it was the start
	scan     []pair // by the heap, sorted
	keys     []pair // by the primary key, sorted
	findings []string
}

// recover starts a server from the crashed data set, with a torn page or none,
// and reads everything. The error is of the harness.
func (c *crashed) recover(t *tear) (v view, err error) {
	cfg := c.config(c.seed, c.image)
	cfg.Local.ZeroDamaged = t != nil && t.option == zeroDamaged
	srv, err := server.New(cfg)
	if err != nil {
		return v, err
	}
	defer srv.Close()
	if t != nil {
		if err := c.put(srv, *t); err != nil {
			return v, err
		}
	}
	if err := srv.Boot(); err != nil {
		return view{err: err, refused: true}, nil
	}
	v.err = with(srv, func(s *session) (err error) {
		if v.scan, err = s.scan(); err != nil {
			return err
		}
		v.keys, err = s.lookUp()
		return err
	})
	slices.SortFunc(v.scan, byID)
	slices.SortFunc(v.keys, byID)
	if v.err != nil {
		return v, nil
	}
	err = with(srv, func(s *session) (err error) {
		v.findings, err = s.check()
		return err
	})
	if err != nil {
		v.findings = []string{fmt.Sprint("the check ended early: ", err)}
	}
	return v, nil
}

func byID(a, b pair) int { return cmp.Or(cmp.Compare(a.id, b.id), cmp.Compare(a.v, b.v)) }
