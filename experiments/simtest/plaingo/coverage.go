//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"tornpage/experiments/simtest/internal/driver"
	"tornpage/experiments/simtest/plaingo/internal/assertion"
	"tornpage/experiments/simtest/plaingo/internal/call"
	"tornpage/experiments/simtest/plaingo/internal/contract"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/internal/pass"
)

// enoughAttempts is how many calls of a function, or how many plans, make it a failure that none had an effect.
const enoughAttempts = 20

// coverage records what the runs of a test have exercised.
type coverage struct {
	mu       sync.Mutex
	evidence pass.Evidence // the functions that have found or changed something, and keepsWrites
	methods  map[string]methodCoverage
	marks    map[string]bool // whether each was reached
	always   map[string]bool // the messages of the Always assertions that have run

	restarts int // under DurabilityPrefix, in runs that are long enough for a periodic flush
}

// keepsWrites is shown by a write that is read after a restart.
var keepsWrites = pass.Fact{Kind: pass.Guarantee, Name: "DurabilityPrefix"}

type methodCoverage struct {
	calls     int
	lastError string
}

func (c *coverage) addCall(method string, r call.Response) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.methods == nil {
		c.methods = map[string]methodCoverage{}
	}
	m := c.methods[method]
	m.calls++
	m.lastError = r.Error
	c.methods[method] = m

	if r.Outcome == call.OK && !r.Empty {
		c.evidence.Show(pass.Fact{Kind: pass.Guarantee, Name: method})
	}
}

func (c *coverage) addMark(name string, reached bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.marks == nil {
		c.marks = map[string]bool{}
	}
	c.marks[name] = c.marks[name] || reached
}

// addEvaluated notes that the Always assertion with this message has run.
func (c *coverage) addEvaluated(message string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.always == nil {
		c.always = map[string]bool{}
	}
	c.always[message] = true
}

// addRestarts notes whether a run has shown that the server keeps any writes.
func (c *coverage) addRestarts(run *contract.Run) {
	const longRun = 50 // operations
	survived := run.WriteSurvived()

	c.mu.Lock()
	defer c.mu.Unlock()
	if survived {
		c.evidence.Show(keepsWrites)
	}
	if run.Env.Settings.Ops >= longRun {
		c.restarts += len(run.Restarts) / 2 // an end and a start
	}
}

// percentRoundedUp never shows a share as smaller than it is, and so never as 0%.
func percentRoundedUp(part, whole int) int { return (100*part + whole - 1) / whole }

// reportCoverage says what a passing test has not shown. It fails the test if a function was never tested.
func (x *simulation) reportCoverage(t testing.TB, s driver.Summary) {
	t.Helper()
	failures, warnings := x.untested(s.Plans)
	warnings = slices.Concat(x.errorTally.warnings(), warnings, x.unsearched(s))
	if s.KnownFailures > 0 {
		warnings = append(warnings, fmt.Sprintf("KnownFailures excused %d of %d runs (%d%%)",
			s.KnownFailures, s.Runs, percentRoundedUp(s.KnownFailures, s.Runs)))
	}
	for _, failure := range failures {
		t.Errorf("plaingo: %s", failure)
	}
	if len(failures) > 0 {
		return
	}

	// A script or a short search may have left out faults that the scenario allows.
	hasStruck := func(fault string) bool {
		return slices.ContainsFunc(s.Struck, func(k faults.Kind) bool { return k.String() == fault })
	}
	driver.Notify(t, "passed under the promise that the code "+x.describePromise(hasStruck))
	if len(x.SkipFaults) > 0 {
		driver.Notify(t, "not tested because of SkipFaults: "+format.List(x.SkipFaults))
	}
	for _, warning := range warnings {
		driver.Notify(t, "warning: "+warning)
	}
}

func (x *simulation) untested(plans uint64) (failures, warnings []string) {
	var methods []string
	for _, c := range x.contracts {
		methods = append(methods, c.Methods()...)
	}
	for _, a := range x.Actions {
		if method := call.Action(a.Name); !x.scripted || x.coverage.methods[method].calls > 0 {
			methods = append(methods, method)
		}
	}

	// A few attempts can miss a fact by chance, so its absence is then only a warning.
	required, wanted := x.coverage.evidence, x.coverage.evidence
	need := func(f pass.Fact, reason string, attempts int) {
		if attempts >= enoughAttempts {
			required.Need(pass.Need{Fact: f, Reason: reason})
		} else {
			wanted.Need(pass.Need{Fact: f, Reason: reason})
		}
	}

	for _, method := range methods {
		m := x.coverage.methods[method]
		need(pass.Fact{Kind: pass.Guarantee, Name: method}, describeUntested(method, m), max(m.calls, int(plans)))
	}
	if restarts := x.coverage.restarts; restarts > 0 && x.readsValues() {
		need(keepsWrites, fmt.Sprintf("DurabilityPrefix was not tested: no write survived any of %s; "+
			"for a server that keeps nothing, choose DurabilityNone", format.Plural(restarts, "restart")), restarts)
	}
	failures, warnings = required.Gaps().Reasons(), wanted.Gaps().Reasons()

	unreached, hasAssertion := x.unreached()
	if hasAssertion && x.FailUnreachedAssertions {
		return append(failures, unreached...), warnings
	}
	return failures, append(warnings, unreached...)
}

// unreached describes the marks and assertions that no plan has reached. hasAssertion is false if all are LogMarks.
func (x *simulation) unreached() (texts []string, hasAssertion bool) {
	for _, name := range x.markNames() {
		x.coverage.addMark(name, false)
	}
	marks := slices.DeleteFunc(slices.Sorted(maps.Keys(x.coverage.marks)), func(name string) bool { return x.coverage.marks[name] })
	if len(marks) > 0 {
		texts = append(texts, fmt.Sprintf("no plan reached %d of %s: %s",
			len(marks), format.Plural(len(x.coverage.marks), "mark"), strings.Join(marks, ", ")))
	}
	hasAssertion = slices.ContainsFunc(marks, func(name string) bool { return x.LogMarks[name] == "" })

	var always []string
	for _, message := range x.assertions.Always {
		if !x.coverage.always[message] {
			always = append(always, strconv.Quote(message))
		}
	}
	if len(always) > 0 {
		texts = append(texts, fmt.Sprintf("no plan ran %d of %s: %s",
			len(always), format.Plural(len(x.assertions.Always), "Always assertion"), strings.Join(always, ", ")))
	}

	isUnchecked := slices.ContainsFunc(slices.Collect(maps.Values(x.programs)), func(p program) bool { return hasOldSDK(p.executable) })
	if isUnchecked {
		texts = append(texts, "assertions were not checked, because this release of the Antithesis SDK needs cgo; "+
			"require v0.9.0 or later of "+assertion.Module)
	}
	return texts, hasAssertion || len(always) > 0 || isUnchecked
}

// unsearched says what the search has left out for these servers.
func (x *simulation) unsearched(s driver.Summary) (warnings []string) {
	const advice = "give it more time with -tornpage.for=5m"
	switch p := s.Sweep; {
	case p.Plans == 0 && s.Plans < driver.TrustedPlans:
		warnings = append(warnings, fmt.Sprintf("seeds generated only %s, too few to trust a pass; run more with -tornpage.seeds=%d",
			format.Plural(int(s.Plans), "plan"), driver.TrustedPlans))
	case p.Plans == 0 || p.Complete:
	case len(x.members()) == 1:
		warnings = append(warnings, fmt.Sprintf("the sweep has tried only %d of %d disturbances, at %d of %d points; %s",
			p.TriedCombinations, p.Combinations, p.CoveredPoints, p.Points, advice))
	case p.CoveredPoints < p.Points:
		warnings = append(warnings, fmt.Sprintf("the sweep has not disturbed %d of the %d calls and locks that it found; %s",
			p.Points-p.CoveredPoints, p.Points, advice))
	}

	if len(x.members()) > 1 && x.Get != nil && x.GetFrom == nil {
		warnings = append(warnings, "the scenario has no GetFrom, so replicas that have diverged go unseen; set it to read one server's own copy of a key")
	}
	if timer := s.Sweep.UnfiredTimer; timer > 0 {
		warnings = append(warnings, fmt.Sprintf("a timer that is due after %v never fired; to test what it starts, shorten it with Scenario.Settings",
			timer.Round(time.Second)))
	}
	return warnings
}

// readsValues reports whether a built-in contract runs. The values of the user's own contracts are opaque.
func (x *simulation) readsValues() bool {
	builtin := []string{call.Get, call.Execute, call.LogRead, call.Receive, call.ReplicaGet}
	return slices.ContainsFunc(builtin, func(method string) bool { return x.coverage.methods[method].calls > 0 })
}

func describeUntested(method string, m methodCoverage) string {
	switch {
	case m.calls == 0:
		return method + " was not tested: no plan called it"
	case m.lastError != "":
		return fmt.Sprintf("%s was not tested: no call found or changed anything, and the last one returned: %s", method, m.lastError)
	}
	return method + " was not tested: no call found or changed anything"
}
