// Package cache puts proxies with a query cache in front of another design.
//
// Workloads that do not use SQL go through the same cache. For the workload register, each key
// counts as a table.
//
// This package is not supported API and may change in any release.
//
// # Checks of the storage protocol
//
//   - revoked: A commit begins only after the leases on its tables have ended. A hit needs a
//     lease, and a deposed writer grants none.
package cache
