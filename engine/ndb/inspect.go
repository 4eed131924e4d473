package ndb

import (
	"tornpage/engine/internal/codec"
	"tornpage/engine/ndb/internal/proto"
	"tornpage/engine/ndb/internal/redo"
)

// Types for tools that inspect the messages and disks of a cluster.
type (
	Message   = proto.Message
	RedoChunk = redo.Chunk
)

// Some values of Message.Kind.
const (
	MsgCommit          = proto.Commit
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

// MessageKinds returns the types of the messages in one frame between two nodes.
func MessageKinds(frame []byte) (kinds []string) {
	for c := codec.Decoder(frame, 0); c.More(); {
		var m Message
		if m.Fields(&c); c.Err() != nil {
			break
		}
		kinds = append(kinds, m.Kind.String())
	}
	return kinds
}
