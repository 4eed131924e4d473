//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"context"
	"log"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

// filePerKey is a library that keeps each key in a file, which put writes under a lock.
func filePerKey(put func(key, value string)) plaingo.Scenario {
	var mu sync.Mutex
	return plaingo.Scenario{
		Open: func() error { syncPath("."); return nil },
		Put: func(_ context.Context, key, value string) error {
			mu.Lock()
			defer mu.Unlock()
			put(key, value)
			return nil
		},
		Get: func(_ context.Context, key string) (string, error) {
			mu.Lock()
			defer mu.Unlock()
			value, _ := os.ReadFile(key)
			return string(value), nil
		},
	}
}

// putBy returns a put that takes some steps, such as "write tmp" or "sync .". KEY stands for the key's file.
func putBy(steps ...string) func(key, value string) {
	return func(key, value string) {
		for _, step := range steps {
			switch action, name, _ := strings.Cut(strings.ReplaceAll(step, "KEY", key), " "); action {
			case "write":
				os.WriteFile(name, []byte(value), 0o600)
			case "sync":
				syncPath(name)
			case "rename":
				os.Rename("tmp", name)
			}
		}
	}
}

func TestAdvice(t *testing.T) {
	const (
		puts     = "ops=6 keys=8 writes=100 think=20ms\nconfig fs.unsynced=lost"
		tornPuts = "ops=8 keys=8 writes=100 think=20ms"
		onePut   = "ops=2 keys=8 writes=100 after=0\nconfig fs.unsynced=lost"
		oneKey   = "ops=6 keys=1 writes=100 think=20ms\nconfig load.verify=on"
		replace  = `overwrite: \S*putBy\S* at advice_test.go:\d+ truncates a file and writes it again.*\n *fix: write a temporary file`
	)
	for _, c := range []struct {
		name, plan     string
		steps          []string
		want, unwanted string
	}{
		{"no directory sync", puts, []string{"write tmp", "sync tmp", "rename KEY"},
			`missing sync: fsync of the directory /data, right after this call and before the library relies.*\n.*\n *ext4: allows this`, "JournaledNames|overwrite:"},
		{"later rename persists", tornPuts, []string{"write tmp", "sync tmp", "rename KEY"},
			`missing sync: fsync of the directory /data, right after this call and before the library relies`, "lost: the creation"},
		{"directory synced too early", puts, []string{"write tmp", "sync tmp", "sync .", "rename KEY"},
			`lost: the rename.*\n( +in .*\n)* *missing sync: fsync of the directory /data, right after this call`, "late sync"},
		{"other file synced", tornPuts, []string{"write tmp", "write backup", "sync backup", "rename KEY", "sync ."},
			`missing sync: fsync of /data/tmp, right after this call and before the rename`, "late sync|overwrite:"},
		{"sync after rename", oneKey + " fs.unsynced=lost\nafter 6 sync.ends on library for 1ms power-off library-m",
			[]string{"write tmp", "rename KEY", "sync .", "sync KEY"}, `missing sync: fsync of /data/tmp, right after this call and before the rename`, "late sync"},
		{"ext4 saves the rename", puts, []string{"write tmp", "sync tmp", "rename KEY", "sync KEY"},
			"(?s)ext4: only POSIX.*set `JournaledNames: true`", "KnownFailures"},
		{"overwrite without sync", onePut, []string{"write KEY"}, replace, "missing sync"},
		{"overwrite in a paced plan", onePut + " load.period=2500us recovery.short=on", []string{"write KEY"}, replace, "missing sync"},
		{"kill within overwrite", oneKey + "\nafter 4 create.ends on library for 1ms kill library", []string{"write KEY", "sync KEY", "sync ."}, replace, "missing sync"},
		{"failed sync", "ops=4 keys=256 writes=100\nconfig fs.unsynced=lost\nafter 1 write.ends on library disk library-m/disk fail-sync", []string{"write tmp", "sync tmp", "rename KEY", "sync ."},
			regexp.QuoteMeta("set `SkipFaults: []string{\"fail-sync\"}`") + ".*the bug stays", "missing sync|KnownFailures"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := filePerKey(putBy(c.steps...))
			output := replayOutput(t, s, c.plan)
			if !regexp.MustCompile(c.want).MatchString(output) || regexp.MustCompile(c.unwanted+"|the server |sent a message|next message").MatchString(output) {
				t.Errorf("want a match of %s, and none of %s, in\n%s", c.want, c.unwanted, output)
			}
		})
	}
}

// The full disk only triggers the crash between the truncation and the write. A power failure there would do the same.
func TestTestedFixRulesOutSkipFaults(t *testing.T) {
	s := filePerKey(func(key, value string) {
		if err := os.WriteFile(key, []byte(value), 0o600); err != nil {
			log.Fatal(err)
		}
		syncPath(key)
		syncPath(".")
	})
	const plan = "ops=6 keys=1 writes=100 think=20ms\nconfig load.verify=on\nafter 4 create.ends on library for 5ms disk library-m/disk full"
	replay(t, s, plan, "(?s)no space left.*overwrite: .*option: [^\n]*set `KnownFailures")
}

func TestOptionRepeatsNoEntry(t *testing.T) {
	const plan = "ops=4 keys=256 writes=100\nconfig fs.unsynced=lost\nafter 1 write.ends on library disk library-m/disk fail-sync"
	s := filePerKey(putBy("write tmp", "sync tmp", "rename KEY", "sync ."))
	s.SkipFaults = []string{"fail-sync"}
	replay(t, s, plan, `option: .*delete the saved plan\. SkipFaults already has "fail-sync"`)

	s.SkipFaults, s.KnownFailures = nil, []string{"(dirty|durable) broken"}
	replay(t, s, plan, `option: .*delete the saved plan\. KnownFailures already accepts`)
}

// The power fails between the last write and the sync that the report would advise, and the server cannot do without that write.
func TestUselessSyncIsNotAdvised(t *testing.T) {
	s := withSecondServer(func(restarted bool) {
		if restarted {
			if currentVersion("a") != "3" {
				log.Print("bad file")
			}
			return
		}

		os.WriteFile("a", []byte("1"), 0o600)
		syncPath("a")
		syncPath(".")
		f, _ := os.OpenFile("a", os.O_WRONLY, 0)
		os.WriteFile("b", nil, 0o600)
		for _, text := range []string{"2", "3"} {
			f.WriteAt([]byte(text), 0)
			if text == "2" {
				os.Remove("b")
				syncPath(".")
			}
		}
	})
	s.LogFailures = []string{"bad file"}
	replay(t, s, slowOps+"\nconfig fs.unsynced=lost", `no fix found: a rerun with an fsync of /data/a after this call did not pass`)
}

func TestReportSuggestsShowsUnsyncedWrites(t *testing.T) {
	const plan = "ops=60 keys=1 writes=10 think=5ms timeout=1s\nconfig fs.unsynced=lost load.verify=on\nafter 1 rename.ends on library +90ms for 1ms power-off library-m"
	var mu sync.Mutex
	s := filePerKey(nil)
	s.Put = func(_ context.Context, key, value string) error {
		mu.Lock()
		defer mu.Unlock()
		putBy("write tmp", "sync tmp", "rename KEY")(key, value)
		time.Sleep(100 * time.Millisecond)
		syncPath(".")
		return nil
	}
	replay(t, s, plan, "set `ShowsUnsyncedWrites: true`")

	s.ShowsUnsyncedWrites = true
	replay(t, s, plan, "passes")
}

// A race has hundreds of delays. When the time is over, the report must not rerun the plan without each.
func TestReportKeepsToItsTime(t *testing.T) {
	testtier.FullOnly(t)
	if !simulated() {
		t.Chdir(t.TempDir()) // for the saved plan
	}
	setFlag(t, "tornpage.seed", "1")
	setFlag(t, "tornpage.shrink", "10ms")
	requireOutput(t, racyLibrary(), `(?s)linear broken.*note: the time of -tornpage.shrink has ended.*\(1?\d runs started\)`)
}
