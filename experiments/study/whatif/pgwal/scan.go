package pgwal

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
)

const (
	walPage                 = 8192
	shortHeader, longHeader = 24, 40
	// Flags of a WAL page header.
	continuesRecord, abandonsRecord = 0x01, 0x08
	// linkEnd is where the link to the previous record ends in a record's header.
	linkEnd = 16
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// scanner splits consecutive segments into records, one WAL page at a time.
//
// The log ends at zeros or at bytes left over from a recycled segment; on a standby those can
// start in the middle of a page. The scanner then reads on: if a valid page follows, what looked like the end was damage.
type scanner struct {
	*reader
	segments []*segment
	byCode   [256][16]*Type
	record   Record
	ring     [4]batch

	prev     LSN    // the last complete record
	start    LSN    // the record that continues on the next page; 0 if it began before the input
	partial  []byte // its bytes so far
	missing  int    // and how many are still to come
	switched bool   // the rest of this segment is padding
	end      LSN    // where the log ended; 0 until then
	invalid  error  // why the bytes at end are not a record, unless they are zeros
	recycled bool   // a page after the end is left over from a recycled segment
}

func (r *reader) scan(segments []*segment) error {
	s := &scanner{reader: r, segments: segments}
	r.info.Format, r.info.Version = "segments", versions[segments[0].magic]
	s.record.version, r.info.SegmentSize = r.info.Version, int64(segments[0].size)
	for i, seg := range segments {
		if want := segments[0].start + LSN(i)*LSN(seg.size); seg.start != want {
			return &DamageError{seg.name + ": offset 0", fmt.Errorf("the log has a gap from %v to %v: segment %s is missing or was overwritten; --start %[2]v reads the part after it",
				want, seg.start, seg.nameAt(want))}
		}
		err := s.scanSegment(seg)
		if damage := new(DamageError); errors.As(err, &damage) && i == len(segments)-1 && seg.modified() {
			r.warn("%s changed while it was read; the report ends at %v.", seg.name, s.prev)
			return nil
		} else if err != nil {
			return err
		}
		r.progress(int64(i+1), int64(len(segments)))
	}
	if s.invalid != nil && !s.recycled {
		r.warn("The log ends at bytes that are not a record, which is normal only on a standby: %v.", s.invalid)
	}
	// Leftover bytes at the end of a page can look like a length; their link to the previous record is on the next page.
	if s.missing > 0 && s.start != 0 && (len(s.partial) >= linkEnd || !s.recycled) {
		// A damaged length must not pass for a record that was never finished.
		if holdsSuccessor(s.partial, s.start) {
			return s.damage(s.start, "invalid record length %d", len(s.partial)+s.missing)
		}
		r.warn("The record at %v continues past the end of the input and is not counted.", s.start)
	}
	return nil
}

func (s *scanner) scanSegment(seg *segment) error {
	in, err := seg.open()
	if err != nil {
		return err
	}
	defer in.Close()
	s.switched = false
	at, end := seg.start, seg.start+LSN(seg.size)
	for b := range readAhead(in, &s.ring) {
		if at == end && b.n > 0 {
			return s.damage(end-1, "the file is longer than its segment size of %d bytes", seg.size)
		}
		for i := 0; i < b.n/walPage; i, at = i+1, at+walPage {
			if err := s.scanPage(seg, b.buffer[i*walPage:][:walPage], at, b.verified[i]); err != nil {
				return err
			}
		}
		switch {
		case s.ctx.Err() != nil:
			return s.ctx.Err()
		case b.err == nil, b.err == io.EOF && at == end:
		case seg.partial:
			s.warn("%s is incomplete; it was read up to %v.", seg.name, at)
		default:
			return s.damage(min(at+LSN(b.n%walPage), end-1), "the segment is truncated or unreadable, expected %d bytes: %w", seg.size, b.err)
		}
	}
	return nil
}

func (s *scanner) scanPage(seg *segment, p []byte, at LSN, verified bool) error {
	magic, flags, address, remaining := le.Uint16(p), le.Uint16(p[2:]), LSN(le.Uint64(p[8:])), continuedBytes(p)
	valid := magic == seg.magic && address == at
	stale := magic == seg.magic && address < at && (at-address)%LSN(seg.size) == 0
	s.recycled = s.recycled || stale && !s.switched
	switch {
	case valid && s.invalid != nil:
		return s.invalid
	case valid && s.end != 0:
		return s.damage(s.end, "the log is zeroed or stale here, but continues at %v", at)
	case s.switched || s.end != 0:
		return nil
	case !valid && (stale || allZero(p)):
		s.end = at
		return nil
	case !valid:
		return s.damage(at, "invalid WAL page header: magic %04X, address %v", magic, address)
	}
	offset := shortHeader
	if at == seg.start {
		offset = longHeader
	}
	if at == s.segments[0].start || flags&abandonsRecord != 0 {
		s.start, s.missing = 0, remaining
	}
	if remaining != s.missing {
		return s.damage(at, "the page continues a record with %d bytes, expected %d", remaining, s.missing)
	}
	n := min(s.missing, walPage-offset)
	s.missing -= n
	if n > 0 && s.start != 0 {
		if s.partial = append(s.partial, p[offset:offset+n]...); s.missing == 0 {
			if err := s.accept(s.partial, s.start, false); err != nil {
				return err
			}
		}
	}
	offset += align(n)
	return s.scanRecords(p[offset:], at+LSN(offset), verified)
}

// scanRecords handles the records that start in p, the rest of a page.
func (s *scanner) scanRecords(p []byte, at LSN, verified bool) error {
	for len(p) > 0 && !s.switched {
		length := le.Uint32(p)
		if length < recordHeader || length > maxRecord || len(p) >= linkEnd && LSN(le.Uint64(p[8:])) != s.prev && s.prev != 0 {
			return s.endAt(p, at)
		}
		n := int(length)
		if n > len(p) {
			s.start, s.partial, s.missing = at, append(s.partial[:0], p...), n-len(p)
			return nil
		}
		if err := s.accept(p[:n], at, verified); err != nil {
			return err
		}
		p, at = p[align(n):], at+LSN(align(n))
	}
	return nil
}

// endAt ends the log at p, the rest of a page that does not start with the next record.
// It is damage if p links to the previous record or if a later record follows.
func (s *scanner) endAt(p []byte, at LSN) error {
	if s.end = at; allZero(p) {
		return nil
	}
	length, link := le.Uint32(p), LSN(0)
	if len(p) >= linkEnd {
		link = LSN(le.Uint64(p[8:]))
	}
	if s.invalid = s.damage(at, "invalid record length %d", length); length >= recordHeader && length <= maxRecord {
		s.invalid = s.damage(at, "the record links back to %v, expected %v", link, s.prev)
	}
	if link == s.prev || s.prev == 0 || holdsSuccessor(p, at) {
		return s.invalid
	}
	return nil
}

func checksumOK(b []byte) bool {
	return crc32.Update(crc32.Update(0, castagnoli, b[recordHeader:]), castagnoli, b[:20]) == le.Uint32(b[20:])
}

// holdsSuccessor reports whether p contains a record whose predecessor is at or after the given LSN.
func holdsSuccessor(p []byte, at LSN) bool {
	for ; len(p) >= recordHeader; p = p[8:] {
		if n := le.Uint32(p); LSN(le.Uint64(p[8:])) >= at && n >= recordHeader && n <= uint32(len(p)) && checksumOK(p[:n]) {
			return true
		}
	}
	return false
}

func (s *scanner) accept(b []byte, at LSN, verified bool) error {
	if !verified && !checksumOK(b) {
		return s.damage(at, "incorrect record checksum")
	}
	if prev := LSN(le.Uint64(b[8:])); prev != s.prev && s.prev != 0 {
		return s.damage(at, "the record links back to %v, expected %v", prev, s.prev)
	}
	r, op, rmgr := &s.record, b[16]>>4, b[17]
	if s.byCode[rmgr][op] == nil {
		s.byCode[rmgr][op] = s.types.get(typeName(r.version, rmgr, op))
	}
	r.LSN, r.Len, r.Type = at, len(b), s.byCode[rmgr][op]
	if err := r.decode(b[recordHeader:]); err != nil {
		return s.damage(at, "%w", err)
	}
	s.prev, s.switched = at, r.Type.Kind == Switch
	err := s.emit(r)
	if err != nil && err != errPastEnd {
		return s.damage(at, "%w", err)
	}
	return err
}

func (s *scanner) damage(at LSN, format string, args ...any) error {
	seg := s.segments[(at-s.segments[0].start)/LSN(s.segments[0].size)]
	return &DamageError{fmt.Sprintf("%s: offset %d (LSN %v)", seg.name, uint64(at-seg.start), at), fmt.Errorf(format, args...)}
}

func align(n int) int { return (n + 7) &^ 7 }

func allZero(b []byte) bool { return bytes.Count(b, []byte{0}) == len(b) }
