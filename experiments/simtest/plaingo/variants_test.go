//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
)

// racyCounter has a server that loses updates between an atomic load and a store. It never blocks between the two.
func racyCounter() plaingo.Scenario {
	c := plaingo.Custom[int, int]{Name: "counter", Final: []int{1}, Generate: func(*rand.Rand) int { return 1 }}
	c.Do = func(ctx context.Context, _ int) (int, error) {
		text, err := call(ctx, "POST", "next", "")
		if err != nil {
			return 0, err
		}
		return strconv.Atoi(text)
	}
	c.Check = func(history []plaingo.Operation[int, int]) error {
		seen := map[int]bool{}
		for _, o := range history {
			if o.Err == nil && seen[o.Output] {
				return fmt.Errorf("two clients got the number %d", o.Output)
			}
			seen[o.Output] = true
		}
		return nil
	}
	return plaingo.Scenario{
		Servers:   []plaingo.Server{{Name: "store", Package: "./testdata/racy"}},
		Contracts: []plaingo.Contract{c}, RecoveryTime: 2 * time.Second, SkipFaults: []string{"kill", "power-off", "zone-down", "sigterm"},
	}
}

func TestPreemptionBetweenStatements(t *testing.T) {
	const plan = "ops=200 think=4ms\nconfig seed.offset=1"
	replay(t, racyCounter(), plan, `passes`)
	for _, setting := range []string{"statements.delay", "goroutines.statements"} {
		replay(t, racyCounter(), plan+"\nconfig statements.rate=50 "+setting+"=20ms", `(?s)a goroutine waits for \S+ before main.go:\d+.*custom broken: counter: two clients got`)
	}
}

func TestSeedsLoseAnswers(t *testing.T) {
	fullTierFlags(t, "tornpage.strategy", "dense", "tornpage.seed", "1")
	plaingo.ExpectFailure(t, toy("cumulative-ack", queue("ack")), "queue broken")
}

func TestSeedsPreemptBetweenStatements(t *testing.T) {
	onlySeed1(t)
	plaingo.ExpectFailure(t, racyCounter(), "two clients got")
}
