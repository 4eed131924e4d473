package ndb_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"tornpage/engine/db"
	"tornpage/engine/ndb"
	"tornpage/engine/row"
	"tornpage/sim"
)

// TestProtocol runs the files in testdata. Their commands:
//
//	run ARGS                    start a cluster with the table t(id, value), and run the steps
//	crash-at-each-message ARGS  run the steps once per message of theirs, with a crash at that message
//
// config lists the arguments, and script.step the steps.
func TestProtocol(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd == "crash-at-each-message" {
				return crashAtEachMessage(t, d)
			}
			s := newScript(t, d)
			defer s.Close()
			if d.HasArg("trace") {
				s.onMessage(func(text string) { s.logf("  %s", text) })
			}
			return strings.Join(s.run(d.Input), "\n")
		})
	})
}

func config(t *testing.T, d *datadriven.TestData) *ndb.Config {
	arg := func(name string, value int) int {
		d.MaybeScanArgs(t, name, &value)
		return value
	}
	c := testConfig(arg("replicas", 2), arg("groups", 2), arg("spare-groups", 0), arg("mgm", 1))
	for name, p := range map[string]*int64{"data-memory": &c.DataMemory, "index-memory": &c.IndexMemory, "redo": &c.RedoBytes, "redo-buffer": &c.RedoBuffer} {
		*p = int64(arg(name, int(*p)))
	}
	for name, p := range map[string]*int{"scans": &c.MaxScans, "transactions": &c.MaxTransactions, "operations": &c.MaxOperations,
		"tables": &c.MaxTables, "ordered": &c.MaxOrderedIndexes, "unique": &c.MaxUniqueIndexes} {
		*p = arg(name, *p)
	}
	c.EpochTimeout = time.Duration(arg("epoch-timeout-ms", 0)) * time.Millisecond
	return c
}

type script struct {
	*cluster
	sessions map[sessionID]db.Session
}

type sessionID struct {
	name    string
	backend ndb.Backend
}

func newScript(t *testing.T, d *datadriven.TestData) *script {
	s := &script{startCluster(t, config(t, d)), map[sessionID]db.Session{}}
	s.run("a: create t\na: get 0")
	return s
}

func (s *script) run(steps string) (log []string) {
	for line := range strings.Lines(steps) {
		s.step(strings.TrimSpace(line))
		s.requireEqualReplicas()
	}
	log, s.log = s.log, nil
	return log
}

func (s *script) step(line string) {
	words := strings.Fields(line)
	switch verb, args := words[0], words[1:]; verb {
	case "a:", "b:", "c:": // sessions; b is on the second SQL node
		s.statements(verb, line[3:])
	case "wait":
		d, err := time.ParseDuration(args[0])
		require.NoError(s.t, err)
		s.wait(d)
	case "partition", "heal": // NODE,NODE,... NODE,NODE,...
		for a := range strings.SplitSeq(args[0], ",") {
			for b := range strings.SplitSeq(args[1], ",") {
				s.SetLink(a, b, false, false, sim.LinkFaults{Cut: verb == "partition"})
				s.SetLink(b, a, false, false, sim.LinkFaults{Cut: verb == "partition"})
			}
		}
	case "power-failure":
		s.powerFailure()
	case "add-group":
		s.groups++
	default:
		for _, name := range args {
			s.act(verb, name)
		}
	}
}

func (s *script) act(verb, node string) {
	switch verb {
	case "kill":
		s.Kill(node)
	case "power-off":
		s.PowerOff(node + "-m")
	case "boot":
		s.PowerOn(node + "-m")
		s.Boot(node)
	case "pause", "resume":
		s.SetPaused(node, verb == "pause")
	case "stall", "unstall":
		s.SetStall(node+"-m", "disk", verb == "stall")
	case "exit-of":
		s.logf("%s exited: %v", node, s.LastExit(node))
	case "rows-of":
		s.logf("%s had %d rows at the last view change", node, len(s.rows[installation{s.view.ID, ndb.NodeID(slices.Index(s.cfg.DataNodes, node))}]))
	default:
		require.Fail(s.t, "unknown step", verb)
	}
}

// statements runs a batch and logs its last result. A final & leaves it in the background.
func (s *script) statements(name, text string) {
	node, limit := "sql1", 2*time.Second
	if name == "b:" {
		node = "sql2"
	}
	text, background := strings.CutSuffix(text, " &")
	if background {
		limit = 0
	}
	var stmts []db.Stmt
	for statement := range strings.SplitSeq(text, ";") {
		stmts = append(stmts, parse(strings.Fields(statement))...)
	}
	done := s.on(node, limit, func(b ndb.Backend) {
		id := sessionID{name, b}
		if s.sessions[id] == nil {
			s.sessions[id] = b.NewSession()
		}
		var out db.Results
		s.sessions[id].Execute(stmts, &out)
		s.logf("%s %s => %s", name, text, describe(&out, stmts))
	})
	if !done && !background {
		s.logf("%s %s => no answer", name, text)
	}
}

func parse(words []string) (stmts []db.Stmt) {
	var args []row.Value
	for _, word := range words[1:] {
		n, _ := strconv.ParseInt(word, 10, 64)
		args = append(args, row.NewInt8(n))
	}
	st := db.Stmt{Table: "t", Key: args[:min(1, len(args))]}
	switch words[0] {
	case "begin":
		st = db.Stmt{Kind: db.Begin, Level: map[string]db.Level{"repeatable-read": db.RepeatableRead, "serializable": db.Serializable}[words[len(words)-1]]}
	case "create":
		st = db.Stmt{Kind: db.CreateTable, Def: &row.Table{Name: words[1],
			Columns: []row.Column{{Name: "id", Type: row.Int8, NotNull: true}, {Name: "value", Type: row.Int8}},
			Indexes: []row.Index{{Name: "pkey", Primary: true, Unique: true, Columns: []row.IndexColumn{{}}}}}}
	case "unique-index":
		st.Kind, st.NewIndex = db.CreateIndex, &row.Index{Name: "value", Unique: true, Columns: []row.IndexColumn{{Column: 1}}}
	case "insert": // FIRST [LAST], with the value 0
		for id := args[0].N; id <= args[len(args)-1].N; id++ {
			stmts = append(stmts, db.Stmt{Kind: db.Insert, Table: "t", Row: []row.Value{row.NewInt8(id), row.NewInt8(0)}})
		}
		return stmts
	case "add":
		st.Kind, st.Sets = db.Update, []db.Set{{Column: 1, Add: true, Value: args[1]}}
	default:
		st.Kind = map[string]db.Kind{"commit": db.Commit, "rollback": db.Rollback, "get": db.Get, "delete": db.Delete,
			"scan": db.Scan, "checkpoint": db.Vacuum, "drop": db.DropTable, "advisory-lock": db.AdvisoryLock}[words[0]]
	}
	return []db.Stmt{st}
}

func describe(out *db.Results, stmts []db.Stmt) string {
	switch r, kind := out.Last(), stmts[out.Len()-1].Kind; {
	case r.Err != nil:
		return fmt.Sprintf("statement %d: %v: %s", out.Len(), r.Err.Code, r.Err.Text)
	case r.Rows() > 6:
		return fmt.Sprint(r.Rows(), " rows")
	case kind == db.Get || kind == db.Scan:
		return fmt.Sprint(rowsOf(r))
	case r.Outcome.Status != 0:
		return r.Outcome.Status.String()
	}
	return "ok"
}

func rowsOf(r *db.Result) (rows [][]row.Value) {
	for i := range r.Rows() {
		rows = append(rows, r.Row(i))
	}
	return rows
}

// onMessage calls f for each message of a transaction or a scan.
func (s *script) onMessage(f func(text string)) {
	names := s.cfg.Names()
	s.cfg.Events.Sent = func(from, to ndb.NodeID, kind string) {
		first, _, _ := strings.Cut(kind, "-")
		if slices.Contains(strings.Fields("key prepare prepared commit committed complete abort reply scan"), first) {
			f(fmt.Sprintf("%s -> %s %s", names[from], names[to], kind))
		}
	}
}

// crashAtEachMessage fails the victim at each message of a transaction of inserts. With
// then=NODE, that node fails too, as soon as it has installed the next view. With
// lost-to=NODE, the victim's last messages to that node are lost.
func crashAtEachMessage(t *testing.T, d *datadriven.TestData) string {
	var out strings.Builder
	var victim, how, second, cutOff string
	d.ScanArgs(t, "victim", &victim)
	d.ScanArgs(t, "how", &how)
	for target := 1; ; target++ {
		s, sent, at := newScript(t, d), 0, ""
		s.onMessage(func(text string) {
			if sent++; sent == target {
				if at = text; d.MaybeScanArgs(t, "lost-to", &cutOff) {
					s.step("partition " + victim + " " + cutOff)
				}
				s.At(s.Now(), func() { s.act(how, victim) })
			}
		})
		if d.MaybeScanArgs(t, "then", &second) {
			views := s.Marks()["ndb.view-installed"] / uint64(len(s.cfg.DataNodes))
			s.OnMark("ndb.view-installed", second, views+1, func() { s.Kill(second) })
		}
		log := s.run(d.Input + "\nwait 10ms")
		if at == "" {
			s.Close()
			return out.String()
		}
		outcome, rows := "aborted", s.execute("sql2", db.Stmt{Kind: db.Scan, Table: "t", ForUpdate: true}).Last()
		require.Nil(t, rows.Err, "a lock was left behind")
		s.requireEqualReplicas()
		s.Close()
		all := strings.Count(d.Input, "insert")
		allowed := []int{0}
		if text := strings.Join(log, "\n"); strings.Contains(text, "=> committed") {
			outcome, allowed = "committed", []int{all}
		} else if strings.Contains(text, "unknown") {
			outcome, allowed = "unknown", []int{0, all}
		}
		require.Contains(t, allowed, rows.Rows(), "crash at %s: %s", at, outcome)
		fmt.Fprintf(&out, "%-28s %s, %d rows\n", at, outcome, rows.Rows())
	}
}
