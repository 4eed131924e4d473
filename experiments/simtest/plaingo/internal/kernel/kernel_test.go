//go:build linux && (amd64 || arm64)

package kernel_test

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/experiments/simtest/plaingo/internal/overlay"
	"tornpage/experiments/simtest/plaingo/internal/vfs"
	"tornpage/experiments/simtest/plaingo/internal/wire"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

var buildProbe = sync.OnceValues(func() (*os.File, error) {
	toolchain, err := overlay.Open(context.Background())
	if err == nil {
		err = kernel.SelfTest(context.Background(), toolchain)
	}
	if err != nil {
		return nil, err
	}
	return toolchain.Build(context.Background(), overlay.Target{Package: "./testdata/probe"})
})

// world runs testdata/probe on the machines "a" and "b".
type world struct {
	*sim.World
	config  kernel.Config
	log     string
	exit    kernel.Exit     // of the process that ended last
	process *kernel.Process // that started last
}

func newWorld(t *testing.T, seed uint64, commands ...string) *world {
	testtier.FullOnly(t)
	probe, err := buildProbe()
	require.NoError(t, err)
	w := &world{config: kernel.Config{Executable: probe, Env: kernel.Environment(), Monitor: &kernel.Monitor{}}}
	config := sim.Config{Seed: seed, Log: func(_ time.Duration, _, line string) { w.log += line + "\n" }}
	for i, command := range commands {
		name := "ab"[i : i+1]
		w.config.Servers = append(w.config.Servers, name)
		config.Machines = append(config.Machines, sim.Machine{Name: name, Disks: []sim.Disk{{Name: "disk"}}})
		config.Hosts = append(config.Hosts, sim.Host{Name: name, Machine: name, Boot: func(m host.Machine) {
			c := w.config
			c.Args, c.FS = append([]string{"probe"}, strings.Split(command, "\t")...), vfs.Config{Disk: m.Disk("disk"), Ext4: c.FS.Ext4}
			w.exit = kernel.Run(m, c, func(p *kernel.Process) { w.process = p })
		}})
	}
	w.World, err = sim.New(config)
	require.NoError(t, err)
	t.Cleanup(w.Close)
	w.BootAll()
	return w
}

func (w *world) finish(t *testing.T) *world {
	w.Run(w.Now() + time.Minute)
	require.Nil(t, w.Failure())
	return w
}

func TestTwoMachines(t *testing.T) {
	w := newWorld(t, 1, "serve", "dial")
	w.At(time.Second, func() { w.Kill("a") })
	require.Equal(t, `udp: datagram
loopback of another machine: connection refused
unknown name: lookup missing: no such host true
interfaces: [127.0.0.1/8 10.0.0.2/8] eth0
tcp: a greets 10.0.0.2 <nil>
`, w.finish(t).log)
}

func TestWhatSurvivesACrash(t *testing.T) {
	const seeds = 12
	survivors := func(journaled bool, crash func(w *world)) map[string]int {
		count := map[string]int{}
		for seed := range uint64(seeds) {
			w := newWorld(t, seed, "crash")
			w.config.FS.Ext4 = journaled
			w.At(time.Second, func() { crash(w) })
			for line := range strings.Lines(w.finish(t).log) {
				count[strings.TrimSpace(line)]++
			}
		}
		require.Equal(t, seeds, count[`synced/file "data"`])
		require.Equal(t, seeds, count[`msync "new"`])
		return count
	}
	const unsyncedName, unsyncedStore = `other/unsynced-name ""`, `no-msync "new"`
	killed := survivors(false, func(w *world) { w.Kill("a"); w.Boot("a") })
	require.Equal(t, []int{seeds, seeds}, []int{killed[unsyncedName], killed[unsyncedStore]})
	powerCycle := func(w *world) { w.PowerOff("a"); w.PowerOn("a") }
	cut := survivors(false, powerCycle)
	for _, line := range []string{unsyncedName, unsyncedStore} {
		require.True(t, 0 < cut[line] && cut[line] < seeds, "%s survived %d of %d power failures", line, cut[line], seeds)
	}
	require.Equal(t, seeds, survivors(true, powerCycle)[unsyncedName])
}

func TestPreemptionFindsALostUpdate(t *testing.T) {
	outcomes := func(s kernel.Schedule) map[string]bool {
		seen := map[string]bool{}
		for seed := range uint64(15) {
			w := newWorld(t, seed, "race")
			w.config.Schedule = s
			seen[w.finish(t).log] = true
		}
		return seen
	}
	require.Equal(t, map[string]bool{"3\n": true}, outcomes(kernel.Schedule{}))
	require.Contains(t, outcomes(kernel.Schedule{Order: wire.OrderRandom, Preempt: 2}), "2\n")
	require.Contains(t, outcomes(kernel.Schedule{Order: wire.OrderPriority, Preempt: 2}), "2\n")
}

func TestSkewAndPause(t *testing.T) {
	w := newWorld(t, 1, "clock")
	w.At(time.Second, func() { w.SetClock("a", time.Minute, 0); w.SetPaused("a", true) })
	w.At(5*time.Second, func() { w.SetPaused("a", false) })
	require.Equal(t, "5s 1m5s\n", w.finish(t).log, "monotonic and wall clock time")
}

func TestSignals(t *testing.T) {
	w := newWorld(t, 1, "signal")
	for _, at := range []time.Duration{time.Second, 2 * time.Second} {
		w.At(at, func() { w.process.Signal(syscall.SIGTERM) })
	}
	require.Equal(t, "got terminated\n", w.finish(t).log)
	require.Equal(t, "signal: terminated", w.exit.Message, "the second one finds no handler")
}

func TestEnds(t *testing.T) {
	for name, want := range map[string]kernel.Exit{
		"poll":        {kernel.Exited, `^exit status 0$`, "", false},
		"raise":       {kernel.Exited, `^signal: terminated$`, "", false},
		"spin":        {kernel.Crashed, `^endless loop: ran for 200ms of CPU time without blocking.*\ngoroutine 101\n  in .*`, "", false},
		"unsupported": {kernel.Unsupported, `(?s)^a made a system call that is not simulated: memfd_create .*probe/main.go:\d+.*DisabledSyscalls`, "", false},
		"exec":        {kernel.Unsupported, `(?s)^a tried to start a process.*os.StartProcess.*another Server`, "", false},
		"deadlock":    {kernel.Crashed, `^deadlock: all goroutines are blocked\n1 goroutine \[sync.Mutex.Lock\]\n  in main.*\n1 goroutine \[select\]\n  in main`, "", false},
		"panic":       {kernel.Crashed, `^assignment to entry in nil map\n  in main\..* at main.go:\d+`, "last words\nprinted by the runtime\npanic: ", false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1, name)
			w.config.Monitor.LoopLimit = 200 * time.Millisecond
			require.Regexp(t, want.Message, w.finish(t).exit.Message)
			require.Equal(t, want.Kind, w.exit.Kind)
			require.Contains(t, w.log, want.Log)
		})
	}
}

func TestDisabledSyscall(t *testing.T) {
	w := newWorld(t, 1, "unsupported")
	w.config.DisabledSyscalls = []string{"memfd_create"}
	require.Equal(t, "memfd_create: function not implemented\n", w.finish(t).log)
}

func TestSandbox(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	require.NoError(t, err)
	defer listener.Close()
	targets := "\t" + file + "\t" + listener.Addr().String()
	require.Equal(t, "write: no such file or directory\ndial: connection refused\n", newWorld(t, 1, "escape"+targets).finish(t).log)
	require.Regexp(t, `(?s)real system call \(openat\).*main.rawOpen`, newWorld(t, 1, "raw-open"+targets).finish(t).exit.Message)
	require.Regexp(t, `(?s)real system call \(socket\).*main.rawSocket`, newWorld(t, 1, "raw-socket"+targets).finish(t).exit.Message)
	require.NoFileExists(t, file)
	require.NoError(t, listener.SetDeadline(time.Now().Add(20*time.Millisecond)))
	_, err = listener.Accept()
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
}

func TestDifferenceNamesTheGoroutine(t *testing.T) {
	var monitor kernel.Monitor
	rerun := func(command string) func() {
		return func() {
			w := newWorld(t, 1, command)
			w.config.Monitor = &monitor
			w.finish(t)
		}
	}
	require.Regexp(t, `(?s)goroutine 102 of a \(boot 1\) wrote other data.*in os.WriteFile.*main.go:\d+`, monitor.Difference(rerun("address")))
	require.Empty(t, monitor.Difference(rerun("race")))
}
