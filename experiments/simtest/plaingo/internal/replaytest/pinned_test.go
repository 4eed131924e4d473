//go:build full && linux && (amd64 || arm64) && !tornpage_guest

package replaytest

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"tornpage/internal/testtier"
)

// TestPinnedHashes shows if a schedule depends on the machine. Each plan must have one trace hash under all
// variations of this machine, and that must be the hash which another machine has recorded.
//
// The standard library is part of the simulated program, so a recorded hash applies only to its Go release and
// architecture. After a change of the simulator or of Go, run with -rewrite and explain it in the commit.
func TestPinnedHashes(t *testing.T) {
	testtier.FullOnly(t)
	toolchain := runtime.Version() + " " + runtime.GOARCH
	variations := machineVariations(t)

	var unchecked string
	datadriven.RunTest(t, "testdata/pinned", func(t *testing.T, d *datadriven.TestData) string {
		folder := writePlan(t, d.Input)
		hashWith := func(vary func(*exec.Cmd)) string {
			c := journalCommand(t, folder, "", "-tornpage.plan="+planFile)
			vary(c)
			output, _ := outputOf(t, c)
			return find(t, `tornpage.hash (\w+)`, output)
		}

		hash := hashWith(func(*exec.Cmd) {})
		for name, vary := range variations {
			require.Equal(t, hash, hashWith(vary), "%s: the schedule depends on %s", d.Pos, name)
		}

		if recordedWith, _, _ := strings.Cut(d.Expected, ":"); recordedWith != toolchain && !d.Rewrite {
			unchecked = recordedWith
			return d.Expected
		}
		return toolchain + ": " + hash
	})

	if unchecked != "" {
		t.Skipf("the variations agree, but the recorded hashes are those of %s, and this is %s", unchecked, toolchain)
	}
}

// mapHashing keeps the CPU features with which Go hashes the keys of maps. Without them
// it uses another function, so maps have another order and plans take other schedules.
var mapHashing = map[string]string{"amd64": "cpu.aes=on,cpu.ssse3=on,cpu.sse41=on", "arm64": "cpu.aes=on"}[runtime.GOARCH]

const planFile = "test.plan"

// writePlan completes a plan of TestJournal, and returns a new folder that has it as planFile.
func writePlan(t *testing.T, text string) (folder string) {
	folder = t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, planFile), []byte("tornpage plan 1\nscenario TestJournal "+text+"\n"), 0o600))
	return folder
}

// machineVariations returns changes of a command that imitate another machine.
func machineVariations(t *testing.T) map[string]func(*exec.Cmd) {
	setenv := func(variables ...string) func(*exec.Cmd) {
		return func(c *exec.Cmd) { c.Env = append(c.Env, variables...) }
	}
	copied := filepath.Join(t.TempDir(), strings.Repeat("long-name-", 10))
	require.NoError(t, os.CopyFS(copied, os.DirFS("testdata/journal")))

	variations := map[string]func(*exec.Cmd){
		"the folder of the source": setenv(sourceVariable + "=" + copied),
		"the environment": setenv("TZ=Asia/Tokyo", "LANG=de_DE.UTF-8", "USER=other", "GOMAXPROCS=7", "GOGC=25",
			"PADDING="+strings.Repeat("x", 20_000)),
		"the CPU's features": setenv("GODEBUG=cpu.all=off", serverEnvVariable+"=GODEBUG=cpu.all=off,"+mapHashing),
	}

	if taskset, err := exec.LookPath("taskset"); err == nil {
		status, err := os.ReadFile("/proc/self/status")
		require.NoError(t, err)
		core := find(t, `Cpus_allowed_list:\s*(\d+)`, string(status))
		variations["the number of cores"] = func(c *exec.Cmd) {
			c.Path, c.Args = taskset, append([]string{taskset, "-c", core}, c.Args...)
		}
	}
	return variations
}
