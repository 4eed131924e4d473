package bundle

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParseLimitsLines(t *testing.T) {
	_, err := Parse("x", []byte(header+"1"+strings.Repeat("\n", maxLines+1)))
	require.ErrorContains(t, err, "more than 4 million lines")
}
