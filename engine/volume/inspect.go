package volume

import "tornpage/engine/host"

// Position is the end of an entry in a volume's log, for checks.
type Position struct{ Epoch, Seq uint64 }

// DecodeDurable decodes a message in which a server says how far it and its mirror have the log. It returns false for other messages.
func DecodeDurable(b []byte) (Position, bool) {
	m, err := decode(b)
	return Position{m.at.epoch, m.at.seq}, err == nil && (m.kind == msgAck || m.kind == msgState)
}

// ListenPort returns Port or its default.
func (c Config) ListenPort() host.Port { return c.withDefaults().Port }
