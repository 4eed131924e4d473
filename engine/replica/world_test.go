package replica_test

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"tornpage/engine/buffer"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/feedback"
	"tornpage/engine/heap"
	"tornpage/engine/host"
	"tornpage/engine/remote"
	"tornpage/engine/replica"
	"tornpage/engine/row"
	"tornpage/engine/table"
	"tornpage/engine/vacuum"
	"tornpage/sim"
)

const dbPort host.Port = 5

// world is a writer on storage remote, a replica, and a machine with sessions to
// both.
type world struct {
	t        *testing.T
	w        *sim.World
	m        host.Machine // the clients'
	conns    map[string]*db.Conn
	token    db.Token // of the last commit
	stats    replica.Stats
	patience time.Duration
	feedback time.Duration // how often the replica tells what it needs; 0: never
	writer   compute.Config
	eng      *compute.Engine
}

func config(frames int) compute.Config {
	return compute.Config{
		Rows: 24, RowsPerPage: 2, ValueBytes: 200, Relational: true, StatusCache: 2, XIDBatch: 8,
		Pool: buffer.Config{Frames: frames},
		Tables: table.Config{LinesPerPage: 4, ItemsPerPage: 3, Hints: heap.PlainHints,
			Vacuum: vacuum.Config{BypassPercent: -1, SkipRun: 1, TruncateBlocks: 1, TruncateFraction: 1 << 20}},
		Auto: compute.AutoConfig{Naptime: -1}, Writer: buffer.WriterConfig{Delay: -1},
	}
}

func newWorld(t *testing.T, set ...func(*world)) *world {
	s := &world{t: t, conns: map[string]*db.Conn{}, patience: 5 * time.Millisecond, writer: config(16)}
	for _, f := range set {
		f(s)
	}
	cfg := remote.Config{Heartbeat: 2 * time.Millisecond, Retry: time.Millisecond}
	boots := []struct {
		name string
		boot func(host.Machine)
	}{
		{"log", func(m host.Machine) { remote.RunLog(m, cfg) }},
		{"pages", func(m host.Machine) { remote.RunPages(m, cfg) }},
		{"writer", func(m host.Machine) {
			e, err := compute.Open(m, remote.NewWriter(m, cfg), s.heeding(s.writer))
			if err == nil {
				s.eng = e
				db.Serve(m, dbPort, e)
				err = e.Wait()
			}
			m.Exit(err)
		}},
		{"replica", func(m host.Machine) {
			s.stats = replica.Stats{}
			m.Exit(replica.Run(m, replica.Config{Compute: s.heeding(config(8)), Port: dbPort, Patience: s.patience, Reach: 10 * time.Millisecond, Stats: &s.stats},
				remote.NewFollower(m, cfg)))
		}},
		{"client", func(m host.Machine) {
			s.m = m
			for {
				m.Sleep(time.Hour)
			}
		}},
	}
	sc := sim.Config{Seed: 1, MaxEvents: 5_000_000, Net: sim.Net{Retransmit: time.Millisecond, BreakAfter: 10 * time.Millisecond}}
	for _, b := range boots {
		sc.Machines = append(sc.Machines, sim.Machine{Name: b.name, Zone: "a", Disks: []sim.Disk{{Name: "log"}}})
		sc.Hosts = append(sc.Hosts, sim.Host{Name: b.name, Machine: b.name, Boot: b.boot})
	}
	var err error
	s.w, err = sim.New(sc)
	require.NoError(t, err)
	t.Cleanup(s.w.Close)
	s.w.BootAll()
	s.let(20 * time.Millisecond)
	return s
}

// heeding is a configuration with the feedback that the world has.
func (s *world) heeding(c compute.Config) compute.Config {
	c.Feedback = feedback.Config{Every: s.feedback, Expiry: 40 * time.Millisecond}
	if s.feedback > 0 {
		c.Feedback.Writers = []string{"writer"}
	}
	return c
}

// let runs the world for d.
func (s *world) let(d time.Duration) {
	s.w.Run(s.w.Now() + d)
	if x := s.w.Failure(); x != nil {
		s.t.Fatalf("%v\n%s", x, x.Stack)
	}
}

// do runs f as a task of the clients' machine, and gives what it says.
func (s *world) do(f func() string) string {
	out := "no answer in time"
	s.m.Go("test", func() {
		out = f()
		s.w.Stop()
	})
	s.let(2 * time.Second)
	return out
}

// session is the connection of a name: w to the writer, others to the replica.
func (s *world) session(name string) (*db.Conn, error) {
	if c := s.conns[name]; c != nil && c.Broken() == nil {
		return c, nil
	}
	to := "replica"
	if name == "w" {
		to = "writer"
	}
	c, err := db.Connect(s.m, to, dbPort, time.Second)
	s.conns[name] = c
	return c, err
}

// TestTalks runs the conversations in testdata. Each line is who says it, and a
// statement on table t (k, v; an index on v):
//
//	w create|drop|index|vacuum     on the writer
//	w insert K V, update K V, delete K; K may be FROM-TO
//	r1 begin|commit                a session of the replica, at repeatable read
//	r1 scan|back|heap|byv          all rows: by k, backwards, as they lie, by v
//	r1 get K
//	view at last                   the thin table's key 0, with the last commit's token
//	kill P, boot P, cut, heal (log and replica), let MS
//	patience MS, feedback MS       from the replica's next boot on
//	kept                           what the writer keeps for replicas
func TestTalks(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := newWorld(t)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var out strings.Builder
			for _, line := range strings.Split(strings.TrimSpace(d.Input), "\n") {
				if text := s.say(strings.Fields(line)); text != "" {
					fmt.Fprintf(&out, "%s: %s\n", line, text)
				}
			}
			return out.String()
		})
		s.let(100 * time.Millisecond)
		require.Equal(t, s.stats.Durable, s.stats.At)
		require.Zero(t, s.stats.Lag)
		require.Positive(t, s.stats.Applied)
		require.Positive(t, s.stats.Discarded, "the pool is smaller than the data")
	})
}

func (s *world) say(f []string) string {
	ms := func(i int) time.Duration {
		n, err := strconv.Atoi(f[i])
		require.NoError(s.t, err)
		return time.Duration(n) * time.Millisecond
	}
	switch f[0] {
	case "kill":
		s.w.Kill(f[1])
	case "boot":
		s.w.Boot(f[1])
		s.let(20 * time.Millisecond)
	case "cut", "heal":
		for _, l := range [][2]string{{"log", "replica"}, {"replica", "log"}} {
			s.w.SetLink(l[0], l[1], false, false, sim.LinkFaults{Cut: f[0] == "cut"})
		}
	case "let":
		s.let(ms(1))
	case "patience":
		s.patience = ms(1)
	case "feedback":
		s.feedback = ms(1)
	case "kept":
		if _, any := s.eng.Txns().Kept(); any {
			return "what the replica needs"
		}
		return "nothing"
	case "view":
		return s.do(s.view)
	default:
		return s.do(func() string { return s.statement(f[0], f[1], f[2:]) })
	}
	return ""
}

func (s *world) view() string {
	c, err := db.Dial(s.m, "replica", dbPort, time.Second)
	if err != nil {
		return err.Error()
	}
	defer c.Close()
	_, at, err := c.View([]int64{0}, s.token)
	var refused *db.Refused
	switch {
	case errors.As(err, &refused):
		return refused.Outcome.Why.String()
	case err != nil:
		return err.Error()
	case at < s.token:
		return "too old"
	}
	return "there"
}

// numbers are the keys that "3" or "3-7" stands for.
func numbers(text string) (keys []int64) {
	a, b, two := strings.Cut(text, "-")
	if !two {
		b = a
	}
	from, _ := strconv.ParseInt(a, 10, 64)
	to, _ := strconv.ParseInt(b, 10, 64)
	for k := from; k <= to; k++ {
		keys = append(keys, k)
	}
	return keys
}

func (s *world) statement(who, verb string, a []string) string {
	c, err := s.session(who)
	if err != nil {
		return err.Error()
	}
	scans := map[string]db.Stmt{"scan": {}, "back": {Desc: true}, "heap": {Heap: true}, "byv": {Index: "t_v"}}
	out := ""
	switch verb {
	case "create":
		err = c.CreateTable(&row.Table{Name: "t", Columns: []row.Column{{Name: "k", Type: row.Int8, NotNull: true}, {Name: "v", Type: row.Int8}},
			Indexes: []row.Index{{Name: "t_k", Columns: []row.IndexColumn{{Column: 0}}, Unique: true, Primary: true}}})
	case "drop":
		err = c.DropTable("t")
	case "index":
		err = c.CreateIndex("t", &row.Index{Name: "t_v", Columns: []row.IndexColumn{{Column: 1}}})
	case "vacuum":
		err = c.Vacuum("t")
	case "serializable":
		err = c.Begin(db.Serializable)
	case "begin":
		err = c.Begin(db.RepeatableRead)
	case "commit":
		c.Commit()
	case "insert", "update", "delete":
		for _, k := range numbers(a[0]) {
			if err == nil {
				err = s.write(c, verb, k, a[1:])
			}
		}
	case "get":
		var v []row.Value
		if v, err = c.Get("t", "", row.NewInt8(numbers(a[0])[0])); v != nil {
			out = fmt.Sprint(v[1].N)
		} else {
			out = "no row"
		}
	default:
		st := scans[verb]
		st.Kind, st.Table = db.Scan, "t"
		n := 0
		n, err = c.Scan(&st, func(v []row.Value) error { out += fmt.Sprintf("%d=%d ", v[0].N, v[1].N); return nil })
		if n == 0 {
			out = "no rows"
		}
	}
	if o := c.Outcome(); who == "w" && o.Status == db.Committed {
		s.token = max(s.token, o.Token)
	}
	if err != nil {
		return err.Error()
	}
	return strings.TrimSpace(out)
}

func (s *world) write(c *db.Conn, verb string, k int64, a []string) (err error) {
	key := row.NewInt8(k)
	switch verb {
	case "insert":
		return c.Insert("t", key, row.NewInt8(numbers(a[0])[0]))
	case "update":
		_, err = c.Update("t", "", []row.Value{key}, db.Set{Column: 1, Value: row.NewInt8(numbers(a[0])[0])})
	default:
		_, err = c.Delete("t", "", key)
	}
	return err
}
