package proto

import (
	"fmt"

	"tornpage/engine/wal"
)

// Lake's WAL is a sequence of records, each padded to a multiple of 8 bytes,
// without page headers. Record checksums are not chained, so a branch can begin
// at any LSN. Messages always hold whole records.

// MaxBatch is the amount of WAL after which a message takes no further record.
const MaxBatch = 1 << 20

// Padded returns the WAL space that a record of n bytes occupies.
func Padded(n int) int { return (n + 7) &^ 7 }

// DecodeRecord decodes the first record of b, which begins at lsn, and returns
// the records that follow. rec aliases b.
func DecodeRecord(rec *wal.Record, b []byte, lsn wal.LSN) (rest []byte, err error) {
	if len(b) < wal.RecordHeader {
		return nil, fmt.Errorf("WAL record at %v: only %d bytes", lsn, len(b))
	}
	length, _ := wal.HeaderSum(b)
	if length > wal.MaxRecord || Padded(int(length)) > len(b) {
		return nil, fmt.Errorf("WAL record at %v: length %d, but %d bytes remain", lsn, length, len(b))
	}
	_, err = rec.Decode(b[:length], lsn, 0)
	return b[Padded(int(length)):], err
}

// FirstBatch returns the leading records of valid WAL that make up one message.
func FirstBatch(records []byte) []byte {
	if len(records) <= MaxBatch {
		return records
	}
	n := 0
	for n < MaxBatch {
		length, _ := wal.HeaderSum(records[n:])
		n += Padded(int(length))
	}
	return records[:n]
}
