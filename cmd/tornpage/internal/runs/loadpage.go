package runs

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/engine/host"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/report"
	"tornpage/experiments/study/report/render"
	"tornpage/internal/format"
	"tornpage/internal/outfile"
)

const (
	pageIntervals = 120 // of a picture, unless --load-every says another length
	pageLayers    = 6   // wait events with a colour of their own
	pageWaits     = 12  // wait events in the table
)

// writeLoadPage writes the load of a run as a page.
func writeLoadPage(m *run.Traced, f *LoadFlags) error {
	if f.html == "" || bench.StatsOf(m.Stats).Load == nil {
		return nil
	}
	page := LoadPage(bench.StatsOf(m.Stats).Load, f)
	markFaults(page.Parts[0].Report, f.faults)
	page.Title = fmt.Sprintf("Database load of %s, seed %d", m.Plan.Scenario, m.Plan.Seed)
	if err := outfile.Write(f.html, func(w io.Writer) error { return render.Write(w, page) }); err != nil {
		return app.Unknown(err, "choose another file with --html")
	}
	return nil
}

// markFaults marks the faults on the load chart and lists them in a table.
func markFaults(r *compare.Report, spans []narrative.Step) {
	t := compare.Table{Title: "Faults", Header: []string{"start", "duration", "fault"}, Right: []int{0, 1}}
	for _, f := range spans {
		duration := "instant"
		if f.To > f.From {
			duration = format.Duration(f.To - f.From)
		}
		t.Rows = append(t.Rows, []string{format.Duration(f.From), duration, f.Action.String()})
	}
	if len(spans) > 0 {
		r.Tables = slices.Insert(r.Tables, 0, t)
	}
	r.Charts[0].Events = faultEvents(spans)
}

// faultEvents returns one chart event for each group of overlapping faults.
func faultEvents(spans []narrative.Step) (events []compare.Event) {
	for len(spans) > 0 {
		from, to, n := spans[0].From, spans[0].To, 1
		for ; n < len(spans) && spans[n].From <= to; n++ {
			to = max(to, spans[n].To)
		}
		when := format.Duration(from)
		if to > from {
			when += " to " + format.Duration(to)
		}
		events = append(events, compare.Event{Label: when + ": " + describeFaults(spans[:n]), From: from.Seconds(), To: to.Seconds()})
		spans = spans[n:]
	}
	return events
}

// LoadPage is a page like the dashboards of databases' services: a stack of waits over
// time, the number of cores, and the waits by weight.
func LoadPage(l *dbrun.Load, f *LoadFlags) report.Page {
	samples := l.Samples
	if f.every == 0 {
		samples = joined(samples, pageIntervals)
	}
	events := busiest(samples)
	mean, peak, at := 0.0, 0.0, time.Duration(0)
	for i := range samples {
		s, a := &samples[i], active(&samples[i], events)
		mean += a * float64(s.To-s.From)
		if a > peak {
			peak, at = a, s.From
		}
	}
	if n := len(samples); n > 0 {
		mean /= float64(max(1, samples[n-1].To-samples[0].From))
	}
	good := mean <= float64(l.Cores)
	verdict := fmt.Sprintf("%.2f average active sessions on %s, with a peak of %.2f at %s.", mean, format.Plural(l.Cores, "core"), peak, format.Duration(at))
	if len(events) > 0 {
		verdict += fmt.Sprintf(" Top wait event: %s.", l.Label(events[0]))
	}
	r := &compare.Report{Charts: []compare.Chart{loadChart(l, samples, events)}, Tables: []compare.Table{topWaits(l, samples, events)}}
	if len(l.Statements) > 0 {
		r.Charts, r.Tables = append(r.Charts, statementChart(l, samples)), append(r.Tables, statementTables(l)...)
	}
	if t := bootsOf(l.Process, samples); len(t.Rows) > 0 {
		r.Tables = append(r.Tables, t)
	}
	return report.Page{
		Lead:    fmt.Sprintf("Where the sessions and background tasks of process %s spent their time. Idle tasks are not counted.", l.Process),
		Verdict: verdict, Good: good,
		Parts: []report.Part{{
			Study: compare.Experiment{Name: "load", Title: "Average active sessions by wait event and statement",
				Asks: "A session that runs or waits for a whole interval counts as 1. The horizontal dashed line is the number of cores. Vertical lines and shading mark faults."},
			Report: r, Command: f.again + " --load --html load.html",
		}},
		Foot: "Simulated time. The same command gives the same report.",
	}
}

// loadChart stacks the busiest events, and all others as one, in steps: an
// interval has one height.
func loadChart(l *dbrun.Load, samples []dbrun.LoadSample, events []host.WaitEvent) compare.Chart {
	c := compare.Chart{Title: "Active sessions over time", X: "simulated seconds", Y: "average active sessions", Stacked: true}
	add := func(name string, of []host.WaitEvent) {
		s := compare.Series{Name: name, Line: true}
		for i := range samples {
			y := active(&samples[i], of)
			s.Points = append(s.Points, [2]float64{samples[i].From.Seconds(), y}, [2]float64{samples[i].To.Seconds(), y})
		}
		c.Series = append(c.Series, s)
	}
	own := min(len(events), pageLayers)
	for _, ev := range events[:own] {
		add(l.Label(ev), []host.WaitEvent{ev})
	}
	if len(events) > own {
		add("others", events[own:])
	}
	if n := len(samples); n > 0 {
		c.Series = append(c.Series, compare.Series{Name: format.Plural(l.Cores, "core"), Line: true, Dashed: true,
			Points: [][2]float64{{samples[0].From.Seconds(), float64(l.Cores)}, {samples[n-1].To.Seconds(), float64(l.Cores)}}})
	}
	return c
}

// topWaits are the busiest events with their share and their worst interval.
func topWaits(l *dbrun.Load, samples []dbrun.LoadSample, events []host.WaitEvent) compare.Table {
	t := compare.Table{Title: "Top waits", Header: []string{"wait event", "average active sessions", "share", "peak", "time of peak"}, Right: []int{1, 2, 3, 4}}
	total, length := time.Duration(0), time.Duration(0)
	waited := map[host.WaitEvent]time.Duration{}
	for i := range samples {
		length += samples[i].To - samples[i].From
		for _, ev := range events {
			waited[ev] += samples[i].Waits()[ev]
			total += samples[i].Waits()[ev]
		}
	}
	for _, ev := range events[:min(len(events), pageWaits)] {
		worst := slices.MaxFunc(samples, func(a, b dbrun.LoadSample) int { return cmp.Compare(a.Active(ev), b.Active(ev)) })
		t.Rows = append(t.Rows, []string{l.Label(ev), fmt.Sprintf("%.2f", float64(waited[ev])/float64(length)),
			fmt.Sprintf("%.1f %%", 100*float64(waited[ev])/float64(total)), fmt.Sprintf("%.2f", worst.Active(ev)), format.Duration(worst.From)})
	}
	return t
}

// bootsOf says when the process began anew, which is where its load stops and
// recovery is.
func bootsOf(process string, samples []dbrun.LoadSample) compare.Table {
	t := compare.Table{Title: "Starts of " + process, Header: []string{"from", "to", "starts"}, Right: []int{0, 1, 2}}
	for _, s := range samples {
		if s.Boots > 0 {
			t.Rows = append(t.Rows, []string{format.Duration(s.From), format.Duration(s.To), fmt.Sprint(s.Boots)})
		}
	}
	return t
}
