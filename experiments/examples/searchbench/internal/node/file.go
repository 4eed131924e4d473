package node

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"os"
)

// EncodeRecord returns one line of a file: a checksum, and the record as JSON.
func EncodeRecord[Record any](record Record) []byte {
	payload, err := json.Marshal(record)
	Check(err)

	return fmt.Appendf(nil, "%s %s\n", checksum(payload), payload)
}

// DecodeRecord parses a line that EncodeRecord made. It returns false if the line is torn or damaged.
func DecodeRecord[Record any](line []byte) (record Record, ok bool) {
	line, isComplete := bytes.CutSuffix(line, []byte("\n"))
	sum, payload, _ := bytes.Cut(line, []byte(" "))
	if !isComplete || string(sum) != checksum(payload) {
		return record, false
	}

	err := json.Unmarshal(payload, &record)
	return record, err == nil
}

func checksum(payload []byte) string {
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE(payload))
}

// ReplaceFile atomically and durably replaces a file in the working directory. It returns the file, open for reading and appending.
func ReplaceFile(name string, data []byte) *os.File {
	// A crash may have left the temporary file behind.
	file, err := os.OpenFile(name+".tmp", os.O_RDWR|os.O_APPEND|os.O_CREATE|os.O_TRUNC, 0o644)
	Check(err)
	_, err = file.Write(data)
	Check(err)

	// The data must be durable first. Otherwise a power failure could keep the rename and lose the data.
	Check(file.Sync())
	Check(os.Rename(name+".tmp", name))
	SyncDir()

	return file
}

// SyncDir makes the creates, renames and removes in the working directory durable.
func SyncDir() {
	dir, err := os.Open(".")
	Check(err)
	Check(dir.Sync())
	Check(dir.Close())
}
