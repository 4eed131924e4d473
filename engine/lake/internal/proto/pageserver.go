package proto

import (
	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// Requests that a pageserver serves.
const (
	methodGetPage rpc.Method = iota + 32
	methodGetSize
	methodBasebackup
	methodAwaitProgress
)

// ReadPoint selects a version. The client guarantees that the value did not change
// between NotModifiedSince and LSN, so the shard need only ingest up to the former.
type ReadPoint struct {
	Timeline         TimelineID
	Shard            uint32
	LSN              wal.LSN
	NotModifiedSince wal.LSN
}

// Fields implements codec.Value.
func (m *ReadPoint) Fields(c *codec.Codec) {
	CodeTimeline(c, &m.Timeline)
	c.U32(&m.Shard)
	c.LSN(&m.LSN)
	c.LSN(&m.NotModifiedSince)
}

// GetPage is GetPage@LSN.
type GetPage struct {
	At   ReadPoint
	Page page.ID
}

// Method implements rpc.Request.
func (*GetPage) Method() rpc.Method { return methodGetPage }

// Fields implements codec.Value.
func (m *GetPage) Fields(c *codec.Codec) {
	m.At.Fields(c)
	c.Page(&m.Page)
}

// PageReply answers GetPage. Set Page before decoding.
type PageReply struct {
	Exists bool
	Page   *page.Page `text:"-"`
}

// Fields implements codec.Value.
func (m *PageReply) Fields(c *codec.Codec) {
	c.Bool(&m.Exists)
	if m.Exists {
		c.Array(m.Page[:])
	}
}

// GetSize asks for the length of a relation.
type GetSize struct {
	At  ReadPoint
	Rel page.Rel
}

// Method implements rpc.Request.
func (*GetSize) Method() rpc.Method { return methodGetSize }

// Fields implements codec.Value.
func (m *GetSize) Fields(c *codec.Codec) {
	m.At.Fields(c)
	c.U32((*uint32)(&m.Rel))
}

// SizeReply answers GetSize.
type SizeReply struct {
	Blocks uint32
}

// Fields implements codec.Value.
func (m *SizeReply) Fields(c *codec.Codec) { c.U32(&m.Blocks) }

// Basebackup asks for the state that a compute starts from.
type Basebackup struct {
	At ReadPoint
}

// Method implements rpc.Request.
func (*Basebackup) Method() rpc.Method { return methodBasebackup }

// Fields implements codec.Value.
func (m *Basebackup) Fields(c *codec.Codec) { m.At.Fields(c) }

// BasebackupReply answers Basebackup. It lists running transactions only if LSN is
// the last one ingested.
type BasebackupReply struct {
	LSN     wal.LSN
	Running wal.Running
}

// Fields implements codec.Value.
func (m *BasebackupReply) Fields(c *codec.Codec) {
	c.LSN(&m.LSN)
	CodeRunning(c, &m.Running)
}

// AwaitProgress waits a while for a shard to reach either LSN. The reply is a Progress.
type AwaitProgress struct {
	Timeline    TimelineID
	Shard       uint32
	IngestedLSN wal.LSN
	UploadedLSN wal.LSN
	Materialize bool // write an image layer once UploadedLSN has been ingested
}

// Method implements rpc.Request.
func (*AwaitProgress) Method() rpc.Method { return methodAwaitProgress }

// Fields implements codec.Value.
func (m *AwaitProgress) Fields(c *codec.Codec) {
	CodeTimeline(c, &m.Timeline)
	c.U32(&m.Shard)
	c.LSN(&m.IngestedLSN)
	c.LSN(&m.UploadedLSN)
	c.Bool(&m.Materialize)
}

// Progress says how far one attachment of a shard has processed a timeline.
type Progress struct {
	Timeline    TimelineID
	Shard       uint32
	Generation  uint64
	IngestedLSN wal.LSN
	UploadedLSN wal.LSN
}

// Fields implements codec.Value.
func (m *Progress) Fields(c *codec.Codec) {
	CodeTimeline(c, &m.Timeline)
	c.U32(&m.Shard)
	c.U64(&m.Generation)
	c.LSN(&m.IngestedLSN)
	c.LSN(&m.UploadedLSN)
}

// CodeRunning codes a set of running transactions.
func CodeRunning(c *codec.Codec, r *wal.Running) {
	c.U32(&r.Next)
	for i := range codec.Slice(c, &r.XIDs, 4) {
		c.U32(&r.XIDs[i])
	}
}
