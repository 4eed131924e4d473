package pglz_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/wal/pglz"
)

// compressible draws bytes with repetitions: pieces of what came before, runs,
// and noise.
func compressible(t *rapid.T) []byte {
	var b []byte
	for range rapid.IntRange(0, 60).Draw(t, "pieces") {
		switch n := rapid.IntRange(1, 400).Draw(t, "length"); rapid.IntRange(0, 2).Draw(t, "piece") {
		case 0:
			b = append(b, bytes.Repeat(rapid.SliceOfN(rapid.Byte(), 1, 3).Draw(t, "run"), n)...)
		case 1:
			b = append(b, rapid.SliceOfN(rapid.Byte(), 1, n).Draw(t, "noise")...)
		default:
			from := rapid.IntRange(0, len(b)).Draw(t, "from")
			b = append(b, b[from:min(from+n, len(b))]...)
		}
	}
	return b
}

// TestRoundTrip: what is compressed comes back, is shorter by a quarter, and
// stands behind what was there.
func TestRoundTrip(t *testing.T) {
	var warm pglz.Compressor
	rapid.Check(t, func(t *rapid.T) {
		src := compressible(t)
		keep := bytes.Clone(src)
		before := []byte("before")
		out, ok := warm.Compress(bytes.Clone(before), src)
		require.Equal(t, keep, src)
		require.Equal(t, before, out[:len(before)])
		if out = out[len(before):]; !ok {
			require.Empty(t, out)
			return
		}
		require.LessOrEqual(t, len(out), len(src)*3/4)
		var fresh pglz.Compressor
		again, _ := fresh.Compress(nil, src)
		require.Equal(t, out, again, "what it compressed before does not matter")
		got := bytes.Repeat([]byte{0xA5}, len(src)+1)
		require.NoError(t, pglz.Decompress(got[:len(src)], out))
		require.Equal(t, src, got[:len(src)])
		require.Equal(t, byte(0xA5), got[len(src)])
		require.Error(t, pglz.Decompress(make([]byte, len(src)+1), out))
		require.Error(t, pglz.Decompress(make([]byte, len(src)-1), out))
		require.Error(t, pglz.Decompress(make([]byte, len(src)), out[:len(out)-1]))
	})
}

// TestBytes: small inputs, item by item.
func TestBytes(t *testing.T) {
	for _, c := range []struct{ src, want string }{
		{strings.Repeat("a", 31), ""}, // below the least input
		// A control byte, a literal, and 31 bytes from one before.
		{strings.Repeat("a", 32), "02 61 0f010d"},
		// 17 bytes take two, 18 would take three.
		{strings.Repeat("a", 18) + strings.Repeat("b", 32), "0a 61 0e01 62 0f010d"},
		{strings.Repeat("abcd", 8), "10 61626364 0f040a"},
		// The longest match is 273 bytes.
		{strings.Repeat("z", 300), "06 7a 0f01ff 0f0108"},
	} {
		var z pglz.Compressor
		out, ok := z.Compress(nil, []byte(c.src))
		require.Equal(t, c.want != "", ok, "%q", c.src)
		require.Equal(t, strings.ReplaceAll(c.want, " ", ""), fmt.Sprintf("%x", out), "%q", c.src)
	}
}

// noise is n bytes in which no three follow each other twice.
func noise(n int) []byte {
	b := make([]byte, n)
	seen := map[[3]byte]bool{}
	state := uint32(1)
	for i := 0; i < n; {
		state = state*1664525 + 1013904223
		b[i] = byte(state >> 24)
		if i >= 2 {
			three := [3]byte(b[i-2 : i+1])
			if seen[three] {
				continue
			}
			seen[three] = true
		}
		i++
	}
	return b
}

// TestLimits: how far back a match lies, when the compressor gives up.
func TestLimits(t *testing.T) {
	var z pglz.Compressor
	try := func(src []byte) (n int, ok bool) {
		out, ok := z.Compress(nil, src)
		return len(out), ok
	}
	far := func(n int) []byte { // 64 bytes that come again n bytes later
		b := append(noise(n), noise(n)[:64]...)
		return append(append([]byte(nil), bytes.Repeat([]byte{7}, 8000)...), b...)
	}
	near, ok := try(far(4094))
	require.True(t, ok)
	beyond, ok := try(far(4095))
	require.True(t, ok)
	require.Greater(t, beyond, near+50)

	zeros := make([]byte, 100_000)
	_, ok = try(append(noise(900), zeros...))
	require.True(t, ok)
	_, ok = try(append(noise(1000), zeros...))
	require.False(t, ok, "nothing found in the first 1,024 bytes of output, control bytes included")

	_, ok = try(append(noise(180), zeros[:100]...))
	require.True(t, ok)
	_, ok = try(append(noise(200), zeros[:100]...))
	require.False(t, ok, "less than a quarter is saved")
}

// twin compresses with lists of all positions instead of a ring of entries.
func twin(src []byte) (out []byte, ok bool) {
	if len(src) < 32 {
		return nil, false
	}
	hash := twinHash(src)
	seen := map[int][]int{}
	most := len(src) * 75 / 100
	control, bit, matched := 0, 8, false
	for at := 0; at < len(src); {
		if len(out) >= most || !matched && len(out) >= 1024 {
			return nil, false
		}
		back, n := twinMatch(src, at, seen[hash(at)])
		if bit == 8 {
			control, bit = len(out), 0
			out = append(out, 0)
		}
		switch {
		case n < 3:
			n = 1
			out = append(out, src[at])
		case n > 17:
			out[control] |= 1 << bit
			out = append(out, byte(back>>8<<4|15), byte(back), byte(n-18))
			matched = true
		default:
			out[control] |= 1 << bit
			out = append(out, byte(back>>8<<4|(n-3)), byte(back))
			matched = true
		}
		bit++
		for ; n > 0; n-- {
			seen[hash(at)] = append(seen[hash(at)], at)
			at++
		}
	}
	return out, len(out) < most
}

func twinHash(src []byte) func(at int) int {
	size := 8192
	for _, n := range []int{1024, 512, 256, 128} {
		if len(src) < n {
			size = 4 * n
		}
	}
	return func(at int) int {
		h := int(int8(src[at]))
		if len(src)-at >= 4 {
			h = h<<6 ^ int(int8(src[at+1]))<<4 ^ int(int8(src[at+2]))<<2 ^ int(int8(src[at+3]))
		}
		return h & (size - 1)
	}
}

// twinMatch looks through earlier positions, the newest last.
func twinMatch(src []byte, at int, list []int) (back, n int) {
	good := 128
	for i := len(list) - 1; i >= 0 && at-list[i] < 4095; i-- {
		k := 0
		for k < 273 && at+k < len(src) && src[at+k] == src[list[i]+k] {
			k++
		}
		if k > n {
			back, n = at-list[i], k
		}
		if n >= good { // whoever is the last is followed by none that could be better
			break
		}
		good -= good * 10 / 100
	}
	return back, n
}

func TestTwin(t *testing.T) {
	var z pglz.Compressor
	rapid.Check(t, func(t *rapid.T) {
		src := compressible(t)
		want, ok := twin(src)
		got, also := z.Compress(nil, src)
		require.Equal(t, ok, also)
		if ok {
			require.Equal(t, want, got)
		}
	})
}

// FuzzDecompress: any bytes give an error or what compressing gives again.
func FuzzDecompress(f *testing.F) {
	var z pglz.Compressor
	for _, src := range []string{strings.Repeat("a", 300), strings.Repeat("abcdefg", 40), "12345678" + strings.Repeat("\x00", 90)} {
		out, ok := z.Compress(nil, []byte(src))
		require.True(f, ok)
		f.Add(out, len(src))
	}
	f.Add([]byte{1, 0, 0}, 3)
	f.Add([]byte{1, 0x0f, 1}, 300)
	f.Fuzz(func(t *testing.T, src []byte, n int) {
		n &= 1<<14 - 1
		dst := make([]byte, n+8)
		if pglz.Decompress(dst[:n:n], src) == nil {
			out, ok := z.Compress(nil, dst[:n])
			if ok {
				again := make([]byte, n)
				require.NoError(t, pglz.Decompress(again, out))
				require.Equal(t, dst[:n], again)
			}
		}
		require.Equal(t, make([]byte, 8), dst[n:])
	})
}

// FuzzCompress: any bytes come back.
func FuzzCompress(f *testing.F) {
	f.Add([]byte(strings.Repeat("a", 300)))
	f.Add(noise(2000))
	f.Fuzz(func(t *testing.T, src []byte) {
		var z pglz.Compressor
		out, ok := z.Compress(nil, src)
		if !ok {
			return
		}
		got := make([]byte, len(src))
		require.NoError(t, pglz.Decompress(got, out))
		require.Equal(t, src, got)
	})
}

// rows is about a page of rows.
func rows() []byte {
	var b []byte
	for i := range 60 {
		b = append(b, fmt.Sprintf("%8d%08x%-100s", i, uint64(i)*2654435761, "row")...)
	}
	return b
}

func BenchmarkCompress(b *testing.B) {
	src := rows()
	var z pglz.Compressor
	out := make([]byte, 0, len(src))
	b.SetBytes(int64(len(src)))
	b.ReportAllocs()
	for b.Loop() {
		z.Compress(out, src)
	}
}

func BenchmarkDecompress(b *testing.B) {
	src := rows()
	var z pglz.Compressor
	out, _ := z.Compress(nil, src)
	b.SetBytes(int64(len(src)))
	b.ReportAllocs()
	for b.Loop() {
		if err := pglz.Decompress(src, out); err != nil {
			b.Fatal(err)
		}
	}
}

func TestNoAllocation(t *testing.T) {
	src := rows()
	z := &pglz.Compressor{}
	out := make([]byte, 0, len(src))
	packed, ok := z.Compress(out, src)
	require.True(t, ok)
	require.Zero(t, testing.AllocsPerRun(100, func() {
		z.Compress(out, src)
		_ = pglz.Decompress(src, packed)
	}))
}
