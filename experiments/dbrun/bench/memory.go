package bench

import (
	"cmp"
	"math"
	"time"

	"tornpage/engine/page"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// BytesPerKey is the least memory that a run needs for each key.
const BytesPerKey = 100

// Footprint is a rough upper estimate of what a run needs, in bytes.
type Footprint struct {
	Memory int64
	// LoadDisk is the temporary disk space of the bulk load, which runs with the same data
	// share. RunDisk is that of the run's own writes. Each is 0 if it stays in memory.
	LoadDisk, RunDisk int64
	// Data is a benchmark's own estimate of its tables and indexes, and Growth bounds what the run adds to them.
	Data, Growth int64
}

// A core executes at most about this many small transactions a second, and writes at
// most about this much WAL.
const transactionRate, walRate = 6000, 16 << 20

// busySeconds bounds the work of a measured run, in seconds of one fully used core.
func (m *meter) busySeconds(paced bool) float64 {
	cores := float64(min(m.Settings.Clients, m.Settings.Cores))
	if paced && m.Settings.Rate > 0 {
		cores = min(cores, float64(m.Settings.Rate)/500)
	}
	for _, n := range m.Topology.Nodes {
		for _, d := range n.Disks {
			if limit := d.Config.Profile.WriteBytes; n.Name == scenario.WriterName && d.Name == "wal" && limit > 0 {
				cores = min(cores, float64(limit)/walRate)
			}
		}
	}
	window := m.Window.Duration
	if m.Window.WholeCycles { // the wait for the first checkpoint, and half a cycle before the power cut
		window *= 2
	}
	window *= time.Duration(max(m.Window.Settle/2, 1)) // a study's duration is about two checkpoints
	return (m.Window.Warmup+window).Seconds()*cores + float64(m.Window.WarmupTransactions)/transactionRate
}

// growthBytes bounds what a benchmark adds to its tables in so many busySeconds.
func growthBytes(b *scenario.Benchmark, busy float64) float64 {
	return busy * min(transactionRate*float64(b.GrowthBytes), walRate)
}

// limitPool leaves out the part of a large buffer pool that a benchmark cannot fill, so
// that a production shared_buffers fits in memory. What Benchmark.Load adds is not known.
func (m *meter) limitPool(b *scenario.Benchmark) {
	const alwaysKept, margin = 512 << 20, 4
	if b.Load == nil {
		fillable := max(alwaysKept, margin*(float64(b.Bytes)+growthBytes(b, m.busySeconds(true))))
		m.Settings.Compute.Pool.Frames = int(min(float64(m.Settings.Compute.Pool.Frames), fillable/page.Size))
	}
}

// EstimateFootprint returns what a run that has been built needs.
func EstimateFootprint(x *dbrun.Run) Footprint {
	const (
		baseline     = 32 << 20
		perSession   = 96 << 10 // stacks and buffers on both ends
		perOperation = 1 << 10  // history and page versions
	)
	s := &x.Settings
	var copies, pools float64 = 0, 1
	for _, n := range x.Topology.Nodes {
		if len(n.Disks) > 0 {
			copies++
		} else if n.Name != scenario.WriterName {
			pools++
		}
	}
	if x.Spec.OwnEngine() {
		pools = 0
	}
	copies = cmp.Or(float64(x.Topology.DataCopies), copies)
	clients := float64(s.Clients)
	total := baseline + pools*float64(s.Compute.Pool.Frames)*page.Size + clients*perSession
	total += float64(s.Local.WALBuffer) + copies*float64(s.Local.SegmentSize)
	total += float64(faults.NewValues("", x.Plan.Config).Int("standby.pool.pages", 0, 0, math.MaxInt32)) * page.Size
	m, measured := x.Mode.(*meter)
	if !measured { // a restart allocates its pools before the old ones are collected
		total += pools * float64(s.Compute.Pool.Frames+2*s.Local.RedoPages) * page.Size
	}
	b, bulk := x.Driver.(*benchmarkDriver)
	if !bulk {
		rowBytes := float64(2*s.Value + 100)
		if perPage := cmp.Or(s.Compute.RowsPerPage, int64(s.Compute.Lines)); perPage > 0 && x.Env.Mode != scenario.Long {
			rowBytes = max(rowBytes, page.Size/float64(perPage))
		}
		rows := float64(s.Keys)
		if !x.Spec.Relational { // only written keys have pages
			rows = min(rows, float64(s.Ops)*float64(s.Group))
		}
		total += (copies+1)*rows*rowBytes + float64(s.Keys)*BytesPerKey + float64(s.Ops)*perOperation + 32*clients*clients
	}
	if bulk {
		return m.benchmarkFootprint(b.Benchmark, copies, total)
	} else if measured {
		busy := m.busySeconds(false)
		total += copies*m.retainedWAL(busy*walRate) + busy*transactionRate*perOperation
	}
	return Footprint{Memory: wholeBytes(total)}
}

func wholeBytes(n float64) int64 { return int64(min(n, 1<<60)) }

// retainedWAL returns how much of the written WAL stays on disk.
func (m *meter) retainedWAL(written float64) float64 {
	if limit := m.Settings.Local.CheckpointBytes; limit > 0 {
		return min(written, 2*float64(limit))
	}
	return written
}

// benchmarkFootprint adds a benchmark's data to the memory that its processes need.
func (m *meter) benchmarkFootprint(b *scenario.Benchmark, copies, memory float64) Footprint {
	const (
		// A run copies each 64 KiB of the loaded data that it changes: typically for a row and its index entry.
		copiedPerTransaction = 2 * 64 << 10
		// Memory per stored byte for the tables of disks and engine, and per unsynced byte for sector versions.
		perStored, perUnsynced = 1.0 / 64, 1.0 / 4
	)
	busy, data := m.busySeconds(true), max(float64(b.Bytes), 1)
	growth := growthBytes(b, busy)
	loaded := copies * (data + m.retainedWAL(2*data))
	changed := copies * (m.retainedWAL(busy*walRate) + growth - data*math.Expm1(-busy*transactionRate*copiedPerTransaction/data))
	if m.Spec.OwnEngine() { // its rows are in memory
		memory += copies * (2*data + growth)
	} else if copies > 1 { // caches and queues of storage servers
		memory += copies * min(data, 128<<20)
	}
	budget := float64(cmp.Or(m.opt.DiskMemory, defaultDiskMemory))
	memory += min(loaded, budget) + min(changed, budget) + loaded*perStored + copies*m.retainedWAL(data)*perUnsynced
	f := Footprint{Memory: wholeBytes(memory), RunDisk: wholeBytes(max(0, changed-budget)), Data: b.Bytes, Growth: wholeBytes(growth)}
	if loaded > budget && m.opt.Datasets.storedBytes(faults.Print(m.loadPlan())) == 0 {
		f.LoadDisk = wholeBytes(loaded)
	}
	return f
}
