// Package pgwire speaks version 3.0 of the PostgreSQL protocol over a host.Conn, so
// the same code serves psql on a real machine and simulated clients in a hunt.
//
// Conn reassembles messages from chunks of any size, Decoder parses those of a
// frontend, Serve answers them with package sql, and Client is a small frontend.
// TLS ends below this package, in the machine's listener.
//
// This package is not supported API and may change in any release.
//
// # Promises
//
//   - Memory is allocated as bytes arrive, never for a length that a peer claims.
//   - After an error in an extended query, messages are discarded until Sync.
//   - A session ends with its connection, and its transaction is rolled back.
//   - No response is sent before a backend that may have been replaced has
//     confirmed that it is still the writer (db.Backend.Vouch).
//
// Reading order: conn.go, decoder.go, client.go, server.go, session.go, extended.go.
package pgwire
