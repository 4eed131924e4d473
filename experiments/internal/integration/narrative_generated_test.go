package integration_test

import (
	"bytes"
	"cmp"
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
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/replay/convert"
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
	*run.Traced
	ops     []exportedOp
	commits []exportedOp // in order of their return
	finalAt time.Duration

	clientZone string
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
		plan := search.Correlated{}.Plan(sc.Harness(), uint64(n+1))

		t.Run(fmt.Sprint(sc.Name, "-", n+1), func(t *testing.T) {
			r := export(t, sc, plan)
			all := r.Statements()
			for _, s := range all {
				stated[s.Kind]++
				require.LessOrEqual(t, s.From, s.To, s.Text)
			}

			r.checkSlowestCommit(t, all)
			r.checkUnknownWrites(t, all)
			r.checkStaleReads(t, all)
			r.checkStall(t, all)
			r.checkCrashes(t, all)
		})
	}

	t.Log(stated)
	require.GreaterOrEqual(t, len(stated), testtier.Pick(4, 8), "the plans must reach the kinds of statement")
}

func export(t *testing.T, sc experiments.Scenario, plan faults.Plan) *exportedRun {
	r := &exportedRun{}
	var env *scenario.Env
	var world *sim.World
	m, err := sc.Trace(plan, run.Options{Trace: func(w *sim.World, _ *trace.Event) { world = w }, System: bench.Instruments{Witness: &oracle.Witness{Built: func(e *scenario.Env, topology *scenario.Topology) error {
		r.clientZone = cmp.Or(topology.Endpoints.ClientZone, run.ClientZone)
		ended := topology.WorkloadEnded
		env, topology.WorkloadEnded = e, func() {
			if r.finalAt = world.Now(); ended != nil {
				ended()
			}
		}
		return nil
	}}}})
	require.NoError(t, err)
	r.Traced = m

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

func (r *exportedRun) checkSlowestCommit(t *testing.T, all narrative.Statements) {
	s, stated := all.Find(narrative.SlowestCommit)
	require.Equal(t, len(r.commits) > 0, stated)
	if n := len(r.commits); stated {
		latencies := sortedLatencies(r.commits)
		require.Equal(t, narrative.Numbers{"commits": int64(n), "slowest_ns": int64(latencies[n-1]), "median_ns": int64(latencies[n/2])}, s.Numbers)
	}
}

// checkUnknownWrites requires the number of such writes, and at least the outcomes that the values read imply.
func (r *exportedRun) checkUnknownWrites(t *testing.T, all narrative.Statements) {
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
		} else if last[key] != "0" && survivor.changed && survivor.ret < op.call && bench.StatsOf(r.Stats).Rollbacks.Commits() == 0 {
			absent++
		}
	}

	s, _ := all.Find(narrative.UnknownWrites)
	require.Equal(t, unknown, s.Numbers["unknown"], s.Text)
	require.GreaterOrEqual(t, s.Numbers["committed"], seen, s.Text)
	require.GreaterOrEqual(t, s.Numbers["no_effect"], absent, s.Text)
	require.GreaterOrEqual(t, s.Numbers["undetermined"], int64(0), s.Text)
}

func (r *exportedRun) checkStaleReads(t *testing.T, all narrative.Statements) {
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
	if bench.StatsOf(r.Stats).Rollbacks.Commits() > 0 { // nobody misses a write that a recovery has discarded
		require.LessOrEqual(t, s.Numbers["stale"], stale, s.Text)
		return
	}
	require.Equal(t, stale > 0, stated)
	if stated {
		require.Equal(t, []int64{reads, stale, int64(oldest)}, []int64{s.Numbers["replica_reads"], s.Numbers["stale"], s.Numbers["oldest_ns"]})
	}
}

// exportedGap is the time between two successive acknowledged writes.
type exportedGap struct {
	from, to time.Duration
	resumed  bool
}

// checkStall requires that each gap in which clients waited has a stall, and that the longest stall lies in a gap and covers the longest wait.
func (r *exportedRun) checkStall(t *testing.T, all narrative.Statements) {
	var gaps []exportedGap
	var from time.Duration
	for _, op := range r.commits {
		gaps = append(gaps, exportedGap{from, op.end, true})
		from = op.end
	}
	gaps = append(gaps, exportedGap{from, cmp.Or(r.finalAt, r.Virtual), false})

	// A history has no failed attempts to connect, so the stated gap may be a stall without showing a wait.
	s, stated := all.Find(narrative.Stall)
	nearFault := r.shortestStall()
	slowdown, isSlow := all.Find(narrative.Slowdown)
	var longest time.Duration
	var around exportedGap // the stated stall
	var count int64
	for _, gap := range gaps {
		least := nearFault
		if !r.isNearFault(gap.from, gap.to) {
			least *= 5
		}

		// Within a slowdown the limit is higher, and the statement places only the longest one.
		mayBeSlow := isSlow && (slowdown.Numbers["slowdowns"] > 1 || slowdown.From < gap.to && gap.from < slowdown.To)

		if waited := r.longestWait(gap); waited >= least && !mayBeSlow {
			count, longest = count+1, max(longest, waited)
		}
		if stated && gap.from <= s.From && s.To <= gap.to {
			around = gap
			require.GreaterOrEqual(t, gap.to-gap.from, min(least, 100*time.Millisecond), s.Text) // the limit while the writer is absent
		}
	}

	require.True(t, stated || count == 0, "clients waited for %v", longest)
	if stated {
		require.NotZero(t, around, "a write was acknowledged in the stall: %s", s.Text)
		require.Equal(t, !around.resumed, strings.Contains(s.Text, "and did not resume"), s.Text)
		answered := nearFault / 10 // one median latency: the export does not show the answers within a transaction that aborts
		require.GreaterOrEqual(t, s.Numbers.Duration("longest"), longest-answered, s.Text)
		require.LessOrEqual(t, s.Numbers.Duration("longest"), s.Numbers.Duration("total"), s.Text)

		// Stalls with different causes have statements of their own.
		var told int64
		for _, other := range all {
			if other.Kind == narrative.Stall {
				told += other.Numbers["stalls"]
			}
		}
		require.GreaterOrEqual(t, told, count, s.Text)
	}
}

// shortestStall returns how long clients must wait near a fault, by the definition in package narrative's comment.
func (r *exportedRun) shortestStall() time.Duration {
	calm := slices.DeleteFunc(slices.Clone(r.commits), func(op exportedOp) bool { return r.isNearFault(op.start, op.end) })
	if len(calm) == 0 {
		calm = r.commits
	}
	if len(calm) == 0 {
		return 100 * time.Millisecond
	}

	latencies := sortedLatencies(calm)
	return max(10*latencies[len(calm)/2], 4*latencies[(len(calm)-1)*9/10])
}

func (r *exportedRun) isNearFault(from, to time.Duration) bool {
	return slices.ContainsFunc(r.Traced.Record().Steps, func(s narrative.Step) bool {
		verb := strings.Fields(s.Action.String())[0]
		hasEffect := verb == "switchover" || s.Hits > 0 && (s.IsFault() && verb != "clock" || verb == "cancel")
		return hasEffect && s.From <= to && from-100*time.Millisecond <= s.To
	})
}

// longestWait returns for how long writes were in flight in a gap, with pauses of at most 50 ms.
func (r *exportedRun) longestWait(gap exportedGap) (longest time.Duration) {
	var waited, until time.Duration
	for _, op := range r.ops { // in order of their calls
		from, to := max(op.start, gap.from, until), min(op.end, gap.to)
		if !op.isWrite || op.worker == 0 || from >= to || r.clientMayHaveStopped(op) || r.isSlowAbort(op) || r.mayHaveConflicted(op) {
			continue
		}

		if from-until > 50*time.Millisecond {
			waited = 0
		}
		waited += to - from
		until, longest = to, max(longest, waited)
	}
	return longest
}

// isSlowAbort reports whether a client on a slow link has aborted. Its statements may each have had a prompt answer, which the export does not show.
func (r *exportedRun) isSlowAbort(op exportedOp) bool {
	isSlowLink := func(s faults.Step) bool {
		return strings.HasPrefix(s.Action.String(), fmt.Sprintf("link c%d -> ", op.worker))
	}
	return op.outcome == "aborted" && slices.ContainsFunc(r.Plan.Steps, isSlowLink)
}

// clientMayHaveStopped reports whether a step that names an operation's client, or its machine or zone, began during the operation.
func (r *exportedRun) clientMayHaveStopped(op exportedOp) bool {
	client := fmt.Sprint("c", op.worker)
	namesClient := func(word string) bool { return word == client || word == client+"-m" || word == r.clientZone }

	for i, e := range r.Effects[:len(r.Plan.Steps)] {
		words := strings.Fields(r.Plan.Steps[i].Action.String())
		if op.start <= e.At && e.At <= op.end && slices.ContainsFunc(words, namesClient) {
			return true
		}
	}
	return false
}

// checkCrashes compares with the counts of the simulator and of the design.
func (r *exportedRun) checkCrashes(t *testing.T, all narrative.Statements) {
	torn, _ := all.Find(narrative.TornPages)
	require.EqualValues(t, r.Torn, torn.Numbers["torn"])
	require.EqualValues(t, r.Final.Torn, torn.Numbers["by_final_power_cut"])

	lost, _ := all.Find(narrative.LostCommits)
	require.Zero(t, lost.Numbers["beyond_recovered_wal"], "tolerated faults lose nothing else: %s", lost.Text)
	require.EqualValues(t, bench.StatsOf(r.Stats).Rollbacks.Commits(), lost.Numbers["before_final_power_cut"]+lost.Numbers["by_final_power_cut"])
}

// mayHaveConflicted reports whether an aborted write overlapped a committed write of one of its keys. A lost conflict is no wait for the server.
func (r *exportedRun) mayHaveConflicted(op exportedOp) bool {
	return op.outcome == "aborted" && slices.ContainsFunc(r.commits, func(other exportedOp) bool {
		sharesKey := slices.ContainsFunc(op.keys, func(k string) bool { return slices.Contains(other.keys, k) })
		return sharesKey && other.start <= op.end && op.start <= other.end
	})
}
