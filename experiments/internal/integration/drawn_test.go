package integration_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"tornpage/experiments"
	"tornpage/experiments/demo/torndemo"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

const (
	losesData      = "it gives up durability, so a correct engine fails the checks"
	selectsMode    = "it selects another kind of run"
	namesFile      = "it names the user's file"
	statesStorage  = "a drawn value would hide what the user's storage can do to a page; TestProtections hunts each"
	sizesRing      = "it matters only with a double-write buffer, and the design doublewrite draws it"
	followsNetwork = "its default in test runs is already as short as the drawn network allows"
	setsSpeed      = "it describes a user's hardware; the faults of hunts vary the speed"
	delaysFlush    = "it only delays a WAL flush, as a slow disk does"
	refusesLoad    = "a low limit refuses the workload's schema or rows for good, and a high one changes nothing"
)

// neverDrawn gives the reason for each setting that hunts leave at its default, and for each value that they leave out.
var neverDrawn = map[string]string{
	"vacuum.percent":        "vacuum.numbers draws both of its defaults",
	"vacuum.insert-percent": "vacuum.numbers draws both of its defaults",
	"vacuum.miss-cost":      "it only scales the budget, which vacuum.limit draws",

	"measure": selectsMode, "soak": selectsMode,
	"kill.torn-writes":     "off is safer than Linux, so only the plans that need atomic pages have it",
	"horizon":              "generated plans end their faults with a quiet step",
	"seed.offset":          "the windows strategy sets it",
	"only":                 "the shrinker sets it",
	"fork.event":           "the shrinker sets it",
	"fork.steps":           "the shrinker sets it",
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

	"demand":          "it asks for guarantees that a correct design does not give",
	"standby.rebuild": "off leaves a standby that has lost a disk or fallen behind wal.held stranded, so a correct engine fails catch-up",

	"standby.status-interval": followsNetwork, "standby.receiver-timeout": followsNetwork, "standby.sender-timeout": followsNetwork,

	"restart.stop-loop": "it only ends a failed run earlier; the crash trials of studies set it",

	"wal.commit-delay": delaysFlush, "wal.commit-siblings": delaysFlush,

	"recovery.prefetch": "it switches redo.prefetch, which hunts draw",

	"protection": statesStorage, "standby.protection": statesStorage, "disk.atomic": statesStorage,
	"cow.fs": statesStorage, "cow.record": statesStorage,
	"doublewrite.pages": sizesRing, "doublewrite.batches": sizesRing,

	"cost.cpu": setsSpeed, "cost.disk": setsSpeed, "cost.net": setsSpeed, "disk.standby.read": setsSpeed,
	"disk.iops": setsSpeed, "disk.mbps": setsSpeed, "disk.sync": setsSpeed, "disk.sync-tail": setsSpeed,

	"disk.profile=hdd": setsSpeed, "disk.profile=io2": setsSpeed, "disk.profile=sata-ssd": setsSpeed, "disk.profile=measured": setsSpeed,

	"sched=order": "arrival order is one of the schedules that the default policy draws",
	"reroute=on":  "it changes only the clients, which would spend the operations of a generated plan on its first outage",

	"ingest.preload": "it inserts what the clients insert anyway",
	"tpcb.branches":  "it follows keys, which hunts draw",

	"sched.long-stall": "only local and streaming draw it; where leases or checks of response times count, a long stall is a fault",

	"disk.rot": "only designs that tolerate bit rot draw it",
}

// valuesOf returns "key=value" for each value of a switch or a list, and the key alone for any other setting.
func valuesOf(sc experiments.Scenario, s scenario.Setting) (all []string) {
	for value := range strings.SplitSeq(s.Range, ", ") {
		if _, err := sc.Set(faults.Plan{}, s.Key, value); err != nil || strings.Contains(value, " ") {
			return []string{s.Key}
		}
		all = append(all, s.Key+"="+value)
	}
	return all
}

// TestEverySettingIsDrawn checks that each design's hunts draw every setting that it accepts, and
// every value of a switch or a list. A plan that leaves a setting out has its default value.
func TestEverySettingIsDrawn(t *testing.T) {
	testtier.FullOnly(t)
	byDesign := map[string][]experiments.Scenario{}
	for _, sc := range experiments.Scenarios() {
		if sc.Design().Faults != nil && sc.Name != torndemo.Name {
			byDesign[sc.Design().Name] = append(byDesign[sc.Design().Name], sc)
		}
	}

	unused := maps.Clone(neverDrawn)
	for _, design := range slices.Sorted(maps.Keys(byDesign)) {
		missing := map[string][]experiments.Scenario{} // by key, or key and value: the scenarios that accept it
		defaults, values := map[string]string{}, map[string][]string{}
		for _, sc := range byDesign[design] {
			for _, s := range sc.Settings() {
				if defaults[s.Key] = s.Default; values[s.Key] == nil {
					values[s.Key] = valuesOf(sc, s)
				}
				for _, name := range values[s.Key] {
					delete(unused, s.Key)
					delete(unused, name)
					if neverDrawn[s.Key] == "" && neverDrawn[name] == "" && s.AppliesIn(scenario.Checked) && selectsCode(sc, name) {
						missing[name] = append(missing[name], sc)
					}
				}
			}
		}

		for _, name := range slices.Sorted(maps.Keys(missing)) {
			key, _, _ := strings.Cut(name, "=")
			for seed := uint64(1); seed <= 1000 && missing[name] != nil; seed++ {
				p := search.Correlated{}.Plan(missing[name][seed%uint64(len(missing[name]))].Harness(), seed)
				drawn := slices.Concat(p.Params, p.Config)
				for _, kv := range drawn {
					delete(missing, kv.Key)
					delete(missing, kv.Key+"="+kv.Value)
				}
				if _, isSet := faults.Lookup(drawn, key); !isSet {
					delete(missing, key+"="+defaults[key])
				}
			}
		}
		assert.Empty(t, slices.Sorted(maps.Keys(missing)), "%s never draws these; use Field.Sometimes, or give a reason in neverDrawn", design)
	}
	assert.Empty(t, unused, "no design has these settings")
}

// selectsCode reports whether a value of synchronous-commit can make a scenario run other code than the default does.
func selectsCode(sc experiments.Scenario, name string) bool {
	level, isLevel := strings.CutPrefix(name, "synchronous-commit=")
	if level == string(scenario.CommitAsync) {
		return sc.Workload().ChecksAsyncCommits // other workloads refuse it
	}
	hasStandby := slices.ContainsFunc(sc.Settings(), func(s scenario.Setting) bool { return s.Key == "standby.sync" })
	return !isLevel || hasStandby
}
