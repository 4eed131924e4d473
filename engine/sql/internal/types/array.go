package types

import (
	"bytes"
	"encoding/binary"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/zone"
)

// Arrays exist only as the operand of ANY and ALL. They have one dimension, and are
// decoded but never stored or returned. Elements unpacks a decoded array.
var arrayTypes = [...]struct{ element, array Type }{
	{Bool, 1000}, {Bytea, 1001}, {Int2, 1005}, {Int4, 1007}, {Text, 1009}, {Char, 1014}, {Varchar, 1015}, {Int8, 1016},
	{Float4, 1021}, {Float8, 1022}, {Timestamp, 1115}, {Date, 1182}, {Timestamptz, 1185}, {Interval, 1187},
	{Numeric, 1231}, {UUID, 2951},
}

// OIDArray is the type of a parameter in a driver's catalog query. Its elements are never read.
const OIDArray Type = 1028

// ArrayOf returns the type of an array of elements, or 0 if there is none.
func ArrayOf(element Type) Type {
	for _, pair := range arrayTypes {
		if pair.element == element {
			return pair.array
		}
	}
	if IsEnum(element) {
		return enumArray + element
	}
	return 0
}

// ElementOf returns the type of an array's elements, or 0 if t is not an array.
func ElementOf(t Type) Type {
	if t < arrayTypes[0].array {
		return 0
	}
	for _, pair := range arrayTypes {
		if pair.array == t {
			return pair.element
		}
	}
	if t >= enumArray+firstEnum {
		return t - enumArray
	}
	return 0
}

// Elements returns the elements of an array that Decode returned.
func Elements(array row.Value) (elements []row.Value) {
	for rest := array.B; len(rest) > 0; {
		end := elementHeader + int(binary.BigEndian.Uint32(rest[9:]))
		elements = append(elements, row.Value{Kind: row.Type(rest[0]), N: int64(binary.BigEndian.Uint64(rest[1:])), B: rest[elementHeader:end:end]})
		rest = rest[end:]
	}
	return elements
}

const (
	elementHeader = 1 + 8 + 4 // Kind, N and the length of B
	maxElements   = 1 << 20
	maxArrayBytes = 32 << 20 // a short numeric can expand to hundreds of bytes
)

// arrayDecoder reads an array from rest and packs its elements for Elements.
type arrayDecoder struct {
	pgerr.First
	zone         *zone.Zone
	element      Type
	binaryFormat bool
	rest, packed []byte
	count        int
}

func decodeArray(z *zone.Zone, element Type, data []byte, binaryFormat bool) (row.Value, error) {
	d := arrayDecoder{zone: z, element: element, binaryFormat: binaryFormat, rest: data}
	if binaryFormat {
		d.readBinary()
	} else if d.Check(CheckEncoding(data)) && !d.readText() {
		d.Fail(pgerr.InvalidText, "malformed array literal: %.200q", data)
	}
	return row.NewBytea(d.packed), d.Err
}

func (d *arrayDecoder) add(field []byte, null bool) {
	var v row.Value
	if d.count++; d.count > maxElements || len(d.packed) > maxArrayBytes {
		d.Fail(pgerr.LimitExceeded, "an array can have at most %d elements and %d MiB", maxElements, maxArrayBytes>>20)
	} else if !null {
		var err error
		v, err = d.element.DecodeIn(d.zone, field, d.binaryFormat)
		d.Check(err)
	}
	d.packed = binary.BigEndian.AppendUint64(append(d.packed, byte(v.Kind)), uint64(v.N))
	d.packed = append(binary.BigEndian.AppendUint32(d.packed, uint32(len(v.B))), v.B...)
}

func (d *arrayDecoder) take(n int) (field []byte) {
	if n < 0 || n > len(d.rest) {
		d.Fail(pgerr.InvalidBinary, "incorrect binary data format: the array ends too early")
		return make([]byte, 4)
	}
	field, d.rest = d.rest[:n], d.rest[n:]
	return field
}

func (d *arrayDecoder) readInt32() int { return int(int32(binary.BigEndian.Uint32(d.take(4)))) }

func (d *arrayDecoder) readBinary() {
	dimensions, _, oid, count := d.readInt32(), d.readInt32(), uint32(d.readInt32()), 0
	switch {
	case oid != d.element.OID():
		d.Fail(pgerr.DatatypeMismatch, "binary data has array element type %d instead of expected %d", oid, d.element.OID())
	case dimensions == 1:
		count, _ = d.readInt32(), d.readInt32() // the lower bound does not matter to ANY
	case dimensions > 1:
		d.Unsupported("an array of several dimensions")
	}
	for i := 0; i < count && d.Err == nil; i++ {
		if length := d.readInt32(); length == -1 {
			d.add(nil, true)
		} else {
			d.add(d.take(length), false)
		}
	}
	if dimensions < 0 || count < 0 || len(d.rest) > 0 {
		d.Fail(pgerr.InvalidBinary, "incorrect binary data format in an array")
	}
}

const arraySpace = " \t\n\r\v\f"

// accept skips spaces, and consumes the next byte if it is c.
func (d *arrayDecoder) accept(c byte) (found bool) {
	d.rest, found = bytes.CutPrefix(bytes.TrimLeft(d.rest, arraySpace), []byte{c})
	return found
}

// readText reads a literal such as {1,"a b",NULL}, and reports whether it is well formed.
func (d *arrayDecoder) readText() bool {
	if d.accept('[') {
		d.Unsupported("an array with explicit bounds")
	}
	if !d.accept('{') {
		return false
	}
	for more := !d.accept('}'); more; more = !d.accept('}') {
		if d.count > 0 && !d.accept(',') {
			return false
		}
		if d.accept('{') {
			d.Unsupported("an array of several dimensions")
		}
		if d.Err != nil || !d.readTextElement() {
			return false
		}
	}
	return len(bytes.TrimLeft(d.rest, arraySpace)) == 0
}

func (d *arrayDecoder) readTextElement() bool {
	quoted := d.accept('"')
	var field []byte
	protected := 0 // bytes of field up to its last escaped one, which are never trimmed
	for ; len(d.rest) > 0; d.rest = d.rest[1:] {
		switch c := d.rest[0]; {
		case c == '\\' && len(d.rest) > 1:
			d.rest = d.rest[1:]
			protected = len(field) + 1
		case quoted && c == '"':
			d.add(field, false)
			return d.accept('"')
		case quoted:
		case c == '"' || c == '{':
			return false
		case c == ',' || c == '}':
			if field = field[:max(protected, len(bytes.TrimRight(field, arraySpace)))]; len(field) > 0 {
				d.add(field, protected == 0 && bytes.EqualFold(field, []byte("null")))
			}
			return len(field) > 0
		}
		field = append(field, d.rest[0])
	}
	return false
}
