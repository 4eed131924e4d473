package quorum_test

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"tornpage/engine"
	"tornpage/engine/page"
	"tornpage/engine/quorum"
	"tornpage/engine/quorum/extent"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/node"
	"tornpage/engine/wal"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

// TestStories runs the conversations of testdata, which explain the protocol's
// rules one by one. Records are letters, and a page is the letters of the records
// that changed it. "volume" makes the world: nodes=6, spares=0 of them,
// groups=1, full=PAGES that a group holds, and intervals of quorum.Config in ms. Verbs of "run", a line each:
//
//	append A PAGE...     the writer appends a record that changes these pages
//	write A PAGE...      the same, and waits until it is durable
//	trim A PAGE          a record ends the table before this page; waits, too
//	wait A               until it is durable
//	read PAGE [at A]     the page as it is now, or as of a record
//	show                 what is durable, at a quorum of each group, and which
//	                     segments have what: AB.D lacks C; c in small was annulled
//	pages                as of which record segments have made their pages
//	members              who the members of the groups are
//	reports              what the storage monitors have reported since last asked
//	move P [Q]           the writer moves P's segment of group 0, to Q
//	kill P..., off P..., boot P...    processes; machines; both again
//	kill P at MARK       a process, when any node gets there next
//	kill P at its MARK   when it gets there itself; MARK with its package
//	down ZONE, up ZONE   all machines of a zone
//	cut P Q..., heal     cut the links between P and each Q; end all cuts
//	mute P Q...          cut them from P to Q only
//	wipe P [DISK]        its machine stops, and its disks are empty, or one is
//	rot P DISK [N]       bits flip all over its disk hotlog, or pages; or in the
//	                     Nth sector of the newest file, or in its last one
//	stall P..., flow P...    its disk pages does not answer; it answers again
//	pause P, resume P    a process stops running, and goes on
//	let MS               time passes
//	seen MARK...         which of these rare paths were taken since last asked
//
// A verb with "second:" before it is for the second machine that can have the
// writer.
func TestStories(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := &story{}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			s.t, s.d = t, d
			if d.Cmd == "volume" {
				s.begin()
				return ""
			}
			var out strings.Builder
			for _, line := range strings.Split(strings.TrimSpace(d.Input), "\n") {
				s.line(&out, line)
			}
			return out.String()
		})
	})
}

type story struct {
	t       *testing.T
	d       *datadriven.TestData
	l       *lab
	writer  string // whom the line is for
	records []told
	marks   map[string]uint64
	newest  quorum.Look
}

// told is a record of the story.
type told struct {
	name   string
	end    wal.LSN
	groups []uint32
}

func (s *story) line(out *strings.Builder, line string) {
	s.l.tb = s.t
	text := line
	s.writer = "writer"
	if rest, ok := strings.CutPrefix(line, "second: "); ok {
		s.writer, text = "second", rest
	}
	a := strings.Fields(text)
	f := verbs[a[0]]
	if f == nil {
		s.d.Fatalf(s.t, "unknown verb %q", a[0])
	}
	switch said := f(s, a[1:]); {
	case strings.Contains(said, "\n"):
		out.WriteString(said)
	case said != "":
		fmt.Fprintf(out, "%s: %s\n", line, said)
	}
}

func (s *story) begin() {
	*s = story{t: s.t, d: s.d}
	number := func(key string, value int) int {
		s.d.MaybeScanArgs(s.t, key, &value)
		return value
	}
	ms := func(key string) time.Duration { return time.Duration(number(key, 0)) * time.Millisecond }
	cfg := quorum.Config{
		Extent: extent.Config{Extent: 1, Groups: uint32(number("groups", 1)), GroupPages: uint32(number("full", 0))},
		Node:   node.Config{Gossip: ms("gossip"), Keep: ms("keep"), Dirty: number("dirty", 0), Past: number("past", 0)},
		Beat:   ms("beat"), Suspect: ms("suspect"), Hedge: ms("hedge"),
		Spares: number("spares", 0), Repairs: number("repairs", 0),
	}
	if cfg.Rebuild = ms("rebuild"); cfg.Rebuild > 0 {
		cfg.Node.Register.Server = "metadata"
	}
	if cfg.Suspect == 0 {
		cfg.Suspect = time.Hour // nobody is replaced
	}
	s.l = newLab(s.t, 1, number("nodes", 6), cfg, simdisk.Config{})
	s.l.w.BootAll()
	s.l.w.Kill("second")
	s.l.let(100 * time.Millisecond)
	require.True(s.t, s.l.writers["writer"].s.Look().Open)
}

var verbs = map[string]func(*story, []string) string{
	"append": func(s *story, a []string) string { return s.append(a) },
	"write": func(s *story, a []string) string {
		if said := s.append(a); said != "" {
			return said
		}
		return s.wait(a[0])
	},
	"trim":    func(s *story, a []string) string { return s.trim(a) },
	"wait":    func(s *story, a []string) string { return s.wait(a[0]) },
	"read":    func(s *story, a []string) string { return s.read(a) },
	"show":    func(s *story, _ []string) string { return s.show() },
	"pages":   func(s *story, _ []string) string { return s.pages() },
	"members": func(s *story, _ []string) string { return s.members() },
	"reports": func(s *story, _ []string) string { return s.reports() },
	"move":    func(s *story, a []string) string { return s.move(a) },
	"kill":    func(s *story, a []string) string { return s.kill(a) },
	"off":     func(s *story, a []string) string { return each(a, s.l.w.PowerOff) },
	"boot":    func(s *story, a []string) string { return s.boot(a) },
	"down":    func(s *story, a []string) string { return each(s.l.w.MachinesIn(a[0]), s.l.w.PowerOff) },
	"up":      func(s *story, a []string) string { return s.boot(s.l.w.MachinesIn(a[0])) },
	"cut":     func(s *story, a []string) string { s.link(a, true); return "" },
	"mute":    func(s *story, a []string) string { s.link(a, false); return "" },
	"heal":    func(s *story, _ []string) string { s.l.heal(); return "" },
	"wipe":    func(s *story, a []string) string { return s.wipe(a) },
	"rot":     func(s *story, a []string) string { return s.rot(a) },
	"stall":   func(s *story, a []string) string { return each(a, func(p string) { s.l.w.SetStall(p, "pages", true) }) },
	"flow": func(s *story, a []string) string {
		return each(a, func(p string) { s.l.w.SetStall(p, "pages", false) })
	},
	"pause":  func(s *story, a []string) string { s.l.w.SetPaused(a[0], true); return "" },
	"resume": func(s *story, a []string) string { s.l.w.SetPaused(a[0], false); return "" },
	"seen":   func(s *story, a []string) string { return s.seen(a) },
	"let": func(s *story, a []string) string {
		n, err := strconv.Atoi(a[0])
		require.NoError(s.t, err)
		s.l.let(time.Duration(n) * time.Millisecond)
		return ""
	},
}

func (s *story) reports() string {
	steps := []string{"", "begun", "published", "too few copies", "no spare", "register unreachable"}
	names := func(nodes []member.Node) (list []string) {
		for _, n := range nodes {
			list = append(list, nodeName(int(n)))
		}
		return list
	}

	var out strings.Builder
	for _, e := range s.l.reports {
		if e.Step == quorum.AttemptFailed {
			fmt.Fprintf(&out, "monitor: attempt failed: %v\n", e.Err)
			continue
		}
		fmt.Fprintf(&out, "monitor: %s, copies %v, spares %v\n", steps[e.Step], names(e.Copies), names(e.Spares))
	}
	s.l.reports = nil
	return cmp.Or(out.String(), "none")
}

func each(names []string, f func(string)) string {
	for _, n := range names {
		f(n)
	}
	return ""
}

func (s *story) kill(a []string) string {
	switch {
	case len(a) == 3 && a[1] == "at":
		mark := "quorum." + a[2]
		s.l.w.OnMark(mark, "", s.l.w.Marks()[mark]+1, func() { s.l.w.Kill(a[0]) })
	case len(a) == 4 && a[1] == "at":
		kill := sync.OnceFunc(func() { s.l.w.Kill(a[0]) })
		for n := range s.l.w.Marks()[a[3]] + 1 { // how often it was there is one of these
			s.l.w.OnMark(a[3], a[0], n+1, kill)
		}
	default:
		each(a, s.l.w.Kill)
	}
	return ""
}

func (s *story) boot(names []string) string {
	each(names, s.l.w.PowerOn)
	each(names, s.l.w.Boot)
	s.l.let(50 * time.Millisecond)
	return ""
}

func (s *story) link(a []string, both bool) {
	for _, to := range a[1:] {
		s.l.w.SetLink(a[0], to, false, false, sim.LinkFaults{Cut: true})
		if both {
			s.l.w.SetLink(to, a[0], false, false, sim.LinkFaults{Cut: true})
		}
	}
}

func (s *story) wipe(a []string) string {
	s.l.w.PowerOff(a[0])
	disks := s.l.w.Disks(a[0])
	if len(a) > 1 {
		disks = a[1:]
	}
	for _, name := range disks {
		d, err := s.l.w.Disk(a[0], name)
		require.NoError(s.t, err)
		d.Loss()
	}
	return ""
}

func (s *story) rot(a []string) string {
	d, err := s.l.w.Disk(a[0], a[1])
	require.NoError(s.t, err)
	files := slices.DeleteFunc(d.List(), func(name string) bool { return name == "blocks.directory" })
	if len(a) == 3 {
		newest := files[len(files)-1]
		f, err := d.Open(newest, false)
		require.NoError(s.t, err)
		sector := (f.Size() - 1) / 512
		f.Close()
		if a[2] != "last" {
			sector, err = strconv.ParseInt(a[2], 10, 64)
			require.NoError(s.t, err)
		}
		require.NoError(s.t, d.RotSector(newest, sector, 8))
		return ""
	}
	_, err = d.Rot(files[0], 1000, 8)
	require.NoError(s.t, err)
	return ""
}

// ask runs f on the writer for at most 100 ms.
func (s *story) ask(f func(w *writer) error) string {
	if w := s.l.writers[s.writer]; s.l.w.Up(s.writer) && !w.s.Look().Open {
		return "the volume is not open yet"
	}
	err := errWaits
	s.l.do(s.writer, 100*time.Millisecond, func(w *writer) { err = f(w) })
	if !s.l.w.Up(s.writer) {
		err = s.l.w.LastExit(s.writer)
	}
	switch {
	case errors.Is(err, quorum.ErrOld):
		return "nobody keeps that any more"
	case errors.Is(err, engine.ErrFenced):
		return "stopped, a newer writer has taken over"
	case err != nil:
		return err.Error()
	}
	return ""
}

var errWaits = errors.New("waits")

func (s *story) blocks(words []string) (blocks []uint32) {
	for _, word := range words {
		n, err := strconv.ParseUint(word, 10, 32)
		require.NoError(s.t, err)
		blocks = append(blocks, uint32(n))
	}
	return blocks
}

func (s *story) trim(a []string) string {
	said := s.ask(func(w *writer) error {
		end, err := w.trim(s.blocks(a[1:])[0])
		s.records = append(s.records, told{name: a[0], end: end, groups: []uint32{0}})
		return err
	})
	if said != "" {
		return said
	}
	return s.wait(a[0])
}

func (s *story) append(a []string) string {
	blocks := s.blocks(a[1:])
	return s.ask(func(w *writer) error {
		end, err := w.append(uint32(a[0][0]), blocks...)
		if err != nil {
			return err
		}
		r := told{name: a[0], end: end}
		for _, b := range blocks {
			if g := w.s.GroupOf(page.ID{Rel: table, Block: b}); !slices.Contains(r.groups, g) {
				r.groups = append(r.groups, g)
			}
		}
		s.records = append(s.records, r)
		return nil
	})
}

func (s *story) end(name string) wal.LSN {
	for i := len(s.records) - 1; i >= 0; i-- {
		if s.records[i].name == name {
			return s.records[i].end
		}
	}
	s.d.Fatalf(s.t, "no record %s", name)
	return 0
}

func (s *story) wait(name string) string {
	end := s.end(name)
	if said := s.ask(func(w *writer) error { return w.s.WaitDurable(end) }); said != "" {
		return said
	}
	return "durable"
}

func (s *story) read(a []string) string {
	block, err := strconv.ParseUint(a[0], 10, 32)
	require.NoError(s.t, err)
	at := wal.LSN(0)
	if len(a) == 3 {
		at = s.end(a[2])
	}
	text := ""
	said := s.ask(func(w *writer) error {
		var p page.Page
		err := w.s.ReadPage(page.ID{Rel: table, Block: uint32(block)}, 0, at, &p)
		if errors.Is(err, engine.ErrNoPage) {
			text = "no such page"
			return nil
		}
		if err == nil {
			for _, r := range list(&p) {
				text += string(rune(r))
			}
		}
		return err
	})
	return text + said
}

func (s *story) seen(a []string) string {
	marks := s.l.w.Marks()
	var all []string
	for _, m := range a {
		if marks["quorum."+m] > s.marks[m] {
			all = append(all, m)
		}
	}
	if s.marks == nil {
		s.marks = map[string]uint64{}
	}
	for _, m := range a {
		s.marks[m] = marks["quorum."+m]
	}
	return strings.Join(all, " ")
}
