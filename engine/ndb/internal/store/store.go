// Package store holds the rows of one data node: a hash index and ordered indexes
// per table, and for disk tables a tablespace with its page buffer.
//
// Nothing here blocks. The value of a disk table's row can be read only right
// after Store.Fetch has returned true.
package store

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/ndb/internal/proto"
)

// Bytes that count against DataMemory and IndexMemory besides keys and values.
const (
	diskPointerBytes  = 8
	orderedEntryBytes = 10
	HashEntryBytes    = 25
)

// Store is all tables of a node.
type Store struct {
	Rows, Bytes int64 // committed rows and the DataMemory they use

	m      host.Machine
	cfg    *proto.Config
	tables map[proto.TableID]*Table
	byName map[string]*Table
	pages  *pageBuffer // nil without disk tables
	spare  *Scanner    // whose buffers the next scan reuses
}

// Row is a committed row, or a key that is only locked.
type Row struct {
	Key    string
	Token  db.Token // of the committed version
	Lock   *Lock    // only on the primary replica
	Bucket proto.Bucket

	size     int32    // of the committed value; 0 if there is none
	checksum uint32   // of the value, while it is only on disk
	value    []byte   // nil while it is only on disk
	entries  []string // positions of the committed version, by ordered index
	page     *page
}

// Lock is the exclusive lock of a row, with its owner's uncommitted version.
type Lock struct {
	Owner   proto.TxnID
	Waiters []func()
	written bool
	value   []byte
	entries []string
}

// Value returns the row as a transaction sees it, or nil if it does not exist.
func (r *Row) Value(txn proto.TxnID) []byte {
	switch {
	case r == nil:
		return nil
	case r.writtenBy(txn):
		return r.Lock.value
	}
	return r.value
}

func (r *Row) writtenBy(txn proto.TxnID) bool {
	return r.Lock != nil && r.Lock.written && r.Lock.Owner == txn
}

func (r *Row) onDisk() bool { return r.size > 0 && r.value == nil }

// New returns an empty store.
func New(m host.Machine, cfg *proto.Config) *Store {
	s := &Store{m: m, cfg: cfg, tables: map[proto.TableID]*Table{}, byName: map[string]*Table{}}
	if cfg.TablespaceDisk != "" {
		s.pages = newPageBuffer(m, cfg)
	}
	s.ensureTable(proto.CatalogTable)
	s.ensureTable(proto.KeyValueTable)
	return s
}

// Table returns a table, or nil.
func (s *Store) Table(id proto.TableID) *Table { return s.tables[id] }

// TableNamed returns a table of the catalog, or nil.
func (s *Store) TableNamed(name []byte) *Table { return s.byName[string(name)] }

func (s *Store) ensureTable(id proto.TableID) *Table {
	if s.tables[id] == nil {
		s.tables[id] = &Table{ID: id, hash: map[string]*Row{}, byKey: newIndex()}
	}
	return s.tables[id]
}

// Fetch reports whether the row's value is in memory. If not, it calls retry once
// it is. r may be nil.
func (s *Store) Fetch(r *Row, retry func()) bool {
	return r == nil || r.page == nil || s.pages.fetch(r, retry)
}

// Backlogged reports whether writers should wait for the page buffer. If so, it
// calls retry when they may continue.
func (s *Store) Backlogged(retry func()) bool { return s.pages != nil && s.pages.backlogged(retry) }

// usesDisk reports whether a value is stored in pages. Index entries never are.
func (s *Store) usesDisk(t *Table, r *Row) bool {
	return s.pages != nil && t.ID != proto.CatalogTable && r.Key[0] == proto.RowPrefix
}

// Memory returns the DataMemory that a row takes with a value of the given size.
func (s *Store) Memory(t *Table, r *Row, size int) int64 {
	if size == 0 {
		return 0
	}
	if s.usesDisk(t, r) {
		size = diskPointerBytes
	}
	return int64(len(r.Key) + size + orderedEntryBytes)
}

// Apply stores a committed version. Rows may arrive before their table's catalog row.
func (s *Store) Apply(image proto.RowImage) {
	image.Value = slices.Clone(image.Value)
	s.Adopt(image)
}

// Adopt is like Apply, but keeps image.Value instead of copying it.
func (s *Store) Adopt(image proto.RowImage) {
	s.m.Charge(host.WorkTuple, 1)
	t := s.ensureTable(image.Table)
	r := t.Ensure(image.Key)
	r.Token = image.Token
	s.setValue(t, r, image.Value)
	if t.ID == proto.CatalogTable {
		s.define(r.Key, image.Value)
	}
}

func (s *Store) setValue(t *Table, r *Row, value []byte) {
	s.Bytes += s.Memory(t, r, len(value)) - s.Memory(t, r, int(r.size))
	s.Rows += int64(min(len(value), 1) - min(int(r.size), 1))
	if s.usesDisk(t, r) {
		s.pages.place(t, r, len(value))
	}
	r.value, r.size = value, int32(len(value))
	s.reindex(t, r)
	t.removeIfUnused(r)
}

func (s *Store) reindex(t *Table, r *Row) {
	old := r.entries
	r.entries = t.positions(r, r.value)
	s.Bytes += orderedEntryBytes * int64(len(r.entries)-len(old))
	t.moveEntries(r, old, r.entries)
}

// define applies a row of the catalog.
func (s *Store) define(name string, value []byte) {
	old := s.byName[name]
	delete(s.byName, name)
	if value != nil {
		schema := proto.DecodeSchema(value)
		s.byName[name] = s.ensureTable(schema.ID)
		s.setSchema(s.byName[name], schema)
	}
	if old != nil && old != s.byName[name] {
		s.drop(old)
	}
}

// setSchema builds the ordered indexes that the table does not have yet.
func (s *Store) setSchema(t *Table, schema *proto.Schema) {
	t.Schema = schema
	if !t.addIndexes() {
		return
	}
	s.m.Charge(host.WorkTuple, len(t.hash))
	for _, r := range t.rows() {
		t.unindexed++
		var build func()
		build = func() {
			if s.Fetch(r, build) {
				s.reindex(t, r)
				if t.unindexed--; t.unindexed == 0 {
					runAll(&t.awaitingIndex)
				}
			}
		}
		build()
	}
}

func (s *Store) drop(t *Table) {
	for _, r := range t.rows() {
		s.setValue(t, r, nil)
	}
	delete(s.tables, t.ID)
}

func (s *Store) tableIDs() []proto.TableID { return slices.Sorted(maps.Keys(s.tables)) }

// Filter selects rows by their place in the hash map.
type Filter func(proto.TableID, proto.Bucket) bool

// InUse describes the exclusive table locks.
func (s *Store) InUse() (all []string) {
	for _, id := range s.tableIDs() {
		if owner := s.tables[id].Exclusive; owner != 0 {
			all = append(all, fmt.Sprintf("a lock on table %d for transaction %#x", id, owner))
		}
	}
	return all
}

// Purge removes the tables that are not in the catalog, and the rows that keep rejects.
func (s *Store) Purge(keep Filter) {
	for _, id := range s.tableIDs() {
		t := s.tables[id]
		if t.Schema == nil && id > proto.KeyValueTable {
			s.drop(t)
		}
		for _, r := range t.rows() {
			if !keep(id, r.Bucket) {
				s.setValue(t, r, nil)
			}
		}
	}
}

// Digests yields every committed row.
func (s *Store) Digests(yield func(proto.RowDigest) bool) {
	for _, id := range s.tableIDs() {
		for _, r := range s.tables[id].rows() {
			d := proto.RowDigest{Table: id, Key: r.Key, Token: r.Token, Checksum: r.checksum}
			if !r.onDisk() {
				d.Checksum = crc32.ChecksumIEEE(r.value)
			}
			if r.size > 0 && !yield(d) {
				return
			}
		}
	}
}

// Schemas yields the newest version of each catalog row, committed or not.
func (s *Store) Schemas(yield func(*proto.Schema) bool) {
	for _, r := range s.tables[proto.CatalogTable].rows() {
		value := r.value
		if r.Lock != nil && r.Lock.value != nil {
			value = r.Lock.value
		}
		if value != nil && !yield(proto.DecodeSchema(value)) {
			return
		}
	}
}

// runAll empties a list of callbacks and calls them. They may add to it again.
func runAll(list *[]func()) {
	callbacks := *list
	*list = nil
	for _, f := range callbacks {
		f()
	}
}
