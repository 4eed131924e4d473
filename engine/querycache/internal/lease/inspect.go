package lease

import (
	"tornpage/engine/internal/codec"
)

// Message is a message between a Holder and a Tracker, for tools that inspect the network.
type Message struct {
	Acquire, Grant, Revoke, Release bool
	Stamp                           Stamp
	Tables                          []Table  // that a grant leases, or a revoke takes back
	Versions                        []uint64 // of those tables: results with an older Stamp.Clock are stale
}

// Decode decodes a message. It returns the zero Message for other bytes.
func Decode(b []byte) Message {
	var m message
	if codec.Decode(b, &m) != nil {
		return Message{}
	}
	out := Message{Acquire: m.kind == acquire, Grant: m.kind == grant, Revoke: m.kind == revoke, Release: m.kind == release, Stamp: m.stamp}
	for _, status := range m.tables {
		if status.leased || out.Revoke {
			out.Tables, out.Versions = append(out.Tables, status.table), append(out.Versions, status.version)
		}
	}
	return out
}
