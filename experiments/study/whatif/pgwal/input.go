package pgwal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
)

// Input says what to read.
type Input struct {
	Paths      []string // directories, segments, archives or text; "-" is Stdin
	Stdin      io.Reader
	Start, End LSN                     // only records that start in [Start, End); End 0 is no limit
	Timeline   uint32                  // 0 is the newest that has WAL after Start
	Progress   func(done, total int64) // of the current file or list of segments; may be nil
}

// Info describes what was read.
type Info struct {
	Format      string // "segments" or "text"
	Version     int    // the major version; 0 if text does not tell
	Since15     bool   // text that is certainly from version 15 or later
	Probably14  bool   // text with a database OID that initdb assigned until version 14
	First, Last LSN
	Records     int64
	Timeline    uint32 // the one that was followed; 0 for text
	SegmentSize int64  // 0 if text does not tell
	UnusedFiles int    // preallocated or recycled segment files
	LocalTimes  bool   // the times are in an unknown zone, so only their differences count
	Warnings    []string
}

// DamageError reports invalid WAL. All records before it were delivered.
type DamageError struct {
	Where string // file, and offset or line
	Err   error
}

// Error returns the place and the reason.
func (e *DamageError) Error() string { return e.Where + ": " + e.Err.Error() }

var errPastEnd = errors.New("past the end LSN")

// reader is the state of one call of Read.
type reader struct {
	Input
	ctx      context.Context
	visit    func(*Record) error
	info     Info
	types    typeSet
	segments []*segment
	text     *textParser

	histories map[uint32][]branch // by timeline: its ancestors, oldest first
	visited   map[string]bool     // directories
	unused    []*segment          // preallocated or recycled
	unread    []string            // files and directories that may hold WAL

	// Archives list segments in any order and cannot seek, so they are copied here.
	spool     *os.File
	spoolSize int64
}

// Read calls visit for every record of the input, in LSN order.
func Read(ctx context.Context, in Input, visit func(*Record) error) (Info, error) {
	r := &reader{Input: in, ctx: ctx, visit: visit, types: typeSet{}, histories: map[uint32][]branch{}, visited: map[string]bool{}}
	err := r.readAll()
	if r.spool != nil {
		_ = r.spool.Close()
		_ = os.Remove(r.spool.Name())
	}
	if errors.Is(err, errPastEnd) {
		err = nil
	}
	switch {
	case ctx.Err() != nil:
		err = ctx.Err()
	case errors.Is(err, errNoRecords) || err == nil && r.info.Records == 0:
		err = fmt.Errorf("%.200s: %w", strings.Join(in.Paths, " "), errNoRecords)
		if in.Start != 0 || in.End != 0 {
			err = fmt.Errorf("%w between the start and end LSN", err)
		}
		if len(r.segments) > 0 {
			err = fmt.Errorf("%w; the input has %s", err, describeTimelines(r.segments))
		}
		if len(r.info.Warnings) > 0 {
			err = fmt.Errorf("%w. %s", err, strings.Join(r.info.Warnings, " "))
		}
	}
	return r.info, err
}

func (r *reader) readAll() error {
	for _, name := range r.Paths {
		if err := r.addPath(name); err != nil {
			return err
		}
		if r.text != nil && len(r.segments) > 0 {
			return fmt.Errorf("%s: segments and pg_waldump output cannot be mixed", name)
		}
	}
	if len(r.unread) > 0 {
		r.warn("These may hold WAL but were not read: %s. Give their paths to read them.", listNames(r.unread))
	}
	if r.text != nil {
		return nil
	}
	segments, err := r.orderSegments()
	if err != nil {
		return err
	}
	return r.scan(segments)
}

func (r *reader) emit(rec *Record) error {
	switch {
	case rec.LSN < r.Start:
		return nil
	case r.End != 0 && rec.LSN >= r.End:
		return errPastEnd
	case r.info.Records == 0:
		r.info.First = rec.LSN
	}
	r.info.Last = rec.LSN
	r.info.Records++
	return r.visit(rec)
}

func (r *reader) warn(format string, args ...any) {
	r.info.Warnings = append(r.info.Warnings, fmt.Sprintf(format, args...))
}

func (r *reader) progress(done, total int64) {
	if r.Progress != nil && total > 0 {
		r.Progress(done, total)
	}
}

func (r *reader) addPath(name string) error {
	if name == "-" {
		return r.addStream("standard input", r.Stdin, 0)
	}
	info, err := os.Stat(name)
	switch {
	case err != nil:
		return err
	case info.IsDir():
		return r.addDirectory(name)
	case namesSegmentOnly(info.Name()):
		return r.addNamed(&segment{name: name, file: info})
	case len(r.Paths) > 1 && (historyName.MatchString(info.Name()) || metadataName.MatchString(info.Name())): // from pg_wal/*
		return r.addFile(&segment{name: name, file: info})
	}
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	return r.addStream(name, f, info.Size())
}

// addStream recognizes an input by its content.
func (r *reader) addStream(name string, raw io.Reader, size int64) error {
	// The pipe lets cancellation interrupt a read that blocks, as on a terminal.
	pr, pw := io.Pipe()
	defer context.AfterFunc(r.ctx, func() { pw.CloseWithError(r.ctx.Err()) })()
	go func() {
		_, err := io.Copy(pw, raw)
		pw.CloseWithError(err)
	}()
	in, err := decompress(name, &meteredReader{ReadCloser: pr, report: func(n int64) { r.progress(n, size) }})
	if err != nil {
		return err
	}
	defer in.Close()
	switch head, err := in.Peek(512); {
	case err != nil && err != io.EOF:
		return fmt.Errorf("%s: offset %d: %w", name, len(head), err)
	case looksLikeWAL(head):
		return r.addConcatenated(name, in)
	case looksLikeTar(head):
		return r.addTar(name, in)
	}
	if r.Timeline != 0 {
		return fmt.Errorf("%s: a timeline can be chosen only for segment files; pg_waldump has its own --timeline", name)
	}
	if r.text == nil {
		r.text = &textParser{reader: r}
	}
	return r.text.parse(name, in)
}

// addConcatenated adds segments that have lost their names, as in "cat pg_wal/0*".
func (r *reader) addConcatenated(name string, in *stream) error {
	var last *segment
	for i := 1; ; i++ {
		h, err := in.Peek(longHeader)
		if len(h) == 0 && err == io.EOF {
			return nil
		}
		s := &segment{name: fmt.Sprintf("%s, segment %d", name, i)}
		if last != nil && len(h) == longHeader && allZero(h) {
			s.size = last.size
		} else if err := s.parseHeader(h); err != nil {
			return err
		}
		if err := r.copyToSpool(s, in, int64(s.size)); err != nil {
			return err
		}
		in.exempt(s)
		if last == nil || s.start > last.start {
			r.segments, last = append(r.segments, s), s
		} else if s.magic != 0 {
			r.warn("%s is older than the one before it and was skipped as recycled.", s.name)
		}
	}
}

func (r *reader) copyToSpool(s *segment, in io.Reader, limit int64) (err error) {
	if r.spool == nil {
		if r.spool, err = os.CreateTemp("", "tornpage-wal-"); err != nil {
			return err
		}
	}
	n, err := io.Copy(r.spool, io.LimitReader(in, limit))
	if err != nil {
		return fmt.Errorf("%s: offset %d: cannot unpack the segment: %w", s.name, n, err)
	}
	s.copy = io.NewSectionReader(r.spool, r.spoolSize, n)
	r.spoolSize += n
	return nil
}

// meteredReader reports how many bytes have been read.
type meteredReader struct {
	io.ReadCloser
	n      int64
	report func(int64)
}

func (m *meteredReader) Read(b []byte) (int, error) {
	n, err := m.ReadCloser.Read(b)
	m.n += int64(n)
	m.report(m.n)
	return n, err
}
