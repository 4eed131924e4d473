package driver

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/harness/story"
)

// showFirstSeed shows the first seed of a test that passed, as an example. All seeds would flood the log.
func (d *Driver) showFirstSeed(strategy search.Strategy) {
	d.t.Helper()
	if !testing.Verbose() && d.opt.report == "" && !*shellFlag {
		return
	}

	var m *run.Traced
	p := d.planOf(strategy, d.opt.first)
	d.guard(func() (err error) {
		m, err = d.sc.Trace(p, run.Options{})
		return err
	})
	if m.Worst().Green() { // otherwise it is a known failure
		d.showPass(m, d.seedLine(strategy, d.opt.first))
	}
}

// seedLine is the command that runs one seed of this test again.
func (d *Driver) seedLine(strategy search.Strategy, seed uint64) string {
	if d.opt.plan != "" {
		return fmt.Sprintf("%s -tornpage.seed=%d", d.replayLine(d.opt.plan), seed)
	}

	line := fmt.Sprintf("%s -tornpage.seed=%d", d.testCommand(), seed)
	if !d.hasSteps || *strategyFlag != "" {
		line += " -tornpage.strategy=" + strategy.Name()
	}
	return line
}

// showPass logs the statements of a run that passed, and writes its report if -tornpage.report asks for one.
func (d *Driver) showPass(m *run.Traced, replay string) {
	d.t.Helper()
	d.logStatements(m)
	d.openShell(m.Plan)
	if d.opt.report == "" {
		return
	}

	var told *story.Story
	d.guard(func() (err error) {
		told, err = story.Summarize(d.sc, m.Plan, replay)
		return err
	})

	name := fmt.Sprintf("%s-%d-passed", strings.ReplaceAll(m.Plan.Scenario, "/", "-"), run.OriginalSeed(m.Plan))
	file, err := saveReport(filepath.Join(d.opt.report, name), told, fileSet{})
	if err != nil {
		d.t.Logf("there is no report: %v", err)
		return
	}
	d.t.Logf("report %s", file)
}

// logStatements says what happened in a run, with go test -v or if its figures broke the test's condition.
func (d *Driver) logStatements(m *run.Traced) {
	d.t.Helper()
	if !testing.Verbose() && m.Worst().Check != run.ConditionCheck {
		return
	}
	if lines := m.Statements().Lines(); len(lines) > 0 {
		indented := strings.ReplaceAll(strings.Join(lines, "\n"), "\n", "\n  ") // a statement can have several lines
		d.t.Logf("what happened in seed %d:\n  %s", run.OriginalSeed(m.Plan), indented)
	}
}
