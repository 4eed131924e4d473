package narrative

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// A kind without a figure would be missing from the summary of many seeds.
func TestEveryKindHasAFigure(t *testing.T) {
	source, err := os.ReadFile("statement.go")
	require.NoError(t, err)

	var declared, listed []Kind
	for _, match := range regexp.MustCompile(`Kind = "(.+?)"`).FindAllSubmatch(source, -1) {
		declared = append(declared, Kind(match[1]))
	}
	for _, f := range Figures {
		listed = append(listed, f.Kind)
	}
	require.Equal(t, declared, listed)
}
