//go:build linux && (amd64 || arm64)

package kernel_test

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

func (w *world) disk(t *testing.T) *simdisk.Disk {
	d, err := w.Disk("a", "disk")
	require.NoError(t, err)
	return d
}

func (w *world) powerCycle() {
	w.PowerOff("a")
	w.PowerOn("a")
}

// The expected output is that of the same probe on a full ext4 file system.
func TestFullDisk(t *testing.T) {
	w := newWorld(t, 1, "full")
	w.At(time.Second, func() { w.disk(t).SetFull(true) })
	require.Equal(t, `blocks: 8 0 2048
append within a block: <nil>
append past the block: 46 no space left on device 4096
overwrite: <nil>
hole: no space left on device <nil> no space left on device
reserved: <nil>
`, w.finish(t).log)
	require.Equal(t, "signal: bus error: store to a hole of the mapped file /data/sparse: no space left on device", w.exit.Message)
}

func TestFailedWriteMayStoreAPrefix(t *testing.T) {
	outcomes := map[string]bool{}
	for seed := range uint64(20) {
		w := newWorld(t, seed, "eio")
		w.At(time.Second, func() { w.disk(t).Set(simdisk.EIOWrite, simdisk.Rate{Next: 1}) })
		outcomes[w.finish(t).log] = true
	}
	require.Equal(t, []string{
		"write: 0 0 input/output error\n", "write: 4096 4096 input/output error\n", "write: 8192 8192 input/output error\n",
	}, slices.Sorted(maps.Keys(outcomes)))
}

func TestFileIdentitiesSurviveARestart(t *testing.T) {
	orders := map[string]bool{}
	for seed := range uint64(4) {
		w := newWorld(t, seed, "identities")
		w.At(time.Second, w.powerCycle)
		boots := strings.Split(w.finish(t).log, "\n")
		require.Equal(t, boots[0], boots[1])
		require.Contains(t, boots[0], "true 2 mode 100640, size 1, 1 links, modified 2")
		orders[boots[0][:strings.Index(boots[0], "]")]] = true
	}
	require.Greater(t, len(orders), 2, "the order of directory entries depends on the seed")
}

func TestReplacingADirectoryIsAtomic(t *testing.T) {
	outcomes := map[string]bool{}
	for seed := range uint64(20) {
		w := newWorld(t, seed, "replace")
		w.At(time.Second, w.powerCycle)
		outcomes[w.finish(t).log] = true
	}
	require.Equal(t, map[string]bool{"source exists, target: true 0\n": true, "source exists, target: false 1\n": true}, outcomes)
}

// Without a partition, the expected output is that of the same probes in two network namespaces of Linux,
// whose timers are less exact: they gave up after 2m31s and 15m41s.
func TestHowConnectionsEnd(t *testing.T) {
	kill := func(w *world) { w.Kill("a") }
	powerOff := func(w *world) { w.PowerOff("a") }
	reboot := func(w *world) {
		w.PowerOff("a")
		w.At(4*time.Second, func() { w.PowerOn("a") })
	}
	cut := func(w *world) { w.SetLink("b", "a", false, false, sim.LinkFaults{Cut: true}) }
	cutAndHeal := func(w *world) {
		cut(w)
		w.At(time.Minute, func() { w.SetLink("b", "a", false, false, sim.LinkFaults{}) })
	}
	for name, c := range map[string]struct {
		server, client string
		fault          func(*world) // after 1 s; a client with "write" writes after 2 s
		timeout        time.Duration
		want           string // the error, whether it is a timeout, and when it comes
	}{
		"killed":                       {"hold", "await", kill, 0, "read: EOF false 1s\n"},
		"killed with unread data":      {"hold\tunread", "await", kill, 0, "read: connection reset by peer false 1s\n"},
		"powered off while idle":       {"hold", "await", powerOff, 0, ""},
		"powered off with keepalive":   {"hold", "await\tkeepalive", powerOff, 0, "read: connection timed out true 2m30s\n"},
		"powered off with data":        {"hold", "await\twrite", powerOff, 0, "read: connection timed out true 15m26s\n"},
		"rebooted while idle":          {"hold", "await", reboot, 0, ""},
		"rebooted with keepalive":      {"hold", "await\tkeepalive", reboot, 0, "read: connection reset by peer false 15s\n"},
		"rebooted with data":           {"hold", "await\twrite", reboot, 0, "read: connection reset by peer false 5s\n"},
		"partition that heals":         {"hold", "await\twrite", cutAndHeal, 0, ""},
		"partition with short timeout": {"hold", "await\twrite", cut, 3 * time.Second, "read: connection timed out true 5s\n"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1, c.server, c.client)
			w.config.TCPTimeout = c.timeout
			w.At(time.Second, func() { c.fault(w) })
			w.Run(20 * time.Minute)
			require.Equal(t, c.want, w.finish(t).log)
		})
	}
}

func TestRetryStormIsSlowedDown(t *testing.T) {
	w := newWorld(t, 1, "storm")
	w.At(time.Second, func() { w.disk(t).Set(simdisk.EIORead, simdisk.Rate{PPM: 1_000_000}) })
	w.At(2*time.Second, func() { w.disk(t).Set(simdisk.EIORead, simdisk.Rate{}) })
	notice, count, _ := strings.Cut(strings.TrimSpace(w.finish(t).log), "\n")
	require.Contains(t, notice, "retry storm")
	failures, err := strconv.Atoi(count)
	require.NoError(t, err)
	const burst, perSecond = 100, 100
	require.InDelta(t, burst+perSecond, failures, 10)
}

func TestStallsNameTheGoroutineAndReplay(t *testing.T) {
	const inMain = `.*\ngoroutine 101\n(  in .*\n)*  in main\.`
	for command, want := range map[string]string{
		"busy":         `^busy loop: used more than 300ms of CPU time in one simulated second` + inMain + `busyLoop at faults.go:\d+`,
		"hang":         `^hang: a goroutine waited for 300ms of real time` + inMain + `sleepForReal`,
		"leak":         `^runaway memory: uses more than 48 MiB` + inMain + `leak`,
		"leak\tslowly": `^runaway memory: uses more than 48 MiB` + inMain + `leak`,
		"fill":         `^runaway disk use: its files hold more than 48 MiB` + inMain + `fillDisk`,
	} {
		t.Run(command, func(t *testing.T) {
			monitor := &kernel.Monitor{MemoryLimit: 48 << 20}
			if command == "busy" || command == "hang" {
				monitor = &kernel.Monitor{LoopLimit: 300 * time.Millisecond}
			}
			run := func() *world {
				w := newWorld(t, 1, command)
				w.config.Monitor = monitor
				return w.finish(t)
			}
			first, again := run(), run()
			require.Regexp(t, want, first.exit.Message)
			require.Equal(t, kernel.Crashed, first.exit.Kind)
			require.Equal(t, []string{first.exit.Message, first.log}, []string{again.exit.Message, again.log})
			require.Equal(t, first.Event(), again.Event(), "both runs stop at the same event")
		})
	}
}
