//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"context"
	"log"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

func TestSettingsReachServersAndClients(t *testing.T) {
	s := readOnly(func() {
		file, _ := os.ReadFile("/etc/size")
		log.Print(string(file), " ", os.Getenv("SIZE"), " ", plaingo.SettingValue("size"))
		time.Sleep(time.Hour)
	})
	s.Settings = []plaingo.Setting{{Name: "size", Values: []string{"small", "large"}}}
	s.Servers[0].Env = []string{"SIZE=${size}/${other}"}
	s.Servers[0].Files = map[string]string{"/etc/size": "file-${size}"}
	s.Get = func(context.Context, string) (string, error) {
		log.Print("client sees ", plaingo.SettingValue("size"))
		return "", nil
	}
	replay(t, s, onlyReads, `file-small small/\$\{other\} small`)
	replay(t, s, onlyReads+"\nconfig app.size=large", `client sees large`)
	s.Settings[0].Values[1] = "very large"
	requireOutput(t, s, `value "very large" of setting size cannot stand in a plan`)
}

// deadlocked is a server that takes a lock for good at its first write.
func deadlocked() plaingo.Scenario {
	var mu sync.Mutex
	s := readOnly(func() {
		log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			mu.Lock()
			if r.Method == http.MethodGet {
				mu.Unlock()
				return
			}
			log.Print("compaction has begun")
			mu.Lock()
		})))
	})
	s.RecoveryTime, s.SkipFaults = 2*time.Second, []string{"kill", "power-off", "zone-down", "sigterm"}
	return s
}

func TestKnownStallNeedsItsCause(t *testing.T) {
	onlySeed1(t)
	setFlag(t, "tornpage.strategy", "swarm")
	setFlag(t, "tornpage.shrink", "0")
	if !simulated() {
		t.Chdir(t.TempDir()) // for the saved plan
	}
	s := deadlocked()
	s.KnownFailures = []string{"compaction has begun"}
	requireOutput(t, s, `(?s)^known failure at seed 1.*all 1 runs ended in known failures`)
	s.KnownFailures = []string{"progress broken", "snapshot has begun"}
	requireOutput(t, s, `(?s)^the known failure .progress broken. would match any stall.*its last log lines:\n.*compaction has begun`)
}

func TestSurveyReturnsFailures(t *testing.T) {
	testtier.FullOnly(t)
	result := plaingo.Survey(t, deadlocked(), time.Hour, "compaction has begun")
	if simulated() {
		return
	}
	if result.Plans != 1 || len(result.Failures) != 1 {
		t.Fatalf("want one plan that fails, got %+v", result)
	}
	f := result.Failures[0]
	if !strings.Contains(f.Message, "sync.Mutex.Lock") || !strings.HasPrefix(f.Plan, "tornpage plan 1") || f.CPU <= 0 {
		t.Errorf("the failure lacks its goroutines, plan or CPU time: %+v", f)
	}
}
