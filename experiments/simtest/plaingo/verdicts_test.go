//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

// setFlag sets a flag of the test's own process until the test ends.
func setFlag(t *testing.T, name, value string) {
	if !simulated() {
		before := flag.Lookup(name).Value.String()
		t.Cleanup(func() { flag.Set(name, before) })
		flag.Set(name, value)
	}
}

// withSecondServer adds a server that no client uses. Its main function learns whether it has run before.
func withSecondServer(main func(restarted bool)) plaingo.Scenario {
	s := keyValue("")
	s.Servers = append(s.Servers, plaingo.Server{Name: "second", Main: func() {
		_, err := os.Stat("started")
		os.WriteFile("started", nil, 0o600)
		dir, _ := os.Open(".")
		dir.Sync()
		main(err == nil)
		time.Sleep(time.Hour)
	}})
	return s
}

func TestServerMustStayUp(t *testing.T) {
	replay(t, withSecondServer(func(restarted bool) {
		net.Listen("tcp", ":80")
		if restarted {
			time.Sleep(1500 * time.Millisecond)
			log.Fatal("my files are corrupt")
		}
	}), "ops=4", `uptime broken: server second does not stay up after the faults: exit status 1: my files are corrupt`)
}

func TestServerMustListenAgain(t *testing.T) {
	replay(t, withSecondServer(func(restarted bool) {
		if !restarted {
			net.Listen("tcp", ":80")
		}
	}), "ops=4", `(?s)uptime broken: server second runs, but does not listen again.*goroutines of second`)
}

func TestFinalCrashFollowsSkipFaults(t *testing.T) {
	for _, c := range []struct{ mode, skip, want string }{
		{"nosync", "kill", "durable broken"},
		{"nosync", "power-off zone-down", "passes"},
		{"memory", "power-off zone-down", "durable broken"},
		{"memory", "power-off zone-down kill", "durable broken"},
		{"memory", "power-off zone-down kill sigterm", "passes"},
	} {
		s := keyValue(c.mode)
		s.SkipFaults = strings.Fields(c.skip)
		replay(t, s, "ops=30", c.want)
	}
}

func TestFewPlansAndUnreachedMarksAreReported(t *testing.T) {
	onlySeed1(t)
	setFlag(t, "test.v", "true")
	s := keyValue("")
	s.LogMarks = map[string]string{"recovery": "recovered [1-9]", "snapshot": "installed a snapshot"}
	requireOutput(t, s, `warning: no plan reached 1 of 2 marks: snapshot\nwarning: seeds generated only 1 plan.* -tornpage.seeds=100`)
}

func TestUntestedFunctionFails(t *testing.T) {
	onlySeed1(t)
	contract := pairs()
	contract.Clients["swap"] = func(context.Context, *rand.Rand) error {
		return fmt.Errorf("%w: not implemented", plaingo.ErrAborted)
	}
	requireOutput(t, toy("", contract), `plaingo: Freeform swap was not tested: .* not implemented`)
}

func TestSilentFeedFails(t *testing.T) {
	silent := func(ctx context.Context, _ int64, _ func(plaingo.Change)) error {
		<-ctx.Done()
		return ctx.Err()
	}
	replay(t, toy("", plaingo.Feed{Put: putRevision, Watch: silent}), "ops=4", `feed broken: a watch is stuck at revision 0`)
}

func TestLogLines(t *testing.T) {
	s := keyValue("")
	s.LogMarks = map[string]string{"empty": "recovered 0"}
	replay(t, s, "ops=4\nafter 1 empty for 1ms kill db", `(?s)recovered 0 changes.*recovered 0 changes.*passes`)
	s.LogFailures = []string{"recovered [1-9]"}
	replay(t, s, "ops=10", `assertion broken: db logged a line that matches .*\n.*recovered \d+ changes`)
}

func TestReplacedDisk(t *testing.T) {
	s := withFollowers(keyValue(""), "")
	replay(t, s, "ops=60\nat 200ms operator replace-disk r1", `(?s)replaces the disk of r1.*passes`)
	replay(t, s, "ops=60\nat 200ms operator replace-disk db", `linear broken`)
}

func TestActionsMustEnd(t *testing.T) {
	s := keyValue("")
	s.Actions = []plaingo.Action{
		{Name: "fail", Run: func(context.Context, *plaingo.Operator, string) error { return errors.New("no leader") }},
		{Name: "hang", Run: func(context.Context, *plaingo.Operator, string) error {
			time.Sleep(time.Hour)
			return nil
		}},
	}
	replay(t, s, "ops=4\nat 10ms operator fail db",
		`(?s)operator broken: action fail on db still fails.*no leader.*10ms  The operator action fail is requested for db`)
	replay(t, s, "ops=4\nat 10ms operator hang db", `operator broken: Action hang has not returned`)
	replay(t, s, "ops=4\nat 10ms operator upgrade db", `server db has no Upgrade`)
	replay(t, s, "ops=4\nat 10ms operator fial db", `unknown operator action "fial"`)
}

func TestModelFailureHasAReport(t *testing.T) {
	testtier.FullOnly(t)
	dir := ""
	if !simulated() {
		dir = t.TempDir()
	}
	setFlag(t, "tornpage.report", dir)
	replay(t, toy("racy", counterModel()), "ops=20 think=0s",
		`(?s)model broken.*calls Custom counter\({"Add":true}\) and gets \d`)
	reports, _ := filepath.Glob(dir + "/*.html")
	if len(reports) != 1 {
		t.Fatalf("want one report, got %v", reports)
	}
	html, _ := os.ReadFile(reports[0])
	for _, want := range []string{"Porcupine", "{Add:true}", "calls Custom counter"} {
		if !strings.Contains(string(html), want) {
			t.Errorf("the report lacks %q", want)
		}
	}
}

// TestPlanOfEarlierRelease replays a plan that release e4f8b569 has shrunk and saved.
func TestPlanOfEarlierRelease(t *testing.T) {
	testtier.FullOnly(t)
	setFlag(t, "tornpage.plan", "testdata/e4f8b569.plan")
	setFlag(t, "tornpage.shrink", "0")
	s := scenario(plaingo.Server{Package: "./testdata/store", Args: []string{"-syncdir=false"}})
	requireOutput(t, s, `durable broken: put of client \d .* was lost: key 0 held \d+, .* saw 1 `)
}
