package wire_test

import (
	"encoding/binary"
	"hash/crc32"
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/page"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// kinds is how many kinds of messages there are: the first that Encode refuses
// ends them.
func kinds() (n wire.Kind) {
	defer func() { _ = recover() }()
	for n = 1; ; n++ {
		wire.Encode(nil, &wire.Message{Kind: n})
	}
}

func anyMessage(t *rapid.T) *wire.Message {
	u32 := func(name string) uint32 { return rapid.Uint32().Draw(t, name) }
	u64 := func(name string) uint64 { return rapid.Uint64().Draw(t, name) }
	lsn := func(name string) wal.LSN { return wal.LSN(u64(name)) }
	m := &wire.Message{
		Kind:   wire.Kind(rapid.IntRange(1, int(kinds())-1).Draw(t, "kind")),
		Status: wire.Status(rapid.IntRange(0, int(wire.Unknown)).Draw(t, "status")),
		Group:  u32("group"), Member: u32("member"), Count: u32("count"), Groups: u32("groups"), Next: u32("next"),
		Epoch: u64("epoch"), Owner: u64("owner"), ID: u64("id"), Born: u64("born"),
		Page: page.ID{Rel: page.Rel(u32("rel")), Block: u32("block")},
		At:   lsn("at"), Need: lsn("need"), SCL: lsn("scl"), VDL: lsn("vdl"), Floor: lsn("floor"),
		Config: rapid.SliceOfN(rapid.Byte(), 0, 100).Draw(t, "config"),
		Body:   rapid.SliceOfN(rapid.Byte(), 0, 100).Draw(t, "body"),
	}
	for range rapid.IntRange(0, 4).Draw(t, "spans") {
		m.History = append(m.History, wire.Span{Epoch: u64("span"), End: lsn("end")})
	}
	return m
}

// TestMessage: what Decode gives is what Encode was given, as far as the kind has
// the field (M1), also into a message that had another one.
func TestMessage(t *testing.T) {
	var got wire.Message
	rapid.Check(t, func(t *rapid.T) {
		m := anyMessage(t)
		b := wire.Encode(nil, m)
		require.NoError(t, wire.Decode(b, &got))
		require.Equal(t, b, wire.Encode(nil, &got), "a field was encoded and not decoded")
		was, is := reflect.ValueOf(*m), reflect.ValueOf(got)
		for i := range was.NumField() {
			if got.Kind == wire.Piece && was.Type().Field(i).Name == "Page" {
				require.Equal(t, m.Page.Block, got.Page.Block) // the part's number
				continue
			}
			if f := is.Field(i); !f.IsZero() && !(f.Kind() == reflect.Slice && f.Len() == 0) {
				require.Equal(t, was.Field(i).Interface(), f.Interface(), was.Type().Field(i).Name)
			}
		}
	})
}

// TestDamage: one changed bit is found, and a datagram that was cut short (M2).
func TestDamage(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := wire.Encode(nil, anyMessage(t))
		bit := rapid.IntRange(0, 8*len(b)-1).Draw(t, "bit")
		b[bit/8] ^= 1 << (bit % 8)
		var m wire.Message
		require.Error(t, wire.Decode(b, &m))
		b[bit/8] ^= 1 << (bit % 8)
		require.Error(t, wire.Decode(b[:rapid.IntRange(0, len(b)-1).Draw(t, "length")], &m))
	})
}

// FuzzMessage gives Decode anything with a checksum that fits. What it accepts has
// one encoding.
func FuzzMessage(f *testing.F) {
	for kind := wire.Kind(1); kind < kinds(); kind++ {
		m := wire.Message{Kind: kind, History: []wire.Span{{Epoch: 1, End: 2}}, Config: []byte("config"), Body: []byte("body")}
		f.Add(byte(kind), wire.Encode(nil, &m)[8:])
		f.Add(byte(kind), wire.AppendNested(nil, &m))
	}
	f.Fuzz(func(t *testing.T, kind byte, fields []byte) {
		b := append(wire.Encode(nil, &wire.Message{Kind: 1})[:8:8], fields...)
		b[3] = kind
		table := crc32.MakeTable(crc32.Castagnoli)
		binary.LittleEndian.PutUint32(b[4:], crc32.Update(crc32.Checksum(b[:4], table), table, b[8:]))
		var m wire.Message
		if wire.Decode(b, &m) == nil {
			require.Equal(t, b, wire.Encode(nil, &m))
		}
		if nested, err := wire.DecodeNested(fields); err == nil && len(nested) == 1 {
			require.Equal(t, fields, wire.AppendNested(nil, &nested[0]))
		}
	})
}
