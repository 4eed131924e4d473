package integration_test

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	localdesign "tornpage/experiments/design/local"
	"tornpage/experiments/scenario"
)

// localDirs are the parts of the engine that scenarios on storage local run, and
// quorumDirs are what storage quorum and the baselines add.
var (
	localDirs  = []string{"heap", "btree", "buffer", "pager", "txn", "vacuum", "table", "compute", "local"}
	quorumDirs = []string{"quorum", "objects", "cluster", "replica", "feedback", "standby", "volume"}
)

// markCall finds the names of marks in Go text: in a call, or in a variable that
// a call is given.
var markCall = regexp.MustCompile(`\bMark\("([^"]+)"\)|\bmark :?= "([^"]+)"`)

// engineMarks are the marks in the source text of the engine's parts, without tests.
func engineMarks(t *testing.T, dirs []string) map[string]bool {
	marks := map[string]bool{}
	for _, dir := range dirs {
		err := filepath.WalkDir(filepath.Join("../../../engine", dir), func(path string, d fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case d.IsDir() && strings.HasSuffix(d.Name(), "test"): // helpers of tests
				return fs.SkipDir
			case d.IsDir() || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go"):
				return nil
			}
			text, err := os.ReadFile(path)
			for _, m := range markCall.FindAllStringSubmatch(string(text), -1) {
				marks[m[1]+m[2]] = true
			}
			return err
		})
		require.NoError(t, err)
	}
	return marks
}

// TestEveryMarkIsListed: whoever adds a mark says which scenario must reach it,
// or why none does.
func TestEveryMarkIsListed(t *testing.T) {
	local := mustOf(t, func(name string) bool { return strings.HasPrefix(name, "local/") })
	inLocalCode := engineMarks(t, localDirs)
	requireListed(t, inLocalCode, local, rareMarks())
	for _, m := range slices.Sorted(maps.Keys(local)) {
		require.True(t, inLocalCode[m], "mark %s is listed and not in the engine's text", m)
	}
	inCode := engineMarks(t, append(quorumDirs, localDirs...))
	requireListed(t, engineMarks(t, quorumDirs), mustOf(t, func(name string) bool { return !strings.HasPrefix(name, "remote/") }), rareQuorumMarks())
	for _, m := range slices.Concat(slices.Collect(maps.Keys(rareMarks())), slices.Collect(maps.Keys(rareQuorumMarks())), localdesign.Faults("local", scenario.Tables).Marks) {
		require.True(t, inCode[m], "mark %s is listed and not in the engine's text", m)
	}
}

// mustOf are the marks that any of some scenarios must reach.
func mustOf(t *testing.T, which func(name string) bool) map[string]bool {
	must := map[string]bool{}
	for _, sc := range experiments.Scenarios() {
		require.Len(t, slices.Compact(slices.Sorted(slices.Values(sc.Must()))), len(sc.Must()), "%s lists a mark twice", sc.Name)
		for _, m := range sc.Must() {
			must[m] = must[m] || which(sc.Name)
		}
	}
	maps.DeleteFunc(must, func(_ string, here bool) bool { return !here })
	return must
}

func requireListed(t *testing.T, inCode, must map[string]bool, rare map[string]string) {
	t.Helper()
	require.Greater(t, len(inCode), 60)
	for _, m := range slices.Sorted(maps.Keys(inCode)) {
		_, isRare := rare[m]
		require.True(t, must[m] || isRare, "mark %s is new: put it into a design's RequiredMarks, or into the rare marks with the reason", m)
		require.False(t, must[m] && isRare && m != "heap.pruned", "mark %s is in both lists", m)
	}
}

func TestTablesAskForWhatMatters(t *testing.T) {
	for _, name := range []string{"local/bank", "local/tpcb", "local/mixed"} {
		sc, err := experiments.Find(name)
		require.NoError(t, err)
		require.Subset(t, sc.Must(), []string{
			"buffer.evicted-dirty", "checkpoint.done", "btree.split", "btree.page-deleted", "heap.pruned-on-read",
			"vacuum.reclaimed", "vacuum.index-done", "wal.segment-recycled", "recovery.redone",
		}, name)
		require.NotContains(t, sc.Must(), "heap.pruned", "the thin table's")
		require.NotContains(t, sc.Space.Names.Marks, "heap.pruned")
	}
}
