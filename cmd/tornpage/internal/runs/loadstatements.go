package runs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/study/compare"
	"tornpage/internal/format"
)

// topStatements is how many statements and lock conflicts the tables show.
const topStatements = 8

func firstN[T any](all []T, n int) []T { return all[:min(len(all), n)] }

// averageSessions converts session time to average active sessions over the run.
func averageSessions(l *dbrun.Load, d time.Duration) float64 {
	return float64(d) / float64(l.Samples[len(l.Samples)-1].To)
}

// statementTables returns the top statements, their plans and their lock conflicts.
func statementTables(l *dbrun.Load) []compare.Table {
	top := compare.Table{Title: "Top statements", Header: []string{"#", "statement", "active sessions", "top waits"}, Right: []int{0, 2}}
	plans := compare.Table{Title: "Plans of the top statements", Header: []string{"#", "plan"}, Right: []int{0}}
	for i, st := range firstN(l.Statements, topStatements) {
		rank := fmt.Sprint(i + 1)
		top.Rows = append(top.Rows, []string{rank, st.Text, fmt.Sprintf("%.3f", averageSessions(l, st.Total)), topWaitsOf(l, st)})
		for _, line := range st.Plan {
			node := strings.TrimLeft(line, " ")
			const indent = "." // tables collapse spaces
			plans.Rows = append(plans.Rows, []string{rank, strings.Repeat(indent, max(0, len(line)-len(node)-2)/2) + node})
			rank = ""
		}
	}
	blocking := compare.Table{Title: "Who blocks whom", Header: []string{"waiting statement", "lock", "holder's activity", "active sessions", "worst moment"}, Right: []int{3}}
	for _, b := range firstN(l.Blocking, topStatements) {
		blocking.Rows = append(blocking.Rows, []string{b.Statement, host.EventName(b.Event), b.Blocker,
			fmt.Sprintf("%.3f", averageSessions(l, b.Total)), worstMoment(b)})
	}
	return slices.DeleteFunc([]compare.Table{top, plans, blocking}, func(t compare.Table) bool { return len(t.Rows) == 0 })
}

func topWaitsOf(l *dbrun.Load, st *dbrun.StatementLoad) string {
	events := slices.SortedFunc(maps.Keys(st.ByWait), func(a, b host.WaitEvent) int {
		return cmp.Or(cmp.Compare(st.ByWait[b], st.ByWait[a]), cmp.Compare(a, b))
	})
	var parts []string
	for _, ev := range firstN(events, 2) {
		parts = append(parts, fmt.Sprintf("%s %.0f%%", l.Label(ev), 100*float64(st.ByWait[ev])/float64(st.Total)))
	}
	return strings.Join(parts, ", ")
}

func worstMoment(b *dbrun.Blocking) string {
	holder, waiters := fmt.Sprint("session ", b.Holder), format.Plural(len(b.Waiters), "session")
	if b.Holder == 0 {
		holder = "it"
	}
	if len(b.Waiters) == 1 {
		waiters = fmt.Sprint("session ", b.Waiters[0])
	}
	return fmt.Sprintf("%s: %s blocks %s", format.Duration(b.PeakAt), holder, waiters)
}

// statementChart stacks the top statements over intervals, each of which joins some of l.Samples.
func statementChart(l *dbrun.Load, intervals []dbrun.LoadSample) compare.Chart {
	c := compare.Chart{Title: "Active sessions by statement", X: "simulated seconds", Y: "average active sessions", Stacked: true}
	add := func(name string, statements ...*dbrun.StatementLoad) {
		series, next := compare.Series{Name: name, Line: true}, 0
		for _, interval := range intervals {
			var total time.Duration
			for ; next < len(l.Samples) && l.Samples[next].To <= interval.To; next++ {
				for _, st := range statements {
					total += st.BySample[next]
				}
			}
			y := float64(total) / float64(interval.To-interval.From)
			series.Points = append(series.Points, [2]float64{interval.From.Seconds(), y}, [2]float64{interval.To.Seconds(), y})
		}
		c.Series = append(c.Series, series)
	}
	for i, st := range firstN(l.Statements, pageLayers) {
		add(fmt.Sprintf("#%d %.32s", i+1, st.Text), st)
	}
	if len(l.Statements) > pageLayers {
		add("others", l.Statements[pageLayers:]...)
	}
	return c
}

type statementJSON struct {
	Statement string             `json:"statement"`
	Plan      []string           `json:"plan,omitempty"`
	Active    map[string]float64 `json:"active_sessions"`
}

type blockingJSON struct {
	Statement string  `json:"statement"`
	Lock      string  `json:"lock"`
	Blocker   string  `json:"blocker"`
	Active    float64 `json:"active_sessions"`
	PeakNS    int64   `json:"peak_ns"`
	Holder    int     `json:"peak_holder"`
	Waiters   []int   `json:"peak_waiters"`
}

func jsonOfStatements(l *dbrun.Load) (statements []statementJSON, blocking []blockingJSON) {
	for _, st := range l.Statements {
		j := statementJSON{st.Text, st.Plan, map[string]float64{}}
		for ev, d := range st.ByWait {
			j.Active[host.EventName(ev)] = averageSessions(l, d)
		}
		statements = append(statements, j)
	}
	for _, b := range l.Blocking {
		blocking = append(blocking, blockingJSON{b.Statement, host.EventName(b.Event), b.Blocker, averageSessions(l, b.Total), int64(b.PeakAt), b.Holder, b.Waiters})
	}
	return statements, blocking
}
