//go:build linux && (amd64 || arm64)

// Package transactions tests the transactions of five embedded storage engines, each behind a small server.
package transactions

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"net/http"
	"testing"
	"time"

	"tornpage/experiments/examples/servers/internal/survey"
	"tornpage/experiments/internal/excusetest"
	"tornpage/experiments/simtest/plaingo"
)

func execute(ctx context.Context, statements []plaingo.Statement) (reads []string, err error) {
	body, _ := json.Marshal(statements)
	request, _ := http.NewRequestWithContext(ctx, "POST", "http://db:8080/", bytes.NewReader(body))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusConflict {
		return nil, plaingo.ErrAborted
	}
	err = json.NewDecoder(response.Body).Decode(&reads)
	return reads, err
}

// scenario claims strict serializability for the server in a folder.
func scenario(folder string, flags ...string) plaingo.Scenario {
	return plaingo.Scenario{
		Servers:        []plaingo.Server{{Name: "db", Package: folder, Args: flags}},
		Contracts:      []plaingo.Contract{plaingo.Transactions{Execute: execute, Isolation: plaingo.Serializable, RealTime: true}},
		RecoveryTime:   3 * time.Second,
		JournaledNames: true,
	}
}

// withSetting is the scenario of a server whose only flag is drawn from the seed.
// It names the package by its import path, so that module old can build it too.
func withSetting(folder, name string, values ...string) plaingo.Scenario {
	s := scenario("tornpage/experiments/examples/servers/transactions/"+folder, "-"+name+"=${"+name+"}")
	s.Settings = []plaingo.Setting{{Name: name, Values: values}}
	return s
}

var showsSymptoms = flag.Bool("symptoms", false, "show the known bugs of Badger and bbolt as a client sees them, which the test cannot excuse")

// badger excuses three bugs of Badger, which its server recognizes. Each needs its own fault.
func badger() plaingo.Scenario {
	s := withSetting("badger", "sync", "option", "call")
	if !*showsSymptoms && !survey.Collects() { // the command realbugs looks for the symptoms
		s.Servers[0].Args = append(s.Servers[0].Args, "-diagnose")
	}

	const (
		lostTables  = `a compaction has deleted its input without output`
		ignoredSync = `a key lacks its value`                 // a failed sync of the value log is only logged
		keyFirst    = `a key lacks its value with -sync=call` // DB.Sync syncs the key before its value
	)
	s.KnownFailures = []string{keyFirst}
	s.KnownFailuresAfter = map[string]string{"full": lostTables, "eio-write": lostTables + "|" + ignoredSync, "fail-sync": lostTables + "|" + ignoredSync}
	return s
}

func bbolt() plaingo.Scenario {
	s := withSetting("bbolt", "sync-freelist", "true", "false")
	// After a failed fsync and a restart, bbolt commits on top of pages that only the page cache has.
	// A power failure then damages the file or loses commits. An excuse would hide every other loss
	// after a failed fsync, so the server avoids this one.
	if !*showsSymptoms && !survey.Collects() {
		s.Servers[0].Args = append(s.Servers[0].Args, "-rewrite-meta")
	}
	return s
}

func buntDB() plaingo.Scenario {
	s := withSetting("buntdb", "shrink-size", "33554432", "4096")
	// BuntDB's log has no checksums, so once sectors in its middle are lost, it does not open or returns a torn value.
	s.KnownFailures = []string{`consecutive starts: exit status 1: invalid database`, `returned a damaged value`}
	// It also acknowledges a commit although its fsync has failed, and keeps half of a commit whose write is cut short.
	const halfCommit = `read skew.*before op \d+'s write.*, yet op \d+ saw op \d+'s write`
	s.KnownFailuresAfter = map[string]string{"fail-sync": `(durable|isolation) broken`, "kill": halfCommit}
	return s
}

func TestBadger(t *testing.T) { survey.Run(t, badger()) }

func TestBbolt(t *testing.T) { survey.Run(t, bbolt()) }

func TestBuntDB(t *testing.T) { survey.Run(t, buntDB()) }

// Each mistake needs a fault after which the scenario excuses a bug of the engine.
func TestExcusesHideNoMistake(t *testing.T) {
	for _, c := range []struct {
		name, mistake string
		scenario      plaingo.Scenario
	}{
		{"badger", "reset", badger()},
		{"badger", "late-sync", badger()},
		{"bbolt", "reset", bbolt()},
		{"buntdb", "reset", buntDB()},
		{"buntdb", "late-sync", buntDB()},
	} {
		t.Run(c.name+"-"+c.mistake, func(t *testing.T) {
			c.scenario.Servers[0].Args = append(c.scenario.Servers[0].Args, "-mistake="+c.mistake)
			excusetest.RequireFailure(t, c.scenario, "(dirty|durable|isolation) broken")
		})
	}
}

// Only a failed fsync can expose this mistake here, and that is also the fault which bbolt's own bug needs.
func TestBboltHidesNoIgnoredSync(t *testing.T) {
	s := bbolt()
	s.Servers[0].Args = append(s.Servers[0].Args, "-mistake=ignore-error")
	s.SkipFaults = []string{"eio-read", "eio-write", "full"}
	excusetest.RequireFailure(t, s, "(durable|isolation) broken")
}

// TestBboltFailedSync expects the damage that TestBbolt describes.
func TestBboltFailedSync(t *testing.T) {
	plaingo.ExpectFailure(t, withSetting("bbolt", "sync-freelist", "true", "false"), "(durable|isolation|panic) broken")
}

// TestBuntDBFailedSync shows that BuntDB acknowledges a commit although its fsync has failed.
func TestBuntDBFailedSync(t *testing.T) {
	plaingo.ExpectFailure(t, withSetting("buntdb", "shrink-size", "33554432", "4096"), "lost update")
}

// TestBadgerDirectorySync shows that Badger relies on the file system to save directory changes that it has not synced.
func TestBadgerDirectorySync(t *testing.T) {
	s := scenario("./badger")
	s.JournaledNames = false
	plaingo.ExpectFailure(t, s, "durable broken")
}

func TestBadgerWithoutConflictDetection(t *testing.T) {
	plaingo.ExpectFailure(t, scenario("./badger", "-conflicts=false"), "isolation broken")
}

func TestPebble(t *testing.T) { plaingo.Run(t, scenario("./pebble")) }

func TestPebbleWithoutSync(t *testing.T) {
	plaingo.ExpectFailure(t, scenario("./pebble", "-sync=false"), "durable broken")
}

func TestSQLite(t *testing.T) { plaingo.Run(t, scenario("./sqlite")) }

// TestSQLiteSynchronousNormal shows the contract of synchronous=NORMAL: a power failure loses the last commits, and only those.
func TestSQLiteSynchronousNormal(t *testing.T) {
	s := scenario("./sqlite", "-synchronous=NORMAL")
	plaingo.ExpectFailure(t, s, "durable broken")
	s.Durability = plaingo.DurabilityPrefix
	plaingo.Run(t, s)
}
