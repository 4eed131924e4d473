package remote

import (
	"encoding/binary"
	"fmt"

	"tornpage/engine/internal/codec"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

var le = binary.LittleEndian

// kind is what a message says.
type kind uint8

// The messages: who sends them to whom, and what they mean.
const (
	msgTakeOver  kind = iota + 1 // writer to log: I am the writer from now on
	msgOpened                    // log to writer: epoch, end of the log and chain there, next XID
	msgResume                    // writer to log: epoch; a new connection of the same writer
	msgResumed                   // log to writer: at, the end of what the log has of it
	msgAppend                    // writer to log: epoch, records at at
	msgAck                       // log to writer: durable
	msgFenced                    // log to writer: epoch, of the newer writer
	msgSubscribe                 // reader to log: at, where to begin; 0: now
	msgStarted                   // log to reader: at and chain there, durable, next XID, running
	msgRecords                   // log to reader: records at at, durable
	msgApplied                   // reader to log: at, how far it has come
	msgRefused                   // log to reader: why (text)
	msgGetPage                   // to pages: id, page, durable (changed by), at
	msgPage                      // from pages: id, page, status, then the page or a text
	msgGetSize                   // to pages: id, relation, durable (changed by), at
	msgSize                      // from pages: id, relation, status, block, or a text
	msgHold                      // to pages: at, the oldest LSN that will be asked for
	msgPing                      // either way: are you there?
	msgPong                      // yes
	kinds
)

// status is how a request to the page host ended.
type status uint8

// The statuses.
const (
	statusOK     status = iota
	statusNoPage        // does not exist as of at
	statusOld           // at is below what the page host keeps
	statusFailed        // text says why
	statuses
)

// message is any message; its method code lists the fields of each kind. Body
// points into what was decoded.
type message struct {
	kind    kind
	epoch   uint64
	at      wal.LSN
	prev    wal.LSN
	crc     uint32
	durable wal.LSN
	next    uint32
	id      uint64
	page    page.ID
	status  status
	running []uint32
	body    []byte
}

var frame = codec.Frame{Magic: 0x5272, Version: 1} // "rR"

const (
	// maxBatch bounds the records of one message in bytes, unless a single
	// record is longer. 256 KiB is the largest write that a disk of the gp3
	// kind takes as one operation (EBS guide).
	maxBatch = 256 << 10
	// maxBody bounds a body: a batch, or one record (wal.MaxRecord).
	maxBody = wal.MaxRecord + maxBatch
	// maxRunning bounds the running set: db.Server lets 1,024 sessions in, and
	// each runs one transaction.
	maxRunning = 1 << 16
)

// encode encodes m over dst's memory.
func encode(dst []byte, m *message) []byte {
	c := frame.Begin(dst, uint8(m.kind))
	m.code(&c)
	return codec.Seal(c.Encoded())
}

// decode decodes b into m, whose memory it uses again. After an error m's
// contents mean nothing.
func decode(b []byte, m *message) error {
	c, k := frame.Open(b, codec.HeaderSize+maxBody+64+4*maxRunning)
	*m = message{kind: kind(k), running: m.running[:0]}
	if m.code(&c); len(m.body) > maxBody {
		c.Reject("size of the body", uint64(len(m.body)), maxBody)
	}
	if err := c.Finish(); err != nil {
		return fmt.Errorf("remote: message of kind %d: %w", k, err)
	}
	return nil
}

var kindNames = [kinds]string{"", "take-over", "opened", "resume", "resumed", "append", "ack", "fenced", "subscribe", "started",
	"records", "applied", "refused", "get-page", "page", "get-size", "size", "hold", "ping", "pong"}

// DescribeMessage returns a message's type and LSN, or "" if it is invalid, and the WAL positions that its sender reports.
func DescribeMessage(b []byte) (text string, positions map[string]wal.LSN) {
	var m message
	switch err := decode(b, &m); {
	case err != nil:
		return "", nil
	case m.kind == msgAck || m.kind == msgApplied:
		positions = map[string]wal.LSN{map[kind]string{msgAck: "flushed", msgApplied: "replayed"}[m.kind]: max(m.at, m.durable)}
	case m.at != 0:
		return fmt.Sprintf("%s at %v", kindNames[m.kind], m.at), nil
	}
	return kindNames[m.kind], positions
}

// code encodes or decodes the fields of m's kind.
func (m *message) code(c *codec.Codec) {
	switch m.kind {
	case msgTakeOver:
		c.U64(&m.id)
	case msgOpened:
		c.U64(&m.epoch)
		m.codeChain(c)
		c.U32(&m.next)
	case msgResume, msgFenced:
		c.U64(&m.epoch)
	case msgResumed, msgAppend:
		c.U64(&m.epoch)
		c.LSN(&m.at)
	case msgAck:
		c.LSN(&m.durable)
	case msgSubscribe, msgApplied, msgHold:
		c.LSN(&m.at)
	case msgStarted:
		m.codeChain(c)
		c.LSN(&m.durable)
		c.U32(&m.next)
		m.codeRunning(c)
	case msgRecords:
		c.LSN(&m.at)
		c.LSN(&m.durable)
	case msgGetPage, msgGetSize:
		c.U64(&m.id)
		if c.U32((*uint32)(&m.page.Rel)); m.kind == msgGetPage {
			c.U32(&m.page.Block)
		}
		c.LSN(&m.durable)
		c.LSN(&m.at)
	case msgPage, msgSize:
		c.U64(&m.id)
		c.Page(&m.page)
		codec.Enum(c, &m.status, statuses, "status")
	case msgRefused, msgPing, msgPong:
	default:
		c.RejectKind(uint8(m.kind), uint8(kinds-1))
	}
	switch m.kind {
	case msgAppend, msgRecords, msgRefused, msgPage, msgSize:
		c.Rest(&m.body)
	}
}

// codeChain codes a position in the log and the start and CRC of the record before it.
func (m *message) codeChain(c *codec.Codec) {
	c.LSN(&m.at)
	c.LSN(&m.prev)
	c.U32(&m.crc)
}

func (m *message) codeRunning(c *codec.Codec) {
	n := len(m.running)
	codec.Uint32(c, &n, maxRunning, "number of running transactions")
	for i := range codec.Resize(c, &m.running, n) {
		if c.U32(&m.running[i]); c.Decoding() && i > 0 && m.running[i] <= m.running[i-1] {
			c.Reject("running XID, which must ascend,", uint64(m.running[i]), uint64(m.running[i-1])+1)
		}
	}
}
