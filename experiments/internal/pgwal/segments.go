package pgwal

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
)

// versions maps the magic number of a WAL page to the major version.
var versions = map[uint16]int{0xD10D: 14, 0xD110: 15, 0xD113: 16, 0xD116: 17, 0xD118: 18}

// segmentName matches timeline and segment number, and the suffixes that
// pg_receivewal and archivers add.
var segmentName = regexp.MustCompile(`(?i)^([0-9A-F]{8})([0-9A-F]{8})([0-9A-F]{8})(?:-[0-9a-f]{40})?(?:(\.partial)|\.gz|\.zst|\.lz4)*$`)

// segment is a WAL segment file, on its own or copied out of an archive.
type segment struct {
	name string
	file os.FileInfo       // if name is a path
	copy *io.SectionReader // otherwise

	magic    uint16
	system   uint64
	timeline uint32
	size     uint32
	start    LSN
	partial  bool
}

func (s *segment) open() (*stream, error) {
	if s.copy != nil {
		return decompress(s.name, io.NopCloser(io.NewSectionReader(s.copy, 0, s.copy.Size())))
	}
	f, err := os.Open(s.name)
	if err != nil {
		return nil, err
	}
	return decompress(s.name, f)
}

// modified reports whether a running server has written to the file since it was listed.
func (s *segment) modified() bool {
	if s.file == nil {
		return false
	}
	now, err := os.Stat(s.name)
	return err == nil && !now.ModTime().Equal(s.file.ModTime())
}

func (s *segment) nameAt(at LSN) string {
	return fmt.Sprintf("%08X%08X%08X", s.timeline, uint32(at>>32), uint32(at)/s.size)
}

// looksLikeWAL recognizes the first page of a segment of any PostgreSQL version.
func looksLikeWAL(h []byte) bool { return len(h) >= 4 && h[1]&0xFE == 0xD0 && h[2]&2 != 0 && h[3] == 0 }

func (s *segment) parseHeader(h []byte) error {
	if len(h) < longHeader {
		return fmt.Errorf("%s: offset %d: the segment is truncated", s.name, len(h))
	}
	s.magic, s.timeline, s.start = le.Uint16(h), le.Uint32(h[4:]), LSN(le.Uint64(h[8:]))
	s.system, s.size = le.Uint64(h[24:]), le.Uint32(h[32:])
	switch size := LSN(s.size); {
	case versions[s.magic] == 0:
		return fmt.Errorf("%s: offset 0: page magic %04X is not that of a WAL segment of PostgreSQL %d to %d", s.name, s.magic, MinVersion, MaxVersion)
	case size < 1<<20 || size > 1<<30 || size&(size-1) != 0 || s.start%size != 0 || s.start > math.MaxUint64-size:
		return fmt.Errorf("%s: offset 0: invalid segment header: size %d, address %v", s.name, s.size, s.start)
	case le.Uint32(h[36:]) != walPage:
		return fmt.Errorf("%s: offset 36: WAL block size %d is not supported, only %d", s.name, le.Uint32(h[36:]), walPage)
	}
	return nil
}

// addNamed adds a file that has a segment's name, unless it is preallocated (zeros)
// or recycled (renamed for future use, with an older address in its header).
func (r *reader) addNamed(s *segment) error {
	in, err := s.open()
	if err != nil {
		return err
	}
	defer in.Close()
	h, _ := in.Peek(2 * walPage) // a short file is reported below or when it is scanned
	if len(h) == 2*walPage && allZero(h) {
		return nil
	}
	if err := s.parseHeader(h); err != nil {
		return err
	}
	parts := segmentName.FindStringSubmatch(filepath.Base(s.name))
	number := func(i int) uint64 { n, _ := strconv.ParseUint(parts[i], 16, 32); return n }
	s.timeline, s.partial = uint32(number(1)), parts[4] != ""
	switch named := LSN(number(2)<<32 + number(3)*uint64(s.size)); {
	case s.start == named:
		r.segments = append(r.segments, s)
	case s.start > named, len(h) == 2*walPage && LSN(le.Uint64(h[walPage+8:])) == named+walPage:
		return fmt.Errorf("%s: offset 8: the header says this is segment %s", s.name, s.nameAt(s.start))
	}
	return nil
}

// orderSegments returns the segments to scan, following the newest timeline.
func (r *reader) orderSegments() (ordered []*segment, err error) {
	slices.SortStableFunc(r.segments, func(a, b *segment) int {
		return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(b.timeline, a.timeline), cmp.Compare(len(a.name), len(b.name)))
	})
	var last *segment
	skipped := 0
	for _, s := range r.segments {
		switch {
		case last != nil && (s.system != last.system || s.magic != last.magic || s.size != last.size):
			return nil, fmt.Errorf("%s: offset 0: the segment is from another cluster than %s", s.name, last.name)
		case last != nil && (s.start == last.start || s.timeline < last.timeline):
			skipped++
			continue
		case s.start+LSN(s.size) > r.Start && (r.End == 0 || s.start < r.End):
			ordered = append(ordered, s)
		}
		last = s
	}
	if skipped > 0 {
		r.warn("Segments skipped as duplicates or as superseded by timeline %d: %d.", last.timeline, skipped)
	}
	if len(ordered) == 0 {
		return nil, errNoRecords
	}
	return ordered, nil
}

var errNoRecords = errors.New("no WAL records found")
