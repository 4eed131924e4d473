package main

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"tornpage/experiments"
	"tornpage/faults"
)

// planOf is the plan of the seed: the swarm's, or that of a long run.
func (f *runFlags) planOf(sc experiments.Scenario) (faults.Plan, error) {
	if f.length == 0 {
		return f.draw(sc, f.seed)
	}
	p, err := sc.LongPlan(f.seed, f.length)
	if err != nil {
		return p, usage(fmt.Errorf("--for %v: %w", f.length, err), "try: tornpage run local/tpcb --for 24h")
	}
	return p, nil
}

// checkLong refuses what makes no sense together with --for.
func (f *runFlags) checkLong(c *cobra.Command) error {
	if !c.Flags().Changed("for") {
		return nil
	}
	for _, other := range []string{"seeds", "csv", "real", "kills"} {
		if c.Flags().Changed(other) {
			return usage(fmt.Errorf("--for cannot be combined with --%s: a soak test simulates a single seed", other), "omit one of the two flags")
		}
	}
	if f.length <= 0 {
		return usage(fmt.Errorf("--for %v: expected a positive duration", f.length), "try: tornpage run local/tpcb --for 24h")
	}
	return nil
}

// meter measures this machine after each interval of a long run.
type meter struct {
	begin time.Time
	rows  []measuredRow
}

type measuredRow struct {
	heap uint64 // bytes in use after a collection
	wall time.Duration
}

// long adds to the options what a long run is watched with; done ends the
// progress bar.
func (w *watchFlags) long(a *app, p faults.Plan, opt *experiments.Options) (done func()) {
	s, err := experiments.SettingsOf(p)
	if err != nil || !s.Soak {
		return a.measurementProgress(p, opt)
	}
	w.meter = &meter{begin: a.now()}
	opt.Row = func(*experiments.LongRow) {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		w.meter.rows = append(w.meter.rows, measuredRow{m.HeapAlloc, a.now().Sub(w.meter.begin)})
	}
	const unit = time.Minute
	step, done := a.progress(uint64(s.Horizon/unit), "simulated minutes")
	shown := time.Duration(0)
	opt.Tick = func(now time.Duration) {
		for ; shown+unit <= now; shown += unit {
			step()
		}
	}
	return done
}

// took is how long interval i took on this machine.
func (m *meter) took(i int) time.Duration {
	if i == 0 {
		return m.rows[0].wall
	}
	return m.rows[i].wall - m.rows[i-1].wall
}

// perSecond is how often something happened in each second of d.
func perSecond(n uint64, d time.Duration) uint64 {
	if d <= 0 {
		return 0
	}
	return uint64(float64(n) / d.Seconds())
}

// mega prints bytes in MiB.
func mega(n uint64) string { return fmt.Sprintf("%.1f", float64(n)/(1<<20)) }

// printLong prints a long run interval by interval.
func (a *app) printLong(l *experiments.Long, m *meter) {
	if len(l.Rows) == 0 {
		return
	}
	fmt.Fprintln(a.out)
	t := newTable("until", "commits", "aborts", "deletes", "WAL MiB", "FPIs", "checkpoints", "vacuums", "tuples\nremoved", "line pointers\nreclaimed", "truncations", "memory MiB", "events/s")
	t.SetColumnConfigs(right(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13))
	for i, r := range l.Rows {
		heap, speed := "", ""
		if m != nil && i < len(m.rows) {
			heap, speed = mega(m.rows[i].heap), count(perSecond(r.Events, m.took(i)))
		}
		t.AppendRow([]any{span(r.To), count(r.Commits), count(r.Aborted), count(r.Deleted), mega(r.LogBytes), count(r.Images),
			count(r.Checkpoints), count(r.Vacuums), count(r.Removed), count(r.Reclaimed), count(r.Cut), heap, speed})
	}
	a.print(t)
	fmt.Fprintln(a.out, "\nrelation sizes in pages")
	a.print(longPages(l))
}

// longPages is the table of sizes.
func longPages(l *experiments.Long) table.Writer {
	header := []any{"until", "history rows"}
	for _, name := range l.Relations {
		header = append(header, strings.TrimPrefix(name, "pgbench_"))
	}
	t := newTable(append(header, "index pages freed", "reused")...)
	columns := make([]int, len(header)+2)
	for i := range columns {
		columns[i] = i + 1
	}
	t.SetColumnConfigs(right(columns...))
	for _, r := range l.Rows {
		row := []any{span(r.To), count(uint64(r.Journal))}
		for _, n := range r.Pages {
			row = append(row, count(uint64(n)))
		}
		t.AppendRow(append(row, count(r.Freed), count(r.Reused)))
	}
	return t
}

// longTotals are a long run's intervals in one.
func longTotals(l *experiments.Long) (sum experiments.LongRow) {
	for _, r := range l.Rows {
		sum.Commits += r.Commits
		sum.Aborted += r.Aborted
		sum.Deleted += r.Deleted
		sum.LogBytes += r.LogBytes
		sum.Images += r.Images
		sum.Checkpoints += r.Checkpoints
		sum.Vacuums += r.Vacuums
		sum.Removed += r.Removed
		sum.Reclaimed += r.Reclaimed
		sum.Cut += r.Cut
		sum.Freed += r.Freed
		sum.Reused += r.Reused
	}
	return sum
}

// longSummary is what the summary of a long run says in place of faults.
func longSummary(l *experiments.Long, m *meter, wall time.Duration) [][2]string {
	if len(l.Rows) == 0 {
		return [][2]string{{"workload", "stopped before the first reporting interval ended"}}
	}
	t := longTotals(l)
	each := time.Duration(0)
	if t.Commits > 0 {
		each = wall / time.Duration(t.Commits)
	}
	rows := [][2]string{
		{"workload", fmt.Sprintf("data loaded in %s; %s committed, %s aborted, %s of wall time per commit", span(l.Fill), count(t.Commits), count(t.Aborted), span(each))},
		{"WAL", fmt.Sprintf("%s MiB, %s, %s", mega(t.LogBytes), plural(t.Images, "full-page image"), plural(t.Checkpoints, "checkpoint"))},
		{"vacuum", fmt.Sprintf("%s; %s removed, %s reclaimed; %s freed, %s reused; %s", plural(t.Vacuums, "autovacuum run"),
			plural(t.Removed, "row version"), plural(t.Reclaimed, "line pointer"), plural(t.Freed, "index page"), count(t.Reused), plural(t.Cut, "truncation"))},
		{"audits", fmt.Sprintf("%s, each checking every balance", count(l.Audits))},
	}
	for _, reason := range l.Skipped {
		rows = append(rows, [2]string{"not checked", reason})
	}
	if m != nil && len(m.rows) > 0 {
		last := m.rows[len(m.rows)-1].heap
		rows = append(rows, [2]string{"memory", fmt.Sprintf("%s MiB in use at the end, peak %s MiB", mega(last), mega(m.most(0, len(m.rows))))})
	}
	return rows
}

// most is the largest heap of some intervals.
func (m *meter) most(from, to int) uint64 {
	return slices.MaxFunc(m.rows[from:to], func(a, b measuredRow) int { return int(int64(a.heap) - int64(b.heap)) }).heap
}

// grew says that memory was larger in the second half of the run, by more than
// collections and the phase of checkpoints explain; "" if it was not.
func (m *meter) grew() string {
	if m == nil || len(m.rows) < 2 {
		return ""
	}
	half := len(m.rows) / 2
	before, after := m.most(0, half), m.most(half, len(m.rows))
	if after <= before+before/5+(16<<20) {
		return ""
	}
	return fmt.Sprintf("memory grew: %s MiB in use in the first half of the run, %s MiB in the second", mega(before), mega(after))
}

// longJSON is a long run; heap and wall are this machine's.
type longJSON struct {
	FillNS  int64         `json:"fill_ns"`
	Audits  uint64        `json:"audits"`
	Skipped []string      `json:"skipped_checks,omitempty"`
	Rows    []longRowJSON `json:"intervals"`
}

type longRowJSON struct {
	FromNS      int64             `json:"from_ns"`
	ToNS        int64             `json:"to_ns"`
	Commits     uint64            `json:"commits"`
	Aborted     uint64            `json:"aborted"`
	Deleted     uint64            `json:"deleted"`
	LogBytes    uint64            `json:"log_bytes"`
	Records     uint64            `json:"records"`
	Images      uint64            `json:"images"`
	Checkpoints uint64            `json:"checkpoints"`
	Vacuums     uint64            `json:"vacuums"`
	Removed     uint64            `json:"versions_removed"`
	Reclaimed   uint64            `json:"line_pointers_reclaimed"`
	Freed       uint64            `json:"index_pages_freed"`
	Reused      uint64            `json:"index_pages_reused"`
	Cut         uint64            `json:"cuts"`
	Events      uint64            `json:"events"`
	Journal     int64             `json:"journal_rows"`
	Pages       map[string]uint32 `json:"pages"`
	Heap        uint64            `json:"heap_bytes,omitempty"`
	WallNS      int64             `json:"wall_ns,omitempty"`
}

func jsonOfLong(l *experiments.Long, m *meter) *longJSON {
	j := &longJSON{FillNS: int64(l.Fill), Audits: l.Audits, Skipped: l.Skipped, Rows: []longRowJSON{}}
	for i, r := range l.Rows {
		row := longRowJSON{FromNS: int64(r.From), ToNS: int64(r.To), Commits: r.Commits, Aborted: r.Aborted, Deleted: r.Deleted,
			LogBytes: r.LogBytes, Records: r.Records, Images: r.Images, Checkpoints: r.Checkpoints, Vacuums: r.Vacuums,
			Removed: r.Removed, Reclaimed: r.Reclaimed, Freed: r.Freed, Reused: r.Reused, Cut: r.Cut, Events: r.Events,
			Journal: r.Journal, Pages: map[string]uint32{}}
		for k, name := range l.Relations {
			row.Pages[name] = r.Pages[k]
		}
		if m != nil && i < len(m.rows) {
			row.Heap, row.WallNS = m.rows[i].heap, int64(m.took(i))
		}
		j.Rows = append(j.Rows, row)
	}
	return j
}
