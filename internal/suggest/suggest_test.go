package suggest

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestClosest(t *testing.T) {
	names := []string{"fpw", "wal.flushed", "wal.buffer", "pool.pages", "a"}
	for name, want := range map[string]string{
		"wal.flushd": "wal.flushed", "FPW": "fpw", "fwp": "fpw", "pool": "pool.pages",
		"wal": "", "b": "", "": "", "checkpoint": "",
	} {
		require.Equal(t, want, Closest(name, names), name)
	}
}

func TestUnknown(t *testing.T) {
	names := []string{"kill", "boot"}
	require.EqualError(t, Unknown("action", "kil", names), `unknown action "kil"; did you mean "kill"?`)
	require.EqualError(t, Unknown("action", "crash", names), `unknown action "crash"; available: kill, boot`)
}
