package study

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/internal/plan"
	"tornpage/faults"
)

// TestPinned repeats studies on stored runs, so it tests everything but the simulator, and takes milliseconds.
// Each file has the plans of a study, its JSON without the points, and its text.
//
// The flag -rewrite simulates the runs that are missing. If plans have changed, first delete the study's
// file NAME.runs.gz, or it keeps the former ones too.
func TestPinned(t *testing.T) {
	t.Chdir("testdata/pinned")
	files, err := filepath.Glob("*.txt")
	require.NoError(t, err)

	for _, file := range files {
		name := strings.TrimSuffix(file, ".txt")
		t.Run(name, func(t *testing.T) {
			datadriven.RunTest(t, file, func(t *testing.T, d *datadriven.TestData) string {
				r, journal := runOnStoredRuns(t, d, name+".runs.gz")
				return listRuns(t, journal) + flattenResult(t, r) + printResult(r)
			})
		})
	}
}

func parseStudy(t *testing.T, d *datadriven.TestData) Study {
	s := Study{Seeds: 1, FirstSeed: 1, Crashes: NoCrashes, Estimate: d.HasArg("estimate")}
	d.MaybeScanArgs(t, "seeds", &s.Seeds)
	d.MaybeScanArgs(t, "crashes", &s.Crashes)

	lines := map[string]string{}
	for line := range strings.Lines(d.Input) {
		word, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		lines[word] += " " + rest
	}
	varied := strings.Fields(lines["vary"])
	s.Settings, s.Factors = Settings(lines["set"]), []Factor{Vary(varied[0], varied[1:]...)}

	var err error
	if fault := lines["fault"]; fault != "" {
		s.Faults, err = ParseFaults(strings.TrimSpace(fault))
		require.NoError(t, err)
	}
	if file := Settings(lines["file"]); file != nil {
		var observed []faults.KV
		for _, kv := range Settings(lines["observed"]) {
			observed = append(observed, faults.KV{Key: BaselinePrefix + kv.Key, Value: kv.Value})
		}
		s.Server, err = NewServer(file, observed)
		require.NoError(t, err)
		_, err = s.AddDefaults(file)
		require.NoError(t, err)
	}
	return s
}

// runOnStoredRuns returns the result of a study, and the text of its journal.
func runOnStoredRuns(t *testing.T, d *datadriven.TestData, stored string) (*Result, []byte) {
	before := readCompressed(t, stored)
	path := filepath.Join(t.TempDir(), "journal")
	require.NoError(t, os.WriteFile(path, before, 0o644))
	journal, err := resume.Open(path, "pinned")
	require.NoError(t, err)

	s, runs, choices := parseStudy(t, d), 0, plan.Choices{}
	d.MaybeScanArgs(t, "scale", &choices.Scale)
	r, err := s.run(t.Context(), Options{Workers: 1, Journal: journal, Done: func(string) { runs++ }}, choices)
	require.NoError(t, errors.Join(err, journal.Close()))
	if choices.Scale == 0 {
		require.Equal(t, s.Runs(), runs)
	}

	after, err := os.ReadFile(path)
	require.NoError(t, err)
	if !bytes.Equal(before, after) && flag.Lookup("rewrite").Value.String() == "true" {
		writeCompressed(t, stored, after)
	}
	return r, after
}

func readCompressed(t *testing.T, path string) []byte {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	require.NoError(t, err)

	r, err := gzip.NewReader(bytes.NewReader(data))
	require.NoError(t, err)
	text, err := io.ReadAll(r)
	require.NoError(t, err)
	return text
}

func writeCompressed(t *testing.T, path string, text []byte) {
	var data bytes.Buffer
	w := gzip.NewWriter(&data)
	_, err := w.Write(text)
	require.NoError(t, errors.Join(err, w.Close()))
	require.NoError(t, os.WriteFile(path, data.Bytes(), 0o644))
}

// listRuns prints the plan of each run in a journal on one line.
func listRuns(t *testing.T, journal []byte) (text string) {
	for _, line := range slices.Collect(bytes.Lines(journal))[1:] {
		var run struct{ Name string }
		require.NoError(t, json.Unmarshal(line, &run))
		text += "run: " + strings.Join(strings.Fields(strings.Replace(run.Name, "tornpage plan 1", "", 1)), " ") + "\n"
	}
	return text
}

func flattenResult(t *testing.T, r *Result) string {
	text, err := json.Marshal(r)
	require.NoError(t, err)
	return flatten("json", text)
}

// flatten prints a line for each text and each metric. Four digits are the same on all processors.
func flatten(path string, value json.RawMessage) (text string) {
	var (
		object map[string]json.RawMessage
		array  []json.RawMessage
		number float64
	)
	switch {
	case strings.HasSuffix(path, ".points"), strings.HasSuffix(path, ".plan"):
	case json.Unmarshal(value, &object) == nil && object["median"] != nil:
		var s Summary
		_ = json.Unmarshal(value, &s) // it is an object
		return fmt.Sprintf("%s: %.4g [%.4g, %.4g]\n", path, s.Median, s.Low, s.High)
	case object != nil:
		for _, key := range slices.Sorted(maps.Keys(object)) {
			text += flatten(path+"."+key, object[key])
		}
	case json.Unmarshal(value, &array) == nil:
		for i, element := range array {
			text += flatten(fmt.Sprint(path, ".", i), element)
		}
	case json.Unmarshal(value, &number) == nil:
		return fmt.Sprintf("%s: %.4g\n", path, number)
	default:
		return fmt.Sprintf("%s: %s\n", path, value)
	}
	return text
}

func printResult(r *Result) (text string) {
	b := r.Brief(71, 80)
	for _, paragraph := range slices.Concat([]string{b.Answer}, b.Notes, []string{r.Describe()}, r.Notes()) {
		text += "text: " + strings.ReplaceAll(paragraph, "\n", " ") + "\n"
	}
	for _, table := range append(r.Tables(), b.Table) {
		text += fmt.Sprintf("table: %q %q\n", table.Title, table.Header)
		for _, row := range table.Rows {
			text += fmt.Sprintf("  %q\n", row)
		}
	}
	return text
}
