//go:build full && linux && (amd64 || arm64) && !tornpage_guest

package replaytest

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/internal/testtier"
)

const onlyWrites = "clients=1 keys=1 ops=10 writes=100\nseed 1"

// installDelve builds the release of Delve that go.mod names. The command has more dependencies than the
// package that tornpage uses, so it is built as a module of its own, which may need the module proxy.
func installDelve(t *testing.T) string {
	target, err := exec.Command("go", "list", "-m", "-f", "{{.Path}}/cmd/dlv@{{.Version}}", "github.com/go-delve/delve").Output()
	require.NoError(t, err)

	folder := t.TempDir()
	install := exec.CommandContext(t.Context(), "go", "install", strings.TrimSpace(string(target)))
	install.Env = append(os.Environ(), "GOBIN="+folder)
	output, err := install.CombinedOutput()
	if err != nil && os.Getenv("CI") == "" {
		t.Skipf("cannot install Delve: %s", output)
	}
	require.NoError(t, err, "%s", output)
	return filepath.Join(folder, "dlv")
}

// TestStopWithDelve follows the manual: stop at an event, attach, set a breakpoint and continue.
func TestStopWithDelve(t *testing.T) {
	testtier.FullOnly(t)
	folder := writePlan(t, onlyWrites)
	undisturbed, _ := outputOf(t, journalCommand(t, folder, "", "-tornpage.plan="+planFile))
	dlv := installDelve(t)

	var stdout strings.Builder
	test := journalCommand(t, folder, "", "-tornpage.plan="+planFile, "-tornpage.stop=200")
	test.Env = append(test.Env, "GOFLAGS=-buildvcs=false") // the caller's flags may omit debug information
	test.Stdout = &stdout
	stderr, err := test.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, test.Start())

	lines := bufio.NewScanner(stderr)
	for !strings.HasSuffix(lines.Text(), "# journal") {
		if !lines.Scan() {
			t.Fatalf("the test did not stop: %v\n%s", test.Wait(), &stdout)
		}
	}

	// The last answer tells Delve not to kill the server.
	const commands = "break main.put\ncontinue\nprint r.URL.Path\nprint len(main.values)\nnext\nstack\nclearall\nquit\nn\n"
	pid := find(t, `dlv attach (\d+)`, lines.Text())
	debugger := exec.CommandContext(t.Context(), dlv, "attach", pid, "--allow-non-terminal-interactive")
	debugger.Env = append(os.Environ(), "XDG_CONFIG_HOME="+t.TempDir(), "TERM=dumb")
	debugger.Stdin = strings.NewReader(commands)
	session, err := debugger.CombinedOutput()
	require.NoError(t, err, "%s", session)
	require.Regexp(t, `(?s)main.put\(\) \S*main.go:\d+ \(hits.*"/k0"\n\(dlv\) 1\n.*ServeHTTP`, string(session))

	_, err = io.Copy(io.Discard, stderr)
	require.NoError(t, err)
	require.NoError(t, test.Wait(), "%s", &stdout)
	require.Contains(t, stdout.String(), find(t, `(tornpage.hash \w+)`, undisturbed), "debugging must not change the schedule")
}

func TestStopNeedsAnEventOfAPlan(t *testing.T) {
	testtier.FullOnly(t)
	folder := writePlan(t, onlyWrites)
	for plan, want := range map[string]string{"": "-tornpage.stop needs -tornpage.plan", planFile: "before event 1000000"} {
		output, passed := outputOf(t, journalCommand(t, folder, "", "-tornpage.plan="+plan, "-tornpage.stop=1000000"))
		require.False(t, passed)
		require.Contains(t, output, want)
	}
}
