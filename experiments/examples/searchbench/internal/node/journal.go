package node

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
)

const journalFile = "journal"

// Journal is a server's write-ahead log. Any disk error ends the process. The zero value has no file yet.
//
// A server starts with Read, and must call Rewrite before it answers a request. That discards a torn last record.
// It also saves records that are only in the page cache, which no later fsync would write if their own has failed.
type Journal[Record any] struct {
	file   *os.File
	length int
}

// Read returns the records that earlier processes have written, up to the first that is torn.
func (j *Journal[Record]) Read() (records []Record) {
	data, err := os.ReadFile(journalFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	Check(err)

	for line := range bytes.Lines(data) {
		record, ok := DecodeRecord[Record](line)
		if !ok {
			break
		}
		records = append(records, record)
	}
	return records
}

// Rewrite atomically and durably replaces all records.
func (j *Journal[Record]) Rewrite(records []Record) {
	var data []byte
	for _, record := range records {
		data = append(data, EncodeRecord(record)...)
	}

	if j.file != nil {
		Check(j.file.Close())
	}
	j.file = ReplaceFile(journalFile, data)
	j.length = len(records)
}

// Append adds a record, which is durable after the next Sync.
func (j *Journal[Record]) Append(record Record) {
	_, err := j.file.Write(EncodeRecord(record))
	Check(err)
	j.length++
}

// Sync makes the appended records durable. It may run at the same time as Append.
func (j *Journal[Record]) Sync() {
	Check(j.file.Sync())
}

// Len returns the number of records in the file.
func (j *Journal[Record]) Len() int {
	return j.length
}
