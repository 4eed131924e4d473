package proto

import (
	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/wal"
)

// Requests that the controller serves, and its heartbeat.
const (
	methodGetMap rpc.Method = iota + 64
	methodCreateBranch
	methodDeleteBranch
	methodMoveShard
	methodMoveSafekeepers
	methodLease
	methodHeartbeat
)

// GetMap asks for the current ClusterMap.
type GetMap struct{}

// Method implements rpc.Request.
func (*GetMap) Method() rpc.Method { return methodGetMap }

// Fields implements codec.Value.
func (m *GetMap) Fields(c *codec.Codec) {}

// CreateBranch creates a timeline. The reply is the ClusterMap that contains it.
type CreateBranch struct {
	Name   string
	Parent TimelineID
	LSN    wal.LSN
}

// Method implements rpc.Request.
func (*CreateBranch) Method() rpc.Method { return methodCreateBranch }

// Fields implements codec.Value.
func (m *CreateBranch) Fields(c *codec.Codec) {
	c.Text(&m.Name)
	CodeTimeline(c, &m.Parent)
	c.LSN(&m.LSN)
}

// DeleteBranch deletes a timeline that has no children. The reply is the ClusterMap.
type DeleteBranch struct {
	Timeline TimelineID
}

// Method implements rpc.Request.
func (*DeleteBranch) Method() rpc.Method { return methodDeleteBranch }

// Fields implements codec.Value.
func (m *DeleteBranch) Fields(c *codec.Codec) { CodeTimeline(c, &m.Timeline) }

// MoveShard attaches a shard to a pageserver. The reply is the ClusterMap.
type MoveShard struct {
	Shard uint32
	Node  string
}

// Method implements rpc.Request.
func (*MoveShard) Method() rpc.Method { return methodMoveShard }

// Fields implements codec.Value.
func (m *MoveShard) Fields(c *codec.Codec) {
	c.U32(&m.Shard)
	c.Text(&m.Node)
}

// MoveSafekeepers makes each node the timeline's member in its zone. The reply is the ClusterMap.
type MoveSafekeepers struct {
	Timeline TimelineID
	Nodes    []string
}

// Method implements rpc.Request.
func (*MoveSafekeepers) Method() rpc.Method { return methodMoveSafekeepers }

// Fields implements codec.Value.
func (m *MoveSafekeepers) Fields(c *codec.Codec) {
	CodeTimeline(c, &m.Timeline)
	for i := range codec.Slice(c, &m.Nodes, 4) {
		c.Text(&m.Nodes[i])
	}
}

// Lease holds back GC at LSN; 0 selects the newest commit LSN that the controller
// knows. The reply is the LSN held, which is the cutoff if that is higher.
type Lease struct {
	Timeline TimelineID
	Holder   uint64 `text:"-"`
	LSN      wal.LSN
}

// Method implements rpc.Request.
func (*Lease) Method() rpc.Method { return methodLease }

// Fields implements codec.Value.
func (m *Lease) Fields(c *codec.Codec) {
	CodeTimeline(c, &m.Timeline)
	c.U64(&m.Holder)
	c.LSN(&m.LSN)
}

// Heartbeat is sent by the controller to every safekeeper and pageserver.
type Heartbeat struct {
	Map        ClusterMap
	Directives []Directive // for a safekeeper
}

// Method implements rpc.Request.
func (*Heartbeat) Method() rpc.Method { return methodHeartbeat }

// Fields implements codec.Value.
func (m *Heartbeat) Fields(c *codec.Codec) {
	m.Map.Fields(c)
	codec.List(c, &m.Directives)
}

// Directive tells a safekeeper what to do about one timeline.
type Directive struct {
	Timeline  TimelineID
	Create    bool     // create a copy, so that it can become a member
	Archive   bool     // offload WAL to the object store
	MinTerm   uint64   // raise the term to this
	Following Position // the furthest that any member has come
	CommitLSN wal.LSN  // the highest of any member
}

// Fields implements codec.Value.
func (m *Directive) Fields(c *codec.Codec) {
	CodeTimeline(c, &m.Timeline)
	c.Bool(&m.Create)
	c.Bool(&m.Archive)
	c.U64(&m.MinTerm)
	c.U64(&m.Following.Term)
	c.LSN(&m.Following.LSN)
	c.LSN(&m.CommitLSN)
}

// HeartbeatReply answers Heartbeat.
type HeartbeatReply struct {
	Copies      []CopyState // of a safekeeper
	Incarnation uint64      `text:"-"` // of a pageserver
	Progress    []Progress  // of a pageserver
}

// Fields implements codec.Value.
func (m *HeartbeatReply) Fields(c *codec.Codec) {
	codec.List(c, &m.Copies)
	c.U64(&m.Incarnation)
	codec.List(c, &m.Progress)
}
