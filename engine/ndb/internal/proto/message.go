package proto

import (
	"time"

	"tornpage/engine/db"
	"tornpage/engine/internal/codec"
)

// Kind is the type of a message.
type Kind uint8

// Messages that are valid only in the view in which they were sent.
const (
	KeyRequest    Kind = iota // SQL node to coordinator
	Prepare                   // coordinator to primary, and on along the chain
	Prepared                  // last replica to coordinator
	CommitRequest             // SQL node to coordinator
	Commit                    // coordinator to last replica, and back along the chain
	Committed                 // primary to coordinator
	Complete                  // like Commit
	AbortRequest              // SQL node to coordinator
	Abort                     // like Prepare
	ScanRequest               // SQL node to coordinator
	ScanFragment              // coordinator to every active node
	ScanDone                  // and back
	SaveRequest               // SQL node to president, through any data node
	SaveDone                  // and back
	Reply                     // to an SQL node
	ScanReply                 // to an SQL node, once per data thread of each active node

	EpochPrepare // president to members, who each send an Ack
	EpochCommit
	SyncRedo
	WriteCheckpoint
	Drain
	Ack
	Saved // president to members

	CopyRequest // starting node to active node
	CopyRows
	CopyDone // starting node to president
)

// Messages about membership.
const (
	Heartbeat Kind = CopyDone + 1 + iota
	HeartbeatAck
	Expel
	Waiting // from a data node that is not a member
	FailReport
	Propose // the three rounds of a view change
	Accept
	Install
	Installed
	Activate // also to SQL and management nodes
	Arbitrate
	Arbitrated
	AddGroups
	kinds
)

var kindNames = [kinds]string{
	"key-request", "prepare", "prepared", "commit-request", "commit", "committed", "complete", "abort-request", "abort",
	"scan-request", "scan-fragment", "scan-done", "save-request", "save-done", "reply", "scan-reply",
	"epoch-prepare", "epoch-commit", "sync-redo", "write-checkpoint", "drain", "ack", "saved", "copy-request", "copy-rows", "copy-done",
	"heartbeat", "heartbeat-ack", "expel", "waiting", "fail-report", "propose", "accept", "install", "installed", "activate",
	"arbitrate", "arbitrated", "add-groups",
}

func (k Kind) String() string { return kindNames[k] }

// TxnID identifies a transaction.
type TxnID uint64

// Header has the fields that identify a request on its way through the cluster.
type Header struct {
	Txn                 TxnID
	Call                uint32 `text:"-"` // the SQL node's number for the request
	Client, Coordinator NodeID `text:"-"`
	Route               Route  `text:"-"`
}

// Message is any message. Fields lists what each kind carries.
type Message struct {
	Kind   Kind   `text:"-"`
	ViewID ViewID `text:"view"`
	Header
	Op
	Result
	Scan   *Scan
	Batch  *Batch
	Change *Change

	Acked   Kind
	Epoch   Epoch
	Nodes   NodeSet
	Number  uint32 // Waiting: the promised generation; AddGroups: the wanted groups
	Granted bool
	SentAt  time.Duration
}

// Fields implements codec.Value.
func (m *Message) Fields(c *codec.Codec) {
	codec.Enum(c, &m.Kind, kinds, "message kind")
	c.U64((*uint64)(&m.ViewID))
	if m.Kind <= ScanReply {
		m.requestFields(c)
		return
	}
	switch m.Kind {
	case EpochCommit, Saved:
		c.U64((*uint64)(&m.Epoch))
	case Ack:
		codec.Enum(c, &m.Acked, kinds, "acknowledged kind")
	case CopyRequest, CopyRows:
		allocate(&m.Batch).Fields(c)
	case Heartbeat, HeartbeatAck:
		at := uint64(m.SentAt)
		c.U64(&at)
		m.SentAt = time.Duration(at)
	case FailReport:
		c.U64((*uint64)(&m.Nodes))
	case WriteCheckpoint, Waiting, Propose, Accept, Install, Activate, Arbitrate:
		c.U64((*uint64)(&m.Nodes))
		c.U32(&m.Number)
		allocate(&m.Change).Fields(c)
	case Arbitrated:
		c.Bool(&m.Granted)
	case AddGroups:
		c.U32(&m.Number)
	}
}

func (m *Message) requestFields(c *codec.Codec) {
	c.U64((*uint64)(&m.Txn))
	c.U32(&m.Call)
	codec.Enum(c, &m.Client, maxNodes, "SQL node")
	codec.Enum(c, &m.Coordinator, MaxDataNodes, "coordinator")
	codec.Enum(c, &m.Route, catalogRoute+1, "route")
	switch m.Kind {
	case KeyRequest:
		m.Op.fields(c)
	case Prepare:
		m.Op.fields(c)
		m.Result.fields(c)
	case Prepared, Reply:
		m.Result.fields(c)
	case Commit:
		c.LSN(&m.Token)
	case ScanRequest, ScanFragment:
		allocate(&m.Scan).Fields(c)
	case ScanDone, ScanReply:
		m.Result.fields(c)
		allocate(&m.Batch).Fields(c)
	}
}

func allocate[T any](p **T) *T {
	if *p == nil {
		*p = new(T)
	}
	return *p
}

// Reason says why the view changes.
type Reason uint8

// The reasons.
const (
	Failure Reason = iota
	Planned        // nodes join or become active, or the arbitrator changes
	SystemRestart
	reasons
)

func (r Reason) String() string { return [reasons]string{"failure", "planned", "system restart"}[r] }

// Change is the content of the messages of a view change.
type Change struct {
	Reason     Reason
	View       View
	Checkpoint Checkpoint
	Clock      db.Token
	Outcomes   []Outcome
}

// Outcome is the state of a transaction that was open at a view change.
type Outcome struct {
	Txn   TxnID
	Token db.Token // 0: not committed
}

// Fields implements codec.Value.
func (h *Change) Fields(c *codec.Codec) {
	codec.Enum(c, &h.Reason, reasons, "reason")
	h.View.Fields(c)
	h.Checkpoint.Fields(c)
	c.LSN(&h.Clock)
	for i := range codec.Slice(c, &h.Outcomes, 16) {
		c.U64((*uint64)(&h.Outcomes[i].Txn))
		c.LSN(&h.Outcomes[i].Token)
	}
}
