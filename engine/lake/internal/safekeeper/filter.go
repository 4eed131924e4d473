package safekeeper

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

func (s *server) handleReadShard(req *proto.ReadShardWAL, r rpc.Responder) {
	s.read(&req.ReadWAL, r, func(records []byte) { r.Reply(s.filter(req, records)) })
}

// shardFilter builds the reply to one ReadShardWAL request. It knows nothing of earlier
// replies, because the shard may have restarted since, or read from another safekeeper.
type shardFilter struct {
	*proto.ReadShardWAL
	reply   proto.ShardWAL
	running wal.Running // the transactions that this reply has shown to be running
}

// filter returns what a shard needs of the records that begin at req.From (rule L13).
func (s *server) filter(req *proto.ReadShardWAL, records []byte) (*proto.ShardWAL, error) {
	s.m.Charge(host.WorkRecordBytes, (len(records)+63)/64)
	f := shardFilter{ReadShardWAL: req}
	f.reply.From, f.reply.End = req.From, req.From+wal.LSN(len(records))

	rec := &s.record
	for lsn := req.From; lsn < f.reply.End; lsn = rec.End {
		if _, err := proto.DecodeRecord(rec, records[lsn-req.From:], lsn); err != nil {
			return nil, err
		}
		s.m.Charge(host.WorkRecord, 1)

		s.pages = rec.Pages(s.pages[:0])
		if f.needsWhole(rec, s.pages) {
			f.addWhole(rec, records)
		} else {
			f.addStub(rec, s.pages)
		}

		if req.Shard == proto.TransactionShard {
			if err := f.running.Note(rec); err != nil {
				return nil, err
			}
		}
	}

	if len(records) > 0 && len(f.reply.Parts) == 0 {
		s.m.Mark("safekeeper.nothing-for-shard")
	}
	return &f.reply, nil
}

// needsWhole reports whether the shard gets a record as it is. Records without pages
// are rare, and include truncations and checkpoints, so every shard gets them.
func (f *shardFilter) needsWhole(rec *wal.Record, pages []wal.PageRef) bool {
	for _, ref := range pages {
		getsNote := ref.Implied() && ref.ID.Rel.IsVM()
		if !getsNote && f.owns(ref.ID) {
			return true
		}
	}

	if f.Shard == proto.TransactionShard && rec.IsXactEnd() { // a stub cannot name subtransactions
		end, err := rec.Xact()
		return err != nil || end.Subs.Len() > 0 || len(pages) == 0
	}
	return len(pages) == 0
}

func (f *shardFilter) owns(id page.ID) bool {
	return proto.ShardOf(id, f.Shards, f.StripePages) == f.Shard
}

// addWhole adds a record of the batch to the reply. It extends the last run if that ends where the record begins.
func (f *shardFilter) addWhole(rec *wal.Record, batch []byte) {
	parts, start := f.reply.Parts, rec.LSN
	if last := len(parts) - 1; last >= 0 && !parts[last].IsStub() && parts[last].End == start {
		parts, start = parts[:last], parts[last].Start()
	}
	f.reply.Parts = append(parts, proto.WALPart{End: rec.End, Records: batch[start-f.From : rec.End-f.From]})
}

// addStub adds what the shard must know of another shard's record, if there is anything.
func (f *shardFilter) addStub(rec *wal.Record, pages []wal.PageRef) {
	stub := proto.WALPart{End: rec.End}
	_, known := slices.BinarySearch(f.running.XIDs, rec.XID)
	if f.Shard == proto.TransactionShard && (!known || rec.IsXactEnd()) {
		stub.XID, stub.Ends = rec.XID, rec.IsXactEnd()
	}

	// A page's first record initializes it, so no other record can extend a relation.
	for _, ref := range pages {
		if ref.Init {
			stub.Pages = append(stub.Pages, ref.ID)
		}
	}

	for _, cleared := range rec.ClearedBits() {
		if f.owns(cleared.MapPage()) {
			stub.Cleared, stub.HeapOp = append(stub.Cleared, cleared), rec.Info&wal.HeapOpMask
		}
	}

	if stub.XID != 0 || len(stub.Pages) > 0 || len(stub.Cleared) > 0 {
		f.reply.Parts = append(f.reply.Parts, stub)
	}
}
