package simtest_test

import (
	"errors"
	"flag"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/simtest"
)

// TestUnderShell runs in the child process of TestShell. Only the fault breaks its condition.
func TestUnderShell(t *testing.T) {
	if flag.Lookup("tornpage.shell").Value.String() != "true" {
		t.Skip("needs -tornpage.shell")
	}
	simtest.Builtin(t, "local/register", simtest.Faults("at 100ms for 200ms kill db"), simtest.Check(func(r simtest.Result) error {
		if r.LongestStall > 150*time.Millisecond {
			return errors.New("my own rule is broken")
		}
		return nil
	}))
}

func TestShell(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	direct := []string{self, "-test.run=^TestUnderShell$", "-tornpage.seed=1", "-tornpage.shell"}
	commands := map[string][]string{"own input": direct}
	if runtime.GOOS == "linux" { // like the go command, this parent keeps its input to itself
		commands["input of the parent"] = append([]string{"sh", "-c", `("$0" "$@" -test.paniconexit0 </dev/null); exit $?`}, direct...)
	}

	for name, args := range commands {
		t.Run(name, func(t *testing.T) {
			child := exec.CommandContext(t.Context(), args[0], args[1:]...)
			child.Dir, child.Stdin = t.TempDir(), strings.NewReader("drop kill\ninject for 200ms kill db\nquit\n")
			output, err := child.CombinedOutput()
			require.Error(t, err, "the test still fails")

			require.Regexp(t, `(?s)my own rule is broken.*after event.*> PASSED.*> [^\n]*my own rule is broken`, string(output))
			require.Regexp(t, `shell:  go test -C \S+ -run '\^TestUnderShell\$' -tornpage.plan=\S+ -tornpage.shell -timeout=0`, string(output))
		})
	}
}
