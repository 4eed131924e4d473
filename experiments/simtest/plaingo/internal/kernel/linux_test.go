//go:build linux && (amd64 || arm64)

package kernel_test

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/internal/testtier"
)

var (
	firstSeed = flag.Int("linux.seed", 0, "first seed of the generated system calls")
	seedCount = flag.Int("linux.seeds", 60, "number of sequences of generated system calls")
)

// linux runs testdata/probe on the real kernel.
type linux struct{ dir string }

func newLinux(t *testing.T) linux {
	testtier.FullOnly(t)
	dir, err := os.MkdirTemp("", "probe") // not t.TempDir, whose parent another user cannot enter
	require.NoError(t, err)
	t.Cleanup(func() {
		_ = filepath.WalkDir(dir, func(name string, d fs.DirEntry, _ error) error {
			if d.IsDir() {
				_ = os.Chmod(name, 0o700)
			}
			return nil
		})
		require.NoError(t, os.RemoveAll(dir))
	})
	require.NoError(t, os.Chmod(dir, 0o755))
	build := exec.Command("go", "build", "-tags=timetzdata", "-o", filepath.Join(dir, "probe"), "./testdata/probe")
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return linux{dir}
}

// run returns the probe's output. Like a simulated process, it does not run as root, who ignores permissions.
func (l linux) run(t *testing.T, command string) string {
	const nobody = 65534
	dir, err := os.MkdirTemp(l.dir, "run")
	require.NoError(t, err)
	c := exec.Command(filepath.Join(l.dir, "probe"), strings.Split(command, "\t")...)
	c.Dir = dir
	if os.Geteuid() == 0 {
		require.NoError(t, os.Chown(dir, nobody, nobody))
		c.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
	out, err := c.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return string(out)
}

func (l linux) isExt4() bool {
	var s unix.Statfs_t
	return unix.Statfs(l.dir, &s) == nil && s.Type == unix.EXT4_SUPER_MAGIC
}

func TestMatchesLinux(t *testing.T) {
	l := newLinux(t)
	for _, name := range strings.Fields("files locks mappings remapping direct legacy tcp udp unix reuseport epoll inotify process") {
		t.Run(name, func(t *testing.T) {
			if name == "legacy" && runtime.GOARCH != "amd64" {
				t.Skip("only amd64 has the legacy system calls")
			} else if name == "direct" && !l.isExt4() {
				t.Skip("file systems differ in O_DIRECT, and the temporary directory is not on ext4")
			}
			want := l.run(t, name)
			for order := range 3 {
				w := newWorld(t, 1, name)
				w.config.Schedule = kernel.Schedule{Order: order, Preempt: 3 * order}
				require.Equal(t, want, w.finish(t).log, w.exit.Message)
			}
		})
	}
}

// TestGeneratedCallsMatchLinux runs seeded sequences of system calls on the real kernel and in the simulator.
func TestGeneratedCallsMatchLinux(t *testing.T) {
	l := newLinux(t)
	for _, probe := range []string{"random-files", "random-sockets"} {
		t.Run(probe, func(t *testing.T) {
			const seedsPerProcess = 10
			for first, end := *firstSeed, *firstSeed+*seedCount; first < end; first += seedsPerProcess {
				l.compare(t, probe, first, min(seedsPerProcess, end-first))
			}
		})
	}
}

func (l linux) compare(t *testing.T, probe string, first, count int) {
	const pause = 5 * time.Millisecond // after each socket call, for its segments to arrive
	command := func(first, count int, pause time.Duration) string {
		return fmt.Sprintf("%s\t%d\t%d\t%v", probe, first, first+count, pause)
	}
	bySeed := func(output string) []string { return strings.Split(output, "seed ")[1:] }
	want := bySeed(l.run(t, command(first, count, 0))) // Linux almost always delivers on loopback before the call returns
	w := newWorld(t, 1, command(first, count, pause)).finish(t)
	got := bySeed(w.log)
	require.Len(t, got, count, w.exit.Message)
	for i := range got {
		if got[i] != want[i] {
			want[i] = bySeed(l.run(t, command(first+i, 1, pause)))[0]
		}
		if got[i] != want[i] {
			t.Errorf("-linux.seed=%d -linux.seeds=1:\n%s", first+i, firstDifference(want[i], got[i]))
		}
	}
}

// firstDifference shows the calls up to the first one whose results differ.
func firstDifference(onLinux, simulated string) string {
	want, got := strings.Split(onLinux, "\n"), strings.Split(simulated, "\n")
	i := 0
	for i < min(len(want), len(got))-1 && want[i] == got[i] {
		i++
	}
	return fmt.Sprintf("%s\nLinux:     %s\nsimulated: %s", strings.Join(want[1:max(i, 1)], "\n"), want[i], got[i])
}

// Linux may or may not reuse the address of a mapping, and package syscall keeps those addresses in a map.
func TestMapOrderIgnoresMappedAddresses(t *testing.T) {
	reused := newWorld(t, 1, "mapped-keys\ta").finish(t).log
	distinct := newWorld(t, 1, "mapped-keys\tab").finish(t).log

	require.NotEmpty(t, reused)
	require.Equal(t, reused, distinct)
}

func TestSelectIgnoresTheAddressesOfTimers(t *testing.T) {
	ascending := newWorld(t, 1, "timers\t0").finish(t).log
	mixed := newWorld(t, 1, "timers\t5000").finish(t).log

	require.NotEmpty(t, ascending)
	require.Equal(t, ascending, mixed)
}
