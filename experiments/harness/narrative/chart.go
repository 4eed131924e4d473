package narrative

import (
	"slices"
	"strings"
	"time"

	"tornpage/experiments/harness/clock"
)

// Chart shows the clients' work over time, above the plan's steps. It ends soon after the last thing that
// happens before the final power cut. The terminal, the HTML report and the playground all draw it.
type Chart struct {
	Interval time.Duration `json:"interval_ns"` // of one column; the first begins with the run
	Series   []ChartSeries `json:"series"`
	Rows     []ChartRow    `json:"steps,omitempty"`
}

// ChartSeries counts the operations of one sort that succeeded in each column.
type ChartSeries struct {
	Label  string `json:"label"`
	Counts []int  `json:"counts"`
	// Waiting says of each column without an answer whether it lies in a stall, or clients waited for most of it.
	// Otherwise they paused, or were busy with other operations.
	Waiting []bool `json:"waiting"`
	// Stalls has a column for each stall that is too short to leave one without answers.
	Stalls []int `json:"stalls,omitempty"`
}

// ChartRow says in which columns a step, or any of several, was active.
type ChartRow struct {
	Label  string `json:"label"`
	Active []bool `json:"active"`
}

const chartColumns, chartRows = 56, 5

// Chart returns the chart of the run, or nil if no client tried to work in it.
func (f *Findings) Chart() *Chart {
	if f.Log == nil || len(f.History.Ops) == 0 && f.commitFlow.waits == nil {
		return nil
	}
	end := f.chartEnd()
	c := &Chart{Interval: roundInterval(end / chartColumns)}
	columns := int(end/c.Interval) + 1

	commits := "commits"
	if f.writeNoun() == anyOperation {
		commits = "operations"
	}
	c.addSeries(commits, &f.commitFlow, end)

	// The writer's reads get a row for a stall that has its own statement, or that the row of commits does not show.
	needsRow := func(s stop) bool {
		return f.replicaFlow.stops == nil || !slices.ContainsFunc(f.commitFlow.stops, func(commits stop) bool { return commits.overlaps(s.span) })
	}
	if f.replicaFlow.answers == nil {
		c.addSeries("reads", &f.queryFlow, end)
	} else if c.addSeries("replica reads", &f.replicaFlow, end); slices.ContainsFunc(f.queryFlow.stops, needsRow) {
		c.addSeries("writer reads", &f.queryFlow, end)
	}

	steps := slices.DeleteFunc(slices.Clone(f.Steps), func(s Step) bool { return s.isCure() || s.From > end })
	for _, label := range []func(Step) string{stepLabel, kindLabel} {
		if c.Rows = c.rowsOf(steps, label, columns); len(c.Rows) <= chartRows {
			return c
		}
	}

	kept := c.Rows[:chartRows-1]
	c.Rows = c.rowsOf(steps, func(s Step) string {
		if slices.ContainsFunc(kept, func(r ChartRow) bool { return r.Label == kindLabel(s) }) {
			return kindLabel(s)
		}
		return "other steps"
	}, columns)
	return c
}

// chartEnd returns where the axis ends. A run that cannot make progress goes on for a long time, in which nothing new happens.
func (f *Findings) chartEnd() time.Duration {
	var lastAnswer, lastChange time.Duration
	isStuck := false
	for _, flow := range []*flow{&f.commitFlow, &f.replicaFlow, &f.queryFlow} {
		if n := len(flow.answers); n > 0 {
			lastAnswer = max(lastAnswer, flow.answers[n-1].to)
		}
		for _, s := range flow.stops {
			if s.resumed && s.to < f.cutAt {
				lastChange = max(lastChange, s.to)
			} else {
				lastChange, isStuck = max(lastChange, s.from), true
			}
		}
	}

	for _, s := range f.Steps {
		if s.To < f.cutAt && !s.isCure() {
			lastChange = max(lastChange, s.To)
		} else if s.From < f.cutAt && !s.isCure() {
			lastChange = max(lastChange, s.From)
		}
	}
	if !isStuck {
		lastChange = max(lastChange, lastAnswer)
	}
	return min(f.cutAt, lastChange+max(lastChange/4, aftermath))
}

// WithOneRow returns a copy of the chart in which all steps share a row.
func (c Chart) WithOneRow() *Chart {
	if len(c.Rows) > 1 {
		active := make([]bool, len(c.Rows[0].Active))
		for i := range active {
			active[i] = slices.ContainsFunc(c.Rows, func(r ChartRow) bool { return r.Active[i] })
		}
		c.Rows = []ChartRow{{"steps", active}}
	}
	return &c
}

// roundInterval returns the next round length of time above least.
func roundInterval(least time.Duration) time.Duration {
	for unit := time.Microsecond; ; unit *= 10 {
		for _, tenths := range []time.Duration{10, 15, 20, 25, 30, 40, 50, 60, 80} {
			if interval := unit * tenths; interval > least {
				return interval
			}
		}
	}
}

func (c *Chart) addSeries(label string, t *flow, end time.Duration) {
	if t.answers == nil && t.waits == nil {
		return
	}

	columns := end/c.Interval + 1
	s := ChartSeries{Label: label, Counts: make([]int, columns), Waiting: make([]bool, columns)}
	for _, a := range t.answers {
		if a.to <= end {
			s.Counts[a.to/c.Interval]++
		}
	}
	for column := range s.Waiting {
		gap := span{c.Interval * time.Duration(column), c.Interval * time.Duration(column+1)}
		isStalled := slices.ContainsFunc(t.stops, func(stall stop) bool { return stall.overlap(gap) > c.Interval/2 })
		if s.Counts[column] == 0 {
			_, isWaiting := clock.FindStall(gap.from, gap.to, t.waits, c.Interval/2)
			s.Waiting[column] = isStalled || isWaiting
		}
	}

	for _, stall := range t.stops {
		first, last := min(stall.from, end)/c.Interval, min(stall.to, end)/c.Interval
		if !slices.Contains(s.Waiting[first:last+1], true) {
			s.Stalls = append(s.Stalls, int(min(stall.from+stall.length()/2, end)/c.Interval))
		}
	}
	c.Series = append(c.Series, s)
}

// rowsOf returns a row for each label that some steps have.
func (c *Chart) rowsOf(steps []Step, labelOf func(Step) string, columns int) (rows []ChartRow) {
	for _, s := range steps {
		i := slices.IndexFunc(rows, func(r ChartRow) bool { return r.Label == labelOf(s) })
		if i < 0 {
			i, rows = len(rows), append(rows, ChartRow{Label: labelOf(s), Active: make([]bool, columns)})
		}

		last := max(s.From, s.To-1) / c.Interval
		for column := s.From / c.Interval; column <= min(last, time.Duration(columns-1)); column++ {
			rows[i].Active[column] = true
		}
	}
	return rows
}

func stepLabel(s Step) string { return s.Action.String() }

func kindLabel(s Step) string {
	verb, _, _ := strings.Cut(s.Action.String(), " ")
	return verb
}
