package runs

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/faults"
	"tornpage/internal/format"
)

// planOf is the plan of the seed: the strategy's, the given one, or that of a long run.
func (f *runFlags) planOf(sc experiments.Scenario) (faults.Plan, error) {
	if f.given != nil && f.seed == f.given.plan.Seed {
		return f.given.plan, nil // with its comment
	}
	if f.length == 0 {
		return f.draw(sc, f.seed)
	}
	p, err := sc.LongPlan(f.seed, f.length)
	if err != nil {
		return p, app.Usage(fmt.Errorf("--for %v: %w", f.length, err), "try: tornpage run local/tpcb --for 24h")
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
			return app.Usage(fmt.Errorf("--for cannot be combined with --%s: a soak test simulates a single seed", other), "omit one of the two flags")
		}
	}
	if f.length <= 0 {
		return app.Usage(fmt.Errorf("--for %v: expected a positive duration", f.length), "try: tornpage run local/tpcb --for 24h")
	}
	return nil
}

// Meter measures this machine after each interval of a long run.
type Meter struct {
	begin time.Time
	Rows  []MeasuredRow
}

type MeasuredRow struct {
	Heap uint64 // bytes in use after a collection
	Wall time.Duration
}

// long adds to the options what a long run is watched with; done ends the
// progress bar.
func (w *watchFlags) long(a *app.App, p faults.Plan, opt *bench.Instruments) (done func()) {
	s, err := experiments.Catalog().SettingsOf(p)
	if err != nil || !s.Soak {
		return measurementProgress(a, p, opt)
	}
	w.meter = &Meter{begin: a.Now()}
	opt.Row = func(*bench.LongRow) {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		w.meter.Rows = append(w.meter.Rows, MeasuredRow{m.HeapAlloc, a.Now().Sub(w.meter.begin)})
	}
	const unit = time.Minute
	step, done := a.Progress(uint64(s.Horizon/unit), "simulated minutes")
	shown := time.Duration(0)
	opt.Tick = func(now time.Duration) {
		for ; shown+unit <= now; shown += unit {
			step()
		}
	}
	return done
}

// Took is how long interval i took on this machine.
func (m *Meter) Took(i int) time.Duration {
	if i == 0 {
		return m.Rows[0].Wall
	}
	return m.Rows[i].Wall - m.Rows[i-1].Wall
}

// PerSecond is how often something happened in each second of d.
func PerSecond(n uint64, d time.Duration) uint64 {
	if d <= 0 {
		return 0
	}
	return uint64(float64(n) / d.Seconds())
}

// mega prints bytes in MiB.
func mega(n uint64) string { return fmt.Sprintf("%.1f", float64(n)/(1<<20)) }

// printLong prints a long run interval by interval.
func printLong(a *app.App, l *bench.Long, m *Meter) {
	if len(l.Rows) == 0 {
		return
	}
	fmt.Fprintln(a.Out)
	t := app.NewTable("until", "commits", "aborts", "deletes", "WAL MiB", "FPIs", "checkpoints", "vacuums", "tuples\nremoved", "line pointers\nreclaimed", "truncations", "memory MiB", "events/s")
	t.SetColumnConfigs(app.AlignRight(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13))
	for i, r := range l.Rows {
		heap, speed := "", ""
		if m != nil && i < len(m.Rows) {
			heap, speed = mega(m.Rows[i].Heap), format.Count(PerSecond(r.Events, m.Took(i)))
		}
		t.AppendRow([]any{format.Duration(r.To), format.Count(r.Commits), format.Count(r.Aborted), format.Count(r.Deleted), mega(r.LogBytes), format.Count(r.Images),
			format.Count(r.Checkpoints), format.Count(r.Vacuums), format.Count(r.Removed), format.Count(r.Reclaimed), format.Count(r.Cut), heap, speed})
	}
	a.Print(t)
	fmt.Fprintln(a.Out, "\nrelation sizes in pages")
	a.Print(longPages(l))
}

// longPages is the table of sizes.
func longPages(l *bench.Long) table.Writer {
	header := []any{"until", "history rows"}
	for _, name := range l.Relations {
		header = append(header, strings.TrimPrefix(name, "pgbench_"))
	}
	t := app.NewTable(append(header, "index pages freed", "reused")...)
	columns := make([]int, len(header)+2)
	for i := range columns {
		columns[i] = i + 1
	}
	t.SetColumnConfigs(app.AlignRight(columns...))
	for _, r := range l.Rows {
		row := []any{format.Duration(r.To), format.Count(uint64(r.Journal))}
		for _, n := range r.Pages {
			row = append(row, format.Count(uint64(n)))
		}
		t.AppendRow(append(row, format.Count(r.Freed), format.Count(r.Reused)))
	}
	return t
}

// LongTotals are a long run's intervals in one.
func LongTotals(l *bench.Long) (sum bench.LongRow) {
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
func longSummary(l *bench.Long, m *Meter, wall time.Duration) [][2]string {
	if len(l.Rows) == 0 {
		return [][2]string{{"workload", "stopped before the first reporting interval ended"}}
	}
	t := LongTotals(l)
	each := time.Duration(0)
	if t.Commits > 0 {
		each = wall / time.Duration(t.Commits)
	}
	rows := [][2]string{
		{"workload", fmt.Sprintf("data loaded in %s; %s committed, %s aborted, %s of wall time per commit", format.Duration(l.Fill), format.Count(t.Commits), format.Count(t.Aborted), format.Duration(each))},
		{"WAL", fmt.Sprintf("%s MiB, %s, %s", mega(t.LogBytes), format.Plural(t.Images, "full-page image"), format.Plural(t.Checkpoints, "checkpoint"))},
		{"vacuum", fmt.Sprintf("%s; %s removed, %s reclaimed; %s freed, %s reused; %s", format.Plural(t.Vacuums, "autovacuum run"),
			format.Plural(t.Removed, "row version"), format.Plural(t.Reclaimed, "line pointer"), format.Plural(t.Freed, "index page"), format.Count(t.Reused), format.Plural(t.Cut, "truncation"))},
		{"audits", fmt.Sprintf("%s, each checking every balance", format.Count(l.Audits))},
	}
	for _, reason := range l.Skipped {
		rows = append(rows, [2]string{"not checked", reason})
	}
	if m != nil && len(m.Rows) > 0 {
		last := m.Rows[len(m.Rows)-1].Heap
		rows = append(rows, [2]string{"memory", fmt.Sprintf("%s MiB in use at the end, peak %s MiB", mega(last), mega(m.most(0, len(m.Rows))))})
	}
	return rows
}

// most is the largest heap of some intervals.
func (m *Meter) most(from, to int) uint64 {
	return slices.MaxFunc(m.Rows[from:to], func(a, b MeasuredRow) int { return int(int64(a.Heap) - int64(b.Heap)) }).Heap
}

// Grew says that memory was larger in the second half of the run, by more than
// collections and the phase of checkpoints explain; "" if it was not.
func (m *Meter) Grew() string {
	if m == nil || len(m.Rows) < 2 {
		return ""
	}
	half := len(m.Rows) / 2
	before, after := m.most(0, half), m.most(half, len(m.Rows))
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

func jsonOfLong(l *bench.Long, m *Meter) *longJSON {
	j := &longJSON{FillNS: int64(l.Fill), Audits: l.Audits, Skipped: l.Skipped, Rows: []longRowJSON{}}
	for i, r := range l.Rows {
		row := longRowJSON{FromNS: int64(r.From), ToNS: int64(r.To), Commits: r.Commits, Aborted: r.Aborted, Deleted: r.Deleted,
			LogBytes: r.LogBytes, Records: r.Records, Images: r.Images, Checkpoints: r.Checkpoints, Vacuums: r.Vacuums,
			Removed: r.Removed, Reclaimed: r.Reclaimed, Freed: r.Freed, Reused: r.Reused, Cut: r.Cut, Events: r.Events,
			Journal: r.Journal, Pages: map[string]uint32{}}
		for k, name := range l.Relations {
			row.Pages[name] = r.Pages[k]
		}
		if m != nil && i < len(m.Rows) {
			row.Heap, row.WallNS = m.Rows[i].Heap, int64(m.Took(i))
		}
		j.Rows = append(j.Rows, row)
	}
	return j
}
