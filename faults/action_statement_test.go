package faults

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestStatementDelay(t *testing.T) {
	const header = "tornpage plan 1\nscenario s\nseed 1\n"
	p, err := Parse("p", header+"at 1s delay db raft/node.go:42:7 20ms\n")
	require.NoError(t, err)
	require.Equal(t, StatementDelay{Host: "db", Place: "raft/node.go:42:7", Length: 20 * time.Millisecond}, p.Steps[0].Action)

	printed, err := Parse("p", Print(p))
	require.NoError(t, err)
	require.Equal(t, p, printed)

	_, ends := p.QuietAt()
	require.False(t, ends, "the step waits for a goroutine until a quiet step")

	for step, want := range map[string]string{
		"at 1s delay db main.go:42":             "the length of the delay",
		"at 1s delay db main.go:42 0s":          "must be above 0s",
		"at 1s for 1s delay db main.go:42 20ms": "takes no",
	} {
		_, err := Parse("p", header+step+"\n")
		require.ErrorContains(t, err, want, step)
	}
}
