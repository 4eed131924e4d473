package pgwal

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// versions maps the magic number of a WAL page to the major version.
var versions = map[uint16]int{0xD10D: 14, 0xD110: 15, 0xD113: 16, 0xD116: 17, 0xD118: 18}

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

	headerTimeline uint32 // of the first page, which a new timeline copies from its parent
}

func (s *segment) end() LSN { return s.start + LSN(s.size) }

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
	s.system, s.size, s.headerTimeline = le.Uint64(h[24:]), le.Uint32(h[32:]), s.timeline
	switch size := LSN(s.size); {
	case !looksLikeWAL(h):
		return fmt.Errorf("%s: offset 0: page magic %04X is not that of a WAL segment; the file is damaged, encrypted or in an unknown format", s.name, s.magic)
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
	parts := segmentName.FindStringSubmatch(filepath.Base(s.name))
	number := func(i int) uint64 { n, _ := strconv.ParseUint(parts[i], 16, 32); return n }
	s.partial = strings.Contains(parts[4], ".partial") || strings.HasSuffix(parts[4], ".tmp")
	h, err := s.readHead()
	if len(h) == 2*walPage && allZero(h) {
		r.unused = append(r.unused, s)
		return nil
	} else if err == nil {
		err = s.parseHeader(h)
	}
	if err != nil && (!usualSuffix.MatchString(parts[4]) || s.partial && len(h) < longHeader) {
		r.warn("A file with a segment's name was not read: %v.", err)
		return nil
	} else if err != nil {
		return err
	}
	s.timeline = uint32(number(1))
	switch named := LSN(number(2)<<32 + number(3)*uint64(s.size)); {
	case s.start == named:
		r.segments = append(r.segments, s)
	case s.start > named, len(h) == 2*walPage && LSN(le.Uint64(h[walPage+8:])) == named+walPage:
		return fmt.Errorf("%s: offset 8: the header says this is segment %s", s.name, s.nameAt(s.start))
	default:
		r.unused = append(r.unused, s)
	}
	return nil
}

// readHead returns the first two pages, or as much as the file has.
func (s *segment) readHead() ([]byte, error) {
	in, err := s.open()
	if err != nil {
		return nil, err
	}
	defer in.Close()
	h, err := in.Peek(2 * walPage)
	if len(h) < longHeader && err != io.EOF { // a longer file is reported when it is scanned
		return h, fmt.Errorf("%s: offset %d: the segment is truncated, encrypted or unreadable: %w", s.name, len(h), err)
	}
	return h, nil
}

// warnOfEmptyFiles warns of zeroed or stale files whose names precede the first segment that is
// read. A server prepares such files only after the end of its log.
func (r *reader) warnOfEmptyFiles(first *segment) {
	var lost []string
	for _, s := range r.unused {
		parts := segmentName.FindStringSubmatch(filepath.Base(s.name))
		if strings.ToUpper(parts[2]+parts[3]) < first.nameAt(first.start)[8:] && r.Start < first.start {
			lost = append(lost, s.name)
		}
	}
	if r.info.UnusedFiles = len(r.unused); len(lost) > 0 {
		r.warn("These files hold zeros or older WAL instead of the segment that they name, and were not read: %s.", listNames(lost))
	}
}

var errNoRecords = errors.New("no WAL records found")
