package experiments

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"tornpage/experiments/internal/torndemo"
	"tornpage/experiments/scenario"
)

const (
	losesData     = "it gives up durability, so a correct engine fails the checks"
	selectsMode   = "it selects another kind of run"
	namesFile     = "it names the user's file"
	statesStorage = "a drawn value would hide what the user's storage can do to a page; TestProtections hunts each"
	sizesRing     = "it matters only with a double-write buffer, and the design doublewrite draws it"
	likeVacuum    = "ANALYZE sets hint bits with the code of vacuum, which hunts reach"
	setsSpeed     = "it describes a user's hardware; the faults of hunts vary the speed"
	refusesLoad   = "a low limit refuses the workload's schema or rows for good, and a high one changes nothing"
)

// neverDrawn gives the reason for each setting that hunts leave at its default.
var neverDrawn = map[string]string{
	"measure": selectsMode, "soak": selectsMode,
	"horizon":              "generated plans end their faults with a quiet step",
	"seed.offset":          "the windows strategy sets it",
	"only":                 "the shrinker sets it",
	"fork.event":           "the shrinker sets it",
	"fork.seed":            "the shrinker sets it",
	"sched.until":          "the shrinker sets it",
	"sql.define":           "only a user's own script has such variables",
	"sql.quoted-variables": "only a user's own script has such variables",
	"sql.init":             namesFile, "sql.script": namesFile, "sql.check": namesFile,
	"stress":      "off only makes a run gentler",
	"trust-cache": losesData, "sync-retry": losesData, "zero-damaged": losesData,

	"cache_safe_memqcache_table_list":   "it affects only unlogged tables, which no workload has, and views in pgpool mode, whose rows it makes stale",
	"memqcache_auto_cache_invalidation": "off serves stale rows by design",

	"ndb.data-memory": refusesLoad, "ndb.index-memory": refusesLoad, "ndb.max-tables": refusesLoad,
	"ndb.max-ordered-indexes": refusesLoad, "ndb.max-unique-indexes": refusesLoad,

	"demand":               "it asks for guarantees that a correct design does not give",
	"streaming.like":       "it changes the design's guarantees; TestPostgresAnomalies runs it",
	"streaming.wake-delay": "it matters only with streaming.like=postgres",
	"standby.promote":      "most workloads cannot check the losses that it allows; TestGuaranteesOfAllDesigns hunts it",
	"standby.rebuild":      "it matters only after the loss of a disk, which no seed of streaming draws",

	"restart.stop-loop": "it only ends a failed run earlier; the crash trials of studies set it",

	"recovery.prefetch": "it switches redo.prefetch, which hunts draw",
	"wal.log-hints":     "it logs what checksums=on logs",
	"analyze.pages":     likeVacuum, "analyze.spread": likeVacuum,

	"protection": statesStorage, "standby.protection": statesStorage, "disk.atomic": statesStorage,
	"cow.fs": statesStorage, "cow.record": statesStorage,
	"doublewrite.pages": sizesRing, "doublewrite.batches": sizesRing,

	"cost.cpu": setsSpeed, "cost.disk": setsSpeed, "cost.net": setsSpeed, "disk.standby.read": setsSpeed,
	"disk.iops": setsSpeed, "disk.mbps": setsSpeed, "disk.sync": setsSpeed, "disk.sync-tail": setsSpeed,

	"ingest.preload": "it inserts what the clients insert anyway",
	"tpcb.branches":  "it follows keys, which hunts draw",

	"disk.rot": "only designs that tolerate bit rot draw it",
}

// TestEverySettingIsDrawn checks that each design's hunts draw every setting that it accepts.
// Only workloads that can check asynchronous commits accept synchronous-commit=off.
func TestEverySettingIsDrawn(t *testing.T) {
	byDesign := map[string][]Scenario{}
	for _, sc := range Scenarios() {
		if sc.Design().Faults != nil && sc.Name != torndemo.Name {
			byDesign[sc.Design().Name] = append(byDesign[sc.Design().Name], sc)
		}
	}
	unused := maps.Clone(neverDrawn)
	for _, design := range slices.Sorted(maps.Keys(byDesign)) {
		missing := map[string][]Scenario{} // by key: the scenarios that accept it
		for _, sc := range byDesign[design] {
			for _, s := range sc.Settings() {
				delete(unused, s.Key)
				if neverDrawn[s.Key] == "" && s.AppliesIn(scenario.Checked) && (s.Key != "synchronous-commit" || sc.Workload().ChecksAsyncCommits) {
					missing[s.Key] = append(missing[s.Key], sc)
				}
			}
		}
		for _, key := range slices.Sorted(maps.Keys(missing)) {
			for seed := uint64(1); seed <= 1000 && missing[key] != nil; seed++ {
				p := Correlated{}.Plan(missing[key][seed%uint64(len(missing[key]))], seed)
				for _, kv := range slices.Concat(p.Params, p.Config) {
					delete(missing, kv.Key)
				}
			}
		}
		assert.Empty(t, slices.Sorted(maps.Keys(missing)), "%s never draws these; use Field.Sometimes, or give a reason in neverDrawn", design)
	}
	assert.Empty(t, unused, "no design has these settings")
}
