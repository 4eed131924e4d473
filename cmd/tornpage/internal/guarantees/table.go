package guarantees

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/harness/story"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/suggest"
)

// workload is the one whose history porcupine judges.
const workload = "register"

// outcome is what the hunts have shown about one guarantee.
type outcome string

const (
	held          outcome = "held"          // declared, and no run violated it
	broken        outcome = "broken"        // a run violated it
	stalls        outcome = scenario.Stalls // a run kept its data, but could not serve it
	unbroken      outcome = "unbroken"      // not declared, yet no run violated it
	untested      outcome = "untested"      // no run tested it
	notApplicable outcome = "n/a"
)

// table is the result of the command, and its JSON form.
type table struct {
	Result    checkers.Result `json:"result"`
	FirstSeed uint64          `json:"first_seed"`
	Seeds     uint64          `json:"seeds"`
	Columns   []column        `json:"columns"`
	Rows      []*row          `json:"rows"`
	Notes     []note          `json:"notes"`
}

// row is one design under some settings.
type row struct {
	Design     string  `json:"design"`
	Settings   string  `json:"settings"` // as on a plan's config line
	ModelledOn string  `json:"modelled_on,omitempty"`
	RealSystem string  `json:"real_system,omitempty"`
	Cells      []*cell `json:"cells"`
	// Other is the first run that failed a check which no guarantee covers, such as progress.
	Other *violation `json:"other_failure,omitempty"`

	scenario experiments.Scenario
	settings []faults.KV
	promise  runner.Promise
}

// cell is one guarantee of a row.
type cell struct {
	Guarantee string  `json:"guarantee"`
	Declared  bool    `json:"declared"`
	Outcome   outcome `json:"result"`
	Reason    string  `json:"reason,omitempty"` // why it does not apply

	Runs   int    `json:"runs"`   // that tested it
	Judged uint64 `json:"judged"` // in those runs
	Unit   string `json:"unit,omitempty"`

	Violation *violation  `json:"violation,omitempty"`
	Notes     []*note     `json:"notes,omitempty"`
	Real      *realResult `json:"real_server,omitempty"`

	guarantee scenario.Guarantees
}

// violation is a failed run, shrunk.
type violation struct {
	Check      string `json:"check"`
	What       string `json:"what"`
	PlanFile   string `json:"plan_file"`
	ReportFile string `json:"report_file,omitempty"`

	plan  string
	story *story.Story
}

// Name returns the design with its settings.
func (r *row) Name() string { return strings.TrimSpace(r.Design + " " + r.Settings) }

// isBrokenPromise reports whether a run violated a guarantee that the design declares.
func (c *cell) isBrokenPromise() bool { return c.Declared && c.Violation != nil }

// rowsOf returns the rows of the named designs, or of all. With settings, each design has that one row.
func rowsOf(names, settings []string) (rows []*row, err error) {
	if len(names) == 0 {
		names = designNames()
	}

	for i, name := range names {
		if slices.Contains(names[:i], name) {
			continue
		}
		more, err := designRows(name, settings)
		if err != nil {
			return nil, err
		}
		rows = append(rows, more...)
	}
	return rows, nil
}

func designNames() (names []string) {
	for _, d := range experiments.Designs() {
		names = append(names, d.Name)
	}
	return names
}

func designRows(name string, settings []string) ([]*row, error) {
	name = strings.TrimSuffix(strings.ToLower(name), "/"+workload)
	sc, err := experiments.Find(name + "/" + workload)
	if err != nil && slices.Contains(designNames(), name) {
		return []*row{unsupportedRow(name, err)}, nil
	} else if err != nil {
		return nil, suggest.Unknown("design", name, designNames())
	}

	variants := slices.Concat([][]faults.KV{nil}, applicableVariants(sc))
	if len(settings) > 0 {
		given, err := parseSettings(sc, settings)
		if err != nil {
			return nil, err
		}
		variants = [][]faults.KV{given}
	}

	var rows []*row
	for _, variant := range variants {
		r, err := newRow(name, sc, variant)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", r.Name(), err)
		}
		rows = append(rows, r)
	}
	return rows, nil
}

// applicableVariants leaves out the variants that a derived design has inherited without their settings.
func applicableVariants(sc experiments.Scenario) [][]faults.KV {
	isUnknown := func(kv faults.KV) bool { return !hasSetting(sc, kv.Key) }
	return slices.DeleteFunc(slices.Clone(sc.Design().Variants), func(variant []faults.KV) bool { return slices.ContainsFunc(variant, isUnknown) })
}

func parseSettings(sc experiments.Scenario, typed []string) (settings []faults.KV, err error) {
	parsed, err := app.ParseSettings(typed)
	if err != nil {
		return nil, err
	}

	for i, text := range typed {
		kv, err := sc.NormalizeSetting(parsed[i])
		if err != nil {
			return nil, fmt.Errorf("--set %s: %w", text, err)
		}
		if kv.Key == scenario.DemandKey {
			return nil, fmt.Errorf("--set %s: this command demands each guarantee in turn; leave that setting out", text)
		}
		settings = faults.WithValues(settings, kv)
	}
	return settings, nil
}

func newRow(design string, sc experiments.Scenario, settings []faults.KV) (*row, error) {
	var words []string
	for _, kv := range settings {
		words = append(words, kv.Key+"="+kv.Value)
	}
	r := &row{Design: design, Settings: strings.Join(words, " "), scenario: sc, settings: settings}

	p, err := withSettings(sc, faults.Plan{Scenario: sc.Name}, settings)
	if err != nil {
		return r, err
	}
	if r.promise, err = sc.Promise(p); err != nil {
		return r, err
	}

	for _, g := range scenario.EveryGuarantee().List() {
		c := &cell{Guarantee: g.String(), Declared: r.promise.Declared.Has(g), Outcome: untested, guarantee: g}
		if c.Reason = r.promise.Inapplicable[g]; c.Reason != "" {
			c.Outcome = notApplicable
		}
		r.Cells = append(r.Cells, c)
	}
	r.describe(sc.Design())
	return r, nil
}

// unsupportedRow is the row of a design that cannot run the workload.
func unsupportedRow(design string, why error) *row {
	r := &row{Design: design}
	for _, g := range scenario.EveryGuarantee().List() {
		r.Cells = append(r.Cells, &cell{Guarantee: g.String(), Outcome: notApplicable, Reason: why.Error()})
	}
	return r
}

// count returns the number of cells that match.
func (t *table) count(match func(*cell) bool) (n int) {
	for _, r := range t.Rows {
		for _, c := range r.Cells {
			if match(c) {
				n++
			}
		}
	}
	return n
}

// verdict is broken if a declared guarantee is. It is undecided if one was not tested, or if a run failed for another reason.
func (t *table) verdict() checkers.Result {
	hasOtherFailure := slices.ContainsFunc(t.Rows, func(r *row) bool { return r.Other != nil })
	switch {
	case t.count((*cell).isBrokenPromise) > 0:
		return checkers.Broken
	case hasOtherFailure || t.count(isUntestedPromise) > 0:
		return checkers.Undecided
	}
	return checkers.Holds
}

func isUntestedPromise(c *cell) bool { return c.Declared && c.Outcome == untested }
