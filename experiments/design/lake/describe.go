package lake

import (
	"slices"

	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// checkDescriptions describes the design's own checks.
var checkDescriptions = []scenario.Check{
	{Name: checkMap, Rule: "the controller publishes only stored maps, and changes safekeepers through a joint membership", Violation: "The controller changed the cluster map in an unsafe way."},
	{Name: "elections", Rule: "each term has one leader, whose log has all earlier commits", Violation: "An election was unsafe."},
	{Name: "log-matching", Rule: "computes and safekeepers agree on the committed WAL", Violation: "Two nodes disagree about the committed WAL."},
	{Name: "wal-copies", Rule: "all voting safekeepers catch up once faults end", Violation: "A safekeeper did not catch up."},
	{Name: "branches", Rule: "a branch shows its own writes and its parent's up to the branch point", Violation: "A request on a branch failed or returned a wrong page."},
	{Name: "retention", Rule: "retained history stays readable", Violation: "History that should be retained was lost or misread."},
	{Name: "chains", Rule: "image pushdown bounds the deltas replayed per read", Violation: "A delta chain exceeded its bound."},
}

var notes = []scenario.Note{{Metric: "hot_chain_length_p50", Text: "A chain is the deltas replayed for one read. Page read and miss chain describe buffer pool misses, which mostly hit rarely changed pages. " +
	"Hot figures come from extra reads of the pages being changed (lake.probe), which a resumed compute or a new replica must fetch."}}

// budget is what the safekeepers and a pageserver tolerate. Besides crashes and outages, that is one
// zone that comes back, since there is one pageserver, and one disk that decays or is lost. Two or more
// safekeepers keep the log; a pageserver's layers are in the object store.
//
// Lost and misdirected writes are left out for the reason given at faults.QuorumBudget.
func budget() *faults.Budget {
	transient := slices.DeleteFunc(faults.LocalBudget().Claims[0].Kinds, func(k faults.Kind) bool { return k == faults.KindZoneDown })
	store := scenario.MachineOf(storeName) + "/" + storeDisk
	return &faults.Budget{Storage: "lake", Reliable: []string{store}, Claims: []faults.Claim{
		{Kinds: transient},
		{Kinds: []faults.Kind{faults.KindZoneDown}, AtOnce: 1},
		{Kinds: []faults.Kind{faults.KindRot, faults.KindMisdirectRead, faults.KindLose}, AtOnce: 1},
	}}
}
