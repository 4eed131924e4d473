// Package table is rows in a heap with their indexes: insert, point reads,
// updates, deletes and range scans of one table, for transactions.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// A table is a heap and any number of B-trees over it. An index entry leads to
// the root of a HOT chain; an update that changes no indexed column adds a
// version to the chain and no entry. Each statement reads what its
// transaction's snapshot shows, and locks a row's version before it changes it.
//
// # Rules
//
//	R1  Whoever changes or locks a row holds its row lock, which is that of the
//	    root of its HOT chain, until the end of the transaction is published. So
//	    a version has one successor, and what is read under the lock stays so.
//	    Locks of versions would not do: a version's place is used again.
//	    Only ForKeyShare lets others update the row, if they keep its unique keys.
//	    It follows the row to each new root, even before the update commits.
//	R2  A statement that finds its version superseded by a committed transaction
//	    fails with ErrConflict at repeatable read (first updater wins). At read
//	    committed it follows the row to its latest version and checks its condition
//	    again on that one alone, as PostgreSQL's EvalPlanQual does.
//	R3  Equal keys of a unique index are judged and added under the key's lock,
//	    so that no two inserts of one key overlap. A key that an unfinished
//	    transaction holds, or gives up, is waited for without that lock.
//	    An update that keeps the key adds its entry under the lock too. Otherwise
//	    it could commit between a check's index lookup and its heap fetch, and the
//	    check would find the old version dead and never see the new one.
//	    At serializable, a key that was given up after the snapshot is ErrConflict.
//	R4  An entry is added after its heap tuple, and removed (by vacuum) before
//	    the tuple's line pointer is given up. A crash leaves tuples without
//	    entries or entries to dead tuples, never of a transaction that commits.
//	R5  Every live row is found by each index exactly once, in the order of the
//	    index (Check).
//	R6  A snapshot older than an index's commit does not use the index: rows
//	    that it sees may have no entry.
//	R7  What Load brings in is frozen: all see it who find the table. Nobody
//	    does before the transaction that loads has committed.
//	R8  Until a row is deleted or its key changes, a unique key names the same row
//	    in every snapshot. So long, a read committed statement waits for that row
//	    without a snapshot and looks the key up again: the result is that of R2.
//
// # Not promised
//
//   - That a search takes its own predicate lock: the caller does, with NoteRead.
//   - Foreign keys, checks, defaults, triggers, TOAST: a row fits on a page.
//
// # Departures from PostgreSQL
//
//   - Uniqueness is checked before the heap insert, under a lock of the key's
//     hash; PostgreSQL inserts first and checks under the leaf's latch, reading
//     heap pages under it.
//   - Statements address rows by a key of an index, one at a time, or scan.
//
// Reading route: table.go, read.go, write.go, rowlock.go, lockmode.go, unique.go,
// build.go, load.go, check.go, oversize.go.
package table
