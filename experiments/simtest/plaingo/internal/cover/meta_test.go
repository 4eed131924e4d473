package cover

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// metaFile returns a meta-data file with one package, which has one function.
func metaFile(path string) []byte {
	table := slices.Concat([]byte{2, 0, byte(len(path))}, []byte(path))
	function := uint32(packageHeaderSize + 4 + len(table))
	pkg := slices.Concat(words(function+1, 0, 1, 0, 0, 0, 0, 0, 0, 1, 1, function), table, []byte{7})

	const start = fileHeaderSize + 16
	header := words(0, 1, uint32(start+len(pkg)), 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, start, 0, uint32(len(pkg)), 0)
	return slices.Concat(header, pkg)
}

func TestPackagesGetAnotherPath(t *testing.T) {
	changed, err := withPackagePath(metaFile("store"), "store/simtest")
	require.NoError(t, err)
	require.Equal(t, metaFile("store/simtest")[fileHeaderSize+16:], changed[le.Uint64(changed[fileHeaderSize:]):])

	_, err = withPackagePath(metaFile("store")[:100], "store/simtest")
	require.ErrorIs(t, err, errDamagedMeta)
}

func FuzzMeta(f *testing.F) {
	f.Add(metaFile("store"))
	f.Fuzz(func(_ *testing.T, meta []byte) { _, _ = withPackagePath(meta, "store/simtest") })
}
