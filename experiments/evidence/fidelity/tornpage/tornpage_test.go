package tornpage

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/compare"
	"tornpage/internal/testtier"
)

func loadOf(t require.TestingT, name string) *load {
	i := slices.IndexFunc(loads, func(l load) bool { return l.name == name })
	require.GreaterOrEqual(t, i, 0)
	return &loads[i]
}

// TestOutcomes reaches each outcome that the engine can have by one tear.
func TestOutcomes(t *testing.T) {
	const first, last, edge, hole = mask(0x00FF), mask(0xFF00), mask(0x8000), mask(0x0002)
	for _, c := range []struct {
		want      trialOutcome
		load      string
		checksums bool
		images    bool
		target    int
		block     int
		old       mask
		detail    string
	}{
		{repaired, "hot", false, true, heapTarget, 10, last, ""},
		{silent, "hot", false, false, heapTarget, 10, last, "in no chain"},
		{noDamage, "hot", false, false, heapTarget, 10, first, ""},
		{refusedToStart, "hot", true, false, heapTarget, 10, last, "does not open"},
		{atRead, "lost_after_checkpoint", true, true, heapTarget, 10, first, "checksum"},
		{newPage, "insert", true, false, keyTarget, 8, last, ""},
		{latent, "nonhot", false, false, keyTarget, 7, edge, "t_pkey"},
		{notTorn, "hot", true, false, heapTarget, 10, hole, ""},
		{hintOnly, "hint", false, true, heapTarget, 10, last, ""},
		{repaired, "hint", true, true, heapTarget, 10, last, ""},
		{atRead, "hint", true, false, heapTarget, 10, last, "checksum"},
	} {
		t.Run(c.load+" "+string(c.want), func(t *testing.T) {
			t.Parallel()
			d, err := crash(setting{loadOf(t, c.load), c.checksums, c.images}, 1)
			require.NoError(t, err)
			got, err := d.try(trial{Target: targets[c.target], Block: c.block, Old: uint16(c.old), Option: noOption})
			require.NoError(t, err)
			require.Equal(t, c.want, got.Outcome, "%s", got.Detail)
			require.Contains(t, got.Detail, c.detail)
			require.Equal(t, c.want != notTorn, got.Differs > 0)
		})
	}
}

// TestTornRowsAreTheServers: the wrong rows of pages that the server's trials
// tore in the same way are as many: trials 10, 52 to 59, 94, 142 to 150 and 208.
func TestTornRowsAreTheServers(t *testing.T) {
	made := map[string]*crashed{}
	for _, c := range []struct {
		load   string
		block  int
		old    mask
		missed int // ids that are not read
		twice  int
		extra  int // ids that should not be there
	}{
		{"hot", 30, 0xFF00, 0, 11, 0},
		{"hot_prune", 46, 0xFF00, 4, 4, 0},
		{"hot_prune", 46, 0x00FF, 4, 4, 0},
		{"hot_prune", 36, 0xFF00, 3, 3, 0},
		{"hot_prune", 12, 0x00FF, 3, 3, 0},
		{"delete", 17, 0xFF00, 0, 0, 11},
		{"nonhot", 7, 0xFF00, 0, 11, 0},
		{"insert", 17, 0xFF00, 2, 1, 0},
		{"insert", 8, 0xFF00, 1, 0, 0},
		{"insert", 17, 0xC798, 14, 7, 0},
		{"insert", 22, 0xD5A1, 0, 0, 0},
	} {
		d := made[c.load]
		if d == nil {
			var err error
			d, err = crash(setting{loadOf(t, c.load), false, false}, 1)
			require.NoError(t, err)
			made[c.load] = d
		}
		v, err := d.recover(&tear{target: heapTarget, block: c.block, old: c.old})
		require.NoError(t, err)
		require.NoError(t, v.err)
		missed, twice, extra := difference(d.truth.scan, v.scan)
		require.Equal(t, []int{c.missed, c.twice, c.extra}, []int{missed, twice, extra}, "%s, block %d", c.load, c.block)
	}
}

func difference(truth, seen []pair) (missed, twice, extra int) {
	times := map[int64]int{}
	for _, p := range seen {
		times[p.id]++
	}
	for _, p := range truth {
		switch times[p.id] {
		case 0:
			missed++
		case 1:
		default:
			twice++
		}
		delete(times, p.id)
	}
	return missed, twice, len(times)
}

// TestStartOptions: a page whose checksum is ignored is used as it is; one that is
// given up is read as zeros, whether redo has a change for it or not.
func TestStartOptions(t *testing.T) {
	for load, want := range map[string]map[string]trialOutcome{
		"hot":                   {ignoreChecksum: silent, zeroDamaged: silent},
		"lost_after_checkpoint": {ignoreChecksum: silent, zeroDamaged: silent},
	} {
		d, err := crash(setting{loadOf(t, load), true, false}, 1)
		require.NoError(t, err)
		for option, outcome := range want {
			got, err := d.try(trial{Target: targets[heapTarget], Block: 10, Old: 0xFF00, Option: option})
			require.NoError(t, err)
			require.Equal(t, outcome, got.Outcome, "%s %s: %s", load, option, got.Detail)
		}
	}
}

func TestJudge(t *testing.T) {
	truth := view{scan: []pair{{1, 1}}, keys: []pair{{1, 1}}}
	right, broken := truth, errors.New("broken")
	for want, f := range map[trialOutcome]facts{
		notTorn:        {seen: right, images: true},
		refusedToStart: {differs: true, seen: view{err: broken, refused: true}},
		atRead:         {seen: view{err: broken}},
		silent:         {differs: true, images: true, seen: view{scan: truth.scan, keys: []pair{{1, 2}}, findings: []string{"x"}}},
		latent:         {differs: true, seen: view{scan: truth.scan, keys: truth.keys, findings: []string{"x"}}},
		repaired:       {differs: true, images: true, created: true, seen: right},
		hintOnly:       {differs: true, hint: true, created: true, seen: right},
		newPage:        {differs: true, created: true, seen: right},
		noDamage:       {differs: true, seen: right},
	} {
		require.Equal(t, want, judge(f, truth))
	}
}

// TestFisher holds the test against tables worked out by hand, and against its
// symmetries.
func TestFisher(t *testing.T) {
	require.InDelta(t, 34.0/70, fisher(3, 4, 1, 4), 1e-12) // the lady tasting tea: 2 (1 + 16) of 70
	require.InDelta(t, 2.0/70, fisher(4, 4, 0, 4), 1e-12)
	require.InDelta(t, 1, fisher(3, 3, 20, 20), 0)
	require.InDelta(t, 1.0/1771, fisher(3, 3, 0, 20), 1e-12)
	rapid.Check(t, func(t *rapid.T) {
		n, m := rapid.IntRange(1, 30).Draw(t, "n"), rapid.IntRange(1, 30).Draw(t, "m")
		a, b := rapid.IntRange(0, n).Draw(t, "a"), rapid.IntRange(0, m).Draw(t, "b")
		p := fisher(a, n, b, m)
		require.True(t, p > 0 && p <= 1)
		require.Equal(t, p, fisher(b, m, a, n))
		require.Equal(t, p, fisher(n-a, n, m-b, m))
		require.Equal(t, 1.0, fisher(a, n, a, n))
	})
}

// TestGoals: what the goals make of counts that agree, that chance explains, and
// that nothing does.
func TestGoals(t *testing.T) {
	c := cell{"hot", false, false, "t", newFirst, noOption}
	goals := func(there, here counts) (met []bool) {
		for _, g := range report(true, tally{c: there}, tally{c: here}, nil).Goals[:4] {
			met = append(met, g.Met)
		}
		return met
	}
	require.Equal(t, []bool{true, true, true, true}, goals(counts{silent: 3}, counts{silent: 20}))
	require.Equal(t, []bool{true, true, true, true}, goals(counts{silent: 3}, counts{silent: 18, noDamage: 2}))
	require.Equal(t, []bool{false, false, true, false}, goals(counts{silent: 3}, counts{atRead: 20}), "as harmful, but not silent")
	require.Equal(t, []bool{false, false, false, false}, goals(counts{silent: 3}, counts{noDamage: 20}))
	require.Equal(t, []bool{false, true, true, true}, goals(counts{noDamage: 2, silent: 1}, counts{noDamage: 20}), "an outcome that never came")
	for _, g := range report(true, tally{}, tally{}, nil).Goals {
		require.False(t, g.Met, "nothing was compared")
	}
}

// TestMeasured: the server's file is understood to its last trial, and adds up
// to what its README says.
func TestMeasured(t *testing.T) {
	all, sums := 0, counts{}
	for c, n := range measuredTrials() {
		require.NotNil(t, loadOf(t, c.load))
		require.Contains(t, targets, c.target)
		require.Contains(t, tears, c.tear)
		all += n.sum()
		if !c.checksums && !c.images && c.load != "hint" && c.load != "lost_after_checkpoint" {
			for o, k := range n {
				sums[o] += k
			}
		}
	}
	require.Equal(t, len(measured.Read(measured.TornPage)), all)
	require.Equal(t, "57: 18 no_damage, 6 no_damage_page_created_after_checkpoint, 2 latent_damage_results_right_amcheck_fails, 31 silent_wrong_result", sums.String())
	require.Len(t, cells(measuredTrials(), measuredTrials()), len(measuredTrials()))
}

// TestShort: a short run has a trial in every cell of the server's file, does the
// same damage, and every cell has the outcomes that the server had.
func TestShort(t *testing.T) {
	testtier.FullOnly(t)
	planned, done := 0, 0
	r, err := Experiment().Run(context.Background(), compare.Job{Short: true, Seed: 1,
		Planned: func(n int) { planned = n }, Done: func(string) { done++ }})
	require.NoError(t, err)
	require.Equal(t, 28, planned)
	require.Equal(t, planned, done)
	cells := r.Tables[1]
	require.Len(t, cells.Rows, len(measuredTrials()))
	for _, row := range cells.Rows {
		require.Contains(t, []string{"yes", "consistent"}, row[9], "%q", row)
	}
	require.Len(t, r.Goals, 5)
	for _, g := range r.Goals[:4] { // the fifth has none to spare: see the notes
		require.True(t, g.Met, "%s: %s", g.Text, g.Reached)
	}
	again := 0
	for _, p := range r.Points {
		if p.What == tornBytesOf {
			again++
			require.InDelta(t, p.There, p.Here, nearly, "%s, %s: not the server's pages", p.Group, p.Case)
		}
	}
	require.Equal(t, 2*(57+9), again, "the server's trials without full-page writes")
	for _, row := range r.Tables[2].Rows {
		require.Equal(t, string(atRead), row[5], "%q", row)
		require.Contains(t, row[6], "leads to no tuple", "%q: a header of which zeros are a part", row)
	}
	require.NotEmpty(t, r.Points)
	require.Len(t, r.Charts, 3)
	for _, n := range r.Notes {
		require.NotContains(t, n, "%!")
	}
}

// TestSameSeedSameReport, with and without a journal.
func TestSameSeedSameReport(t *testing.T) {
	const only = "insert, checksums off, full-page writes off"
	once := func(seed uint64, j *resume.Journal) *compare.Report {
		r, err := Experiment().Run(context.Background(), compare.Job{Short: true, Seed: seed, Only: []string{only}, Journal: j})
		require.NoError(t, err)
		return r
	}
	j, err := resume.Open(filepath.Join(t.TempDir(), "j"), "x")
	require.NoError(t, err)
	defer func() { require.NoError(t, j.Close()) }()
	first := once(1, j)
	require.NotEmpty(t, first.Points)
	for _, p := range first.Points {
		require.Equal(t, "insert", p.Group)
		require.True(t, strings.HasPrefix(p.Case, "checksums off, full-page writes off"))
	}
	require.Equal(t, first, once(1, nil))
	require.Equal(t, first, once(2, j), "kept")
	drawn := func(seed uint64) []trial {
		trials, err := trialsOf(context.Background(), setting{loadOf(t, "insert"), false, false}, seed, true)
		require.NoError(t, err)
		return slices.DeleteFunc(trials, func(t trial) bool { return t.Of != 0 })
	}
	require.NotEqual(t, drawn(1), drawn(2), "other pages and sectors")
}

func TestCancelled(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_, err := Experiment().Run(ctx, compare.Job{Short: true})
	require.ErrorIs(t, err, context.Canceled)
}
