package pgwal

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"
)

const (
	testSegment = 1 << 20
	testStart   = LSN(1<<32 - testSegment) // the log crosses 4 GiB
	first       = "000000010000000000000FFF"
	second      = "000000010000000100000000"
	third       = "000000010000000100000001"
)

// buildLog returns two segments with 300 records of a custom resource manager.
func buildLog() []byte {
	var log []byte
	header := func(remaining int) {
		if len(log)%walPage != 0 {
			return
		}
		h, n := make([]byte, longHeader), shortHeader
		le.PutUint16(h, 0xD113)
		if h[2], h[4] = byte(min(1, remaining)), 1; len(log)%testSegment == 0 {
			h[2], n = h[2]|2, longHeader
		}
		le.PutUint64(h[8:], uint64(testStart)+uint64(len(log)))
		le.PutUint32(h[16:], uint32(remaining))
		le.PutUint64(h[32:], walPage<<32|testSegment)
		log = append(log, h[:n]...)
	}
	prev := uint64(0)
	for i := range 300 {
		header(0)
		b := make([]byte, 100+i*i%9973)
		le.PutUint32(b, uint32(len(b)))
		le.PutUint64(b[8:], prev)
		b[17], b[24], prev = 200, idDataLong, uint64(testStart)+uint64(len(log))
		le.PutUint32(b[25:], uint32(len(b)-29))
		le.PutUint32(b[20:], crc32.Checksum(slices.Concat(b[24:], b[:20]), castagnoli))
		for len(b) > 0 {
			header(len(b))
			n := min(len(b), walPage-len(log)%walPage)
			log, b = append(log, b[:n]...), b[n:]
		}
		log = append(log, make([]byte, -len(log)&7)...)
	}
	return append(log, make([]byte, 2*testSegment-len(log))...)
}

// logEnd returns the offset in the second segment at which the log of buildLog ends.
func logEnd() int {
	end := 0
	_, _ = Read(context.Background(), Input{Paths: []string{"-"}, Stdin: bytes.NewReader(buildLog())}, func(r *Record) error {
		end = int(r.LSN-testStart-testSegment) + align(r.Len) + (int(r.LSN%walPage)+r.Len)/walPage*shortHeader
		return nil
	})
	return end
}

// fillTail puts the bytes of an older segment after the log's last record, as a standby leaves
// them. The rest of the last page gets the first records of the old segment, from a shift on.
func fillTail(segment, old []byte, shift int) {
	end := logEnd()
	copy(segment[end:], old[end:])
	copy(segment[end:(end/walPage+1)*walPage], old[longHeader+shift:])
}

func read(t testing.TB, path string, stdin []byte) (Info, error) {
	return Read(t.Context(), Input{Paths: []string{path}, Stdin: bytes.NewReader(stdin)}, func(*Record) error { return nil })
}

func gzipped(b []byte) []byte {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, _ = w.Write(b)
	_ = w.Close()
	return out.Bytes()
}

func TestDirectory(t *testing.T) {
	type files map[string][]byte
	for name, c := range map[string]struct {
		change func(files)
		err    string
	}{
		"other files":              {func(f files) { f["00000002.history"] = []byte("1") }, ""},
		"recycled file":            {func(f files) { f[third] = f[first] }, ""},
		"preallocated file":        {func(f files) { f[third] = make([]byte, testSegment) }, ""},
		"recycled tail":            {func(f files) { copy(f[second][100*walPage:], f[first][100*walPage:]) }, ""},
		"standby's tail":           {func(f files) { fillTail(f[second], f[first], 0) }, ""},
		"standby's tail, shifted":  {func(f files) { fillTail(f[second], f[first], 8) }, ""},
		"flipped link":             {func(f files) { f[first][40+104+9] ^= 1 }, "offset 144 (LSN 0/FFF00090): the record links back"},
		"flipped bit, last record": {func(f files) { f[second][logEnd()-1000] ^= 1 }, "incorrect record checksum"},
		"compressed":               {func(f files) { f[first+".gz"] = gzipped(f[first]); delete(f, first) }, ""},
		"partial":                  {func(f files) { f[second+".partial"] = f[second][:100*walPage]; delete(f, second) }, ""},
		"new timeline":             {func(f files) { f["00000002"+second[8:]] = bytes.Clone(f[second]); clear(f[second][walPage:]) }, ""},
		"flipped bit":              {func(f files) { f[first][100] ^= 1 }, first + ": offset 40 (LSN 0/FFF00028): incorrect record checksum"},
		"flipped bit, later page":  {func(f files) { f[first][walPage+4000] ^= 1 }, "incorrect record checksum"},
		"zeroed page":              {func(f files) { clear(f[second][walPage : 2*walPage]) }, second + ": offset 8192 (LSN 1/2000): the log is zeroed"},
		"zeroed length":            {func(f files) { clear(f[first][40:44]) }, "invalid record length 0"},
		"long last record":         {func(f files) { f[first][42] = 1; clear(f[first][walPage:]); delete(f, second) }, "invalid record length 65636"},
		"truncated":                {func(f files) { f[second] = f[second][:10000] }, second + ": offset 10000"},
		"foreign":                  {func(f files) { f[first][0] = 6 }, "page magic D106"},
		"other cluster":            {func(f files) { f[second][24] = 1 }, "another cluster"},
		"gap":                      {func(f files) { f[third] = f[second]; f[third][10] = 0x10; delete(f, second) }, second + " is missing"},
		"empty":                    {func(f files) { clear(f) }, "no WAL records"},
	} {
		log, dir := buildLog(), t.TempDir()
		f := files{first: log[:testSegment], second: log[testSegment:]}
		c.change(f)
		for name, content := range f {
			require.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
		}
		if info, err := read(t, dir, nil); c.err != "" {
			require.ErrorContains(t, err, c.err, name)
		} else {
			require.NoError(t, err, name)
			require.EqualValues(t, 300, info.Records, name)
		}
	}
}

func TestStreams(t *testing.T) {
	log := buildLog()
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for i, name := range slices.Backward([]string{first, second}) {
		require.NoError(t, w.WriteHeader(&tar.Header{Name: "pg_wal/" + name, Size: testSegment}))
		_, err := w.Write(log[i*testSegment:][:testSegment])
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	for _, in := range [][]byte{log, archive.Bytes(), gzipped(archive.Bytes())} {
		info, err := read(t, "-", in)
		require.NoError(t, err)
		require.EqualValues(t, 300, info.Records)
		_, err = read(t, "-", in[:len(in)*2/3])
		require.ErrorContains(t, err, "offset")
	}
}

func TestCancelWhileInputBlocks(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	in, w := io.Pipe()
	defer w.Close()
	cancel()
	_, err := Read(ctx, Input{Paths: []string{"-"}, Stdin: in}, nil)
	require.ErrorIs(t, err, context.Canceled)
}

func TestText(t *testing.T) {
	const record = "rmgr: Btree       len (rec/tot):     53/  7453, tx:        776, lsn: 0/08187AF0, prev 0/08186C18, desc: INSERT_LEAF off 355\n"
	const text = record + "\tblkref #0: rel 1663/5/16404 fork main blk 2262 (FPW); hole: offset: 1496, length: 792\n"
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
	require.NoError(t, err)
	for _, in := range []string{text, utf16, record, "\ufeff" + text, "$ pg_waldump -b\n\n" + text,
		strings.ReplaceAll(text, "\n", "\r\n"), strings.ReplaceAll(text, "\n", "\r")} {
		info, err := read(t, "-", []byte(in))
		require.NoError(t, err, in)
		require.EqualValues(t, 1, info.Records)
	}
	for in, want := range map[string]string{
		text[:60]:          "line 1: the line is truncated",
		text[:len(text)-2]: "does not match its block references",
		text + text:        "line 3: the record at 0/8187AF0 starts before",
		text + "junk\n":    "line 3: expected a line",
		"a,b\n1,2\n":       "line 1: not a WAL segment",
		"Type   N  (%)\n":  "without --stats",
		text + "pg_waldump: error: incorrect resource manager data checksum in record\n": "line 3: pg_waldump stopped at damaged WAL",
	} {
		_, err := read(t, "-", []byte(in))
		require.ErrorContains(t, err, want)
	}
}

func TestZstdImage(t *testing.T) {
	var c Codec
	plain := Image{Len: 8000, HoleOffset: 40, HoleLen: 192, Bytes: bytes.Repeat([]byte("page"), 2000)}
	cost, err := c.CompressedCost(plain, Zstd)
	require.NoError(t, err)
	packed := plain
	packed.Compression, packed.Bytes = Zstd, c.packed[:cost-imageHeader-holeLenHeader]
	got, err := c.Decompress(packed)
	require.NoError(t, err)
	require.Equal(t, plain, got)
	packed.HoleLen++
	_, err = c.Decompress(packed)
	require.ErrorContains(t, err, "invalid zstd page image")
}

// FuzzRecord covers what the checksum keeps FuzzSegment from reaching.
func FuzzRecord(f *testing.F) {
	page := make([]byte, 60)
	page[12], page[28+22] = 28, 24
	le.PutUint32(page[24:], 32<<17|lpNormal<<15|8160)
	f.Add(slices.Concat([]byte{0, hasImage, 0, 0, 60, 0, 28, 0, 3}, make([]byte, 16), []byte{idDataShort, 2}, page, []byte{1, 0}), byte(10), byte(1))
	var codec Codec
	f.Fuzz(func(t *testing.T, body []byte, rmgr, info byte) {
		r := Record{version: MinVersion + int(info&15)%5}
		if r.Type = (typeSet{}).get(typeName(r.version, rmgr, info>>4)); r.decode(body) != nil {
			return
		}
		for _, b := range r.Blocks {
			if im, err := codec.Decompress(b.Image); err == nil && b.HasImage {
				o := r.Omitted(&b, &im)
				require.True(t, 0 <= o.Low && o.Low <= o.Bytes && o.Bytes <= o.High, "%+v", o)
			}
		}
	})
}

// FuzzSegment overwrites part of a log before its last page. No record may be lost silently.
func FuzzSegment(f *testing.F) {
	log := buildLog()
	f.Add(uint16(8192), []byte{0, 0})
	f.Add(uint16(41), []byte{0xFF})
	f.Fuzz(func(t *testing.T, offset uint16, junk []byte) {
		damaged := bytes.Clone(log)
		copy(damaged[offset:testSegment], junk)
		// Page flags have no checksum, and can claim that a record was abandoned.
		if info, err := read(t, "-", damaged); err == nil && offset >= longHeader {
			require.GreaterOrEqual(t, info.Records, int64(299))
		}
	})
}
