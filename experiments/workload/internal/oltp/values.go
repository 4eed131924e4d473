package oltp

import (
	"math/bits"

	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/workload/session"
)

// Alphabets for RandomText.
const (
	Digits       = "0123456789"
	Alphanumeric = Digits + "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
)

// Int returns an int4 value.
func Int(n int64) row.Value { return row.NewInt4(int32(n)) }

// Between draws a number from least to most, both included.
func Between(r *host.Rand, least, most int64) int64 { return least + int64(r.N(uint64(most-least+1))) }

// RandomText draws n characters of an alphabet of at most 64.
func RandomText(r *host.Rand, alphabet string, n int64) []byte {
	text := make([]byte, n)
	var digit, rest uint64
	for i := range text {
		if i%8 == 0 {
			rest = r.Uint64()
		}
		digit, rest = bits.Mul64(rest, uint64(len(alphabet)))
		text[i] = alphabet[digit]
	}
	return text
}

// Index returns a non-unique index on the given columns.
func Index(name string, columns ...int) row.Index {
	return row.Index{Name: name, Columns: session.PrimaryKey(name, columns...).Columns}
}
