package main

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"tornpage/experiments/examples/searchbench/internal/node"
)

// commitsPerVacuum is small, so that short tests reach a vacuum.
const commitsPerVacuum = 4

// statement stores Value under Key. If Value is empty, it reads Key.
type statement struct{ Key, Value string }

// result has what a transaction has read, and the revision of its writes, if any.
type result struct {
	Reads    []string
	Revision int64
}

// commit is a record of the journal, and an event of the feed.
type commit struct {
	Revision int64
	Writes   map[string]string
}

type version struct {
	revision int64
	value    string
}

// database is safe for concurrent use. Take commitMu before any other lock.
type database struct {
	feed         feed
	vacuumNeeded chan struct{}

	commitMu sync.Mutex
	journal  node.Journal[commit]
	visible  atomic.Int64 // the latest revision whose versions are all installed

	snapshotsMu sync.Mutex
	snapshots   []int64 // the revisions that running transactions read

	rowsMu sync.RWMutex
	rows   map[string][]version // the oldest first
}

func openDatabase() *database {
	db := &database{vacuumNeeded: make(chan struct{}, 1), rows: map[string][]version{}}

	commits := db.journal.Read()
	db.journal.Rewrite(commits)
	for _, c := range commits {
		db.apply(c)
	}
	return db
}

// execute runs a transaction, which always commits.
func (db *database) execute(statements []statement) result {
	snapshot := db.acquireSnapshot()
	defer db.releaseSnapshot(snapshot)

	reads, writes := db.evaluate(statements, snapshot)
	if len(writes) == 0 {
		return result{Reads: reads}
	}

	db.commitMu.Lock()
	defer db.commitMu.Unlock()

	// The second attempt cannot meet a conflict, because it runs under commitMu.
	if db.hasConflict(statements, snapshot) {
		reads, writes = db.evaluate(statements, db.visible.Load())
	}

	c := commit{Revision: db.visible.Load() + 1, Writes: writes}
	db.journal.Append(c)
	db.journal.Sync()
	db.apply(c)
	return result{Reads: reads, Revision: c.Revision}
}

// evaluate runs statements on a snapshot, without changing the database.
func (db *database) evaluate(statements []statement, snapshot int64) (reads []string, writes map[string]string) {
	writes = map[string]string{}
	for _, s := range statements {
		switch own, isWritten := writes[s.Key]; {
		case s.Value != "":
			writes[s.Key] = s.Value
		case isWritten:
			reads = append(reads, own)
		default:
			reads = append(reads, db.read(s.Key, snapshot).value)
		}
	}
	return reads, writes
}

// hasConflict reports whether a commit after the snapshot has written one of the statements' keys.
func (db *database) hasConflict(statements []statement, snapshot int64) bool {
	db.rowsMu.RLock()
	defer db.rowsMu.RUnlock()

	for _, s := range statements {
		latest := db.readLocked(s.Key, math.MaxInt64)
		if latest.revision > snapshot {
			return true
		}
	}
	return false
}

// read returns the version of a row that a snapshot sees, or the zero version.
func (db *database) read(key string, snapshot int64) version {
	db.rowsMu.RLock()
	defer db.rowsMu.RUnlock()

	return db.readLocked(key, snapshot)
}

func (db *database) readLocked(key string, snapshot int64) version {
	for _, v := range slices.Backward(db.rows[key]) {
		if v.revision <= snapshot {
			return v
		}
	}
	return version{}
}

// apply makes a durable commit visible to new snapshots and to the feed.
func (db *database) apply(c commit) {
	db.rowsMu.Lock()
	for key, value := range c.Writes {
		db.rows[key] = append(db.rows[key], version{revision: c.Revision, value: value})
	}
	db.rowsMu.Unlock()

	db.visible.Store(c.Revision)
	db.feed.publish(c)

	if c.Revision%commitsPerVacuum == 0 {
		select {
		case db.vacuumNeeded <- struct{}{}:
		default:
		}
	}
}

// acquireSnapshot returns the latest revision, and protects its versions from the vacuum.
func (db *database) acquireSnapshot() int64 {
	db.snapshotsMu.Lock()
	defer db.snapshotsMu.Unlock()

	snapshot := db.visible.Load()
	db.snapshots = append(db.snapshots, snapshot)
	return snapshot
}

func (db *database) releaseSnapshot(snapshot int64) {
	db.snapshotsMu.Lock()
	defer db.snapshotsMu.Unlock()

	i := slices.Index(db.snapshots, snapshot)
	db.snapshots = slices.Delete(db.snapshots, i, i+1)
}

// horizon returns the oldest revision that a running or future transaction can read.
func (db *database) horizon() int64 {
	db.snapshotsMu.Lock()
	defer db.snapshotsMu.Unlock()

	oldest := db.visible.Load()
	for _, snapshot := range db.snapshots {
		oldest = min(oldest, snapshot)
	}
	return oldest
}

func (db *database) vacuumForever() {
	for range db.vacuumNeeded {
		db.vacuum(db.horizon())
	}
}

// vacuum removes the versions that were already replaced at the horizon.
func (db *database) vacuum(horizon int64) {
	db.rowsMu.Lock()
	defer db.rowsMu.Unlock()

	for key, versions := range db.rows {
		for len(versions) > 1 && versions[1].revision <= horizon {
			versions = versions[1:]
		}
		db.rows[key] = versions
	}
}
