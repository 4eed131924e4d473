// Package tpcc is a workload derived from TPC-C: its nine tables, five
// transactions in the mix 45/43/4/4/4, and twelve consistency conditions.
//
// It is not a conforming implementation. Clients have no keying or think times and
// pick a warehouse for each transaction, Delivery is not deferred, and transactions
// use read committed with row locks. Money is in cents and rates in basis points,
// because the engine has no decimal type. Timestamps count transactions.
//
// This package is not supported API and may change in any release.
//
// # Other departures and metrics
//
// Orders lock their items in sorted order. Package engine/db has no joins or multi-row
// statements, so Stock-Level and Delivery issue a statement per row, and pay the CPU cost of
// each. Consistency condition 11 holds only before the first Delivery, so it is adjusted by
// the number of deliveries.
//
// Studies report new orders per minute, which includes the 1% that roll back by design. A
// warehouse of the standard size takes about 100 MiB.
//
// Every Payment locks its warehouse's row, which limits throughput when clients far outnumber
// warehouses. For more warehouses in the same memory, lower tpcc.customers and tpcc.items.
package tpcc
