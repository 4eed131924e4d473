package encrypt_test

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/encrypt"
	"tornpage/engine/host"
	"tornpage/sim"
)

func FuzzUnwrap(f *testing.F) {
	master := encrypt.MasterKey{1}
	wrapped, err := master.NewDataKey(strings.NewReader(strings.Repeat("k", 100)))
	require.NoError(f, err)
	key, err := master.Unwrap(wrapped)
	require.NoError(f, err)
	require.False(f, bytes.Contains(wrapped, key[:]))
	_, err = encrypt.MasterKey{2}.Unwrap(wrapped)
	require.ErrorIs(f, err, encrypt.ErrWrongKey)

	f.Add([]byte(wrapped))
	f.Add([]byte(wrapped[:5]))
	f.Fuzz(func(t *testing.T, b []byte) {
		_, err := master.Unwrap(b)
		require.Equal(t, bytes.Equal(b, wrapped), err == nil)
	})
}

// fileModel compares an encrypted file with its plaintext versions since the last sync.
type fileModel struct {
	world    *sim.World
	machine  host.Machine
	versions [][]byte
}

func (m *fileModel) boot() {
	m.world.PowerOn("m")
	m.world.Boot("p")
	m.world.Run(m.world.Now() + time.Second)
}

// do runs op on a new handle of the file.
func (m *fileModel) do(t *rapid.T, op func(host.File) error) {
	err := host.ErrTimeout
	m.machine.Go("test", func() {
		var f host.File
		if f, err = m.machine.Disk("d").Open("f", host.ClassControl, true); err == nil {
			err = op(f)
		}
	})
	m.world.Run(m.world.Now() + time.Second)
	require.Nil(t, m.world.Failure())
	require.NoError(t, err)
}

func (m *fileModel) read(t *rapid.T, off, length int) []byte {
	b := make([]byte, length)
	m.do(t, func(f host.File) error {
		n, err := f.ReadAt(b, int64(off))
		if b = b[:n]; n < max(length, 1) && err == io.EOF {
			return nil
		}
		return err
	})
	return b
}

func (m *fileModel) current() []byte { return m.versions[len(m.versions)-1] }

func resized(b []byte, size int) []byte { return slices.Concat(b, make([]byte, size+1))[:size] }

// offset prefers the end of the file.
func (m *fileModel) offset(t *rapid.T) int {
	end := len(m.current())
	return rapid.OneOf(rapid.IntRange(max(0, end-20), end+20), rapid.IntRange(0, 1500)).Draw(t, "offset")
}

func (m *fileModel) Write(t *rapid.T) {
	off, b := m.offset(t), bytes.Repeat([]byte{rapid.Byte().Draw(t, "byte")}, rapid.IntRange(1, 700).Draw(t, "length"))
	m.writeAt(t, b, off)
}

func (m *fileModel) writeAt(t *rapid.T, b []byte, off int) {
	m.do(t, func(f host.File) error {
		_, err := f.WriteAt(b, int64(off))
		return err
	})
	next := resized(m.current(), max(len(m.current()), off+len(b)))
	copy(next[off:], b)
	m.versions = append(m.versions, next)
}

func (m *fileModel) Truncate(t *rapid.T) { m.resize(t, m.offset(t)) }

func (m *fileModel) resize(t *rapid.T, size int) {
	m.do(t, func(f host.File) error { return f.Truncate(int64(size)) })
	m.versions = append(m.versions, resized(m.current(), size))
}

func (m *fileModel) Sync(t *rapid.T) {
	m.do(t, host.File.Sync)
	m.versions = [][]byte{m.current()}
}

func (m *fileModel) PowerCut(t *rapid.T) {
	m.world.PowerOff("m")
	m.boot()
	got := m.read(t, 0, 1<<16)
	require.True(t, slices.ContainsFunc(m.versions, func(v []byte) bool { return len(v) == len(got) }), "size %d", len(got))
	for i, b := range got {
		if !slices.ContainsFunc(m.versions, func(v []byte) bool { return i < len(v) && v[i] == b || i >= len(v) && b == 0 }) {
			t.Fatalf("byte %d is %d, which it has not been since the last sync", i, b)
		}
	}
	m.versions = [][]byte{got}
}

func (m *fileModel) Check(t *rapid.T) {
	want := m.current()
	require.Equal(t, want, m.read(t, 0, len(want)+40))
	require.Equal(t, want[len(want)/3:][:len(want)/2], m.read(t, len(want)/3, len(want)/2))
}

// newFileModel returns an empty file. The caller closes its world.
func newFileModel(t *rapid.T) *fileModel {
	m := &fileModel{versions: [][]byte{{}}}
	var err error
	m.world, err = sim.New(sim.Config{Seed: rapid.Uint64().Draw(t, "seed"),
		Machines: []sim.Machine{{Name: "m", Zone: "a", Disks: []sim.Disk{{Name: "d"}}}},
		Hosts: []sim.Host{{Name: "p", Machine: "m", Boot: func(machine host.Machine) {
			m.machine = encrypt.Attach(machine, encrypt.Config{})
			machine.Sleep(24 * time.Hour)
		}}}})
	require.NoError(t, err)

	m.boot()
	m.do(t, func(host.File) error { return m.machine.Disk("d").SyncDir() })
	return m
}

func TestFileUnderPowerCuts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := newFileModel(t)
		defer m.world.Close()
		t.Repeat(rapid.StateMachineActions(m))
	})
}

// A lost append must not reappear if the file shrinks and then grows, and only the last size survives.
func TestLostAppendStaysLost(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := newFileModel(t)
		defer m.world.Close()

		for range 10 {
			m.resize(t, 40)
			m.Sync(t)
			m.writeAt(t, []byte("an append"), 40)
			m.PowerCut(t)

			m.resize(t, 16)
			m.resize(t, 100)
			m.PowerCut(t)
		}
	})
}
