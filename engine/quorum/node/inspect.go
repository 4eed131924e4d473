package node

import (
	"encoding/binary"

	"tornpage/engine/quorum/wire"
)

// DecodeChunk decodes a chunk of a node's log, for tools that inspect a disk. A promise
// becomes a TakeOver, a segment's state a State, and entries a Fill. It returns false for
// anything else. m points into b.
func DecodeChunk(b []byte, m *wire.Message) bool {
	switch {
	case len(b) < len(entriesChunk(0)):
		return false
	case b[0] == chunkEntries:
		m.Kind, m.Group, m.Body = wire.Fill, binary.LittleEndian.Uint32(b[1:]), b[len(entriesChunk(0)):]
		return true
	}
	return (b[0] == chunkPromise || b[0] == chunkState) && wire.Decode(b[1:], m) == nil
}
