package compare

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/stats"
)

// Experiment is one comparison with a real server, or with another storage.
type Experiment struct {
	Name  string // of the experiment on the command line
	Title string
	Asks  string // the question, one sentence
	Real  bool   // it also measures this machine: the figures differ from run to run
	// Against names what "there" is, if it is not the real server: the engine on
	// another storage. Then nothing is to be equal, and the differences are what
	// was asked for.
	Against string
	Run     func(context.Context, Job) (*Report, error)

	// Compares says what is put side by side, and UsefulFor what the testbed can
	// be used to study if the goals are met. Both are noun phrases.
	Compares, UsefulFor string
	// Claims are the published figures that Run tests; see Report.Claims.
	Claims []Claim
	// OwnCosts says that Run does not use the shared cost model, and ignores Job.Costs.
	OwnCosts bool
	// Configure, if set, returns the experiment with KEY=VALUE settings applied.
	Configure func(settings []string) (Experiment, error)
}

// Job says how an experiment is to run.
type Job struct {
	Short   bool            // a part that takes seconds, with the same goals
	Seed    uint64          // of everything that is drawn
	Only    []string        // cases to run, by substrings of their names; none: all
	Journal *resume.Journal // nil: nothing is kept
	Workers int             // concurrent runs; 0: one per CPU
	// Dir is where an experiment that measures this machine puts its files; empty: os.TempDir.
	Dir string
	// WALDir is where that machine keeps its WAL; empty: in Dir, or where Dir's pg_wal leads.
	WALDir string
	// ClaimsOnly lets the experiment skip cases that none of its claims needs.
	ClaimsOnly bool
	// Costs, if set, asks for a sensitivity run: one seed at the smallest scale, with
	// this change to the cost model.
	Costs *CostChange

	// Planned is told how many cases there will be, and Done of each that has
	// ended. Both may be nil.
	Planned func(cases int)
	Done    func(name string)
}

// CostChange scales one group of costs. The zero value changes nothing.
type CostChange struct {
	Group   string // cpu, disk or net
	Percent int
}

func (c CostChange) String() string {
	if c.Group == "" {
		return "unchanged"
	}
	return fmt.Sprintf("%s %d%%", c.Group, c.Percent)
}

// Selects reports whether Only includes the named case.
func (j *Job) Selects(name string) bool {
	return len(j.Only) == 0 || slices.ContainsFunc(j.Only, func(part string) bool { return strings.Contains(name, part) })
}

// Plan tells how many cases there will be.
func (j *Job) Plan(cases int) {
	if j.Planned != nil {
		j.Planned(cases)
	}
}

// Tell tells that a case has ended.
func (j *Job) Tell(name string) {
	if j.Done != nil {
		j.Done(name)
	}
}

// Report is what an experiment found.
type Report struct {
	Study  string // its name
	Short  bool
	Points []Point
	Tables []Table // beyond the table of points, which everybody can make
	Goals  []Goal
	Charts []Chart
	Notes  []string // what differs, and by which mechanism
	// Config holds settings that describe this machine, in the syntax of postgresql.conf.
	Config string `json:",omitempty"`
	// Claims holds the measured value of each of Experiment.Claims, by name.
	Claims map[string]stats.Estimate
	// DoubleScale holds the values of claims in a setup of twice the size, where measured.
	DoubleScale map[string]stats.Estimate `json:",omitempty"`
	// ClaimCharts are those of Charts that "tornpage claims" prints.
	ClaimCharts []Chart `json:",omitempty"`
	// ClaimTables are those of Tables that it prints.
	ClaimTables []Table `json:",omitempty"`
}

// Point is one quantity of one case, measured on the real server (or what
// Experiment.Against says) and on the engine.
type Point struct {
	Group string // of cases that belong together, for instance a configuration
	Case  string
	What  string // the quantity, with its unit
	There float64
	Here  float64
}

// Ratio is here through there; 1 if both are 0.
func (p Point) Ratio() float64 {
	if p.There == 0 && p.Here == 0 {
		return 1
	}
	return p.Here / p.There
}

// Goal is what an experiment was to reach.
type Goal struct {
	Text    string // what was to be reached
	Reached string // what was reached
	Met     bool
}

// Table is a table of text.
type Table struct {
	Title  string
	Header []string
	Right  []int // columns that align right, from 0
	Rows   [][]string
}

// Chart is a picture of series over two axes.
type Chart struct {
	Title      string
	X, Y       string // labels, with units
	LogX, LogY bool
	Equal      bool // also draw the line on which x and y are equal
	// Stacked draws series as areas, each on top of those before it: the i-th points
	// of all have the same x. Dashed series are lines above them.
	Stacked bool
	Series  []Series

	// Categories, if set, label the x axis: category i is at x = i.
	Categories []string
	// ZeroY starts a linear y axis at zero.
	ZeroY bool
	// Events are marked on the x axis, for example faults on a time series.
	Events []Event
}

// AddEstimate adds a point with an error bar to the named series, which starts as
// a line. An estimate without samples adds the series, but no point.
func (c *Chart) AddEstimate(series string, x float64, e stats.Estimate) {
	i := slices.IndexFunc(c.Series, func(s Series) bool { return s.Name == series })
	if i < 0 {
		i, c.Series = len(c.Series), append(c.Series, Series{Name: series, Line: true})
	}
	if s := &c.Series[i]; e.N > 0 {
		s.Points, s.Intervals = append(s.Points, [2]float64{x, e.Median}), append(s.Intervals, [2]float64{e.Low, e.High})
	}
}

// Event is a labelled range of a chart's x axis, or an instant if To equals From.
type Event struct {
	Label    string
	From, To float64
}

// Series is points of one colour, with a line through them or not.
type Series struct {
	Name   string
	Line   bool
	Dashed bool
	Points [][2]float64
	// Intervals, if set, holds the low and high y of each point's error bar.
	Intervals [][2]float64
}
