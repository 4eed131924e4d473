package run_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
)

func TestCauseIgnoresHexadecimalNumbers(t *testing.T) {
	for format, want := range map[string]string{
		"block 7: checksum %04x, want %04x":   "block #: checksum #, want #",
		"record has %08x instead of %08X":     "record has # instead of #",
		"pointer %#x is not %#x":              "pointer # is not #",
		"half-dead leaf at 0/%X, flags %04x":  "half-dead leaf at #, flags #",
		"c3 waited %d.5ms for a feed of %d":   "c# waited # for a feed of #",
		"segment-%016x-%016x has been added.": "segment-#-# has been added.",
	} {
		for _, n := range []uint32{0x0, 0x7, 0x1234, 0x1a2b, 0xa12b, 0xbeef, 0xfadedace} {
			verdict := checkers.Verdict{Result: checkers.Broken, What: fmt.Sprintf(format, n, n)}
			assert.Equal(t, want, run.GroupOf(verdict).Cause)
		}
	}
}
