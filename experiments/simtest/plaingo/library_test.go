//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/experiments/simtest/plaingo/testdata/filestore"
	"tornpage/internal/testtier"
)

// libraryStore is the manual's first example.
func libraryStore(syncDir bool) plaingo.Scenario {
	var db *filestore.DB
	return plaingo.Scenario{
		Open: func() (err error) { db, err = filestore.Open(".", syncDir); return err },
		Put:  func(_ context.Context, k, v string) error { return db.Put(k, v) },
		Get:  func(_ context.Context, k string) (string, error) { return db.Get(k) },
	}
}

// inMemory is a library without a disk.
func inMemory() plaingo.Scenario {
	var values sync.Map
	return plaingo.Scenario{
		Durability: plaingo.DurabilityNone,
		Open:       func() error { return nil },
		Put:        func(_ context.Context, k, v string) error { values.Store(k, v); return nil },
		Get: func(_ context.Context, k string) (string, error) {
			v, _ := values.Load(k)
			text, _ := v.(string)
			return text, nil
		},
	}
}

func TestLibraryPassesWithoutNetworkFaults(t *testing.T) {
	testtier.FullOnly(t)
	s := libraryStore(true)
	s.MaxValueSize = 100_000
	setFlag(t, "tornpage.seed", "1")
	setFlag(t, "tornpage.seeds", "14")
	setFlag(t, "tornpage.strategy", "dense,swarm,sweep")

	output := outputOf(t, s)
	struck := regexp.MustCompile(`faults that took effect: [^;]*`).FindString(output)
	if !strings.Contains(struck, "power-off") || regexp.MustCompile(`cut|drop|delay|dup|reorder|corrupt|slow-nic`).MatchString(struck) {
		t.Errorf("want a pass with crashes and without network faults:\n%s", output)
	}
}

func TestLibraryLosesARename(t *testing.T) {
	testtier.FullOnly(t)
	plaingo.ExpectFailure(t, libraryStore(false), "durable broken")
}

// racyLibrary has a race that needs concurrent calls, and a delay between two statements of CompareAndSet.
func racyLibrary() plaingo.Scenario {
	s := inMemory()
	s.CompareAndSet = func(ctx context.Context, key, old, value string) (bool, error) {
		if current, _ := s.Get(ctx, key); current != old {
			return false, nil
		}
		return true, s.Put(ctx, key, value)
	}
	return s
}

func TestLibraryHasARace(t *testing.T) {
	testtier.FullOnly(t)
	plaingo.ExpectFailure(t, racyLibrary(), "linear broken")
}

func TestLibraryIsClosedAfterItsCalls(t *testing.T) {
	var calls atomic.Int32
	s := inMemory()
	get := s.Get
	s.Get = func(ctx context.Context, key string) (string, error) {
		calls.Add(1)
		defer calls.Add(-1)
		time.Sleep(100 * time.Millisecond)
		return get(ctx, key)
	}
	s.Open = func() error { log.Print("opened"); return nil }
	s.Close = func() error { return fmt.Errorf("closed with %d calls", calls.Load()) }
	replay(t, s, "ops=20 writes=0 think=0s\nconfig sigterm=250ms", `(?s)opened.*Close: closed with 0 calls.*opened.*passes`)
}

func TestLibraryReportsMentionNoConnection(t *testing.T) {
	hangs, fails, reopensSlowly, panics := inMemory(), inMemory(), inMemory(), inMemory()
	hangs.Get = func(context.Context, string) (string, error) { select {} }
	fails.Open = func() error {
		if _, err := os.Stat("lock"); err == nil {
			return errors.New("locked by process 17")
		}
		return os.WriteFile("lock", nil, 0o600)
	}
	reopensSlowly.Open = func() error {
		if fails.Open() != nil {
			time.Sleep(time.Hour)
		}
		return nil
	}
	panics.Get = func(context.Context, string) (string, error) { panic("page 12 is free") }

	for _, c := range []struct {
		name     string
		scenario plaingo.Scenario
		want     string
	}{
		{"hang", hangs, `Get timed out.*matches the cause.*goroutines of library.*at library_test.go`},
		{"slow open", reopensSlowly, `the library is not open.*in time.Sleep`},
		{"open", fails, regexp.QuoteMeta(`KnownFailures: []string{"exit status .* Open: locked by process .*"}`)},
		{"panic", panics, regexp.QuoteMeta(`KnownFailures: []string{"page .* is free"}`)},
	} {
		t.Run(c.name, func(t *testing.T) {
			output := replayOutput(t, c.scenario, onlyReads+"\nat 100ms for 1ms kill library")
			output = strings.ReplaceAll(output, t.Name(), "")
			output = strings.ReplaceAll(output, "TestLibraryReportsMentionNoConnection", "")
			if !regexp.MustCompile(`(?s)`+c.want).MatchString(output) || regexp.MustCompile(`(?i)connect|listen|dial|request|encoding/json|_testmain`).MatchString(output) {
				t.Errorf("want a match of %s, and no word of the network or the harness, in\n%s", c.want, output)
			}
		})
	}
}

func TestLibraryThatNeverWorks(t *testing.T) {
	testtier.FullOnly(t)
	onlySeed1(t)
	s := inMemory()
	s.Open = func() error { time.Sleep(time.Hour); return nil }
	requireOutput(t, s, `(?m)^no call of the library succeeds, even without faults: the library is not open\n.*must return promptly`)
}

func TestLibraryRefusals(t *testing.T) {
	for want, change := range map[string]func(*plaingo.Scenario){
		"Open and Servers, but":  func(s *plaingo.Scenario) { s.Servers = keyValue("").Servers },
		"Open and GetFrom, but":  func(s *plaingo.Scenario) { s.GetFrom = getFrom },
		"Close needs Open":       func(s *plaingo.Scenario) { s.Servers, s.Close, s.Open = keyValue("").Servers, s.Open, nil },
		"Feed.* needs a proc":    func(s *plaingo.Scenario) { s.Contracts = feed("").Contracts },
		"Converg.* needs a proc": func(s *plaingo.Scenario) { s.Contracts = []plaingo.Contract{convergence()} },
	} {
		s := libraryStore(true)
		change(&s)
		requireOutput(t, s, want)
	}
}

// BenchmarkOpen compares the CPU time of the default search on the manual's store, as a library and behind HTTP. Use -benchtime=1x.
func BenchmarkOpen(b *testing.B) {
	cpuTime := func() (total time.Duration) {
		for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
			var usage syscall.Rusage
			if !simulated() && syscall.Getrusage(who, &usage) == nil {
				total += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
			}
		}
		return total
	}

	for name, s := range map[string]plaingo.Scenario{"Open": libraryStore(true), "HTTP": scenario(plaingo.Server{Package: "./testdata/store"})} {
		b.Run(name, func(b *testing.B) {
			plaingo.Survey(b, s, time.Millisecond) // builds the programs
			before := cpuTime()
			plaingo.Run(b, s)
			b.ReportMetric((cpuTime() - before).Seconds(), "CPU-s")
		})
	}
}

// behindHTTP returns a scenario in which a server offers the Put and Get of a library.
func behindHTTP(library plaingo.Scenario) plaingo.Scenario {
	s := scenario(plaingo.Server{Main: func() {
		library.Open()
		http.HandleFunc("PUT /{key}", func(_ http.ResponseWriter, r *http.Request) {
			value, err := io.ReadAll(r.Body)
			if err != nil {
				panic(http.ErrAbortHandler)
			}
			library.Put(r.Context(), r.PathValue("key"), string(value))
		})
		http.HandleFunc("GET /{key}", func(w http.ResponseWriter, r *http.Request) {
			value, _ := library.Get(r.Context(), r.PathValue("key"))
			io.WriteString(w, value)
		})
		log.Fatal(http.ListenAndServe(":8080", nil))
	}})
	s.SkipFaults = library.SkipFaults
	return s
}

// BenchmarkOpenFindsMistakes compares the CPU time until the search finds each mistake of a store, as a library and behind HTTP.
func BenchmarkOpenFindsMistakes(b *testing.B) {
	store := func(steps ...string) plaingo.Scenario {
		s := filePerKey(putBy(steps...))
		s.SkipFaults = []string{"eio-read", "eio-write", "fail-sync", "full"} // it ignores errors
		return s
	}
	correct := []string{"write tmp", "sync tmp", "rename KEY", "sync ."}
	noSyncAtOpen, noLock, ignoredSyncError := store(correct...), store(), store(correct...)
	noSyncAtOpen.Open = func() error { return nil }
	noLock.Put = func(_ context.Context, key, value string) error { putBy(correct...)(key, value); return nil }
	ignoredSyncError.SkipFaults = []string{"eio-read", "eio-write", "full"}

	for name, library := range map[string]plaingo.Scenario{
		"no-directory-sync":    store("write tmp", "sync tmp", "rename KEY"),
		"no-file-sync":         store("write tmp", "rename KEY", "sync ."),
		"early-directory-sync": store("write tmp", "sync tmp", "sync .", "rename KEY"),
		"late-file-sync":       store("write tmp", "rename KEY", "sync KEY", "sync ."),
		"overwrite":            store("write KEY", "sync KEY", "sync ."),
		"no-sync-at-open":      noSyncAtOpen,
		"no-lock":              noLock,
		"ignored-sync-error":   ignoredSyncError,
	} {
		for way, s := range map[string]plaingo.Scenario{"Open": library, "HTTP": behindHTTP(library)} {
			b.Run(name+"/"+way, func(b *testing.B) {
				result := plaingo.Survey(b, s, 15*time.Second, ".")
				b.ReportMetric(float64(min(len(result.Failures), 1)), "found")
				b.ReportMetric(result.CPU.Seconds(), "CPU-s")
			})
		}
	}
}
