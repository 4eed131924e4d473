//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"log"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
)

func TestDelaySteps(t *testing.T) {
	for step, want := range map[string]string{
		"at 10ms delay store main.go:15 100ms":         `(?s)waits for 100ms before main.go:15.*custom broken: counter: two clients got`,
		"at 10ms delay store main.go:14 100ms":         `(?s)waits for 100ms before main.go:14.*passes`,
		"at 10ms delay store main.go:14 1h":            `(?s)waits for 1h0m0s before main.go:14.*passes`, // it ends with the faults
		"at 10ms delay store mian.go:15 100ms":         `warning: step 1 \(delay store mian.go:15 100ms\) had no effect`,
		"at 10ms delay c1 main.go:15 100ms":            `unknown server "c1"`,
		"after 1 io.sync delay store main.go:15 100ms": `a delay needs a fixed time`,
	} {
		replay(t, racyCounter(), "ops=40 think=4ms timeout=1s\n"+step, want)
	}
}

// A dense plan has hundreds of operations and delays. The race needs two and one.
func TestRaceIsShrunkAndExplained(t *testing.T) {
	onlySeed1(t)
	setFlag(t, "tornpage.shrink", "150")
	setFlag(t, "tornpage.nearby", "0")
	removeSavedPlans(t)
	requireOutput(t, racyCounter(), `(?s)cause: +"delay store .*to \d operations and 1 fault.*`+
		`delay: a goroutine of store waits for \S+ before main.go:(14:18|15), from event \d+; the plan passes without that\n`+
		` +in main.main.func1 at main.go:1[45]\n +meanwhile: main.main.func1 at main.go:14-16\n`)
}

func TestSkipFaultsTurnsDelaysOff(t *testing.T) {
	onlySeed1(t)
	s := racyCounter()
	s.SkipFaults = append(s.SkipFaults, "statement-delay")
	plaingo.Run(t, s)
}

// A watchdog may rightly end a server that was paused, but not one that was merely descheduled.
func TestOnlyLongDelaysExcuseAnExit(t *testing.T) {
	s := readOnly(func() {
		log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
			began := time.Now()
			if time.Since(began) > time.Millisecond {
				log.Fatal("too slow")
			}
		})))
	})
	const step = onlyReads + "\nat 100ms delay store plaingo_test/delays_test.go:51 "
	replay(t, s, step+"20ms", `exits broken.*too slow`)
	replay(t, s, step+"21ms", `(?s)too slow.*passes`)
}

func TestSpinLockOutlastsADelay(t *testing.T) {
	var locked atomic.Bool
	s := readOnly(func() {
		log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
			for !locked.CompareAndSwap(false, true) {
			}
			locked.Store(false)
		})))
	})
	replay(t, s, "ops=40 writes=0 think=20ms\nat 20ms delay store plaingo_test/delays_test.go:67 200ms", `(?s)waits for 200ms.*passes`)
}
