package redo

import (
	"tornpage/engine/internal/codec"
	"tornpage/engine/ndb/internal/proto"
)

// Chunk is a decoded chunk of the log. It may point into the bytes that it was decoded from.
type Chunk struct {
	Rows    []proto.RowImage
	Control *Control // nil if the chunk has rows
	Reset   bool     // all earlier rows are void
}

// DecodeChunk returns as much of a chunk as is valid.
func DecodeChunk(b []byte) (chunk Chunk) {
	if len(b) == 0 {
		return chunk
	}
	if b[0] != rowsChunk {
		if control := new(Control); codec.Decode(b[1:], control) == nil {
			chunk.Control, chunk.Reset = control, b[0] == resetChunk
		}
		return chunk
	}
	for c := codec.Decoder(b[1:], 0); c.More(); {
		var image proto.RowImage
		if image.Fields(&c); c.Err() != nil {
			break
		}
		chunk.Rows = append(chunk.Rows, image)
	}
	return chunk
}
