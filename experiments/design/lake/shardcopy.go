package lake

import (
	"slices"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/lake"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

const shardComparedMark = "lake.shard-compared"

// compareMovedShards checks the content of each shard that has a new owner, until the final audit.
// The workload alone would read only those pages that drop out of its buffer pool.
func (b *brancher) compareMovedShards(m host.Machine) {
	for ; !b.env.Quiet() || !b.env.ClientsDone(); m.Sleep(b.cfg.Timeout / 4) {
		for shard := range uint32(b.cfg.Shards) {
			generation := b.check.indexes[shard].generation
			if b.comparedGenerations[shard] == 0 { // the first owner has inherited nothing
				b.comparedGenerations[shard] = generation
			}
			if generation == b.comparedGenerations[shard] {
				continue
			}

			for _, t := range slices.Clone(b.timelines) {
				b.compareShard(m, shard, t)
			}
			b.comparedGenerations[shard] = generation
			m.Mark(shardComparedMark)
		}
	}
}

// compareShard reads a shard's pages of a timeline at the commit LSN, including those that must
// be gone, and the sizes of the relations. It takes no lease, which would hold back garbage collection.
func (b *brancher) compareShard(m host.Machine, shard uint32, t *timeline) {
	f := lake.NewFollower(m, b.cfg, t.id)
	defer f.Stop(engine.ErrStopped)
	if err := f.Connect(); err != nil {
		b.check.checkError(t, t.start, err)
		return
	}

	ids := t.pages
	if t.parent == nil {
		ids = b.env.Oracle.Pages()
	}

	var p page.Page
	for i, id := range ids {
		if b.check.shardOf(id) == shard {
			at := b.newestLSN(t)
			b.check.checkRead(t, id, at, &p, f.ReadPage(id, at, &p))
		}

		// The shard of a relation's first block answers for its size.
		isNewRelation := i == 0 || ids[i-1].Rel != id.Rel
		if t.parent == nil && isNewRelation && b.check.shardOf(page.ID{Rel: id.Rel}) == shard {
			b.compareSize(f, id.Rel)
		}
	}
}

// compareSize checks the size of a relation on the main timeline.
func (b *brancher) compareSize(f *lake.Follower, rel page.Rel) {
	main := b.timelines[0]
	at := b.newestLSN(main)
	blocks, err := f.Size(rel, at)
	if err != nil {
		b.check.checkError(main, at, err)
		return
	}

	if v := b.env.Oracle.CheckSize(rel, at, blocks); !v.Green() {
		b.check.failPage(checkRetention, main.id, "after a shard's move, ", v)
	}
}

// newestLSN returns the end of a timeline's committed WAL.
func (b *brancher) newestLSN(t *timeline) wal.LSN { return max(b.check.log(t.id).commitLSN, t.start) }
