package validate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/study/compare"
)

// Part is a study and what it is good for.
type Part struct {
	Study    compare.Study
	Compared string // what is put side by side
	Carries  string // what the testbed can be asked if the goals are met
}

// Parts are all parts, in the order in which they build on each other.
func Parts() []Part { return partsOf(studies()) }

// Paired are parts that say nothing about the real server: they hold storages of
// the engine against each other.
func Paired() []Part { return partsOf(paired()) }

func partsOf(studies []compare.Study) []Part {
	var parts []Part
	for _, s := range studies {
		t := texts[s.Name]
		parts = append(parts, Part{s, cmp.Or(s.Compares, t.compared), cmp.Or(s.UsefulFor, t.carries)})
	}
	return parts
}

// texts say of each study what it compares and what it is good for.
var texts = map[string]struct{ compared, carries string }{
	"wal-volume": {
		"WAL bytes, records, full-page images and pages touched by pgbench, by checkpoint distance, scale, fill factor and skew",
		"how full-page writes, checkpoints, fill factor and skew affect WAL volume",
	},
	"wal-records": {
		"type, length and full-page image of each WAL record of single statements",
		"exactly what a statement writes to WAL",
	},
	"torn-page": {
		"outcome of one torn page: repaired, startup failure, read error or silent corruption",
		"when torn pages are repaired, detected or missed, with and without full-page writes and checksums",
	},
	"recovery": {
		"records and bytes replayed after a crash, and redo time with a cold and a warm cache",
		"how recovery time depends on WAL length, full-page images and cache state",
	},
	"group-commit": {
		"commits per flush, throughput and latency by number of clients",
		"how commits share flushes as clients are added, and relative latencies",
	},
	"quorum": {
		"network traffic, commit latency under faults, recovery time and replica cost of quorum storage and mirrored volumes",
		"the costs and benefits of quorum storage and mirrored volumes on equal networks and disks",
	},
	"host-disk": {
		"commit latency on this machine's disk and on a simulated disk fitted to it",
		"how closely a simulated disk matches a real one at each percentile",
	},
}

// Find gives the parts with the names, in the order of parts; no name: all.
func Find(parts []Part, names ...string) ([]Part, error) {
	if len(names) == 0 {
		return parts, nil
	}
	var all []string
	for _, p := range parts {
		all = append(all, p.Study.Name)
	}
	for _, n := range names {
		if !slices.Contains(all, n) {
			return nil, fmt.Errorf("unknown experiment %q; available: %s", n, strings.Join(all, ", "))
		}
	}
	return slices.DeleteFunc(slices.Clone(parts), func(p Part) bool { return !slices.Contains(names, p.Study.Name) }), nil
}
