package lake

import (
	"cmp"
	"fmt"

	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/lake/internal/safekeeper"
	"tornpage/engine/wal"
)

// Types for tools that inspect the messages and disks of a deployment.
type (
	Frame   = rpc.Frame
	Request = rpc.Request

	VoteRequest         = proto.Vote
	VoteReply           = proto.VoteReply
	ElectedRequest      = proto.Elected
	AppendRequest       = proto.Append
	ReadWALRequest      = proto.ReadWAL
	WALReply            = proto.WALReply
	ReadShardWALRequest = proto.ReadShardWAL
	ShardWAL            = proto.ShardWAL
	WALPart             = proto.WALPart
	HeartbeatRequest    = proto.Heartbeat
	HeartbeatReply      = proto.HeartbeatReply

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

var methodNames = [256]string{
	1: "vote", "elected", "append", "read-WAL", "recover", "read-shard-WAL", 32: "get-page", "get-size", "basebackup", "await-progress",
	64: "get-map", "create-branch", "delete-branch", "move-shard", "move-safekeepers", "lease", "heartbeat",
}

// DescribeRequest returns a request's type and LSNs, and the WAL positions that its sender reports.
func DescribeRequest(f Frame) (text string, positions map[string]wal.LSN) {
	text = cmp.Or(methodNames[f.Method], "request")
	if m := new(proto.Append); DecodeAs(f, m) {
		text += fmt.Sprintf(" of WAL from %v to %v", m.From, m.From+wal.LSN(len(m.Records)))
	} else if m := new(proto.GetPage); DecodeAs(f, m) {
		text += fmt.Sprintf(" for %v at %v", m.Page, m.At.LSN)
	} else if m := new(proto.ReadWAL); DecodeAs(f, m) {
		positions = map[string]wal.LSN{"received": m.From}
	} else if m := new(proto.ReadShardWAL); DecodeAs(f, m) {
		positions = map[string]wal.LSN{"received": m.From}
	}
	return text, positions
}

// FlushedLSN returns the position in a safekeeper's reply to an AppendRequest.
func FlushedLSN(reply Frame) (lsn wal.LSN, ok bool) {
	var m proto.LSNReply
	ok = reply.Succeeded && Decode(reply.Body, &m)
	return m.LSN, ok
}
