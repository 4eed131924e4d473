package local

import (
	"tornpage/experiments/scenario"
)

// requiredMarks returns marks that at least a fifth of all seeds reach, so that
// 50 seeds miss one by chance less than once in 10,000 hunts.
func requiredMarks(uses scenario.Features) []string {
	marks := []string{
		"buffer.evicted", "buffer.evicted-dirty", "checkpoint.begun", "checkpoint.done", "checkpoint.logged",
		"checkpoint.pages-written", "control.initialised", "control.written", "recovery.begun", "recovery.done",
		"recovery.redone", "wal.buffer-full", "wal.flushed", "wal.image-compressed", "wal.segment-created",
		"wal.segment-recycled", "wal.segment-removed",
	}
	if !uses.Has(scenario.Tables) {
		return append(marks, "heap.pruned")
	}
	return append(marks,
		"append.floor-moved", "buffer.cleaned", "buffer.prefetched", "local.cut", "local.file-cut", "wal.floor-moved",
		"btree.built", "btree.deduplicated", "btree.list-entered", "btree.list-shortened", "btree.mark-logged", "btree.marked",
		"btree.marked-removed", "btree.page-deleted", "btree.page-half-dead", "btree.page-reused", "btree.planted",
		"btree.root-split", "btree.split", "compute.index-created", "compute.table-created", "heap.chain-followed",
		"heap.cross-page-update", "heap.extended", "heap.fate-asked", "heap.hint-logged", "heap.hot-update", "heap.line-dead",
		"heap.page-reused", "heap.pruned-on-read", "heap.redirected", "heap.vm-cleared", "table.row-changed-meanwhile",
		"txn.lock-waited", "vacuum.another-round", "vacuum.automatic", "vacuum.cut", "vacuum.cut-logged", "vacuum.fate-asked",
		"vacuum.hint-logged", "vacuum.index-done", "vacuum.pruned", "vacuum.reclaimed", "vacuum.skipped", "vacuum.visible",
	)
}

// crashMarks returns the points between the steps of multi-step operations.
func crashMarks(uses scenario.Features) []string {
	marks := []string{
		"checkpoint.begun", "checkpoint.pages-written", "checkpoint.logged", "checkpoint.done", "control.written",
		"recovery.begun", "recovery.redone", "recovery.done", "wal.flushed", "wal.segment-created",
		"wal.segment-recycled", "wal.segment-removed", "buffer.evicted-dirty",
	}
	if !uses.Has(scenario.Tables) {
		return append(marks, "heap.pruned", "commit.grouped")
	}
	return append(marks, "commit.grouped",
		"btree.deduplicated", "btree.list-entered", "btree.list-shortened", "btree.split", "btree.root-split",
		"btree.page-half-dead", "btree.page-deleted", "btree.page-reused", "compute.index-created", "compute.table-created",
		"heap.extended", "heap.cross-page-update", "heap.pruned-on-read", "local.cut", "local.file-cut",
		"txn.rolled-back-to-savepoint", "vacuum.cut-logged", "vacuum.index-done", "vacuum.pruned", "vacuum.reclaimed",
		"vacuum.visible",
	)
}
