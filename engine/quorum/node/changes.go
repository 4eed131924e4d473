package node

import (
	"tornpage/engine/page"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// changeIndex finds the last change of a page in a segment's chain. Without it, each read of an
// unchanged page would search the whole chain. Reads fill it, so a node that serves none pays nothing.
type changeIndex struct {
	last    map[page.ID]wal.LSN // the end of the entry; a relation's truncations are under the block wire.Cut
	indexed int                 // how many entries at the chain's start it has seen
}

// lastChange returns an LSN above which no entry of the chain changes a page or truncates its relation.
func (x *changeIndex) lastChange(chain []held, id page.ID) wal.LSN {
	// Entries that have left the chain do no harm here, but they must not add up.
	const pagesPerEntry, slack = 8, 1024
	if x.last == nil || len(x.last) > pagesPerEntry*len(chain)+slack {
		*x = changeIndex{last: map[page.ID]wal.LSN{}}
	}

	for _, h := range chain[x.indexed:] {
		for i := range h.Refs() {
			x.last[h.Ref(i).Page] = h.End()
		}
	}
	x.indexed = len(chain)

	return max(x.last[id], x.last[page.ID{Rel: id.Rel, Block: wire.Cut}])
}
