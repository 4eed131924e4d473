package main

import (
	"bytes"
	"io"
	"maps"
	"os"
	"slices"
	"sync"

	"tornpage/experiments/examples/searchbench/internal/node"
)

// The limits are small, so that short tests reach the code behind them.
const (
	maxSegmentBytes = 512
	maxSegments     = 3
)

// store is the database. It is safe for concurrent use.
type store struct {
	wakeCompactor chan struct{}

	mu         sync.Mutex
	index      map[string]location // of each key's live value
	segments   []*segment          // the oldest first; writes go to the last
	lastNumber int                 // of any segment, including a base that is still being written
}

// openStore recovers the store from the working directory.
func openStore() *store {
	s := &store{wakeCompactor: make(chan struct{}, 1), index: map[string]location{}, segments: listSegments()}
	for _, segment := range s.segments {
		s.replay(segment)
		s.lastNumber = max(s.lastNumber, segment.number)
	}

	// Some records may be only in the page cache, and no fsync writes them once their own has failed. Copying them does.
	s.compact()

	go func() {
		for range s.wakeCompactor {
			s.compact()
		}
	}()
	return s
}

// replay adds a segment's records to the index, up to the first that is torn.
func (s *store) replay(segment *segment) {
	// A crash can leave any of the segments that a base has replaced, and the base has no tombstones for their values.
	if segment.kind == baseSegment {
		clear(s.index)
	}

	data, err := io.ReadAll(segment.file)
	node.Check(err)
	for line := range bytes.Lines(data) {
		r, ok := node.DecodeRecord[record](line)
		if !ok {
			break
		}
		s.updateIndex(r, location{segment: segment, offset: segment.size, size: len(line)})
		segment.size += int64(len(line))
	}
}

func (s *store) updateIndex(r record, at location) {
	if r.Value == "" {
		delete(s.index, r.Key)
	} else {
		s.index[r.Key] = at
	}
}

func (s *store) get(key string) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	at, ok := s.index[key]
	if !ok {
		return "", nil
	}
	r, err := at.read()
	return r.Value, err
}

// write appends a record durably. The store survives a failed write, as on a full disk, but not a failed fsync.
func (s *store) write(r record) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	active := s.segments[len(s.segments)-1]
	line := node.EncodeRecord(r)
	at := location{segment: active, offset: active.size, size: len(line)}
	if _, err := active.file.Write(line); err != nil {
		// A part of the record may be in the file, where it would hide all later ones.
		node.Check(active.file.Truncate(active.size))
		return err
	}
	active.size += int64(len(line))

	node.Check(active.file.Sync())
	s.updateIndex(r, at)

	if active.size >= maxSegmentBytes {
		s.startSegment()
		s.requestCompaction()
	}
	return nil
}

// startSegment directs further writes to a new segment. The caller holds mu.
func (s *store) startSegment() {
	s.lastNumber++
	next := &segment{number: s.lastNumber, kind: logSegment}

	var err error
	next.file, err = os.OpenFile(next.name(), os.O_RDWR|os.O_APPEND|os.O_CREATE|os.O_EXCL, 0o644)
	node.Check(err)
	node.SyncDir()

	s.segments = append(s.segments, next)
}

// requestCompaction wakes the compactor if there are too many segments. The caller holds mu.
func (s *store) requestCompaction() {
	if len(s.segments) <= maxSegments {
		return
	}
	select {
	case s.wakeCompactor <- struct{}{}:
	default:
	}
}

// compact replaces all segments with one base segment. Reads and writes go on while it copies the values.
func (s *store) compact() {
	// The base takes its number first, so that recovery replays the concurrent writes after it.
	s.mu.Lock()
	inputs := slices.Clone(s.segments)
	live := maps.Clone(s.index)
	s.lastNumber++
	base := &segment{number: s.lastNumber, kind: baseSegment}
	s.startSegment()
	s.mu.Unlock()

	var data []byte
	copies := map[string]location{}
	for key, at := range live {
		r, err := at.read()
		node.Check(err)
		line := node.EncodeRecord(r)
		copies[key] = location{segment: base, offset: int64(len(data)), size: len(line)}
		data = append(data, line...)
	}
	base.file = node.ReplaceFile(base.name(), data)

	s.mu.Lock()
	for key, at := range copies {
		hasChanged := s.index[key] != live[key]
		if hasChanged {
			continue
		}
		s.index[key] = at
	}
	s.segments = slices.Replace(s.segments, 0, len(inputs), base)
	s.mu.Unlock()

	for _, input := range inputs {
		node.Check(input.file.Close())
		node.Check(os.Remove(input.name()))
	}
}
