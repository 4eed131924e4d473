// Package compute is the writer, over any engine.Storage: it joins access
// methods, buffer pool, transactions and the commit queue, and serves the
// client seam (db.Backend).
//
// # Model
//
// There are two kinds of tables. The thin table, always there, has keys 0 to
// Rows-1 with a value each, on pages computed from the key, and one-shot
// requests. With Config.Relational there are also tables with columns and
// indexes (package table), a catalog of them, sessions with transactions,
// autovacuum and a background writer. They share everything below.
//
// An Engine lives for one boot: New, Open, then transactions, until something
// fails. Each change of a page is one mini-transaction, which is one log
// record: under the page's exclusive latch the page is marked dirty and
// changed, the record is described and built (images are decided from
// storage's Floor), CPU time is paid, and storage appends it and stamps the
// page. If the floor has moved meanwhile the record is built again.
//
//	Put: lock the row, take an XID, change the row's page, commit.
//	Commit: append the commit record, which changes the status page; enter the
//	commit queue; once published, unlock the rows and answer.
//
//	Statement: lock the table; take the statement's snapshot; find rows by an
//	index or in the heap; lock the row; change it and its index entries.
//
// # Rules
//
//	C1  Cold pages, and transaction statuses that are not cached, are fetched
//	    without latches and pins; whoever needs them starts over with the page.
//	C2  A task holds one page pin at a time, so that pools of any size make
//	    progress (B7).
//	C3  Admit is called without latches, before each mini-transaction.
//	C4  What is read is published state: nobody sees a commit that a crash
//	    could still lose, unless it asked to be asynchronous (db.Stmt.Async). No
//	    hint bit or index mark depends on such a commit until it is durable.
//	C5  If a commit record was appended and its end is not known, the outcome
//	    is Unknown; if none was appended, it is Aborted.
//	C6  The first error of Append, Admit or WaitDurable ends the boot: nothing
//	    is committed, read from pages or written to storage after it. So does
//	    ErrFenced from a read, since no statement may get as far as a write.
//	C7  A writer that finds no room on a page gives up latch, pin and snapshot
//	    before it waits: the page gets room as others end, and readers never
//	    wait for writers.
//	C8  A session has at most one transaction. A statement that fails fails it,
//	    and only its rollback, or one to a savepoint, is left. Its changes and locks
//	    since the innermost savepoint are released at once.
//	C9  A table or an index is known to others once the transaction that made
//	    it is published, and before its locks are given up. Definitions change
//	    one at a time, in transactions of their own.
//	C10 A relation's number is taken if a table has it or if it has a page:
//	    what a creation that did not commit leaves behind is never taken for
//	    another relation's.
//	C11 A replica's engine (Follow) reads and changes nothing: its storage admits
//	    no change, sessions refuse statements that write, and the log says what
//	    follows from each record (Takes, Applied). An answer whose snapshot was
//	    cancelled meanwhile is not given.
//	C12 A writer listens to what replicas read (package feedback) and leaves it there,
//	    as long as nobody has to wait for room.
//	C13 Where the pool outlives the process (buffer.Config.Lasting), each writer puts
//	    a name of its own on a page of the volume as it opens. The next one takes the
//	    pool over only if that name is still there and no epoch lies between.
//
// # Not promised
//
//   - That reads are the latest once a newer writer has fenced this one: a
//     writer learns of that only from storage, at its next commit.
//   - Fairness between writers that wait for room on one page.
//
// # Departures from PostgreSQL
//
//   - LoadTable is CREATE TABLE, COPY FREEZE and CREATE INDEX at once: the catalog
//     has no row of the table before all of it is in the log (C10).
//   - CREATE and DROP run in no transaction block. The catalog is one table
//     with one row a table, and a handle of each in memory; a dropped table's
//     pages, and those of a creation that failed, are not given back.
//   - A transaction's changes are one record a row, as there; several rows are
//     not changed under one hold of latches, since a record describes one
//     change.
//   - Deleting an absent row commits, with a commit record: every committed
//     write then has a commit LSN of its own.
//
// # Crash semantics
//
// The state after recovery, by the call that a crash interrupted:
//
//   - Storage.Open: The next Open starts over. Repeated crashes lose nothing acknowledged.
//   - Storage.Append: The record is whole or absent. If absent, so is every later one.
//   - Storage.Evict: The page is old, new or torn. WAL repairs a torn page, or the read
//     fails.
//   - Follower.Start, Next: The replica resumes at a durable LSN no older than any it has
//     served.
//   - Follower.Hold, ReadPage: The hold lapses. Reading a collected version fails; it never
//     returns another version.
//   - Commit, autocommit write, DDL: Unknown to the client. It is whole or absent, and once
//     absent it never appears.
//   - Statement inside a transaction: No effect.
//   - Vacuum: Work done so far remains.
//
// Some state is not fully logged:
//
//   - Hint bits: Dirty the page without moving its LSN. With checksums, the first after a
//     checkpoint logs an image. Log-based designs lose them on eviction.
//   - Free-space map: In memory. After a restart, inserts use the last block until vacuum
//     rebuilds it.
//   - Visibility map: Its own fork. Set by VISIBLE records and cleared implicitly by heap
//     records.
//   - Prune hints: Lost on eviction.
//
// # Design decisions
//
//   - WAL CRCs are chained, so a stale record beyond the end of the log never validates.
//   - Transaction status and visibility map pages have a checksum per 512 bytes and
//     idempotent redo, so they need no images. Redo ignores their LSN, whose sector may be
//     newer than the rest. Visibility map images exist only to match PostgreSQL's WAL
//     volume.
//   - XID ranges are logged ahead of use. The record only has to precede its XIDs in the
//     log; it needs no flush.
//   - Row locks name the root of a HOT chain. Pruning reuses version slots, so locking
//     versions causes false deadlocks.
//   - Read committed rechecks a changed row as PostgreSQL does, but waits without a snapshot
//     while no row has lost its key (table rule R8). Waiters' snapshots block pruning;
//     walking the resulting chains cost two thirds of TPC-B's CPU time.
//   - Uniqueness is checked before the insert, under a lock on the key's hash, comparing
//     heap rows by key because vacuum reuses TIDs. PostgreSQL's check under the leaf latch
//     would read cold pages while latched.
//   - Deadlocks are detected when a wait begins, and the requester fails. No outcome depends
//     on a timer.
//   - B-tree scans copy a leaf's matches and hold no pin. A deleted page is reused once all
//     older operations have ended.
//   - LP_DEAD is set only if the leaf is unchanged since the search. Before a split, marked
//     entries are removed along with dead entries for the same heap blocks; without the
//     latter, leaves split that do not split in PostgreSQL. Bottom-up deletion is left to
//     vacuum.
//   - Truncation changes the size at once and the file once the record is durable. Empty
//     pages are never all-visible, so no map bits need clearing.
//   - Replica views report their durable LSN, not their last commit, because a session token
//     may lie above the last commit.
//
// Reading route: config.go, engine.go, log.go; read.go, write.go, commit.go,
// serve.go for the thin table; session.go, statement.go, xact.go, catalog.go,
// ddl.go, auto.go, errors.go for tables; follow.go for replicas;
// standbys.go for commits as in PostgreSQL's replication; keep.go for a pool that outlives the process.
package compute
