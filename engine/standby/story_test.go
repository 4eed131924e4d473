package standby_test

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"tornpage/engine/buffer"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/replica"
	"tornpage/engine/standby"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

const dbPort host.Port = 5

// servers may each write or follow; the client may talk to all.
var servers = []string{"one", "two", "three"}

// TestStories runs the conversations of testdata/stories, which explain the rules one by one.
// "pair" makes the world: one writes, two follows (with three=on also three); sync=N
// standbys must have a commit; held=BYTES of log are kept; records=N between two
// checkpoints; postgres and write set Config.LikePostgres and Write. Verbs of "run", a line each:
//
//	put K V...         commits, one for each value of key K, on the writer
//	start K V          the same without waiting; "ended" tells how it ended
//	get K              on the writer
//	view K on S        on a standby
//	show               which values each standby's log has, and its pages, of those
//	                   that were put
//	kill P, off P      end a process; end its machine; with "at MARK" when P gets there
//	boot P             boot it
//	promote P          an operator decides: P writes from now on, others follow it
//	cut A B, heal      cut the links between two; end all cuts
//	fill N             N commits of large rows, on the writer
//	slow P MS          its log disk delays each sync
//	failsync P on|off  syncs of its data disk fail; the pair needs retry, for local.Config.RetrySync
//	cancel             the writer's waits for the standbys are cancelled
//	restart S          kills and boots a standby, and says where its reads begin
//	like postgres      later boots have Config.LikePostgres; any other word turns it off
//	wipe P             its disks are empty
//	rot P N            bits flip in the Nth sector of its newest log segment
//	let MS             time passes
//	seen MARK...       which of these rare paths were taken since last asked
//	why P              why its last boot ended, if it did so by itself
func TestStories(t *testing.T) {
	datadriven.Walk(t, "testdata/stories", func(t *testing.T, path string) {
		s := &story{}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			s.t = t
			if d.Cmd == "pair" {
				s.begin(d)
				return ""
			}
			var out strings.Builder
			for _, line := range strings.Split(strings.TrimSpace(d.Input), "\n") {
				f := strings.Fields(line)
				verb := verbs[f[0]]
				if verb == nil {
					d.Fatalf(t, "unknown verb %q", f[0])
				}
				if said := verb(s, f[1:]); said != "" {
					fmt.Fprintf(&out, "%s: %s\n", line, said)
				}
			}
			return out.String()
		})
	})
}

type story struct {
	t        *testing.T
	w        *sim.World
	client   host.Machine
	cfg      standby.Config
	writer   string
	storage  *standby.Writer // the latest
	begunAt  db.Token        // of the standby that opened last
	timeline uint64
	stats    map[string]*standby.Stats
	whys     map[string]error
	puts     []put
	async    string
	marks    map[string]uint64
}

// put is a value that was committed.
type put struct {
	value string
	at    db.Token
}

func (s *story) begin(d *datadriven.TestData) {
	number := func(key string, value int) int { d.MaybeScanArgs(s.t, key, &value); return value }
	s.cfg = standby.Config{
		Synchronous: number("sync", 0), LikePostgres: d.HasArg("postgres"), Write: d.HasArg("write"),
		Heartbeat: 2 * time.Millisecond, Retry: time.Millisecond,
		Local: local.Config{SegmentSize: 16384, FullPageWrites: true, Checksums: true, RedoPages: 4,
			CheckpointRecords: uint64(number("records", 1000)), HeldLog: uint64(number("held", 1<<20))},
	}
	if d.HasArg("retry") {
		s.cfg.Local.RetrySync, s.cfg.Local.SpaceRetry = true, 5*time.Millisecond
	}
	if s.cfg.Write { // a commit's records then arrive together, and none waits behind the sync of another
		s.cfg.Local.WriterDelay = time.Second
	}
	s.timeline, s.puts = 0, nil
	s.writer, s.stats, s.whys = servers[0], map[string]*standby.Stats{}, map[string]error{}
	sc := sim.Config{Seed: 1, MaxEvents: 5_000_000, Net: sim.Net{Retransmit: time.Millisecond, BreakAfter: 10 * time.Millisecond}}
	add := func(name string, boot func(host.Machine)) {
		disk := simdisk.Config{Sector: 512}
		sc.Machines = append(sc.Machines, sim.Machine{Name: name, Zone: "a", Disks: []sim.Disk{{Name: "wal", Config: disk}, {Name: "data", Config: disk}}})
		sc.Hosts = append(sc.Hosts, sim.Host{Name: name, Machine: name, Boot: boot})
	}
	for _, name := range servers {
		s.stats[name] = &standby.Stats{}
		add(name, s.serve)
	}
	add("client", func(m host.Machine) {
		s.client = m
		for {
			m.Sleep(time.Hour)
		}
	})
	var err error
	s.w, err = sim.New(sc)
	require.NoError(s.t, err)
	s.t.Cleanup(s.w.Close)
	s.w.BootAll()
	if !d.HasArg("three") {
		s.w.Kill("three")
	}
	s.let(20 * time.Millisecond)
	s.marks = s.w.Marks()
}

func (s *story) compute() compute.Config {
	return compute.Config{Rows: 64, RowsPerPage: 2, ValueBytes: 1000, Pool: buffer.Config{Frames: 8}, XIDBatch: 8}
}

// serve is the boot function of a server.
func (s *story) serve(m host.Machine) {
	delete(s.whys, m.Name())
	cfg := s.cfg
	for _, other := range servers {
		if other != m.Name() {
			cfg.Standbys = append(cfg.Standbys, other)
		}
	}
	for s.writer != m.Name() {
		if err := s.follow(m, cfg); !errors.Is(err, standby.ErrPromoted) && !errors.Is(err, standby.ErrAnew) {
			s.end(m, err)
		}
	}
	if s.timeline > 0 {
		if err := local.Promote(m, cfg.Local, s.timeline); err != nil {
			s.end(m, err)
		}
	}
	e, err := compute.New(m, s.compute())
	if err == nil {
		w := standby.NewWriter(m, cfg, e.Pool())
		if cfg.LikePostgres && cfg.Synchronous > 0 {
			e.WaitForStandbys(w)
		}
		s.storage = w
		err = e.Open(w)
	}
	if err != nil {
		s.end(m, err)
	}
	db.Serve(m, dbPort, e)
	s.end(m, e.Wait())
}

func (s *story) end(m host.Machine, why error) {
	s.whys[m.Name()] = why
	m.Exit(why)
}

// follow is a standby until it is promoted, or fails.
func (s *story) follow(m host.Machine, cfg standby.Config) error {
	cfg.Writer = s.writer
	*s.stats[m.Name()] = standby.Stats{}
	cfg.Stats = s.stats[m.Name()]
	f := standby.NewFollower(m, cfg)
	m.Go("operator", func() {
		for s.writer == cfg.Writer {
			m.Sleep(time.Millisecond)
		}
		f.Stop(standby.ErrPromoted)
	})
	opened := func(db.Backend) { s.begunAt = f.Replayed() }
	err := replica.Run(m, replica.Config{Compute: s.compute(), Port: dbPort, Reach: -1, Opened: opened}, f)
	f.Stop(err)
	f.Wait()
	return err
}

// let runs the world for d.
func (s *story) let(d time.Duration) {
	why := s.w.Run(s.w.Now() + d)
	if x := s.w.Failure(); x != nil {
		s.t.Fatalf("%v\n%s", x, x.Stack)
	}
	require.NotEqual(s.t, sim.TooMany, why)
}

// do runs f as a task of the client.
func (s *story) do(f func() string) string {
	out := "no answer in time"
	s.client.Go("story", func() {
		out = f()
		s.w.Stop()
	})
	s.let(200 * time.Millisecond)
	return out
}

func millis(text string) time.Duration {
	n, _ := strconv.Atoi(text)
	return time.Duration(n) * time.Millisecond
}

var verbs = map[string]func(*story, []string) string{
	"put": func(s *story, a []string) string {
		return s.do(func() string {
			for _, v := range a[1:] {
				if said := s.put(a[0], v); said != "committed" {
					return said
				}
			}
			return "committed"
		})
	},
	"start": func(s *story, a []string) string {
		s.async = "still waiting"
		s.client.Go("start", func() { s.async = s.put(a[0], a[1]) })
		s.let(5 * time.Millisecond)
		return ""
	},
	"ended": func(s *story, _ []string) string { return s.async },
	"get":   func(s *story, a []string) string { return s.do(func() string { return s.get(a[0]) }) },
	"view":  func(s *story, a []string) string { return s.do(func() string { return s.view(a[0], a[2]) }) },
	"show":  func(s *story, _ []string) string { return s.show() },
	"kill":  func(s *story, a []string) string { return s.strike(a, s.w.Kill) },
	"off":   func(s *story, a []string) string { return s.strike(a, s.w.PowerOff) },
	"boot": func(s *story, a []string) string {
		s.w.PowerOn(a[0])
		s.w.Boot(a[0])
		s.let(20 * time.Millisecond)
		return ""
	},
	"promote": func(s *story, a []string) string {
		at := s.stats[a[0]].Flushed // what the old writer has more is lost
		s.puts = slices.DeleteFunc(s.puts, func(p put) bool { return p.at > at })
		s.writer = a[0]
		s.timeline++
		s.let(30 * time.Millisecond)
		return ""
	},
	"cut": func(s *story, a []string) string {
		s.link(a[0], a[1], true)
		return ""
	},
	"heal": func(s *story, _ []string) string {
		for _, a := range servers {
			for _, b := range servers {
				if a < b {
					s.link(a, b, false)
				}
			}
		}
		s.let(30 * time.Millisecond)
		return ""
	},
	"fill": func(s *story, a []string) string {
		n, _ := strconv.Atoi(a[0])
		return s.do(func() string {
			for i := range n {
				if said := s.put(strconv.Itoa(32+i%32), strings.Repeat("x", 900)); said != "committed" {
					return said
				}
			}
			return ""
		})
	},
	"wipe": func(s *story, a []string) string {
		s.w.PowerOff(a[0])
		for _, name := range []string{"wal", "data"} {
			d, err := s.w.Disk(a[0], name)
			require.NoError(s.t, err)
			d.Loss()
		}
		return ""
	},
	"rot": func(s *story, a []string) string {
		d, err := s.w.Disk(a[0], "wal")
		require.NoError(s.t, err)
		names := d.List()
		sector, err := strconv.Atoi(a[1])
		require.NoError(s.t, err)
		require.NoError(s.t, d.RotSector(names[len(names)-1], int64(sector), 1))
		return ""
	},
	"slow": func(s *story, a []string) string {
		s.w.SetSyncDelay(a[0], "wal", millis(a[1]))
		return ""
	},
	"failsync": func(s *story, a []string) string {
		disk, err := s.w.Disk(a[0], "data")
		require.NoError(s.t, err)
		disk.Set(simdisk.FailSync, map[string]simdisk.Rate{"on": {Next: 1000}}[a[1]])
		return ""
	},
	"cancel": func(s *story, _ []string) string {
		s.storage.CancelWaits()
		s.let(5 * time.Millisecond)
		return ""
	},
	"like": func(s *story, a []string) string {
		s.cfg.LikePostgres = a[0] == "postgres"
		return ""
	},
	"restart": func(s *story, a []string) string {
		s.w.Kill(a[0])
		s.w.Boot(a[0])
		s.let(20 * time.Millisecond)

		first, last := s.puts[0], s.puts[len(s.puts)-1]
		switch {
		case s.begunAt < first.at:
			return "begins before " + first.value
		case s.begunAt >= last.at:
			return "begins after " + last.value
		}
		return "begins in between"
	},
	"let":  func(s *story, a []string) string { s.let(millis(a[0])); return "" },
	"seen": func(s *story, a []string) string { return s.seen(a) },
	"why": func(s *story, a []string) string {
		if err := s.whys[a[0]]; err != nil {
			text, _, _ := strings.Cut(err.Error(), ": system")
			return text
		}
		return "it runs"
	},
}

// strike ends a process or machine, now or at a mark.
func (s *story) strike(a []string, end func(string)) string {
	if len(a) == 1 {
		end(a[0])
	} else {
		s.w.OnMark(a[2], a[0], s.w.Marks()[a[2]]+1, func() { end(a[0]) })
	}
	return ""
}

func (s *story) link(a, b string, cut bool) {
	s.w.SetLink(a, b, false, false, sim.LinkFaults{Cut: cut})
	s.w.SetLink(b, a, false, false, sim.LinkFaults{Cut: cut})
}

func (s *story) put(key, value string) string {
	c, err := db.Dial(s.client, s.writer, dbPort, 100*time.Millisecond)
	if err != nil {
		return "no connection"
	}
	defer c.Close()
	k, _ := strconv.ParseInt(key, 10, 64)
	o := c.Put(k, []byte(value))
	if o.Status != db.Committed {
		return o.Status.String()
	}
	if len(value) < 9 {
		s.puts = append(s.puts, put{value, o.Token})
	}
	if o.Text != "" {
		return "committed, but " + o.Text
	}
	return "committed"
}

func (s *story) get(key string) string {
	c, err := db.Dial(s.client, s.writer, dbPort, 100*time.Millisecond)
	if err != nil {
		return "no connection"
	}
	defer c.Close()
	k, _ := strconv.ParseInt(key, 10, 64)
	v, _, err := c.Get(k)
	return text(v, err)
}

func (s *story) view(key, server string) string {
	c, err := db.Dial(s.client, server, dbPort, 100*time.Millisecond)
	if err != nil {
		return "no connection"
	}
	defer c.Close()
	k, _ := strconv.ParseInt(key, 10, 64)
	v, _, err := c.View([]int64{k}, 0)
	if err != nil {
		return text(nil, err)
	}
	return text(v.At(0), nil)
}

func text(v []byte, err error) string {
	var refused *db.Refused
	switch {
	case errors.As(err, &refused):
		return refused.Outcome.Why.String()
	case err != nil:
		return "no answer"
	case v == nil:
		return "nothing"
	}
	return string(v)
}

// show tells what standbys say that they have.
func (s *story) show() string {
	var out []string
	for _, name := range servers {
		st := s.stats[name]
		if name == s.writer || !s.w.Up(name) || st.Flushed == 0 {
			continue
		}
		up := func(to db.Token) string {
			text := ""
			for _, p := range s.puts {
				if p.at <= to {
					text += p.value
				}
			}
			return text
		}
		out = append(out, fmt.Sprintf("%s: log %s, pages %s", name, up(st.Flushed), up(st.Replayed)))
	}
	return strings.Join(out, "; ")
}

func (s *story) seen(marks []string) string {
	now := s.w.Marks()
	var out []string
	for _, m := range marks {
		if now[m] > s.marks[m] {
			out = append(out, m)
		}
	}
	s.marks = now
	if len(out) == 0 {
		return "none"
	}
	return strings.Join(out, " ")
}
