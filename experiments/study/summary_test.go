package study

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/plan"
	"tornpage/experiments/study/stats"
	"tornpage/experiments/study/validated"
	"tornpage/faults"
)

// prepare returns the result of a study before any run, for a test to fill in.
func (s Study) prepare() (*Result, error) {
	d, err := s.describe(plan.Choices{})
	if err != nil {
		return nil, err
	}
	return d.newResult(false), nil
}

func TestOnlyWrongDataIsCorrupt(t *testing.T) {
	for _, c := range []struct {
		scenario string
		broken   []string
		want     Outcome
	}{
		{"mine/tpcb", []string{"pages"}, RuleBroken},
		{"mine/tpcb", []string{"my-rule"}, RuleBroken},
		{"mine/tpcb", []string{"pages", "progress"}, Refused},
		{"mine/tpcb", []string{"pages", "progress", "ledger"}, Corrupt},
		{"local/mine", []string{"my-invariant"}, Corrupt},
		{"local/mine", []string{"synced"}, RuleBroken},
	} {
		r := &run.Result{Plan: faults.Plan{Scenario: c.scenario}, Evidence: run.NoEvidence{}}
		for _, check := range c.broken {
			r.Verdicts = append(r.Verdicts, checkers.Verdict{Check: check, Result: checkers.Broken})
		}
		require.Equal(t, c.want, newTrial(r).Outcome, c)
	}
}

func TestTrialCountsTornPagesAsRunDoes(t *testing.T) {
	for _, design := range []string{"local", "mirrored", "lake"} {
		tears := 0
		for seed := range uint64(4) {
			m, err := experiments.Trace(faults.Plan{Scenario: design + "/register", Seed: seed}, run.Options{})
			require.NoError(t, err)
			trial := newTrial(m.Result)
			require.EqualValues(t, m.Torn, trial.TornPages, design)
			tears += trial.Tears
		}
		require.Positive(t, tears, design)
	}
}

func TestSummaryOfNoisyArms(t *testing.T) {
	r, err := Study{Settings: Settings("design=local workload=tpcb checkpoint.time=500ms window=cycles"), Factors: []Factor{Vary("fpw", "on", "off")}}.prepare()
	require.NoError(t, err)
	for i, a := range r.Arms {
		for seed, p99 := range []float64{1, 2, 9} {
			a.Points = append(a.Points, &Point{Trial: Trial{Seed: uint64(seed)}, Waits: map[string]float64{[]string{"IO:WALSync", "CPU"}[i]: 16},
				Resources: []Resource{{Name: []string{"WAL flushes", "CPU"}[i], Utilization: 0.95}}, WholeCycles: i == 1,
				Metrics: map[string]float64{Throughput: 1000 + float64(seed), WALBytes: []float64{8000, 400}[i], CommitP99: p99, Checkpoints: float64(i)}})
		}
		a.trials = []Trial{{Outcome: Intact}, {Outcome: []Outcome{Repaired, Refused}[i]}}
	}
	r.summarize()
	require.Equal(t, []string{
		"Compared with fpw=on, fpw=off lowers WAL by 95% (from 8,000 to 400 bytes/txn) and makes no detectable difference to throughput.",
		"Bottleneck: with fpw=on, WAL flushes (95% utilized); with fpw=off, CPU (95% utilized).",
		"With fpw=off, 1 of 5 crashes left the database unable to start or read.",
		"With fpw=on, all data was correct after 5 crashes, of which 1 tore pages.",
		"The window does not cover whole checkpoint cycles with fpw=on, so WAL volume and recovery time differ from their long-run averages. " +
			"No checkpoint began in time; set window.limit=0 to wait longer, or add --estimate.",
		"More seeds are needed for commit p99, where an interval is wider than its value; try --seeds 10.",
	}, slices.DeleteFunc(r.Summary, func(s string) bool {
		return strings.HasPrefix(s, "Validation: ") || strings.HasPrefix(s, "Errors in all")
	}))
}

// summarizeRuns summarizes a study of local/tpcb whose runs measured the given throughputs, by arm and seed.
func summarizeRuns(t *testing.T, f Factor, throughputs ...[]float64) *Result {
	r, err := Study{Settings: Settings("design=local workload=tpcb duration=1s"), Factors: []Factor{f}}.prepare()
	require.NoError(t, err)
	for i, a := range r.Arms {
		for seed, v := range throughputs[i] {
			metrics := map[string]float64{Throughput: v, WALBytes: 500 + 1e7/(v+1), ImageBytes: 1e7 / (v + 1)}
			a.Points = append(a.Points, &Point{Trial: Trial{Seed: uint64(seed)}, Metrics: metrics})
		}
		a.trials = []Trial{{Outcome: Intact}}
	}
	r.study.Crashes = 1
	r.summarize()
	return r
}

func TestHeadlineUsesTheTablesFigures(t *testing.T) {
	// The ratio of the medians is +4.0%, and the median of the paired changes only +3.0%.
	r := summarizeRuns(t, Vary("fill", "80", "90"), []float64{990, 1000, 1020}, []float64{1019, 1040, 1050.6})
	require.Contains(t, r.Summary[0], "raises throughput by 4% (from 1,000 to 1,040 txn/s)")
	require.Contains(t, r.Tables()[0].Rows[1][1], "\n+4% ")
	require.Equal(t, "1,040 +4%", r.Brief(0, 80).Table.Rows[1][1])

	r = summarizeRuns(t, Vary("fill", "80", "90"), []float64{0}, []float64{7000})
	require.Contains(t, r.Summary[0], "raises throughput from 0 to 7,000 txn/s")

	r = summarizeRuns(t, Vary("fill", "80", "90"), []float64{1000, 1000, 1000}, []float64{1000, 1200, 1400})
	require.Contains(t, r.Summary[0], "needs more seeds to confirm a change of +20% in throughput")
}

func TestHeadlineNamesAPeak(t *testing.T) {
	r := summarizeRuns(t, Vary("clients", "1", "8", "256"), []float64{2000}, []float64{8000}, []float64{4000})
	require.Equal(t, "Throughput peaks at clients=8 with 8,000 txn/s, and is 50% lower at clients=256.", r.Summary[0])
	require.NotContains(t, r.Summary[1], "WAL", "the slower arm only spreads the same images over fewer transactions")

	r = summarizeRuns(t, Vary("clients", "1", "8", "256"), []float64{2000}, []float64{8000}, []float64{7990})
	require.NotContains(t, r.Summary[0], "peaks")
}

func TestTrialsThatTearNothingAreNotTested(t *testing.T) {
	r := summarizeRuns(t, Vary("disk.sector", "8192"), []float64{1000})
	require.Equal(t, "not tested", r.Arms[0].Verdict.Text)
	require.Contains(t, r.Summary, "All data was correct after 2 crashes, but no crash trial tore a page.")
	require.Contains(t, r.riskTable().Rows[0], "not tested")
}

func TestIntervalNeverSeemsToIncludeZero(t *testing.T) {
	change := &stats.Estimate{Median: 3, Low: 0.05, High: 6.1, N: 3}
	require.Equal(t, "+3% [+0.05,+6.1]", formatDifference(Summary{Change: change}, ""))
}

func TestValidationComesFromTheComparisons(t *testing.T) {
	r := summarizeRuns(t, Vary("disk.layout", "separate", "shared"), []float64{200}, []float64{100})
	similar := func(throughput, err float64, change func(*validated.Comparison)) validated.Comparison {
		c := validated.Comparison{Server: "PostgreSQL", Design: "local", Workload: "tpcb", Compression: "off", Layout: "shared",
			Case: fmt.Sprint(throughput), Clients: 8, Bottleneck: "WAL flushes", Throughput: throughput, ThroughputError: err}
		change(&c)
		return c
	}

	sentence := func(all []validated.Comparison) string {
		text, _ := r.validation(all)
		return text
	}

	all := []validated.Comparison{
		similar(60, -0.118, func(c *validated.Comparison) { c.Blind, c.P99Error = true, 3.08 }),
		similar(120, 0.03, func(c *validated.Comparison) { c.Bottleneck = "disk" }),
		similar(100, 0.9, func(c *validated.Comparison) { c.Bottleneck, c.P99Error = "CPU", -0.2 }),
		similar(100, 0.8, func(c *validated.Comparison) { c.Clients = 1 }),
		similar(100, 0.7, func(c *validated.Comparison) { c.Workload = "sysbench" }),
		similar(100, 0.9, func(c *validated.Comparison) { c.Standby = true }),
		similar(5000, 0.9, func(*validated.Comparison) {}),
	}
	require.Equal(t, "Validation: throughput was off by -12% to +3% from PostgreSQL's in the 2 nearest setups (1 of them in a blind test).", sentence(all))
	require.Equal(t, "Validation: throughput was off by +80% from PostgreSQL's in the nearest setup (not a blind test). "+
		"This study differs in clients.", sentence(all[2:6]))
	require.Equal(t, "Errors in all tests: throughput -12% to +90%, p99 -20% to +308%.", r.extremeErrors(all))

	paced := similar(300, 0, func(c *validated.Comparison) { c.Scale, c.WALError = 16, -0.08 })
	require.Equal(t, sentence(all), sentence(append(all, paced)))
	r.plan.Scale, r.Arms[0].Scale, r.Arms[1].Scale = 4, 4, 4
	require.Equal(t, "Validation: WAL was off by -8% from PostgreSQL's in the nearest scaled-down setup (not a blind test); "+
		"throughput was off by +3% from PostgreSQL's in the nearest setup (not a blind test). This study differs in scale.",
		sentence([]validated.Comparison{all[1], paced}))
}

func TestOneSeedShowsNoSmallDifference(t *testing.T) {
	r := summarizeRuns(t, Vary("fill", "80", "90", "100"), []float64{1000}, []float64{1060}, []float64{1150})
	require.False(t, r.Arms[1].differs(r.Arms[0], Throughput))
	require.True(t, r.Arms[2].differs(r.Arms[0], Throughput))
	require.Contains(t, r.Tables()[0].Rows[1][1], "\n~+6%")
}

func TestAnswerNamesTheLargestCost(t *testing.T) {
	r := summarizeRuns(t, Vary("fill", "80", "90"), []float64{1000}, []float64{1000})
	for i, a := range r.Arms {
		for key, values := range map[string][2]float64{NetworkBytes: {900, 100}, DiskBytes: {900, 200}, Recovery: {100, 180}} {
			a.Points[0].Metrics[key] = values[i]
		}
	}
	r.summarize()
	require.Contains(t, r.Summary[0], "raises recovery by 80%")
}

func TestEffectThatDependsOnAChoiceIsARange(t *testing.T) {
	fill := Vary("fill", "80", "90")
	r := summarizeRuns(t, fill, []float64{1000}, []float64{1550})
	choice := func(input string, other *Result) *batch {
		return &batch{Alternative: alternatives.Alternative{Role: alternatives.Choice, Input: input}, arms: other.Arms}
	}
	r.alternatives = []*batch{
		choice("the age", summarizeRuns(t, fill, []float64{1000}, []float64{1450})),
		choice("the memory", summarizeRuns(t, fill, []float64{500}, []float64{510})),
	}
	r.summarize()
	require.Contains(t, r.Summary[0], "changes throughput by +2% to +55% and changes WAL by -34% to -2%, depending on the memory.")
	require.Contains(t, r.Summary, "fill=80 runs 500 to 1,000 txn/s and writes 10,500 to 20,500 bytes of WAL per transaction, depending on the memory.")

	// No other view shows one end of the range as the result.
	require.Contains(t, fmt.Sprint(r.Tables()), "+2% to +55%")
	require.Contains(t, fmt.Sprint(r.Brief(25, 80).Table), "+2% to +55%")
	require.Contains(t, fmt.Sprint(r.overview().Changes), "+2% to +55%")
	require.InDelta(t, 1020, r.plottedFigure(r.Arms[1], Throughput).Low, 0.1)
	require.Contains(t, r.leaders(), "is fastest (+2% to +55%)")
}

func TestWALThatIsNotPostgreSQLsIsWithheld(t *testing.T) {
	r := summarizeRuns(t, Vary("fill", "80", "90"), []float64{1000}, []float64{1000})
	r.Arms[1].Points[0].WALDiffers = []string{"table t needs TOAST"}
	r.summarize()
	require.Contains(t, r.Summary, "WAL volume, throughput and latency are withheld, because table t needs TOAST.")

	var csv strings.Builder
	require.NoError(t, r.WriteCSV(&csv))
	require.Contains(t, csv.String(), WALBytes)
	require.NotContains(t, fmt.Sprint(csv.String(), r.Tables(), r.Brief(25, 80)), "10490")
	require.NotContains(t, fmt.Sprint(r.Tables(), r.Brief(25, 80)), "10,500")
}

func TestBriefHasEveryArmAndFewWords(t *testing.T) {
	for _, arms := range []int{1, 2, 6, 12, 40} {
		var labels []string
		var throughputs [][]float64
		for i := range arms {
			labels, throughputs = append(labels, fmt.Sprint(50+i)), append(throughputs, []float64{float64(1000 + 300*i)})
		}
		r := summarizeRuns(t, Vary("fill", labels...), throughputs...)
		r.VoidedBy = []string{"fsync = off"}
		r.summarize()

		b := r.Brief(71, 80)
		notes := strings.Join(b.Notes, "\n")
		require.Len(t, b.Table.Rows, arms)
		require.LessOrEqual(t, len(strings.Fields(notes)), 71)
		require.Contains(t, b.Notes[0], "fsync = off lets a power cut corrupt this server")
		require.Contains(t, notes, "\nServer")
	}
}
