package lake

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/lake"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// routedRecord says what the shards must learn of one committed record.
type routedRecord struct {
	end         wal.LSN
	receivers   uint64 // one bit for each shard that needs the whole record
	xid         uint32
	endsXID     bool
	initialized []page.ID
	cleared     []wal.ClearedBits // the shard of each map page needs a note, unless it gets the record
}

// shardOf places a page by the configuration, and independently of the engine.
func (c *checker) shardOf(id page.ID) uint32 {
	stripe := uint64(id.Rel)<<32 | uint64(id.Block)/uint64(c.cfg.StripePages)
	return uint32(host.Mix(stripe) % uint64(c.cfg.Shards))
}

// routeRecord notes where a committed record belongs.
func (c *checker) routeRecord(id lake.TimelineID, lsn wal.LSN, record []byte) {
	rec := &c.record
	if _, err := rec.Decode(record, lsn, 0); err != nil {
		c.fail(checkLogs, id, "the committed record at %v cannot be decoded: %v", lsn, err)
		return
	}

	routed := routedRecord{end: rec.End, xid: rec.XID, endsXID: rec.IsXactEnd(), cleared: rec.ClearedBits()}
	for _, ref := range rec.Pages(nil) {
		if !ref.Implied() || !ref.ID.Rel.IsVM() {
			routed.receivers |= 1 << c.shardOf(ref.ID)
		}
		if ref.Init {
			routed.initialized = append(routed.initialized, ref.ID)
		}
	}

	if routed.receivers == 0 {
		routed.receivers = ^uint64(0)
	} else if rec.IsXactEnd() {
		if end, err := rec.Xact(); err != nil || end.Subs.Len() > 0 {
			routed.receivers |= 1
		}
	}
	c.log(id).routed[lsn] = routed
}

// shardWALRead verifies that a reply has each committed record that the shard needs, and no
// other. Of the others, it must name the initialized pages, the bits that they clear on the shard's
// visibility map pages, and to shard 0 the transactions (rule L13).
func (c *checker) shardWALRead(node string, req *lake.ReadShardWALRequest, reply *lake.ShardWAL) {
	c.requireCommitted(node, req.Timeline, reply.End)
	for _, part := range reply.Parts {
		c.matchRecords(node, req.Timeline, part.Start(), part.Records)
	}

	fail := func(lsn wal.LSN, mistake string) {
		c.fail(checkLogs, req.Timeline, "%s sent shard %d the WAL from %v to %v, but at %v %s", node, req.Shard, req.From, reply.End, lsn, mistake)
	}
	isForOtherShard := func(bits wal.ClearedBits) bool { return c.shardOf(bits.MapPage()) != req.Shard }
	parts, shown := reply.Parts, map[uint32]bool{0: true} // shown holds the transactions that the reply has named
	for lsn := req.From; lsn < reply.End; {
		want, exists := c.log(req.Timeline).routed[lsn]
		if !exists || want.end > reply.End {
			fail(lsn, "no committed record fits")
			return
		}

		var got lake.WALPart // stays empty if the reply leaves the record out
		if len(parts) > 0 && (parts[0].End == want.end || parts[0].Start() <= lsn) {
			got = parts[0]
		}
		if got.End == want.end {
			parts = parts[1:]
		}

		switch needed := want.receivers>>req.Shard&1 == 1; {
		case needed && got.IsStub():
			fail(lsn, "it left out a record that the shard needs")
		case !needed && !got.IsStub():
			fail(lsn, "it included a record of other shards")
		case needed:
		case !slices.Equal(got.Pages, want.initialized):
			fail(lsn, "it did not name the pages that a record initializes")
		case !slices.Equal(got.Cleared, slices.DeleteFunc(slices.Clone(want.cleared), isForOtherShard)):
			fail(lsn, "it did not name the bits of the visibility map that a record clears")
		case got.Ends != (want.endsXID && req.Shard == 0) || got.Ends && got.XID != want.xid:
			fail(lsn, "it did not say whether a record ends its transaction")
		case got.XID != want.xid && (got.XID != 0 || req.Shard == 0 && !shown[want.xid]):
			fail(lsn, "it did not name a record's transaction")
		}
		shown[want.xid], lsn = true, want.end
	}

	if len(parts) > 0 {
		fail(parts[0].End, "it has a part that belongs to no record")
	}
}
