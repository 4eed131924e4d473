package codec

import "hash/crc32"

// HeaderSize is the size in bytes of a frame's header: magic number (2), version (1),
// message kind (1) and the CRC-32C of all other bytes of the message (4).
const HeaderSize = 8

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Frame identifies a protocol whose messages start with a checksummed header.
// A sender calls Begin, codes the fields and calls Seal. A receiver calls Open,
// codes the fields and calls Finish.
type Frame struct {
	Magic   uint16
	Version uint8
}

// Begin returns an encoder that has written a header over dst's memory.
func (f Frame) Begin(dst []byte, kind uint8) Codec {
	return Encoder(append(dst[:0], byte(f.Magic), byte(f.Magic>>8), f.Version, kind, 0, 0, 0, 0))
}

// Seal stores the checksum in the header of msg and returns msg.
func Seal(msg []byte) []byte {
	le.PutUint32(msg[4:], checksum(msg))
	return msg
}

func checksum(msg []byte) uint32 {
	return crc32.Update(crc32.Checksum(msg[:4], castagnoli), castagnoli, msg[HeaderSize:])
}

// Open verifies the header of msg, which may have up to maxSize bytes. It returns a
// decoder for the fields and the message kind. If the header is bad, the decoder
// holds the error and the kind is 0.
func (f Frame) Open(msg []byte, maxSize int) (c Codec, kind uint8) {
	c = Decoder(msg, HeaderSize)
	switch {
	case len(msg) < HeaderSize:
		c.rejectAt(0, "length", uint64(len(msg)), HeaderSize)
	case len(msg) > maxSize:
		c.rejectAt(0, "length", uint64(len(msg)), uint64(maxSize))
	case le.Uint32(msg[4:]) != checksum(msg):
		c.rejectAt(4, crcField, uint64(le.Uint32(msg[4:])), uint64(checksum(msg)))
	case le.Uint16(msg) != f.Magic:
		c.rejectAt(0, magicField, uint64(le.Uint16(msg)), uint64(f.Magic))
	case msg[2] != f.Version:
		c.rejectAt(2, "version", uint64(msg[2]), uint64(f.Version))
	default:
		kind = msg[3]
	}
	return c, kind
}

// KindOf returns the kind in the header of msg without verifying it, or 0 if msg is too short.
func KindOf(msg []byte) uint8 {
	if len(msg) < HeaderSize {
		return 0
	}
	return msg[3]
}

// RejectKind records that a frame's kind is not one that the receiver accepts.
func (c *Codec) RejectKind(got, want uint8) {
	c.rejectAt(3, "kind of message", uint64(got), uint64(want))
}
