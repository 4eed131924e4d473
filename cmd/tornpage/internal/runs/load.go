package runs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/engine/host"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/harness/narrative"
	"tornpage/faults"
	"tornpage/internal/format"
)

// LoadFlags ask for the load by wait event.
type LoadFlags struct {
	load  bool
	every time.Duration
	html  string // a file
	again string // the command line of this run, for the page

	faults []narrative.Step // of the finished run
}

func (l *LoadFlags) add(c *cobra.Command) {
	c.Flags().BoolVar(&l.load, "load", false, "show database load by wait event and statement, with plans and lock conflicts")
	c.Flags().DurationVar(&l.every, "load-every", 0, "length of each row of --load (default: 1/20 of the run)")
	c.Flags().StringVar(&l.html, "html", "", "write an offline HTML report of the run to `FILE`; with --load, of its database load")
}

// interval is how often to look: finer than what is shown if the length of the
// run is not known yet.
func (l *LoadFlags) interval() time.Duration {
	switch {
	case !l.load:
		return 0
	case l.every > 0:
		return l.every
	}
	return 10 * time.Millisecond
}

// loadRows is how many intervals are shown where nobody said how long they are.
const loadRows = 20

// shown joins intervals so that about loadRows are left.
func (l *LoadFlags) shown(all []dbrun.LoadSample) []dbrun.LoadSample {
	if l.every > 0 {
		return all
	}
	return joined(all, loadRows)
}

// joined joins intervals until at most so many are left.
func joined(all []dbrun.LoadSample, most int) (out []dbrun.LoadSample) {
	n := max(1, (len(all)+most-1)/most)
	for part := range slices.Chunk(all, n) {
		s := part[0]
		for _, more := range part[1:] {
			s.Extend(&more)
		}
		out = append(out, s)
	}
	return out
}

// loadColumns is how many wait events have a column of their own.
const loadColumns = 6

// busiest are the wait events with the most time, without those of tasks that
// have nothing to do.
func busiest(samples []dbrun.LoadSample) []host.WaitEvent {
	var total [host.AllWaitEvents]time.Duration
	for i := range samples {
		for ev, d := range samples[i].Waits() {
			total[ev] += d
		}
	}
	var events []host.WaitEvent
	for ev := range host.AllWaitEvents {
		if total[ev] > 0 && !dbrun.Idle(ev) {
			events = append(events, ev)
		}
	}
	slices.SortStableFunc(events, func(a, b host.WaitEvent) int { return cmp.Compare(total[b], total[a]) })
	return events
}

// printLoad prints average active sessions by wait event, an interval a line.
func printLoad(a *app.App, l *dbrun.Load, f *LoadFlags) {
	samples := f.shown(l.Samples)
	events := busiest(samples)
	columns := events[:min(len(events), loadColumns)]
	fmt.Fprintf(a.Out, "\nload of %s: average active sessions by wait event (idle tasks are not counted)\n", l.Process)
	header := []any{"from", "active"}
	for _, ev := range columns {
		header = append(header, l.Label(ev))
	}
	if len(events) > len(columns) {
		header = append(header, "others")
	}
	t := app.NewTable(append(header, "", "faults and starts")...)
	t.SetColumnConfigs(app.AlignRight(1, 2, 3, 4, 5, 6, 7, 8, 9)[:len(header)])
	peak := 0.0
	for i := range samples {
		peak = max(peak, active(&samples[i], events))
	}
	for i := range samples {
		s := &samples[i]
		row := []any{format.Duration(s.From), fmt.Sprintf("%.2f", active(s, events))}
		for _, ev := range columns {
			row = append(row, sessions(s.Active(ev)))
		}
		if len(events) > len(columns) {
			row = append(row, sessions(active(s, events[len(columns):])))
		}
		t.AppendRow(append(row, format.Bar("#", active(s, events), peak, loadBar), f.annotate(s)))
	}
	a.Print(t)
	fmt.Fprintln(a.Out)
	for _, t := range statementTables(l) {
		a.PrintTable(t)
	}
}

func active(s *dbrun.LoadSample, events []host.WaitEvent) float64 {
	sum := 0.0
	for _, ev := range events {
		sum += s.Active(ev)
	}
	return sum
}

// sessions prints a number of sessions; nothing for none.
func sessions(x float64) string {
	if x == 0 {
		return ""
	}
	return fmt.Sprintf("%.2f", x)
}

// loadBar is the length of the longest bar.
const loadBar = 24

// faultsIn returns the faults that began during an interval.
func (l *LoadFlags) faultsIn(s *dbrun.LoadSample) []narrative.Step {
	return slices.DeleteFunc(slices.Clone(l.faults), func(f narrative.Step) bool { return f.From < s.From || f.From >= s.To })
}

// describeFaults names a single fault in full, and several by their kinds.
func describeFaults(spans []narrative.Step) string {
	if len(spans) == 1 {
		return spans[0].Action.String()
	}
	var kinds []faults.Kind
	for _, f := range spans {
		kinds = append(kinds, f.Action.Kinds()...)
	}
	slices.Sort(kinds)
	return join(slices.Compact(kinds))
}

// annotate summarises an interval's faults and process starts in one cell.
func (l *LoadFlags) annotate(s *dbrun.LoadSample) string {
	var notes []string
	if began := l.faultsIn(s); len(began) > 0 {
		notes = append(notes, describeFaults(began))
	}
	if s.Boots > 0 {
		notes = append(notes, format.Plural(s.Boots, "start"))
	}
	return strings.Join(notes, "; ")
}

// loadJSON is one interval.
type loadJSON struct {
	FromNS int64              `json:"from_ns"`
	ToNS   int64              `json:"to_ns"`
	Boots  uint64             `json:"boots,omitempty"`
	Faults []string           `json:"faults,omitempty"`
	Active map[string]float64 `json:"active_sessions"`
}

func jsonOfLoad(l *dbrun.Load, f *LoadFlags) (out []loadJSON) {
	for _, s := range f.shown(l.Samples) {
		j := loadJSON{FromNS: int64(s.From), ToNS: int64(s.To), Boots: s.Boots, Active: map[string]float64{}}
		for _, ev := range busiest([]dbrun.LoadSample{s}) {
			j.Active[host.EventName(ev)] = s.Active(ev)
		}
		for _, fault := range f.faultsIn(&s) {
			j.Faults = append(j.Faults, fault.Action.String())
		}
		out = append(out, j)
	}
	return out
}
