package kvtest_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/simtest/kvtest"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

// reportOf replays a plan that must fail, and returns the text and the HTML report.
func reportOf(t *testing.T, s kvtest.Scenario, plan string) (text, html string) {
	t.Helper()
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("x.plan", []byte("tornpage plan 1\nscenario TestStore "+plan+"\n"), 0o600))
	w := watch(t, "TestStore", run(s), "plan=x.plan", "report=out")
	require.Len(t, w.errors, 1)
	reports, err := filepath.Glob("out/*.html")
	require.NoError(t, err)
	require.Len(t, reports, 1)
	content, err := os.ReadFile(reports[0])
	require.NoError(t, err)
	return w.errors[0], string(content)
}

// A time for shrinking applies to a named plan too, whose file stays as it is.
func TestNamedPlanShrinksForATime(t *testing.T) {
	t.Chdir(t.TempDir())
	const plan = "tornpage plan 1\nscenario TestStore clients=1 ops=1\nseed 7\nat 1ms for 1ms pause c1\n"
	require.NoError(t, os.WriteFile("x.plan", []byte(plan), 0o600))
	s := scenario(func(host.Machine) { panic("broken") })
	w := watch(t, "TestStore", run(s), "plan=x.plan", "shrink=1m")
	require.Len(t, w.errors, 1)
	small, err := os.ReadFile("testdata/tornpage/TestStore/7.plan")
	require.NoError(t, err)
	require.NotContains(t, string(small), "pause")
	named, err := os.ReadFile("x.plan")
	require.NoError(t, err)
	require.Equal(t, plan, string(named))

	// The same result adds no copy, and shrinking the saved plan leaves it as it is.
	watch(t, "TestStore", run(s), "plan=x.plan", "shrink=1m")
	require.NoFileExists(t, "testdata/tornpage/TestStore/7-2.plan")
	watch(t, "TestStore", run(s), "plan=testdata/tornpage/TestStore/7.plan", "shrink=1m")
	require.Equal(t, string(small), filesBelow(t, ".")["testdata/tornpage/TestStore/7.plan"])
}

func TestReportShowsErrorOfDo(t *testing.T) {
	s := scenario(files)
	s.Do = func(c *kvtest.Client, _ *checkers.Op) error {
		c.Sleep(time.Second)
		_, err := c.Call("store", 9, nil)
		return err
	}
	for _, harmlessFault := range []string{"", "at 0s link c1 <-> store delay=1ms"} {
		text, html := reportOf(t, s, "clients=1 ops=1 after=1\nseed 1\n"+harmlessFault)
		for _, report := range []string{text, html} {
			require.Contains(t, report, "Operations still fail")
			require.Regexp(t, `the client got this error \d+ times: .*port 9: dial store: connection refused`, report)
		}
	}
}

func TestReportShowsLineOfPanic(t *testing.T) {
	message := strings.Repeat("long ", 50) + "end"
	text, html := reportOf(t, scenario(func(m host.Machine) {
		m.Listen(port, func(host.Conn) { panic(message) })
		m.Sleep(time.Hour)
	}), "clients=1 ops=1\nseed 1")
	for _, report := range []string{text, html} {
		require.Contains(t, report, message)
		require.Regexp(t, `TestReportShowsLineOfPanic\S* at causes_test.go:\d+`, report)
	}
	require.NotContains(t, text, "tornpage/sim.")
}

// inMemory serves values from memory. It shows a write to readers at once, and
// acknowledges it after the delay.
func inMemory(delay time.Duration) func(host.Machine) {
	return func(m host.Machine) {
		value := make([]byte, 8)
		m.Mark("store.empty")
		m.Logf("starting without data")
		m.Listen(port, func(c host.Conn) {
			m.Go("client", func() {
				for request, err := c.Recv(nil); err == nil; request, err = c.Recv(nil) {
					if len(request) == 16 {
						value = bytes.Clone(request[8:])
						m.Sleep(delay)
					}
					c.Send(value)
				}
			})
		})
		m.Sleep(time.Hour)
	}
}

func TestReportShowsDirtyRead(t *testing.T) {
	s := scenario(inMemory(time.Minute))
	s.Next = func(_ *host.Rand, op *checkers.Op) {
		op.Kind = map[int]checkers.Kind{0: checkers.Get, 1: checkers.Put, 2: checkers.Get}[op.Worker]
	}
	text, html := reportOf(t, s, "clients=2 keys=1 ops=4 after=0 only=1:0,2:1\nseed 1")
	require.Regexp(t, `the outcome is unknown. Operation \d, sent to store. Error: no answer from store within`, text)
	require.Regexp(t, `Client 2 reads key 0 and sees 1. Called at event \d+. Operation \d, answered by store`, text)
	require.Contains(t, text, "store reaches mark store.empty. It has reached this mark 2 times.")
	require.Contains(t, text, "store logs: starting without data")
	require.NotContains(t, text, "decisive")
	for _, want := range []string{"Client 2 reads key 0 and sees 1.", "answered by store", "store reaches mark store.empty."} {
		require.Contains(t, html, want)
	}
}

func TestReportShowsIgnoredSyncError(t *testing.T) {
	text, html := reportOf(t, scenario(func(m host.Machine) { files(deaf{m}) }),
		"clients=1 keys=1 ops=1 writes=100 after=0\nseed 1\nafter 1 io.write disk server/disk fail-sync")
	require.Regexp(t, `A sync of server/disk fails with an I/O error.\n.*receives a commit acknowledgement`, text)
	require.Contains(t, html, "A sync of server/disk fails with an I/O error.")
}

func TestReportShowsIgnoredDiskErrors(t *testing.T) {
	s := scenario(func(m host.Machine) {
		f, _ := m.Disk("disk").Open("file", host.ClassData, true)
		f.WriteAt([]byte("data"), 0)
		m.Sleep(20 * time.Millisecond)
		f.WriteAt([]byte("more"), 1<<16)
		f.ReadAt(make([]byte, 4), 0)
		inMemory(0)(m)
	})

	for fault, want := range map[string]string{
		"eio-read":  "A read of server/disk fails with an I/O error.",
		"eio-write": "A write to server/disk fails with an I/O error.",
		"full":      "A write to server/disk fails for lack of space.",
	} {
		text, _ := reportOf(t, s, "clients=1 ops=1 writes=100\nseed 1\nat 10ms for 50ms disk server/disk "+fault)
		require.Contains(t, text, want)
		require.Contains(t, text, "read by the final check")
	}
}

// A start after which the server has served clients is no part of a crash loop.
func TestReportCountsOnlyFailedStarts(t *testing.T) {
	text, _ := reportOf(t, scenario(func(m host.Machine) {
		if m.Boot() > 2 {
			m.Exit(io.ErrUnexpectedEOF)
		}
		m.Go("server", func() { files(m) })
		m.Sleep(200 * time.Millisecond)
		m.Exit(io.ErrShortWrite)
	}), "clients=1 ops=200 think=20ms writes=0\nseed 1\nat 0s for 1ms pause c1")

	require.Contains(t, text, "store exits: short write.\n")
	require.Regexp(t, `> .* store exits: unexpected EOF. The next \d+ starts fail`, text)
	require.Equal(t, 1, strings.Count(text, "starts fail"), "each fact appears once")
}

// mirrored keeps each value with a version on the first so many of two disks. Every
// request takes the newest copy and rewrites all of them, which also repairs a lost disk.
func mirrored(copies int) kvtest.Scenario {
	s := scenario(func(m host.Machine) {
		disks := []host.Disk{m.Disk("a"), m.Disk("b")}[:copies]
		latch := host.NewLatch(m, host.WaitDataWrite)
		must := func(err error) {
			if err != nil {
				m.Exit(err)
			}
		}
		answer := func(request []byte) []byte {
			latch.Lock()
			defer latch.Unlock()
			name, newest := fmt.Sprint(request[:8]), make([]byte, 16)
			for _, disk := range disks {
				if f, err := disk.Open(name, host.ClassData, false); !errors.Is(err, host.ErrNotExist) {
					must(err)
					found := make([]byte, 16)
					_, err = f.ReadAt(found, 0)
					if must(err); bytes.Compare(found, newest) > 0 {
						newest = found
					}
				}
			}
			binary.BigEndian.PutUint64(newest, binary.BigEndian.Uint64(newest)+1)
			copy(newest[8:], request[8:])
			for _, disk := range disks {
				must(replace(disk, name, newest))
			}
			return newest[8:]
		}
		m.Listen(port, func(c host.Conn) {
			m.Go("client", func() {
				for request, err := c.Recv(nil); err == nil; request, err = c.Recv(nil) {
					c.Send(answer(request))
				}
			})
		})
		m.Sleep(time.Hour)
	})
	s.World.Machines[0].Disks = []sim.Disk{{Name: "a"}, {Name: "b"}}
	s.DiskLosses = 1
	return s
}

func TestDiskLosses(t *testing.T) {
	t.Chdir(t.TempDir())
	w := watch(t, "TestStore", run(mirrored(2)), testtier.Pick("seeds=1", "seeds=10"))
	require.Empty(t, w.errors)
	require.NotContains(t, w.logs[0], "replication was not tested")

	w = watch(t, "TestStore", run(mirrored(1)), "seeds=1", "shrink=50") // the fixed plans find it
	require.Len(t, w.errors, 1)
	require.Regexp(t, `cause: +"disk server/a lose"`, w.errors[0])

	undeclared := mirrored(1)
	undeclared.DiskLosses = 0
	w = watch(t, "TestOther", run(undeclared), "seed=1")
	require.Contains(t, w.logs[0], "replication was not tested: set Scenario.DiskLosses")

	undeclared.DiskLosses = 2
	require.Contains(t, watch(t, "TestOther", run(undeclared)).errors[0], "DiskLosses is 2, but the world has 2 disks")
}

// A replayed plan has a needed fault, one that affects nothing but prolongs the run,
// and one that takes effect and does not matter.
func TestOnlyNeededFaultsAreDecisive(t *testing.T) {
	text, html := reportOf(t, mirrored(1), `clients=1 keys=1 ops=2 writes=100 think=0s after=0
seed 1
at 0s for 1ms disk server/a slow=2x
at 100ms disk server/a lose
at 200ms for 1ms disk server/b full`)
	require.Equal(t, 1, strings.Count(text, "decisive"))
	require.Regexp(t, `Disk server/a is lost.*\[decisive\]`, text)
	require.NotContains(t, text, "server/b")
	require.Equal(t, 1, strings.Count(html, "<b>decisive</b>"))
	require.Regexp(t, `Disk server/a is lost[^\n]*<b>decisive</b>`, html)
}
