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
	if !testing.Verbose() && d.opt.report == "" {
		return
	}

	var m *run.Traced
	d.guard(func() (err error) {
		m, err = d.sc.Trace(strategy.Plan(d.sc, d.opt.first), run.Options{})
		return err
	})
	if m.Worst().Green() { // otherwise it is a known failure
		replay := fmt.Sprintf("%s -tornpage.seed=%d -tornpage.strategy=%s", d.testCommand(), d.opt.first, strategy.Name())
		d.showPass(m, replay)
	}
}

// showPass logs the statements of a run that passed, and writes its report if -tornpage.report asks for one.
func (d *Driver) showPass(m *run.Traced, replay string) {
	d.t.Helper()
	d.logStatements(m)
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

// logStatements says what happened in a run, with go test -v.
func (d *Driver) logStatements(m *run.Traced) {
	d.t.Helper()
	if !testing.Verbose() {
		return
	}
	if lines := m.Statements().Lines(); len(lines) > 0 {
		indented := strings.ReplaceAll(strings.Join(lines, "\n"), "\n", "\n  ") // a statement can have several lines
		d.t.Logf("what happened in seed %d:\n  %s", run.OriginalSeed(m.Plan), indented)
	}
}
