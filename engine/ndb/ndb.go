package ndb

import (
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/ndb/internal/datanode"
	"tornpage/engine/ndb/internal/mgmnode"
	"tornpage/engine/ndb/internal/proto"
	"tornpage/engine/ndb/internal/sqlnode"
)

// The configuration of a cluster, and the types that its Events report.
type (
	Config    = proto.Config
	Events    = proto.Events
	NodeID    = proto.NodeID
	NodeSet   = proto.NodeSet
	View      = proto.View
	ViewID    = proto.ViewID
	Epoch     = proto.Epoch
	Rule      = proto.Rule
	TxnID     = proto.TxnID
	TableID   = proto.TableID
	RowImage  = proto.RowImage
	RowDigest = proto.RowDigest
)

// Limits of a cluster.
const (
	MaxReplicas  = proto.MaxReplicas
	MaxDataNodes = proto.MaxDataNodes
)

// The survival rules, in the order in which they are tried.
const (
	GroupLost  = proto.GroupLost
	GroupWhole = proto.GroupWhole
	Minority   = proto.Minority
	Majority   = proto.Majority
	Tie        = proto.Tie
)

// Backend is an SQL node as db.Serve takes it.
type Backend interface {
	db.Backend
	// Checkpoint blocks until everything that has committed is durable.
	Checkpoint() error
}

// Management is the operator's interface to a management node.
type Management interface {
	// Grow adds spare data nodes until the cluster has that many node groups, and
	// repartitions all tables online. It returns at once.
	Grow(groups int) error
}

// RunDataNode runs a data node until its process exits. cfg must be valid.
func RunDataNode(m host.Machine, cfg *Config) { datanode.Run(m, cfg) }

// OpenSQLNode starts an SQL node and blocks until the cluster serves. The process exits
// after a system restart of the data nodes, which ends all its sessions. The result also
// implements Management, for clusters without a management node.
func OpenSQLNode(m host.Machine, cfg *Config) Backend { return sqlnode.Open(m, cfg) }

// StartManagementNode starts a management node.
func StartManagementNode(m host.Machine, cfg *Config) Management { return mgmnode.Start(m, cfg) }

// FaultExits returns the errors with which a correct node may exit after a fault elsewhere.
func FaultExits() []error {
	return []error{proto.ErrShutdown, proto.ErrExpelled, proto.ErrStart, proto.ErrGCPStop, proto.ErrRestarted}
}

// EpochOf returns the epoch of a commit.
func EpochOf(t db.Token) Epoch { return proto.EpochOf(t) }

// FirstToken returns a token below all commits of a view's generation and above all earlier ones.
func FirstToken(v ViewID) db.Token { return proto.BaseEpoch(v.Generation()).Start() }

// Locator returns a function that gives the replicas of a row in a view, the primary first.
func Locator(cfg *Config, v *View) func(table TableID, key []byte) []NodeID {
	placement := cfg.Place(v)
	return func(table TableID, key []byte) []NodeID { return placement.Replicas(table, proto.BucketOf(key)) }
}

// DefinedTable reports whether a write is to the catalog, and which table it defines.
// The table is 0 if the write drops the one that its key names.
func DefinedTable(image RowImage) (table TableID, isCatalog bool) {
	if isCatalog = image.Table == proto.CatalogTable; isCatalog && image.Value != nil {
		table = proto.DecodeSchema(image.Value).ID
	}
	return table, isCatalog
}
