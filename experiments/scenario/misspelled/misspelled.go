// Package misspelled guesses which design, workload or scenario a user meant. It knows
// typos, and the names of the real systems and benchmarks that tornpage models.
//
// This package is not supported API and may change in any release.
package misspelled

import (
	"maps"
	"slices"
	"strings"

	"tornpage/internal/suggest"
)

// systems maps real systems, in letters only, to the designs that model them.
var systems = map[string]string{
	"postgres": "local", "postgresql": "local", "pg": "local",
	"aurora": "quorum", "amazonaurora": "quorum", "aurorapostgresql": "quorum",
	"pitr": "restore", "backup": "restore",
	"neon": "lake", "lakebase": "lake", "databricks": "lake",
	"rds": "mirrored", "multiaz": "mirrored", "rdsmultiaz": "mirrored", "ebs": "mirrored",
	"rdsrestore": "lazy", "snapshot": "lazy",
	"standby": "streaming", "replication": "streaming", "patroni": "streaming",
	"mysql": "doublewrite", "innodb": "doublewrite", "mariadb": "doublewrite",
	"mysqlcluster": "ndb", "mysqlndb": "ndb", "ndbcluster": "ndb", "rondb": "ndb",
	"pgpool": "cache", "pgpoolii": "cache", "querycache": "cache",
}

// benchmarks maps real benchmarks, in letters only, to the workloads that are closest.
var benchmarks = map[string]string{
	"pgbench": "tpcb", "hammerdb": "tpcc", "tprocc": "tpcc", "oltp": "sysbench", "oltpreadwrite": "sysbench",
	"kv": "register", "keyvalue": "register", "ycsb": "register", "jepsen": "register", "elle": "isolation",
}

// Design returns the design that name probably means, or "".
func Design(name string, designs []string) string { return guess(name, designs, systems) }

func guess(name string, names []string, aliases map[string]string) string {
	name = strings.ToLower(strings.TrimSpace(name))
	letters := strings.Map(func(r rune) rune {
		if r < 'a' || r > 'z' {
			return -1
		}
		return r
	}, name)
	for _, g := range []string{name, aliases[letters], suggest.Closest(name, names), aliases[suggest.Closest(letters, slices.Sorted(maps.Keys(aliases)))]} {
		if slices.Contains(names, g) {
			return g
		}
	}
	return ""
}

// maxName is the length above which text is not a mistyped scenario.
const maxName = 100

// Scenarios returns the DESIGN/WORKLOAD names that name may mean, the likeliest first.
// The caller must check which of them exist. The first design and the first workload
// stand in for a part that name leaves out.
func Scenarios(name string, designs, workloads []string) (guesses []string) {
	if len(name) > maxName {
		return nil
	}
	add := func(design, workload string) {
		d, w := Design(design, designs), guess(workload, workloads, benchmarks)
		if wrapper, inner, ok := strings.Cut(design, "-"); ok && d == "" {
			d = Design(wrapper, designs) + "-" + Design(inner, designs)
		}
		if d != "" && w != "" {
			guesses = append(guesses, d+"/"+w)
		}
	}
	if left, right, ok := strings.Cut(name, "/"); ok && right != "" {
		add(left, right)
		add(right, left)
		return guesses
	}
	for i, r := range name {
		if strings.ContainsRune(`\-_:., `, r) {
			add(name[:i], name[i+1:])
		}
	}
	name = strings.TrimSuffix(name, "/")
	if slices.Contains(workloads, name) {
		add(designs[0], name)
	}
	add(name, workloads[0])
	add(designs[0], name)
	return guesses
}
