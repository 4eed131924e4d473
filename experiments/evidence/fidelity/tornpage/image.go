package tornpage

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"tornpage/engine/buffer"
	"tornpage/engine/compute"
	"tornpage/engine/heap"
	"tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/engine/table"
	"tornpage/experiments/evidence/server"
	"tornpage/sim/simdisk"
)

// setting is how a server is configured: a load under it gives one crashed
// data set.
type setting struct {
	load      *load
	checksums bool
	images    bool // full-page writes
}

func onOff(on bool) string {
	if on {
		return "on"
	}
	return "off"
}

func (s setting) String() string {
	return fmt.Sprintf("%s, checksums %s, full-page writes %s", s.load.name, onOff(s.checksums), onOff(s.images))
}

// buffers is the server's shared_buffers=1MB, in pages.
const buffers = 128

// config is that of the server's cluster: 1 MiB of buffers, log segments of
// 1 MiB, no checkpoint and no vacuum but those that are asked for.
func (s setting) config(seed uint64, from *server.Image) server.Config {
	loc := local.Default()
	loc.SegmentSize = 1 << 20
	loc.CheckpointTime, loc.CheckpointBytes = 0, 0
	loc.RedoPages = buffers
	loc.Checksums, loc.FullPageWrites = s.checksums, s.images
	return server.Config{
		Seed: seed,
		Compute: compute.Config{
			Pool:   buffer.Config{Frames: buffers},
			Tables: table.Config{Hints: s.hints()},
			Auto:   compute.AutoConfig{Naptime: -1},
			Writer: buffer.WriterConfig{Delay: -1},
		},
		Local: loc,
		Disk:  simdisk.Config{Sector: sector},
		From:  from,
	}
}

// hints are set as PostgreSQL sets them: where pages are verified, with an image
// of the page in the log first.
func (s setting) hints() heap.HintRule {
	if s.checksums {
		return heap.LoggedHints
	}
	return heap.PlainHints
}

// repairs says whether full-page writes see to a tear of the load's pages: not
// to one of what the disk had acknowledged, and to one of hint bits only where a
// checksum would find it.
func (s setting) repairs() bool { return s.images && !s.load.acked && (s.checksums || !s.load.hint) }

// The targets of tears: numbers here, names as in the server's trials.
const (
	heapTarget = 0
	keyTarget  = 1
)

var targets = []string{heapTarget: "t", keyTarget: "t_pkey"}

const pageSize = page.Size

// crashed is a data set whose server was killed after it had written its changes
// to the data files, without a checkpoint, and what the files held before.
type crashed struct {
	setting
	seed  uint64
	image *server.Image
	files [2]string // of the heap and of the primary key
	// before and after are the files at the checkpoint and at the end.
	before, after [2][]byte
	truth         view // what a recovery without a tear gives
}

// crash makes the data set.
func crash(s setting, seed uint64) (*crashed, error) {
	c := &crashed{setting: s, seed: seed}
	srv, err := server.New(s.config(seed, nil))
	if err != nil {
		return nil, err
	}
	defer srv.Close()
	if err := c.run(srv); err != nil {
		return nil, fmt.Errorf("%v: %w", s, err)
	}
	c.image = srv.Image()
	out, err := c.recover(nil)
	if err == nil && out.err != nil {
		err = out.err
	}
	if err != nil {
		return nil, fmt.Errorf("%v: recovery without a tear: %w", s, err)
	}
	if len(out.findings) > 0 || !slices.Equal(out.scan, out.keys) {
		return nil, fmt.Errorf("%v: recovery without a tear: %d rows by the heap, %d by the primary key, %d findings: %q",
			s, len(out.scan), len(out.keys), len(out.findings), out.findings)
	}
	c.truth = out
	return c, nil
}

func (c *crashed) run(srv *server.Server) error {
	if err := srv.Boot(); err != nil {
		return err
	}
	if err := with(srv, func(s *session) error {
		if err := s.create(c.load); err != nil || c.load.prepare == nil {
			return err
		}
		return c.load.prepare(s)
	}); err != nil {
		return err
	}
	if err := srv.Checkpoint(); err != nil {
		return err
	}
	if err := c.findFiles(srv.Disk(server.Data)); err != nil {
		return err
	}
	var err error
	if c.before, err = c.contents(srv.Disk(server.Data)); err != nil {
		return err
	}
	if err := with(srv, c.load.change); err != nil {
		return err
	}
	if c.load.acked {
		err = srv.Checkpoint()
	} else {
		err = writeBack(srv)
	}
	if err != nil {
		return err
	}
	srv.Kill()
	c.after, err = c.contents(srv.Disk(server.Data))
	return err
}

// writeBack writes every changed page to the data files, as the clock sweep does
// when other pages need the room. It moves no redo point.
func writeBack(srv *server.Server) error {
	return srv.Do(func(t server.Task) error {
		pool, before := t.Engine.Pool(), t.Local.Stats().Checkpoints
		for _, id := range pool.Dirty(nil) {
			if err := pool.WriteBack(id); err != nil {
				return err
			}
		}
		if n := t.Local.Stats().Checkpoints - before; n != 0 {
			return fmt.Errorf("%d checkpoints while pages were written back, want none", n)
		}
		return nil
	})
}

// findFiles finds the table's files: a table's relations have the next free
// numbers, the heap's the first and the primary key's the second.
func (c *crashed) findFiles(d *simdisk.Disk) error {
	var numbers []uint64
	for _, name := range d.List() {
		digits, ok := strings.CutPrefix(name, "rel-")
		if n, err := strconv.ParseUint(digits, 10, 32); ok && err == nil && page.Rel(n) > compute.DefaultRel {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	if len(numbers) < len(c.files) {
		return fmt.Errorf("the data disk has %q, want a heap and an index", d.List())
	}
	for i := range c.files {
		c.files[i] = fmt.Sprint("rel-", numbers[i])
	}
	return nil
}

// rel is the relation of a target.
func (c *crashed) rel(target int) page.Rel {
	n, err := strconv.ParseUint(c.files[target][len("rel-"):], 10, 32)
	if err != nil {
		panic(err) // findFiles made the name of a number
	}
	return page.Rel(n)
}

// contents reads the files. Their bytes are nobody else's.
func (c *crashed) contents(d *simdisk.Disk) (all [2][]byte, err error) {
	for i, name := range c.files {
		f, err := d.Open(name, false)
		if err != nil {
			return all, fmt.Errorf("%s: %w", name, err)
		}
		all[i] = make([]byte, f.Size()/pageSize*pageSize)
		if n, err := f.ReadAt(all[i], 0); n < len(all[i]) {
			return all, fmt.Errorf("%s: %d bytes of %d: %w", name, n, len(all[i]), err)
		}
	}
	return all, nil
}

// block is a page of a file's content, zeros behind its end.
func block(content []byte, n int) *page.Page {
	var p page.Page
	if from := n * pageSize; from < len(content) {
		copy(p[:], content[from:])
	}
	return &p
}

// differing are the blocks of a target that the change has changed.
func (c *crashed) differing(target int) (blocks []int) {
	for n := range len(c.after[target]) / pageSize {
		if *block(c.before[target], n) != *block(c.after[target], n) {
			blocks = append(blocks, n)
		}
	}
	return blocks
}
