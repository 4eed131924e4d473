package sim_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
)

func TestRestartsReuseTheLargestRoom(t *testing.T) {
	rooms := map[*byte]bool{}
	l := start(t, 1, node{"a", "z", func(m host.Machine) {
		room := m.Room(1 << 20)
		require.Zero(t, room[0])
		room[0], rooms[&room[0]] = 1, true
	}})
	for range 5 {
		l.must(t, l.Now()+time.Second)
		l.Boot("a")
	}
	require.EqualValues(t, 6, l.Boots("a"))
	require.Len(t, rooms, 1)
}
