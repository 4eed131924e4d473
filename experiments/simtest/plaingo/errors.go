//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"tornpage/checkers"
	"tornpage/experiments/simtest/plaingo/internal/call"
	"tornpage/faults"
	"tornpage/internal/format"
)

var (
	timeoutText = regexp.MustCompile(`(?i)time(d )?out|deadline`)
	varyingWord = regexp.MustCompile(`\w*\d\w*`) // such as a key or a port
)

// noteError records a call's error if no fault explains it, and fails the run if it matches Scenario.ErrorFailures.
func (c *client) noteError(method string, r call.Response) {
	isConflict := r.Outcome == call.Aborted && method == call.Execute
	isExpected := isConflict || r.Outcome == call.Refused || r.Outcome == call.Unsupported
	if isStarting := c.servedAt == 0; isStarting || isExpected || !c.hasOnlyDelays() {
		return
	}

	message := fmt.Sprintf("%s returned %.300q", method, strings.TrimSpace(r.Error))
	v := checkers.Verdict{Check: "errors", Result: checkers.Broken, What: message + ", and no fault explains that", Ops: []int64{c.session.Current()}}
	switch {
	case !matchesAny(c.errorFailures, r.Error):
		c.uncaused = append(c.uncaused, message)
	case c.isKnown(v):
		c.noteKnown(v)
	default:
		c.run.Fail(v)
	}
}

// hasOnlyDelays reports whether the plan does nothing but delay goroutines, calls and messages, and no server has been stopped yet.
func (w *world) hasOnlyDelays() bool {
	isHarmful := func(s faults.Step) bool {
		switch a := s.Action.(type) {
		case faults.Quiet, faults.StatementDelay:
			return false
		case faults.Link:
			return a.Faults != faults.LinkFaults{Delay: a.Faults.Delay}
		case faults.Call:
			return a.Faults != faults.CallFaults{Pause: a.Faults.Pause, Stall: a.Faults.Stall, Delay: a.Faults.Delay}
		}
		return true
	}
	isStopping := func(s *server) bool { return s.process != nil && s.process.terminated }
	return len(w.run.Restarts) == 0 && !slices.ContainsFunc(w.servers, isStopping) && !slices.ContainsFunc(w.run.Env.Plan.Steps, isHarmful)
}

// errorTally counts the errors of noteError over a test. Workers repeat plans and run ahead of
// the driver, so the errors of a run count only once the driver has accepted that run.
type errorTally struct {
	byPlan   sync.Map // []string by the SHA-256 of a planKey
	hasAny   atomic.Bool
	distinct []errorCount // in the order of their first occurrence
}

// errorCount counts the messages that differ only in numbers.
type errorCount struct {
	pattern, example, origin string
	count                    int
}

func (t *errorTally) noteRun(p faults.Plan, messages []string) {
	if len(messages) > 0 {
		t.byPlan.Store(sha256.Sum256([]byte(faults.Print(p))), messages)
		t.hasAny.Store(true)
	}
}

// accept counts the errors of a plan that has run.
func (t *errorTally) accept(plan func() faults.Plan, origin string) {
	if !t.hasAny.Load() { // generating each plan again would slow every test down
		return
	}
	stored, _ := t.byPlan.Load(sha256.Sum256([]byte(planKey(plan()))))
	messages, _ := stored.([]string)
	for _, message := range messages {
		pattern := varyingWord.ReplaceAllString(message, "")
		i := slices.IndexFunc(t.distinct, func(e errorCount) bool { return e.pattern == pattern })
		if i < 0 {
			i, t.distinct = len(t.distinct), append(t.distinct, errorCount{pattern: pattern, example: message, origin: origin})
		}
		t.distinct[i].count++
	}
}

func (t *errorTally) warnings() []string {
	if len(t.distinct) == 0 {
		return nil
	}
	text := "operations failed in runs whose only faults are delays; for a report on an error, add it to Scenario.ErrorFailures:"
	for _, e := range t.distinct {
		text += fmt.Sprintf("\n  %s %s, first in %s", e.example, format.Plural(e.count, "time"), e.origin)
	}
	return []string{text}
}
