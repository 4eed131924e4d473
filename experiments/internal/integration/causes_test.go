package integration_test

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/rerun"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/shrink"
	"tornpage/experiments/harness/story"
	"tornpage/faults"
	"tornpage/internal/reseed"
	"tornpage/internal/testtier"
)

var (
	causeSeed  = flag.Uint64("causes.seed", 1, "the seed of the plans of TestCausesOfGeneratedPlans")
	causePlans = flag.Int("causes.plans", 24, "their number")
)

// measureWithCauses runs a plan and finds the causes of its statements. It also returns how many reruns that took.
func measureWithCauses(t *testing.T, text string) (experiments.Scenario, *run.Traced, *rerun.Reruns, int) {
	plan, err := faults.Parse(t.Name(), "tornpage plan 1\n"+text+"\n")
	require.NoError(t, err)
	sc, err := experiments.Find(plan.Scenario)
	require.NoError(t, err)
	m, err := sc.Trace(plan, run.Options{})
	require.NoError(t, err, text)

	reruns := 0
	found := rerun.Attribute(t.Context(), sc.Harness(), m, 1, func() { reruns++ })
	return sc, m, found, reruns
}

func TestCauses(t *testing.T) { runCauseFile(t, "testdata/causes") }

func TestCausesOfOverlappingFaults(t *testing.T) {
	testtier.FullOnly(t)
	runCauseFile(t, "testdata/causes_overlap")
}

func runCauseFile(t *testing.T, file string) {
	runPlanCases(t, file, func(t *testing.T, d *datadriven.TestData, plan string) (string, bool) {
		_, m, _, reruns := measureWithCauses(t, plan)
		output := fmt.Sprintf("%s\nreruns: %d", strings.Join(m.Statements().Lines(), "\n"), reruns)
		return output, hasDeclaredEffect(t, d, m, output)
	})
}

// outages has, for each design, sets of actions that stall commits only together.
var outages = map[string][]string{
	"local":       {"kill db", "disk db-m/wal stall", "pause db"},
	"doublewrite": {"power-off db-m", "disk db-m/wal stall"},
	"lazy":        {"kill db", "pause db"},
	"cache":       {"kill db", "disk db-m/wal stall"},
	"remote":      {"kill db", "power-off db-m"},
	"mirrored":    {"kill db", "pause db"},
	"streaming":   {"cut db <-> db2", "kill db2", "disk db2-m/wal stall"},
	"quorum":      {"kill s1,kill s2,pause s3", "zone b down,kill s1"},
	"restore":     {"kill s4,kill s5,kill s6", "pause db"},
	"failover":    {"kill s1,kill s2,kill s3"},
	"lake":        {"kill sk1,kill sk2", "pause sk2,power-off sk3-m"},
	"ndb":         {"kill d1,kill d2"},
}

// All but the first of these shift the schedule of everything that follows.
var harmlessActions = []string{"clock db-m skew=1ms", "link db -> c1 delay=1ms", "link c2 -> db delay=500us", "nic db-m slow=2x"}

// variations are the workloads and settings of generated plans. A gp3 disk has rare slow calls,
// and without full-page writes a power failure makes the run fail.
var variations = []struct{ workload, config string }{
	{"register", ""}, {"bank", ""}, {"register", "disk.profile=gp3"}, {"register", ""}, {"register", "fpw=off"},
}

// TestCausesOfGeneratedPlans requires that the longest stall has exactly the steps of its outage as causes, and that nothing is blamed
// on a harmless step. The faults of an outage begin together, or one after the other so that they only overlap. Every sixth plan
// is a rare failure instead.
func TestCausesOfGeneratedPlans(t *testing.T) {
	testtier.FullOnly(t)
	r, designs := rand.New(rand.NewPCG(*causeSeed, 0)), slices.Sorted(maps.Keys(outages))

	exact, overlapping, rare := 0, 0, 0
	for n := range *causePlans {
		if n%6 == 5 {
			if rare++; blamesNoStepForRareFailure(t, r) {
				exact++
			}
			continue
		}

		// Every other plan has an outage that takes several faults.
		design, variation := designs[r.IntN(len(designs))], variations[r.IntN(len(variations))]
		for n%2 == 0 && !strings.Contains(outages[design][0], ",") {
			design = designs[r.IntN(len(designs))]
		}
		outage := strings.Split(outages[design][r.IntN(len(outages[design]))], ",")
		if variation.config == "fpw=off" && n%2 == 0 {
			variation.config = ""
		} else if variation.config == "fpw=off" {
			design, variation.workload, outage = "local", "bank", []string{"power-off db-m"}
		}
		if _, err := experiments.Find(design + "/" + variation.workload); err != nil {
			variation.workload = "register"
		}

		text := fmt.Sprintf("scenario %s/%s\nseed %d", design, variation.workload, 1+r.IntN(1_000_000))
		if variation.config != "" {
			text += "\nconfig " + variation.config
		}
		if slices.Contains([]string{"quorum", "failover", "restore"}, design) {
			text += "\nconfig quorum.spares=0 quorum.rebuild=0s" // spares would replace the first nodes before the last one fails
		}
		at, length, stagger := 600+r.IntN(400), 400+r.IntN(600), r.IntN(3)*(50+r.IntN(70))
		for i, action := range outage {
			lead := stagger * (len(outage) - 1 - i)
			text += fmt.Sprintf("\nat %dms for %dms %s", at-lead, length+2*lead, action)
		}
		if stagger > 0 && len(outage) > 1 {
			overlapping++
		}
		for _, i := range r.Perm(len(harmlessActions))[:2] {
			text += fmt.Sprintf("\nat %dms for %dms %s", 100+r.IntN(1500), 100+r.IntN(700), harmlessActions[i])
		}

		sc, m, found, _ := measureWithCauses(t, text)
		all := m.Statements()
		stall, _ := all.Find(narrative.Stall)
		blamesHarmless := func(s narrative.Statement) bool {
			return slices.ContainsFunc(s.Causes, func(cause string) bool { return !slices.Contains(outage, cause) })
		}
		isComplete := !slices.ContainsFunc(outage, func(action string) bool {
			sentence, _, _ := strings.Cut(stall.Text, "\n")
			_, causes, _ := strings.Cut(sentence, ", because of ")
			return !strings.Contains(causes, strconv.Quote(action)) || strings.Contains(causes, "suffice")
		})
		if isComplete && !slices.ContainsFunc(all, blamesHarmless) {
			exact++
		} else {
			t.Logf("%s\n%s", text, strings.Join(all.Lines(), "\n"))
		}
		if !m.Green() {
			requireAgreement(t, sc, m, found)
		}
	}

	t.Logf("%d of %d plans are exact; %d have overlapping faults, and %d are rare failures", exact, *causePlans, overlapping, rare)
	require.GreaterOrEqual(t, exact*100, *causePlans*97)
}

// blamesNoStepForRareFailure finds a seed whose final power cut tears a page after a harmless step, and checks its report.
func blamesNoStepForRareFailure(t *testing.T, r *rand.Rand) bool {
	sc, err := experiments.Find("local/register")
	require.NoError(t, err)
	text := fmt.Sprintf("tornpage plan 1\nscenario local/register ops=%d\nconfig fpw=off checksums=off\nseed %d\nat %dms for %dms %s\n",
		85+r.IntN(30), 1+r.IntN(1_000_000), 10+r.IntN(100), 10+r.IntN(50), harmlessActions[1+r.IntN(len(harmlessActions)-1)])
	plan, err := faults.Parse(t.Name(), text)
	require.NoError(t, err)

	for range 2000 {
		plan.Seed++
		report, err := story.Tell(sc.Harness(), plan, story.More{})
		if errors.Is(err, story.ErrGreen) {
			continue
		}
		require.NoError(t, err)

		// If too few seeds fail for the reruns to decide, the report has no cause, and says so.
		isUndecided := report.Cause == "" && slices.Contains(report.Undecided, "fpw=off")
		isExact := isUndecided || report.Cause == "a torn page; the setting fpw=off"
		if !isExact {
			t.Logf("%s%s", faults.Print(plan), strings.Join(report.Text(story.Brief), "\n"))
		}
		return isExact
	}
	require.Fail(t, "no seed fails", text)
	return false
}

// requireAgreement requires that the servers' exits and the failure's report have the same causes.
func requireAgreement(t *testing.T, sc experiments.Scenario, m *run.Traced, found *rerun.Reruns) {
	reruns, err := shrink.Needed(sc.Harness(), m.Plan, nil, true, shrink.Options{Reruns: found})
	require.NoError(t, err)
	require.NotEmpty(t, reruns)

	events, _ := m.Statements().Find(narrative.ServerEvents)
	for _, c := range reruns {
		if c.Step > 0 {
			action := m.Plan.Steps[c.Step-1].Action.String()
			require.Equal(t, c.Decisive() || c.Averts, slices.Contains(events.Causes, action), "%s\n%s\n%s", action, faults.Print(m.Plan), events.Text)
		}
	}
}

// Without the power-off, the final power cut tears a page. That is a later failure, and does not excuse the power-off.
func TestReportNamesTheCrashThatStatementsBlame(t *testing.T) {
	testtier.FullOnly(t)
	const plan = "scenario local/bank\nconfig fpw=off\nseed 3\nat 200ms for 300ms link db -> c1 delay=1ms"
	const powerOff = "\nat 600ms for 500ms power-off db-m"
	seeded := reseed.Plan(t, plan, func(plan string) bool {
		crashed := traceText(t, plan+powerOff)
		isDamagedEarly := len(crashed.Refusals) > 0 && (crashed.FinalEvent == 0 || crashed.Refusals[0].Event < int64(crashed.FinalEvent))
		return isDamagedEarly && !traceText(t, plan).Green()
	})

	sc, m, found, _ := measureWithCauses(t, seeded+powerOff)
	events, _ := m.Statements().Find(narrative.ServerEvents)
	require.Equal(t, []string{"power-off db-m"}, events.Causes)
	requireAgreement(t, sc, m, found)

	report, err := story.Tell(sc.Harness(), m.Plan, story.More{Reruns: found})
	require.NoError(t, err)
	require.Contains(t, report.Cause, `"power-off db-m"`)
	require.NotContains(t, report.Cause, "final power cut")
}

// Highlights keep to their room, and name the essential sentences that it excludes.
func TestHighlightsOfManyOutages(t *testing.T) {
	testtier.FullOnly(t)
	text := "scenario local/register\nseed 1"
	for i := range 4 {
		text += fmt.Sprintf("\nat %dms for 100ms kill db", 100+400*i)
	}
	_, m, _, _ := measureWithCauses(t, text)

	skipsNone := func(narrative.Statement) bool { return false }
	for room := 1; room < 12; room++ {
		require.LessOrEqual(t, len(m.Findings().Highlights(room, skipsNone)), room)
	}
	lines := m.Findings().Highlights(2, skipsNone)
	stall, _ := m.Statements().Find(narrative.Stall)
	longest, _, _ := strings.Cut(stall.Text, "\n")
	require.Regexp(t, `^Commits stalled for \S+: no write was acknowledged from \S+ to \S+, because of "kill db" at \S+$`, longest)
	require.Contains(t, lines[0], longest)
	require.Equal(t, "Add -v for the read outages and commit stalls that do not fit here", lines[1])
}

func TestChartShowsTheStory(t *testing.T) {
	testtier.FullOnly(t)
	chartOf := func(text string) *narrative.Chart {
		plan, err := faults.Parse(t.Name(), "tornpage plan 1\n"+text+"\n")
		require.NoError(t, err)
		sc, err := experiments.Find(plan.Scenario)
		require.NoError(t, err)
		m, err := sc.Trace(plan, run.Options{})
		require.NoError(t, err)
		return m.Findings().Chart()
	}

	long := chartOf("scenario local/register clients=2\nseed 1\nat 4040ms for 120ms pause db\nat 10s quiet")
	require.Equal(t, []int{int(4100 * time.Millisecond / long.Interval)}, long.Series[0].Stalls)
	require.Contains(t, long.Lines(true)[1], "!")

	stuck := chartOf("scenario local/register\nseed 1\nat 400ms disk db-m/wal eio-write")
	require.Less(t, stuck.Interval*time.Duration(len(stuck.Series[0].Counts)), time.Second)

	// Clients that pause between their attempts do not interrupt a stall.
	refused := chartOf("scenario streaming/register\nseed 1\nat 300ms disk db-m/wal lose\nat 300ms disk db2-m/wal lose")
	require.NotContains(t, refused.Series[0].Waiting[310*time.Millisecond/refused.Interval:], false)

	// The writer's reads have a row if they stall while the replica's go on, as in three seeds of four.
	var lastRows []string
	for seed := 1; seed <= 10 && !slices.Contains(lastRows, "writer reads"); seed++ {
		const steps = "at 200ms for 400ms kill s1\nat 250ms for 400ms kill s2\nat 300ms for 400ms kill s3"
		noQuorum := chartOf(fmt.Sprintf("scenario quorum/register\nseed %d\n%s", seed, steps))
		lastRows = append(lastRows, noQuorum.Series[len(noQuorum.Series)-1].Label)
	}
	require.Contains(t, lastRows, "writer reads")
}

func TestPlanWithoutHarmTakesNoRerun(t *testing.T) {
	_, _, _, reruns := measureWithCauses(t, "scenario local/register\nseed 1\nat 100ms for 200ms link db -> c1 delay=1ms")
	require.Zero(t, reruns)
}
