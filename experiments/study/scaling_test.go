package study

import (
	"flag"
	"fmt"
	"math"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/internal/plan"
)

var (
	measuresScaling = flag.Bool("scaling", false, "run TestErrorOfScaling, which takes about 40 CPU-minutes")
	scalingJournal  = flag.String("scaling.resume", "", "a file that keeps the finished runs of TestErrorOfScaling")
)

const allComparisons = "design=doublewrite design=streaming design=mirrored design=quorum design=lake fpw=off"

// scalingServers were each fixed before any of their long runs was made. The first is small-vm, whose data fits in
// its memory. The second has 1 GB of data and 768 MiB of memory. No rule of scaling was adjusted on the third.
var scalingServers = []struct{ name, settings, comparisons string }{
	{"`tpcb` on `small-vm`", "workload=tpcb keys=10000000 disk.profile=gp3 disk.mbps=81.25 pool.pages=131072 disk.cache=327680", allComparisons},
	{"`sysbench` on a SATA SSD", "workload=sysbench sysbench.mode=write-only sysbench.dist=uniform keys=4000000 " +
		"disk.profile=sata-ssd pool.pages=32768 disk.cache=65536", allComparisons},
	{"Index updates on io2", "workload=sysbench sysbench.mode=update-index sysbench.dist=uniform keys=6000000 " +
		"disk.profile=io2 pool.pages=98304 disk.cache=196608", "design=quorum design=lake fpw=off"},
}

const scalingCommon = " cores=2 clients=16 disk.layout=shared checksums=off checkpoint.bytes=2144MiB"

// scalingMetrics are the columns of the table. Only the first three must be within the tolerance.
var scalingMetrics = []Metric{throughputMetrics[0], costMetrics[0], costMetrics[2], latencyMetrics[2], costMetrics[4]}

// TestErrorOfScaling compares the ratios of default studies with those of long runs at the factor 16.
// With -rewrite it stores the table from which docs/evidence.md takes its figures.
func TestErrorOfScaling(t *testing.T) {
	if !*measuresScaling {
		t.Skip("needs -scaling")
	}
	const tolerance, mostWithheld = 0.15, 2

	options := Options{Journal: &resume.Journal{}} // the comparisons share the runs of local
	if *scalingJournal != "" {
		journal, err := resume.Open(*scalingJournal, t.Name())
		require.NoError(t, err)
		defer func() { assert.NoError(t, journal.Close()) }()
		options.Journal = journal
	}

	table, withheld := "| Server | Against `local` | Factors |", 0
	for _, m := range scalingMetrics {
		table += " Measured " + m.Name + " | Default | Error |"
	}
	table += "\n|---|---|--:|" + strings.Repeat("--:|", 3*len(scalingMetrics)) + "\n"

	for _, server := range scalingServers {
		for _, other := range strings.Fields(server.comparisons) {
			own, long := compareWithLocal(t, server.settings, other, options)
			row := fmt.Sprintf("| %s | `%s` | %.0f, %.0f |", server.name, other, own[0].Scale, own[1].Scale)

			isWithheld := false
			for i, m := range scalingMetrics {
				ratio := func(arms []*Arm) float64 { return arms[1].Metrics[m.Key].Median / arms[0].Metrics[m.Key].Median }
				got, want := ratio(own), ratio(long)
				if !(got > 0 && want > 0) || math.IsInf(got, 0) || math.IsInf(want, 0) {
					row, isWithheld = row+" - | - | withheld |", isWithheld || i < 3
					continue
				}

				row += fmt.Sprintf(" %.3g | %.3g | %+d%% |", want, got, int(math.Round(100*(got/want-1))))
				if i < 3 {
					assert.InEpsilon(t, want, got, tolerance, "%s of %s with %s", m.Name, other, server.name)
				}
			}

			if isWithheld {
				withheld++
			}
			t.Log(row)
			table += row + "\n"
		}
	}
	assert.LessOrEqual(t, withheld, mostWithheld)

	const file = "testdata/scaling.md"
	if flag.Lookup("rewrite").Value.String() == "true" {
		require.NoError(t, os.WriteFile(file, []byte(table), 0o644))
	}
	stored, err := os.ReadFile(file)
	require.NoError(t, err)
	assert.Equal(t, string(stored), table, "%s is stale; run .ci/refresh slow", file)
}

// compareWithLocal returns the two arms of a default study without its reruns, and those of a long one with one seed.
func compareWithLocal(t *testing.T, server, other string, options Options) (own, long []*Arm) {
	run := func(seeds int, choices plan.Choices, window func(arm string) string) []*Arm {
		arms := Factor{Name: ArmFactor}
		for _, arm := range []string{"design=local", other} {
			settings := arm + window(arm)
			if !strings.HasPrefix(arm, "design=") {
				settings += " design=local"
			}
			arms.Levels = append(arms.Levels, Level{Label: arm, Settings: Settings(settings)})
		}

		s := Study{Settings: Settings(server + scalingCommon), Factors: []Factor{arms}, Seeds: seeds, FirstSeed: 1, Crashes: NoCrashes, SkipAlternatives: true}
		r, err := s.run(t.Context(), options, choices)
		require.NoError(t, err)
		return r.Arms
	}

	// Left to itself, a study of that size would save time on the age of its tables and on whole cycles.
	longWindow := func(arm string) string {
		if arm == "design=quorum" { // it has no checkpoints; this makes its window five times as long
			return " window.backlog=600000 window.settle=50"
		}
		return " window.backlog=600000 window=cycles"
	}
	own, long = run(DefaultSeeds, plan.Choices{}, func(string) string { return "" }), run(1, plan.Choices{Scale: 16, Age: 1}, longWindow)

	// window.settle serves only to lengthen the window here, so its verdict on the window's parts does not count.
	if a := long[1]; a.run.Sets("window.settle") && len(a.Points[0].Unsteady) == 0 {
		clear(a.Withheld)
		a.summarizeMetrics(a)
	}
	return own, long
}
