package volume

import "tornpage/engine/host"

// Position is the end of an entry in a volume's log, for checks.
type Position struct {
	Epoch uint64
	Seq   uint64 `text:"entry"`
}

// Message is a message between a volume's writer and servers, for tools that inspect the network.
type Message struct {
	Kind string `text:"-"`
	Position
	File   uint64
	Offset int64
	Body   []byte
}

var kindNames = [kinds]string{
	"", "hello", "state", "follow", "append", "ack", "list", "files", "read", "data", "failed", "pull", "copy", "block", "pulled", "ping", "pong",
}

// DecodeMessage decodes any message of the protocol.
func DecodeMessage(b []byte) (Message, bool) {
	m, err := decode(b)
	if err != nil {
		return Message{}, false
	}
	return Message{kindNames[m.kind], Position{m.at.epoch, m.at.seq}, m.file, m.off, m.body}, true
}

// DecodeDurable decodes a message in which a server says how far it and its mirror have the log. It returns false for other messages.
func DecodeDurable(b []byte) (Position, bool) {
	m, err := decode(b)
	return Position{m.at.epoch, m.at.seq}, err == nil && (m.kind == msgAck || m.kind == msgState)
}

// ListenPort returns Port or its default.
func (c Config) ListenPort() host.Port { return c.withDefaults().Port }
