// This file is provided. The grader replaces it with the original.

package lab

import (
	"bytes"
	"fmt"
	"slices"

	"tornpage/engine/host"
	"tornpage/experiments/labs/kit"
	"tornpage/experiments/labs/recordlog"
)

// Solution connects this package to the tests.
func Solution() kit.Solution { return kit.Solution{OpenPaged: open} }

// Log is the write-ahead log. GUIDE.md lists its methods.
type Log = recordlog.Log

// Store keeps key k in slot k%4 of page k/4.
type Store struct {
	m     host.Machine
	latch *host.Latch // protects the pool and orders appends to the log
	log   *Log
	file  *PageFile
	pool  *Pool
}

func open(m host.Machine, checker kit.PageChecker) (kit.Store, error) {
	log, err := recordlog.Open(m)
	if err != nil {
		return nil, err
	}
	file, err := OpenPageFile(m, log)
	if err != nil {
		return nil, err
	}
	s := &Store{m: m, latch: host.NewLatch(m, host.WaitBufferContent), log: log, file: file, pool: &Pool{m: m, file: file, checker: checker}}
	if log.Last() == 0 {
		return s, s.format()
	}
	m.Logf("redo from LSN %d to %d", log.First(), log.Last())
	return s, s.redo()
}

// format writes every page, so PageFile.Read never meets one that does not exist.
// It runs at every boot until the first transaction is in the log.
func (s *Store) format() error {
	for id := range PageID(PageCount) {
		page := new(Page)
		s.pool.checker.Stamp(int(id), page.otherRows())
		if err := s.file.Write(id, page); err != nil {
			return err
		}
	}
	return s.file.Sync()
}

// Commit changes pages under the latch, and flushes the log after releasing it.
func (s *Store) Commit(writes []kit.Write) error {
	return s.transact(func() error {
		var changes []Change
		for _, w := range writes {
			old, err := s.get(w.Key)
			if err != nil {
				return err
			}
			changes = append(changes, Change{Page: PageID(w.Key / SlotsPerPage), Slot: w.Key % SlotsPerPage, Delta: old.XOR(w.Value)})
		}
		before := s.log.Last()
		if err := s.update(slices.Clone(changes)); err != nil {
			return err
		}
		return s.checkLogged(before+1, changes)
	})
}

// checkLogged verifies that the records from first on hold each change's delta, or a
// page image. A log of new values could be replayed without page LSNs or whole pages.
func (s *Store) checkLogged(first kit.LSN, changes []Change) error {
	var logged []byte
	for lsn := max(first, s.log.First()); lsn <= s.log.Last(); lsn++ {
		if len(s.log.Record(lsn)) >= PageSize {
			return nil
		}
		logged = append(logged, s.log.Record(lsn)...)
	}
	for _, c := range changes {
		if !bytes.Contains(logged, c.Delta[:]) {
			return fmt.Errorf("update did not log the delta of page %d, slot %d", c.Page, c.Slot)
		}
	}
	return nil
}

// Read also flushes the log, so that a client never sees a value that a crash can undo.
func (s *Store) Read(keys []int) ([]kit.Value, error) {
	values := make([]kit.Value, len(keys))
	return values, s.transact(func() (err error) {
		for i, key := range keys {
			if values[i], err = s.get(key); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *Store) transact(body func() error) error {
	s.latch.Lock()
	err := body()
	s.latch.Unlock()
	if err != nil {
		return err
	}
	return s.log.Flush(s.log.Last())
}

func (s *Store) get(key int) (kit.Value, error) {
	f, err := s.pool.Fetch(PageID(key / SlotsPerPage))
	if err != nil {
		return kit.Value{}, err
	}
	return *f.Page.slot(key % SlotsPerPage), nil
}
