package pilot

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/scenario"
	"tornpage/model/estimate"
)

// The most clients and TPC-B branches in a pilot run or a check.
const mostClients, mostBranches = 64, 256

// rowLocks begins the name of each lock.
const rowLocks = "row locks in "

const writerSending = "writer network, sending"

var writerCPU = bench.Device{Server: scenario.WriterName, Kind: bench.Cores}

// costRuns are short runs on the real design and hardware with a few MB of data. Those
// that differ from base in one kind of work give the cost of that work.
type costRuns struct {
	base, images, misses *observation
	checkpoints          *observation // nil if the writer has no data files
	// With the real number of clients per core: one of them running, and all.
	solo, loaded *observation
	many         Config // of those two
}

func (e *Estimator) costRuns(c Config, p profile) (r costRuns, err error) {
	w := c.workload()
	small := w.resize(w.shrink(c), w.pilotSize(c, w.small)).with(pilotSettings+" prewarm=on sysbench.dist=uniform").set("tpcb.branches", mostBranches)
	if c.fraction("observed.lock-rows") > 0 {
		small = small.set("observed.lock-rows", mostBranches)
	}
	small.Plan.Seed = e.Seed
	run := func(c Config, j job) (o *observation) {
		if j.skip = w.batch / 8; err == nil {
			o, err = e.run(c, j)
		}
		return o
	}
	one, short := small.with("clients=1 cores=2"), job{sessions: 1, transactions: w.batch}
	if r.base = run(one, short); err != nil {
		return r, err
	}
	r.images = run(one, job{sessions: 1, transactions: w.batch, allImages: true})
	pages, missing := r.base.dataPages(), one
	for _, cache := range []string{"disk.storage.cache", "quorum.cache"} { // of storage servers
		if share := c.number(cache) / p.dataPages; share > 0 && share < 1 && !c.writesPages() {
			missing = missing.set(cache, max(32, pages*math.Exp2(math.Round(math.Log2(share)))))
		}
	}
	r.misses = run(missing.set("pool.pages", max(16, cmp.Or(w.touchedShare, 1)*pages/5)), short)
	if c.writesPages() {
		r.checkpoints = run(one.with("checkpoint.target=0").set("checkpoint.records", float64(r.base.WALRecords/3)), short)
	}
	r.many = small.withClients(mostClients)
	r.solo = run(r.many, job{sessions: 1, transactions: 2 * w.batch})
	r.loaded = run(r.many, job{transactions: 6 * w.batch})
	return r, err
}

// marginal returns how a time per transaction grows with WAL bytes, page writes and reads.
func (r costRuns) marginal(seconds func(*observation) float64) (c estimate.Cost) {
	perUnit := func(o *observation, units func(*observation) float64) float64 {
		more := func(of func(*observation) float64) float64 { return of(o) - of(r.base) }
		if more(units) <= 0 {
			return 0
		}
		return max(0, (more(seconds)-c.Byte*more((*observation).walBytes)-c.Write*more((*observation).pageWrites))/more(units))
	}
	c.Byte = perUnit(r.images, (*observation).walBytes)
	if r.checkpoints != nil {
		c.Write = perUnit(r.checkpoints, (*observation).pageWrites)
	}
	c.Read = perUnit(r.misses, (*observation).pageReads)
	return c
}

// demand returns the cost of a device's busy time. Group commit spreads a part of it
// over several transactions.
func (r costRuns) demand(busy func(*observation) float64) estimate.Cost {
	c := r.marginal(busy)
	fixed := func(o *observation) float64 { return max(0, busy(o)-c.Byte*o.walBytes()) }
	const leastDifference = 0.2
	if fewer := r.solo.walFlushes() - r.loaded.walFlushes(); fewer > leastDifference {
		c.Flush = min(max(0, fixed(r.solo)-fixed(r.loaded))/fewer, fixed(r.loaded)/r.loaded.walFlushes())
	}
	c.Txn = fixed(r.loaded) - c.Flush*r.loaded.walFlushes()
	return c
}

// system describes the configuration's clients, servers and settings.
func (r costRuns) system(c Config, p profile) estimate.System {
	s := estimate.System{
		Clients: c.number("clients"), Rate: c.number("rate"), Cores: c.cores(), PoolPages: c.number("pool.pages"),
		Checkpoint: estimate.Checkpoint{Bytes: c.number("checkpoint.bytes"), Time: c.seconds("checkpoint.time"), Target: c.number("checkpoint.target") / 100},
		CPU:        r.demand(busyTime(writerCPU)),
		Latency:    r.marginal((*observation).execution),
		Resources:  r.resources(c),
		Data:       r.dataDisk(c),
	}
	const framing = 1.006 // the distance also counts WAL page headers and the alignment of records
	if s.Checkpoint.Bytes /= framing; s.Rate == 0 {
		s.Think = c.seconds("think") / 2
	}
	s.Latency.Write, s.Latency.Txn = 0, max(0, r.solo.execution()-s.Latency.Byte*r.solo.walBytes())
	s.Flush, s.Replication = r.commitCosts(c)
	s.WALBuffer = c.number("wal.buffer")
	s.FlushNeedsCore = c.terms().Commit == scenario.LocalFlush
	s.Contention, s.ContendedAt = r.contention(s)
	s.Resources = append(s.Resources, rateLimits(c, p)...)
	return s
}

// contention returns the wait per transaction that the model lacks to predict the loaded
// run, and the CPU utilization of that run. A run that row locks limit tells nothing.
func (r costRuns) contention(s estimate.System) (wait, utilization float64) {
	o := r.loaded
	w := estimate.Workload{RecordBytes: o.walBytes(), Records: float64(o.WALRecords) / float64(o.Commits), Commits: o.commits(), Locks: r.locks(r.many)}
	s.Clients, s.Cores, s.Think, s.Rate, s.Checkpoint = r.many.number("clients"), r.many.cores(), 0, 0, estimate.Checkpoint{}
	throughput := float64(o.Commits) / o.Duration.Seconds()
	s.ContendedAt = throughput * busyTime(writerCPU)(o) / s.Cores
	predict := func(wait float64) estimate.Prediction {
		s.Contention = wait
		return estimate.Predict(w, s, estimate.Window{Duration: 1 / throughput})
	}
	const leastUtilization = 0.3
	if p := predict(0); p.Throughput <= throughput || s.ContendedAt < leastUtilization || strings.HasPrefix(p.Bottleneck, rowLocks) {
		return 0, 0
	}
	for step := s.Clients / throughput / 2; step > 1e-6; step /= 2 {
		if predict(wait+step).Throughput > throughput {
			wait += step
		}
	}
	return wait, s.ContendedAt
}

// locks returns the contended rows, with the time for which a transaction holds them.
func (r costRuns) locks(c Config) (locks []estimate.Lock) {
	for _, l := range c.workload().locks(c) {
		for rel, times := range r.solo.held {
			if r.solo.Relations[rel].Table == l.table {
				var sum time.Duration
				for _, t := range times {
					sum += t
				}
				hold := sum.Seconds() / float64(len(times)) / r.solo.execution()
				locks = append(locks, estimate.Lock{Name: rowLocks + l.table, Rows: l.rows, PerTxn: l.perTxn, Hold: hold, Outer: l.outer})
			}
		}
	}
	return locks
}

func busyTime(devices ...bench.Device) func(*observation) float64 {
	return func(o *observation) (most float64) {
		for _, d := range devices {
			most = max(most, o.Busy[d].Seconds()/float64(o.Commits))
		}
		return most
	}
}

// roleOf returns what a bottleneck calls a server.
func (c Config) roleOf(server string) string {
	if server == scenario.WriterName {
		return "writer"
	}
	name := strings.TrimRight(server, "0123456789")
	return cmp.Or(c.terms().Roles[name], name)
}

// resources returns the busiest device of each kind and role. The writer's CPU and disks
// are modelled apart, and replicas never slow the writer down.
func (r costRuns) resources(c Config) (all []estimate.Resource) {
	devices, servers := map[string][]bench.Device{}, map[string]float64{}
	for _, n := range r.base.Servers {
		role := c.roleOf(n.Name)
		add := func(what string, count int, d bench.Device) {
			d.Server = n.Name
			devices[role+what], servers[role+what] = append(devices[role+what], d), float64(count)
		}
		if role == "replica" || role == "probe" {
			continue
		}
		add(" network, sending", 1, bench.Device{Kind: bench.NetworkOut})
		add(" network, receiving", 1, bench.Device{Kind: bench.NetworkIn})
		if n.Name != scenario.WriterName && len(n.Disks) > 0 {
			add(" CPU", n.Cores, bench.Device{Kind: bench.Cores})
			for _, d := range n.Disks {
				add(" disk IOPS", 1, bench.Device{Kind: bench.DiskRequests, Disk: d.Name})
				add(" disk throughput", 1, bench.Device{Kind: bench.DiskTransfer, Disk: d.Name})
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(devices)) {
		cost := r.demand(busyTime(devices[name]...))
		if devices[name][0].Disk != "" { // a busy disk syncs less often; see commitCosts
			cost.Txn, cost.Flush = 0, 0
		}
		all = append(all, estimate.Resource{Name: name, Servers: servers[name], Cost: cost})
		if name == writerSending && c.text("net.sharing") == "fifo" { // on a fair link, replies do not wait for WAL
			all[len(all)-1].Replies = r.solo.Replies
		}
	}
	return all
}

// rateLimits returns the limits that are settings of the design.
func rateLimits(c Config, p profile) (all []estimate.Resource) {
	for _, l := range c.terms().RateLimits {
		rate := c.number(l.Setting) * max(1, c.number(l.Servers))
		if rate > 0 {
			cost := estimate.Cost{Byte: 1 / rate, Txn: float64(l.BytesPerPageChange) * p.pageChanges / rate}
			all = append(all, estimate.Resource{Name: l.Name, Servers: 1, Cost: cost})
		}
	}
	return all
}
