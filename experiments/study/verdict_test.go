package study

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestVerdicts(t *testing.T) {
	repaired := []Trial{{Outcome: Repaired}}
	for _, c := range []struct {
		settings       string
		trials         []Trial
		measured       Outcome
		text, evidence string
	}{
		{"", repaired, Intact, "safe in 2 crashes", "of which 1 tore pages"},
		{"", nil, Repaired, "not tested", "--crashes 20"},
		{"", repaired, Refused, "unsafe: refuses to start", "1 of 2 crashes"},
		{"", []Trial{{Outcome: Refused}}, Corrupt, "unsafe: loses data", "1 of 2 crashes silently"},
		{"", []Trial{{Outcome: Refused, TornByKill: true}}, Intact, "unsafe: refuses to start", "by a kill"},
		{"", []Trial{{Outcome: RuleBroken}}, Intact, "unsafe: refuses to start", "broke a storage rule"},
		{"", []Trial{{Outcome: Repaired, UnprotectedWrites: new(9)}}, Intact, "not tested", "9 page writes had no image"},
		{"", []Trial{{Outcome: Repaired, UnprotectedWrites: new(9), UnprotectedTears: enoughTears}}, Intact, "safe in 2 crashes", "tore pages"},
		{"", []Trial{{Outcome: Repaired, UnprotectedWrites: new(9), Damage: &Trial{Outcome: Corrupt}}}, Intact, "unsafe: loses data", "had no image"},
		{"", []Trial{{Outcome: Repaired}, {Outcome: Unfinished}}, Intact, "not tested", "did not finish"},
		{"fpw=off", repaired, Intact, "unsafe: refuses to start", "nothing repairs"},
		{"fpw=off checksums=off", repaired, Intact, "unsafe: loses data", "nothing repairs"},
		{"fpw=off disk.sector=8KiB kill.torn-writes=off", []Trial{{Outcome: Intact}}, Intact, "not tested", "no crash trial tore"},
		{"synchronous_commit=off", repaired, Intact, "unsafe: loses data", "before their flush"},
	} {
		r := resultWithFigures(t, "design=local "+c.settings, nil)
		a := r.Arms[0]
		a.trials, a.Points[0].Outcome = c.trials, c.measured
		r.summarize()
		assert.Equal(t, c.text, a.Verdict.Text, c)
		assert.Contains(t, a.Verdict.Evidence, c.evidence, c)
	}
}

func TestVerdictNamesLackingGuarantees(t *testing.T) {
	r := resultWithFigures(t, "design=cache", nil, Vary("cache.mode", "safe", "pgpool"))
	r.summarize()
	assert.Equal(t, "safe in 2 crashes", r.Arms[0].Verdict.Text)
	assert.Equal(t, "safe in 2 crashes; allows stale reads", r.Arms[1].Verdict.Text)
	assert.Equal(t, []string{"linearizable"}, r.Arms[1].Verdict.Lacks)

	r = resultWithFigures(t, "design=ndb", nil)
	r.summarize()
	assert.Contains(t, r.Arms[0].Verdict.Text, "allows lost commits")

	for _, design := range []string{"local", "quorum", "lake", "remote", "doublewrite"} {
		r = resultWithFigures(t, "design="+design, nil)
		r.summarize()
		assert.Empty(t, r.Arms[0].Verdict.Lacks, design)
	}
}

func TestStudyWithoutEvidenceIsInconclusive(t *testing.T) {
	r := summarizeRuns(t, Vary("fill", "80", "90"), []float64{1000, 1000}, []float64{1000, 1000})
	points := r.Arms[1].Points
	points[0].Unfired = []string{"at 1s kill db"}
	r.summarize()
	assert.Empty(t, r.Gaps, "the fault took effect in the other seed")

	points[1].Unfired = points[0].Unfired
	r.Arms[0].trials = []Trial{{Seed: 7, Outcome: Unfinished}}
	r.summarize()
	require.Len(t, r.Gaps, 2)
	assert.Contains(t, r.answer(), "inconclusive: fill=80: a run with seed 7 did not finish")
	assert.Contains(t, r.Gaps[1].Reason, `fill=90: the fault "at 1s kill db" took no effect`)
}

func TestOnlyComparedDesignsHaveErrors(t *testing.T) {
	for designs, want := range map[string]string{"quorum mirrored": "", "local quorum mirrored": "Validation of local"} {
		r := resultWithFigures(t, "", map[string][]float64{Checkpoints: {5, 5, 5}}, Vary("design", strings.Fields(designs)...))
		r.summarize()

		var html strings.Builder
		require.NoError(t, r.WriteHTML(&html, ""))
		for _, output := range []string{html.String(), strings.Join(r.Summary, " "), briefText(r)} {
			assert.Contains(t, output, "Never compared with a real server: quorum and mirrored.")
			assert.Contains(t, output, want)
			assert.Equal(t, want != "", strings.Contains(output, "was off by") || strings.Contains(output, "Errors in all tests"))
		}
	}
}

// Crash trials hide no write quorum from a recovery, so they cannot show this loss.
func TestQuorumsThatDoNotOverlapAreUnsafe(t *testing.T) {
	r := resultWithFigures(t, "design=quorum", nil, Vary("quorum.scheme", "4/6", "3/6", "3/6+read4"))
	r.summarize()
	assert.Equal(t, []Safety{Safe, LosesData, Safe}, []Safety{r.Arms[0].Verdict.Result, r.Arms[1].Verdict.Result, r.Arms[2].Verdict.Result})
}

func TestLakeQuorumWithoutMajorityIsUnsafe(t *testing.T) {
	r := resultWithFigures(t, "design=lake", nil, Vary("lake.quorum", "3/5", "2/4"))
	r.summarize()
	assert.Equal(t, []Safety{Safe, LosesData}, []Safety{r.Arms[0].Verdict.Result, r.Arms[1].Verdict.Result})
}

func TestEveryOutputHasTheVerdicts(t *testing.T) {
	figures := map[string][]float64{WALBytes: {2000, 800, 400}, Recovery: {100, 200, 300}}
	r := resultWithFigures(t, "design=local", figures, Vary("fill", "80", "90", "100"))
	r.Arms[1].trials = nil
	r.Arms[2].Points[0].Trial = Trial{Outcome: Corrupt, Plan: "the plan"}
	r.summarize()
	require.Equal(t, "the plan", r.Arms[2].Verdict.Plan)

	var html, csv, svg strings.Builder
	require.NoError(t, r.WriteHTML(&html, ""))
	require.NoError(t, r.WriteCSV(&csv))
	require.NoError(t, r.WriteSVG(&svg))
	encoded, err := json.Marshal(r)
	require.NoError(t, err)

	for _, output := range []string{html.String(), csv.String(), svg.String(), string(encoded), fmt.Sprint(r.Brief(0, 80).Table)} {
		assert.Regexp(t, `(?s)safe in 2 crashes.*not tested.*unsafe: loses data`, output)
	}
	assert.Contains(t, html.String(), svg.String())
	assert.Contains(t, r.answer(), "leaving out 1 unsafe arm")
}

func TestFigureFromFewerSeedsSaysSo(t *testing.T) {
	r := summarizeRuns(t, Vary("fill", "80", "90"), []float64{1000, 1000, 1000}, []float64{1000, 1000, 1000})
	for seed := range 3 {
		r.Arms[0].Points[seed].Metrics[Recovery] = 100
		r.Arms[1].Points[seed].Metrics[Recovery] = 118
	}
	delete(r.Arms[1].Points[2].Metrics, Recovery)
	r.summarize()

	assert.Contains(t, r.answer(), "raises recovery by 18% in 2 of 3 seeds")
	assert.Equal(t, "118 +18%\n2 of 3 seeds", briefCell(r, r.Arms[1], costMetrics[4]))
}

func TestFrontierOfTheChart(t *testing.T) {
	figures := map[string][]float64{WALBytes: {2000, 800, 900, 400}, Recovery: {100, 200, 300, 50}, Throughput: {1000, 1000, 3000, 1000}}
	r := resultWithFigures(t, "design=local", figures, Vary("fill", "70", "80", "90", "100"))
	r.Arms[3].trials[0].Outcome = Refused // it would beat all others
	r.summarize()

	for axes, want := range map[string][]int{"WAL,recovery": {1, 0}, "wal_bytes_per_txn,Throughput": {1, 2}} {
		r.study.Axes = strings.Split(axes, ",")
		chart, err := r.tradeOffChart()
		require.NoError(t, err)
		assert.Equal(t, want, chart.Frontier(), axes)
	}

	r.study.Axes = []string{"WAL", "network"}
	_, err := r.tradeOffChart()
	assert.ErrorContains(t, err, `no figures for the axis "network"; available: throughput, WAL, recovery`)
}
