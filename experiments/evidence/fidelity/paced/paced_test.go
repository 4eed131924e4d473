package paced

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/evidence/measured"
)

// The servers shared a busy machine. One that fell behind would have had fewer transactions in a cycle than its study.
func TestServersKeptTheirRates(t *testing.T) {
	servers := readServers()
	require.Len(t, servers, 8)
	for _, s := range servers {
		require.InEpsilon(t, s.config.Float("rate"), s.txns/s.seconds, 0.02, s.settings())
	}
}

func TestCheckpointDistanceIsThatOfPostgreSQL(t *testing.T) {
	for _, cycle := range measured.Read(measured.Paced) {
		distance, err := server{config: cycle}.checkpointBytes()
		require.NoError(t, err)

		// The first cycle starts inside a segment.
		if cycle.Text("trigger") == "wal" && cycle.Int("cycle") > 1 {
			require.InEpsilon(t, distance, cycle.Int("wal_bytes"), 0.01)
		} else {
			require.Less(t, cycle.Int("wal_bytes"), distance)
		}
	}
}
