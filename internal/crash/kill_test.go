package crash

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// onlyFinding runs the default search, which must find one cause. Its saved image must replay.
func onlyFinding(t *testing.T, r *Recording, model Model, check func(Image) error) *Finding {
	t.Helper()
	s := &Survey{Model: model, Seed: 1, Jobs: 1, Check: func(_ int, img Image) error { return check(img) }}
	s.Explore(t.Context(), r, 200, noDeadline)
	findings, _ := s.Group(t.Context(), time.Time{})
	require.Len(t, findings, 1)

	_, replayed, err := Decode(bytes.NewReader(encode(t, findings[0].Image)))
	require.NoError(t, err)
	require.Error(t, check(replayed))
	require.Equal(t, findings[0].Cause, replayed.Explain().Cause)
	require.Equal(t, findings[0].Fix, replayed.Explain().Fix)
	return findings[0]
}

func TestKillCutsWritesAtPageBoundaries(t *testing.T) {
	for name, c := range map[string]struct {
		offset, length int
		direct         bool
		sizes          []int64
	}{
		"within a page":    {offset: 100, length: 3996, sizes: []int64{100, 4096}},
		"whole page":       {offset: 4096, length: 4096, sizes: []int64{4096, 8192}},
		"small":            {offset: 4095, length: 2, sizes: []int64{4095, 4096, 4097}},
		"unaligned page":   {offset: 1, length: 4096, sizes: []int64{1, 4096, 4097}},
		"several":          {offset: 4000, length: 5000, sizes: []int64{4000, 4096, 8192, 9000}},
		"not in the cache": {offset: 3584, length: 1024, direct: true, sizes: []int64{3584, 4608}},
	} {
		b := NewBuilder()
		id := addFile(b, "log", bytes.Repeat([]byte("o"), c.offset))
		b.EndSetup()
		b.Add(Op{Kind: OpWrite, Inode: id, Offset: int64(c.offset), Data: bytes.Repeat([]byte("n"), c.length), Direct: c.direct})

		var sizes []int64
		images, _ := b.Images(Kill, 100, 1)
		for img := range images {
			sizes = append(sizes, img.State.Inode(id).Size)
		}
		require.ElementsMatch(t, c.sizes, sizes, name)
	}
}

// Two of the records cross a page boundary, and a power failure can tear every one.
func TestTornSmallRecordNeedsOnlyAKill(t *testing.T) {
	record := []byte("a record.\n")
	b := NewBuilder()
	id := addFile(b, "log", nil)
	b.EndSetup()
	for i := range 1000 {
		addWrite(b, "log", int64(i*len(record)), record)
		b.Add(Op{Kind: OpSync, Inode: id})
	}

	for _, model := range Models {
		f := onlyFinding(t, b.Recording, model, func(img Image) error {
			if len(bytes.ReplaceAll(content(img.State, "log"), record, nil)) > 0 {
				return errors.New("partial record")
			}
			return nil
		})
		require.Equal(t, TornWrite, f.Mechanism)
		require.Contains(t, f.Summary(), "Killing the process is enough")
	}
}

func TestKillIgnoresSectorSize(t *testing.T) {
	for _, isFormat6 := range []bool{false, true} {
		b := NewBuilder()
		id := addFile(b, "page", bytes.Repeat([]byte("o"), 8192))
		b.EndSetup()
		addWrite(b, "page", 0, bytes.Repeat([]byte("n"), 8192))
		b.SectorSize, b.BeforeFormat7 = 16<<10, isFormat6

		_, saved, err := Decode(bytes.NewReader(encode(t, b.Final())))
		require.NoError(t, err)
		require.EqualValues(t, 8192, saved.State.Inode(id).Size)

		torn := false
		images, _ := saved.Recording.Images(Kill, 100, 1)
		for img := range images {
			torn = torn || bytes.Contains(content(img.State, "page"), []byte("no"))
		}
		require.Equal(t, !isFormat6, torn, "a finding of format 6 keeps its rules")
	}
}
