package format

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFormat(t *testing.T) {
	for want, got := range map[string]string{
		"0": Count(0), "999": Count(999), "1,000": Count(1000), "-100": Count(-100), "-100,000": Count(-100_000),
		"18,446,744,073,709,551,615": Count(uint64(math.MaxUint64)),
		"0 seeds":                    Plural(0, "seed"), "1 seed": Plural(1, "seed"), "2,000 seeds": Plural(2000, "seed"),
		"1000": Bytes(1000), "8KiB": Bytes(8 << 10), "2048TiB": Bytes(2 << 50),
		"7ns": Duration(7), "38.59ms": Duration(38586 * time.Microsecond), "250ms": Duration(250034 * time.Microsecond),
	} {
		require.Equal(t, want, got)
	}
}

func TestNumbers(t *testing.T) {
	for v, want := range map[float64]string{
		0: "0", 7: "7", 1234567: "1,234,567", -1234: "-1,234", 1234.56: "1,235", 99.999: "100", 12.3456: "12.35", 0.012345: "0.01235",
		0.00001234: "1.234e-05", 1e18: "1e+18", math.Inf(1): "∞",
	} {
		require.Equal(t, want, Number(v))
	}
	require.Equal(t, "?", Number(math.NaN()))
	require.Equal(t, "1.050", Ratio(1.05))
	require.Equal(t, "1 point", Plural(1, "point"))
}

func TestBar(t *testing.T) {
	require.Equal(t, "###", Bar("#", 3, 10, 10))
	require.Equal(t, "#", Bar("#", 0.001, 10, 10), "a small value is visible")
	require.Equal(t, "###", Bar("#", 0.1, 0.1, 3), "rounding does not exceed the width")
	require.Empty(t, Bar("#", 0, 10, 10))
	require.Empty(t, Bar("#", 0, 0, 10))
}

func TestWrap(t *testing.T) {
	require.Equal(t, "- 5 µs of\n  a\n  checkpointer\n  run", Wrap("- ", "  ", "5 µs of\n a checkpointer run", 9))
	require.Equal(t, "\x1b[1m> \x1b[0mab cd\nef", Wrap("\x1b[1m> \x1b[0m", "", "ab cd ef", 7), "colours take no columns")
}
