//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

// only returns the SkipFaults that leave some faults, which makes a sweep short.
func only(faults ...string) []string {
	all := strings.Fields("kill power-off zone-down sigterm finalizers pause cut delay skew eio-read eio-write fail-sync full stall")
	return slices.DeleteFunc(all, func(name string) bool { return slices.Contains(faults, name) })
}

// functionStore is a scenario whose server calls start, and then serves requests one at a time with the functions that it returns.
func functionStore(skipFaults []string, start func() (put func(key, value string), get func(key string) string)) plaingo.Scenario {
	s := serving(func() {
		put, get := start()
		var mu sync.Mutex
		log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			value, err := io.ReadAll(r.Body)
			if err != nil && os.Getenv("IGNORE_BODY_ERROR") == "" {
				panic(http.ErrAbortHandler)
			}

			mu.Lock()
			defer mu.Unlock()
			if r.Method == http.MethodPut {
				put(r.URL.Path[1:], string(value))
			} else {
				io.WriteString(w, get(r.URL.Path[1:]))
			}
		})))
	})
	s.SkipFaults = skipFaults
	return s
}

func readFile(name string) string {
	value, _ := os.ReadFile(name)
	return string(value)
}

func replaceFile(name, value string) {
	os.WriteFile("new", []byte(value), 0o600)
	os.Rename("new", name)
}

// fileStore keeps each key in a file of a folder. It survives kills, and no disk error.
func fileStore(folder func() string) func() (func(key, value string), func(key string) string) {
	return func() (func(key, value string), func(key string) string) {
		return func(key, value string) { replaceFile(folder()+key, value) }, func(key string) string { return readFile(folder() + key) }
	}
}

func top() string { return "" }

func overwritingStore() plaingo.Scenario {
	return functionStore(only("kill"), func() (func(key, value string), func(key string) string) {
		return func(key, value string) { os.WriteFile(key, []byte(value), 0o600) }, readFile
	})
}

func bodyErrorStore() plaingo.Scenario {
	s := functionStore(only("cut"), fileStore(top))
	s.Servers[0].Env = []string{"IGNORE_BODY_ERROR=1"}
	return s
}

// timestampStore names the folder of each start after the wall clock, and reads the last one that has a key.
func timestampStore() plaingo.Scenario {
	return functionStore(only("kill", "skew"), func() (func(key, value string), func(key string) string) {
		folder := fmt.Sprint(time.Now().UnixNano(), "/")
		os.Mkdir(folder, 0o700)
		get := func(key string) (value string) {
			entries, _ := os.ReadDir(".")
			for _, entry := range entries {
				if stored := readFile(entry.Name() + "/" + key); stored != "" {
					value = stored
				}
			}
			return value
		}
		return func(key, value string) { replaceFile(folder+key, value) }, get
	})
}

// forgetfulStore loses its keys after five minutes.
func forgetfulStore() plaingo.Scenario {
	folder := ""
	return functionStore(only(), func() (func(key, value string), func(key string) string) {
		time.AfterFunc(5*time.Minute, func() { folder = "other-" })
		return fileStore(func() string { return folder })()
	})
}

// descriptorStore keeps only the descriptor of an open file, which its finalizer closes.
func descriptorStore() plaingo.Scenario {
	return functionStore(only("finalizers"), func() (func(key, value string), func(key string) string) {
		file, _ := os.Create("log")
		descriptor := int(file.Fd())
		return fileStore(func() string {
			if _, err := syscall.Write(descriptor, nil); err != nil {
				log.Fatal("the log is closed")
			}
			return ""
		})()
	})
}

// hastyStore holds its keys in memory, and exits on SIGTERM without waiting until they are saved.
func hastyStore() plaingo.Scenario {
	return functionStore(only("sigterm"), func() (func(key, value string), func(key string) string) {
		values := map[string]string{}
		ctx, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
		context.AfterFunc(ctx, func() { os.Exit(0) })
		return func(key, value string) { values[key] = value }, func(key string) string { return values[key] }
	})
}

// unlockingStore releases its lock between reading a file and caching what it has read.
func unlockingStore() plaingo.Scenario {
	var mu sync.Mutex
	values, cache := map[string]string{}, map[string]string{}
	s := serving(func() {
		log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			mu.Lock()
			if r.Method == http.MethodPut {
				values[r.URL.Path] = string(body)
				delete(cache, r.URL.Path)
			} else if _, cached := cache[r.URL.Path]; !cached {
				value := values[r.URL.Path]
				mu.Unlock()
				mu.Lock()
				cache[r.URL.Path] = value
			}
			io.WriteString(w, cache[r.URL.Path])
			mu.Unlock()
		})))
	})
	s.SkipFaults = only("pause")
	return s
}

// Each mistake needs another point, disturbance or situation. source is what the comments of the failing plan say about it.
func TestSweepFindsMistakes(t *testing.T) {
	for _, c := range []struct {
		name            string
		scenario        plaingo.Scenario
		failure, source string
	}{
		{"kill-in-write-file", overwritingStore(), "broken", "episode: kill"},
		{"partial-request", bodyErrorStore(), "broken", "episode: reset"},
		{"ignored-error", functionStore(only("eio-write"), fileStore(top)), "broken", "episode: write-error"},
		{"clock-step", timestampStore(), "broken", "episode: restart-in-the-past"},
		{"slow-timer", forgetfulStore(), "broken", "situation: idle"},
		{"finalizer", descriptorStore(), "the log is closed", "situation: finalizers"},
		{"final-shutdown", hastyStore(), "broken", "situation: one-client"},
		{"unlocked-fill", unlockingStore(), "linear broken", ""},
		{"interrupted-recovery", keyValue("unsynced-recovery"), "durable broken", ""},
		{"failed-recovery", keyValue("ignore-read-error"), "durable broken", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			onlySweep(t)
			result := plaingo.Survey(t, c.scenario, 40*time.Second, c.failure)
			if simulated() {
				return
			}

			const mostPlans = 200
			if len(result.Failures) == 0 || result.Plans > mostPlans {
				t.Fatalf("no failure among the first %d plans: %+v", mostPlans, result)
			}
			if f := result.Failures[len(result.Failures)-1]; !strings.Contains(f.Plan, c.source) {
				t.Errorf("want a plan from %q, got:\n%s\n%s", c.source, f.Plan, f.Message)
			}
			t.Logf("found by plan %d", result.Plans)
		})
	}
}

func TestCompleteSweepHasNoWarning(t *testing.T) {
	fullTierFlags(t, "tornpage.for", "", "test.v", "true")
	requireOutput(t, functionStore(only("kill"), fileStore(top)), `^seeds 1 to .* disturbed (\d+) of \d+ points .* hash [0-9a-f]+\n?`+
		`passed under the promise .*\n(not tested because .*\n)?(what happened in seed \d+:(\n  .*)+\n?)?the test took .*\n$`)
}

func TestTimerThatNeverFiredIsNamed(t *testing.T) {
	fullTierFlags(t, "tornpage.strategy", "sweep", "tornpage.seeds", "1", "test.v", "true")
	s := functionStore(only(), func() (func(key, value string), func(key string) string) {
		time.AfterFunc(24*time.Hour, func() {})
		return fileStore(top)()
	})
	requireOutput(t, s, `warning: a timer that is due after 24h\S* never fired`)
}

func TestSearchGoesOnAfterAFailure(t *testing.T) {
	fullTierFlags(t, "tornpage.strategy", "sweep", "tornpage.seeds", "12", "tornpage.shrink", "0")
	removeSavedPlans(t)

	// The first plan shows only the lost writes. The line needs a restart before the final one.
	s := functionStore(only("kill"), func() (func(key, value string), func(key string) string) {
		replaceFile("starts", readFile("starts")+"x")
		log.Print("start ", readFile("starts"))
		values := map[string]string{}
		return func(key, value string) { values[key] = value }, func(key string) string { return values[key] }
	})
	s.LogFailures = []string{"start xxx"}
	requireOutput(t, s, `(?s)seed 1: durable broken.*may have other causes.*other/\d+.plan: assertion broken`)
}

func TestCallFaults(t *testing.T) {
	s := readOnly(func() {
		file, _ := os.Create("file")
		began := time.Now()
		n, err := file.Write(make([]byte, 5000))
		_, openErr := os.Open("file")
		log.Printf("wrote %d after %v: %v; opened: %v", n, time.Since(began).Round(100*time.Millisecond), err, openErr)

		type object struct{ _ *int }
		runtime.SetFinalizer(&object{}, func(any) { log.Print("finalized") })
		runtime.AddCleanup(&object{}, func(name string) { log.Print("cleaned up ", name) }, "second")
		log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})))
	})
	for step, want := range map[string]string{
		"after 1 write.begins on store for 1ms call store eio-write":    `wrote 0 after 0s: write file: input/output error`,
		"after 1 write.midway on store for 10ms call store eio-write":   `wrote 4096 after 0s: write file: input/output error`,
		"after 1 write.begins on store for 300ms call store stall":      `wrote 5000 after 300ms: <nil>`,
		"after 1 write.ends on store for 10ms call store no-descriptor": `opened: open file: too many open files`,
		"config gc.period=100ms":     `(?s)finalizers run.*finalized.*cleaned up second`,
		"at 1ms for 1ms call c1 cut": `unknown server "c1"`,
	} {
		replay(t, s, onlyReads+"\n"+step, want)
	}
}

func TestUnsyncedDataCanAllBeLost(t *testing.T) {
	s := readOnly(func() {
		entries, _ := os.ReadDir(".")
		log.Printf("found %d files", len(entries))
		for i := range 32 {
			os.WriteFile(fmt.Sprint(i), nil, 0o600)
		}
		log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})))
	})
	s.LogFailures = []string{"found [1-9]"}
	const crashes = "\nat 100ms for 1ms power-off store-m\nat 200ms for 1ms power-off store-m\nat 300ms for 1ms power-off store-m"
	replay(t, s, onlyReads+"\nconfig fs.unsynced=lost"+crashes, "passes")
	replay(t, s, onlyReads+crashes, "found [1-9]")
}

func TestCauseNamesTheFaultOfOneCall(t *testing.T) {
	fullTierFlags(t, "tornpage.strategy", "sweep", "tornpage.seeds", "40", "tornpage.shrink", "10")
	removeSavedPlans(t)
	requireOutput(t, bodyErrorStore(), `cause: +"call store cut`)
}

// fullTierFlags sets pairs of a flag and a value for one test of the full tier.
func fullTierFlags(t *testing.T, pairs ...string) {
	testtier.FullOnly(t)
	for pair := range slices.Chunk(pairs, 2) {
		setFlag(t, pair[0], pair[1])
	}
}
