package types

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNumericInput(t *testing.T) {
	smallest := "0." + strings.Repeat("0", MaxScale-1) + "1"
	longest := "-" + strings.Repeat("9", MaxDigits) + "." + strings.Repeat("9", MaxScale)
	for _, c := range []struct{ input, want string }{
		{"+.50", "0.50"},
		{"-.5E+1", "-5"},
		{"010.", "10"},
		{"1.50e-02", "0.0150"},
		{"0e-12336", "0." + strings.Repeat("0", 12336)},
		{"-0.0e2000", "0"},
		{"1e-16383", smallest},
		{smallest + "e16383", "1"},
		{longest, longest},
	} {
		v, err := Numeric.Decode([]byte(c.input), false)
		require.NoError(t, err, "%.20s", c.input)

		for _, binaryFormat := range []bool{false, true} {
			again, err := Numeric.Decode(Numeric.Append(nil, v, binaryFormat), binaryFormat)
			require.NoError(t, err, "%.20s", c.input)
			require.Equal(t, c.want, string(Numeric.Append(nil, again, false)))
		}
	}

	for _, input := range []string{"1e-16384", smallest + "0", "1e1000", "0.1e-2147483648", "1e99999999999999999999"} {
		_, err := Numeric.Decode([]byte(input), false)
		require.ErrorContains(t, err, "out of range", "%.20s", input)
	}
}
