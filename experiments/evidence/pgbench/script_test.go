package pgbench

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/workload/pgrand"
)

func TestParseScript(t *testing.T) {
	for _, name := range []string{"tpcb", "simple", "zipf-1.1", "zipfperm-1.1"} {
		s, err := ParseScript(name)
		require.NoError(t, err)
		require.Equal(t, name, s.Name)
		r := pgrand.Client0(1)
		for range 100 {
			d := s.draw(&r, 2)
			require.True(t, d.aid >= 1 && d.aid <= 200_000 && d.tid >= 1 && d.tid <= 20 && d.bid >= 1 && d.bid <= 2 && d.delta >= -5000 && d.delta <= 5000)
		}
	}
	for _, name := range []string{"", "zipf", "zipf-1", "zipf-x", "tpcb-2", "select"} {
		_, err := ParseScript(name)
		require.ErrorContains(t, err, "no pgbench script", name)
	}
}
