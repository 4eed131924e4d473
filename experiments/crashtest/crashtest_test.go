package crashtest_test

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/crashtest"
)

// observedTest collects the output of a test that may fail.
type observedTest struct {
	testing.TB
	logs, failure string
}

func (o *observedTest) Logf(format string, args ...any) { o.logs += fmt.Sprintf(format+"\n", args...) }
func (o *observedTest) Error(args ...any)               { o.failure += fmt.Sprint(args...) }
func (o *observedTest) Fatalf(format string, args ...any) {
	o.failure += fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func observe(t *testing.T, test crashtest.Test, flags ...string) *observedTest {
	for _, f := range flags {
		name, value, _ := strings.Cut("crashtest."+f, "=")
		require.NoError(t, flag.Set(name, value))
		defer flag.Set(name, "")
	}
	o := &observedTest{TB: t}
	var done sync.WaitGroup
	done.Go(func() { crashtest.Run(o, test) })
	done.Wait()
	return o
}

// saveConfig replaces the file "config" with the steps of a script.
func saveConfig(script string) crashtest.Test {
	return crashtest.Test{
		Setup:    func(fsys *crashtest.FS) error { return runScript(fsys, "write config 0 1 o") },
		Workload: func(fsys *crashtest.FS) error { return runScript(fsys, script+"; ack") },
		Check: func(fsys *crashtest.FS, acked []string) error {
			data, err := fsys.ReadFile("config")
			if err != nil || string(data) == "n" || string(data) == "o" && len(acked) == 0 {
				return err
			}
			return fmt.Errorf("config holds %q", data)
		},
	}
}

const (
	safeSave     = "write tmp 0 1 n; sync tmp; rename tmp config; sync ."
	unsyncedSave = "write tmp 0 1 n; rename tmp config; sync ."
)

func TestFindings(t *testing.T) {
	for _, c := range []struct {
		script string
		model  crashtest.Model
		cause  string
	}{
		{"truncate config 0; write config 0 1 n; sync config", crashtest.Kill, "Nothing was lost: the process stopped after the truncation of config"},
		{"write tmp 0 1 n; sync tmp; rename tmp config", crashtest.Ext4, "was acknowledged, but the rename of tmp to config before it did not persist."},
		{unsyncedSave, crashtest.Ext4, "The rename of tmp to config persisted, but the write of 1 byte at offset 0 of tmp before it did not."},
		{"write tmp 0 1 n; sync tmp; rename tmp config; sync config", crashtest.POSIX, "was acknowledged, but the rename of tmp to config before it did not persist."},
	} {
		f := crashtest.ExpectFailure(t, saveConfig(c.script), "config holds")
		require.Equal(t, c.model, f.Models[0])
		require.Contains(t, f.String(), c.cause)
		require.Regexp(t, `at model_test.go:\d+ < .*crashtest_test.go:\d+\n`, f.String())
	}
}

func TestErrorWithoutCrash(t *testing.T) {
	test := saveConfig(safeSave)
	test.Fail = "write:ENOSPC"
	test.Workload = func(fsys *crashtest.FS) error {
		_ = fsys.WriteFile("tmp", []byte("n"), 0o644)
		return runScript(fsys, "sync tmp; rename tmp config")
	}
	require.Contains(t, crashtest.ExpectFailure(t, test, "config holds").String(), "No crash is needed")
}

func TestSaveReplayExport(t *testing.T) {
	t.Chdir(t.TempDir())
	broken := saveConfig(unsyncedSave)
	first := observe(t, broken)
	// Only a search tries the fix.
	confirmation := regexp.MustCompile(`Confirmed: with this sync .*\n`)
	require.Regexp(t, confirmation, first.failure)
	first.failure = confirmation.ReplaceAllString(first.failure, "")
	require.Equal(t, first.failure, observe(t, broken, "images=1").failure, "the saved failure runs first")
	saved, _ := filepath.Glob("testdata/crashtest/*/*")
	require.Len(t, saved, 1)

	fixed := observe(t, saveConfig(safeSave))
	require.Empty(t, fixed.failure)
	require.Contains(t, fixed.logs, "the workload made different calls")
	require.Regexp(t, `posix: no finding in \d+ crash images \(6 operations, enumerated exhaustively\)`, fixed.logs)
	require.Contains(t, observe(t, saveConfig(safeSave), "images=2", "seed=7").logs, "sampled with seed 7")

	broken.Workload = func(*crashtest.FS) error { return errors.New("a replay needs no workload") }
	require.Equal(t, first.failure, observe(t, broken, "replay="+saved[0], "export=out").failure)
	data, err := os.ReadFile("out/TestSaveReplayExport/config")
	require.NoError(t, err)
	require.Equal(t, []byte{0}, data)
	require.Contains(t, observe(t, broken, "replay="+saved[0], "export=out").failure, "it is not empty")

	require.NoError(t, os.WriteFile(saved[0], []byte("\n{}"), 0o644))
	require.Contains(t, observe(t, saveConfig(safeSave)).failure, "line 2: want a header")
}

func TestMisuse(t *testing.T) {
	t.Chdir(t.TempDir())
	noSetup := saveConfig(safeSave)
	noSetup.Setup = nil
	require.Contains(t, observe(t, noSetup).failure, "fails before the workload's first operation")
	require.Contains(t, observe(t, crashtest.Test{}).failure, "needs a Workload and a Check")
	require.Contains(t, observe(t, saveConfig("ack")).failure, "changed no file")
	require.Contains(t, observe(t, noSetup, "images=many").failure, "want a positive number")
	require.NoDirExists(t, "testdata")
}

func TestCheckDoesNotReturn(t *testing.T) {
	for name, c := range map[string]struct {
		subprocess bool
		misbehave  func()
		want       string
	}{
		"panic":      {false, func() { panic("boom") }, `panicked: boom\nat crashtest_test.go:\d+`},
		"goexit":     {false, runtime.Goexit, "return an error instead"},
		"child":      {true, func() { panic("boom") }, `panicked: boom\nat crashtest_test.go:\d+`},
		"fatal":      {true, func() { log.Fatal("boom") }, `ended its process \(exit status 1\): .*boom`},
		"background": {true, func() { go func() { panic("boom") }(); select {} }, `panic: boom\nat crashtest_test.go:\d+`},
	} {
		t.Run(name, func(t *testing.T) {
			test := saveConfig(unsyncedSave)
			check := test.Check
			test.Subprocess = c.subprocess
			test.Check = func(fsys *crashtest.FS, acked []string) error {
				if check(fsys, acked) != nil {
					c.misbehave()
				}
				return nil
			}
			require.Len(t, crashtest.ExpectFailure(t, test, c.want).Lost, 1)
		})
	}
}

func TestHang(t *testing.T) {
	for _, subprocess := range []bool{false, true} {
		t.Run(fmt.Sprint("subprocess=", subprocess), func(t *testing.T) {
			test := saveConfig(safeSave)
			test.Subprocess, test.Timeout = subprocess, 20*time.Millisecond
			test.Check = func(*crashtest.FS, []string) error { select {} }
			crashtest.ExpectFailure(t, test, "did not return within 20ms")
		})
	}
}

func TestReduction(t *testing.T) {
	f := crashtest.ExpectFailure(t, crashtest.Test{
		MaxImages: 300,
		Setup:     func(fsys *crashtest.FS) error { return runScript(fsys, "write data 0 20480 o") },
		Workload: func(fsys *crashtest.FS) error {
			var writers sync.WaitGroup
			for i := range 20 {
				writers.Go(func() { runScript(fsys, fmt.Sprintf("write data %d 1024 n", i*1024)) })
			}
			writers.Wait()
			return runScript(fsys, "ack")
		},
		Check: func(fsys *crashtest.FS, acked []string) error {
			if data, _ := fsys.ReadFile("data"); len(acked) > 0 && data[3072] == 'o' && data[17408] == 'o' {
				return errors.New("both copies are stale")
			}
			return nil
		},
	}, "stale")
	require.ElementsMatch(t, []string{"write of 1024 bytes at offset 3072 of data", "write of 1024 bytes at offset 17408 of data"}, f.Lost)
}

// One unsafe step is found among far more operations than the sample has images.
func TestRareCallSiteIsSampled(t *testing.T) {
	test := saveConfig("")
	test.MaxImages = 200
	test.Workload = func(fsys *crashtest.FS) error {
		for i := range 2000 {
			runScript(fsys, fmt.Sprintf("write log %d 10 x; sync log", i*10))
			if i == 1200 {
				runScript(fsys, "write tmp 0 1 n; rename tmp config; sync config; sync .")
			}
		}
		return nil
	}
	crashtest.ExpectFailure(t, test, "config holds")
}

func TestSectorSize(t *testing.T) {
	test := crashtest.Test{
		Setup:    func(fsys *crashtest.FS) error { return runScript(fsys, "write page 0 8192 o") },
		Workload: func(fsys *crashtest.FS) error { return runScript(fsys, "write page 0 8192 n") },
		Check: func(fsys *crashtest.FS, _ []string) error {
			if data, _ := fsys.ReadFile("page"); data[0] != data[8191] {
				return errors.New("torn page")
			}
			return nil
		},
		SectorSize: 4096,
		AtomicOnly: true,
	}
	crashtest.ExpectFailure(t, test, "torn page")

	// No sector keeps a kill from ending a write in the page cache.
	test.SectorSize = 8192
	crashtest.ExpectFailure(t, test, "torn page")

	test.Workload = func(fsys *crashtest.FS) error { return runScript(fsys, "write page 0 4096 n") }
	test.Check = func(fsys *crashtest.FS, _ []string) error {
		if data, _ := fsys.ReadFile("page"); data[0] != data[4095] || data[0] == 0 {
			return errors.New("torn block")
		}
		return nil
	}
	crashtest.Run(t, test)
	test.SectorSize = 512
	crashtest.ExpectFailure(t, test, "torn block")
}

// A second fsync succeeds without writing what the failed one dropped.
func TestRetriedSync(t *testing.T) {
	test := saveConfig("")
	test.AtomicOnly = true
	test.Workload = func(fsys *crashtest.FS) error {
		if runScript(fsys, "write tmp 0 1 n; sync tmp") != nil && runScript(fsys, "sync tmp") != nil {
			return errors.New("cannot sync")
		}
		return runScript(fsys, "rename tmp config")
	}
	crashtest.Run(t, test)
	test.Fail = "sync:EIO"
	require.Contains(t, crashtest.ExpectFailure(t, test, "config holds").String(), "a sync of tmp failed with EIO")
}

// The failure of one sync reaches each File that was open, once.
func TestSyncErrorReachesEachOpenFile(t *testing.T) {
	var failed []bool
	test := saveConfig(safeSave)
	test.Fail = "sync:EIO:1"
	workload := test.Workload
	test.Workload = func(fsys *crashtest.FS) error {
		first, _ := fsys.Open("config")
		second, _ := fsys.Open("config")
		if first.Sync() != nil {
			failed = []bool{first.Sync() != nil, fsys.Sync("config") != nil, second.Sync() != nil, second.Sync() != nil}
		}
		return workload(fsys)
	}

	crashtest.Run(t, test)
	require.Equal(t, []bool{false, false, true, false}, failed)
}

func TestCrashedRecoveryIsSavedAndReplayed(t *testing.T) {
	t.Chdir(t.TempDir())
	test := saveConfig(safeSave)
	test.Recover = func(fsys *crashtest.FS) error {
		data, err := fsys.ReadFile("config")
		return errors.Join(err, fsys.WriteFile("config", data, 0o644))
	}
	first := observe(t, test).failure
	require.Contains(t, first, "second crash")
	saved, _ := filepath.Glob("testdata/crashtest/*/*")
	require.Len(t, saved, 1)
	require.Equal(t, first, observe(t, test, "replay="+saved[0]).failure)
}
