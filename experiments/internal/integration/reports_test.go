package integration_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/rerun"
	"tornpage/experiments/harness/run"
	"tornpage/internal/testtier"
	"tornpage/sim"
	"tornpage/sim/trace"
)

var (
	reportSeed  = flag.Uint64("reports.seed", 1, "the seed of the plans of TestReportsAgreeWithReruns")
	reportPlans = flag.Int("reports.plans", 0, "their number; by default, one for each design")
)

// TestReportsAgreeWithReruns compares the statements about overlapping faults with what further runs of the plan show.
func TestReportsAgreeWithReruns(t *testing.T) {
	testtier.FullOnly(t)
	r, designs := rand.New(rand.NewPCG(*reportSeed, 0)), slices.Sorted(maps.Keys(outages))
	stalls, waits, causes := 0, 0, 0
	for n := range max(*reportPlans, testtier.Pick(2, len(designs))) {
		text := overlappingFaults(t, r, designs[n%len(designs)])
		sc, m, _, _ := measureWithCauses(t, text)
		t.Logf("\n%s\n%s", text, strings.Join(m.Statements().Lines(), "\n"))

		for _, s := range m.Statements() {
			if s.Numbers["stalls"] > 0 {
				requireOutstandingRequest(t, sc, m, s)
				stalls++
			}
			if s.Numbers["stalls"] > 0 || s.Kind == narrative.Slowdown {
				waits += requireWaits(t, sc, m, s)
			}
		}
		causes += requireCauses(t, sc, m)
	}

	t.Logf("checked %d stalls, %d waits and %d causes", stalls, waits, causes)
	require.Positive(t, min(stalls, waits, causes))
}

// overlappingFaults returns a plan with two or three faults of a design's servers that act at the same time.
func overlappingFaults(t *testing.T, r *rand.Rand, design string) string {
	world := recordPlan(t, "scenario "+design+"/register ops=1\nseed 1\n").Run.Record()
	servers := slices.DeleteFunc(slices.Clone(world.Processes), func(p string) bool { return !run.IsServer(p) })

	text := fmt.Sprintf("scenario %s/register\nseed %d", design, 1+r.IntN(1_000_000))
	for range 2 + r.IntN(2) {
		server, peer := servers[r.IntN(len(servers))], world.Processes[r.IntN(len(servers)+1)]
		machine := world.Transcript.MachineOf[server]
		actions := []string{"kill " + server, "pause " + server, "power-off " + machine}
		if peer != server {
			actions = append(actions, "cut "+server+" <-> "+peer, "link "+server+" -> "+peer+" delay=40ms")
		}
		for _, disk := range world.Transcript.Disks[machine] {
			actions = append(actions, "disk "+machine+"/"+disk+[]string{" stall", " sync-delay=40ms"}[r.IntN(2)])
		}
		text += fmt.Sprintf("\nat %dms for %dms %s", 100+r.IntN(150), 200+r.IntN(200), actions[r.IntN(len(actions))])
	}
	return text
}

// timeIn runs a plan again, and returns how much a clock of its world advances within the times of a statement. A restart may set the clock back.
func timeIn(t *testing.T, sc experiments.Scenario, m *run.Traced, s narrative.Statement, clock func(*sim.World) time.Duration) (total time.Duration) {
	var at, reading time.Duration
	_, err := sc.Run(m.Plan, run.Options{Trace: func(w *sim.World, _ *trace.Event) {
		next := clock(w)
		if inside := min(w.Now(), s.To) - max(at, s.From); inside > 0 && next > reading {
			total += min(next-reading, inside)
		}
		at, reading = w.Now(), next
	}})
	require.NoError(t, err)
	return total
}

func requireOutstandingRequest(t *testing.T, sc experiments.Scenario, m *run.Traced, s narrative.Statement) {
	isAnswerWithin := func(op *checkers.Op) bool { return s.From < op.End && op.End < s.To }
	require.False(t, s.Kind == narrative.Stall && slices.ContainsFunc(m.Record().Commits(), isAnswerWithin), s.Text)

	isOutstanding := func(op checkers.Op) bool {
		return op.Worker != 0 && op.Start < s.To && (op.End > s.From || op.Outcome == checkers.Pending)
	}
	if slices.ContainsFunc(m.History.Ops, isOutstanding) {
		return
	}

	// A history has no attempts to connect.
	require.Positive(t, timeIn(t, sc, m, s, func(w *sim.World) (dialing time.Duration) {
		for _, process := range w.Processes() {
			if run.IsClient(process) {
				dialing += w.Waited(process, host.WaitDial)
			}
		}
		return dialing
	}), s.Text)
}

var (
	requestWait = regexp.MustCompile(`requests on (\S+) waited for [^(]*\((\S+?)\)`)
	diskWait    = regexp.MustCompile(`(\w+)\)? (?:waited for a|for its \w+) disk \((\S+?)\)`)
	downTime    = regexp.MustCompile(`(\w+)\)? (?:was|were) down for (\S+) of that time`)
)

// requireWaits compares the wait events and outages that a statement names with the simulator's own accounts, and returns their number.
func requireWaits(t *testing.T, sc experiments.Scenario, m *run.Traced, s narrative.Statement) (count int) {
	length := s.To - s.From
	for _, match := range slices.Concat(requestWait.FindAllStringSubmatch(s.Text, -1), diskWait.FindAllStringSubmatch(s.Text, -1)) {
		event := host.WaitEvent(0)
		for sc.Design().WaitLabels.Label(host.EventName(event)) != match[2] {
			event++
			require.Less(t, event, host.AllWaitEvents, s.Text)
		}
		waited := timeIn(t, sc, m, s, func(w *sim.World) time.Duration { return w.Waited(match[1], event) })
		require.Greater(t, waited, length/3, "%s\n%s", match[0], s.Text) // statements sample, so they may be a little off
		count++
	}

	for _, match := range downTime.FindAllStringSubmatch(s.Text, -1) {
		var down, at time.Duration
		wasUp := true
		measured := timeIn(t, sc, m, s, func(w *sim.World) time.Duration {
			if !wasUp || !w.Up(match[1]) { // a crash takes effect after its event
				down += w.Now() - at
			}
			at, wasUp = w.Now(), w.Up(match[1])
			return down
		})

		stated, err := time.ParseDuration(match[2])
		if err != nil {
			stated = length / 2 // "most"
		}
		require.GreaterOrEqual(t, measured, stated*99/100, "%s\n%s", match[0], s.Text)
		count++
	}
	return count
}

// requireCauses runs a plan without the steps of each cause, under seeds that the search for causes has not used. It returns the number of causes.
func requireCauses(t *testing.T, sc experiments.Scenario, m *run.Traced) (count int) {
	const seeds = 3
	effects := map[string]narrative.Effects{}
	for _, e := range m.Findings().Harms() {
		if e.Cause == nil || !e.Cause.HasFactors() {
			continue
		}

		var remaining float64
		for seed := range uint64(seeds) {
			p := m.Without(m.Plan, e.Cause.Steps()...)
			if e.Cause.Steps() == nil {
				p, _ = sc.Harness().Undo(p, e.Cause.Settings.All()...)
			}
			if p.Seed += 1000 + seed; effects[p.String()] == nil {
				rerun, err := m.Repeat(t.Context(), sc.Harness(), p)
				require.NoError(t, err)
				effects[p.String()] = m.EffectsOf(rerun)
			}
			remaining += e.RemainderIn(effects[p.String()]) / seeds
		}
		assert.LessOrEqual(t, remaining, 0.5, "%v without the steps %v", *e, e.Cause.Steps())
		count++
	}
	return count
}

// Each of these plans once had a wrong statement, or lacked a true one.
func TestStatementsThatWereWrong(t *testing.T) {
	testtier.FullOnly(t)
	const zoneAndNode = "\nat 300ms zone c down\nat 300ms power-off s2-m\nat 2s quiet"
	for _, c := range []struct{ plan, has, lacks string }{
		{"streaming/register\nconfig standby.sync=off\nseed 1\nat 200ms for 600ms disk db-m/wal misdirect-read", "db2 exited", "diverged|promote it"},
		{"lake/register\nseed 1\nat 200ms for 600ms cut sk1 -> ps1\nat 200ms for 600ms cut sk2 -> ps1\nat 200ms for 600ms cut sk3 -> ps1\nat 400ms for 100ms kill db",
			"ps1 waited for WAL", "quorum|safekeeper|LogServer"},
		{"quorum/register\nconfig quorum.spares=6 quorum.rebuild=500ms\nseed 1\nat 250ms disk metadata-m/objects sync-delay=200ms" + zoneAndNode,
			"failed to repair the volume", "restored the write quorum"},
		{"quorum/register\nconfig quorum.spares=3 quorum.rebuild=500ms\nseed 1\nat 400ms disk s8-m/pages stall" + zoneAndNode, "began to fill", "s[789] found a gap"},
		{"local/register\nconfig synchronous-commit=off wal.writer-delay=200ms\nseed 1\nat 100ms for 5ms power-off db-m", "allows this with synchronous-commit=off", "during"},
		{"lake/register\nconfig lake.shards=4\nseed 1\nat 200ms for 600ms kill ps1", "ps1 was down for most of that time", "Lock:Tuple"},
		{"quorum/register\nseed 1\nat 200ms zone c down\nat 220ms zone b down", "until the run restarted all servers", "restored the write quorum"},
		{"lake/register\nseed 8\nat 200ms disk store-m/objects stall\nat 400ms kill ps1\nat 1s quiet", "decided to move a shard", "moved a shard"},
		{"quorum/register\nseed 3\nat 200ms zone b down\nat 300ms kill s3\nat 700ms quiet", "s8 (at first a spare)", "s[235] \\(at first"},
		{"ndb/register\nconfig ndb.replicas=4 checksums=off\nseed 1\nat 300ms for 50ms zone a down\nat 300ms for 50ms zone b down\nat 300ms for 50ms zone c down",
			"the design allows this", "allows this with|checksums"},
		{"ndb/register\nconfig ndb.groups=1\nseed 1\nat 200ms for 500ms cut d1 <-> d2\nat 200ms for 500ms cut d1 <-> mgm1",
			`because of "cut d1 <-> d2" and "cut d1 <-> mgm1"`, `exited at \S+, because of "cut d1 <-> d2",`},
		{"ndb/register\nseed 1\nat 300ms for 100ms kill d1\nat 300ms for 100ms kill d2\nat 402ms for 900ms kill mgm1",
			`the run restarted it only when "kill mgm1" ended`, "setting"},
		{"lake/register\nconfig lake.offline=600ms lake.stripe=4\nseed 1\nat 200ms for 900ms kill ps1",
			`because of "kill ps1", with the setting lake.offline=600ms`, "stripe|decided to move.*setting"},
		{"mirrored/register\nseed 1\nat 1s for 1500ms zone b down\nafter 1 volume.rejoined for 100ms pause vol", "and restarted at 2.5s", "setting horizon"},
		{"local/register\nseed 1\nat 200ms for 200ms disk db-m/data eio-read", "db-m/data/rel-", "db-m/data/rel "},
	} {
		sc, _, m := measurePlan(t, "scenario "+c.plan+"\n")
		if strings.Contains(c.has, "because of") || strings.Contains(c.has, "allows this") || strings.Contains(c.has, "only when") {
			rerun.Attribute(t.Context(), sc.Harness(), m, 1, func() {})
		}
		text := strings.Join(m.Statements().Lines(), "\n")
		require.True(t, m.Green(), "%s\n%v", c.plan, m.Worst())
		require.Contains(t, text, c.has)
		require.NotRegexp(t, c.lacks, text)
	}
}

// Only a run with many events gets one line for those of several servers, which must then count them.
func TestSentencesGroupOnlyEqualEvents(t *testing.T) {
	const plan = "scenario quorum/register\nseed 1\nat 150ms for 20ms power-off db-m\nat 150ms for 90ms power-off s1-m\n"
	linesOf := func(text string) string { return strings.Join(traceText(t, text).Statements().Lines(), "\n") }

	const exact = `db lost power at 150ms, and restarted at 170ms\s+s1 lost power at 150ms, and restarted at 240ms`
	require.Regexp(t, exact, linesOf(plan))
	require.Regexp(t, exact, linesOf(plan+strings.Repeat("at 10ms for 1ms clock db-m skew=1ms\n", 7)))

	crowded := plan
	for i, node := range strings.Fields("s2 s3 s4 s5 s6 s7 s8 s9 replica repair repair2") {
		crowded += fmt.Sprintf("at %dms for 5ms kill %s\n", 300+10*i, node)
	}
	require.Contains(t, linesOf(crowded), "db and s1 lost power 2 times in all at 150ms, and last restarted at 240ms")
}

// A misdirected read excuses a standby that the writer turns away. A writer that has lost WAL does not.
func TestOnlyAMisreadExcusesARefusedStandby(t *testing.T) {
	_, _, m := measurePlan(t, "scenario streaming/register\nconfig standby.sync=off standby.promote=off\nseed 1\n"+
		"at 100ms snapshot db-m\nat 250ms restore db-m\nat 1s quiet\n")
	i := slices.IndexFunc(m.Verdicts, func(v checkers.Verdict) bool { return v.Check == "exits" })
	require.Equal(t, checkers.Broken, m.Verdicts[i].Result)
	require.Contains(t, m.Verdicts[i].What, "the writer does not have the log of this copy")
}
