// Package sysbench is the OLTP workload of sysbench 1.0: oltp_read_write,
// oltp_write_only and oltp_read_only, with their default statement counts, and the
// single-statement tests oltp_point_select, oltp_update_index, oltp_update_non_index and
// oltp_insert.
//
// Package db has no SUM, ORDER BY or DISTINCT, so the range queries return the
// column that those would read.
//
// This package is not supported API and may change in any release.
//
// # Transactions
//
// The read part of a transaction is ten point selects and four range scans. The write part
// updates an indexed column, updates a plain column, and deletes and reinserts a row.
// Deadlocks and unique violations count as aborts. In the distribution "special", 75% of
// accesses go to under 1% of the rows. It is the default, as in sysbench 1.0, so hundreds of
// clients contend for locks unless sysbench.dist is uniform or the tables are large.
package sysbench
