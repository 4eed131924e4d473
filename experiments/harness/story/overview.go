package story

import (
	"fmt"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/format"
)

// Overview describes a whole run, whatever its verdict.
type Overview struct {
	Statements narrative.Statements `json:"statements,omitempty"`
	Checks     []CheckResult        `json:"checks"`
	Steps      []StepSpan           `json:"steps,omitempty"`
	Servers    []ServerLife         `json:"servers,omitempty"`
	Operations Operations           `json:"operations"`
	Chart      *narrative.Chart     `json:"chart,omitempty"`
	// FinalAt is the time of the crash that ends every run; 0: the run ended earlier.
	FinalAt time.Duration `json:"final_ns,omitempty"`
}

// CheckResult is one check's verdict, with what it judged.
type CheckResult struct {
	Name    string           `json:"name"`
	Result  string           `json:"result"`
	Vacuous bool             `json:"vacuous,omitempty"` // it holds only because it judged nothing
	Judged  *checkers.Judged `json:"judged,omitempty"`  // nil: the check does not count
	Rule    string           `json:"rule,omitempty"`
	Said    string           `json:"said,omitempty"`
	Excused bool             `json:"excused,omitempty"` // it holds only with the exception in Said
}

// StepSpan is a step of the plan, and when it acted.
type StepSpan struct {
	Action   string        `json:"action"`
	From     time.Duration `json:"from_ns"`
	To       time.Duration `json:"to_ns"` // equals From for an action that takes an instant
	IsFault  bool          `json:"fault,omitempty"`
	NoEffect bool          `json:"no_effect,omitempty"` // it affected no message or disk call
}

// Summarize runs a plan twice, and returns a story that has only its verdict, its Overview and
// porcupine's picture. Unlike Tell, it accepts a run that passes. replay is a line for a shell.
func Summarize(sc run.Scenario, p faults.Plan, replay string) (*Story, error) {
	w := &watch{sc: sc, plan: p}
	if err := w.runFirst(0); err != nil {
		return nil, err
	}
	second, err := sc.Trace(p, run.Options{})
	if err != nil {
		return nil, err
	}
	w.run = second

	s := w.outline(replay)
	if w.verdict.Green() {
		s.Verdict = Verdict{Result: checkers.Holds.String(), What: s.Overview.passedHeadline()}
	}
	w.pictureOfRun(s)
	return s, nil
}

// Passed reports whether every check holds.
func (s *Story) Passed() bool { return s.Verdict.Result == checkers.Holds.String() }

func (o *Overview) passedHeadline() string {
	vacuous, excused := 0, 0
	for _, c := range o.Checks {
		if c.Vacuous {
			vacuous++
		} else if c.Excused {
			excused++
		}
	}

	text := format.Plural(len(o.Checks)-vacuous, "check") + " passed, and none failed."
	if excused > 0 {
		text += fmt.Sprintf(" %d of them made an exception.", excused)
	}
	if vacuous > 0 {
		text += fmt.Sprintf(" %d more had nothing to judge.", vacuous)
	}
	return text
}

func (w *watch) overview() *Overview {
	m := w.first
	o := &Overview{Statements: m.Statements(), Steps: stepSpans(m), Servers: serverLives(m), Operations: operationsOf(m), Chart: m.Findings().Chart()}
	if m.FinalEvent > 0 && m.FinalEvent < m.Events {
		o.FinalAt = m.Record().Final.At
	}

	for _, v := range m.Checks() {
		c := CheckResult{Name: v.Check, Result: v.Result.String(), Vacuous: v.Vacuous(), Judged: v.Evidence.Judged, Rule: w.words(v).Rule, Said: v.What}
		c.Excused = run.Exception(v) != ""
		if c.Vacuous { // its message says only that
			c.Said = strings.Join(v.Details, "; ")
		}
		o.Checks = append(o.Checks, c)
	}
	return o
}

// stepSpans returns the steps that were triggered.
func stepSpans(m *run.Traced) (spans []StepSpan) {
	for _, s := range m.Record().Steps {
		span := StepSpan{Action: s.Action.String(), From: s.From, To: min(s.To, m.Virtual), IsFault: s.IsFault(), NoEffect: s.IsFault() && s.Hits == 0}
		if s.EndEvent == 0 && faults.Describe(s.Action).Crashes { // the server's own row shows how long it is down
			span.To = s.From
		}
		spans = append(spans, span)
	}
	return spans
}
