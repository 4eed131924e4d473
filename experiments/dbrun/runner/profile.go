package runner

import (
	"slices"
	"strings"
	"time"

	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// profileOf returns the scenario's own profile with that of the compute layer.
func profileOf(s Scenario) faults.Profile {
	p := faults.Profile{Marks: s.Must()}.With(computeProfile())
	if s.relational {
		p = p.With(tablesProfile())
		p.Latency += 5 * s.Space.Profile.Latency // a transaction goes to storage many times
	} else {
		p = p.With(keyValueProfile())
	}
	// A workload that does not vary the table's size may depend on it.
	fixedSize := !slices.ContainsFunc(s.Space.Params, func(d faults.Dim) bool { return d.Key == "keys" })
	if fixedSize {
		p.Params = nil
	}
	p = p.With(s.Space.Profile)
	own := s.Settings()
	unused := func(d faults.Dim) bool { return setting.Index(own, d.Key) < 0 || fixedSize && d.Key == "keys" }
	p.Params, p.Config = slices.DeleteFunc(p.Params, unused), slices.DeleteFunc(p.Config, unused)
	p.Variants = slices.DeleteFunc(p.Variants, func(v faults.Variant) bool {
		return slices.ContainsFunc(slices.Concat(v.Params, v.Config), func(kv faults.KV) bool {
			return setting.Index(own, kv.Key) < 0 || fixedSize && kv.Key == "keys"
		})
	})
	p.LargeSizes = slices.DeleteFunc(p.LargeSizes, func(kv faults.KV) bool { return !s.relational || setting.Index(own, kv.Key) < 0 })
	p.RareMarks = append(p.RareMarks, s.otherMarks()...)

	if s.relational && !s.ownEngine() && setting.Index(own, setting.DrainKey) >= 0 {
		p.Drills = append(p.Drills, truncationDrill())
	}
	p.Drills = slices.DeleteFunc(p.Drills, func(d faults.Drill) bool { return d.Trigger == faults.ByShutdown && s.ownEngine() })
	for i, d := range p.Drills {
		p.Drills[i].Settings = slices.DeleteFunc(slices.Clone(d.Settings), func(dim faults.Dim) bool {
			losesCommits := dim.Key == "synchronous-commit" && slices.Contains(dim.Values, string(scenario.CommitAsync))
			return unused(dim) || losesCommits && !s.checksLostCommits()
		})
		if s.workload.NoRequiredMarks || slices.Contains(s.workload.UnreachedMarks, d.End) {
			p.Drills[i].End = ""
		}
	}
	return p
}

// otherMarks returns the marks that the scenario does not list, of the
// components that it runs. A mark is named COMPONENT.EVENT.
func (s Scenario) otherMarks() []string {
	listed := slices.Concat(s.must, s.Space.Marks)
	runs := map[string]bool{"txn": true, "commit": true, "buffer": true}
	for _, component := range []string{"btree", "compute", "heap", "table", "vacuum"} {
		runs[component] = s.relational
	}
	if s.ownEngine() {
		clear(runs)
	}
	for _, mark := range listed {
		component, _, _ := strings.Cut(mark, ".")
		runs[component] = true
	}
	return slices.DeleteFunc(slices.Clone(s.catalog.Marks), func(mark string) bool {
		component, _, _ := strings.Cut(mark, ".")
		return !runs[component] || slices.Contains(listed, mark)
	})
}

// computeProfile varies what the compute layer has on every design.
func computeProfile() faults.Profile {
	return faults.Profile{
		Params: []faults.Dim{faults.Vary("writes", "20", "80", "90", "100")},
		Config: []faults.Dim{
			faults.Vary("pool.pages", "16", "24", "64"),
			faults.Vary("pool.preempt", "on"),
			faults.Vary("value.bytes", "900"),
			faults.Vary("value.fixed", "on"),
			faults.Vary("xid.batch", "1", "1000", "3000", "20000"),
			faults.Vary("status.cache", "1", "1024"),
			faults.Vary("writer.pages", "1", "64"),
		},
	}
}

func keyValueProfile() faults.Profile {
	return faults.Profile{
		Latency: 1500 * time.Microsecond,
		Params:  []faults.Dim{faults.Vary("keys", "3", "6", "12", "24"), faults.Vary("group", "1", "2"), faults.Vary("mix", "groups")},
		Variants: []faults.Variant{ // few, large transactions
			{Params: []faults.KV{{Key: "group", Value: "12"}, {Key: "ops", Value: "120"}, {Key: "timeout", Value: "1s"}}},
		},
	}
}

func tablesProfile() faults.Profile {
	return faults.Profile{
		Latency:    10 * time.Millisecond,
		LargeSizes: []faults.KV{{Key: "pool.pages", Value: "256"}, {Key: "heap.lines", Value: "0"}, {Key: "tree.items", Value: "0"}},
		Params:     []faults.Dim{faults.Vary("keys", "2", "4", "8", "12", "24"), faults.Vary("deletes", "0", "3", "5")},
		Config: []faults.Dim{
			faults.Vary("pool.pages", "16", "32", "256"),
			faults.Vary("heap.lines", "2", "64"),
			faults.Vary("tree.items", "3", "3", "32"),
			faults.Vary("vacuum.inserts", "1", "1000"),
			faults.Vary("vacuum.limit", "5", "200"),
		},
		Variants: []faults.Variant{
			hotKeys("16", "0", "4", "100ms"), hotKeys("8", "4", "3", "5ms"),
			{Config: []faults.KV{{Key: "vacuum.nap", Value: "2ms"}, {Key: "vacuum.threshold", Value: "1"}, {Key: "vacuum.inserts", Value: "1"}}},
			{ // Each VACUUM may then wait 5 s for its truncation lock, so clients must time out.
				Params: []faults.KV{{Key: "timeout", Value: "1500ms"}},
				Config: []faults.KV{{Key: "vacuum.nap", Value: "1s"}, {Key: "vacuum.numbers", Value: "postgres"}},
			},
		},
	}
}

// truncationDrill has the clients empty a small table again and again, so that vacuum truncates it.
func truncationDrill() faults.Drill {
	return faults.Drill{
		Name: "truncation", Marks: []string{"vacuum.index-done", "vacuum.cut-logged", "vacuum.cut"}, End: "vacuum.cut",
		Settings: []faults.Dim{
			faults.Vary(setting.DrainKey, "24", "48"), faults.Vary("keys", "8", "16"), faults.Vary("heap.lines", "2", "4"),
			faults.Vary("clients", "2", "4", "8"), faults.Vary("vacuum.delay", "0s", "5ms"), faults.Vary("vacuum.limit", "5"),
		},
	}
}
