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

	changedAt := n.c.volume.group(group).changesByPage(at)
	for _, id := range slices.SortedFunc(maps.Keys(changedAt), page.ID.Compare) {
		slot, exists := n.directory[blocks.Key{Group: group, Page: id}]
		switch want := changedAt[id]; {
		case want > at: // the segment may have applied that change since
		case want == 0 && exists:
			n.fail("finished a copy of group %d as of %v, but kept %v, which is truncated", group, at, id)
		case want != 0 && (!exists || !id.Rel.HasParts() && n.slotLSNs[slot] < want):
			n.fail("finished a copy of group %d as of %v, but lacks the change to %v at %v", group, at, id, want)
		}
	}
}

// changesByPage returns the end of each page's last durable change, or 0 if that truncated it at or before an LSN.
func (g *groupLog) changesByPage(at wal.LSN) map[page.ID]wal.LSN {
	changedAt := map[page.ID]wal.LSN{}
	for _, e := range g.durable {
		for _, ref := range e.refs {
			if ref.Group != e.group {
				continue
			}
			if ref.Page.Block != wire.Cut {
				changedAt[ref.Page] = e.end
				continue
			}

			truncatedAt := e.end
			if e.end <= at {
				truncatedAt = 0
			}
			for id := range changedAt {
				if id.Rel == ref.Page.Rel && id.Block >= uint32(ref.Before) {
					changedAt[id] = truncatedAt
				}
			}
		}
	}
	return changedAt
}
