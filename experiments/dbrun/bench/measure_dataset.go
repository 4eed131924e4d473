package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"tornpage/engine"
	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/engine/row"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/embedded"
	"tornpage/internal/tempfile"
	"tornpage/sim/simdisk"
)

// DatasetCache shares bulk loads between measured runs whose plans differ only in
// seed, faults and runtime settings. A run is identical with and without it. The
// zero value is ready and safe for concurrent use; scenarios that share a cache
// need distinct names.
type DatasetCache struct {
	// Dir keeps loads between invocations, in at most Limit bytes (0: DefaultDatasetLimit).
	// It is used only with a Build, which must differ between programs that could load
	// other data for the same plan.
	Dir, Build string
	Limit      int64
	// Progress, if set, is called as a stage of a load begins. step is then called up to
	// n times, and done at the end. Warn is notified when Dir could not be used. Both may
	// be called concurrently.
	Progress func(n uint64, label string) (step, done func())
	Warn     func(text string)

	mu    sync.Mutex
	loads []*cachedLoad // least recently used first
}

// cachedDatasets is how many datasets a cache keeps.
const cachedDatasets = 2

type cachedLoad struct {
	plan string
	mu   sync.Mutex
	data *dataset
}

// dataset is the content of every server's disks after a bulk load.
type dataset struct {
	images map[faults.DiskName]*simdisk.Image
	sizes  map[page.Rel]uint32
	// statistics spare the measured run a first autovacuum of every table.
	statistics compute.Statistics
	spillFile  *tempfile.File // holds the images' bytes after a large load
}

// entry returns the slot for a load plan. A nil cache returns an unshared one.
func (c *DatasetCache) entry(plan string) *cachedLoad {
	load := &cachedLoad{plan: plan}
	if c == nil {
		return load
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.IndexFunc(c.loads, func(l *cachedLoad) bool { return l.plan == plan }); i >= 0 {
		load = c.loads[i]
		c.loads = slices.Delete(c.loads, i, i+1)
	} else if len(c.loads) == cachedDatasets {
		c.loads = slices.Delete(c.loads, 0, 1)
	}
	c.loads = append(c.loads, load)
	return load
}

// loadData makes a benchmark's disks start with its tables loaded.
func (m *meter) loadData() (err error) {
	x := m.Run
	if _, ok := x.Driver.(*benchmarkDriver); !ok {
		return nil
	}
	p := m.loadPlan()
	load := m.opt.Datasets.entry(faults.Print(p))
	load.mu.Lock()
	defer load.mu.Unlock()
	if load.data == nil {
		if load.data, err = m.opt.Datasets.fetch(x.Options.Context, x.Spec, p, m.opt.DiskMemory); err != nil {
			return fmt.Errorf("bulk load for %s: %w", x.Spec.Name, err)
		}
	}
	for _, pages := range load.data.sizes {
		m.DataBytes += uint64(pages) * page.Size
	}
	m.sizesAfterLoad, x.Env.LoadedPages = load.data.sizes, load.data.sizes
	for _, n := range x.Topology.Nodes {
		for i, d := range n.Disks {
			n.Disks[i].Start = load.data.images[faults.DiskName{Machine: scenario.MachineOf(n.Name), Disk: d.Name}]
		}
	}
	if !x.Spec.OwnEngine() {
		m.setup = func(_ host.Machine, w dbrun.OpenedWriter) error {
			w.Engine.RestoreStatistics(load.data.statistics)
			if !m.Window.Prewarm {
				return nil
			}
			if err := load.data.prewarm(w.Engine); err != nil {
				return err
			}
			m.restartCheckpointCycle(w.Storage)
			return nil
		}
	}
	return nil
}

// restartCheckpointCycle runs a checkpoint on storage that writes pages, as one does before
// a benchmark. Otherwise the time that the prewarm took would decide how soon the first
// timed checkpoint comes.
func (m *meter) restartCheckpointCycle(storage engine.Storage) {
	type pageWriter interface {
		dbrun.Checkpointer
		Stats() local.Stats
	}
	s, ok := embedded.As[pageWriter](storage)
	if !ok {
		return
	}
	before := m.World.Marks()
	s.Checkpoint()
	m.setupMarks = m.World.Marks()
	for mark, count := range before {
		m.setupMarks[mark] -= count
	}
}

// loadPlan reduces a benchmark's plan to the settings that determine the stored data.
func (m *meter) loadPlan() faults.Plan {
	own, loadReads := m.Spec.Settings(), m.Driver.(*benchmarkDriver).LoadReads
	stored := func(kvs []faults.KV) []faults.KV {
		sorted := slices.SortedFunc(slices.Values(kvs), func(a, b faults.KV) int { return cmp.Compare(a.Key, b.Key) })
		return slices.DeleteFunc(sorted, func(kv faults.KV) bool {
			i := setting.Index(own, kv.Key)
			return i < 0 || own[i].Runtime && !slices.Contains(loadReads, kv.Key)
		})
	}
	p := faults.Plan{Scenario: m.Spec.Name, Seed: dbrun.LoadSeed, Params: stored(m.Plan.Params), Config: stored(m.Plan.Config)}

	if !m.Window.Vacuumed { // a long load would otherwise be vacuumed while it runs
		p.Config = append(p.Config, faults.KV{Key: "vacuum.nap", Value: "0s"})
	}
	return p
}

// settleTime lets storage nodes and standbys apply a bulk load before their disks are copied.
const settleTime = 3 * time.Second

// bulkLoad loads the tables in a world of its own.
func bulkLoad(ctx context.Context, s *dbrun.Spec, p faults.Plan, opt Instruments) (*dataset, error) {
	x, err := dbrun.New(s, p, dbrun.Options{Options: run.Options{Context: ctx}}, scenario.Checked)
	if err == nil {
		err = Measure(x, opt)
	}
	if err == nil {
		err = x.CreateWorld()
	}
	if err != nil {
		return nil, err
	}
	defer x.World.Close()

	data := &dataset{images: map[faults.DiskName]*simdisk.Image{}, sizes: map[page.Rel]uint32{}}
	m := x.Mode.(*meter)
	m.sizes, m.setup = data.sizes, x.Driver.(*benchmarkDriver).loadTables
	m.loading = opt.Datasets.newProgress(ctx, "percent loaded", x.Driver.(*benchmarkDriver).Bytes)
	defer m.loading.end()
	ok := m.openDatabase()
	if ok && m.spill.Size() > 0 {
		m.spill.Flush()
	}
	if x.Interrupted {
		return nil, cmp.Or(m.spill.end(), ctx.Err())
	} else if !ok || m.spill.Err() != nil {
		return nil, cmp.Or(x.System.Err(), m.failure())
	}
	data.statistics, data.spillFile = x.Driver.(*benchmarkDriver).statistics, m.spill.file
	for _, machine := range x.World.Machines() {
		for _, name := range x.World.Disks(machine) {
			d, err := x.World.Disk(machine, name)
			if err != nil {
				return nil, err
			}
			data.images[faults.DiskName{Machine: machine, Disk: name}] = d.Image()
		}
	}
	return data, nil
}

func (d *benchmarkDriver) loadTables(m host.Machine, w dbrun.OpenedWriter) error {
	if w.Engine == nil {
		return d.insertTables(m, w.Sessions)
	}
	load := func(t scenario.Table) error {
		if t.Rows == nil {
			t.Rows = func(func([]row.Value) error) error { return nil }
		}
		_, err := w.Engine.LoadTable(t.Def, t.Rows)
		return err
	}
	vacuumed := d.meter.Window.Vacuumed
	if !vacuumed { // LoadTable freezes its rows, which then need no hint bits
		load = (&inserter{m: m, session: w.Engine.NewSession()}).load
	}

	for _, t := range d.Tables {
		if err := load(t); err != nil {
			return fmt.Errorf("table %s: %w", t.Def.Name, err)
		}
	}
	if d.Load != nil {
		if err := d.Load(m, w.Engine); err != nil {
			return err
		}
	}

	var err error
	if !vacuumed {
		d.statistics = w.Engine.Statistics()
	} else if d.statistics, err = w.Engine.VacuumAll(); err != nil {
		return err
	}
	if c, ok := embedded.As[dbrun.Checkpointer](w.Storage); ok {
		c.Checkpoint()
	}
	m.Sleep(settleTime)
	return nil
}

// prewarm reads every loaded page, like pg_prewarm. The smallest relations come
// last, so they are the ones that stay in a small buffer pool.
func (d *dataset) prewarm(eng *compute.Engine) error {
	largestFirst := func(a, b page.Rel) int { return cmp.Or(cmp.Compare(d.sizes[b], d.sizes[a]), cmp.Compare(a, b)) }
	for _, rel := range slices.SortedFunc(maps.Keys(d.sizes), largestFirst) {
		for block := range d.sizes[rel] {
			frame, err := eng.Pool().Pin(page.ID{Rel: rel, Block: block})
			if err == nil {
				eng.Pool().Unpin(frame)
			} else if !errors.Is(err, engine.ErrNoPage) {
				return fmt.Errorf("prewarm: %w", err)
			}
		}
	}
	return nil
}
