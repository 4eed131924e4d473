package integration_test

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/experiments"
	"tornpage/experiments/convert"
	"tornpage/experiments/internal/narrative"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/testtier"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// exportedOp is one row of an exported history.
type exportedOp struct {
	id, call, ret         int64
	worker                int
	kind, outcome         string
	start, end            time.Duration
	lsn                   page.LSN
	keys, values, results []string
	isWrite, changed      bool // changed: it was acknowledged, and a compare-and-set has swapped
}

// exportedRun is a run as somebody sees it who has only its exported history and its plan.
type exportedRun struct {
	*experiments.Measured
	ops     []exportedOp
	commits []exportedOp // in order of their return
	finalAt time.Duration
}

// TestStatementsAgreeWithTheExportedHistory recomputes the figures of generated plans from the CSV export.
func TestStatementsAgreeWithTheExportedHistory(t *testing.T) {
	scenarios := []string{
		"quorum/register", "local/bank", "streaming/register", "ndb/register", "doublewrite/tpcb",
		"failover/register", "lake/register", "remote/mixed", "cache/register", "mirrored/register",
	}
	stated := map[narrative.Kind]int{}
	for n := range testtier.Pick(4, 200) {
		sc, err := experiments.Find(scenarios[n%len(scenarios)])
		require.NoError(t, err)
		plan := experiments.Correlated{}.Plan(sc, uint64(n+1))

		t.Run(fmt.Sprint(sc.Name, "-", n+1), func(t *testing.T) {
			r := export(t, sc, plan)
			all := r.Statements()
			require.LessOrEqual(t, len(all), 8)
			for _, s := range all {
				stated[s.Kind]++
				require.LessOrEqual(t, s.From, s.To, s.Text)
			}

			r.checkSlowestCommit(t, all)
			r.checkUnknownWrites(t, all)
			r.checkStaleReads(t, all)
			r.checkStallHasNoCommit(t, all)
			r.checkCrashes(t, all)
		})
	}

	t.Log(stated)
	require.GreaterOrEqual(t, len(stated), testtier.Pick(4, 8), "the plans must reach the kinds of statement")
}

// TestStallsEqualThoseOfTheExportedHistory uses plans in which clients keep their connections.
// A history has no failed attempts to connect, so only then does it show every wait.
func TestStallsEqualThoseOfTheExportedHistory(t *testing.T) {
	designs := []struct{ scenario, fault string }{
		{"quorum/register", "link db -> zone b delay=%[1]dms\nat %[2]dms for %[3]dms  link db -> zone c delay=%[1]dms"},
		{"local/register", "link db -> zone c delay=%[1]dms"},
		{"remote/register", "link log -> db delay=%[1]dms"},
		{"lake/register", "pause sk1\nat %[2]dms for %[1]dms  pause sk2"},
		{"streaming/register", "link db2 -> zone c delay=%[1]dms"},
	}
	stalled := 0
	for n := range testtier.Pick(5, 200) {
		d, delay, from, length := designs[n%len(designs)], 150+n*37%300-n%3*60, 50+n*13%200, 100+n*53%500
		steps := fmt.Sprintf("at %[2]dms for %[3]dms  "+d.fault, delay, from, length)
		plan, err := faults.Parse("generated", fmt.Sprintf("tornpage plan 1\nscenario %s clients=%d think=%dms ops=100 timeout=20s\nseed %d\n%s\n",
			d.scenario, 1+n%4, []int{20, 0, 5, 120}[n/4%4], n, steps))
		require.NoError(t, err)
		sc, err := experiments.Find(d.scenario)
		require.NoError(t, err)

		r := export(t, sc, plan)
		count, longest, total := r.stalls()
		s, _ := r.Statements().Find(narrative.Stall)
		require.Equal(t, []int64{count, int64(longest), int64(total)}, []int64{s.Numbers["stalls"], s.Numbers["longest_ns"], s.Numbers["total_ns"]}, plan.String())
		stalled += min(1, int(count))
	}
	require.Greater(t, stalled, testtier.Pick(1, 50))
}

func export(t *testing.T, sc experiments.Scenario, plan faults.Plan) *exportedRun {
	r := &exportedRun{}
	var env *scenario.Env
	var world *sim.World
	m, err := sc.Measure(plan, experiments.Options{
		Trace: func(w *sim.World, _ *trace.Event) { world = w },
		Witness: &experiments.Witness{Built: func(e *scenario.Env, topology *scenario.Topology) error {
			ended := topology.WorkloadEnded
			env, topology.WorkloadEnded = e, func() {
				if r.finalAt = world.Now(); ended != nil {
					ended()
				}
			}
			return nil
		}},
	})
	require.NoError(t, err)
	r.Measured = m

	var text bytes.Buffer
	require.NoError(t, convert.CSV(&text, m.History))
	rows, err := csv.NewReader(&text).ReadAll()
	require.NoError(t, err)
	for _, row := range rows[1:] {
		op := parseExportedOp(func(name string) string { return row[slices.Index(rows[0], name)] })
		if op.kind == "other" { // the export does not say which transactions write
			op.isWrite = env.Driver.(scenario.PastAuditor).Writes(&checkers.Op{ID: op.id})
		}
		op.changed = op.changed && op.isWrite

		r.ops = append(r.ops, op)
		if op.changed {
			r.commits = append(r.commits, op)
		}
	}
	slices.SortStableFunc(r.commits, func(a, b exportedOp) int { return int(a.ret - b.ret) })
	return r
}

func parseExportedOp(field func(name string) string) exportedOp {
	number := func(name string) int64 {
		n, _ := strconv.ParseInt(field(name), 10, 64) // an unfinished operation has no return
		return n
	}
	var high, low uint64
	_, _ = fmt.Sscanf(field("lsn"), "%X/%X", &high, &low)

	return exportedOp{
		id: number("op"), call: number("call_event"), ret: number("return_event"), worker: int(number("worker")),
		kind: field("kind"), outcome: field("outcome"), lsn: page.LSN(high<<32 | low),
		start: time.Duration(number("call_ns")), end: time.Duration(number("return_ns")),
		keys: strings.Fields(field("keys")), values: strings.Fields(field("values")), results: strings.Fields(field("results")),
		isWrite: slices.Contains([]string{"put", "mput", "cas"}, field("kind")),
		changed: field("outcome") == "committed" && field("swapped") != "false",
	}
}

func sortedLatencies(ops []exportedOp) (all []time.Duration) {
	for _, op := range ops {
		all = append(all, op.end-op.start)
	}
	slices.Sort(all)
	return all
}

func (r *exportedRun) checkSlowestCommit(t *testing.T, all experiments.Statements) {
	s, stated := all.Find(narrative.SlowestCommit)
	require.Equal(t, len(r.commits) > 0, stated)
	if n := len(r.commits); stated {
		latencies := sortedLatencies(r.commits)
		require.Equal(t, narrative.Numbers{"commits": int64(n), "slowest_ns": int64(latencies[n-1]), "median_ns": int64(latencies[n/2])}, s.Numbers)
	}
}

// checkUnknownWrites requires the number of such writes, and at least the outcomes that the values read imply.
func (r *exportedRun) checkUnknownWrites(t *testing.T, all experiments.Statements) {
	type keyValue struct{ key, value string }
	read, last, writer := map[keyValue]bool{}, map[string]string{}, map[keyValue]exportedOp{}
	for _, op := range r.ops {
		for i, value := range op.results {
			read[keyValue{op.keys[i], value}] = true
			if op.worker == 0 {
				last[op.keys[i]] = value
			}
		}
		for i, value := range op.values {
			writer[keyValue{op.keys[i], value}] = op
		}
	}

	var unknown, seen, absent int64
	for _, op := range r.ops {
		if !op.isWrite || op.outcome != "unknown" {
			continue
		}
		unknown++
		if len(op.keys) == 0 || op.values[0] == "0" {
			continue
		}

		key := op.keys[0]
		survivor := writer[keyValue{key, last[key]}]
		if read[keyValue{key, op.values[0]}] {
			seen++
		} else if last[key] != "0" && survivor.changed && survivor.ret < op.call && r.Rollbacks.Commits() == 0 {
			absent++
		}
	}

	s, _ := all.Find(narrative.UnknownWrites)
	require.Equal(t, unknown, s.Numbers["unknown"], s.Text)
	require.GreaterOrEqual(t, s.Numbers["committed"], seen, s.Text)
	require.GreaterOrEqual(t, s.Numbers["no_effect"], absent, s.Text)
	require.GreaterOrEqual(t, s.Numbers["undetermined"], int64(0), s.Text)
}

func (r *exportedRun) checkStaleReads(t *testing.T, all experiments.Statements) {
	var reads, stale int64
	var oldest time.Duration
	for _, read := range r.ops {
		if read.kind != "view" || read.outcome != "committed" || read.lsn == 0 {
			continue
		}
		reads++
		i := slices.IndexFunc(r.commits, func(w exportedOp) bool {
			sharesKey := slices.ContainsFunc(w.keys, func(key string) bool { return slices.Contains(read.keys, key) })
			return w.ret < read.call && w.lsn > read.lsn && sharesKey
		})
		if i >= 0 {
			stale, oldest = stale+1, max(oldest, read.start-r.commits[i].end)
		}
	}

	s, stated := all.Find(narrative.StaleReads)
	if r.Rollbacks.Commits() > 0 { // nobody misses a write that a recovery has discarded
		require.LessOrEqual(t, s.Numbers["stale"], stale, s.Text)
		return
	}
	require.Equal(t, stale > 0, stated)
	if stated {
		require.Equal(t, []int64{reads, stale, int64(oldest)}, []int64{s.Numbers["replica_reads"], s.Numbers["stale"], s.Numbers["oldest_ns"]})
	}
}

func (r *exportedRun) checkStallHasNoCommit(t *testing.T, all experiments.Statements) {
	s, stated := all.Find(narrative.Stall)
	if !stated {
		return
	}

	require.Equal(t, s.To-s.From, s.Numbers.Duration("longest"))
	require.LessOrEqual(t, s.To, r.finalAt)
	for _, op := range r.commits {
		require.False(t, s.From < op.end && op.end < s.To, "%s, but operation %d returned at %v", s.Text, op.id, op.end)
	}
}

// checkCrashes compares with the counts of the simulator and of the design.
func (r *exportedRun) checkCrashes(t *testing.T, all experiments.Statements) {
	torn, _ := all.Find(narrative.TornPages)
	require.EqualValues(t, r.Torn, torn.Numbers["torn"])
	require.EqualValues(t, r.FinalCrash().Torn, torn.Numbers["by_final_power_cut"])

	lost, _ := all.Find(narrative.LostCommits)
	require.EqualValues(t, r.Rollbacks.Commits(), lost.Numbers["before_final_power_cut"]+lost.Numbers["by_final_power_cut"])
}

// stalls applies the definition in package narrative's comment to a history in which every operation was answered.
func (r *exportedRun) stalls() (count int64, longest, total time.Duration) {
	const pause = 50 * time.Millisecond
	least := 100 * time.Millisecond
	calm := slices.DeleteFunc(slices.Clone(r.commits), func(op exportedOp) bool {
		return slices.ContainsFunc(r.Effects, func(e experiments.StepEffect) bool { return e.Hits > 0 && e.At <= op.end && op.start <= e.EndAt })
	})
	if len(calm) > 0 {
		least = max(least, 5*sortedLatencies(calm)[len(calm)/2])
	}

	// Sweep over the calls and returns of writes. Between two of them, the number in flight is constant.
	type change struct {
		at       time.Duration
		inFlight int
		commit   bool
	}
	var changes []change
	for _, op := range r.ops {
		if op.isWrite {
			changes = append(changes, change{op.start, 1, false}, change{op.end, -1, op.changed})
		}
	}
	slices.SortStableFunc(changes, func(a, b change) int { return int(a.at - b.at) })

	var inFlight int
	var from, lastBusy, waited time.Duration
	end := func(to time.Duration) {
		if waited >= least {
			count, longest, total = count+1, max(longest, to-from), total+to-from
		}
	}
	for i, c := range changes {
		if inFlight > 0 {
			waited += c.at - lastBusy
		} else if i == 0 || c.at-lastBusy > pause {
			end(lastBusy)
			from, waited = c.at, 0
		}
		lastBusy, inFlight = c.at, inFlight+c.inFlight
		if c.commit {
			end(c.at)
			from, waited = c.at, 0
		}
	}
	end(lastBusy)
	return count, longest, total
}
