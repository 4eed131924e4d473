package wire

import (
	"fmt"

	"tornpage/engine/internal/codec"
)

var frame = codec.Frame{Magic: 0x7154, Version: 1} // "Tq"

const (
	// maxSpans bounds a history: one span for each boot of a writer.
	maxSpans = 1 << 16
	// maxConfig bounds an encoded membership.
	maxConfig = 1 << 12
)

// Encode appends m to dst[:0].
func Encode(dst []byte, m *Message) []byte {
	c := frame.Begin(dst, uint8(m.Kind))
	m.fields(&c)
	if err := c.Finish(); err != nil {
		panic(err) // a message of a kind that there is not: the sender's bug
	}
	return codec.Seal(c.Encoded())
}

// KindOf returns the kind that a datagram claims to be, without verifying it.
func KindOf(b []byte) Kind { return Kind(codec.KindOf(b)) }

// Decode reads b into m, whose slices it uses again but for Body, Config: they
// point into b.
func Decode(b []byte, m *Message) error {
	c, kind := frame.Open(b, len(b))
	*m = Message{Kind: Kind(kind), History: m.History[:0]}
	m.fields(&c)
	if err := c.Finish(); err != nil {
		return fmt.Errorf("datagram of kind %d: %w", m.Kind, err)
	}
	return nil
}

// HasGroup reports whether m is about one protection group, which it is if its kind encodes one.
func (m *Message) HasGroup() bool {
	var decoded Message
	err := Decode(Encode(nil, &Message{Kind: m.Kind, Group: 1}), &decoded)
	return err == nil && decoded.Group == 1 && m.Group != AllGroups
}

// AppendNested appends m to the body of another message.
func AppendNested(body []byte, m *Message) []byte {
	c, encoded := codec.Encoder(body), Encode(nil, m)
	c.Bytes(&encoded, maxWhole)
	return c.Encoded()
}

// DecodeNested returns the messages that AppendNested has put into a body. They point into it.
func DecodeNested(body []byte) (list []Message, err error) {
	c := codec.Decoder(body, 0)
	for c.More() {
		var encoded []byte
		var m Message
		c.Bytes(&encoded, maxWhole)
		c.Check(Decode(encoded, &m))
		list = append(list, m)
	}
	return list, c.Finish()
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
