package ndb

import (
	"tornpage/engine/internal/codec"
	"tornpage/engine/ndb/internal/proto"
	"tornpage/engine/ndb/internal/redo"
	"tornpage/engine/ndb/internal/transport"
)

// Types for tools that inspect the messages and disks of a cluster.
type (
	Message   = proto.Message
	RedoChunk = redo.Chunk
)

// Some values of Message.Kind.
const (
	MsgCommit          = proto.Commit
	MsgEpochCommit     = proto.EpochCommit
	MsgWriteCheckpoint = proto.WriteCheckpoint
	MsgHeartbeatAck    = proto.HeartbeatAck
	MsgWaiting         = proto.Waiting
	MsgPropose         = proto.Propose
	MsgAccept          = proto.Accept
	MsgInstall         = proto.Install
	MsgInstalled       = proto.Installed
	MsgActivate        = proto.Activate
	MsgArbitrate       = proto.Arbitrate
	MsgArbitrated      = proto.Arbitrated
)

// Some reasons for a view change.
const (
	ReasonFailure       = proto.Failure
	ReasonSystemRestart = proto.SystemRestart
)

// DecodeRedo decodes a chunk of a data node's log.
func DecodeRedo(chunk []byte) RedoChunk { return redo.DecodeChunk(chunk) }

// MeshPort is the port on which nodes talk to each other.
const MeshPort = transport.Port

// DecodeFrame returns the messages in one frame between two nodes.
func DecodeFrame(frame []byte) (messages []Message) {
	for c := codec.Decoder(frame, 0); c.More(); {
		var m Message
		if m.Fields(&c); c.Err() == nil {
			messages = append(messages, m)
		}
	}
	return messages
}
