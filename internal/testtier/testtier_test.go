package testtier

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPick(t *testing.T) {
	for tier, want := range map[string]int{"": 1, "quick": 1, "full": 100} {
		t.Setenv("TORNPAGE_TESTS", tier)
		require.Equal(t, want, Pick(1, 100), tier)
	}
	t.Setenv("TORNPAGE_TESTS", "ful")
	require.Panics(t, func() { Full() })
}
