package pgwal

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// endless is a line that never ends.
type endless struct{}

func (endless) Read(b []byte) (int, error) {
	return copy(b, strings.Repeat("A", min(len(b), 4096))), nil
}

func TestEndlessLineIsRefused(t *testing.T) {
	p := &textParser{reader: &reader{}}
	err := p.parse("dump", io.MultiReader(strings.NewReader("rmgr: "), endless{}))
	require.ErrorContains(t, err, "line 1: the line is longer than 32 MiB")
}
