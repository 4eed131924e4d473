package bench

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// Long is what a long run did, interval by interval.
type Long struct {
	Relations []string // in the order of LongRow.Pages
	Rows      []LongRow
	Fill      time.Duration // how long it took to fill the tables
	Audits    uint64        // that found every balance exact
	Skipped   []string      // checks that the run was too short for, with the reason
}

// LongRow is one interval of a long run. Counts are those of the interval.
type LongRow struct {
	From, To    time.Duration // since the world began
	Commits     uint64        // transfers
	Aborted     uint64        // transactions that were refused
	Deleted     uint64        // rows of the journal deleted
	LogBytes    uint64
	Records     uint64
	Images      uint64
	Checkpoints uint64
	Vacuums     uint64
	Removed     uint64 // row versions removed by pruning
	Reclaimed   uint64 // line pointers that vacuum gave up
	Freed       uint64 // index pages that became free
	Reused      uint64 // free index pages that were used again
	Cut         uint64 // times that an empty tail was cut off
	Events      uint64
	Journal     int64    // rows of the journal, at the end
	Waiting     uint64   // rows deleted from it that vacuum has not given up yet
	Pages       []uint32 // of each relation, at the end
}

// LongSlice is how far the world runs before the caller hears of it.
const LongSlice = 10 * time.Second

// longTable gathers the rows.
type longTable struct {
	names []string
	rows  []LongRow
	last  longCounts
	at    time.Duration

	trimBatch int64
	loadedAt  time.Duration // when the tables were filled; the end of the last interval if they are not
	pageless  bool          // the design has no relation pages and no vacuum
}

// longCounts are counters since the beginning.
type longCounts struct {
	commits, aborted, deleted, removed, reclaimed, checkpoints, events uint64
	compute                                                            compute.Stats
	marks                                                              map[string]uint64
}

// longRun is the mode without faults and without a history, whose memory does not grow.
type longRun struct {
	baseMode
	sight *oracle.Sight
	table longTable

	finalCrash int64 // the event at which it begins
}

// Soak builds x as a long run.
func Soak(x *dbrun.Run, opt Instruments) error {
	l := &longRun{baseMode: baseMode{dbrun.BaseMode{Run: x}, opt}, sight: oracle.NewSight()}
	if err := l.build(l, l); err != nil {
		return err
	}

	workload, ok := x.Driver.(scenario.LongRunner)
	if !ok || x.Spec.Design.Restores {
		return fmt.Errorf("scenario %s has no long run (soak): its checks need the whole history; take local/tpcb or local/bank", x.Spec.Name)
	}
	if n := len(x.Plan.Steps); n > 0 {
		return fmt.Errorf("a long run (soak) has no faults, and the plan has %d steps: take them out", n)
	}
	stats := workload.LongStats()
	l.table = longTable{names: stats.Relations, trimBatch: stats.TrimBatch, pageless: x.Spec.OwnEngine()}
	return nil
}

func (*longRun) Attach() ([]faults.Step, error) { return nil, nil }

func (x *longRun) Final() sim.Why {
	x.finalCrash = int64(x.World.Event())
	return x.audit(scenario.LongAuditTimeout)
}

func (x *longRun) Report(r *run.Result, why sim.Why) {
	r.Stats, r.Verdicts = Stats{Stats: r.Stats.(*dbrun.Stats), Long: x.long()}, x.PageVerdicts()
	if !x.Interrupted {
		r.Verdicts = append(slices.Concat(x.Driver.Verdicts(), x.table.verdicts(&x.Settings), r.Verdicts), x.lasted(why))
	}
}

func (x *longRun) Watch(m host.Machine, st engine.Storage) oracle.Writer {
	return x.Observer.WatchLong(m, st, x.sight)
}

// Drive runs the workload interval by interval.
func (x *longRun) Drive() sim.Why {
	x.Revive()
	end, every := x.QuietAt, scenario.LongInterval(x.QuietAt)
	row := every
	for now := x.World.Now(); now < end; now = x.World.Now() {
		why := x.World.Run(min(now+LongSlice, row, end))
		if why != sim.TimeUp {
			return why
		}
		if now = x.World.Now(); now >= row || now >= end {
			row += every
			x.longRow()
		}
		if x.opt.Tick != nil {
			x.opt.Tick(x.World.Now())
		}
	}
	why := sim.TimeUp
	for end += run.LoadBound; !x.ClientsDone() && why == sim.TimeUp && x.World.Now() < end; {
		why = x.World.Run(min(x.World.Now()+50*time.Millisecond, end))
	}
	return why
}

// longRow ends an interval.
func (x *longRun) longRow() {
	l, t := x.Driver.(scenario.LongRunner).LongStats(), &x.table
	now := longCounts{commits: l.Commits, aborted: l.Aborted, deleted: l.Deleted, removed: x.sight.Removed,
		reclaimed: x.sight.Reclaimed, events: x.World.Event(), marks: x.World.Marks()}
	if x.Engine != nil {
		now.compute = x.Engine.Stats()
	}
	if x.Storage != nil {
		now.checkpoints = x.Storage.Stats().Checkpoints
	}
	since := func(mark string) uint64 { return now.marks[mark] - t.last.marks[mark] }
	was := t.last
	r := LongRow{From: t.at, To: x.World.Now(), Commits: now.commits - was.commits, Aborted: now.aborted - was.aborted,
		Deleted: now.deleted - was.deleted, Removed: now.removed - was.removed, Reclaimed: now.reclaimed - was.reclaimed,
		LogBytes: now.compute.LogBytes - was.compute.LogBytes, Records: now.compute.Records - was.compute.Records,
		Images: now.compute.Images - was.compute.Images, Checkpoints: now.checkpoints - was.checkpoints,
		Vacuums: since("vacuum.automatic"), Freed: since("btree.page-deleted"), Reused: since("btree.page-reused"),
		Cut: since("vacuum.cut"), Events: now.events - was.events, Journal: l.JournalRows,
		Waiting: now.deleted - min(now.deleted, x.sight.Journal), Pages: x.sight.Sizes(len(t.names))}
	if t.pageless {
		r.Waiting, r.Pages = 0, nil
	}
	t.loadedAt = cmp.Or(l.LoadTime, r.To)
	t.rows, t.last, t.at = append(t.rows, r), now, r.To
	if x.opt.Row != nil {
		x.opt.Row(&t.rows[len(t.rows)-1])
	}
}

// long is the result's part of a long run.
func (x *longRun) long() *Long {
	l := x.Driver.(scenario.LongRunner).LongStats()
	relations := append(l.Relations, "status")
	if x.table.pageless {
		relations = nil
	}
	return &Long{Relations: relations, Rows: x.table.rows, Fill: l.LoadTime, Audits: l.Audits,
		Skipped: x.table.skipped(&x.Settings)}
}

// In a run's second half a relation may be larger than it ever was in the first
// by so much: what the phase of vacuums, and updates that move rows, add.
const (
	growthPercent = 10
	GrowthPages   = 4
)

// verdicts returns the checks that the run was long enough for.
func (t *longTable) verdicts(s *scenario.Settings) []checkers.Verdict {
	if growth := t.bounded(); growth.Result != checkers.Undecided {
		return []checkers.Verdict{growth, t.kept(s)}
	}
	return []checkers.Verdict{t.kept(s)}
}

// skipped explains what verdicts leaves out.
func (t *longTable) skipped(s *scenario.Settings) []string {
	if t.bounded().Result != checkers.Undecided {
		return nil
	}
	if t.pageless {
		return []string{"growth: this design has no relation pages to count"}
	}
	advice := "run longer"
	if s.Rate > 0 { // the journal must fill in the first half
		advice = fmt.Sprintf("run for at least %d minutes", 2*s.Journal/s.Rate/60+1)
	}
	return []string{"growth: too short to measure table growth; " + advice + " or lower history.keep"}
}

// bounded holds the relations to not growing in the second half of the run,
// once the journal is as long as it shall be. The status of transactions is
// apart: without freezing it grows with each.
func (t *longTable) bounded() checkers.Verdict {
	v := checkers.Verdict{Check: "growth", Result: checkers.Holds}
	full := slices.IndexFunc(t.rows, func(r LongRow) bool { return r.Deleted > 0 })
	half := (full + len(t.rows)) / 2
	if t.pageless || full < 0 || half-full < 2 {
		v.Result, v.What = checkers.Undecided, "too short to measure table growth"
		return v
	}
	for i, name := range t.names {
		before := uint32(0)
		for _, r := range t.rows[full:half] {
			before = max(before, r.Pages[i])
		}
		bound := before + before*growthPercent/100 + GrowthPages
		for _, r := range t.rows[half:] {
			if r.Pages[i] > bound && v.Result == checkers.Holds {
				v.Result = checkers.Broken
				v.What = fmt.Sprintf("%s has %d pages after %v, want at most %d: it had %d in the first half of the run",
					name, r.Pages[i], r.To, bound, before)
			}
		}
	}
	return v.WithCount(len(t.names), "relation")
}

// kept holds the load to its pace, the journal to its length, and vacuum to
// giving up what was deleted.
func (t *longTable) kept(s *scenario.Settings) checkers.Verdict {
	v := checkers.Verdict{Check: "pace", Result: checkers.Holds}
	if len(t.rows) < 2 {
		v.Result, v.What = checkers.Undecided, "too short to check the transaction rate; run for at least 2 seconds"
		return v
	}
	if t.rows[len(t.rows)-1].From < t.loadedAt {
		v.Result, v.What = checkers.Undecided, "loading the tables left no time to check the transaction rate; run for longer, or lower keys"
		return v
	}
	for i, r := range t.rows {
		if v.What = r.behind(s, t.trimBatch, r.From < t.loadedAt || i == 0); v.What != "" {
			v.Result = checkers.Broken
			break
		}
	}
	return v.WithCount(len(t.rows), "interval")
}

// behind says what an interval owes, "" if nothing. It owes no commits while the tables are loading.
func (r *LongRow) behind(s *scenario.Settings, trimBatch int64, loading bool) string {
	seconds := func(d time.Duration) uint64 { return uint64(s.Rate) * uint64(d/time.Millisecond) / 1000 }
	if want := max(1, seconds(r.To-r.From)*9/10); !loading && r.Commits < want {
		return fmt.Sprintf("%d commits from %v to %v, want at least %d", r.Commits, r.From, r.To, want)
	}
	if s.Rate == 0 {
		return "" // nobody knows how much comes between two looks of janitor and vacuum
	}
	// The janitor looks each second, and may be behind by one more.
	if most := s.Journal + 2*s.Rate + 2*trimBatch; r.Journal > most {
		return fmt.Sprintf("the journal has %d rows after %v, want at most %d", r.Journal, r.To, most)
	}
	// Vacuum comes once a share of the journal is dead, after two naps at most.
	auto := s.Compute.Auto
	if most := auto.Policy.Threshold + uint64(s.Journal) + seconds(2*auto.Naptime); r.Waiting > most {
		return fmt.Sprintf("%d rows deleted from the journal wait for vacuum after %v, want at most %d", r.Waiting, r.To, most)
	}
	return ""
}

// lasted holds a long run to coming to its end.
func (x *longRun) lasted(why sim.Why) checkers.Verdict {
	v := checkers.Verdict{Check: "progress", Result: checkers.Holds}
	running := 0
	for _, c := range x.Clients {
		if !c.Finished {
			running++
		}
	}
	switch {
	case x.CrashLoop() != nil:
		v.What = x.CrashLoop().Error()
	case running > 0:
		v.What = fmt.Sprintf("%d of %d clients were still running %v after the workload ended: %v", running, len(x.Clients), run.LoadBound, why)
	case !x.Audited:
		v.What = fmt.Sprintf("the final audit did not finish within %v of the last recovery: %v", scenario.LongAuditTimeout, why)
	case slices.ContainsFunc(x.Recorder.History.Exits, func(e checkers.Exit) bool {
		// A replica may exit when its writer begins anew, as it does after the final crash.
		isSpareInstance := e.Host != scenario.WriterName && slices.Contains(x.Topology.Instances, e.Host)
		return !strings.HasPrefix(e.Host, "replica") && !(isSpareInstance && e.Event > x.finalCrash)
	}):
		v.What = "a process exited in a run without faults"
	default:
		return v.WithCount(len(x.Clients), "client")
	}
	v.Result, v.Details = checkers.Broken, x.ExitReasons()
	return v
}
