package main

import (
	"errors"
	"fmt"
	"io/fs"
	"log"
	"maps"
	"os"
	"slices"
	"sync"

	"tornpage/experiments/examples/searchbench/internal/node"
)

const writesPerFlush = 32

// table holds values by their keys.
type table map[string]string

// store looks up a key in the memtable first, and then in the tables from the newest to the oldest.
type store struct {
	writeMu     sync.Mutex // orders writes and flushes; readers do not wait for it
	wal         node.Journal[table]
	writes      int // since the last flush
	wakeFlusher chan struct{}

	memtableMu sync.RWMutex
	memtable   table

	tablesMu sync.RWMutex
	tables   []table
}

func tableFile(number int) string {
	return fmt.Sprint("table-", number)
}

func openStore() *store {
	s := &store{memtable: table{}, wakeFlusher: make(chan struct{}, 1)}

	for {
		name := tableFile(len(s.tables))
		data, err := os.ReadFile(name)
		if errors.Is(err, fs.ErrNotExist) {
			break
		}
		node.Check(err)

		saved, ok := node.DecodeRecord[table](data)
		if !ok {
			log.Fatalf("%s is damaged", name)
		}
		s.tables = append(s.tables, saved)
	}

	for _, record := range s.wal.Read() {
		maps.Copy(s.memtable, record)
	}
	s.wal.Rewrite([]table{s.memtable})

	go func() {
		for range s.wakeFlusher {
			s.flush()
		}
	}()
	return s
}

func (s *store) get(key string) string {
	s.memtableMu.RLock()
	value, ok := s.memtable[key]
	s.memtableMu.RUnlock()
	if ok {
		return value
	}

	s.tablesMu.RLock()
	defer s.tablesMu.RUnlock()
	for _, t := range slices.Backward(s.tables) {
		if value, ok := t[key]; ok {
			return value
		}
	}
	return ""
}

func (s *store) put(key, value string) {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()

	s.wal.Append(table{key: value})
	s.wal.Sync()

	s.memtableMu.Lock()
	s.memtable[key] = value
	s.memtableMu.Unlock()

	s.writes++
	if s.writes == writesPerFlush {
		s.wakeFlusher <- struct{}{}
	}
}

// flush turns the memtable into a table, and empties the log.
func (s *store) flush() {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()

	flushed := maps.Clone(s.memtable)
	file := node.ReplaceFile(tableFile(len(s.tables)), node.EncodeRecord(flushed))
	node.Check(file.Close())

	// A reader that misses a key in the memtable must find it in the new table.
	s.publish(flushed)
	s.clearMemtable()

	s.wal.Rewrite(nil)
	s.writes = 0
}

func (s *store) publish(t table) {
	s.tablesMu.Lock()
	s.tables = append(s.tables, t)
	s.tablesMu.Unlock()
}

func (s *store) clearMemtable() {
	s.memtableMu.Lock()
	s.memtable = table{}
	s.memtableMu.Unlock()
}
