package main

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"tornpage/experiments/examples/searchbench/internal/node"
)

// record is one write. An empty Value is a tombstone, which deletes the key.
type record struct{ Key, Value string }

// segmentKind is the extension of a segment's file.
type segmentKind string

const (
	logSegment  segmentKind = "log"  // has writes in their order
	baseSegment segmentKind = "base" // has the live values of all segments with lower numbers, and replaces them
)

// segment is a file of records. Only the newest segment ever changes.
type segment struct {
	number int
	kind   segmentKind
	file   *os.File
	size   int64 // in bytes
}

func (s *segment) name() string {
	return fmt.Sprintf("%d.%s", s.number, s.kind)
}

// listSegments returns the segments in the working directory, the oldest first. It removes unfinished compactions.
func listSegments() (segments []*segment) {
	entries, err := os.ReadDir(".")
	node.Check(err)

	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), ".tmp") {
			node.Check(os.Remove(entry.Name()))
			continue
		}

		digits, kind, _ := strings.Cut(entry.Name(), ".")
		number, err := strconv.Atoi(digits)
		node.Check(err)
		file, err := os.Open(entry.Name())
		node.Check(err)
		segments = append(segments, &segment{number: number, kind: segmentKind(kind), file: file})
	}

	slices.SortFunc(segments, func(a, b *segment) int { return a.number - b.number })
	return segments
}

// location is the place of one record.
type location struct {
	segment *segment
	offset  int64
	size    int
}

func (l location) read() (record, error) {
	line := make([]byte, l.size)
	if _, err := l.segment.file.ReadAt(line, l.offset); err != nil {
		return record{}, err
	}

	r, ok := node.DecodeRecord[record](line)
	if !ok {
		return record{}, fmt.Errorf("the record at byte %d of %s is damaged", l.offset, l.segment.name())
	}
	return r, nil
}
