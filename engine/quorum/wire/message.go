package wire

import (
	"tornpage/engine/internal/codec"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// Kind is what a message says.
type Kind uint8

// AllGroups is the Group of a message about the whole volume.
const AllGroups = ^uint32(0)

// The messages: who sends them to whom, and what they mean. "Segment" is the
// storage node's segment of Group.
const (
	// Append, writer to segment: entries in Body, with the durable point and
	// the floor as the writer knows them. Without entries it is a sign of life
	// that tells a segment what it lacks. ID is that of the Ack that it answers.
	Append Kind = iota + 1
	// Ack, segment to writer: all entries up to SCL are durable here, and so is
	// the history of Epoch, the membership and the number of groups. Status Behind: but
	// it has no say in what the group has. Failed: it has, but is still copying its pages.
	// ID, if not 0, asks how long the group's log is now: this segment has lost some.
	Ack
	// Refused, segment to writer: not from this writer (Status says why). The node is
	// promised to Owner, for Epoch.
	Refused
	// Ask, segment to segment: what follows SCL?
	Ask
	// Fill, segment to segment: entries in Body.
	Fill
	// TakeOver, new writer to every storage node: Owner wants to be the writer
	// of Epoch; older writers are refused from now on.
	TakeOver
	// State, node to new writer, one for each segment: what it has promised,
	// its history, membership and SCL, the highest VDL that it has heard of; its
	// pages have everything up to At. Status TooOld: it has lost log, and has no
	// say; Failed: it has the log, but not the pages; Behind: neither. Count 1: it has
	// no say because it took another's place, and has lost nothing since. ID is the
	// number of the last flush of its pages. A node keeps it in its log in this form.
	// The last one, of Status Unknown, says how many there were (Groups), and since
	// when the node has had its disk (Born).
	State
	// Fetch, new writer to segment: everything above At that History lets live, but
	// for what you have said already, up to Need.
	Fetch
	// Found, segment to new writer: that, in Body, or a first part of it (Count: how
	// many entries are left out); SCL is the end of the last entry at or below At.
	Found
	// Install, writer to segment: this is the History and the membership now.
	// Status Behind: you take another's place; Unknown: I have not read what you
	// have, so refuse (Behind) if this annuls any of it. Answer: Ack.
	Install
	// GetPage, reader to segment: Page as of At; the group's log must have come
	// to Need.
	GetPage
	// GotPage: Status, then the page (see PackPage) or a reason in Body.
	GotPage
	// GetSize, reader to segment: how far Page.Rel exists as of At, among the
	// Count blocks from Page.Block on.
	GetSize
	// GotSize: Status, and Count, the number of blocks up to the last that exists.
	GotSize
	// Copy, segment to segment: the pages from the Count-th on, as of At (with Count 0: as you
	// have them now, if that is Need or later); my log does not reach back to yours.
	Copy
	// Copied: some of them in Body, as of At; Count is where to go on. They may have
	// more already, up to Need. Status Absent: these are the last; TooOld: they have
	// moved on, begin again. Without an ID, TooOld answers an Ask whose SCL was Need.
	Copied
	// Staged, segment to segments and writer: the backup has every entry up to SCL, and
	// there is no other up to At. From the writer, for AllGroups: every group has come to At.
	Staged
	// Restore, whoever restores a volume to a node that has promised itself: make
	// Group from the backup whose keys begin with Body, its pages as of SCL and its
	// log up to At. The pin ID holds it there. Answer: Ack with that ID, once it is durable.
	Restore
	// Recall, node to node: to whom have you promised yourself? I have lost log.
	Recall
	// Recalled: to Owner, for Epoch. Groups is how many segments this node has, and
	// Config the membership of group 0, if that is one, from the writer of epoch Born.
	// Status Behind: it has lost log too, and does not know.
	Recalled
	// Subscribe, replica to writer: the log from At on; 0: from now.
	Subscribe
	// Started, writer to replica: it begins at At; Running in Body.
	Started
	// Members, writer to replica: the membership of Group in Config, whose last
	// entry at or below the last point told ends at Need.
	Members
	// Stream, writer to replica: entries in Body, each once and in the volume's
	// order, all at or below VDL. Without entries a sign of life.
	Stream
	// Hold, replica to writer: it has come to SCL, and reads nothing older than
	// Floor.
	Hold
	// Piece is a part of a longer message: see parts.go.
	Piece
	// BackupGap, segment to segment: the backup ends at SCL, and the sender lacks the
	// entry that follows.
	BackupGap
	// Probe, writer or storage monitor of Epoch to node: are you up? It fences nobody. Count 1
	// asks for the states of the segments too.
	Probe
	// Probed: the node obeys Epoch, and has had its disk since Born. ID counts the probes of that
	// epoch's writer, and Count what the node has stored. Body nests a State for each segment.
	Probed
	kinds
)

var kindNames = [kinds]string{
	"", "append", "ack", "refused", "gossip-request", "gossip-fill", "take-over", "state", "fetch", "found", "install",
	"get-page", "page", "get-size", "size", "copy", "copied", "staged", "restore", "recall", "recalled",
	"subscribe", "started", "members", "stream", "hold", "piece", "backup-gap", "probe", "probed",
}

func (k Kind) String() string { return kindNames[k] }

// Status is how a request ended.
type Status uint8

// The statuses.
const (
	OK      Status = iota
	Absent         // the page does not exist as of At
	TooOld         // At is below what the segment keeps
	Behind         // the segment's log has not come to Need
	Failed         // Body says why
	Fenced         // a newer writer has taken over
	Unknown        // there is no such segment here, or it does not know this writer yet
	statuses
)

func (s Status) String() string {
	return [statuses]string{"ok", "absent", "too old", "behind", "failed", "fenced", "unknown"}[s]
}

// Span is an epoch whose log counts up to End: what its writer appended above
// is annulled. The last span of a history is the present writer's, and has no
// End yet (0).
type Span struct {
	Epoch uint64
	End   wal.LSN
}

// Message is any message. The tags name or hide its fields in traces.
type Message struct {
	Kind    Kind `text:"-"`
	Status  Status
	Group   uint32 `text:"-"`
	Member  uint32 `text:"membership"` // epoch of the group's membership, as the sender knows it
	Epoch   uint64 // of the writer
	Owner   uint64 `text:"-"` // which of those who wanted this epoch
	ID      uint64 `text:"-"` // of a request, and of its answer
	Born    uint64 // the epoch in which a group, or a node's disk, began
	Page    page.ID
	Count   uint32
	Groups  uint32 // how many protection groups the volume has
	Next    uint32 `text:"next XID"` // no transaction from here on has begun
	At      wal.LSN
	Need    wal.LSN
	SCL     wal.LSN `text:"complete"`
	VDL     wal.LSN `text:"durable"`
	Floor   wal.LSN // nobody asks for pages older than this
	History []Span
	Config  []byte `text:"-"` // encoded membership
	Body    []byte // valid as long as what was decoded
}

// fields gives the fields of m's kind to c, in order.
func (m *Message) fields(c *codec.Codec) {
	switch m.Kind {
	case Append:
		c.U32(&m.Group)
		c.U32(&m.Member)
		c.U64(&m.Epoch)
		c.U64(&m.Owner)
		c.U64(&m.ID)
		c.LSN(&m.VDL)
		c.LSN(&m.Floor)
		c.LSN(&m.Need)
		c.Rest(&m.Body)
	case Ack:
		c.U32(&m.Group)
		c.U32(&m.Member)
		c.U32(&m.Groups)
		c.U64(&m.Epoch)
		c.U64(&m.ID)
		codec.Enum(c, &m.Status, statuses, "status")
		c.LSN(&m.SCL)
	case Refused:
		c.U32(&m.Group)
		c.U32(&m.Member)
		c.U64(&m.Epoch)
		c.U64(&m.Owner)
		codec.Enum(c, &m.Status, statuses, "status")
		c.Bytes(&m.Config, maxConfig)
	case TakeOver:
		c.U64(&m.Epoch)
		c.U64(&m.Owner)
		c.U64(&m.Born)
	case Ask:
		c.U32(&m.Group)
		c.U64(&m.Epoch)
		c.LSN(&m.SCL)
	case Fill:
		c.U32(&m.Group)
		c.U64(&m.Epoch)
		c.LSN(&m.SCL)
		c.Rest(&m.Body)
	case GetPage, GetSize:
		c.U64(&m.ID)
		c.U32(&m.Group)
		c.Page(&m.Page)
		c.U32(&m.Count)
		c.LSN(&m.At)
		c.LSN(&m.Need)
	case GotPage, GotSize:
		c.U64(&m.ID)
		c.Page(&m.Page)
		codec.Enum(c, &m.Status, statuses, "status")
		c.U32(&m.Count)
		c.Rest(&m.Body)
	default:
		m.takeover(c)
	}
}

// takeover is fields for what is said when a writer has begun, or a segment begins.
func (m *Message) takeover(c *codec.Codec) {
	switch m.Kind {
	case Copy, Copied:
		c.U32(&m.Group)
		c.U64(&m.Epoch)
		c.U64(&m.ID)
		codec.Enum(c, &m.Status, statuses, "status")
		c.U32(&m.Count)
		c.U32(&m.Next)
		c.LSN(&m.Need)
		c.LSN(&m.At)
		c.Rest(&m.Body)
	case State:
		c.U32(&m.Group)
		c.U64(&m.Epoch)
		c.U64(&m.Owner)
		c.U32(&m.Groups)
		c.U32(&m.Next)
		c.U64(&m.Born)
		c.LSN(&m.At)
		c.LSN(&m.SCL)
		c.LSN(&m.VDL)
		codec.Enum(c, &m.Status, statuses, "status")
		c.U32(&m.Count)
		c.U64(&m.ID)
		spans(c, &m.History)
		c.Bytes(&m.Config, maxConfig)
	case Fetch:
		c.U32(&m.Group)
		c.U64(&m.Epoch)
		c.U64(&m.Owner)
		c.LSN(&m.At)
		c.LSN(&m.Need)
		spans(c, &m.History)
	case Found:
		c.U32(&m.Group)
		c.U64(&m.Epoch)
		c.LSN(&m.At)
		c.LSN(&m.Need)
		c.U32(&m.Count)
		c.LSN(&m.SCL)
		c.U32(&m.Next)
		c.Rest(&m.Body)
	case Install:
		codec.Enum(c, &m.Status, statuses, "status")
		c.U32(&m.Group)
		c.U64(&m.Epoch)
		c.U64(&m.Owner)
		c.U32(&m.Groups)
		c.U64(&m.Born)
		c.LSN(&m.VDL)
		spans(c, &m.History)
		c.Bytes(&m.Config, maxConfig)
	default:
		m.others(c)
	}
}

// others is fields for backup, restore, replicas and parts of messages.
func (m *Message) others(c *codec.Codec) {
	switch m.Kind {
	case Staged:
		c.U32(&m.Group)
		c.LSN(&m.SCL)
		c.LSN(&m.At)
	case BackupGap:
		c.U32(&m.Group)
		c.LSN(&m.SCL)
	case Restore:
		c.U64(&m.ID)
		c.U32(&m.Group)
		c.U64(&m.Epoch)
		c.U64(&m.Owner)
		c.U32(&m.Groups)
		c.U64(&m.Born)
		c.LSN(&m.SCL)
		c.LSN(&m.At)
		spans(c, &m.History)
		c.Bytes(&m.Config, maxConfig)
		c.Rest(&m.Body)
	case Recall:
		c.U64(&m.ID)
	case Recalled:
		c.U64(&m.ID)
		codec.Enum(c, &m.Status, statuses, "status")
		c.U64(&m.Epoch)
		c.U64(&m.Owner)
		c.U32(&m.Groups)
		c.U64(&m.Born)
		c.Bytes(&m.Config, maxConfig)
	case Probe, Probed:
		c.U64(&m.Epoch)
		c.U64(&m.Born)
		c.U64(&m.ID)
		c.U32(&m.Count)
		c.Rest(&m.Body)
	case Subscribe:
		c.LSN(&m.At)
	case Started:
		c.U64(&m.Epoch)
		c.LSN(&m.At)
		c.U32(&m.Next)
		c.Rest(&m.Body)
	case Members:
		c.U32(&m.Group)
		c.LSN(&m.Need)
		c.Bytes(&m.Config, maxConfig)
	case Stream:
		c.LSN(&m.VDL)
		c.Rest(&m.Body)
	case Hold:
		c.LSN(&m.SCL)
		c.LSN(&m.Floor)
	case Piece:
		c.U64(&m.ID)
		c.U32(&m.Count)
		c.U32(&m.Page.Block)
		c.Rest(&m.Body)
	default:
		c.Fail("kind %d is none", m.Kind)
	}
}
