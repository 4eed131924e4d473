package standby

import (
	"fmt"

	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// kind is what a message says.
type kind uint8

// The messages: who sends them, and which fields they use.
const (
	msgFollow  kind = iota + 1 // standby: my log ends at at, with the record at prev that has crc
	msgCopy                    // standby: I have nothing
	msgReport                  // standby: written to at, synced to end, replayed (Config.Apply: visible) to applied; taken; log from prev on may be asked for
	msgStarted                 // writer: yes; body: its control state
	msgRefused                 // writer: my log does not lead on from there; why; body: its control state
	msgBase                    // writer: body: the control state that the copy begins with
	msgBlocks                  // writer: body: blocks of rel from block on
	msgCopied                  // writer: those were all; with the log up to end the copy is complete
	msgLog                     // writer: body: log from at on; it is durable to end
	_                          // not used any more
	msgPing                    // standby: are you there?
	msgPong                    // writer: yes
	kinds
)

// reason is why a writer refuses to go on from where a standby is.
type reason uint8

const (
	notMine reason = iota + 1 // its log has another record there, or has not come so far
	gone                      // its files do not reach back that far
)

// message is any message. All have every field: a few bytes more than need be, and
// one form to check. Body points into what was decoded.
type message struct {
	kind    kind
	why     reason
	at      wal.LSN
	prev    wal.LSN
	end     wal.LSN
	applied wal.LSN
	taken   uint64 // bytes of bodies, since the connection was made
	crc     uint32
	id      page.ID
	body    []byte
}

var frame = codec.Frame{Magic: 0x6253, Version: 1} // "Sb"

const (
	fixed = codec.HeaderSize + 1 + 5*8 + 3*4 // bytes before the body
	// maxBody bounds a body. 256 KiB is the largest write that a disk of the gp3 kind
	// takes as one operation (EBS guide).
	maxBody = 256 << 10
)

// encode writes m over dst's memory.
func encode(dst []byte, m *message) []byte {
	c := frame.Begin(dst, uint8(m.kind))
	m.code(&c)
	return codec.Seal(c.Encoded())
}

// decode reads a message.
func decode(b []byte) (m message, err error) {
	c, k := frame.Open(b, fixed+maxBody)
	if m.kind = kind(k); m.kind == 0 || m.kind >= kinds {
		c.RejectKind(k, uint8(kinds-1))
	}
	if m.code(&c); c.Finish() != nil {
		return m, fmt.Errorf("standby: message of kind %d: %w", k, c.Err())
	}
	return m, nil
}

func (m *message) code(c *codec.Codec) {
	codec.Uint8(c, &m.why, gone, "reason")
	c.LSN(&m.at)
	c.LSN(&m.prev)
	c.LSN(&m.end)
	c.LSN(&m.applied)
	c.U64(&m.taken)
	c.U32(&m.crc)
	c.Page(&m.id)
	c.Rest(&m.body)
}

var kindNames = [kinds]string{"", "follow", "copy", "report", "started", "refused", "base", "blocks", "copied", "WAL", "", "ping", "pong"}

// DescribeMessage returns a message's type and LSNs, or "" if it is invalid, and the WAL positions that its sender reports.
func DescribeMessage(b []byte) (text string, positions map[string]wal.LSN) {
	m, err := decode(b)
	switch {
	case err != nil:
		return "", nil
	case m.kind == msgReport:
		positions = map[string]wal.LSN{"written": m.at, "flushed": m.end, "replayed": m.applied}
	case m.kind == msgLog:
		return fmt.Sprintf("WAL from %v to %v", m.at, m.at+wal.LSN(len(m.body))), nil
	case m.kind == msgFollow:
		return fmt.Sprintf("follow from %v", m.at), nil
	}
	return kindNames[m.kind], positions
}

// link is one end of a connection: the codec over host.Watch.
type link struct {
	host.Watch
	out  []byte
	take func(*message) error // handler, for each message
}

// begin starts to receive. asks: this side dialled.
func (l *link) begin(cfg *Config, asks bool) {
	l.Name, l.Heartbeat, l.Silence = "standby", cfg.Heartbeat, cfg.SenderTimeout
	l.Take = l.receive
	if asks {
		l.Silence = cfg.ReceiverTimeout
		l.Ping = func() { l.send(&message{kind: msgPing}) }
	}
	l.Begin()
}

// send never blocks.
func (l *link) send(m *message) {
	l.M.Charge(host.WorkMessage, 1)
	l.out = encode(l.out, m)
	l.Conn.Send(l.out)
}

// receive is a handler.
func (l *link) receive(b []byte) error {
	m, err := decode(b)
	switch {
	case err != nil:
		return err
	case m.kind == msgPing:
		l.send(&message{kind: msgPong})
	case m.kind != msgPong:
		return l.take(&m)
	}
	return nil
}
