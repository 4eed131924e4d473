//go:build linux && (amd64 || arm64)

// Package wlog tests Prometheus' write-ahead log behind a small server. The server is a
// module of its own, because Prometheus would raise the versions of etcd's dependencies.
package wlog

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"tornpage/experiments/examples/servers/internal/survey"
	"tornpage/experiments/internal/excusetest"
	"tornpage/experiments/simtest/plaingo"
)

func call(ctx context.Context, method, body string) ([]byte, error) {
	request, _ := http.NewRequestWithContext(ctx, method, "http://db:8080/", strings.NewReader(body))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	if response.StatusCode != http.StatusOK {
		return nil, errors.New(response.Status)
	}
	return io.ReadAll(response.Body)
}

// padding makes a record span sectors, so that a power failure can tear it.
var padding = strings.Repeat(" ", 700)

func appendEntry(ctx context.Context, entry string) error {
	_, err := call(ctx, "POST", entry+padding)
	return err
}

func readEntries(ctx context.Context) (entries []string, err error) {
	body, err := call(ctx, "GET", "")
	if err != nil {
		return nil, err
	}

	err = json.Unmarshal(body, &entries)
	for i, entry := range entries {
		entries[i] = strings.TrimSuffix(entry, padding)
	}
	return entries, err
}

// scenario has no disk errors, because the server does nothing to recover from them.
func scenario() plaingo.Scenario {
	return plaingo.Scenario{
		Servers:      []plaingo.Server{{Name: "db", Package: ".", Dir: "server", Args: []string{"-sync-repair=${sync-repair}"}}},
		Settings:     []plaingo.Setting{{Name: "sync-repair", Values: []string{"false", "true"}}},
		Contracts:    []plaingo.Contract{plaingo.Log{Append: appendEntry, Read: readEntries}},
		RecoveryTime: 2 * time.Second,
		SkipFaults:   []string{"eio-read", "eio-write", "fail-sync", "full"},
	}
}

// lostEntry matches both bugs of Repair. It removes the damaged segment without having synced the copy
// of its good records. It also renames that segment first, and nothing looks for the new name after a crash.
// A client cannot tell these from other losses, so the server diagnoses them.
const lostEntry = `exit status 1: Repair has lost records`

// segmentGap is what a crash leaves while Repair removes the segments after the damaged one, oldest first.
const segmentGap = `exit status 1: get segment range: segments are not sequential`

var showsSymptoms = flag.Bool("symptoms", false, "show the bugs of Repair as a client sees them, which the test cannot excuse")

func withExcuses() plaingo.Scenario {
	s := scenario()
	s.KnownFailures = []string{lostEntry, segmentGap}
	if !*showsSymptoms && !survey.Collects() {
		s.Servers[0].Args = append(s.Servers[0].Args, "-diagnose")
	}
	return s
}

func TestLog(t *testing.T) { survey.Run(t, withExcuses()) }

func TestExcusesHideNoMissingSync(t *testing.T) {
	s := withExcuses()
	s.Servers[0].Args = append(s.Servers[0].Args, "-skip-sync")
	excusetest.RequireFailure(t, s, "log broken")
}

// TestKills passes the default search. A longer one can kill the server inside Repair, and meet its bugs.
func TestKills(t *testing.T) {
	s := scenario()
	s.SkipFaults = append(s.SkipFaults, "power-off", "zone-down")
	plaingo.Run(t, s)
}
