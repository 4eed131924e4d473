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

// ShardWAL answers ReadShardWAL. It stands for all WAL from the requested LSN to End, even if it has no parts.
type ShardWAL struct {
	End   wal.LSN
	Parts []WALPart // in LSN order
}

// WALPart is either a run of consecutive whole records, or the stub of one record of other shards.
type WALPart struct {
	End     wal.LSN
	Records []byte // empty in a stub

	XID   uint32    // a transaction that may begin with the stub's record, or 0
	Pages []page.ID // that the stub's record initializes, and that may therefore extend their relations
}

// IsStub reports whether the part has no records.
func (p *WALPart) IsStub() bool { return len(p.Records) == 0 }

// Start returns the LSN at which a run of records begins.
func (p *WALPart) Start() wal.LSN { return p.End - wal.LSN(len(p.Records)) }

// Fields implements codec.Value.
func (m *ShardWAL) Fields(c *codec.Codec) {
	c.LSN(&m.End)
	for i := range codec.Slice(c, &m.Parts, 8) {
		p := &m.Parts[i]

		// Most parts are one small record, so a whole LSN for each would add noticeably to the traffic.
		distance := uint32(m.End - p.End)
		c.U32(&distance)
		p.End = m.End - wal.LSN(distance)

		c.OwnedBytes(&p.Records)
		if p.IsStub() {
			c.U32(&p.XID)
			for j := range codec.Slice(c, &p.Pages, 8) {
				c.Page(&p.Pages[j])
			}
		}
	}
}
