package store

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/host"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

func init() { testtier.Rapid(30) }

var roomy = Limits{TotalSize: 4 << 20, BlockSize: 1 << 20, MaxItems: 100}

// exercise checks what all stores have in common. It must not stop the test, because
// it runs in a task.
func exercise(t *testing.T, s Store) {
	expect := func(key byte, want []byte) {
		got, ok := s.Get(Key{key})
		assert.True(t, ok == (want != nil) && bytes.Equal(want, got), "key %d holds %.40q, want %.40q", key, got, want)
	}
	values := [][]byte{{}, []byte("plain"), []byte("\r\nEND\r\nflush_all\r\n\x00"), bytes.Repeat([]byte("long"), 100_000)}
	expect(0, nil)
	for i, value := range values {
		s.Set(Key{byte(i)}, []byte("replaced"), 0)
		s.Set(Key{byte(i)}, value, MaxTTL)
	}
	s.Set(Key{9}, make([]byte, MaxValue), 0) // too large with its header
	expect(9, nil)
	for i, value := range values {
		expect(byte(i), value)
	}
	s.Delete(Key{1})
	s.Delete(Key{1})
	expect(1, nil)
	expect(2, values[2])
	s.Clear()
	expect(2, nil)
}

func TestStores(t *testing.T) {
	var world *sim.World
	server := func(m host.Machine) {
		ServeMemcached(m, roomy)
		m.Sleep(time.Hour)
	}
	client := func(m host.Machine) {
		m.Sleep(time.Millisecond)
		for _, s := range []Store{NewShmem(m, roomy), NewMemcached(m, "memcached", time.Second)} {
			exercise(t, s)
			s.Set(Key{}, []byte("brief"), 2*time.Second)
			for _, want := range []bool{true, false} {
				m.Sleep(1500 * time.Millisecond)
				_, ok := s.Get(Key{})
				assert.Equal(t, want, ok)
			}
		}
		world.Stop()
	}
	world, err := sim.New(sim.Config{Machines: []sim.Machine{{Name: "m", Zone: "a"}},
		Hosts: []sim.Host{{Name: "memcached", Machine: "m", Boot: server}, {Name: "client", Machine: "m", Boot: client}}})
	require.NoError(t, err)
	defer world.Close()
	world.BootAll()
	require.Equal(t, sim.Stopped, world.Run(time.Minute), world.Failure())
}

// unmarked is enough of a machine for a Shmem without expiry.
type unmarked struct{ host.Machine }

func (unmarked) Mark(string) {}

func TestShmemEvictsOldestBlock(t *testing.T) {
	s := NewShmem(unmarked{}, Limits{TotalSize: 4 * itemOverhead, BlockSize: 2 * itemOverhead, MaxItems: 100})
	for key := range byte(5) {
		s.Get(Key{0}) // reading does not protect it
		s.Set(Key{key}, nil, 0)
	}
	for key, want := range []bool{false, false, true, true, true} {
		_, ok := s.Get(Key{byte(key)})
		require.Equal(t, want, ok, key)
	}
}

func TestShmemKeepsItsLimits(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		limits := Limits{TotalSize: rapid.Int64Range(256, 1024).Draw(t, "size"), BlockSize: 256, MaxItems: rapid.IntRange(1, 8).Draw(t, "items")}
		s, latest, keys := NewShmem(unmarked{}, limits), map[Key]int{}, rapid.ByteMax(12)
		t.Repeat(map[string]func(*rapid.T){
			"set": func(t *rapid.T) {
				key, size := Key{keys.Draw(t, "key")}, rapid.IntRange(1, 200).Draw(t, "size")
				s.Set(key, make([]byte, size), 0)
				latest[key] = size
				_, ok := s.Get(key)
				require.Equal(t, size+itemOverhead <= limits.BlockSize, ok)
			},
			"delete": func(t *rapid.T) {
				key := Key{keys.Draw(t, "key")}
				s.Delete(key)
				delete(latest, key)
			},
			"": func(t *rapid.T) {
				used := 0
				for key, it := range s.items {
					require.Len(t, it.value, latest[key])
					used += len(it.value) + itemOverhead
				}
				require.LessOrEqual(t, int64(used), limits.TotalSize)
				require.LessOrEqual(t, len(s.items), limits.MaxItems)
			},
		})
	})
}

// FuzzReader checks that the messages do not depend on how the stream is split.
func FuzzReader(f *testing.F) {
	f.Add([]byte("set k 0 0 4\r\na\r\nb\r\nget k\r\ndelete k\r\nflush_all\r\n"), uint8(0))
	f.Add([]byte("VALUE k 0 1\r\nx\r\nEND\r\nVALUE k 0 -1\r\n"), uint8(3))
	f.Fuzz(func(t *testing.T, data []byte, size uint8) {
		read := func(chunkSize int) (messages []string) {
			var r reader
			record := func(words [][]byte, value []byte) error {
				messages = append(messages, fmt.Sprintf("%q %q", words, value))
				return nil
			}
			for chunk := range slices.Chunk(data, chunkSize) {
				if err := r.feed(chunk, record); err != nil {
					return append(messages, err.Error())
				}
			}
			return messages
		}
		require.Equal(t, read(len(data)+1), read(int(size)+1))
	})
}
