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

var showsSymptoms = flag.Bool("symptoms", false, "show the known bugs of Badger, bbolt and BuntDB as a client sees them, which the test cannot excuse")

// hidesSymptoms is false under the command realbugs too, which looks for the symptoms.
func hidesSymptoms() bool { return !*showsSymptoms && !survey.Collects() }

// badger excuses three bugs of Badger, which its server recognizes. Each needs its own fault.
func badger() plaingo.Scenario {
	s := withSetting("badger", "sync", "option", "call")
	if hidesSymptoms() {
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
	if hidesSymptoms() {
		s.Servers[0].Args = append(s.Servers[0].Args, "-rewrite-meta")
	}
	return s
}

func buntDB(callsSync bool) plaingo.Scenario {
	s := withSetting("buntdb", "shrink-size", "33554432", "4096")
	// BuntDB's log has no checksums, so once sectors in its middle are lost, it does not open or returns a torn value.
	s.KnownFailures = []string{`consecutive starts: exit status 1: invalid database`, `returned a damaged value`}

	// It also keeps half of a commit whose write is cut short, which its server recognizes.
	if hidesSymptoms() {
		s.Servers[0].Args = append(s.Servers[0].Args, "-diagnose")
		s.KnownFailures = append(s.KnownFailures, `half of the last commit has survived`)
	}

	// With SyncPolicy Always, it acknowledges a commit although its fsync has failed. An excuse would hide
	// every other loss after that fault, so only the server that calls DB.Sync meets it.
	if callsSync {
		s.Servers[0].Args = append(s.Servers[0].Args, "-call-sync")
	} else if hidesSymptoms() {
		s.SkipFaults = []string{"fail-sync"}
	}
	return s
}

func TestBadger(t *testing.T) { survey.Run(t, badger()) }

func TestBbolt(t *testing.T) { survey.Run(t, bbolt()) }

func TestBuntDB(t *testing.T) { survey.Run(t, buntDB(false)) }

func TestBuntDBSyncCall(t *testing.T) { plaingo.Run(t, buntDB(true)) }

// Each mistake needs a fault after which the scenario excuses a bug of the engine.
func TestExcusesHideNoMistake(t *testing.T) {
	for _, c := range []struct {
		name, mistake string
		scenario      plaingo.Scenario
	}{
		{"badger", "reset", badger()},
		{"badger", "late-sync", badger()},
		{"bbolt", "reset", bbolt()},
		{"buntdb", "reset", buntDB(false)},
		{"buntdb", "late-sync", buntDB(false)},
		{"buntdb-call", "late-sync", buntDB(true)},
	} {
		t.Run(c.name+"-"+c.mistake, func(t *testing.T) {
			c.scenario.Servers[0].Args = append(c.scenario.Servers[0].Args, "-mistake="+c.mistake)
			excusetest.RequireFailure(t, c.scenario, "(dirty|durable|isolation) broken")
		})
	}
}

// Only a failed fsync can expose this mistake here, and that is also the fault which the engines' own bugs need.
func TestExcusesHideNoIgnoredSync(t *testing.T) {
	for name, s := range map[string]plaingo.Scenario{"bbolt": bbolt(), "buntdb": buntDB(true)} {
		t.Run(name, func(t *testing.T) {
			s.Servers[0].Args = append(s.Servers[0].Args, "-mistake=ignore-error")
			s.SkipFaults = []string{"eio-read", "eio-write", "full"}
			excusetest.RequireFailure(t, s, "(durable|isolation) broken|a synced commit is damaged")
		})
	}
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
