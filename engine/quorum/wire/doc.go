// Package wire is what writer, replicas and storage nodes of storage quorum say
// to each other: log entries, messages, and datagrams that carry them.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// A log record is one mini-transaction. An Entry is that record as one
// protection group gets it: where the volume's log has it, which entry of the
// group came before, and which pages of which groups it changes, so that a
// storage node need not look into a record to file it, and a writer that
// recovers knows in which groups to look for it.
//
// A Message is any message; which fields count, its kind says. Messages are
// datagrams: they may be lost, late, doubled or out of order, and none means
// anything but what is still true when it comes late.
//
// # Promises
//
//	M1  Decode gives back what Encode was given; other bytes give an error that
//	    names the field, and never panic.
//	M2  A changed bit of a datagram is found (CRC-32C), save for 1 in 2^32.
//	M3  A message longer than a datagram arrives whole or not at all, and the
//	    parts of messages that never become whole take bounded memory.
//
// # Not promised
//
//   - Any order between messages, or an answer.
//
// Reading route: entry.go, message.go, codec.go, parts.go.
package wire
