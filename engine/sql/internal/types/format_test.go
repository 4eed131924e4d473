package types

import (
	"bytes"
	"errors"
	"testing"

	"github.com/shopspring/decimal"
	"github.com/stretchr/testify/require"

	"tornpage/engine/row"
)

// FuzzDecode checks that whatever decodes comes back unchanged through both formats.
func FuzzDecode(f *testing.F) {
	for _, seed := range []string{"-12", "0.00120", "1e-7", "10000", "yes", `\x00ff`, `a\\\001`, "1999-12-31 23:59:59.5+01", "\x00\x01\xff\xff\x40\x00\x00\x02\x13\x88",
		"{a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11}", `{"bb": [1.50e1, null], "a": "\ud83d\ude00\n"}`, "\x01[]", "3.4e38", "\x7f\xc0\x00\x01",
		"\x00\x00\x00\x00\x00\x00\x30\x30"} {
		f.Add([]byte(seed), false)
		f.Add([]byte(seed), true)
	}
	f.Fuzz(func(t *testing.T, data []byte, binaryInput bool) {
		for typ := range typeProperties {
			v, err := typ.Decode(data, binaryInput)
			if err != nil || Storage(typ) == 0 {
				continue
			}
			for _, binaryFormat := range []bool{false, true} {
				again, err := typ.Decode(typ.Append(nil, v, binaryFormat), binaryFormat)
				require.NoError(t, err, typ)
				require.True(t, v.N == again.N && bytes.Equal(v.B, again.B), "%v: %v became %v", typ, v, again)
			}
		}
	})
}

func FuzzNumericOrder(f *testing.F) {
	f.Add(int64(-12), int64(-123), int8(0), int8(-1))
	f.Add(int64(10), int64(1), int8(0), int8(1))
	f.Add(int64(0), int64(1), int8(0), int8(-100))
	f.Fuzz(func(t *testing.T, a, b int64, exponentA, exponentB int8) {
		x, y := decimal.New(a, int32(exponentA)), decimal.New(b, int32(exponentB))
		encodedX, errX := NewNumeric(x, 128)
		encodedY, errY := NewNumeric(y, 130)
		require.NoError(t, errors.Join(errX, errY))
		require.Equal(t, x.Cmp(y), row.Compare(encodedX, encodedY))
	})
}
