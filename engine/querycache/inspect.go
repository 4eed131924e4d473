package querycache

import (
	"tornpage/engine/db"
	"tornpage/engine/querycache/internal/lease"
	"tornpage/engine/querycache/internal/native"
)

// Types for tools that inspect the lease protocol.
type (
	// LeaseMessage is a message between a proxy and the writer on LeasePort.
	LeaseMessage = lease.Message
	// Table is the unit that is leased.
	Table = lease.Table
)

// The ports on which a writer grants leases, and answers the requests that proxies forward.
const (
	LeasePort   = lease.Port
	RequestPort = native.WriterPort
)

// ClockOf returns the writer's logical clock in a response on RequestPort.
func ClockOf(response []byte) uint64 { return native.StampOf(response).Clock }

// DecodeLease decodes a message on LeasePort.
func DecodeLease(b []byte) LeaseMessage { return lease.Decode(b) }

// TablesOfKeys returns the Tables that keys of the key-value interface count as.
func TablesOfKeys(keys []int64) []Table { return lease.TablesOfKeys(nil, keys) }

// TableWritten returns the Table that a writing statement changes.
func TableWritten(stmt *db.Stmt) Table { return lease.TableWritten(stmt) }
