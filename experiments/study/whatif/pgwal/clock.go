package pgwal

import (
	"slices"
	"strings"
	"time"
)

// decodeTime sets the record's Time from its main data, if that has one.
func (r *Record) decodeTime() {
	const postgresEpoch, checkpointTimeOffset = 946_684_800_000_000, 64
	switch r.Time = 0; {
	case r.Type.Kind == timestamped && len(r.main) >= 8:
		r.Time = int64(le.Uint64(r.main)) + postgresEpoch
	case r.Type.Kind == Checkpoint && len(r.main) >= checkpointTimeOffset+8:
		r.Time = int64(le.Uint64(r.main[checkpointTimeOffset:])) * 1e6
	}
}

// parseTime reads the time that starts a description, such as "2024-01-31 10:00:00.123456 UTC".
// It returns 0 if there is none. An abbreviation does not identify a time zone, so such times are
// taken as UTC, less an hour in summer: only their differences are right.
func (p *textParser) parseTime(desc string) int64 {
	const layout = "2006-01-02 15:04:05.000000"
	desc = strings.TrimLeft(desc, " ")
	if len(desc) <= len(layout) {
		return 0
	}
	t, err := time.Parse(layout, desc[:len(layout)])
	if err != nil {
		return 0
	}
	zone := (&tokens{rest: desc[len(layout):]}).next()
	if zone == "UTC" || zone == "GMT" {
		return t.UnixMicro()
	}
	if offset, err := time.Parse("-0700"[:min(5, max(3, len(zone)))], zone); err == nil {
		_, seconds := offset.Zone()
		return t.UnixMicro() - int64(seconds)*1e6
	}
	if p.info.LocalTimes = true; strings.HasSuffix(zone, "DT") || slices.Contains([]string{"BST", "WEST", "CEST", "MEST", "EEST"}, zone) {
		t = t.Add(-time.Hour)
	}
	return t.UnixMicro()
}

// inferSegmentSize learns the segment size from the position of the record that follows
// the previous one: only the first page of a segment has a long header. The result is exact
// after two segment boundaries, and may be too large after one.
func (p *textParser) inferSegmentSize(next LSN) {
	const minSegment, maxSegment = 1 << 20, 1 << 30
	previous, boundary := &p.record, next&^(minSegment-1)
	if previous.LSN >= boundary || previous.Type.Kind != Switch && boundary-previous.LSN > minSegment {
		return
	}
	pages := next/walPage - previous.LSN/walPage
	if next-previous.LSN == LSN(align(previous.Len))+pages*shortHeader {
		return
	}
	if size := int64(min(boundary&-boundary, maxSegment)); p.info.SegmentSize == 0 || size < p.info.SegmentSize {
		p.info.SegmentSize = size
	}
}
