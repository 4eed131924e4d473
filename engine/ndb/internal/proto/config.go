// Package proto holds what all nodes of a cluster agree on: the configuration,
// the placement of rows, the encoding of keys, and the messages.
package proto

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"tornpage/engine/db"
)

// Limits of a cluster.
const (
	MaxReplicas  = 4
	MaxDataNodes = 48
	maxNodes     = 255
)

// MissedHeartbeats is the number of silent intervals after which a peer is
// declared dead. A read lease lasts as long.
const MissedHeartbeats = 4

// Config describes a cluster. Every node must have the same one. Comments give
// the names of the corresponding MySQL parameters.
type Config struct {
	// Process names. Each run of Replicas data nodes forms a node group.
	DataNodes, SQLNodes, ManagementNodes []string

	Replicas int // NoOfReplicas
	Groups   int // node groups at the initial start; further data nodes are spares
	Threads  int // MaxNoOfExecutionThreads
	// ReceiveThreads is the number of tasks that process an SQL node's replies
	// (ndb-cluster-connection-pool).
	ReceiveThreads int

	Heartbeat           time.Duration // HeartbeatIntervalDbDb
	ArbitrationTimeout  time.Duration
	StartPartialTimeout time.Duration // 0: wait for all nodes
	LockTimeout         time.Duration // TransactionDeadlockDetectionTimeout
	EpochInterval       time.Duration // TimeBetweenEpochs
	EpochTimeout        time.Duration // TimeBetweenEpochsTimeout; 0: none
	GCPInterval         time.Duration // TimeBetweenGlobalCheckpoints

	RedoDisk        string
	LCPBytes        int64 // redo between local checkpoints (TimeBetweenLocalCheckpoints)
	CheckpointSpeed int64 // bytes per second (DiskCheckpointSpeed)
	RedoBytes       int64 // capacity of the redo log
	RedoBuffer      int64

	TablespaceDisk string // if set, every table is a disk table
	PageSize       int
	PageBuffer     int64 // DiskPageBufferMemory

	DataMemory, IndexMemory int64
	BatchRows               int // rows per scan, copy or checkpoint step (BatchSizePerLocalScan)

	MaxTables, MaxOrderedIndexes, MaxUniqueIndexes int
	MaxScans, MaxTransactions, MaxOperations       int // concurrent, per coordinator

	Events Events
}

// Events reports what data nodes do. Every field is optional, and none may block.
type Events struct {
	// Started gives a function that describes the transactions which a new data node has open, with their locks.
	Started func(node NodeID, inUse func() []string)
	// Sent is called for each message, on all kinds of node.
	Sent func(from, to NodeID, kind string)
	// Sending and Handling give each message before it leaves and before it is handled. They
	// must neither change nor keep it.
	Sending, Handling func(from, to NodeID, msg *Message)
	// Served says that a primary replica executed an operation or a scan.
	Served func(node NodeID, view ViewID)
	// Prepared gives the new image of a row on its primary replica.
	Prepared func(txn TxnID, image RowImage)
	// Applied says that a replica committed its writes of a transaction.
	Applied func(node NodeID, txn TxnID, token db.Token)
	// Acknowledged says that an SQL node learned of the commit of a writing transaction.
	Acknowledged func(txn TxnID, token db.Token, latency time.Duration)
	// Logged gives the size of a redo record.
	Logged func(bytes int)
	// Installed gives a node's rows at a view change, when no transaction is open.
	Installed func(node NodeID, view View, rows iter.Seq[RowDigest])
	// Activated says that all members have installed a view. restored is the epoch
	// that the last system restart recovered.
	Activated func(view View, restored Epoch)
	// Saved says that a global checkpoint is complete.
	Saved func(Epoch)
	// Decided gives the survival rule that applies to a set of connected nodes.
	Decided func(view View, survivors NodeSet, rule Rule)
}

// RowDigest identifies the committed version of a row.
type RowDigest struct {
	Table    TableID
	Key      string
	Token    db.Token
	Checksum uint32 // CRC-32 (IEEE) of the value
}

// Validate reports a configuration that cannot run.
func (c *Config) Validate() error {
	switch n := len(c.DataNodes); {
	case c.Replicas < 1 || c.Replicas > MaxReplicas:
		return fmt.Errorf("ndb: %d replicas, want 1 to %d", c.Replicas, MaxReplicas)
	case n > MaxDataNodes || len(c.Names()) > maxNodes:
		return fmt.Errorf("ndb: %d data nodes and %d nodes in all, at most %d and %d", n, len(c.Names()), MaxDataNodes, maxNodes)
	case c.Groups < 1 || n%c.Replicas != 0 || c.Groups*c.Replicas > n:
		return fmt.Errorf("ndb: %d data nodes do not form %d or more whole node groups of %d replicas", n, max(c.Groups, 1), c.Replicas)
	case min(c.Heartbeat, c.ArbitrationTimeout, c.LockTimeout, c.EpochInterval, c.GCPInterval) <= 0:
		return errors.New("ndb: intervals and timeouts must be positive")
	case min(c.Threads, c.ReceiveThreads, c.BatchRows, c.PageSize) < 1 || min(c.CheckpointSpeed, c.RedoBytes, c.RedoBuffer) < 1:
		return errors.New("ndb: thread counts, sizes and the checkpoint speed must be positive")
	}
	return nil
}

// Names returns the process names, indexed by NodeID.
func (c *Config) Names() []string { return slices.Concat(c.DataNodes, c.SQLNodes, c.ManagementNodes) }

// IsData reports whether id is a data node.
func (c *Config) IsData(id NodeID) bool { return int(id) < len(c.DataNodes) }

// SQLNode returns the ID of the i-th SQL node.
func (c *Config) SQLNode(i int) NodeID { return NodeID(len(c.DataNodes) + i) }

// ManagementNode returns the ID of the i-th management node.
func (c *Config) ManagementNode(i int) NodeID { return c.SQLNode(len(c.SQLNodes) + i) }

// NamesOf returns the process names of data nodes.
func (c *Config) NamesOf(s NodeSet) (names []string) {
	for id := range s.All {
		names = append(names, c.DataNodes[id])
	}
	return names
}

// Lease returns how long an acknowledged heartbeat lets its sender serve rows.
func (c *Config) Lease() time.Duration { return MissedHeartbeats * c.Heartbeat }

// CheckGrowth returns an error unless the cluster can grow to the given number of node groups.
func (c *Config) CheckGrowth(groups int) error {
	if groups < c.Groups || groups > len(c.DataNodes)/c.Replicas {
		return errors.New("ndb: node groups cannot be removed, and each new one needs spare data nodes in the configuration")
	}
	return nil
}
