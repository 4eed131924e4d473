// Package cache puts proxies with a query cache in front of another design.
//
// # Checks of the storage protocol
//
//   - revoked: A commit begins only after the leases on its tables have ended. A hit needs a
//     lease, and a deposed writer grants none.
package cache
