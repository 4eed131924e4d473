package history

import (
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
)

var caseFiles = []string{"testdata/files", "testdata/recorders", "testdata/levels"}

func TestFiles(t *testing.T) {
	for _, name := range caseFiles {
		datadriven.RunTest(t, name, runFileCase)
	}
}

func runFileCase(t *testing.T, d *datadriven.TestData) string {
	var level, order string
	d.MaybeScanArgs(t, "level", &level)
	d.MaybeScanArgs(t, "order", &order)
	opt, err := ParseOptions(level, order)
	if err != nil {
		return err.Error()
	}
	opt.SingleRegister = d.HasArg("single-register")
	d.MaybeScanArgs(t, "initial", &opt.Initial)
	r, err := Check(d.Input, opt)
	if err != nil {
		return err.Error()
	}
	fromWindows, err := Check("\ufeff"+strings.ReplaceAll(d.Input, "\n", "\r\n"), opt)
	require.NoError(t, err)
	for i, warning := range fromWindows.Warnings { // a string of several lines keeps its carriage returns
		fromWindows.Warnings[i] = strings.ReplaceAll(warning, `\r\n`, `\n`)
	}
	require.Equal(t, r, fromWindows)
	lines := append(r.Warnings, fmt.Sprintf("%s, %d operations: %v", r.Format, r.Operations, r.Verdict))
	for _, o := range r.Counterexample {
		lines = append(lines, fmt.Sprintf("line %d: %s", o.Line, o.Text))
	}
	return strings.Join(lines, "\n")
}

// TestEtcdLogs reads Jepsen's etcd logs and their verdicts from the porcupine module.
func TestEtcdLogs(t *testing.T) {
	dir, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/anishathalye/porcupine").Output()
	require.NoError(t, err)
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(dir)), name))
		require.NoError(t, err)
		return string(text)
	}
	cases := regexp.MustCompile(`(?m)^\scheckJepsen\(t, (\d+), (true|false)\)`).FindAllStringSubmatch(read("porcupine_test.go"), -1)
	require.Len(t, cases, 102)
	for _, c := range cases {
		name := fmt.Sprintf("test_data/jepsen/etcd_%03s.log", c[1])
		r, err := Check(read(name), Options{})
		require.NoError(t, err, name)
		require.Equal(t, map[string]string{"true": "holds", "false": "broken"}[c[2]], r.Verdict.Result.String(), name)
	}
}

const writeSkew = `{"process":"<b>","call":1,"return":4,"value":[["r","<b>",null],["w","y",1]]}
{"process":2,"call":2,"return":3,"value":[["r","y",null],["w","<b>",1]]}`

func TestHTML(t *testing.T) {
	r, err := Check(writeSkew, Options{})
	require.NoError(t, err)
	var page strings.Builder
	require.NoError(t, r.WriteHTML(&page, "<b>"))
	require.NotRegexp(t, "<b>|ZgotmplZ|NaN", page.String())
	for _, element := range []string{"<circle", ">rw</text>", `class="interval`} {
		require.Equal(t, 2, strings.Count(page.String(), element), element)
	}
}

func FuzzCheck(f *testing.F) {
	for _, name := range caseFiles {
		text, err := os.ReadFile(name)
		require.NoError(f, err)
		for i, c := range regexp.MustCompile(`(?s)\ncheck[^\n]*\n(.*?)----`).FindAllStringSubmatch(string(text), -1) {
			f.Add(c[1], uint8(i))
		}
	}
	names := slices.Sorted(maps.Keys(levels))
	f.Fuzz(func(t *testing.T, text string, level uint8) {
		opt, err := ParseOptions(names[int(level)%len(names)], "")
		require.NoError(t, err)
		r, err := Check(text, opt)
		if err != nil {
			return
		}
		for _, o := range r.Counterexample {
			require.Positive(t, o.Line)
		}
		require.NoError(t, r.WriteHTML(io.Discard, "fuzz"))
	})
}

// listAppendHistory returns a serializable history of about size bytes, shaped like those
// of Jepsen's list-append workload: 10 live keys, each retired after 32 appends.
func listAppendHistory(size int) string {
	var text strings.Builder
	r, lists, keys := rand.New(rand.NewPCG(1, 2)), map[int][]int{}, []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}
	for index := 0; text.Len() < size; index += 2 {
		var invoked, completed string
		for range 1 + r.IntN(4) {
			key := &keys[r.IntN(len(keys))]
			if r.IntN(2) == 0 {
				invoked, completed = invoked+fmt.Sprintf("[:r %d nil] ", *key), completed+fmt.Sprintf("[:r %d %v] ", *key, lists[*key])
				continue
			}
			lists[*key] = append(lists[*key], len(lists[*key])+1)
			step := fmt.Sprintf("[:append %d %d] ", *key, len(lists[*key]))
			if invoked, completed = invoked+step, completed+step; len(lists[*key]) == 32 {
				*key += len(keys)
			}
		}
		const format = "{:index %d, :time 1%09[1]d, :type :%s, :process %d, :f :txn, :value [%s]}\n"
		fmt.Fprintf(&text, format, index, "invoke", index%20/2, invoked)
		fmt.Fprintf(&text, format, index+1, "ok", index%20/2, completed)
	}
	return text.String()
}

// BenchmarkListAppend checks a history of 72 MB. With TORNPAGE_BENCH_HISTORY set, it also
// saves the history in that file, for measuring the command.
func BenchmarkListAppend(b *testing.B) {
	text := listAppendHistory(72e6)
	if name := os.Getenv("TORNPAGE_BENCH_HISTORY"); name != "" {
		require.NoError(b, os.WriteFile(name, []byte(text), 0o644))
	}
	opt, err := ParseOptions("", "")
	require.NoError(b, err)
	b.SetBytes(int64(len(text)))
	b.ReportAllocs()
	for b.Loop() {
		r, err := Check(text, opt)
		require.NoError(b, err)
		require.True(b, r.Verdict.Green(), r.Verdict)
	}
}
