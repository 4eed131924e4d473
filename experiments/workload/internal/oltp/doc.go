// Package oltp runs one set of transactions both as a checked workload and as a
// benchmark.
//
// A Suite describes tables, transactions and consistency conditions. Transactions
// issue their statements through a Tx. In a measured run that is all.
//
// In a checked run a Tx also records its writes, and inserts its ID into the
// table "journal" before it commits. An audit reads all tables in one snapshot.
// The journal says which transactions took effect, even where the client never
// learned the outcome. Three checks follow:
//
//	ledger       the journal has every acknowledged commit and no aborted one
//	contents     replaying the journal's transactions gives exactly the rows read
//	consistency  the suite's own conditions hold
//
// Transactions are replayed in the order in which they sent their commits. Each
// holds all its row locks at that moment, so that is the order of conflicting writes.
//
// # Checks
//
// In hunts, each writing transaction also inserts its ID into a journal table. That settles
// which transactions took effect, even if their clients never received an answer. An audit
// reads every table in one snapshot, through the heap or a random index.
//
//   - ledger: The journal has every acknowledged commit and no aborted transaction.
//   - contents: Replaying the journal's transactions on a model gives every row and column
//     that the audit read, and every value that a locking read returned.
//   - consistency: TPC-C's twelve conditions and its stock totals hold; sysbench has every
//     key once; ingest has only complete, intact batches.
//   - integrity: Each statement finds a possible number of rows, and tables agree with their
//     indexes.
//
// An audit starts after every recovery of the writer, and is repeated if a fault interrupts
// it. Others run at random, on replicas, on restored copies and at the end. run --real makes
// the same checks.
//
// Studies have no journal table. After the final power cut they check consistency, and that
// acknowledged commits survived: by the number of orders, payments or batches, and for
// sysbench by the last value of column c in each row.
//
// Limits:
//
//   - Non-locking reads inside transactions are checked only by their row counts. Use
//     isolation or mixed to test snapshots.
//   - A hunt loads at most 5,000 rows. It loads them under faults, which on networked
//     storage can use up most of a short plan.
//   - These three workloads have no long runs (run --for).
package oltp
