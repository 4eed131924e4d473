package playground

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/experiments"
	"tornpage/experiments/demo/playground/internal/inspect"
	"tornpage/experiments/demo/playground/internal/simulate"
	"tornpage/experiments/demo/recording"
	"tornpage/experiments/design/lake"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/replay/moment"
	"tornpage/faults"
)

// inspectedRun is a run with the history of its pages.
type inspectedRun struct {
	*recording.Recording
	scenario experiments.Scenario
	replay   *moment.Replay
	pages    *pagehistory.History
}

func inspectPlan(t testing.TB, text string) inspectedRun {
	plan, err := faults.Parse("plan", text)
	require.NoError(t, err)
	sc, err := experiments.Find(plan.Scenario)
	require.NoError(t, err)
	r, err := recording.Record(sc, plan)
	require.NoError(t, err)

	pages := &pagehistory.History{}
	rerun, err := sc.Harness().Trace(plan, run.Options{Pages: pages})
	require.NoError(t, err)
	require.Equal(t, r.Result.Hash, rerun.Hash, "following pages changes nothing")
	replay, err := moment.Record(t.Context(), sc.Harness(), r.Result.Plan)
	require.NoError(t, err)
	return inspectedRun{r, sc, replay, pages}
}

func (r inspectedRun) steps(machine string, id page.ID) []inspect.Step {
	return inspect.Inspect(r.pages, inspect.Selection{Machine: machine, Page: recording.PageKey(id)}).Steps
}

// replayedSectors returns what "tornpage replay --until EVENT --page" prints for a machine.
func (r inspectedRun) replayedSectors(t *testing.T, machine string, id page.ID, event uint64) (sectors string) {
	m := r.replay.At(event)
	written, _ := m.Written(id)
	require.NoError(t, m.Disks(func(disks moment.Disks) {
		disks.EachPage(id, func(p *page.Page, file string) {
			if strings.HasPrefix(file, machine+"/") {
				sectors = moment.Sectors(id, written, p)
			}
		})
	}))
	return sectors
}

// requireReplayedSectors checks that a sector which "replay --page" marks comes from another write than in the writer's last version.
func (r inspectedRun) requireReplayedSectors(t *testing.T, machine string, id page.ID, step inspect.Step) {
	var latest []int
	for _, s := range r.steps(machine, id) {
		if s.Event <= step.Event && strings.Contains(s.Text, "and logs") && !r.pages.Records(id)[s.Page.Pool.Writes[0]-1].IsLost(step.Event) {
			latest = s.Page.Pool.Writes
		}
	}
	for i, letter := range r.replayedSectors(t, machine, id, step.Event) {
		if letter == 'x' && latest != nil && step.Page.File.Writes != nil {
			require.NotEqual(t, latest[i], step.Page.File.Writes[i], "sector %d: %s", i, step.Text)
		}
	}
}

// tearingRun tries seeds until the plan's power cut tears a page.
func tearingRun(t testing.TB, scenario string) inspectedRun {
	for seed := 1; seed <= 30; seed++ {
		r := inspectPlan(t, fmt.Sprintf("%s%s\nseed %d\nat 100ms for 60ms power-off db-m\n", header, scenario, seed))
		if slices.ContainsFunc(r.pages.Tears, func(tear *pagehistory.Tear) bool { return tear.IsPage && tear.At < r.WorkloadEnd }) {
			return r
		}
	}
	require.FailNow(t, "no seed tears a page")
	return inspectedRun{}
}

func TestTornPagesAreFollowedToTheirRepair(t *testing.T) {
	for _, scenario := range []string{"local/register", "doublewrite/register", "streaming/register", "local/bank ops=30"} {
		t.Run(scenario, func(t *testing.T) {
			r := tearingRun(t, scenario+" think=10ms")
			for _, tear := range r.pages.Tears {
				if !tear.IsPage || tear.At >= r.WorkloadEnd {
					continue
				}
				steps := r.steps(tear.Machine, tear.Page)
				torn := slices.IndexFunc(steps, func(s inspect.Step) bool { return strings.Contains(s.Text, "tears the page") })
				repaired := slices.IndexFunc(steps, func(s inspect.Step) bool { return strings.Contains(s.Text, "is repaired") })
				require.Less(t, torn, repaired, "%+v", tear)
				require.Equal(t, "torn", steps[torn].Page.File.State)
				require.NotContains(t, steps[torn-1].Text, "does not tear")

				require.NotContains(t, steps[repaired].Page.File.Sectors, "bad")
				require.Equal(t, "✓ checksum holds", steps[repaired].Page.File.Check)
				if !tear.Page.Rel.HasParts() { // each of its parts has a checksum of its own
					require.Contains(t, steps[torn].Page.File.Check, "✗")
					r.requireReplayedSectors(t, tear.Machine, tear.Page, steps[torn])
					r.requireReplayedSectors(t, tear.Machine, tear.Page, steps[repaired])
				}
			}

			for _, c := range r.pages.Copies {
				for _, s := range r.steps(c.Machine, c.ID) {
					require.NotEmpty(t, s.Text)
					assert.NotContains(t, s.Text, "damage", "%v at event %d", c.ID, s.Event)
					assert.NotContains(t, s.Text, "disk fault", "%v at event %d", c.ID, s.Event)
					require.NotContains(t, s.Page.Pool.Sectors, "bad", "%v at event %d: %s", c.ID, s.Event, s.Text)
					if file := s.Page.File; file != nil && file.State != "torn" {
						require.NotContains(t, file.Sectors, "bad", "%v at event %d: %s", c.ID, s.Event, s.Text)
						require.NotContains(t, file.Check, "✗", "%v at event %d: %s", c.ID, s.Event, s.Text)
					}
				}
			}
		})
	}
}

func TestSameBytesHaveTheSameWrites(t *testing.T) {
	r := inspectPlan(t, header+"local/register think=10ms\nconfig fpw=off checksums=off\nseed 3\nat 200ms for 60ms power-off db-m\n")
	compared := 0
	for _, c := range r.pages.Copies {
		for _, s := range r.steps(c.Machine, c.ID) {
			if pool, file := s.Page.Pool, s.Page.File; strings.Contains(s.Text, "redo skips") && file.State == "torn" && pool.LSN == file.LSN {
				require.Equal(t, file.Writes, pool.Writes)
				require.Equal(t, file.Sectors, pool.Sectors)
				require.Equal(t, "no checksum", file.Check)
				compared++
			}
		}
	}
	require.Positive(t, compared)
}

func TestDoubleWriteBufferHasTheCopyThatRepairs(t *testing.T) {
	r := tearingRun(t, "doublewrite/register think=10ms")
	tear := r.pages.Tears[slices.IndexFunc(r.pages.Tears, func(tear *pagehistory.Tear) bool { return tear.IsPage })]
	steps := r.steps(tear.Machine, tear.Page)

	torn := steps[slices.IndexFunc(steps, func(s inspect.Step) bool { return strings.Contains(s.Text, "tears the page") })]
	require.Equal(t, "✓ checksum holds", torn.Page.Buffer.Check)
	restored := steps[slices.IndexFunc(steps, func(s inspect.Step) bool { return strings.Contains(s.Text, "copy from the double-write buffer") })]
	require.Equal(t, "✓ checksum holds", restored.Page.File.Check)
}

func TestTablesAreNamedAndRowsDecoded(t *testing.T) {
	r := inspectPlan(t, header+"local/bank ops=20\nseed 1\n")
	var names []string
	for _, entry := range inspect.Inspect(r.pages, inspect.Selection{Machine: "db-m"}).Pages {
		names = append(names, entry.Name)
	}
	require.Subset(t, names, []string{"page 0 of table accounts", "page 0 of index accounts_pkey", "page 0 of table catalog"})

	steps := r.steps("db-m", page.ID{Rel: firstPage.Rel + 1})
	require.True(t, slices.ContainsFunc(steps, func(s inspect.Step) bool {
		return slices.ContainsFunc(s.Page.Pool.Rows, regexp.MustCompile(`^id \d+ = \d+, \d+, .* \(txn \d+\)$`).MatchString)
	}))
}

// A server that cannot start reads the same damaged page hundreds of times.
func TestRepeatedStepsAreFolded(t *testing.T) {
	plan := header + "local/register think=10ms\nconfig fpw=off\nseed 3\nat 200ms for 60ms power-off db-m\n"
	for i := range 50 { // the run itself would give up after a few starts
		plan += fmt.Sprintf("at %dms boot db\n", 300+10*i)
	}
	r := inspectPlan(t, plan)
	id := r.pages.Tears[slices.IndexFunc(r.pages.Tears, func(tear *pagehistory.Tear) bool { return tear.Fate == pagehistory.NotRepaired })].Page
	require.Greater(t, len(r.pages.Copy("db-m", id).Events), 1000)

	steps := r.steps("db-m", id)
	require.Less(t, len(steps), 100)
	require.True(t, slices.ContainsFunc(steps, func(s inspect.Step) bool { return regexp.MustCompile(`steps happen \d{3} times`).MatchString(s.Text) }))
}

func TestStorySaysThatTheFinalPowerCutUndidATear(t *testing.T) {
	plan, err := os.ReadFile("../../../docs/incidents/torn-by-kill.plan")
	require.NoError(t, err)
	r := inspectPlan(t, string(plan))
	r.Tell(r.scenario, false)

	line := r.Story[len(r.Story)-1]
	require.Contains(t, line.Text, "The final power cut happened to undo the tear")
	steps := inspect.Inspect(r.pages, inspect.Selection{Machine: "db-m", Page: line.Page}).Steps
	require.True(t, slices.ContainsFunc(steps, func(s inspect.Step) bool { return s.At == line.At && strings.Contains(s.Text, "undoes the torn write") }))
}

func TestNoWriteStaysUnsyncedAfterPowerCut(t *testing.T) {
	r := inspectPlan(t, header+"local/register think=10ms\nseed 3\nat 200ms for 60ms power-off db-m\n")
	var labels []string
	for _, entry := range inspect.Inspect(r.pages, inspect.Selection{Machine: "db-m"}).Pages {
		states := slices.DeleteFunc(entry.States, func(s inspect.State) bool { return s.At > r.Faults[0].From })
		if len(states) > 0 {
			labels = append(labels, states[len(states)-1].Label)
		}
	}
	require.Subset(t, labels, []string{"torn", "write lost", "write survived"})
	require.NotContains(t, labels, "not synced")
}

const lostSyncPlan = header + `local/register clients=1 keys=4 writes=100 think=20ms
seed 2
at 50ms disk db-m/wal lost-sync
at 200ms for 10ms power-off db-m
at 300ms quiet
`

// The WAL survives a kill, but not a power cut after ignored fsyncs.
func TestRecordsThatACrashLosesAreMarked(t *testing.T) {
	for crash, fate := range map[string]string{"power-off db-m": "lost", "kill db": ""} {
		r := inspectPlan(t, strings.Replace(lostSyncPlan, "power-off db-m", crash, 1))
		steps := r.steps("db-m", firstPage)
		stop := slices.IndexFunc(steps, func(s inspect.Step) bool { return strings.Contains(s.Text, "loses its buffer pool") })

		isCheckpoint := func(r inspect.PageRecord) bool { return r.LSN == "" }
		before, after := slices.DeleteFunc(steps[stop-1].Page.Records, isCheckpoint), slices.DeleteFunc(steps[stop].Page.Records, isCheckpoint)
		require.Empty(t, before[len(before)-1].Redo, crash)
		require.Equal(t, fate, after[len(after)-1].Redo, crash)
	}
}

func TestUnprotectedPageStaysTorn(t *testing.T) {
	sc, err := experiments.Find("demo/torn-page")
	require.NoError(t, err)
	plan, err := sc.Set(sc.Plan(2), "fpw", "off")
	require.NoError(t, err)
	r := inspectPlan(t, faults.Print(plan))

	var text strings.Builder
	steps := r.steps("db-m", *r.Result.Verdicts[slices.IndexFunc(r.Result.Verdicts, namesPage)].Evidence.Page)
	for _, s := range steps {
		text.WriteString(s.Text)
	}
	require.Regexp(t, "tears the page.*reads the torn page.*redo skips", text.String())
	require.NotContains(t, text.String(), "repaired")
	require.Equal(t, "torn", steps[len(steps)-1].Page.File.State)
}

func namesPage(v checkers.Verdict) bool { return v.Evidence.Page != nil }

var firstPage = page.ID{Rel: 16384}

func TestLakeChainEqualsItsGauge(t *testing.T) {
	r := inspectPlan(t, header+"lake/register think=10ms\nseed 1\n")
	longest := 0
	for _, s := range slices.Concat(r.steps("ps1-m", firstPage), r.steps("ps2-m", firstPage)) {
		if s.At < r.WorkloadEnd && strings.Contains(s.Text, "chain grows") {
			require.Contains(t, r.Gauge("", lake.ChainGauge), recording.Sample{At: s.At, Value: int64(s.Chain.Deltas)})
			longest = max(longest, s.Chain.Deltas)
		}
	}
	require.Greater(t, longest, 3)
}

func TestStorageNodeTurnsDeltasIntoImages(t *testing.T) {
	r := inspectPlan(t, header+"quorum/register think=10ms\nseed 1\nat 100ms for 60ms power-off s1-m\n")
	steps := r.steps("s1-m", firstPage)
	require.Empty(t, steps[0].Chain.Image)
	require.Positive(t, steps[0].Chain.Deltas)

	// After its crash, the node ends with every record that the writer logged above the image.
	last, records := steps[len(steps)-1].Chain, r.pages.Records(firstPage)
	require.Equal(t, records[len(records)-1-last.Deltas].End.String(), last.Image)
}

func TestEveryServerCanBeInspected(t *testing.T) {
	for _, d := range experiments.Designs() {
		r := inspectPlan(t, header+d.Name+"/register ops=40\nseed 1\nat 100ms for 60ms power-off db-m\n")
		for _, c := range r.pages.Copies {
			require.NotEmpty(t, r.steps(c.Machine, c.ID), d.Name)
		}
		storing := inspect.Inspect(r.pages, inspect.Selection{Machine: "nobody"}).Storing
		assert.Equal(t, slices.Contains([]string{"remote", "mirrored", "ndb"}, d.Name), storing == nil, d.Name)
	}
}

// BenchmarkSelection measures the first selection in a default plan, which includes the rerun.
func BenchmarkSelection(b *testing.B) {
	selection := &inspect.Selection{Machine: "s1-m", Page: "16384/0"}
	for i := 0; b.Loop(); i++ {
		plan := fmt.Appendf(nil, "%squorum/register think=10ms\nseed %d\n", header, i%2)
		require.NotEmpty(b, simulate.Run(simulate.Request{Input: plan, Inspect: selection}).Inspection.Steps)
	}
}
