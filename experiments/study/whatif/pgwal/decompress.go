package pgwal

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/ulikunitz/xz"
	"github.com/ulikunitz/xz/lzma"
)

// stream is decompressed input.
type stream struct {
	*bufio.Reader
	io.Closer
	limit *expansionLimit
}

const (
	maxDictionary = 256 << 20
	// An input may expand to freeExpansion bytes, and beyond that by the factor maxExpansion. Valid
	// segments do not count, because those of an idle server are nearly all zeros.
	freeExpansion = 1<<30 + 64<<20 // more than the largest segment
	maxExpansion  = 200
)

// expansionLimit stops a small compressed file from taking hours, or from filling the spool's disk.
type expansionLimit struct {
	io.Reader
	compressed *meteredReader
	expanded   int64 // apart from valid segments
}

func (l *expansionLimit) Read(b []byte) (int, error) {
	if l.expanded > freeExpansion+maxExpansion*l.compressed.n {
		return 0, fmt.Errorf("the file expands to more than %d GiB and %d times its size without holding as much WAL, which is the limit; "+
			"extract the segments first", freeExpansion>>30, maxExpansion)
	}
	n, err := l.Reader.Read(b)
	l.expanded += int64(n)
	return n, err
}

// exempt takes a segment that was read from the stream out of the limit, if it has a header.
func (in *stream) exempt(s *segment) {
	if s.magic != 0 {
		in.limit.expanded -= s.copy.Size()
	}
}

// unreadableFormats names the formats that are recognized but not read, by their first bytes.
var unreadableFormats = [][2]string{
	{"\x89LZO", "compressed with lzop; decompress it first"},
	{"PK\x03\x04", "a zip archive; extract it first"},
	{"7z\xbc\xaf", "a 7z archive; extract it first"},
	{"Salted__", "encrypted; fetch the segments with pgbackrest archive-get or repo-get, or decrypt them"},
	{"-----BEGIN PGP", "encrypted; decrypt it first"},
	{"age-encryption", "encrypted; decrypt it first"},
}

// decompress undoes the compression of raw, if it has any, and takes ownership of it. The
// first bytes identify the format, because Barman adds no suffix. Only Brotli needs the name.
func decompress(name string, raw io.ReadCloser) (_ *stream, err error) {
	compressed := &meteredReader{ReadCloser: raw, report: func(int64) {}}
	buffered := bufio.NewReaderSize(compressed, 2*walPage)
	var in io.Reader = buffered
	head, _ := buffered.Peek(16)
	has := func(magic string) bool { return bytes.HasPrefix(head, []byte(magic)) }
	switch {
	case has("\x1f\x8b"):
		in, err = gzip.NewReader(buffered)
	case has("\x28\xb5\x2f\xfd"), has("\x50\x2a\x4d\x18"): // pzstd starts with a skippable frame
		in, err = zstd.NewReader(buffered, zstd.WithDecoderConcurrency(1))
	case has("\x04\x22\x4d\x18"), has("\x02\x21\x4c\x18"):
		in = lz4.NewReader(buffered)
	case has("\xfd7zXZ\x00"):
		in, err = xz.NewReader(&xzGuard{in: buffered})
	case has("BZh"):
		in = bzip2.NewReader(buffered)
	case has("\xff\x06\x00\x00sNaPpY"):
		in = s2.NewReader(buffered)
	case strings.EqualFold(path.Ext(name), ".br") && !looksLikeWAL(head):
		in = brotli.NewReader(buffered)
	case has("\x5d\x00\x00"):
		in, err = lzma.ReaderConfig{DictCap: maxDictionary}.NewReader(buffered)
	default:
		for _, format := range unreadableFormats {
			if has(format[0]) {
				err = errors.New("the file is " + format[1])
			}
		}
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: offset 0: %w", name, err), raw.Close())
	}

	limit := &expansionLimit{Reader: in, compressed: compressed}
	return &stream{bufio.NewReaderSize(limit, 2*walPage), raw, limit}, nil
}
