package filecache

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// put stores the key itself, repeated to 100 bytes or more, in an entry of 116 bytes.
func put(c Cache, key string) error {
	file, err := c.Put(key, 116, func(w io.Writer) ([]byte, error) {
		_, err := io.WriteString(w, strings.Repeat(key, 100))
		return []byte("meta"), err
	})
	if err != nil {
		return err
	}
	return file.Close()
}

func get(c Cache, key string) error {
	file, metadata, err := c.Get(key, io.Discard)
	if err != nil {
		return err
	}
	payload := make([]byte, 100)
	if _, err = file.ReadAt(payload, 0); string(payload) != strings.Repeat(key, 100) || string(metadata) != "meta" {
		err = errors.New("wrong contents")
	}
	return errors.Join(err, file.Close())
}

func age(t *testing.T, path string, by time.Duration) {
	require.NoError(t, os.Chtimes(path, time.Time{}, time.Now().Add(-by)))
}

func TestEviction(t *testing.T) {
	c := Cache{filepath.Join(t.TempDir(), "new"), 300}
	require.ErrorIs(t, get(c, "a"), fs.ErrNotExist)
	require.NoError(t, errors.Join(put(c, "a"), put(c, "b")))
	foreign, killed := filepath.Join(c.Dir, "notes.entry"), c.path("z")+".123"
	require.NoError(t, errors.Join(os.WriteFile(foreign, nil, 0o600), os.WriteFile(killed, nil, 0o600)))
	for path, by := range map[string]time.Duration{c.path("a"): 2 * time.Hour, c.path("b"): time.Hour, foreign: 2 * maxUnused, killed: time.Hour} {
		age(t, path, by)
	}
	require.NoError(t, errors.Join(get(c, "a"), put(c, "c"), get(c, "a"), get(c, "c")))
	require.Zero(t, c.Size("b"), "it was used least recently")
	require.NoFileExists(t, killed)

	age(t, c.path("a"), 2*maxUnused)
	c.Limit = 1000
	require.NoError(t, put(c, "d"))
	require.Zero(t, c.Size("a"))
	require.ErrorContains(t, put(Cache{c.Dir, 100}, "e"), "exceed the cache's limit")
	_, err := c.Put("f", 1, func(io.Writer) ([]byte, error) { return nil, io.ErrClosedPipe })
	require.ErrorIs(t, err, io.ErrClosedPipe)

	count, size, err := c.Clear()
	require.NoError(t, err)
	require.Equal(t, [2]int64{2, 232}, [2]int64{int64(count), size})
	require.FileExists(t, foreign)
}

func TestConcurrentUse(t *testing.T) {
	c := Cache{t.TempDir(), 250}
	var g errgroup.Group
	for _, key := range strings.Split("aabbccdd", "") {
		g.Go(func() error {
			for range 20 {
				_ = put(c, key) // another may evict it at once
				if err := get(c, key); err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
					return err
				}
			}
			return nil
		})
	}
	require.NoError(t, g.Wait())
}

// FuzzDamage truncates an entry and changes one of its bytes.
func FuzzDamage(f *testing.F) {
	for _, seed := range [][3]uint8{{116, 0, 0}, {0, 0, 0}, {11, 0, 0}, {115, 0, 0}, {116, 5, 1}, {116, 101, 1}, {116, 110, 128}, {116, 115, 1}} {
		f.Add(seed[0], seed[1], seed[2])
	}
	f.Fuzz(func(t *testing.T, length, at, flip uint8) {
		c := Cache{t.TempDir(), 1000}
		require.NoError(t, put(c, "a"))
		whole, err := os.ReadFile(c.path("a"))
		require.NoError(t, err)
		damaged := bytes.Clone(whole)
		damaged[int(at)%len(whole)] ^= flip
		damaged = damaged[:min(int(length), len(whole))]
		require.NoError(t, os.WriteFile(c.path("a"), damaged, 0o600))
		if err := get(c, "a"); bytes.Equal(whole, damaged) {
			require.NoError(t, err)
		} else {
			require.ErrorIs(t, err, ErrDamaged)
			require.Zero(t, c.Size("a"))
		}
	})
}
