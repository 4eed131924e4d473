package whatif

import (
	"encoding/csv"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/experiments/study/report/render"
	"tornpage/internal/testtier"
)

func init() { testtier.Rapid(50) }

func analyzeFile(t testing.TB, path string) *Result {
	r, err := Analyze(t.Context(), Options{Paths: []string{path}, Thresholds: []int{0, 4}})
	require.NoError(t, err)
	return r
}

func findPrediction(t testing.TB, r *Result, setting string) Prediction {
	i := slices.IndexFunc(r.Predictions, func(p Prediction) bool { return p.Setting == setting })
	require.GreaterOrEqual(t, i, 0, "no prediction for %s", setting)
	return r.Predictions[i]
}

// TestTwinRuns compares with real servers. testdata/twins.sh made the captures:
//
//	pg14-rows     rows 300 wal_compression=on wal_log_hints=on
//	pg15-indexes  indexes 200 wal_compression=lz4 wal_level=logical
//	pg18-bulk     bulk 100
//
// TORNPAGE_TWINS names a directory with more.
func TestTwinRuns(t *testing.T) {
	files, _ := filepath.Glob("testdata/*.csv")
	require.NotEmpty(t, files)
	more, _ := filepath.Glob(filepath.Join(os.Getenv("TORNPAGE_TWINS"), "*.csv"))
	for _, file := range append(files, more...) {
		name := strings.TrimSuffix(file, ".csv")
		t.Run(filepath.Base(name), func(t *testing.T) {
			content, err := os.ReadFile(file)
			require.NoError(t, err)
			runs, err := csv.NewReader(strings.NewReader(string(content))).ReadAll()
			require.NoError(t, err)
			segments, blocks, plain := analyzeFile(t, name+".tar.gz"), analyzeFile(t, name+".txt.gz"), analyzeFile(t, name+".plain.txt.gz")
			require.Equal(t, strings.Join(runs[0][1:], " "), fmt.Sprint(segments.Records, segments.WALBytes, segments.FPIBytes))
			require.Equal(t, plain.Types, segments.Types)
			require.Equal(t, blocks.Relations, segments.Relations)
			require.Equal(t, blocks.Activity.SizeTriggeredCheckpoints, segments.Activity.SizeTriggeredCheckpoints)
			require.InDelta(t, blocks.Activity.SpanSeconds, segments.Activity.SpanSeconds, 1)
			for _, run := range runs[1:] {
				truth, err := strconv.ParseFloat(run[2], 64)
				require.NoError(t, err)
				estimate := findPrediction(t, segments, run[0])
				t.Logf("%s: real %.0f, from segments %d (%d to %d), from text %d", run[0], truth, estimate.WALBytes, estimate.Low, estimate.High, findPrediction(t, blocks, run[0]).WALBytes)
				tolerance := 0.03
				if segments.Activity.SizeTriggeredCheckpoints > 0 {
					tolerance = 0.25
				}
				assert.InEpsilon(t, truth, estimate.WALBytes, tolerance, run[0])
				for _, r := range []*Result{segments, blocks, plain} {
					p := findPrediction(t, r, run[0]) // twin runs themselves vary by up to 1%
					assert.True(t, float64(p.Low) <= truth*1.01 && truth*0.99 <= float64(p.High), "%s: %v is outside %+v", r.Format, truth, p)
				}
			}
		})
	}
}

// dump builds pg_waldump output: "A" to "Z" log an image of that page, "a" to "z" a
// delta, "<" is a redo point and ">" the record that completes its checkpoint.
func dump(script string) string {
	var b strings.Builder
	lsn, prev, redo := 0x1000, 0, 0
	for _, c := range script {
		rmgr, length, total, desc := "Heap", 54, 54, fmt.Sprintf("DELETE off 1, blkref #0: rel 1663/5/1 blk %d", c|0x20)
		switch {
		case c == '<':
			redo = lsn
			continue
		case c == '>':
			rmgr, desc = "XLOG", fmt.Sprintf("CHECKPOINT_ONLINE redo 0/%X; fpw true", redo)
		case c < 'a':
			length, total, desc = 59, 8059, desc+" FPW"
		}
		fmt.Fprintf(&b, "rmgr: %s len (rec/tot): %d/%d, tx: 1, lsn: 0/%X, prev 0/%X, desc: %s\n", rmgr, length, total, lsn, prev, desc)
		lsn, prev = lsn+total, lsn
	}
	return b.String()
}

func analyzeText(t testing.TB, text string) (*Result, error) {
	return Analyze(t.Context(), Options{Paths: []string{"-"}, Stdin: strings.NewReader(text), Thresholds: []int{0, 2}})
}

func TestCheckpointsThatOverlapTheWorkload(t *testing.T) {
	for script, avoided := range map[string]int64{
		"<>ABC<>ABD":      2,
		"<AB>C<AB>D<AC>":  2, // images between a redo point and its record
		"<AB>C<ABC":       3, // the last checkpoint has not completed
		"abCD<AC>E":       2, // the input starts between two checkpoints
		"<>AB<>CD<>AB<>A": 1,
	} {
		r, err := analyzeText(t, dump(script))
		require.NoError(t, err)
		require.Equal(t, avoided*8005, r.WALBytes-r.WALBytesCheckpointX2, script)
		require.Equal(t, 54*r.Records, r.WALBytesFPWOff, script)
	}
}

func TestChainsMatchAReplay(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		script := rapid.StringMatching(`a[abcAB]{0,300}`).Draw(rt, "script")
		r, err := analyzeText(t, dump(script))
		require.NoError(rt, err)
		for _, got := range r.Chains {
			deltas, sum, images := map[rune]int{}, 0, 0
			var reads []int
			for _, c := range script {
				page := c | 0x20
				if c != page && !got.FPWOff {
					deltas[page] = 0
					continue
				}
				deltas[page]++
				if reads, sum = append(reads, deltas[page]), sum+deltas[page]; deltas[page] == got.Threshold {
					deltas[page], images = 0, images+1
				}
			}
			slices.Sort(reads)
			require.Equal(rt, Chains{got.FPWOff, got.Threshold, float64(sum) / float64(len(reads)), reads[(99*len(reads)-1)/100],
				int64(slices.Max(reads)), int64(images), int64(images) * 8192}, got)
		}
	})
}

func TestReportEscapesInput(t *testing.T) {
	r, err := analyzeText(t, strings.ReplaceAll(dump("Aa"), "Heap", "<script>"))
	require.NoError(t, err)
	var html strings.Builder
	require.NoError(t, render.Write(&html, r.Page("tornpage whatif", 10)))
	require.Contains(t, html.String(), "&lt;script&gt;")
	require.NotContains(t, html.String(), "<script>")
}

func FuzzText(f *testing.F) {
	f.Add(dump("<Ab>a<A"))
	f.Add("rmgr: Heap2 len (rec/tot): 59/159, tx: 0, lsn: 0/8, prev 0/0, desc: PRUNE nredirected 6 ndead 4\n" +
		"\tblkref #0: rel 1/5/2 fork main blk 1 (FPW); hole: offset: 180, length: 92, compression saved: 8000, method: lz4\n")
	f.Fuzz(func(t *testing.T, text string) {
		r, err := analyzeText(t, text)
		if err != nil {
			return
		}
		var sum Volume
		for _, s := range r.Relations {
			sum.add(s.Volume)
		}
		require.Equal(t, r.Volume, sum)
	})
}

// BenchmarkSegments reads the directory TORNPAGE_WAL with whatif and with the pg_waldump in PATH.
func BenchmarkSegments(b *testing.B) {
	dir := os.Getenv("TORNPAGE_WAL")
	if dir == "" {
		b.Skip("set TORNPAGE_WAL to a directory of WAL segments")
	}
	r := analyzeFile(b, dir)
	b.Run("whatif", func(b *testing.B) {
		b.SetBytes(r.WALBytes)
		b.ReportAllocs()
		for b.Loop() {
			analyzeFile(b, dir)
		}
	})
	b.Run("pg_waldump", func(b *testing.B) {
		b.SetBytes(r.WALBytes)
		for b.Loop() {
			require.NoError(b, exec.Command("pg_waldump", "--stats", "-p", dir, "-s", r.FirstLSN, "-e", r.LastLSN).Run())
		}
	})
}
