//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"context"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

func onlySweep(t *testing.T) {
	testtier.FullOnly(t)
	setFlag(t, "tornpage.strategy", "sweep")
	setFlag(t, "tornpage.seed", "1")
}

func TestSweepReportsItsPoints(t *testing.T) {
	onlySweep(t)
	setFlag(t, "tornpage.seeds", "12")
	requireOutput(t, keyValue(""), `12 plans of the sweep disturbed [1-9]\d* of \d+ points`)
}

// The server's recovery removes a file after a rename, and a crash there leaves it unable to start. No run
// without faults reaches that code, so only a pair of disturbances finds it.
func TestSweepReachesRecovery(t *testing.T) {
	onlySweep(t)
	s := serving(func() {
		if _, err := os.Stat("repairing"); err == nil {
			log.Print("a repair was interrupted")
		}
		if os.Rename("starting", "repairing") == nil {
			os.Remove("repairing")
		}
		os.WriteFile("new", nil, 0o600)
		os.Rename("new", "starting")
		os.Remove("starting")
		log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})))
	})
	s.RecoveryTime, s.LogFailures = 2*time.Second, []string{"a repair was interrupted"}
	s.Put, s.Get, s.Contracts = nil, nil, []plaingo.Contract{pings()}
	s.SkipFaults = []string{"power-off", "zone-down", "cut", "stall", "fail-sync"}

	result := plaingo.Survey(t, s, time.Minute, ".")
	if simulated() {
		return
	}
	if len(result.Failures) != 1 || result.Plans > 120 || strings.Count(result.Failures[0].Plan, "kill store") < 2 {
		t.Fatalf("want a plan with two kills among the first 120, got %+v", result)
	}
	if plan := result.Failures[0].Plan; !strings.Contains(plan, "# rename during recovery in plaingo_test.TestSweepReachesRecovery") {
		t.Errorf("the plan does not name its call sites:\n%s", plan)
	}
}

// The server lets clients read a value while its sync is in progress. One client alone never sees that.
func TestSweepFindsReadsOfUnsyncedData(t *testing.T) {
	onlySweep(t)
	s := readOnly(func() {
		var writing sync.Mutex
		log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			name := r.URL.Path[1:]
			if r.Method == http.MethodGet {
				value, _ := os.ReadFile(name)
				w.Write(value)
				return
			}

			value, _ := io.ReadAll(r.Body)
			writing.Lock()
			defer writing.Unlock()
			os.WriteFile("new", value, 0o600)
			syncPath("new")
			os.Rename("new", name)
			syncPath(".")
		})))
	})
	s.SkipFaults = only("power-off", "stall")

	result := plaingo.Survey(t, s, time.Minute, ".")
	if simulated() {
		return
	}
	if len(result.Failures) != 1 || !regexp.MustCompile(`sync-delay=|call store stall`).MatchString(result.Failures[0].Plan) {
		t.Fatalf("want a failure with delayed syncs, got %+v", result)
	}
	t.Logf("found after %d plans: %s", result.Plans, result.Failures[0].Message)
}

func syncPath(name string) {
	f, _ := os.Open(name)
	f.Sync()
	f.Close()
}

// pings only keeps the server named store busy.
func pings() plaingo.Freeform {
	ping := func(ctx context.Context) error {
		_, err := call(ctx, "GET", "ping", "")
		return err
	}
	client := func(ctx context.Context, _ *rand.Rand) error { return ping(ctx) }
	return plaingo.Freeform{Clients: map[string]func(context.Context, *rand.Rand) error{"ping": client}, Check: ping}
}
