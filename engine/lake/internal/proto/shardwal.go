package proto

import (
	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// TransactionShard is the only shard that tracks transactions, and so the one that serves basebackups.
const TransactionShard = 0

// ShardOf returns the shard that stores a page.
func ShardOf(id page.ID, shards, stripePages uint32) uint32 {
	return uint32(host.Mix(uint64(id.Rel)<<32|uint64(id.Block/stripePages)) % uint64(shards))
}

// ReadShardWAL is like ReadWAL, but asks only for what one shard needs (rule L13).
type ReadShardWAL struct {
	ReadWAL
	Shard, Shards, StripePages uint32
}

// Method implements rpc.Request.
func (*ReadShardWAL) Method() rpc.Method { return methodReadShardWAL }

// Fields implements codec.Value.
func (m *ReadShardWAL) Fields(c *codec.Codec) {
	m.ReadWAL.Fields(c)
	c.U32(&m.Shard)
	c.U32(&m.Shards)
	c.U32(&m.StripePages)
	if m.Shard >= m.Shards || m.StripePages == 0 {
		c.Fail("there is no shard %d among %d with stripes of %d pages", m.Shard, m.Shards, m.StripePages)
	}
}

// ShardWAL answers ReadShardWAL. It stands for all WAL from From to End, even if it has no parts.
type ShardWAL struct {
	From  wal.LSN // as requested; it is not sent, so set it before decoding
	End   wal.LSN
	Parts []WALPart `text:"-"` // in LSN order
}

// WALPart is either a run of consecutive whole records, or the stub of one record of other shards.
type WALPart struct {
	End     wal.LSN
	Records []byte // empty in a stub

	XID   uint32    // a transaction that may begin with the stub's record, or 0
	Ends  bool      // the record is the commit or abort of XID
	Pages []page.ID // that the stub's record initializes, and that may therefore extend their relations

	// Cleared is the note for the shard of a visibility map page, like Neon's ClearVmBits.
	Cleared []wal.ClearedBits
	HeapOp  uint8 // of the record that clears them, for image policies
}

// IsStub reports whether the part has no records.
func (p *WALPart) IsStub() bool { return len(p.Records) == 0 }

// Start returns the LSN at which a run of records begins.
func (p *WALPart) Start() wal.LSN { return p.End - wal.LSN(len(p.Records)) }

// StubPages appends to dst the pages that a stub names, each once.
func (p *WALPart) StubPages(dst []wal.PageRef) []wal.PageRef {
	for _, id := range p.Pages {
		dst = append(dst, wal.PageRef{ID: id, Init: true})
	}
	for i, cleared := range p.Cleared {
		if i == 0 || cleared.MapPage() != p.Cleared[i-1].MapPage() {
			dst = append(dst, wal.PageRef{ID: cleared.MapPage()})
		}
	}
	return dst
}

// Fields implements codec.Value. Most parts are one small record or a stub, so numbers
// of a fixed width would add noticeably to the traffic.
func (m *ShardWAL) Fields(c *codec.Codec) {
	m.codeLSN(c, &m.End)
	for i := range codec.ShortSlice(c, &m.Parts) {
		p := &m.Parts[i]
		m.codeLSN(c, &p.End)
		codec.ShortSlice(c, &p.Records)
		c.Array(p.Records)
		if p.IsStub() {
			p.stubFields(c)
		}
	}
}

// codeLSN codes the end of a record by its distance from m.From.
func (m *ShardWAL) codeLSN(c *codec.Codec, lsn *wal.LSN) {
	const alignment = 8
	words := uint32((*lsn - m.From) / alignment)
	c.Varint(&words)
	*lsn = m.From + wal.LSN(words)*alignment
}

func (p *WALPart) stubFields(c *codec.Codec) {
	c.Varint(&p.XID)
	c.Bool(&p.Ends)
	for i := range codec.ShortSlice(c, &p.Pages) {
		c.Page(&p.Pages[i])
	}

	for i := range codec.ShortSlice(c, &p.Cleared) {
		cleared := &p.Cleared[i]
		c.Varint((*uint32)(&cleared.Heap.Rel))
		c.Varint(&cleared.Heap.Block)
		codec.Enum(c, &cleared.Bits, page.VMAllVisible|page.VMAllFrozen+1, "bits of the visibility map")
	}
	if len(p.Cleared) > 0 {
		codec.Enum(c, &p.HeapOp, wal.HeapOpMask+1, "heap operation")
	}
}
