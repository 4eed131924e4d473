package quorum_test

import (
	"encoding/binary"
	"errors"
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/page"
	"tornpage/engine/quorum"
	"tornpage/engine/quorum/node"
	"tornpage/engine/wal"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

// table is the relation whose pages the tests change.
const table page.Rel = 16384

// tester is a test, or a try of rapid.
type tester interface {
	rapid.TB
	Cleanup(func())
}

// lab is a volume on storage nodes a1 b1 c1 a2 b2 c2 a3..., in zones a, b and c,
// with two machines in a zone of their own that can have its writer.
type lab struct {
	tb      tester
	w       *sim.World
	cfg     quorum.Config
	seen    map[string]*node.Observer // by node
	writers map[string]*writer        // by process: its present or last boot
	opened  func(w *writer)           // what a writer does with the volume; nil: what tests say
	watcher host.Machine              // a machine that is neither writer nor node
	reports []quorum.RebuildEvent     // of the storage monitors
}

// writer is one boot of a writer.
type writer struct {
	m     host.Machine
	s     *quorum.Writer
	state engine.State
	err   error                 // of Open
	pages map[uint32]*page.Page // that it knows, by block
	ended wal.LSN               // where the last record ends that took pages away
}

var writerNames = []string{"writer", "second"}

const replicaName = "replica"

func nodeName(i int) string { return string("abc"[i%3]) + string("123456789"[i/3]) }

// newLab makes one, with a replica if there is something for it to do.
func newLab(tb tester, seed uint64, nodes int, cfg quorum.Config, disk simdisk.Config, replica ...func(host.Machine)) *lab {
	tb.Helper()
	l := &lab{tb: tb, cfg: cfg, seen: map[string]*node.Observer{}, writers: map[string]*writer{}}
	sc := sim.Config{Seed: seed, MaxEvents: 20_000_000}
	sc.Log = func(at time.Duration, process, line string) {
		if testing.Verbose() {
			tb.Logf("%v %s: %s", at, process, line)
		}
	}
	add := func(name, zone string, boot func(host.Machine), disks ...sim.Disk) {
		sc.Machines = append(sc.Machines, sim.Machine{Name: name, Zone: zone, Disks: disks})
		sc.Hosts = append(sc.Hosts, sim.Host{Name: name, Machine: name, Boot: boot})
	}
	for i := range nodes {
		l.cfg.Node.Nodes = append(l.cfg.Node.Nodes, nodeName(i))
	}
	for i, name := range l.cfg.Node.Nodes {
		l.seen[name] = &node.Observer{}
		add(name, nodeName(i)[:1], func(m host.Machine) {
			own := l.cfg.Node
			*l.seen[name] = node.Observer{} // nothing until it has looked at its disks
			own.Observer = l.seen[name]
			node.Run(m, own)
		}, sim.Disk{Name: "hotlog", Config: disk}, sim.Disk{Name: "pages", Config: disk})
	}
	for _, name := range writerNames {
		add(name, "app", l.write)
	}
	add("watcher", "app", func(m host.Machine) {
		l.watcher = m
		m.Sleep(1000 * time.Hour)
	})
	if service := cfg.Node.Backup.Service; service.Server != "" {
		add(service.Server, "app", func(m host.Machine) { objects.Run(m, service) }, sim.Disk{Name: "objects"})
	}
	if cfg.Rebuild > 0 {
		add(cfg.Node.Register.Server, "app", func(m host.Machine) { objects.Run(m, cfg.Node.Register) }, sim.Disk{Name: "objects"})
		for _, name := range []string{"monitor", "monitor2"} {
			add(name, "app", func(m host.Machine) {
				monitor := quorum.Monitor{Config: l.cfg, Report: func(e quorum.RebuildEvent) { l.reports = append(l.reports, e) }}
				monitor.Run(m)
			})
		}
	}
	for _, boot := range replica {
		add(replicaName, "b", boot)
	}
	var err error
	l.w, err = sim.New(sc)
	require.NoError(tb, err)
	tb.Cleanup(l.w.Close)
	return l
}

// write is the boot function of a writer: it opens the volume, and then does
// what its tests say.
func (l *lab) write(m host.Machine) {
	w := &writer{m: m, s: quorum.NewWriter(m, l.cfg), pages: map[uint32]*page.Page{}}
	l.writers[m.Name()] = w
	if w.state, w.err = w.s.Open(); w.err != nil {
		m.Exit(w.err)
	}
	if l.opened != nil {
		l.opened(w)
	}
	m.Exit(w.s.WaitDurable(^wal.LSN(0))) // it ends when the writer has to stop
}

// let runs the world for d.
func (l *lab) let(d time.Duration) {
	l.tb.Helper()
	why := l.w.Run(l.w.Now() + d)
	if x := l.w.Failure(); x != nil {
		l.tb.Fatalf("%v\n%s", x, x.Stack)
	}
	require.NotEqual(l.tb, sim.TooMany, why)
}

// heal ends all faults of links.
func (l *lab) heal() {
	for _, a := range l.w.Processes() {
		for _, b := range l.w.Processes() {
			l.w.SetLink(a, b, false, false, sim.LinkFaults{})
		}
	}
}

// do runs f as a task of a writer until it has ended, for at most d.
func (l *lab) do(name string, d time.Duration, f func(w *writer)) (done bool) {
	l.tb.Helper()
	w := l.writers[name]
	if w == nil || !l.w.Up(name) {
		return false
	}
	waits := true
	w.m.Go("test", func() {
		f(w)
		done = true
		if waits { // else somebody else may run the world by now
			l.w.Stop()
		}
	})
	l.let(d)
	waits = false
	return done
}

// A page of the tests is a list of the records that changed it: their number,
// then each as four bytes. Only the last ones are kept.
const listed = 60

func list(p *page.Page) (records []uint32) {
	b := p.Item(1)
	n := binary.LittleEndian.Uint32(b)
	for i := n - min(n, listed); i < n; i++ {
		records = append(records, binary.LittleEndian.Uint32(b[4+i%listed*4:]))
	}
	return records
}

// enlist adds a record to the page's list, and tells which bytes have changed.
func enlist(p *page.Page, record uint32) [2]wal.Range {
	b := p.Item(1)
	n := binary.LittleEndian.Uint32(b)
	binary.LittleEndian.PutUint32(b, n+1)
	at := 4 + int(n%listed)*4
	binary.LittleEndian.PutUint32(b[at:], record)
	from := p.ItemID(1).Offset()
	return [2]wal.Range{{From: from, To: from + 4}, {From: from + at, To: from + at + 4}}
}

// page gives a page as the writer has it: nil if there is none.
func (w *writer) page(block uint32) (*page.Page, error) {
	if p := w.pages[block]; p != nil {
		return p, nil
	}
	p := new(page.Page)
	err := w.s.ReadPage(page.ID{Rel: table, Block: block}, w.ended, 0, p)
	if errors.Is(err, engine.ErrNoPage) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	w.pages[block] = p
	return p, nil
}

// append has one record add itself to the lists of some pages.
func (w *writer) append(record uint32, blocks ...uint32) (wal.LSN, error) {
	for _, b := range blocks {
		if _, err := w.page(b); err != nil {
			return 0, err
		}
	}
	if err := w.s.Admit(200 * len(blocks)); err != nil {
		return 0, err
	}
	var m wal.MTR
	wal.Generic(&m, 0)
	for slot, b := range blocks {
		id := page.ID{Rel: table, Block: b}
		if p := w.pages[b]; p != nil {
			changed := enlist(p, record)
			wal.GenericChange(&m, slot, id, p, changed[:]...)
			continue
		}
		p := new(page.Page)
		p.Init(0)
		p.AddItem(make([]byte, 4+listed*4))
		enlist(p, record)
		w.pages[b] = p
		wal.GenericInit(&m, slot, id, p)
	}
	m.Build(0)
	return w.s.Append(&m, 0)
}

// trim has a record end the table before a block.
func (w *writer) trim(blocks uint32) (wal.LSN, error) {
	if err := w.s.Admit(200); err != nil {
		return 0, err
	}
	var m wal.MTR
	wal.Truncate(&m, table, blocks)
	m.Build(0)
	maps.DeleteFunc(w.pages, func(b uint32, _ *page.Page) bool { return b >= blocks })
	end, err := w.s.Append(&m, 0)
	w.ended = max(w.ended, end)
	return end, err
}
