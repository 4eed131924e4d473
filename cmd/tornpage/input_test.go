package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/runs"
	"tornpage/experiments"
	"tornpage/experiments/scenario"
	"tornpage/internal/testtier"
)

func TestSavedFilesReplay(t *testing.T) {
	inCopyOf(t, "testdata/inputs")
	files := strings.Fields("bom.plan utf16.plan comment-first.plan trailing-spaces.bundle")
	for _, file := range files {
		printed, _ := expectExit(t, app.ExitClean, "plan print "+file)
		require.Contains(t, printed, "# expect: pages broken\n", file)
	}
	for _, file := range testtier.Pick(files[:1], files) {
		requireStillFails(t, file)
	}
}

func TestTypedSettings(t *testing.T) {
	t.Chdir("testdata/inputs")
	read := func(file string) scenario.Settings {
		p, err := runs.ReadPlan(file)
		require.NoError(t, err)
		s, err := experiments.Catalog().SettingsOf(p)
		require.NoError(t, err)
		return s
	}
	require.Equal(t, 8192, read("size-kB.plan").Local.WALBuffer)
	require.False(t, read("postgres-name.plan").Local.FullPageWrites)
	require.True(t, read("value-upper.plan").Local.FullPageWrites)
	stdout, _ := expectExit(t, app.ExitClean, "plan print compound-time.plan")
	require.Regexp(t, `at 60500ms +quiet`, stdout)
	stdout, _ = expectExit(t, app.ExitClean, "plan print size-kB.plan --set Shared_Buffers='1MB' --set full_page_writes=OFF")
	require.Contains(t, stdout, "pool.pages=128 fpw=off")
}

func TestErrorsNameTheLine(t *testing.T) {
	inCopyOf(t, "testdata/inputs")
	edited := strings.Replace(fileText(t, "trailing-spaces.bundle"), "fpw=off", "fpw=of", 1)
	require.NoError(t, os.WriteFile("edited.bundle", []byte("\n\n"+edited), 0o600))
	const typo = `mark-typo.plan:7:1: step 3, "after 3 wal.flushd on db power-off db-m": unknown mark "wal.flushd"; did you mean "wal.flushed"?`
	for line, want := range map[string]string{
		"replay wrong-line.plan":    `wrong-line.plan:2:46: setting "wal.kept" belongs on a config line`,
		"replay edited.bundle":      `edited.bundle:13:31: config: fpw: "of" is neither on nor off`,
		"plan check mark-typo.plan": typo,
		"replay nbsp.plan":          "U+00A0",
		"replay fenced.plan":        "fenced.plan:2:1: a plan starts in this line, after other text; copy it out",
		"replay signature.bundle":   "get the bundle again as an attachment",
		"run Local/regster":         `did you mean "local/register"?`,
		"replay bom.plan --untl 3":  `did you mean "--until"?`,
	} {
		_, stderr := expectExit(t, app.ExitUsage, line)
		require.Contains(t, stderr, want)
	}
	_, stderr := expectExit(t, app.ExitClean, "replay mark-typo.plan")
	require.Contains(t, stderr, "warning: "+typo)
}

// A printed plan is accepted as input. Other output that contains it gets advice.
func TestOwnOutputIsInput(t *testing.T) {
	inCopyOf(t, "testdata/v1")
	want, _ := expectExit(t, app.ExitClean, "plan print torn-page.bundle")
	for _, text := range []string{want, strings.ToUpper(want)} {
		require.NoError(t, os.WriteFile("saved", []byte(text), 0o600))
		got, _ := expectExit(t, app.ExitClean, "plan print saved")
		require.Equal(t, strings.ToLower(want), strings.ToLower(got))
	}

	expectExit(t, app.ExitClean, "show torn-page.bundle --html report.html")
	documents := map[string]string{
		"HTML report":   fileText(t, "report.html"),
		"quoted bundle": "You wrote:\n> " + strings.ReplaceAll(fileText(t, "torn-page.bundle"), "\n", " \r\n> ") + "\r\nThanks\r\n",
	}
	for _, command := range []string{"plan print --json", "show --all", "show --json", "export --to md"} {
		documents[command], _ = expectExit(t, app.ExitClean, command+" torn-page.bundle")
	}
	for name, text := range documents {
		require.NoError(t, os.WriteFile("saved", []byte(text), 0o600))
		_, stderr := expectExit(t, app.ExitUsage, "plan print saved")
		require.Contains(t, stderr, "copy it out", name)
	}

	stdout, _ := expectExit(t, app.ExitClean, "replay local.plan --until 1,204")
	require.Contains(t, stdout, "after event 1,204 of")
}

func TestOutputNeverOverwritesInput(t *testing.T) {
	inCopyOf(t, "testdata/v1")
	const file = "torn-page.bundle"
	before := fileText(t, file)
	require.NoError(t, os.Link(file, "link"))
	for _, command := range []string{"export --to md --out ./" + file, "show --html link", "replay --trace " + file} {
		_, stderr := expectExit(t, app.ExitUsage, command+" "+file)
		require.Contains(t, stderr, "would overwrite the input file")
	}
	_, stderr := expectExit(t, app.ExitUsage, "hunt local/register --csv register.hunt --resume register.hunt")
	require.Contains(t, stderr, "--csv and --resume both write to")
	require.Equal(t, before, fileText(t, file))
}

func TestUnwritableOutputFailsFirst(t *testing.T) {
	inCopyOf(t, "testdata/v1")
	for _, line := range []string{
		"hunt local/register --out local.plan/dir", "hunt local/register --resume missing/file", "shrink demo.bundle --out local.plan",
		"export local.plan --to md --out .", "validate --resume local.plan", "zoo --csv missing/file",
	} {
		stdout, stderr := expectExit(t, app.ExitUnknown, line)
		require.Empty(t, stdout)
		require.Contains(t, stderr, "cannot write")
	}
}

func TestBreakWithoutDebugger(t *testing.T) {
	if runs.DebuggerAttached() {
		t.Skip("a debugger is attached")
	}
	_, stderr := expectExit(t, app.ExitUsage, "replay testdata/v1/local.plan --break 10")
	require.Contains(t, stderr, "--break needs a debugger")
}
