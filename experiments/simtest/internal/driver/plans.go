package driver

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/harness/shrink"
	"tornpage/faults"
	"tornpage/internal/textin"
	"tornpage/sim"
)

// dir is where the plans of a test's failures are, below the package's folder.
func (d *Driver) dir() string {
	return filepath.Join("testdata", "tornpage", filepath.FromSlash(PlainName(d.t.Name())))
}

// kept runs the plans of earlier failures, and reports whether all are green now.
func (d *Driver) kept() bool {
	d.t.Helper()
	files, err := filepath.Glob(filepath.Join(d.dir(), "*.plan")) // sorted
	if err != nil {
		d.t.Fatalf("simtest: %v", err)
	}
	for _, file := range files {
		if d.replay(file, run.Options{}) {
			continue
		}
		if d.hasSteps {
			d.t.Errorf("this is a saved failure, which keeps its own faults; if the test has other ones now, delete %s", file)
		}
		return false
	}
	if len(files) > 0 && !d.lostStatement {
		d.t.Logf("saved failures that pass now: %d", len(files))
	}
	return true
}

// only runs one plan, where it is this scenario's. With -v the processes' log is
// shown.
func (d *Driver) only(file string) {
	d.t.Helper()
	d.namedPlan()

	stops := newBreakpoints(d.cfg.Breakpoints)
	opt := run.Options{Trace: stops.observe}
	if testing.Verbose() {
		opt.Log = func(at time.Duration, process, line string) { d.t.Logf("%12v %-8s %s", at, process, line) }
	}
	if d.replay(file, opt) && !d.lostStatement {
		d.t.Logf("%s passes", file)
	}
	if err := stops.err(); err != nil {
		d.t.Errorf("simtest: %v", err)
	}
}

// namedPlan returns the plan that -tornpage.plan names. It skips the test if that is another scenario's.
func (d *Driver) namedPlan() faults.Plan {
	d.t.Helper()
	p := d.read(d.opt.plan)
	if p.Scenario == d.sc.Name {
		isPlanNoticed.Store(true)
		d.warnOfFlags("a plan, which has its own faults", "strategy")
		return p
	}

	if !isPlanNoticed.Swap(true) && !testing.Verbose() {
		Notify(d.t, fmt.Sprintf("%s is a plan of %s, so the tests of other scenarios are skipped", d.opt.plan, p.Scenario))
	}
	d.t.Skipf("%s is a plan of %s", d.opt.plan, p.Scenario)
	return p
}

// isPlanNoticed says that some test has run the named plan, or has said why it does not.
var isPlanNoticed atomic.Bool

// read returns the plan in a file. A plan of this scenario gets the test's settings.
func (d *Driver) read(file string) faults.Plan {
	d.t.Helper()
	text, err := textin.ReadFile(file, 256<<20)
	if err != nil {
		d.t.Fatalf("simtest: %v", err)
	}
	in, err := bundle.ReadInput(file, text, d.cfg.Scenario.Normalize)
	if err != nil {
		d.t.Fatalf("simtest: %v; fix the plan or delete it", err)
	}
	if in.Plan.Scenario != d.sc.Name {
		return in.Plan
	}

	p, err := d.updateSettings(in.Plan)
	if err != nil {
		d.t.Fatalf("simtest: %s: %v; fix the plan or delete it", file, err)
	}
	return p
}

// Notify prints a line at once. Without -v, go test shows the log only at the end, and only of a test that has failed.
func Notify(t testing.TB, line string) {
	t.Helper()
	if testing.Verbose() {
		t.Logf("%s", line)
	} else {
		fmt.Fprintf(os.Stderr, "%s: %s\n", t.Name(), line)
	}
}

// announce reports a failure in one line, before it is shrunk.
func (d *Driver) announce(subject string, v checkers.Verdict) {
	d.t.Helper()
	message, _, _ := strings.Cut(v.String(), "\n")
	Notify(d.t, fmt.Sprintf("%s has failed: %.300s; the report follows after shrinking", subject, message))
}

// replay runs a plan and reports whether every check holds, also in nearby schedules if it needs those.
func (d *Driver) replay(file string, opt run.Options) bool {
	d.t.Helper()
	p, alternatives, lost := d.read(file), []faults.Plan(nil), []string(nil)
	if d.cfg.LocateStatements != nil {
		p, alternatives, lost = d.cfg.LocateStatements(d.sc, p)
	}
	for _, statement := range lost {
		Notify(d.t, "warning: "+file+" has lost its statement: cannot find "+statement)
		d.lostStatement = true
	}

	var m *run.Traced
	d.guard(func() (err error) {
		if m, err = d.sc.Trace(p, opt); err != nil {
			return fmt.Errorf("%s: %w; fix the plan or delete it", file, err)
		}
		return nil
	})
	if d.cfg.Ran != nil {
		d.cfg.Ran(d.sc, func() faults.Plan { return p }, file)
	}
	if b, ok := d.t.(*testing.B); ok {
		b.ReportMetric(m.Virtual.Seconds(), "simulated-s/op")
	}
	if m.Worst().Green() {
		d.warnOfUnmetDelays(m)
		passed := d.confirmPass(m, alternatives, file, len(lost) > 0)
		if passed && d.opt.plan != "" {
			d.t.Attr("tornpage.hash", hashOf(m))
			d.showPass(m, d.replayLine(file))
		}
		return passed
	}
	if d.opt.shrinksPlan {
		d.announce(file, m.Worst())
		d.shrinkAndExplain(m)
		return false
	}

	d.explain(failedRun{Traced: m, file: file})
	if d.opt.plan == "" && d.unknownFailure(outcome{p, m.Worst(), m.Hash}) == nil {
		d.t.Logf("this failure is known, but a saved plan is never excused; move %s out of its folder until the bug is fixed", file)
	}
	return false
}

// rerun runs a plan again to explain it. If the trace hash differs, it fails the test and returns nil.
func (d *Driver) rerun(p faults.Plan, hash uint64) *run.Traced {
	d.t.Helper()
	m, err := d.sc.Trace(p, run.Options{})
	if err != nil {
		d.t.Fatalf("simtest: %v", err)
	}
	if m.Hash != hash {
		d.differs(p)
		return nil
	}
	return m
}

// red makes a seed that failed a small plan that is kept, and explains it.
func (d *Driver) red(p faults.Plan, hash uint64) {
	d.t.Helper()
	m := d.rerun(p, hash)
	if m == nil {
		return
	}
	if d.reportUnreachable(p, m) {
		return
	}
	file := d.saveDraft(m) // a test that runs out of time has it at least
	if d.shrinkTries() == 0 || m.Why == sim.TooMany {
		d.explain(failedRun{Traced: m, file: file})
		return
	}
	d.shrinkAndExplain(m)
}

// shrinkAndExplain saves the smallest plan that fails like a run, and fails the test with its explanation.
func (d *Driver) shrinkAndExplain(first *run.Traced) {
	d.t.Helper()
	if first.Worst().Check == run.ConditionCheck {
		d.shrinkCondition(first)
		return
	}

	p := first.Plan
	options := shrink.Options{Tries: d.opt.tries, Time: d.opt.shrinkTime, CallTriggers: d.cfg.CallTriggers}
	for _, kv := range d.settings {
		options.Keep = append(options.Keep, kv.Key)
	}
	options.IsKnown = func(m *run.Traced) bool { return d.isKnown(m.Plan, m.Worst()) }

	var small *shrink.Result
	d.guard(func() (err error) {
		small, err = shrink.Shrink(d.sc, d.itemized(p), options)
		return err
	})
	small.Traced.Plan = run.ShrunkFrom(small.Traced.Plan, p)
	origin := fmt.Sprintf("made of a plan with %d faults and %d operations", small.First.Faults, small.First.Operations)
	file := d.saveDraft(small.Traced, origin) // in case the test runs out of time

	failed := failedRun{Traced: small.Traced, file: file, original: &p, more: bundle.Found(small)}
	if rate := d.measureRate(small.Traced); rate.Runs > 0 {
		failed.file = d.saveDraft(small.Traced, origin, rate.Comment())
		failed.nearby = rate.String() + " similar schedules"
	}
	d.explain(failed)
}

// itemized returns the result of Config.Itemize, if that fails as p does.
func (d *Driver) itemized(p faults.Plan) faults.Plan {
	if d.cfg.Itemize == nil {
		return p
	}
	steps := d.cfg.Itemize(d.sc, p)
	if len(steps.Steps) == len(p.Steps) {
		return p
	}

	want, err := d.sc.Trace(p, run.Options{})
	if got, stepsErr := d.sc.Trace(steps, run.Options{}); err != nil || stepsErr != nil || !got.Breach().Same(want.Breach()) {
		d.t.Logf("the plan keeps its random delays, because it does not fail in the same way with %d steps in their place", len(steps.Steps))
		return p
	}
	return steps
}

// saveDraft saves the plan of a failing seed, and returns its file, or "" after an error.
// It replaces the previous draft of that failure, but no file that was there before the test.
func (d *Driver) saveDraft(m *run.Traced, comment ...string) string {
	d.t.Helper()
	text := d.planText(m, comment...)

	// The previous draft goes first, so that the new one gets its name. After an error the log has the plan.
	for _, file := range d.draft {
		_ = os.Remove(file) // if it stays, the new draft gets another name
	}

	var file string
	file, d.draft = d.savePlan(fmt.Sprint(run.OriginalSeed(m.Plan)), text)
	return file
}

// savePlan writes a plan below the test's folder, as fileSet.save does. After an error it logs the plan, and returns "".
func (d *Driver) savePlan(name, text string) (file string, created []string) {
	d.t.Helper()
	stem, created, err := fileSet{".plan": []byte(text)}.save(filepath.Join(d.dir(), name))
	if err != nil {
		d.t.Logf("the plan is not kept: %v\n%s", err, text)
		return "", nil
	}
	return stem + ".plan", created
}

// planText returns the run's plan, with what fails in its comment.
func (d *Driver) planText(m *run.Traced, comment ...string) string {
	if d.cfg.NameStatements != nil {
		m.Plan = d.cfg.NameStatements(d.sc, m.Plan) // a bundle gets them too
	}
	m.Plan = d.noteSettings(m.Plan)
	p := m.Expecting()
	p.Comment = slices.DeleteFunc(p.Comment, search.IsRateComment) // that of the plan from which this one was made
	p.Comment = slices.Concat([]string{strings.TrimSpace(m.Explain("")[0])}, comment, p.Comment)
	return faults.Print(p)
}

// shrinkTries returns how many runs shrinking may use.
func (d *Driver) shrinkTries() int {
	if d.tooSlowToRerun() {
		return 0
	}
	return d.opt.tries
}

func (d *Driver) tooSlowToRerun() bool {
	return d.cfg.TooSlowToShrink != nil && d.cfg.TooSlowToShrink()
}
