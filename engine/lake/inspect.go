package lake

import (
	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/lake/internal/safekeeper"
	"tornpage/engine/page"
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
	LSNReply            = proto.LSNReply
	LeaseRequest        = proto.Lease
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

// Call is a request, and an empty value of the type that answers it.
type Call struct {
	Request Request
	Reply   codec.Value
}

// DecodeCall decodes the request in a frame.
func DecodeCall(f Frame) (Call, bool) {
	for _, call := range []Call{
		{new(proto.Append), new(LSNReply)}, {new(proto.Vote), new(VoteReply)}, {new(proto.Elected), new(CopyState)},
		{new(proto.ReadWAL), new(WALReply)}, {new(proto.ReadShardWAL), new(ShardWAL)}, {new(proto.Recover), new(proto.RecoverReply)},
		{new(proto.GetPage), new(proto.PageReply)}, {new(proto.GetSize), new(proto.SizeReply)},
		{new(proto.Basebackup), new(proto.BasebackupReply)}, {new(proto.AwaitProgress), new(proto.Progress)},
		{new(proto.Heartbeat), new(HeartbeatReply)}, {new(proto.Lease), new(LSNReply)}, {new(proto.GetMap), new(ClusterMap)},
		{new(proto.CreateBranch), new(ClusterMap)}, {new(proto.DeleteBranch), new(ClusterMap)},
		{new(proto.MoveShard), new(ClusterMap)}, {new(proto.MoveSafekeepers), new(ClusterMap)},
	} {
		if DecodeAs(f, call.Request) {
			return call, true
		}
	}
	return Call{}, false
}

// DecodeReply fills in Reply, or returns the class of the server's error.
func (c Call) DecodeReply(f Frame) error {
	if !f.Succeeded {
		return rpc.Code(f.Method)
	}

	switch reply := c.Reply.(type) {
	case *ShardWAL:
		reply.From = c.Request.(*ReadShardWALRequest).From
	case *proto.PageReply:
		reply.Page = new(page.Page)
	}
	return codec.Decode(f.Body, c.Reply)
}
