package pilot

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"tornpage/engine/page"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/design/local"
	"tornpage/faults"
	"tornpage/model/estimate"
)

// profile is a workload at full size, as traces at a small size predict it.
type profile struct {
	estimate.Workload
	dataPages   float64 // after the bulk load
	pageChanges float64 // references to pages in the WAL of a transaction
}

// storedSettings are the config settings that change what a transaction logs.
var storedSettings = []string{"fill", "value.bytes", "hints", "checksums", "heap.lines", "tree.items"}

// tracedConfig returns the workload of c at a small size on the local design. What
// transactions do to pages is the same in every design. Clients shrink with the data,
// because concurrent transactions on one page keep it from being pruned.
func (c Config) tracedConfig(size float64) (Config, error) {
	sc, err := experiments.Compose(local.Design(), c.Scenario.Workload())
	t := Config{sc, faults.Plan{Scenario: sc.Name, Params: c.Plan.Params}}
	for _, key := range storedSettings {
		t = t.with(key + "=" + c.text(key))
	}
	if c.number("observed.forced-bytes") > 0 { // they are traced as records, whose size depends on the method
		t = t.with("wal.compression=" + c.text("wal.compression"))
	}
	w := c.workload()
	shrunk := func(n float64) float64 { return math.Round(n * min(1, size/w.size(c))) }
	t = w.resize(t.with(pilotSettings+" prewarm=off wal.segment=1MiB"), size)
	return t.set("clients", min(1+shrunk(c.number("clients")-1), mostClients)).set("tpcb.branches", min(max(1, shrunk(w.pageRows(c)["pgbench_branches"])), mostBranches)), err
}

// profile predicts the workload from its transaction from to its transaction to.
//
// A database that is s times larger than the traced one changes in the same way s times
// more slowly. That decides which part of the trace applies: the first update of a full
// page logs more than later ones. A short part is traced several times.
func (e *Estimator) profile(c Config, tracedSize, from, to float64) (p profile, err error) {
	w := c.workload()
	tracedSize = w.pilotSize(c, tracedSize)
	t, err := c.tracedConfig(tracedSize)
	if err != nil {
		return p, err
	}
	scale, batch := max(1, w.size(c))/tracedSize, float64(w.batch)
	end := math.Ceil(min(max(to/scale, batch/2), 32*batch))
	first := math.Floor(min(from/scale, end/2))
	length := uint64(math.Ceil(batch * math.Exp2(math.Ceil(math.Log2(end/batch))))) // few lengths, so that arms share runs
	var s sample
	seeds := min(math.Ceil(w.sample/(end-first)), 12)
	if to == 0 { // only a rough profile is needed
		end, length, seeds = batch, w.batch, 1
	}
	for seed := range uint64(seeds) {
		t.Plan.Seed = e.Seed + seed
		plain, err := e.run(t, job{transactions: length, prefix: true})
		if err != nil {
			return p, err
		}
		// With so small a buffer pool, nearly every page that a transaction uses is read.
		traced, err := e.run(t.set("pool.pages", 8+2*t.number("clients")), job{transactions: length, prefix: true, allImages: true, dropImages: true})
		if err != nil {
			return p, err
		}
		s.add(plain, traced, int(first), int(end))
	}
	s.size, s.age = tracedSize, (first+end)/2
	return s.scaled(c, scale), nil
}

// sample collects a part of several traces.
type sample struct {
	txns              float64
	size, age         float64 // of the traced data, and the transactions before the middle of the part
	sum               transaction
	changes, accesses map[page.Rel][]touch
	relations         map[page.Rel]bench.Relation
}

func (s *sample) add(plain, traced *observation, first, end int) {
	if s.txns == 0 {
		s.changes, s.accesses = map[page.Rel][]touch{}, map[page.Rel][]touch{}
	}
	s.txns, s.relations = s.txns+float64(end-first), plain.Relations
	for _, t := range plain.txns[min(first, len(plain.txns)):min(end, len(plain.txns))] {
		s.sum = transaction{bytes: s.sum.bytes + t.bytes, records: s.sum.records + t.records, commits: s.sum.commits + t.commits,
			newPages: s.sum.newPages + t.newPages, pageChanges: s.sum.pageChanges + t.pageChanges}
	}
	collect := func(into map[page.Rel][]touch, touches []touch) {
		for _, t := range touches {
			if t.txn >= first && t.txn < end {
				into[t.rel] = append(into[t.rel], t)
			}
		}
	}
	collect(s.changes, traced.changes)
	collect(s.accesses, traced.accesses)
}

// scaled returns the profile of a database that is scale times larger.
func (s *sample) scaled(c Config, scale float64) profile {
	p := profile{pageChanges: s.sum.pageChanges / s.txns,
		Workload: estimate.Workload{RecordBytes: s.sum.bytes / s.txns, Records: s.sum.records / s.txns, Commits: s.sum.commits / s.txns, NewPages: s.sum.newPages / s.txns}}
	imageBytes := c.imageBytes()
	for _, rel := range slices.Sorted(maps.Keys(s.relations)) {
		r := s.relations[rel]
		growth := c.growth(r, scale)
		p.dataPages += growth * float64(r.Pages)
		fit := func(touches []touch) []estimate.PageGroup {
			only := func(tail bool) []touch {
				return slices.DeleteFunc(slices.Clone(touches), func(t touch) bool { return t.tail != tail })
			}
			groups := fitGroups(only(false), s.txns, float64(r.Pages), imageBytes)
			for i, g := range groups {
				if c.workload().insertPoints != nil {
					groups[i] = s.growing(c, r, g, scale)
				} else {
					groups[i].Pages *= growth
				}
			}
			return append(groups, fitGroups(only(true), s.txns, 1, imageBytes)...)
		}
		if len(s.changes[rel]) > 0 {
			p.Files++
		}
		p.Changed, p.Accessed = append(p.Changed, fit(s.changes[rel])...), append(p.Accessed, fit(s.accesses[rel])...)
	}
	if changed := c.workload().changed; changed != nil {
		p.Changed = changed(c)
	}
	return p
}

// growing returns a traced group of a relation that only gets inserts, at the start of a
// database that is scale times larger.
func (s *sample) growing(c Config, r bench.Relation, g estimate.PageGroup, scale float64) estimate.PageGroup {
	const fewestLeaves = 20 // a smaller group is the upper levels of the index, or its last leaf
	points := c.workload().insertPoints(c, r)
	if points == 1 || g.Pages < fewestLeaves {
		return g
	}
	// The trace counts a leaf once per transaction, even if several of its keys went there.
	g.Touches = -g.Pages * math.Log1p(-min(g.Touches/g.Pages, 0.9))
	// Random inserts leave B-tree leaves ln 2 = 69% full in the long run. They split in waves
	// after a bulk load, so the line of growth is drawn through the traced size.
	loadedFill := cmp.Or(c.number("fill"), 90) / 100
	g.Growth = g.Touches * float64(r.Pages) / s.size * loadedFill / math.Ln2
	g.Pages, g.MostPages = max(1, scale*(g.Pages-g.Growth*s.age)), points
	return g
}

// growth returns how many times more pages a relation has at full size.
func (c Config) growth(r bench.Relation, scale float64) float64 {
	w := c.workload()
	rows, small := w.pageRows(c)[r.Table]
	switch {
	case r.Empty || r.Table == w.constant:
		return 1
	case small && r.Index:
		const entriesPerPage = 300
		return max(1, rows/entriesPerPage)
	case small:
		const rowsPerPage = 60
		return max(1, rows/rowsPerPage/float64(cmp.Or(r.Pages, 1)))
	}
	return scale
}

// imageBytes returns the extra WAL of a change that is a page's first after a checkpoint.
func (c Config) imageBytes() func(touch) float64 {
	const hintRecord = 44 // bytes without an image
	images, hints := c.on("fpw"), c.on("fpw") || c.writesPages()
	return func(t touch) (bytes float64) {
		if images {
			bytes = float64(t.image)
		}
		if hints && t.hint {
			bytes += hintRecord
		}
		return bytes
	}
}
