package experiments

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// trimBatch is how many journal rows the ledger workloads delete per transaction.
const trimBatch = 62

// smallServer is a long run of a small server: vacuum comes often, the pool is below
// the tables, and checkpoints are near.
func smallServer(t *testing.T, scenario string, length time.Duration, rate string) faults.Plan {
	t.Helper()
	sc, err := Find(scenario)
	require.NoError(t, err)
	p, err := sc.LongPlan(1, length)
	require.NoError(t, err)
	for _, kv := range []faults.KV{
		{Key: "keys", Value: "1000"}, {Key: "clients", Value: "4"}, {Key: "rate", Value: rate}, {Key: "history.keep", Value: "200"},
		{Key: "pool.pages", Value: "24"}, {Key: "vacuum.nap", Value: "5s"}, {Key: "vacuum.numbers", Value: "tiny"},
		{Key: "checkpoint.bytes", Value: "1MiB"}, {Key: "wal.segment", Value: "256KiB"}, {Key: "tree.items", Value: "40"},
	} {
		p, err = Set(p, kv.Key, kv.Value)
		require.NoError(t, err)
	}
	return p
}

// TestLongRun: the journal is trimmed, vacuum gives its rows up and their pages
// are used again, no relation grows, and every balance is right to the unit.
func TestLongRun(t *testing.T) {
	for _, name := range testtier.Pick([]string{"local/tpcb"}, []string{"local/tpcb", "local/bank"}) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const rate, minutes = 20, 3
			shown := 0
			ticks := []time.Duration{}
			r, err := Run(smallServer(t, name, minutes*time.Minute, "20"), Options{
				Row:  func(*LongRow) { shown++ },
				Tick: func(now time.Duration) { ticks = append(ticks, now) },
			})
			require.NoError(t, err)
			requireGreen(t, r)
			require.NotNil(t, r.Long)
			require.Len(t, r.Long.Rows, 12)
			require.Equal(t, 12, shown)
			require.GreaterOrEqual(t, len(ticks), 18)
			require.IsIncreasing(t, ticks)

			require.Empty(t, r.History.Ops, "a long run keeps no history")
			require.Empty(t, r.History.Durable)
			require.Empty(t, r.History.Commits)

			var sum LongRow
			for _, row := range r.Long.Rows {
				sum.Commits += row.Commits
				sum.Deleted += row.Deleted
				sum.Vacuums += row.Vacuums
				sum.Removed += row.Removed
				sum.Reclaimed += row.Reclaimed
				sum.Freed += row.Freed
				sum.Reused += row.Reused
				require.Len(t, row.Pages, len(r.Long.Relations))
			}
			last := r.Long.Rows[11]
			require.InDelta(t, rate*minutes*60, sum.Commits, rate*10)
			require.InDelta(t, 200, last.Journal, 2*rate+trimBatch)
			require.EqualValues(t, sum.Commits-sum.Deleted, last.Journal)
			require.Greater(t, sum.Vacuums, uint64(20))
			require.Greater(t, sum.Reclaimed, sum.Deleted/2)
			require.Greater(t, sum.Removed, sum.Deleted)
			require.Positive(t, sum.Freed)
			require.Positive(t, sum.Reused)
			require.Equal(t, "status", r.Long.Relations[len(r.Long.Relations)-1])
			for i, name := range r.Long.Relations {
				require.Positive(t, last.Pages[i], name)
				require.LessOrEqual(t, last.Pages[i], 2*r.Long.Rows[5].Pages[i]+growthPages, name)
			}
			// Two in each interval, but for the first (the tables are filled) and
			// the last (it ends with the load); and the one after recovery.
			require.GreaterOrEqual(t, r.Long.Audits, uint64(22))
			require.Positive(t, r.Marks["buffer.evicted-dirty"])
			require.Positive(t, r.Marks["recovery.redone"])
		})
	}
}

// TestLongRunsAreRepeatable: also unpaced ones, and watching changes nothing.
func TestLongRunsAreRepeatable(t *testing.T) {
	p := smallServer(t, "local/tpcb", testtier.Pick(2*time.Second, 12*time.Second), "0")
	a, err := Run(p, Options{Row: func(*LongRow) {}, Tick: func(time.Duration) {}})
	require.NoError(t, err)
	require.Greater(t, longCommits(a), uint64(1000))
	b, err := Run(p, Options{})
	require.NoError(t, err)
	require.Equal(t, a.Hash, b.Hash)
	require.Equal(t, a.Long, b.Long)
	require.Equal(t, a.Verdicts, b.Verdicts)
}

func longCommits(r *Result) (n uint64) {
	for _, row := range r.Long.Rows {
		n += row.Commits
	}
	return n
}

func TestLongRunRefuses(t *testing.T) {
	for _, name := range []string{"local/register", "remote/register", "local/mixed"} {
		sc, err := Find(name)
		require.NoError(t, err)
		_, err = sc.LongPlan(1, time.Hour)
		require.ErrorContains(t, err, "has no long run", name)
	}
	p, err := faults.Parse("plan", "tornpage plan 1\nscenario local/tpcb soak=on\nseed 1\nat 1ms kill db\n")
	require.NoError(t, err)
	_, err = Run(p, Options{})
	require.ErrorContains(t, err, "the plan has 1 steps")
}

// even is a table of ten intervals in which nothing grows.
func even() *longTable {
	t := &longTable{names: []string{"journal", "journal_pkey"}, trimBatch: trimBatch}
	for i := range 10 {
		t.rows = append(t.rows, LongRow{From: time.Duration(i) * time.Minute, To: time.Duration(i+1) * time.Minute,
			Commits: 600, Deleted: 600, Waiting: 300, Journal: 100, Pages: []uint32{50, 20, 1}})
	}
	t.rows[0].Deleted = 0
	return t
}

func TestLongTable(t *testing.T) {
	var s Settings
	s.Rate, s.Journal, s.Compute.Auto.Naptime = 10, 100, 20*time.Second
	require.Equal(t, checkers.Holds, even().bounded().Result)
	require.Equal(t, checkers.Holds, even().kept(&s).Result)

	grown := even()
	grown.rows[0].Pages = []uint32{90, 90, 1} // of the time before the journal was full
	grown.rows[8].Pages = []uint32{50 + 5 + growthPages, 20, 9}
	require.Equal(t, checkers.Holds, grown.bounded().Result)
	grown.rows[9].Pages = []uint32{50, 22 + growthPages + 1, 9}
	require.Equal(t, checkers.Broken, grown.bounded().Result)
	require.Contains(t, grown.bounded().What, "journal_pkey has 27 pages after 10m0s, want at most 26: it had 20")

	short := even()
	short.rows = short.rows[:4]
	require.Equal(t, checkers.Undecided, short.bounded().Result)
	short.rows = short.rows[:1]
	require.Equal(t, checkers.Undecided, short.kept(&s).Result)

	for what, damage := range map[string]func(r *LongRow){
		"539 commits from 7m0s to 8m0s, want at least 540":        func(r *LongRow) { r.Commits = 539 },
		"the journal has 300 rows after 8m0s, want at most 244":   func(r *LongRow) { r.Journal = 300 },
		"501 rows deleted from the journal wait for vacuum after": func(r *LongRow) { r.Waiting = 501 },
	} {
		late := even()
		damage(&late.rows[7])
		require.Equal(t, checkers.Broken, late.kept(&s).Result, what)
		require.Contains(t, late.kept(&s).What, what)
	}
	still := even()
	still.rows[5].Commits = 0
	s.Rate = 0
	require.Contains(t, still.kept(&s).What, "0 commits from 5m0s to 6m0s, want at least 1")
}

// oneFile is a storage with pages in memory that can be changed behind its back.
type oneFile struct {
	engine.Storage
	pages map[page.ID]page.Page
}

func (f *oneFile) ReadPage(id page.ID, _, _ wal.LSN, p *page.Page) error {
	got, ok := f.pages[id]
	if !ok {
		return engine.ErrNoPage
	}
	*p = got
	return nil
}

// TestLeanPages: a page that is not as it was appended last is found when it is
// read; what no log record holds may differ.
func TestLeanPages(t *testing.T) {
	var want page.Page
	want.Init(0)
	want.SetLSN(100)
	_, ok := want.AddItem(make([]byte, 40))
	require.True(t, ok)
	id, absent := page.ID{Rel: 20000, Block: 3}, page.ID{Rel: 20000, Block: 4}
	read := func(id page.ID, damage func(f *oneFile)) checkers.Verdict {
		rec := &Recorder{Stamp: func() int64 { return 7 }}
		f := &oneFile{pages: map[page.ID]page.Page{}}
		f.pages[page.ID{Rel: 20000, Block: 3}] = want
		w := &lean{Storage: f, o: newObserver(rec, &checkers.Checker{}), s: newSight()}
		copied := want
		w.s.newest[page.ID{Rel: 20000, Block: 3}] = &copied
		damage(f)
		var p page.Page
		_ = w.ReadPage(id, 0, 0, &p)
		return w.o.pages
	}
	change := func(at int) func(f *oneFile) {
		return func(f *oneFile) { p := f.pages[id]; p[at] ^= 1; f.pages[id] = p }
	}
	require.Equal(t, checkers.Holds, read(id, func(*oneFile) {}).Result)
	require.Equal(t, checkers.Holds, read(absent, func(*oneFile) {}).Result)
	require.Equal(t, checkers.Holds, read(id, change(8)).Result, "the checksum")
	require.Equal(t, checkers.Holds, read(id, change(want.Lower()+100)).Result, "the hole")

	require.Equal(t, checkers.Broken, read(id, change(page.Size-5)).Result, "the item")
	require.Contains(t, read(id, change(page.Size-5)).What, "at event 7, rel 20000 block 3")
	require.Equal(t, checkers.Broken, read(id, change(0)).Result, "the LSN")
	require.Equal(t, checkers.Broken, read(id, func(f *oneFile) { delete(f.pages, id) }).Result)
	require.Equal(t, checkers.Broken, read(absent, func(f *oneFile) { f.pages[absent] = want }).Result)
}

// TestSightCounts: what pruning and vacuum took is counted from the pages.
func TestSightCounts(t *testing.T) {
	var before page.Page
	before.Init(0)
	for range 5 {
		_, ok := before.AddItem(make([]byte, 40))
		require.True(t, ok)
	}
	pruned := before
	pruned.SetItemID(2, page.MakeItemID(0, page.Dead, 0))
	pruned.SetItemID(4, page.MakeItemID(0, page.Dead, 0))
	pruned.SetItemID(5, 0)
	clean := pruned
	clean.SetItemID(2, 0)
	clean.SetItemID(4, 0)
	s := newSight()
	s.cleaned(wal.InfoHeap2Prune, journalRel, &before, &pruned)
	s.cleaned(wal.InfoHeap2Vacuum, journalRel, &pruned, &clean)
	s.cleaned(wal.InfoHeap2Vacuum, journalRel+1, &pruned, &clean)
	s.cleaned(wal.InfoHeap2Visible, journalRel, &clean, &clean)
	require.EqualValues(t, 3, s.removed)
	require.EqualValues(t, 4, s.reclaimed)
	require.EqualValues(t, 2, s.journal)
}
