package teach

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/labs"
	"tornpage/internal/testtier"
)

const checkout = "../../../.."

// writeTree writes files into a new folder. A name that ends in a slash is an empty folder.
func writeTree(t testing.TB, files map[string]string) string {
	root := filepath.Join(t.TempDir(), "class")
	require.NoError(t, os.Mkdir(root, 0o755))
	for name, text := range files {
		dir, file := filepath.Split(name)
		require.NoError(t, os.MkdirAll(filepath.Join(root, dir), 0o755))
		if file != "" {
			require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(text), 0o644))
		}
	}
	return root
}

// rosterOf reads a folder that has the given files. "NAME:TEXT" gives a file contents.
func rosterOf(t *testing.T, names string, f gradeFlags) (r *roster, ambiguous bool) {
	files := map[string]string{}
	for field := range strings.FieldsSeq(names) {
		name, text, _ := strings.Cut(field, ":")
		files[name] = text
	}

	dir := writeTree(t, files)
	entries, err := os.ReadDir(dir)
	require.NoError(t, err)
	return readRoster(dir, entries, f)
}

func readFile(t testing.TB, path ...string) string {
	data, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	return string(data)
}

func readCSV(t testing.TB, file string) [][]string {
	records, err := csv.NewReader(strings.NewReader(readFile(t, file))).ReadAll()
	require.NoError(t, err)
	return records
}

// editedReference returns the reference solution of lab durable-log, with one replacement.
func editedReference(t testing.TB, old, replacement string) string {
	source := readFile(t, checkout, "experiments/labs/testdata/solutions/durable-log/log.go")
	require.Contains(t, source, old)
	return strings.Replace(source, old, replacement, 1)
}

func runGrade(ctx context.Context, args ...string) (stdout, stderr string, err error) {
	var out, errOut bytes.Buffer
	c := LabCommand(&app.App{Out: &out, Err: &errOut, Env: func(string) string { return "" }})
	c.SilenceErrors, c.SilenceUsage = true, true
	c.SetArgs(append([]string{"grade", "--source", checkout, "--secret", "S"}, args...))
	err = c.ExecuteContext(ctx)
	return out.String(), errOut.String(), err
}

func TestClassOrSingleSubmission(t *testing.T) {
	withCSV, withResults := gradeFlags{csv: "grades.csv"}, gradeFlags{results: "results.json"}
	for _, c := range []struct {
		files     string
		flags     gradeFlags
		students  string // "" for a single submission
		ambiguous bool
	}{
		{files: ""},
		{files: "log.go failures/ old/log.go testkit/a/a.go"},
		{files: "log.go lab.txt:redo old/log.go older/log.go"},
		{files: "lab1/log.go __MACOSX/lab1/._log.go notes.txt"},
		{files: "lab1/log.go lab2/redo.go", flags: withResults, ambiguous: true},
		{files: "stray.go ann/log.go bob/log.go", ambiguous: true},
		{files: "ann/log.go bob/", students: "ann bob"},
		{files: "ann.zip bob.tar.gz", students: "ann.zip bob.tar.gz"},
		{files: "ann/log.go", flags: withCSV, students: "ann"},
		{files: "stray.go ann/log.go", flags: withCSV, students: "ann stray.go"},
		{files: "log.go failures/", flags: withCSV, students: "class"},
		{files: "log.go lab.txt:redo old/log.go", flags: withCSV, students: "class"},
	} {
		r, ambiguous := rosterOf(t, c.files, c.flags)
		var names []string
		if r != nil {
			for _, s := range r.students {
				names = append(names, s.name)
			}
		}
		require.Equal(t, c.students, strings.Join(names, " "), c.files)
		require.Equal(t, c.ambiguous, ambiguous, c.files)
	}
}

func TestEveryEntryIsAccountedFor(t *testing.T) {
	r, _ := rosterOf(t, `.DS_Store index.html ann/log.go ann.zip bob.ZIP cy/upload/lab1/log.go cy/__MACOSX/x.go
		di/a/log.go di/b/log.go ed/lab1/log.go ed/lab1/lab.txt:durable-log ed/lab2/redo.go ed/lab2/lab.txt:redo
		flo/work.tgz gus/lab_test.go gus/testkit/a/a.go`, gradeFlags{})
	require.Equal(t, []string{".DS_Store", "ann.zip", "index.html"}, r.ignored)

	got := map[string]string{}
	for _, s := range r.students {
		if dir, err := s.submission(labs.Lab{Name: "durable-log"}); err != nil {
			got[s.name] = err.Error()
		} else {
			got[s.name] = s.describe(dir)
		}
	}
	require.Equal(t, map[string]string{
		"ann":     ".",
		"bob.ZIP": "unpack this archive into a folder",
		"cy":      "upload/lab1",
		"di":      "keep only one of the folders a and b",
		"ed":      "lab1",
		"flo":     "unpack work.tgz",
		"gus":     ".",
	}, got)
}

func TestAssignedLab(t *testing.T) {
	const redo, undo = " a/x.go a/lab.txt:redo", " b/x.go b/lab.txt:undo"
	for files, want := range map[string]string{
		redo + " c/x.go d/x.go d/lab.txt:nonsense": "only one submission names its lab",
		redo + undo + " c/1/x.go c/1/lab.txt:undo": "undo",
		redo + undo:     "the submissions name different labs: redo and undo",
		"a/x.go b/x.go": "no submission names its lab in a lab.txt",
	} {
		r, _ := rosterOf(t, files, gradeFlags{})
		if lab, err := r.assignedLab(); err != nil {
			require.EqualError(t, err, want)
		} else {
			require.Equal(t, want, lab.Name)
		}
	}
}

func TestSubmissionCannotChooseItsLab(t *testing.T) {
	dir := writeTree(t, map[string]string{"log.go": "package lab", "lab.txt": "durable-log"})

	_, _, err := runGrade(t.Context(), dir)
	require.ErrorContains(t, err, "name the lab with --lab")

	_, _, err = runGrade(t.Context(), dir, "--csv", filepath.Join(t.TempDir(), "grades.csv"))
	require.ErrorContains(t, err, "name the lab with --lab")
}

func TestNamesStayText(t *testing.T) {
	for name, want := range map[string]string{
		"=1+1": "'=1+1", "@ann": "'@ann", " -2": "' -2", "007": "'007", "1e5": "'1e5", "3-4": "'3-4",
		"1234567890123456": "'1234567890123456", "20271234": "20271234", "007_bond": "007_bond",
		`Lee, "Al"`: `Lee, "Al"`, "Zoë 李": "Zoë 李", "a\x1b[2J\nb": `"a\x1b[2J\nb"`, "Zo\xeb": `"Zo\xeb"`,
	} {
		class := &classGrades{MaxScore: 100, Students: []studentGrade{{Student: name, Note: "=A1"}}}
		file := filepath.Join(t.TempDir(), "grades.csv")
		require.NoError(t, class.saveCSV(file, labs.Lab{}))
		records := readCSV(t, file)
		require.Equal(t, []string{want, "", "100", "'=A1"}, records[1])
		require.Equal(t, name == "Zoë 李", records[0][0] == "\ufeffstudent", name)

		var out strings.Builder
		class.print(&app.App{Out: &out})
		require.Contains(t, out.String(), "\n"+strings.TrimPrefix(want, "'")+" ")
	}
}

func TestGradeClass(t *testing.T) {
	testtier.FullOnly(t)
	dir := writeTree(t, map[string]string{
		"ann/lab1/log.go":  editedReference(t, "disk.SyncDir()", "nil"),
		"ann/lab1/lab.txt": "durable-log",
		"bob/log.go":       "package lab\nfunc {",
		"cy/":              "",
		"di.zip":           "",
		"index.html":       "",
	})
	out := t.TempDir()
	table, results, plans := filepath.Join(out, "grades.csv"), filepath.Join(out, "class.json"), filepath.Join(out, "plans")
	stdout, stderr, err := runGrade(t.Context(), dir, "--lab", "durable-log", "--csv", table, "--results", results, "--plans", plans)
	require.NoError(t, err)
	require.Regexp(t, `ann +0/100 +graded the folder lab1; Basic: `, stdout)
	require.Regexp(t, `bob +0/100 .*log.go:2:`, stdout)
	require.Regexp(t, `cy +0/100 .*no Go files`, stdout)
	require.Contains(t, stderr, "index.html")
	require.Contains(t, stderr, "graded only 3 of 4 students")
	require.FileExists(t, filepath.Join(plans, "ann", "PowerLoss.plan"))

	records := readCSV(t, table)
	require.Equal(t, "student,score,max_score,Basic,PowerLoss,KillThenPowerLoss,DiskErrors,Budget,note", strings.Join(records[0], ","))
	require.Equal(t, "di.zip,,100,,,,,,not graded: unpack this archive into a folder", strings.Join(records[4], ","))

	// A student's results are those of grading that submission alone.
	var class struct {
		Students []struct{ Results json.RawMessage }
	}
	require.NoError(t, json.Unmarshal([]byte(readFile(t, results)), &class))
	_, _, err = runGrade(t.Context(), filepath.Join(dir, "ann/lab1"), "--lab", "durable-log", "--results", results)
	require.NoError(t, err)
	require.JSONEq(t, readFile(t, results), string(class.Students[0].Results))
}

func TestHangAndInterruptKeepOtherRows(t *testing.T) {
	testtier.FullOnly(t)
	const syncCall = "return l.file.Sync()"
	hangs := editedReference(t, syncCall, "for {}")
	dir := writeTree(t, map[string]string{
		"ann/log.go": hangs,
		"bob/log.go": editedReference(t, syncCall, "return nil"),
		"cy/log.go":  hangs,
	})
	table, plans := filepath.Join(t.TempDir(), "grades.csv"), t.TempDir()

	// Bob's plans appear when his row is finished.
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	go func() {
		for ctx.Err() == nil && !isDir(filepath.Join(plans, "bob")) {
			time.Sleep(5 * time.Millisecond)
		}
		interrupt()
	}()
	_, _, err := runGrade(ctx, dir, "--lab", "durable-log", "--timeout", "2s", "--csv", table, "--plans", plans)
	require.ErrorIs(t, err, app.ErrInterrupted)

	records := readCSV(t, table)
	require.Regexp(t, `^ann,0,.*time limit`, strings.Join(records[1], ","))
	require.Regexp(t, `^bob,0,.*failed the`, strings.Join(records[2], ","))
	require.Equal(t, "cy,,100,,,,,,not graded: interrupted", strings.Join(records[3], ","))

	// An interrupt before the first grade leaves the earlier table alone.
	_, _, err = runGrade(ctx, dir, "--lab", "durable-log", "--csv", table)
	require.ErrorIs(t, err, app.ErrInterrupted)
	require.Equal(t, records, readCSV(t, table))
}
