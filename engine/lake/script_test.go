package lake

import (
	"cmp"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"tornpage/engine"
	"tornpage/engine/buffer"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/objects"
	"tornpage/engine/page"
	"tornpage/engine/replica"
	"tornpage/engine/wal"
	"tornpage/sim"
)

// TestScripts runs the real compute engine on a whole deployment. "start" boots a
// new one, with fields of Config as arguments; "run" continues. Each input line is
// a command, and those with a result are echoed. One that takes over a second of
// simulated time prints "blocked".
//
//	DB open [TIMELINE] | prewarm OTHER-DB | put KEY VALUE [TIMES] | get KEY
//	DB label NAME | fpw on|off | materialize | suspend | stats
//	read TIMELINE KEY [LABEL]     through a new replica, at a labelled LSN
//	replica TIMELINE [LABEL]      start one that stays; then: view KEY
//	branch NAME PARENT LABEL | delete NAME | move-shard N NODE | move NODE...
//	members | safekeeper, vote NODE | objects PREFIX | chain | reached MARK...
//	sleep D | crash, boot, lose-disk, rot NODE... | cut, heal NODE OTHER...
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata/cluster", func(t *testing.T, path string) {
		var s *script
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd == "start" {
				s = startScript(t, d.CmdArgs)
			}
			return s.eachLine(t, d.Input, s.execute)
		})
	})
}

func (c *testCluster) eachLine(t *testing.T, input string, execute func([]string) (string, error)) string {
	var out strings.Builder
	for line := range strings.Lines(input) {
		result, err := execute(strings.Fields(line))
		require.Nil(t, c.Failure(), line)
		if err != nil {
			result = err.Error()
		}
		if result != "" {
			fmt.Fprintf(&out, "%s: %s\n", strings.TrimSpace(line), result)
		}
	}
	return out.String()
}

type script struct {
	*testCluster
	writers   map[string]*Writer
	engines   map[string]*compute.Engine
	warm      *WarmCache
	replica   *replica.Replica
	timelines map[string]TimelineID
	labels    map[string]wal.LSN
	chain     int // deltas replayed for the last table page served
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func number(s string) int { return must(strconv.Atoi(s)) }

func startScript(t *testing.T, args []datadriven.CmdArg) *script {
	s := &script{writers: map[string]*Writer{}, engines: map[string]*compute.Engine{}, timelines: map[string]TimelineID{}, labels: map[string]wal.LSN{"future": 1 << 40}}
	cfg := testConfig()
	for _, arg := range args {
		if arg.Key == "ImageAtRead" { // a policy: at this read of a page since its last image
			reads := number(arg.Vals[0])
			cfg.ImagePolicy = func(chain PageChain) bool { return chain.IsRead && chain.Reads >= reads }
			continue
		}
		field := reflect.ValueOf(&cfg).Elem().FieldByName(arg.Key)
		if field.Type() == reflect.TypeFor[time.Duration]() {
			field.SetInt(int64(must(time.ParseDuration(arg.Vals[0]))))
		} else {
			must(fmt.Sscan(arg.Vals[0], field.Addr().Interface()))
		}
	}
	cfg.Events.PageServed = func(_ TimelineID, id page.ID, deltas int) {
		if id.Rel == compute.DefaultRel {
			s.chain = deltas
		}
	}
	s.testCluster = newCluster(t, cfg)
	s.BootAll()
	return s
}

// fault executes a command that acts on the simulated world, if f is one.
func (c *testCluster) fault(f []string) bool {
	for i, name := range f[1:] {
		switch f[0] {
		case "sleep":
			c.Run(c.Now() + must(time.ParseDuration(name)))
		case "crash":
			c.PowerOff(name + "-m")
		case "boot":
			c.PowerOn(name + "-m")
			c.Boot(name)
		case "lose-disk":
			must(c.Disk(name+"-m", "data")).Loss()
		case "rot":
			must(must(c.Disk(name+"-m", "data")).Rot("*", 4, 64))
		case "cut", "heal":
			if i > 0 {
				c.SetLink(f[1], name, false, false, sim.LinkFaults{Cut: f[0] == "cut"})
				c.SetLink(name, f[1], false, false, sim.LinkFaults{Cut: f[0] == "cut"})
			}
		default:
			return false
		}
	}
	return len(f) > 1
}

func (s *script) execute(f []string) (out string, err error) {
	if s.fault(f) {
		return "", nil
	}
	process, command := "ops", s.operatorCommand
	if strings.HasPrefix(f[0], "db") {
		process, command, f = f[0], s.computeCommand, f[1:]
	}
	err = s.on(process, time.Second, func(m host.Machine) (err error) {
		out, err = command(m, f)
		return err
	})
	return out, err
}

func optional(f []string, i int) string {
	if i < len(f) {
		return f[i]
	}
	return ""
}

func tableConfig() compute.Config {
	return compute.Config{Rows: 16, RowsPerPage: 1, ValueBytes: 16, Pool: buffer.Config{Frames: 32}}
}

func get(b db.Backend, key string) string {
	var resp db.Response
	b.Do(&db.Request{Op: db.OpView, Keys: []int64{int64(number(key))}}, &resp)
	if resp.Outcome.Status != db.Committed {
		return resp.Outcome.Text
	}
	return cmp.Or(string(resp.Values.At(0)), "no row")
}

func (s *script) computeCommand(m host.Machine, f []string) (out string, err error) {
	w, e := s.writers[m.Name()], s.engines[m.Name()]
	switch f[0] {
	case "prewarm":
		var ids []page.ID
		s.engines[f[1]].Pool().Each(func(id page.ID, _ *page.Page) { ids = append(ids, id) })
		s.writers[m.Name()] = NewWriter(m, s.cfg, Main)
		s.warm, err = s.writers[m.Name()].Prewarm(ids)
	case "open":
		cfg := tableConfig()
		if warm := s.warm; warm != nil {
			cfg.Warm, s.warm = func(pool *buffer.Pool) { pool.Fill(warm.Pages()) }, nil
		} else {
			w = NewWriter(m, s.cfg, s.timelines[optional(f, 1)])
		}
		e, err = compute.Open(m, w, cfg)
		s.writers[m.Name()], s.engines[m.Name()] = w, e
	case "put":
		for range number(cmp.Or(optional(f, 3), "1")) {
			if e.Put(int64(number(f[1])), []byte(f[2])).Status != db.Committed {
				return "not committed", e.Failed()
			}
		}
	case "get":
		out = get(e, f[1])
	case "label":
		s.labels[f[1]] = w.Durable()
	case "fpw":
		err = w.SetFullPageWrites(f[1] == "on")
	case "materialize":
		err = w.Materialize()
	case "suspend":
		_, err = w.Suspend()
	case "stats":
		out = fmt.Sprintf("%d page reads, %d full-page images", e.Stats().Pool.Reads, e.Stats().Images)
	default:
		panic("unknown command " + f[0])
	}
	return out, err
}

func (s *script) startReplica(m host.Machine, timeline, label string) (r *replica.Replica, f *Follower, err error) {
	f = NewFollowerAt(m, s.cfg, s.timelines[timeline], s.labels[label])
	r = must(replica.New(m, replica.Config{Compute: tableConfig()}, f))
	m.Go("replica", func() { err = r.Run() })
	for !r.Serving() && err == nil {
		m.Sleep(time.Millisecond)
	}
	return r, f, err
}

func (s *script) operatorCommand(m host.Machine, f []string) (out string, err error) {
	admin := NewAdmin(m, s.cfg)
	switch f[0] {
	case "read":
		r, follower, err := s.startReplica(m, f[1], optional(f, 3))
		if err == nil {
			out = get(r, f[2])
		}
		follower.Stop(engine.ErrStopped)
		return out, err
	case "replica":
		s.replica, _, err = s.startReplica(m, f[1], optional(f, 2))
	case "view":
		out = get(s.replica, f[1])
	case "branch":
		var id TimelineID
		if id, err = admin.CreateBranch(f[1], s.timelines[f[2]], s.labels[f[3]]); err == nil {
			s.timelines[f[1]] = id
		}
	case "delete":
		err = admin.DeleteBranch(s.timelines[f[1]])
	case "move-shard":
		err = admin.MoveShard(uint32(number(f[1])), f[2])
	case "move":
		err = admin.MoveSafekeepers(Main, f[1:]...)
	case "members":
		members := must(admin.call(&proto.GetMap{})).Timeline(Main).Membership
		out = fmt.Sprintf("generation %d %v", members.Generation, members.Nodes())
	case "safekeeper", "vote":
		var reply proto.VoteReply
		client := rpc.NewClient(m, admin.cfg.Port, s.cfg.Timeout)
		if err = client.Call(f[1], &proto.Vote{}, &reply, host.WaitWork); f[0] == "vote" { // for a candidate that then disappears
			err = client.Call(f[1], &proto.Vote{Membership: reply.State.Membership, Term: reply.State.Term + 1}, &reply, host.WaitWork)
		}
		out = describeCopy(&reply.State)
	case "objects":
		out = fmt.Sprint(len(must(objects.NewClient(m, s.cfg.Objects).List(f[1], ""))))
	case "chain":
		out = fmt.Sprint(s.chain, " deltas")
	case "reached":
		out = "yes"
		for _, mark := range f[1:] {
			if s.Marks()[mark] == 0 {
				out = "no"
			}
		}
	default:
		panic("unknown command " + f[0])
	}
	return out, err
}

// describeCopy prints LSNs as offsets from the start of the main timeline.
func describeCopy(s *proto.CopyState) string {
	var history []string
	for _, t := range s.History {
		if t.Term > 0 {
			history = append(history, fmt.Sprintf("%d@%d", t.Term, t.LSN-proto.FirstLSN))
		}
	}
	return fmt.Sprintf("term=%d history=%v wal=%d..%d commit=%d", s.Term, history, s.StartLSN-proto.FirstLSN, s.FlushLSN-proto.FirstLSN, s.CommitLSN-proto.FirstLSN)
}
