package pilot

import (
	"fmt"
	"math"
	"strings"

	"tornpage/experiments/dbrun/bench"
	"tornpage/model/estimate"
)

// workload says how a benchmark's data grows, and which rows its transactions contend for.
type workload struct {
	// size returns the amount of data, in a unit of the workload's choice.
	size func(Config) float64
	// resize returns the configuration with a given size.
	resize func(Config, float64) Config
	// shrink optionally makes a unit of size smaller, for runs on a design that is slow to load.
	shrink func(Config) Config
	// Page accesses are traced at the size traced, and costs measured at the size small,
	// after shrink.
	traced, small float64
	describe      func(Config) string // its size

	// batch is a number of transactions that takes about 0.1 s to simulate.
	batch    uint64
	sample   float64                         // transactions whose average is within about 2% of the true one
	pageRows func(Config) map[string]float64 // rows of the tables that fit in a page at the traced size
	constant string                          // a table that does not grow with the size
	// clientsPerUnit, if not 0, limits the clients of a check, which would otherwise contend
	// far more than at full size.
	clientsPerUnit float64
	locks          func(Config) []rowLock
	// insertPoints is set if transactions only insert rows, of which size is then the number.
	// It returns at how many places they enter a relation: 1 is its end, and anywhere is any page.
	insertPoints func(c Config, r bench.Relation) float64
	// touchedShare, if not 0, is the small share of the data that transactions use at all.
	touchedShare float64
	// changed is set if the settings state which pages transactions change, so that no trace has to show it.
	changed func(Config) []estimate.PageGroup
}

// anywhere is the number of insertPoints of an index on random keys.
const anywhere = 0

// pilotSize returns the size of a pilot run that may have the size most. A table that grows
// soon exceeds it, however small it starts.
func (w workload) pilotSize(c Config, most float64) float64 {
	if w.insertPoints != nil {
		return most
	}
	return min(most, w.size(c))
}

// rowLock describes the contended rows of a table.
type rowLock struct {
	table        string
	rows, perTxn float64
	outer        bool // see estimate.Lock
}

var workloads = map[string]workload{"tpcb": tpcb(), "bank": bank(), "tpcc": tpcc(), "ingest": ingest(), "observed": observed()}

// keyed returns a workload whose size is the setting keys.
func keyed(traced, small float64) workload {
	return workload{
		size:     func(c Config) float64 { return c.number("keys") },
		resize:   func(c Config, rows float64) Config { return c.set("keys", rows) },
		shrink:   func(c Config) Config { return c },
		describe: func(c Config) string { return "keys=" + c.text("keys") },
		traced:   traced, small: small, batch: 400, sample: 2000,
		pageRows: func(Config) map[string]float64 { return nil },
	}
}

func tpcb() workload {
	branches := func(c Config) float64 {
		if n := c.number("tpcb.branches"); n > 0 {
			return n
		}
		return max(1, math.Floor(c.number("keys")/100_000))
	}
	w := keyed(200_000, 20_000)
	w.resize = func(c Config, rows float64) Config {
		return c.set("tpcb.branches", min(branches(c), mostBranches)).set("keys", rows)
	}
	w.pageRows = func(c Config) map[string]float64 {
		return map[string]float64{"pgbench_branches": branches(c), "pgbench_tellers": 10 * branches(c)}
	}
	// A teller's lock is only held together with that of its branch.
	w.locks = func(c Config) []rowLock { return []rowLock{{"pgbench_branches", branches(c), 1, false}} }
	return w
}

func bank() workload {
	w := keyed(200_000, 20_000)
	w.locks = func(c Config) []rowLock { return []rowLock{{"accounts", c.number("keys"), 2, false}} }
	return w
}

func ingest() workload {
	w := keyed(200_000, 50_000)
	w.batch, w.sample = 200, 400
	w.size = func(c Config) float64 { return c.number("ingest.preload") }
	w.resize = func(c Config, rows float64) Config { return c.set("ingest.preload", rows) }
	w.describe = func(c Config) string { return "ingest.preload=" + c.text("ingest.preload") }
	w.locks = func(Config) []rowLock { return nil }
	w.insertPoints = func(c Config, r bench.Relation) float64 {
		switch {
		case r.Name == "events_source":
			return 1000 // distinct values, each of which gets its new entries last
		case r.Index && c.text("ingest.order") == "random":
			return anywhere
		}
		return 1
	}
	w.touchedShare = 0.15 // the primary key
	return w
}

// observed returns the workload whose size is the pages of its classes.
func observed() workload {
	classes := []string{"observed.hot", "observed.warm", "observed.cold"}
	w := keyed(2000, 400)
	w.size = func(c Config) (pages float64) {
		for _, class := range classes {
			pages += c.number(class + ".pages")
		}
		return max(pages, 1)
	}
	size := w.size
	w.resize = func(c Config, pages float64) Config {
		const fewestPages = 20 // sessions would wait for each other in a smaller class
		share := pages / size(c)
		for _, class := range classes {
			n := c.number(class + ".pages")
			c = c.set(class+".pages", max(n*share, min(n, fewestPages)))
		}
		return c
	}
	w.describe = func(c Config) string { return fmt.Sprintf("%.0f pages", size(c)) }
	w.pageRows = func(c Config) map[string]float64 { return map[string]float64{"locks": 0, "padding": 0} }
	w.locks = func(c Config) []rowLock {
		if c.fraction("observed.lock-rows") == 0 {
			return nil
		}
		return []rowLock{{"locks", c.fraction("observed.lock-rows"), c.fraction("observed.writes"), false}}
	}
	w.changed = func(c Config) (groups []estimate.PageGroup) {
		imageBytes := c.imageBytes()(touch{image: int(c.number("observed.image-bytes"))})
		for _, class := range classes {
			touches := c.fraction("observed.writes") * c.fraction(class+".changes")
			if pages := c.number(class + ".pages"); pages > 0 && touches > 0 {
				groups = append(groups, estimate.PageGroup{Pages: pages, Touches: touches, ImageBytes: imageBytes})
			}
		}
		return groups
	}
	return w
}

func sysbench(mode string) workload {
	w := keyed(100_000, 12_000)
	lockedRows := map[string]float64{"read-write": 3, "write-only": 3, "update-index": 1, "update-non-index": 1}[mode]
	w.batch = 200
	if lockedRows < 3 && mode != "read-only" { // a single statement
		w.batch, w.sample = 800, 6000
	}
	w.size = func(c Config) float64 { return c.number("keys") * c.number("sysbench.tables") }
	w.resize = func(c Config, rows float64) Config { return c.with("sysbench.tables=").set("keys", rows) }
	w.locks = func(c Config) []rowLock {
		rows := w.size(c)
		if lockedRows == 0 {
			return nil
		} else if c.text("sysbench.dist") == "special" {
			const hotRows, hotAccesses = 0.0075, 0.75
			rows *= hotRows / (hotAccesses * hotAccesses)
		}
		return []rowLock{{"sbtest1", max(rows, 1), lockedRows, false}}
	}
	if mode == "insert" {
		w.touchedShare = 0.1 // the index on k
		w.insertPoints = func(_ Config, r bench.Relation) float64 {
			if strings.HasPrefix(r.Name, "k_") {
				return anywhere
			}
			return 1
		}
	}
	return w
}

func tpcc() workload {
	warehouses := func(c Config) float64 { return c.number("tpcc.warehouses") }
	districts := func(c Config) float64 { return warehouses(c) * c.number("tpcc.districts") }
	return workload{
		size:   warehouses,
		resize: func(c Config, n float64) Config { return c.set("tpcc.warehouses", n) },
		shrink: func(c Config) Config { return c.atMost("tpcc.customers", 100).atMost("tpcc.items", 3000) },
		describe: func(c Config) string {
			return fmt.Sprintf("tpcc.warehouses=%s of %s customers", c.text("tpcc.warehouses"), c.text("tpcc.customers"))
		},
		traced: 1, small: 1, batch: 125, sample: 3000, constant: "item", clientsPerUnit: 2,
		pageRows: func(c Config) map[string]float64 {
			return map[string]float64{"warehouse": warehouses(c), "district": districts(c)}
		},
		locks: func(c Config) []rowLock {
			const newOrder, payment, delivery = 0.45, 0.43, 0.04
			return []rowLock{
				{"warehouse", warehouses(c), payment, true}, {"district", districts(c), newOrder + payment, false}, {"new_order", warehouses(c), delivery, false},
			}
		},
	}
}
