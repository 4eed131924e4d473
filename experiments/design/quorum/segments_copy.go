package quorum

import (
	"maps"
	"slices"

	"tornpage/engine/page"
	"tornpage/engine/quorum/blocks"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/watch"
)

// checkCopy verifies that a segment which has copied a peer's pages has synced exactly those of the WAL up to an LSN.
func (n *nodeChecker) checkCopy(group uint32, at wal.LSN) {
	if n.pagesReplaced || watch.Rotted(n.c.env, n.name, pagesDisk) {
		return
	}
	n.finishRename()

	states := n.c.volume.group(group).pagesAt(at)
	for _, id := range slices.SortedFunc(maps.Keys(states), page.ID.Compare) {
		want := states[id]
		slot, exists := n.directory[blocks.Key{Group: group, Page: id}]
		isOlder := exists && !id.Rel.HasParts() && n.slotLSNs[slot] < want.lsn

		// The peer's pages may be ahead of that LSN, but never behind it.
		switch {
		case want.isTruncated && (isOlder || exists && !want.changesLater):
			n.fail("finished a copy of group %d as of %v, but kept %v, which is truncated", group, at, id)
		case !want.isTruncated && want.lsn != 0 && (isOlder || !exists && !want.isTruncatedLater):
			n.fail("finished a copy of group %d as of %v, but lacks the change to %v at %v", group, at, id, want.lsn)
		}
	}
}

// pageState is what the durable WAL has done to a page up to an LSN, and after it.
type pageState struct {
	lsn         wal.LSN // the end of the last record up to there; 0: none
	isTruncated bool    // by that record

	changesLater, isTruncatedLater bool
}

// pagesAt returns the state of each of the group's pages as of an LSN.
func (g *groupLog) pagesAt(at wal.LSN) map[page.ID]pageState {
	states := map[page.ID]pageState{}
	record := func(id page.ID, end wal.LSN, truncates bool) {
		s := states[id]
		switch {
		case end <= at:
			s.lsn, s.isTruncated = end, truncates
		case truncates:
			s.isTruncatedLater = true
		default:
			s.changesLater = true
		}
		states[id] = s
	}

	for _, e := range g.durable {
		for _, ref := range e.refs {
			if ref.Group != e.group {
				continue
			}
			if ref.Page.Block != wire.Cut {
				record(ref.Page, e.end, false)
				continue
			}
			for id := range states {
				if id.Rel == ref.Page.Rel && id.Block >= uint32(ref.Before) {
					record(id, e.end, true)
				}
			}
		}
	}
	return states
}
