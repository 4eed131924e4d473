package safekeeper

import (
	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/wal"
)

// Record is a record of the journal, for tools that inspect a disk.
type Record struct {
	Timeline       proto.TimelineID
	State          *proto.CopyState // nil unless the record has a copy's state
	End            wal.LSN          // 0 unless the record appends WAL
	Deleted, Reset bool             // the timeline's copy, or every copy, is discarded
}

// DecodeRecord decodes a chunk of the journal. It returns the zero Record for other bytes.
func DecodeRecord(b []byte) Record {
	var r journalRecord
	if codec.Decode(b, &r) != nil {
		return Record{}
	}
	return Record{r.timeline, r.state, r.chunk.lsn + wal.LSN(len(r.chunk.records)), r.kind == recordDelete, r.kind == recordReset}
}
