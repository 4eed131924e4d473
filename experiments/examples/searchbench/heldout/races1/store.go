package main

import (
	"sync"

	"tornpage/experiments/examples/searchbench/internal/node"
)

// These limits are small, so that short tests reach them.
const (
	maxJournalRecords = 8
	maxCachedRows     = 16
)

// store is safe for concurrent use. Take a key's lock first, then journalMu, then mu.
type store struct {
	writers     keyLocks
	flushNeeded chan struct{}

	journalMu sync.Mutex
	journal   node.Journal[row] // has every change that the table lacks

	mu         sync.Mutex
	active     map[string]string // the memtable
	frozen     map[string]string // the previous memtable, until the table has its changes
	cache      map[string]string // of rows that were read from the table
	generation int               // counts the writes

	tableMu sync.RWMutex
	table   *table
}

func openStore() *store {
	s := &store{
		writers:     keyLocks{locks: map[string]*keyLock{}},
		flushNeeded: make(chan struct{}, 1),
		active:      map[string]string{},
		cache:       map[string]string{},
	}

	changes := map[string]string{}
	for _, r := range s.journal.Read() {
		changes[r.Key] = r.Value
	}
	s.table = mergeTable(changes)
	s.journal.Rewrite(nil)
	return s
}

func (s *store) get(key string) string {
	s.mu.Lock()
	for _, layer := range []map[string]string{s.cache, s.active, s.frozen} {
		if value, ok := layer[key]; ok {
			s.mu.Unlock()
			return value
		}
	}
	generation := s.generation
	s.mu.Unlock()

	s.tableMu.RLock()
	value := s.table.read(key)
	s.tableMu.RUnlock()

	s.fillCache(key, value, generation)
	return value
}

// fillCache remembers a row, unless a write may have replaced it since this generation.
func (s *store) fillCache(key, value string, generation int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.generation != generation {
		return
	}

	if len(s.cache) >= maxCachedRows {
		clear(s.cache)
	}
	s.cache[key] = value
}

func (s *store) put(key, value string) {
	unlock := s.writers.lock(key)
	defer unlock()

	s.write(key, value)
}

func (s *store) compareAndSet(key, old, value string) (swapped bool) {
	unlock := s.writers.lock(key)
	defer unlock()

	if s.get(key) != old {
		return false
	}
	s.write(key, value)
	return true
}

// write makes a change durable and then visible. The caller holds the key's lock.
func (s *store) write(key, value string) {
	s.journalMu.Lock()
	defer s.journalMu.Unlock()
	s.journal.Append(row{Key: key, Value: value})
	s.journal.Sync()

	s.mu.Lock()
	s.active[key] = value
	delete(s.cache, key)
	s.generation++
	s.mu.Unlock()

	if s.journal.Len() >= maxJournalRecords {
		select {
		case s.flushNeeded <- struct{}{}:
		default:
		}
	}
}

func (s *store) flushForever() {
	for range s.flushNeeded {
		s.flush()
		s.truncateJournal()
	}
}

// flush moves the memtable's changes to the table, while reads and writes go on.
func (s *store) flush() {
	s.mu.Lock()
	changes := s.active
	s.frozen = changes
	s.active = map[string]string{}
	s.mu.Unlock()

	merged := mergeTable(changes)

	// The table must be installed first. Otherwise a reader could find a change in neither place.
	s.installTable(merged)
	s.dropFrozen()
}

func (s *store) installTable(t *table) {
	s.tableMu.Lock()
	defer s.tableMu.Unlock()

	node.Check(s.table.file.Close())
	s.table = t
}

func (s *store) dropFrozen() {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.frozen = nil
}

// truncateJournal keeps only the changes that came after the last flush began.
func (s *store) truncateJournal() {
	s.journalMu.Lock()
	defer s.journalMu.Unlock()

	var rows []row
	s.mu.Lock()
	for key, value := range s.active {
		rows = append(rows, row{Key: key, Value: value})
	}
	s.mu.Unlock()

	s.journal.Rewrite(rows)
}
