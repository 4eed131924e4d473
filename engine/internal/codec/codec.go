// Package codec is a two-way binary codec. A type lists its fields once, in a
// function that takes a *Codec, and that function both encodes and decodes it.
//
// Integers are little endian. Decoding never panics and allocates in proportion
// to its input. After the first error, further fields are skipped.
package codec

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"tornpage/engine/errkind"
	"tornpage/engine/page"
)

var le = binary.LittleEndian

// Codec appends fields to a buffer or reads them from one.
type Codec struct {
	decoding bool
	buf      []byte
	offset   int // of the next field, when decoding
	err      error
}

// Encoder returns a codec that appends to dst.
func Encoder(dst []byte) Codec { return Codec{buf: dst} }

// Decoder returns a codec that reads b, starting at offset.
func Decoder(b []byte, offset int) Codec { return Codec{decoding: true, buf: b, offset: offset} }

// Decoding reports whether the codec reads.
func (c *Codec) Decoding() bool { return c.decoding }

// Encoded returns an encoder's buffer.
func (c *Codec) Encoded() []byte { return c.buf }

// More reports whether a decoder has input left and no error.
func (c *Codec) More() bool { return c.err == nil && c.offset < len(c.buf) }

// Err returns the first error so far.
func (c *Codec) Err() error { return c.err }

// Finish returns the first error. Unread input is an error.
func (c *Codec) Finish() error {
	if c.decoding && c.offset != len(c.buf) {
		c.Reject("number of bytes after the end", uint64(len(c.buf)-c.offset), 0)
	}
	return c.err
}

// Fail records an error at the current offset, unless there already is one.
func (c *Codec) Fail(format string, args ...any) {
	if c.err == nil {
		c.Check(fmt.Errorf(format, args...))
	}
}

// The fields of a frame's header that show damage.
const crcField, magicField = "CRC-32C", "magic"

// FieldError reports a decoded field whose value is not allowed.
type FieldError struct {
	Field     string
	Offset    int // bytes from the start of the input
	Got, Want uint64
}

func (e *FieldError) Error() string {
	return fmt.Sprintf("at byte %d: %s is %d, want %d (or at most that)", e.Offset, e.Field, e.Got, e.Want)
}

// Unwrap returns errkind.ErrDamaged if a frame's CRC or magic number is wrong. Any other mistake may be its writer's.
func (e *FieldError) Unwrap() error {
	if e.Field == crcField || e.Field == magicField {
		return errkind.ErrDamaged
	}
	return nil
}

// Reject records a FieldError at the current offset, unless there already is an error.
func (c *Codec) Reject(field string, got, want uint64) { c.rejectAt(c.offset, field, got, want) }

func (c *Codec) rejectAt(offset int, field string, got, want uint64) {
	if c.err == nil {
		c.err = &FieldError{field, offset, got, want}
	}
}

// Check records err with the current offset, unless err is nil or there already is an error.
func (c *Codec) Check(err error) {
	if c.err == nil && err != nil {
		c.err = fmt.Errorf("at byte %d: %w", c.offset, err)
	}
}

// Unread returns the input that a decoder has not read, or nil after an error.
func (c *Codec) Unread() []byte {
	if c.err != nil {
		return nil
	}
	return c.buf[c.offset:]
}

// take returns the next n bytes, or nil after an error.
func (c *Codec) take(n int) []byte {
	if c.err != nil || n > len(c.buf)-c.offset {
		c.Reject("number of bytes left", uint64(len(c.buf)-c.offset), uint64(n))
		return nil
	}
	c.offset += n
	return c.buf[c.offset-n : c.offset]
}

// U32 codes a 32-bit integer.
func (c *Codec) U32(v *uint32) {
	if !c.decoding {
		c.buf = le.AppendUint32(c.buf, *v)
	} else if b := c.take(4); b != nil {
		*v = le.Uint32(b)
	}
}

// U64 codes a 64-bit integer.
func (c *Codec) U64(v *uint64) {
	if !c.decoding {
		c.buf = le.AppendUint64(c.buf, *v)
	} else if b := c.take(8); b != nil {
		*v = le.Uint64(b)
	}
}

// Varint codes a 32-bit integer in one byte for every seven bits that it needs.
func (c *Codec) Varint(v *uint32) {
	if !c.decoding {
		c.buf = binary.AppendUvarint(c.buf, uint64(*v))
		return
	}

	value, n := binary.Uvarint(c.Unread())
	if n <= 0 || value > math.MaxUint32 || n > 1 && c.buf[c.offset+n-1] == 0 { // a last byte of 0 would be padding
		c.Fail("malformed varint")
		return
	}
	*v, c.offset = uint32(value), c.offset+n
}

// LSN codes a log position.
func (c *Codec) LSN(v *page.LSN) { c.U64((*uint64)(v)) }

// Page codes a page ID.
func (c *Codec) Page(v *page.ID) {
	c.U32((*uint32)(&v.Rel))
	c.U32(&v.Block)
}

// Enum codes one byte that must be below limit; name is used in the error.
func Enum[T ~uint8](c *Codec, v *T, limit T, name string) {
	if n := c.Len8(int(*v), int(limit)-1, name); c.decoding {
		*v = T(n)
	}
}

// Bool codes a boolean as one byte.
func (c *Codec) Bool(v *bool) {
	b := 0
	if *v {
		b = 1
	}
	if b = c.Len8(b, 1, "boolean"); c.decoding {
		*v = b == 1
	}
}

// Bytes codes up to limit bytes and their length. Decoded bytes alias the input.
func (c *Codec) Bytes(v *[]byte, limit int32) {
	n := uint32(len(*v))
	c.U32(&n)
	switch {
	case !c.decoding:
		c.buf = append(c.buf, *v...)
	case n > uint32(limit):
		c.Fail("%d bytes, want at most %d", n, limit)
	default:
		*v = c.take(int(n))
	}
}

// OwnedBytes is like Bytes, but decodes into a copy.
func (c *Codec) OwnedBytes(v *[]byte) {
	c.Bytes(v, math.MaxInt32)
	if c.decoding {
		*v = slices.Clone(*v)
	}
}

// Array codes exactly len(v) bytes in place.
func (c *Codec) Array(v []byte) {
	if c.decoding {
		copy(v, c.take(len(v)))
	} else {
		c.buf = append(c.buf, v...)
	}
}

// Text codes a string and its length.
func (c *Codec) Text(v *string) {
	b := []byte(*v)
	c.Bytes(&b, math.MaxInt32)
	if c.decoding {
		*v = string(b)
	}
}

// Rest codes the last field, without a length. Decoded bytes alias the input.
func (c *Codec) Rest(v *[]byte) {
	if c.decoding {
		*v = c.take(len(c.buf) - c.offset)
	} else {
		c.buf = append(c.buf, *v...)
	}
}

// Slice codes and returns the length of *v, whose elements the caller codes
// next. Each must take at least minSize bytes. Decoding reuses v's memory.
func Slice[S ~[]T, T any](c *Codec, v *S, minSize int) int {
	n := uint32(len(*v))
	c.U32(&n)
	return resize(c, v, n, minSize)
}

// ShortSlice is like Slice, but codes the length as a varint. Each element must take at least a byte.
func ShortSlice[S ~[]T, T any](c *Codec, v *S) int {
	n := uint32(len(*v))
	c.Varint(&n)
	return resize(c, v, n, 1)
}

func resize[S ~[]T, T any](c *Codec, v *S, n uint32, minSize int) int {
	if c.decoding {
		if left := len(c.buf) - c.offset; c.err != nil || uint64(n)*uint64(minSize) > uint64(left) {
			c.Fail("%d elements in %d bytes", n, left)
			n = 0
		}
		*v = append((*v)[:0], make(S, n)...)
	}
	return len(*v)
}

// Value is a type that lists its fields.
type Value interface{ Fields(*Codec) }

// List codes a slice of values.
func List[S ~[]T, T any, P interface {
	*T
	Value
}](c *Codec, v *S) {
	for i := range Slice(c, v, 1) {
		P(&(*v)[i]).Fields(c)
	}
}

// Version codes the version of a stored format and rejects any other.
func (c *Codec) Version(want uint32) {
	got := want
	if c.U32(&got); got != want {
		c.Fail("format version %d, but this build reads version %d", got, want)
	}
}

// Append appends the encoding of v to dst.
func Append(dst []byte, v Value) []byte { return new(Codec).Append(dst, v) }

// Reserve returns b with room for n more bytes, and doubles its capacity if the room is missing.
// append grows a large buffer by only a quarter, and so copies each byte about four times.
func Reserve(b []byte, n int) []byte {
	if cap(b)-len(b) >= n {
		return b
	}
	return slices.Grow(b, len(b)+n)
}

// Decode decodes all of b into v.
func Decode(b []byte, v Value) error { return new(Codec).Decode(b, v) }

// Append is like the function Append, but reuses c instead of allocating.
func (c *Codec) Append(dst []byte, v Value) []byte {
	*c = Encoder(dst)
	v.Fields(c)
	return c.buf
}

// Decode is like the function Decode, but reuses c instead of allocating.
func (c *Codec) Decode(b []byte, v Value) error {
	*c = Decoder(b, 0)
	v.Fields(c)
	return c.Finish()
}
