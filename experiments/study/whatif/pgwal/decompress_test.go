package pgwal

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/ulikunitz/xz"
)

func TestExpansionLimit(t *testing.T) {
	// A zstd frame of 2 GiB, in blocks that each repeat one byte 128 Ki times.
	frame := "\x28\xb5\x2f\xfd\x00\x50" + strings.Repeat("\x02\x00\x10\x00", 16<<10)
	in, err := decompress("f", io.NopCloser(strings.NewReader(frame)))
	require.NoError(t, err)

	in.limit.expanded = freeExpansion // spares the test the first gigabyte
	_, err = io.CopyN(io.Discard, in, 1<<20)
	require.NoError(t, err)

	in.exempt(&segment{magic: 1, copy: io.NewSectionReader(nil, 0, 32<<20)})
	n, err := io.Copy(io.Discard, in)
	require.ErrorContains(t, err, "expands to more than 1 GiB")
	require.Greater(t, n, int64(32<<20))
}

func TestXZDictionaryLimit(t *testing.T) {
	var file bytes.Buffer
	w, err := xz.WriterConfig{DictCap: 4096}.NewWriter(&file)
	require.NoError(t, err)
	_, err = w.Write([]byte("x"))
	require.NoError(t, err)
	require.NoError(t, w.Close())

	const headerOffset, dictionaryOffset, checksumOffset, threeGiB = 12, 16, 20, 39
	huge := bytes.Clone(file.Bytes())
	huge[dictionaryOffset] = threeGiB
	binary.LittleEndian.PutUint32(huge[checksumOffset:], crc32.ChecksumIEEE(huge[headerOffset:checksumOffset]))
	_, err = decompress("f", io.NopCloser(bytes.NewReader(huge)))
	require.ErrorContains(t, err, "f: offset 0: the xz dictionary is larger than 256 MiB")

	padding := bytes.NewReader(make([]byte, 20_000))
	in, err := decompress("f", io.NopCloser(io.MultiReader(&file, padding, bytes.NewReader(huge))))
	require.NoError(t, err)
	_, err = io.ReadAll(in)
	require.ErrorContains(t, err, "the xz dictionary is larger than 256 MiB", "in a later block")
}
