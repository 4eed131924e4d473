package lake

import (
	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/lake/internal/safekeeper"
)

// Types for tools that inspect the messages and disks of a deployment.
type (
	Frame   = rpc.Frame
	Request = rpc.Request

	VoteRequest      = proto.Vote
	VoteReply        = proto.VoteReply
	ElectedRequest   = proto.Elected
	AppendRequest    = proto.Append
	ReadWALRequest   = proto.ReadWAL
	WALReply         = proto.WALReply
	HeartbeatRequest = proto.Heartbeat
	HeartbeatReply   = proto.HeartbeatReply

	ClusterMap    = proto.ClusterMap
	MapTimeline   = proto.Timeline
	Membership    = proto.Membership
	Member        = proto.Member
	CopyState     = proto.CopyState
	JournalRecord = safekeeper.Record
)

// SplitFrame splits a message on Config.Port.
func SplitFrame(b []byte) Frame { return rpc.SplitFrame(b) }

// DecodeAs decodes a request if it has the method of r.
func DecodeAs(f Frame, r Request) bool { return f.Method == r.Method() && Decode(f.Body, r) }

// Decode decodes the body of a frame, or the object that holds the cluster map.
func Decode(b []byte, v codec.Value) bool { return codec.Decode(b, v) == nil }

// DecodeJournal decodes a chunk of a safekeeper's journal.
func DecodeJournal(b []byte) JournalRecord { return safekeeper.DecodeRecord(b) }
