package driver

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/shrink"
	"tornpage/experiments/harness/story"
	"tornpage/experiments/harness/userrun"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/internal/shell"
	"tornpage/sim"
)

// failedRun is a failure that is about to be explained.
type failedRun struct {
	*run.Traced
	file     string       // has its plan; "" if that could not be saved
	original *faults.Plan // as it was found; nil if it was not shrunk
	more     story.More
	nearby   string // how often nearby schedules fail, if they have run
}

// explain fails the test with the story of a run, and says how to replay it.
func (d *Driver) explain(f failedRun) {
	d.t.Helper()
	if f.original == nil && d.shrinkTries() > 0 {
		d.guard(func() (err error) {
			f.more.Without, err = shrink.Needed(d.sc, f.Plan, nil, true, shrink.Options{Tries: d.opt.tries, Time: d.opt.shrinkTime})
			return err
		})
	}
	f.more.Replay = d.replayLine(cmp.Or(f.file, "FILE"))
	f.more.NoReruns = d.shrinkTries() == 0 || d.opt.reportTime > 0

	told, lines := d.narrate(f.Traced, f.more, d.opt.plan == "" && d.shrinkTries() > 0)
	if f.nearby != "" {
		lines = append(lines, "  nearby:    "+f.nearby)
	}
	if f.file != "" {
		lines = append(lines, d.shrinkAdvice(f.more)...)
		lines = append(lines, "  replay: "+f.more.Replay)
	}
	if f.file != "" && told != nil && d.cfg.Shell != nil {
		lines = append(lines, "  shell:  "+d.shellLine(f.file))
	}
	lines = append(lines, fmt.Sprintf("  plan:   %s (%s), hash %016x", cmp.Or(f.file, "not saved"), format.Plural(len(f.Plan.Steps), "step"), f.Hash))

	text := strings.Join(lines, "\n")
	if report := d.report(f, told); report != "" {
		text += ", report " + report
	}
	stall, _ := d.describeStall(f.Plan, f.Worst())
	d.t.Error(text + stall)
	d.logStatements(f.Traced)
	d.t.Attr("tornpage.verdict", f.Breach().String())
	if f.file != "" {
		d.t.Attr("tornpage.plan", f.file)
	}
	d.openShell(f.Plan)
}

// narrate returns the story of a failed run and its text. If reruns do not
// repeat the run, there is no story, and the text has only the verdict.
func (d *Driver) narrate(m *run.Traced, more story.More, maySearch bool) (*story.Story, []string) {
	if m.Why == sim.TooMany { // each rerun would loop up to the limit again
		return nil, m.Explain("")[:1]
	}

	// The reruns that explain a failure end with their share of the time. Their callers take the error for an inconclusive rerun.
	limited, began, isOutOfTime := d.sc, time.Now(), false
	limited.Start = func(p faults.Plan, opt run.Options) (*run.Run, error) {
		if isOutOfTime = d.opt.reportTime > 0 && time.Since(began) > d.opt.reportTime*3/4; isOutOfTime || d.tooSlowToRerun() {
			return nil, context.DeadlineExceeded
		}
		return d.sc.Start(p, opt)
	}

	// An undecided check has shown no bug, so there is no cause to name.
	hasCause := d.cfg.ExplainLosses != nil && m.Worst().Result != checkers.Undecided
	var delays, losses []string
	if hasCause {
		delays, more.DelayEvents = d.cfg.ExplainDelays(limited, m)
		losses = d.cfg.ExplainLosses(limited, m, maySearch)
	}
	if isOutOfTime {
		losses = append(losses, "note: the time of -tornpage.shrink has ended before the reruns that explain the failure; a replay makes them all")
	}

	told, err := story.Tell(d.sc, m.Plan, more)
	if err != nil || !told.Same || told.Hash != hashOf(m) {
		return nil, []string{
			fmt.Sprintf("%s seed %d: %v", m.Plan.Scenario, run.OriginalSeed(m.Plan), m.Worst()),
			"  There is no timeline, because two runs of this plan differ.",
		}
	}

	told.Delays, told.LostChanges = delays, losses
	return told, told.Text(story.Full)
}

func hashOf(m *run.Traced) string { return fmt.Sprintf("%016x", m.Hash) }

// readableFaults is the most faults that a plan may keep without advice to shrink it further.
const readableFaults = 8

// shrinkAdvice returns a line if the time for shrinking has left a large plan.
func (d *Driver) shrinkAdvice(more story.More) []string {
	if d.opt.shrinkTime == 0 || more.Last.Faults <= readableFaults {
		return nil
	}
	return []string{fmt.Sprintf("  %d of %d faults are left after %v of shrinking; to go on, add -tornpage.shrink=%v to the command below",
		more.Last.Faults, more.First.Faults, d.opt.shrinkTime, 5*d.opt.shrinkTime)}
}

// replayLine is the command that runs a file of this test again.
func (d *Driver) replayLine(file string) string {
	return d.testCommand() + " -tornpage.plan=" + shell.QuoteFile(file)
}

// packageDir is where go test has started this program.
var packageDir, _ = os.Getwd()

// shellLine is the command that opens a failure in the shell. It enters the package's folder,
// because go test holds back the output of a package that it is given by name.
func (d *Driver) shellLine(file string) string {
	command := strings.Replace(d.replayLine(file), "go test", "go test -C "+shell.QuoteFile(packageDir), 1)
	return command + " -tornpage.shell -timeout=0"
}

// openShell opens the shell on a plan, if the flag asks for that.
func (d *Driver) openShell(p faults.Plan) {
	d.t.Helper()
	if *shellFlag && d.cfg.Shell == nil {
		Notify(d.t, "warning: -tornpage.shell works only with simtest.Builtin and simtest.RunScenario")
	} else if *shellFlag {
		if err := d.cfg.Shell(d.sc, p); err != nil {
			d.t.Errorf("simtest: -tornpage.shell: %v", err)
		}
	}
}

// testCommand is the command that runs only this test.
func (d *Driver) testCommand() string {
	// go test matches each level of a subtest's name by itself.
	pattern := strings.ReplaceAll(regexp.QuoteMeta(d.t.Name()), "/", "$/^")
	return fmt.Sprintf("go test -run '^%s$'", pattern)
}

// reportUnreachable fails the test and returns true if the clients of a failed run reach no
// server even without faults. That is a mistake in the scenario, for which shrinking would blame a fault.
func (d *Driver) reportUnreachable(p faults.Plan, m *run.Traced) bool {
	d.t.Helper()
	unreachable := func(m *run.Traced) bool {
		if m.Worst().Check != "progress" || !m.Evidence.LastError(m.Worst().Evidence.Worker).NotSent {
			return false
		}

		// A server that has answered is reachable. If it stops, as after the final crash, that is a bug of its own.
		return !slices.ContainsFunc(m.History.Ops, func(o checkers.Op) bool { return o.Outcome == checkers.Committed })
	}
	if d.cfg.UnreachableAdvice == "" || !unreachable(m) {
		return false
	}
	p.Config, p.Steps = nil, []faults.Step{{Trigger: faults.At(time.Millisecond), Action: faults.Quiet{}}}
	logs, exited := "", map[string]bool{}
	m, err := d.sc.Trace(p, run.Options{Log: func(at time.Duration, process, line string) {
		if len(logs) < 4000 && !exited[process] { // further starts would repeat the lines
			logs += fmt.Sprintf("\n%12v %-8s %s", at, process, line)
			exited[process] = strings.HasPrefix(line, "exit: ")
		}
	}})
	if err != nil || !unreachable(m) {
		return false
	}

	symptom := "no server answers"
	if d.cfg.IsLibrary {
		symptom = "no call of the library succeeds"
	}

	// Advice about addresses would mislead if the server does not even run.
	if exits := m.History.Exits; len(exits) > 0 && uint64(exits[0].Event) < cmp.Or(m.FinalEvent, m.Events) {
		d.t.Errorf("%s, even without faults: %s exits: %s%s", symptom, exits[0].Host, exits[0].Reason, logs)
		return true
	}

	text := m.Evidence.LastError(m.Worst().Evidence.Worker).Text
	text, neverAnswered := strings.CutPrefix(text, userrun.ErrNotSent.Error()+": ")
	text = strings.TrimPrefix(text, userrun.ErrAborted.Error()+": ")
	const missingKeyAdvice = `Get must return "" and no error for a missing key.`
	advice := d.cfg.UnreachableAdvice
	if d.cfg.IsLibrary {
		advice = missingKeyAdvice + " " + advice
	} else if !neverAnswered {
		symptom, advice = "the server answers only with errors", missingKeyAdvice
	}
	d.t.Errorf("%s, even without faults: %s\n%s%s", symptom, text, advice, logs)
	return true
}

// differs fails the test with the first event in which two runs of a plan differ.
func (d *Driver) differs(p faults.Plan) {
	d.t.Helper()
	// Each run may differ from every other, so only two whole traces can be compared.
	const maxEvents = 200_000
	where := ""
	one, _ := d.sc.Events(p, 1, maxEvents)
	for try := 0; try < 10 && where == ""; try++ { // two runs may agree by chance
		other, _ := d.sc.Events(p, 1, maxEvents)
		for i := 0; i < min(len(one), len(other)) && where == ""; i++ {
			if one[i] != other[i] {
				where = fmt.Sprintf("\nafter      %s\none run:   %s\nthe other: %s",
					strings.Join(one[max(0, i-1):i], ""), one[i], other[i])
			}
		}
	}
	if d.cfg.ExplainDifference != nil {
		advice := d.cfg.ExplainDifference(func() { _, _ = d.sc.Run(p, run.Options{}) })
		d.t.Errorf("two runs of seed %d differ, so that no failure could be replayed.%s%s", p.Seed, where, advice)
		return
	}
	d.t.Errorf("two runs of seed %d differ, so that no failure could be replayed. Look for the order of a map, time.Now, math/rand, "+
		"crypto/rand (see Scenario.SeedCryptoRand), goroutines, or variables of a package%s", p.Seed, where)
}
