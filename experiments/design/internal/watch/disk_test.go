package watch_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/experiments/design/internal/watch"
)

// stubDisk is a disk and its one file. during runs inside each sync, which returns syncErr.
type stubDisk struct {
	host.Disk
	host.File
	during  func()
	syncErr error
}

func (s *stubDisk) Open(string, host.FileClass, bool) (host.File, error) { return s, nil }
func (s *stubDisk) List() ([]string, error)                              { return nil, nil }
func (s *stubDisk) SyncDir() error                                       { return nil }
func (s *stubDisk) WriteAt(b []byte, _ int64) (int, error)               { return len(b), nil }

func (s *stubDisk) Sync() error {
	if during := s.during; during != nil {
		s.during = nil
		during()
	}
	return s.syncErr
}

func TestWhenAWriteIsDurable(t *testing.T) {
	durable, stub := "", new(stubDisk)
	d := watch.Disk{Writing: func(_ *watch.File, b []byte, _ int64) func() {
		text := string(b)
		return func() { durable += text }
	}}
	var disk host.Disk
	var f host.File
	boot := func() {
		disk = d.Wrap(stub, func() uint64 { return 0 })
		f, _ = disk.Open("log", host.ClassWAL, true)
	}
	write := func(text string) { _, _ = f.WriteAt([]byte(text), 0) }

	boot()
	write("a")
	require.NoError(t, f.Sync())
	require.Empty(t, durable, "the name is not synced")
	require.NoError(t, disk.SyncDir())
	require.Equal(t, "a", durable)

	write("b")
	stub.during = func() { write("c") }
	require.NoError(t, f.Sync())
	require.Equal(t, "ab", durable, "c was written after the sync began")

	stub.syncErr = host.ErrIO
	require.Error(t, f.Sync())
	stub.syncErr = nil
	require.NoError(t, f.Sync())
	require.Equal(t, "ab", durable, "a sync after a failed one proves nothing")
	require.False(t, d.Find("log").Synced())

	write("d")
	boot()
	write("e")
	require.NoError(t, f.Sync())
	require.Equal(t, "abe", durable, "d belongs to an earlier boot")

	f, _ = disk.Open("next", host.ClassWAL, true)
	write("f")
	require.NoError(t, f.Sync())
	boot()
	require.NoError(t, disk.SyncDir())
	require.Equal(t, "abe", durable, "a power failure may have lost the file of f")
}

func TestFileWhoseNameWasUndoneBeginsAnew(t *testing.T) {
	var d watch.Disk
	boot := func() host.Disk { return d.Wrap(new(stubDisk), func() uint64 { return 0 }) }
	_, err := boot().Open("log", host.ClassWAL, true)
	require.NoError(t, err)

	// The next boot does not find the file, syncs the directory, and creates it again.
	disk := boot()
	_, err = disk.List()
	require.NoError(t, err)
	require.NoError(t, disk.SyncDir())
	_, err = disk.Open("log", host.ClassWAL, true)
	require.NoError(t, err)

	require.False(t, d.Find("log").NameSynced())
}
