package rpc

// Frame is a request or a reply, for tools that inspect the network.
type Frame struct {
	Method    Method // of a request
	Succeeded bool   // of a reply
	ID        uint64
	Body      []byte
}

// SplitFrame splits the bytes of a frame, whose Body points into them.
func SplitFrame(b []byte) Frame {
	if len(b) < minHeaderSize {
		return Frame{}
	}
	tag, id, body := splitFrame(b)
	return Frame{Method(tag), Code(tag) == success, id, body}
}
