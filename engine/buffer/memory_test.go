package buffer

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/engine/page"
)

// roomCounter is a machine that adds up the memory which it hands out.
type roomCounter struct {
	host.Machine
	bytes int
}

func (m *roomCounter) Room(size int) []byte {
	m.bytes += size
	return m.Machine.Room(size)
}

// An engine may restart thousands of times in a run, and read only a few pages each time.
func TestPoolAllocatesOnlyThePagesThatItUses(t *testing.T) {
	const frames = 8192
	k := &talk{}
	k.boot(t)
	defer k.w.Close()
	m := &roomCounter{Machine: k.m}
	k.m = m
	k.frames(frames, 0)
	require.Zero(t, m.bytes)

	memory := map[*page.Page]bool{}
	use := func(pages int) {
		m.Go("reader", func() {
			for block := range pages {
				f, err := k.pool.Pin(id(block))
				require.NoError(t, err)
				memory[f.Page()] = true
				k.pool.Unpin(f)
			}
		})
		k.w.Run(k.w.Now() + time.Second)
	}

	use(3)
	require.Len(t, memory, 3)
	require.Equal(t, pagesPerRoom*page.Size, m.bytes)

	use(2 * frames)
	require.Len(t, memory, frames)
	require.Equal(t, frames*page.Size, m.bytes)
}
