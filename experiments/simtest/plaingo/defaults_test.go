//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"context"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/simtest/plaingo"
)

func serveEmptyAnswers() {
	log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})))
}

func TestKillTearsAWriteInAWrittenPlan(t *testing.T) {
	const size = 64 << 10
	s := readOnly(func() {
		if info, err := os.Stat("large"); err != nil {
			os.WriteFile("large", make([]byte, size), 0o600)
		} else if 0 < info.Size() && info.Size() < size {
			panic("the write is torn")
		}
		serveEmptyAnswers()
	})
	replay(t, s, onlyReads+"\nafter 1 io.write for 1ms kill store", "panic broken.*the write is torn")
}

func TestWrittenPlanWithoutCrashesEndsWithSIGTERM(t *testing.T) {
	s := withSecondServer(func(bool) {
		ctx, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
		<-ctx.Done()
		panic("the shutdown is broken")
	})
	s.SkipFaults = []string{"kill", "power-off", "zone-down"}
	replay(t, s, onlyReads, "panic broken.*the shutdown is broken")
}

func TestKnownExitUnderEveryContract(t *testing.T) {
	ping := func(ctx context.Context) error {
		_, err := call(ctx, "GET", "ping", "")
		return err
	}
	var messages []string
	for name, contract := range map[string]plaingo.Contract{
		"queue": plaingo.Queue{
			Publish: func(ctx context.Context, message string) error {
				_, err := call(ctx, "POST", "publish", message)
				return err
			},
			Receive: func(ctx context.Context) (string, error) { return call(ctx, "GET", "receive", "") },
		},
		"freeform": plaingo.Freeform{
			Clients: map[string]func(context.Context, *rand.Rand) error{"ping": func(ctx context.Context, _ *rand.Rand) error { return ping(ctx) }},
			Check:   ping,
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := plaingo.Scenario{Contracts: []plaingo.Contract{contract}, RecoveryTime: 2 * time.Second, KnownFailures: []string{"is corrupted"}}
			s.Servers = []plaingo.Server{{Name: "store", Main: func() {
				if _, err := os.Stat("used"); err == nil {
					log.Fatal("the segment is corrupted")
				}
				putBy("write used", "sync .")("", "")
				log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					if body, _ := io.ReadAll(r.Body); len(body) > 0 {
						messages = append(messages, string(body))
					} else if len(messages) > 0 {
						io.WriteString(w, messages[0])
						messages = messages[1:]
					}
				})))
			}}}

			// Under this seed, the queue's own check meets the failure before the time limit of the final reads does.
			fullTierFlags(t, "tornpage.seed", "2", "tornpage.shrink", "0")
			removeSavedPlans(t)
			require.Regexp(t, `(?s)known failure at seed 2.*is corrupted`, outputOf(t, s))
		})
	}
}
