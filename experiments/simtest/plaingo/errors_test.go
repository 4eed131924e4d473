//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	"tornpage/experiments/simtest/plaingo"
)

// busyCounter is a correct counter, but rejects a request that overlaps another one.
func busyCounter() plaingo.Scenario {
	s := racyCounter()
	s.Servers[0] = plaingo.Server{Name: "store", Main: func() {
		var last atomic.Int64
		http.ListenAndServe(":8080", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			n := last.Load()
			if !last.CompareAndSwap(n, n+1) {
				http.Error(w, fmt.Sprint("lost number ", n), http.StatusInternalServerError)
				return
			}
			fmt.Fprint(w, n+1)
		}))
	}}
	return s
}

func TestPassListsErrorsWithoutACause(t *testing.T) {
	onlySeed1(t)
	setFlag(t, "test.v", "true")
	requireOutput(t, busyCounter(), `ErrorFailures:\n  Custom counter returned "500 .*lost number \d+" \d+ times, first in seed 1 \(dense\)\n\S`)
}

func TestErrorFailureNamesItsRace(t *testing.T) {
	onlySeed1(t)
	setFlag(t, "tornpage.shrink", "150")
	setFlag(t, "tornpage.nearby", "0")
	removeSavedPlans(t)
	s := busyCounter()
	s.ErrorFailures = []string{"lost number"}
	requireOutput(t, s, `(?s)errors broken: Custom counter returned "500.*\n  >[^\n]*gets an error.*delay: a goroutine of store waits for \S+ before \S*errors_test.go`)
}

func TestFaultsAndTimeoutsExplainErrors(t *testing.T) {
	s := scenario(plaingo.Server{Package: "./testdata/store"})
	s.ErrorFailures = []string{"."}
	replay(t, s, "ops=20 writes=100\nafter 3 rename.ends on store for 1ms kill store", "passes")
	replay(t, s, "ops=20 writes=100 timeout=50ms\nafter 3 rename.begins on store for 500ms call store stall", "passes")
}

func TestServersErrorIsNotBlamedOnTheNetwork(t *testing.T) {
	onlySeed1(t)
	s := readOnly(func() { http.ListenAndServe(":8080", http.NotFoundHandler()) })
	requireOutput(t, s, `(?m)^the server answers only with errors, even without faults: 404 Not Found`)
}

// The user's check names no operation, and many follow the race.
func TestTimelineHasTheDelayedOperation(t *testing.T) {
	replay(t, racyCounter(), "ops=200 think=4ms timeout=1s\nconfig disk.profile=fast\nat 1ms delay store main.go:15 100ms",
		`(?s)timeline.*and gets 1\. Called at.* 1\d\dms  Client \d calls Custom counter\(1\) and gets 1\. Called at`)
}

// A client's first request stays out of the history if it fails.
func TestTimelineHasADelayedFirstRequest(t *testing.T) {
	s := readOnly(func() {
		var requests, busy atomic.Int64
		http.ListenAndServe(":8080", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if busy.Load() > 0 {
				http.Error(w, "busy", http.StatusInternalServerError)
			} else if requests.Add(1) == 2 {
				busy.Store(1)
				busy.Store(0) // delayed
			}
		}))
	})
	s.ErrorFailures = []string{"busy"}
	replay(t, s, "ops=20 writes=0 think=40ms timeout=5ms\nat 0s delay store plaingo_test/errors_test.go:75 300ms", `(?s)timeline.*Client 1 reads key \d+ and gets an error\. Called at`)
}
