package wire

import (
	"fmt"
	"hash/crc32"

	"tornpage/engine/internal/codec"
)

// A datagram is magic, version, kind, CRC-32C of these four bytes and of the
// rest, then the fields of its kind. Integers are little endian.
const (
	magic   = 0x7154 // "Tq"
	version = 1
	header  = 8
	// maxSpans bounds a history: one span for each boot of a writer.
	maxSpans = 1 << 16
	// maxConfig bounds an encoded membership.
	maxConfig = 1 << 12
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Encode appends m to dst[:0].
func Encode(dst []byte, m *Message) []byte {
	dst = le.AppendUint16(dst[:0], magic)
	dst = append(dst, version, byte(m.Kind), 0, 0, 0, 0)
	c := codec.Encoder(dst)
	m.fields(&c)
	if err := c.Finish(); err != nil {
		panic(err) // a message of a kind that there is not: the sender's bug
	}
	b := c.Encoded()
	le.PutUint32(b[4:], sum(b))
	return b
}

func sum(b []byte) uint32 {
	return crc32.Update(crc32.Update(0, castagnoli, b[:4]), castagnoli, b[header:])
}

// KindOf returns the kind that a datagram claims to be, without verifying it.
func KindOf(b []byte) Kind {
	if len(b) < header {
		return 0
	}
	return Kind(b[3])
}

// Decode reads b into m, whose slices it uses again but for Body, Config: they
// point into b.
func Decode(b []byte, m *Message) error {
	if len(b) < header {
		return fmt.Errorf("datagram of %d bytes, a header has %d", len(b), header)
	}
	if got := le.Uint16(b); got != magic || b[2] != version {
		return fmt.Errorf("datagram begins with %04x, version %d; want %04x, version %d", got, b[2], magic, version)
	}
	if got, want := le.Uint32(b[4:]), sum(b); got != want {
		return fmt.Errorf("datagram of kind %d, %d bytes: checksum %08x, want %08x", b[3], len(b), got, want)
	}
	*m = Message{Kind: Kind(b[3]), History: m.History[:0]}
	c := codec.Decoder(b, header)
	m.fields(&c)
	if err := c.Finish(); err != nil {
		return fmt.Errorf("datagram of kind %d: %w", m.Kind, err)
	}
	return nil
}

func spans(c *codec.Codec, v *[]Span) {
	for i := range codec.Slice(c, v, 16) {
		c.U64(&(*v)[i].Epoch)
		c.LSN(&(*v)[i].End)
	}
	if c.Decoding() && len(*v) > maxSpans {
		c.Fail("%d spans, want at most %d", len(*v), maxSpans)
	}
}
