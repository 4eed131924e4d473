package labs

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/labs/internal/rules"
	"tornpage/internal/testtier"
)

func openLab(t *testing.T, name string) (Course, Lab) {
	course, err := Open("")
	require.NoError(t, err)
	lab, err := Find(name)
	require.NoError(t, err)
	return course, lab
}

// writeVariant writes one of a lab's solutions into a new directory, without a module.
func writeVariant(t *testing.T, course Course, lab Lab, name string) (dir string, sources rules.Sources) {
	dir = filepath.Join(t.TempDir(), "my lab")
	variants, err := course.variants(lab)
	require.NoError(t, err)
	for _, v := range variants {
		if v.name == name {
			sources = v.sources
		}
	}
	require.NotEmpty(t, sources)
	require.NoError(t, writeFiles(dir, sources))
	return dir, sources
}

func TestHandoutsMatchCatalog(t *testing.T) {
	for _, lab := range All() {
		course, _ := openLab(t, lab.Name)
		handout, err := course.read(docsDir, lab.Name+".md")
		require.NoError(t, err)
		points := 0
		for i, part := range lab.Parts {
			points += part.Points
			require.Contains(t, handout, fmt.Sprintf("| %s | %d |", part.Name, part.Points))
			for _, limit := range part.Limits() {
				require.Contains(t, handout, limit)
			}
			require.False(t, i > 0 && lab.Parts[i-1].IsBudget() && !part.IsBudget(), "%s: budgets come last", lab.Name)
		}
		require.Equal(t, 100, points, lab.Name)
		require.Contains(t, handout, "## In the real engine")
		for level := 1; level <= HintLevels; level++ {
			hint, err := course.Hint(lab, level)
			require.NoError(t, err)
			require.NotContains(t, hint, "##")
		}
	}
}

func TestHandoutsLinkOnlyToCopies(t *testing.T) {
	for _, lab := range All() {
		course, _ := openLab(t, lab.Name)
		files := rules.Sources{}
		require.NoError(t, course.addDocs(files, lab))
		require.Contains(t, files["GUIDE.md"], "(testkit/tornpage/docs/plans.md)")
		for name, text := range files {
			require.NotContains(t, text, course.root, name)
			require.NotContains(t, text, "testdata/solutions", name)
			for _, link := range relativeLink.FindAllStringSubmatch(text, -1) {
				require.Contains(t, files, path.Join(path.Dir(name), link[2]), name)
			}
		}
		dir := t.TempDir()
		require.NoError(t, writeFiles(dir, files))
		copied, ok := CopiedHints(dir)
		require.True(t, ok)
		for _, other := range All() {
			got, _ := copied.Hint(other, HintLevels)
			require.Equal(t, other.Name == lab.Name, got != "")
		}
	}
}

func TestStartGivesNoSolutionAway(t *testing.T) {
	testtier.FullOnly(t)
	for name, hasLog := range map[string]bool{"durable-log": false, "fpw-off": true} {
		course, lab := openLab(t, name)
		dir := t.TempDir()
		require.NoError(t, course.Start(lab, dir))
		require.ErrorContains(t, course.Start(lab, dir), "not empty")
		started, err := Identify(dir)
		require.NoError(t, err)
		require.Equal(t, lab.Name, started.Name)

		sources, err := rules.ReadSources(dir)
		require.NoError(t, err)
		skeleton, err := course.sources(lab, skeletonsDir)
		require.NoError(t, err)
		require.Equal(t, skeleton, sources)
		_, err = os.Stat(filepath.Join(dir, tornpageCopy, "experiments/labs/recordlog"))
		require.Equal(t, hasLog, err == nil)
		answers := modelAnswers(t, course)
		require.NoError(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() {
				data, err := os.ReadFile(filepath.Join(dir, name))
				require.NoError(t, err)
				requireNoAnswers(t, answers, name, string(data))
				require.False(t, bytes.Contains(data, []byte("testdata/solutions")), name)
				require.False(t, strings.Contains(name, "/") && bytes.Contains(data, []byte("package lab\n")), name)
			}
			return err
		}))
	}
}

func TestEveryLabHasItsVariants(t *testing.T) {
	for _, lab := range All() {
		course, _ := openLab(t, lab.Name)
		variants, err := course.variants(lab)
		require.NoError(t, err)
		for _, file := range lab.Exercises {
			require.NotEqual(t, variants[0].sources[path.Base(file)], variants[1].sources[path.Base(file)])
		}
	}
}

func TestMalformedWrongSolutions(t *testing.T) {
	_, lab := openLab(t, "durable-log")
	for entry, want := range map[string]string{
		"x fails Nothing":         "want NAME fails PART",
		"x fails Basic\n- a":      "want the lines",
		"x fails Basic\n- a\n+ b": "occurs 2 times",
		"x fails Basic\n- b\n+ a": "occurs 0 times",
	} {
		_, err := parseVariant(lab, rules.Sources{"log.go": "a a"}, strings.Split(entry, "\n"), false)
		require.ErrorContains(t, err, want)
	}
}

func TestStudentFixesAFailure(t *testing.T) {
	testtier.FullOnly(t)
	course, lab := openLab(t, "durable-log")
	dir := filepath.Join(t.TempDir(), "my lab")
	require.NoError(t, course.Start(lab, dir))
	_, mistake := writeVariant(t, course, lab, "no-directory-sync")
	require.NoError(t, writeFiles(dir, mistake))
	emptyCache := t.TempDir()
	goTest := func(args ...string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "go", append([]string{"test", "-vet=off", "-mod=mod"}, args...)...)
		cmd.Dir = dir
		cmd.Env = append(cmd.Environ(), "GOPROXY=off", "GOMODCACHE="+emptyCache)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	out, err := goTest("-run", "/^PowerLoss")
	require.Error(t, err)
	require.Contains(t, out, "Shrunk plan:")
	report, err := os.ReadFile(filepath.Join(dir, "failures", "PowerLoss.html"))
	require.NoError(t, err)
	require.Contains(t, string(report), "go test -plan")

	out, err = goTest("-plan", "failures/PowerLoss.plan")
	require.Error(t, err)
	require.Contains(t, out, "recovered 0 records")

	_, reference := writeVariant(t, course, lab, Reference)
	require.NoError(t, writeFiles(dir, reference))
	out, err = goTest("-plan", "failures/PowerLoss.plan")
	require.NoError(t, err, out)
}
