package checkers_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
)

// A write waits while the standby restarts at event 100, and a read on the new boot then misses it.
func TestRestartExcusesOnlyWhatTheOldBootApplied(t *testing.T) {
	const history = `tornpage history 1
contract read-your-writes
contract visible-on-wake
contract replica-rewinds
contract rewinds-miss-writes
boot db/1 1 end 0/8
boot db2/1 2 end 0/8 follower
boot db2/2 100 end 0/8 follower%s
durable 3 0/8
durable %d 0/100
commit 0/100 visible 9000 op 1
op 1 c1 n1 db/1 put k0=7 committed @0/100 50..9001
op 2 c1 n1 db2/2 view k0=0 committed @0/8 9100..9101
`
	for _, c := range []struct {
		applied  string
		syncedAt int
		want     checkers.Result
	}{
		{"", 60, checkers.Holds},
		{"", 8000, checkers.Broken},
		{" applied 0/100", 60, checkers.Holds},
		{" applied 0/8", 60, checkers.Broken},
	} {
		h, err := checkers.Parse(fmt.Sprintf(history, c.applied, c.syncedAt))
		require.NoError(t, err)
		require.Contains(t, h.String(), "100 end 0/8 follower"+c.applied+"\n")
		require.Equal(t, c.want, checkers.Worst(new(checkers.Checker).Check(h)).Result, "%+v", c)
	}
}
