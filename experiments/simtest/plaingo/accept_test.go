//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"context"
	"errors"
	"log"
	"net"
	"net/http"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
)

// carelessListener hides that an error of Accept is temporary, so that net/http stops serving.
type carelessListener struct{ net.Listener }

func (l carelessListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, errors.New(err.Error())
	}
	return conn, nil
}

// stopsAccepting is a server whose accept loop ends at its first error. It passes that to atEnd, and runs on.
func stopsAccepting(atEnd func(...any)) plaingo.Scenario {
	s := readOnly(func() {
		listener, _ := net.Listen("tcp", ":8080")
		atEnd(http.Serve(carelessListener{listener}, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})))
		ctx, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
		<-ctx.Done()
	})
	s.SkipFaults = only("kill", "eio-read", "eio-write", "full")
	return s
}

func TestAcceptError(t *testing.T) {
	retries := readOnly(func() {
		log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})))
	})
	for _, c := range []struct {
		name        string
		scenario    plaingo.Scenario
		fault, want string
	}{
		{"retries", retries, "accept-error", `(?s)too many open files; retrying.*passes`},
		{"exits", stopsAccepting(log.Fatal), "accept-error", `(?s)too many open files\n.*too many open files\n.*passes`},
		{"panics", stopsAccepting(log.Panic), "accept-error", `(?s)panic: accept.*passes`},
		{"stops-accepting", stopsAccepting(log.Print), "accept-error", `progress broken`},
		// Saved plans have this fault, which must go on waiting for the open of a file.
		{"no-descriptor", stopsAccepting(log.Print), "no-descriptor", `passes`},
	} {
		t.Run(c.name, func(t *testing.T) {
			replay(t, c.scenario, onlyReads+"\nafter 1 accept.ends on store for 10ms call store "+c.fault, c.want)
		})
	}
}

func TestSweepFindsAnAcceptLoopThatEnds(t *testing.T) {
	onlySweep(t)
	result := plaingo.Survey(t, stopsAccepting(log.Print), 40*time.Second, "progress broken")
	for _, f := range result.Failures {
		if strings.Contains(f.Message, "progress broken") && strings.Contains(f.Plan, "episode: accept-error") {
			t.Logf("found by plan %d", result.Plans)
			return
		}
	}
	if !simulated() {
		t.Errorf("no accept error has stopped the server: %+v", result)
	}
}
