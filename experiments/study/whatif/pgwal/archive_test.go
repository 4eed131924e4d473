package pgwal

import (
	"archive/tar"
	"bytes"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/stretchr/testify/require"
	"github.com/ulikunitz/xz"
	"github.com/ulikunitz/xz/lzma"
)

// compressedSamples returns the text "tornpage" in each format, by suffix.
func compressedSamples(t testing.TB) map[string][]byte {
	bzipped, err := hex.DecodeString("425a6839314159265359d43962ff00000381802281d4002000310c0821a68da9cf2103c5dc914e1424350e58bfc0") // Go has no encoder
	require.NoError(t, err)
	samples := map[string][]byte{".bz2": bzipped, ".gz": gzipped([]byte("tornpage"))}
	for suffix, newWriter := range map[string]func(io.Writer) (io.WriteCloser, error){
		".xz":     func(w io.Writer) (io.WriteCloser, error) { return xz.WriterConfig{DictCap: 4096}.NewWriter(w) },
		".lzma":   func(w io.Writer) (io.WriteCloser, error) { return lzma.WriterConfig{DictCap: 1 << 16}.NewWriter(w) },
		".zst":    func(w io.Writer) (io.WriteCloser, error) { return zstd.NewWriter(w) },
		".lz4":    func(w io.Writer) (io.WriteCloser, error) { return lz4.NewWriter(w), nil },
		".br":     func(w io.Writer) (io.WriteCloser, error) { return brotli.NewWriter(w), nil },
		".snappy": func(w io.Writer) (io.WriteCloser, error) { return s2.NewWriter(w, s2.WriterSnappyCompat()), nil },
	} {
		var out bytes.Buffer
		w, err := newWriter(&out)
		require.NoError(t, err)
		_, err = io.WriteString(w, "tornpage")
		require.NoError(t, err)
		require.NoError(t, w.Close())
		samples[suffix] = out.Bytes()
	}
	return samples
}

func TestDecompress(t *testing.T) {
	for suffix, content := range compressedSamples(t) {
		in, err := decompress(first+suffix, io.NopCloser(bytes.NewReader(content)))
		require.NoError(t, err, suffix)
		text, err := io.ReadAll(in)
		require.NoError(t, err, suffix)
		require.Equal(t, "tornpage", string(text), suffix)
	}
}

func FuzzDecompress(f *testing.F) {
	for suffix, content := range compressedSamples(f) {
		f.Add(suffix, content)
	}
	f.Fuzz(func(t *testing.T, name string, content []byte) {
		if in, err := decompress(name, io.NopCloser(bytes.NewReader(content))); err == nil {
			_, _ = io.CopyN(io.Discard, in, testSegment)
			require.NoError(t, in.Close())
		}
	})
}

func FuzzHistory(f *testing.F) {
	f.Add("1\t0/A00090\tat restore point \"a\"\n\n# comment\n2\t0/E00090\tno recovery target specified\n")
	f.Fuzz(func(t *testing.T, text string) {
		ancestors, _ := parseHistory(strings.NewReader(text), 9)
		for i, b := range ancestors {
			require.True(t, b.timeline < 9 && (i == 0 || b.timeline > ancestors[i-1].timeline))
		}
	})
}

// archiveCase is a directory tree, and what reading it gives.
type archiveCase struct {
	files    map[string][]byte
	timeline uint32
	records  int64  // 0 if reading fails
	message  string // part of the error or the warnings; "" if there are none
}

func (c archiveCase) check(t *testing.T, path string, stdin io.Reader) {
	info, err := Read(t.Context(), Input{Paths: []string{path}, Stdin: stdin, Timeline: c.timeline}, func(*Record) error { return nil })
	if c.records == 0 {
		require.ErrorContains(t, err, c.message)
		return
	}
	require.NoError(t, err)
	require.Equal(t, c.records, info.Records)
	require.Contains(t, strings.Join(info.Warnings, " "), c.message)
	require.Equal(t, c.message == "", len(info.Warnings) == 0, info.Warnings)
}

// run reads the files from a directory and from a tar archive.
func (c archiveCase) run(t *testing.T) {
	var archive bytes.Buffer
	dir, w := t.TempDir(), tar.NewWriter(&archive)
	for name, content := range c.files {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
		require.NoError(t, w.WriteHeader(&tar.Header{Name: name, Size: int64(len(content))}))
		_, err := w.Write(content)
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	c.check(t, dir, nil)
	c.check(t, "-", &archive)
}

func TestArchiveLayouts(t *testing.T) {
	type files = map[string][]byte
	log, text := buildLog(), []byte("text")
	a, b, checksum := gzipped(log[:testSegment]), gzipped(log[testSegment:]), "-"+strings.Repeat("5e", 20)
	for name, c := range map[string]archiveCase{
		"pgBackRest": {files: files{"archive/db/archive.info": text, "archive/db/16-1/0000000100000000/" + first + checksum + ".gz": a,
			"archive/db/16-1/0000000100000001/" + second + ".partial" + checksum + ".gz": b, "backup/db/backup.info": text}, records: 300},
		"Barman": {files: files{"db/wals/0000000100000000/" + first: a, "db/wals/0000000100000000/" + first + ".00000028.backup": text,
			"db/wals/xlog.db": text, "db/streaming/" + second + ".partial": log[testSegment:]}, records: 300},
		"WAL-G": {files: files{"wal_005/" + first + ".gz": a, "wal_005/" + second + ".gz": b, "wal_005/" + second + ".json": text,
			"wal_005/" + first + "_delta.lz4": text, "basebackups_005/base_" + first + "_backup_stop_sentinel.json": text}, records: 300},
		"own names":      {files: files{"wal_" + first + ".old": a, "2024-01-31." + second + ".gz": b}, records: 300},
		"renamed":        {files: files{first: a, second: b, "segment.bin": a}, records: 300, message: "segment.bin"},
		"unknown format": {files: files{first: a, second: b, third + ".rar": text}, records: 300, message: third + ".rar"},
		"empty partial":  {files: files{first: a, second: b, third + ".gz.partial": nil}, records: 300, message: third + ".gz.partial"},
		"zeroed oldest":  {files: files{"000000010000000000000FFE": make([]byte, 2*walPage), first: a, second: b}, records: 300, message: "0FFE"},
		"second copy":    {files: files{first: a, first + ".gz": a, second: b}, records: 300, message: first + ".gz"},
		"lzop":           {files: files{first + ".lzo": []byte("\x89LZO\x00"), second: b}, message: "lzop"},
		"encrypted":      {files: files{first + checksum + ".gz": []byte("Salted__"), second: b}, message: "encrypted"},
		"truncated xz":   {files: files{first + ".xz": compressedSamples(t)[".xz"][:30], second: b}, message: first + ".xz"},
	} {
		t.Run(name, c.run)
	}
}

func TestSubdirectoryOfSegmentsIsNamed(t *testing.T) {
	dir, log := t.TempDir(), buildLog()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "old"), 0o700))
	for name, content := range map[string][]byte{first: log[:testSegment], second: log[testSegment:], "old/" + third: nil} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	archiveCase{records: 300, message: filepath.Join(dir, "old")}.check(t, dir, nil)
}

// TestTimelines has timelines 2 and 3 fork from 1, in the first and in the second segment.
func TestTimelines(t *testing.T) {
	log := buildLog()
	var lsns []LSN
	_, err := Read(t.Context(), Input{Paths: []string{"-"}, Stdin: bytes.NewReader(log)}, func(r *Record) error {
		lsns = append(lsns, r.LSN)
		return nil
	})
	require.NoError(t, err)
	forkAt := func(record int) (segment, history []byte) {
		forked := bytes.Clone(log)
		clear(forked[lsns[record]-testStart:])
		return gzipped(forked[(lsns[record]-testStart)/testSegment*testSegment:][:testSegment]), fmt.Appendf(nil, "1\t%v\tno recovery target specified\n", lsns[record])
	}
	segment2, history2 := forkAt(10)
	segment3, history3 := forkAt(290)
	a, b, name2, name3 := gzipped(log[:testSegment]), gzipped(log[testSegment:]), "00000002"+first[8:], "00000003"+second[8:]
	all := map[string][]byte{first: a, second: b, name2: segment2, name3: segment3, "00000002.history": history2, "00000003.history.gz": gzipped(history3)}
	for name, c := range map[string]archiveCase{
		"newest":       {all, 0, 290, "timeline 2 from"},
		"sibling":      {all, 2, 10, "timeline 1 from 1/0"},
		"parent":       {all, 1, 300, "timeline 3 from"},
		"absent":       {all, 4, 0, "which has timeline 1"},
		"no history":   {map[string][]byte{first: a, second: b, name2: segment2, name3: segment3}, 0, 290, "timeline 2 from"},
		"history only": {map[string][]byte{first: a, second: b, "00000003.history": history3}, 3, 290, "The report ends at"},
	} {
		t.Run(name, c.run)
	}
}
