package hotlog

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/internal/testtier"
)

func init() { testtier.Rapid(25) }

// TestCoverage: whatever a chunk has, none of its blocks is stored as zeros, and the
// mask gives its bytes back (rule HL10).
func TestCoverage(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var b []byte
		for _, word := range rapid.SliceOfN(rapid.Uint32Range(0, 4), 0, 9).Draw(t, "words") {
			b = append(b, bytes.Repeat([]byte{byte(word), 0, 0, 0}, rapid.SampledFrom([]int{2, 128, 300}).Draw(t, "times"))...)
		}
		b = b[:max(0, len(b)-rapid.IntRange(0, 7).Draw(t, "shorter"))]
		offset := 8 * rapid.IntRange(0, 200).Draw(t, "offset")
		stored := bytes.Clone(b)
		mask := coverage(stored, offset)
		for i := range len(b) - block + 1 {
			if (offset+i)%block == 0 {
				require.NotEqual(t, make([]byte, block), stored[i:i+block])
			}
		}
		cover(stored, mask)
		require.Equal(t, b, stored)
	})
}
