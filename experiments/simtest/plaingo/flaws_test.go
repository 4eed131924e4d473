//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"context"
	"flag"
	"regexp"
	"slices"
	"testing"
	"time"

	"tornpage/experiments/simtest/internal/misbehave"
	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

var (
	flawPattern = flag.String("flaws", "", "test all generated flaws that match this `regexp`, such as . or drop/put; default: a sample")
	flawBudget  = flag.Duration("flaws.cpu", 2*time.Minute, "CPU `time` after which a generated flaw counts as missed")
)

// flawedContract is a correct scenario, and the operations of its server that can misbehave.
type flawedContract struct {
	name       string
	scenario   func() plaingo.Scenario
	operations []misbehave.Operation
	replicated bool // the flaws are those of one replica
	// allows reports whether internal/contract/README.md lists a flaw as allowed. It may be nil.
	allows func(misbehave.Flaw) bool
}

func flawedContracts() []flawedContract {
	type op = misbehave.Operation
	all, byAge := misbehave.AllKeys, []misbehave.Keys{misbehave.OldKey, misbehave.NewKey}
	get, put := op{Name: "get", Reads: true, Keys: all}, op{Name: "put", Writes: true, Keys: all}
	getBatch := op{Name: "get-batch", Reads: true, Divisible: true, Keys: byAge}
	add, readCounter := op{Name: "add", Reads: true, Writes: true}, op{Name: "get", Reads: true}
	appendEntry := op{Name: "put", Writes: true}
	replica := []op{{Name: "get", Reads: true}, {Name: "replicate", Writes: true, Keys: byAge}}
	changeFeed := plaingo.Feed{Put: putRevision, Delete: deleteRevision, Watch: watch}
	only := func(c plaingo.Contract) func() plaingo.Scenario { return func() plaingo.Scenario { return toy("", c) } }

	return []flawedContract{
		{name: "key-value", scenario: func() plaingo.Scenario { return keyValue("") }, operations: []op{
			get, put, getBatch,
			{Name: "put-batch", Writes: true, Divisible: true, Keys: all},
			{Name: "delete", Writes: true, Keys: []misbehave.Keys{misbehave.ReadKey, misbehave.UnreadKey}},
			{Name: "cas", Reads: true, Writes: true, Keys: byAge},
		}},
		{name: "transactions", scenario: only(transactions(plaingo.Serializable)), allows: transactionsAllow, operations: []op{
			{Name: "get", Reads: true},
			{Name: "execute", Reads: true, Writes: true, Divisible: true, Keys: byAge},
			{Name: "blind-write", Writes: true, Keys: byAge},
		}},
		{name: "log", scenario: only(appendLog(1, false)), operations: []op{appendEntry, {Name: "history", Reads: true, Divisible: true}}},
		{name: "queue", scenario: only(queue("ack")), allows: queueAllows, operations: []op{
			appendEntry, {Name: "receive", Reads: true}, {Name: "ack", Writes: true, Idempotent: true},
		}},
		{name: "queue-pop", scenario: only(queue("pop")), operations: []op{{Name: "receive", Reads: true, Writes: true, Idempotent: true}}},
		{name: "feed", scenario: only(changeFeed), allows: feedAllows, operations: []op{
			{Name: "put", Writes: true, Keys: byAge},
			{Name: "delete", Reads: true, Writes: true},
			{Name: "watch", Reads: true, Divisible: true},
		}},
		{name: "convergence", scenario: only(convergence()), allows: convergenceAllows, operations: []op{{Name: "get", Reads: true}, put}},
		{name: "model", scenario: only(counterModel()), allows: customAllows, operations: []op{add, readCounter}},
		{name: "freeform", scenario: only(pairs()), allows: freeformAllows, operations: []op{
			{Name: "put-batch", Writes: true, Divisible: true},
		}},
		{name: "replicas", scenario: func() plaingo.Scenario { return withFollowers(keyValue(""), "") },
			replicated: true, operations: replica},
		{name: "convergent-replicas", scenario: func() plaingo.Scenario { return withFollowers(toy("", convergence()), "") },
			replicated: true, operations: replica},
	}
}

// Without RealTime, a transaction that only reads may use an old snapshot now and then.
func transactionsAllow(f misbehave.Flaw) bool {
	return f.What == misbehave.Stale && f.Operation == "get" && f.When == misbehave.Rarely
}

// Receive may now and then find nothing although a message is waiting.
func queueAllows(f misbehave.Flaw) bool {
	return f.What == misbehave.Stale && f.When == misbehave.Rarely
}

// A watch may lag now and then.
func feedAllows(f misbehave.Flaw) bool {
	return f.What == misbehave.Stale && f.Operation == "watch" && f.When == misbehave.Rarely
}

// Reads may be stale now and then.
func convergenceAllows(f misbehave.Flaw) bool {
	return f.What == misbehave.Stale && f.When == misbehave.Rarely
}

// An error that wraps ErrAborted is an answer, except for the final operations. The counter's reads return such errors.
func customAllows(f misbehave.Flaw) bool {
	endsWithRestart := f.When == misbehave.UntilRestart || f.When == misbehave.AfterAction
	return f.Unavailable() && f.Operation == "get" && endsWithRestart
}

// A Freeform has no history, so only its Check finds wrong data. That of pairs looks for batches that were applied in part.
func freeformAllows(f misbehave.Flaw) bool { return !f.Unavailable() && f.What != misbehave.Partial }

// required returns the flaws that the contract's test must find, and counts the others.
func (c flawedContract) required() (flaws []misbehave.Flaw, allowed int) {
	times := []misbehave.When{misbehave.Always, misbehave.Rarely, misbehave.AfterRestart, misbehave.UntilRestart, misbehave.AfterAction}
	if c.replicated {
		times = []misbehave.When{misbehave.OnReplica}
	}
	for _, f := range misbehave.Product(c.operations, times...) {
		switch {
		case c.replicated && f.What == misbehave.Forget: // the followers have no disk, and copy everything again
		case f.Unavailable() && f.When == misbehave.Rarely, c.allows != nil && c.allows(f):
			allowed++
		default:
			flaws = append(flaws, f)
		}
	}
	return flaws, allowed
}

// with returns the scenario in which the last server has a flaw.
func (c flawedContract) with(f misbehave.Flaw) plaingo.Scenario {
	s := c.scenario()
	server := &s.Servers[len(s.Servers)-1]
	server.Args = append(server.Args, "-flaw", f.String())
	if f.When == misbehave.AfterAction {
		s.Actions = []plaingo.Action{{Name: "maintain", Run: func(ctx context.Context, _ *plaingo.Operator, server string) error {
			_, err := ask(ctx, server, "maintain", toyMessage{})
			return err
		}}}
	}
	return s
}

// TestGeneratedFlaws requires that default plans find every flaw of package misbehave that a contract does not allow.
// The full tier tries one flaw for each contract, and ".ci/soak flaws" all of them. To try some:
//
//	TORNPAGE_TESTS=full go test -v -run GeneratedFlaws/queue -flaws=drop/
func TestGeneratedFlaws(t *testing.T) {
	testtier.FullOnly(t)
	pattern := regexp.MustCompile(*flawPattern)
	for i, c := range flawedContracts() {
		t.Run(c.name, func(t *testing.T) {
			flaws, allowed := c.required()
			flaws = slices.DeleteFunc(flaws, func(f misbehave.Flaw) bool { return !pattern.MatchString(f.String()) })
			if *flawPattern == "" {
				flaws = flaws[(7*i+12)%len(flaws):][:1]
			}

			var cpu, longest time.Duration
			for _, f := range flaws {
				result := plaingo.Survey(t, c.with(f), *flawBudget, ".")
				if len(result.Failures) == 0 && !simulated() {
					t.Errorf("%v passed %d plans", f, result.Plans)
				}
				cpu, longest = cpu+result.CPU, max(longest, result.CPU)
			}
			t.Logf("tried %d flaws in %.1f CPU-seconds, the hardest in %.1f; %d more are allowed",
				len(flaws), cpu.Seconds(), longest.Seconds(), allowed)
		})
	}
}
