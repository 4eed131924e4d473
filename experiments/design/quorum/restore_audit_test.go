package quorum

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
)

// A late fault can make a timeout undecided, which must not hide a restore with wrong contents.
func TestWrongCopyReplacesTimeout(t *testing.T) {
	timeout := checkers.Verdict{Check: "restore", Result: checkers.Broken, Evidence: checkers.Evidence{TimedOut: true}}
	l := restorer{state: timeout}

	l.broken("the backup does not reach the target")
	require.Equal(t, timeout, l.state, "this follows from the timeout")

	l.wrongCopy("row 1 is missing")
	l.wrongCopy("row 2 is missing")
	require.Equal(t, checkers.Verdict{Check: "restore", Result: checkers.Broken, What: "row 1 is missing"}, l.state)
}
