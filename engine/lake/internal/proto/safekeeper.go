package proto

import (
	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/wal"
)

// Requests that a safekeeper serves.
const (
	methodVote rpc.Method = iota + 1
	methodElected
	methodAppend
	methodReadWAL
	methodRecover
	methodReadShardWAL
)

// Vote asks for a safekeeper's vote. Term 0 is a greeting, which only reads its state.
type Vote struct {
	Timeline   TimelineID
	Membership Membership
	Term       uint64
}

// Method implements rpc.Request.
func (*Vote) Method() rpc.Method { return methodVote }

// Fields implements codec.Value.
func (m *Vote) Fields(c *codec.Codec) {
	CodeTimeline(c, &m.Timeline)
	m.Membership.Fields(c)
	c.U64(&m.Term)
}

// VoteReply answers Vote.
type VoteReply struct {
	Granted bool
	State   CopyState
}

// Fields implements codec.Value.
func (m *VoteReply) Fields(c *codec.Codec) {
	c.Bool(&m.Granted)
	m.State.Fields(c)
}

// Elected announces the winner of History's last term. The reply is a CopyState.
type Elected struct {
	Timeline   TimelineID
	Membership Membership
	History    History
	CommitLSN  wal.LSN
	BufferLSN  wal.LSN // the compute has no WAL below; fetch that from peers
}

// Method implements rpc.Request.
func (*Elected) Method() rpc.Method { return methodElected }

// Fields implements codec.Value.
func (m *Elected) Fields(c *codec.Codec) {
	CodeTimeline(c, &m.Timeline)
	m.Membership.Fields(c)
	m.History.Fields(c)
	c.LSN(&m.CommitLSN)
	c.LSN(&m.BufferLSN)
}

// Append carries WAL and the commit LSN. The reply is the flush LSN.
type Append struct {
	Timeline   TimelineID
	Generation uint64
	Term       uint64
	From       wal.LSN
	CommitLSN  wal.LSN
	Records    []byte
}

// Method implements rpc.Request.
func (*Append) Method() rpc.Method { return methodAppend }

// Fields implements codec.Value.
func (m *Append) Fields(c *codec.Codec) {
	CodeTimeline(c, &m.Timeline)
	c.U64(&m.Generation)
	c.U64(&m.Term)
	c.LSN(&m.From)
	c.LSN(&m.CommitLSN)
	c.OwnedBytes(&m.Records)
}

// LSNReply is a reply that consists of one LSN.
type LSNReply struct {
	LSN wal.LSN
}

// Fields implements codec.Value.
func (m *LSNReply) Fields(c *codec.Codec) { c.LSN(&m.LSN) }

// ReadWAL asks for committed WAL. If there is none yet, the safekeeper waits a
// while before it replies with no records.
type ReadWAL struct {
	Timeline TimelineID
	From     wal.LSN
}

// Method implements rpc.Request.
func (*ReadWAL) Method() rpc.Method { return methodReadWAL }

// Fields implements codec.Value.
func (m *ReadWAL) Fields(c *codec.Codec) {
	CodeTimeline(c, &m.Timeline)
	c.LSN(&m.From)
}

// WALReply answers ReadWAL.
type WALReply struct {
	Records []byte
}

// Fields implements codec.Value.
func (m *WALReply) Fields(c *codec.Codec) { c.OwnedBytes(&m.Records) }

// Recover asks a peer for the WAL, committed or not, that the sender lacks.
type Recover struct {
	Timeline TimelineID
	History  History
	FlushLSN wal.LSN
}

// Method implements rpc.Request.
func (*Recover) Method() rpc.Method { return methodRecover }

// Fields implements codec.Value.
func (m *Recover) Fields(c *codec.Codec) {
	CodeTimeline(c, &m.Timeline)
	m.History.Fields(c)
	c.LSN(&m.FlushLSN)
}

// RecoverReply answers Recover.
type RecoverReply struct {
	State   CopyState
	From    wal.LSN
	Records []byte
}

// Fields implements codec.Value.
func (m *RecoverReply) Fields(c *codec.Codec) {
	m.State.Fields(c)
	c.LSN(&m.From)
	c.OwnedBytes(&m.Records)
}
