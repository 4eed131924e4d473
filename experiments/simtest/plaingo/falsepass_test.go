//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

func TestFailureInCallback(t *testing.T) {
	s := keyValue("")
	s.Get = func(context.Context, string) (string, error) {
		t.Log("an earlier message")
		t.Fatalf("the answer has\na wrong header")
		return "", nil
	}
	replay(t, s, onlyReads, `panic broken: c\d .* TestFailureInCallback failed: falsepass_test.go:\d+: the answer has a wrong header`)
}

func TestRecoveredRuntimeError(t *testing.T) {
	var table map[string]int
	s := serving(func() {
		log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut {
				table[r.URL.Path]++
			}
		})))
	})
	replay(t, s, "ops=4 writes=100",
		`seed 1: panic broken: net/http recovered from a panic in store: assignment to entry in nil map\n.*nil map; +in \S+TestRecoveredRuntimeError(?s:.*)ms  net/http recovered`)
}

func TestKnownFailureExcusesOnlyItself(t *testing.T) {
	s := keyValue("memory")
	s.LogFailures, s.KnownFailures = []string{"recovered 0"}, []string{"recovered 0"}
	replay(t, s, "ops=10", `seed 1: durable broken`)

	s.Servers[0] = toyServer("db", "")
	replay(t, s, "ops=10", `seed 1: assertion broken`)
}

func TestRunGoesOnAfterKnownPanic(t *testing.T) {
	s := withSecondServer(func(restarted bool) {
		if !restarted {
			panic(os.ErrClosed)
		}
	})
	s.KnownFailures = []string{`panic broken: second \(boot 1\).*already closed`}
	replay(t, s, "ops=10", `seed 1: panic broken`)

	s.Servers[0] = toyServer("db", "memory")
	replay(t, s, "ops=10", `seed 1: linear broken`)
}

// The pattern matches only the first boot. It excuses the same panic in later boots, and no other.
func TestCrashLoopOfKnownPanic(t *testing.T) {
	onlySeed1(t)
	setFlag(t, "test.v", "true")
	setFlag(t, "tornpage.strategy", "swarm")
	setFlag(t, "tornpage.shrink", "0")
	removeSavedPlans(t)

	const firstBoot = `panic broken: second \(boot 1\).*already closed`
	for name, c := range map[string]struct {
		later       error
		known, want string
	}{
		"same":     {os.ErrClosed, firstBoot, `known failure at seed 1.*boot 1`},
		"other":    {os.ErrInvalid, firstBoot, `seed 1: panic broken: Process second panicked: invalid argument`},
		"with log": {os.ErrClosed, `(?s)already closed.*starting`, `known failure at seed 1`},
	} {
		t.Run(name, func(t *testing.T) {
			s := withSecondServer(func(restarted bool) {
				log.Print("starting")
				err := os.ErrClosed
				if restarted {
					err = c.later
				}
				panic(err)
			})
			s.KnownFailures = []string{c.known}
			requireOutput(t, s, c.want)
		})
	}
}

// The server panics in its first boot, then serves a peer, and panics in the same way after the final crash.
func TestKnownPanicEndsWithAHealthyBoot(t *testing.T) {
	s := withSecondServer(func(restarted bool) {
		_, err := os.Stat("served")
		if !restarted || err == nil {
			panic(os.ErrClosed)
		}
		putBy("write served", "sync .")("", "")
		time.Sleep(100 * time.Millisecond)
		http.Get("http://db/")
	})
	s.KnownFailures = []string{`panic broken: second \(boot 1\).*already closed`}
	replay(t, s, slowOps, `check: +panic broken: second \(boot 3\)`)
}

func TestKnownPanicCanDependOnTheLog(t *testing.T) {
	s := withSecondServer(func(restarted bool) {
		if !restarted {
			log.Print("this is the first start")
			panic(os.ErrClosed)
		}
	})
	for _, c := range []struct{ pattern, want string }{
		{`(?s)already closed.*the first start`, "KnownFailures already accepts"},
		{`(?s)already closed.*a later start`, "set `KnownFailures"},
		{`the first start`, "set `KnownFailures"}, // a log line alone excuses no panic
	} {
		s.KnownFailures = []string{c.pattern}
		replay(t, s, slowOps, c.want)
	}
}

// The smallest plan that panics does so at once, which is known. The report must be about the later panic.
func TestShrinkingAvoidsKnownFailures(t *testing.T) {
	testtier.FullOnly(t)
	setFlag(t, "tornpage.strategy", "swarm")
	setFlag(t, "tornpage.shrink", "60")
	removeSavedPlans(t)

	s := withSecondServer(func(restarted bool) {
		if restarted {
			panic(os.ErrClosed)
		}
	})
	s.KnownFailures = []string{`panic broken: second \(boot \d+\) at [\d.]+[mµ]s`}

	output := outputOf(t, s)
	require.Regexp(t, `check: +panic broken: second \(boot \d+\) at [\d.]+s,`, output)
	require.NotContains(t, output, "already accepts")
}

func TestExcusedShareIsReported(t *testing.T) {
	onlySeed1(t)
	setFlag(t, "test.v", "true")
	setFlag(t, "tornpage.strategy", "swarm")
	s := keyValue("")
	s.LogFailures, s.KnownFailures = []string{"recovered 0"}, []string{"recovered 0"}
	requireOutput(t, s, `warning: KnownFailures excused 1 of 1 runs \(100%\)`)
}

func TestKnownFailureAfterAFault(t *testing.T) {
	removeSavedPlans(t)
	for _, c := range []struct{ name, mode, fault, pattern, want string }{
		{"excused", "ignore-sync-error", "fail-sync", "(durable|linear) broken", `warning: KnownFailures excused`},
		{"other-symptom", "ignore-sync-error", "fail-sync", "panic broken", `replay: go test`},
		{"other-fault", "ignore-sync-error", "skew", "(durable|linear) broken", `replay: go test`},
		{"other-cause", "nosync", "fail-sync", "(durable|linear) broken", `replay: go test`},
	} {
		t.Run(c.name, func(t *testing.T) {
			onlySeed1(t)
			setFlag(t, "test.v", "true")
			setFlag(t, "tornpage.seeds", "8")
			setFlag(t, "tornpage.strategy", "swarm")
			setFlag(t, "tornpage.shrink", "0")

			s := keyValue(c.mode)
			s.KnownFailuresAfter = map[string]string{c.fault: c.pattern}
			requireOutput(t, s, c.want)
		})
	}
}

func TestPrefixNeedsASurvivor(t *testing.T) {
	onlySeed1(t)
	setFlag(t, "test.v", "true")
	requireOutput(t, withDurability(plaingo.DurabilityPrefix, keyValue("memory")), `DurabilityPrefix was not tested: no write survived`)
}

func TestSizeLimits(t *testing.T) {
	s := keyValue("")
	s.Put = func(ctx context.Context, key, value string) error {
		if len(key) > 4 || len(value) > 64 {
			return fmt.Errorf("%w: too long", plaingo.ErrAborted)
		}
		return put(ctx, key, value)
	}
	replay(t, s, "ops=10", `(?s)recovery broken: Put of an? \w+ key does not work.*too long.*set Scenario.MaxValueSize`)

	s.MaxKeySize, s.MaxValueSize = 4, 64
	replay(t, s, "ops=30 keys=500", `passes`)
	replay(t, s, "ops=10 keys=501", `MaxKeySize allows at most keys=500`)
}

func TestEveryPlanHasProbes(t *testing.T) {
	s := serving(func() {
		log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut {
				http.Error(w, "read-only", http.StatusForbidden)
			}
		})))
	})
	s.RecoveryTime = 2 * time.Second
	for _, config := range []string{"", "\nconfig recovery.probes=off"} {
		replay(t, s, onlyReads+config, `(?s)recovery broken: Put of a new key does not work for 2s .* before the final crash.*read-only`)
	}
}

// The server applies a write to a new key only after the next write, so only the read right behind it can tell.
func TestReadMissesOwnWrite(t *testing.T) {
	s := keyValue("")
	s.Servers[0].Args = append(s.Servers[0].Args, "-flaw", "reorder/put/new/always")
	replay(t, s, "ops=2", `linear broken`)
}

// Only the probes write without reading, and only the final crash loses what they wrote.
func TestForgottenBlindWrite(t *testing.T) {
	s := toy("", transactions(plaingo.Serializable))
	s.Servers[0].Args = append(s.Servers[0].Args, "-flaw", "forget/blind-write/new/always")
	replay(t, s, "ops=40 keys=32", `durable broken`)
}

// Each client could run 500 operations after the faults, and the server fails at its 100th request.
func TestShortRecovery(t *testing.T) {
	s := readOnly(func() {
		var requests atomic.Int64
		log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
			log.Print("request ", requests.Add(1))
		})))
	})
	s.LogFailures = []string{"request 100"}
	const plan = "ops=1000 writes=0\nconfig load.period=500ms"
	replay(t, s, plan, `assertion broken`)
	replay(t, s, plan+" recovery.short=on", `passes`)
}

func TestProbesFillMaxValueSize(t *testing.T) {
	s := keyValue("")
	s.MaxValueSize = 1 << 16
	s.Put = func(ctx context.Context, key, value string) error {
		return put(ctx, key, value[:min(len(value), s.MaxValueSize-1)])
	}
	replay(t, s, "ops=10", `(?s)dirty broken.*65535 bytes`)
}

func TestProbesFillMaxKeySize(t *testing.T) {
	s := keyValue("")
	s.MaxKeySize = 64
	s.Put = func(ctx context.Context, key, value string) error {
		return put(ctx, key[:min(len(key), s.MaxKeySize-1)], value)
	}
	replay(t, s, "ops=10", `(linear|durable) broken`)
}

// The workload writes nothing, so the probes must write the key that they delete.
func TestProbesDeleteAnExistingKey(t *testing.T) {
	s := keyValue("volatile-delete")
	replay(t, s, onlyReads, `durable broken`)
}

// The workload writes nothing, so only a probe can replace the write that the server then applies again.
func TestProbesReplaceANewKey(t *testing.T) {
	for _, operation := range []string{"cas", "put-batch"} {
		t.Run(operation, func(t *testing.T) {
			s := keyValue("")
			s.Servers[0].Args = append(s.Servers[0].Args, "-flaw", "repeat/"+operation+"/new/until-restart")
			replay(t, s, onlyReads, `(linear|durable) broken`)
		})
	}
}

func TestProbesExpectAValueInAMissingKey(t *testing.T) {
	s := keyValue("")
	compareAndSet := s.CompareAndSet
	s.Delete = nil
	s.CompareAndSet = func(ctx context.Context, key, old, value string) (bool, error) {
		if swapped, err := compareAndSet(ctx, key, "", value); swapped || err != nil {
			return swapped, err
		}
		return compareAndSet(ctx, key, old, value)
	}
	replay(t, s, onlyReads, `(linear|dirty) broken`)
}
