package proto

import (
	"cmp"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/config"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// TimelineID identifies a timeline.
type TimelineID = config.TimelineID

// CodeTimeline codes a timeline ID.
func CodeTimeline(c *codec.Codec, id *TimelineID) { c.U32((*uint32)(id)) }

// Main is the timeline that has no parent. Its WAL begins at FirstLSN.
const (
	Main     TimelineID = 0
	FirstLSN wal.LSN    = 4096
)

// ClusterMap is the controller's durable state. A published map is immutable.
// Branch points and GC cutoffs travel in one map, so no pageserver can learn a
// cutoff without the branches created before it.
type ClusterMap struct {
	Version      uint64
	StripePages  uint32 `text:"-"`
	Shards       []Attachment
	Timelines    []Timeline // by ascending ID, so parents come first
	NextTimeline TimelineID `text:"-"`
}

// Attachment assigns a shard to one run of a pageserver.
type Attachment struct {
	Node        string // empty until the first attachment
	Incarnation uint64 `text:"-"` // drawn by the pageserver at each start
	Generation  uint64 // incremented by every attachment
}

// Timeline describes one line of history.
type Timeline struct {
	ID, Parent  TimelineID
	Name        string
	StartLSN    wal.LSN // the branch point
	CutoffLSN   wal.LSN // reads and branches below are refused
	UploadedLSN wal.LSN // every shard has layers up to here in the object store
	ArchiveLSN  wal.LSN // WAL below has been offloaded
	Membership  Membership
}

// Fields implements codec.Value.
func (m *ClusterMap) Fields(c *codec.Codec) {
	c.Version(1)
	c.U64(&m.Version)
	c.U32(&m.StripePages)
	codec.List(c, &m.Shards)
	codec.List(c, &m.Timelines)
	CodeTimeline(c, &m.NextTimeline)
	if m.StripePages == 0 || len(m.Shards) == 0 {
		c.Fail("%d shards with stripes of %d pages", len(m.Shards), m.StripePages)
	}
}

// Fields implements codec.Value.
func (a *Attachment) Fields(c *codec.Codec) {
	c.Text(&a.Node)
	c.U64(&a.Incarnation)
	c.U64(&a.Generation)
}

// Fields implements codec.Value.
func (t *Timeline) Fields(c *codec.Codec) {
	CodeTimeline(c, &t.ID)
	CodeTimeline(c, &t.Parent)
	c.Text(&t.Name)
	c.LSN(&t.StartLSN)
	c.LSN(&t.CutoffLSN)
	c.LSN(&t.UploadedLSN)
	c.LSN(&t.ArchiveLSN)
	t.Membership.Fields(c)
}

// Clone returns a map whose shards and timelines can be changed.
func (m *ClusterMap) Clone() *ClusterMap {
	clone := *m
	clone.Shards, clone.Timelines = slices.Clone(m.Shards), slices.Clone(m.Timelines)
	return &clone
}

// Timeline returns the timeline with the given ID, or nil.
func (m *ClusterMap) Timeline(id TimelineID) *Timeline {
	i, ok := slices.BinarySearchFunc(m.Timelines, id, func(t Timeline, id TimelineID) int { return cmp.Compare(t.ID, id) })
	if !ok {
		return nil
	}
	return &m.Timelines[i]
}

// Named returns the timeline with the given name, or nil.
func (m *ClusterMap) Named(name string) *Timeline {
	if i := slices.IndexFunc(m.Timelines, func(t Timeline) bool { return t.Name == name }); i >= 0 {
		return &m.Timelines[i]
	}
	return nil
}

// Owner returns the timeline that wrote lsn as seen from id: id itself, or an
// ancestor if lsn precedes the branch point. It returns nil for an unknown ID.
func (m *ClusterMap) Owner(id TimelineID, lsn wal.LSN) *Timeline {
	t := m.Timeline(id)
	for t != nil && t.Parent < t.ID && lsn < t.StartLSN {
		t = m.Timeline(t.Parent)
	}
	return t
}

// Deleted reports whether the timeline existed once and no longer does.
func (m *ClusterMap) Deleted(id TimelineID) bool { return id < m.NextTimeline && m.Timeline(id) == nil }

// BranchPoints returns the LSNs at which a timeline has children.
func (m *ClusterMap) BranchPoints(id TimelineID) (points []wal.LSN) {
	for i := range m.Timelines {
		if t := &m.Timelines[i]; t.ID != Main && t.Parent == id {
			points = append(points, t.StartLSN)
		}
	}
	return points
}

// ShardOf returns the shard that stores a page.
func (m *ClusterMap) ShardOf(id page.ID) uint32 {
	return ShardOf(id, uint32(len(m.Shards)), m.StripePages)
}

// UniqueID draws a nonzero ID. The wall clock is mixed in because a real machine
// that lost its disk restarts its boot count, and with it its random streams.
func UniqueID(m host.Machine, r *host.Rand) uint64 {
	return host.Mix(r.Uint64()^uint64(m.Wall().UnixNano())) | 1
}
