package node

import (
	"slices"

	"tornpage/engine/page"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// Observer looks at the segments of a running node from outside of it, for
// reports, checks and tests: see Config.Observer. It changes nothing.
type Observer struct{ n *node }

// Segment is what a segment is like at a moment.
type Segment struct {
	Group   uint32
	History []wire.Span
	Config  []byte  // encoded membership
	Applied wal.LSN // its pages have every entry up to here
	SCL     wal.LSN
	End     wal.LSN   // of its chain, synced or not
	VDL     wal.LSN   // the highest that it has heard of
	Floor   wal.LSN   // nobody asks for older pages
	Loose   []wal.LSN // ends of the entries behind a gap
	Partial bool      // it has lost log, and has no say in quorums until it is filled
	Mixed   bool      // its pages are being copied from a peer
	Mending int       // damaged pages that peers are asked for
}

// Segments lists them by group.
func (o *Observer) Segments() []Segment {
	if o.n == nil {
		return nil
	}
	var all []Segment
	for _, s := range o.n.segments {
		x := Segment{
			Group: s.group, History: slices.Clone(s.history), Config: slices.Clone(s.config),
			Applied: s.applied, SCL: s.scl, End: s.end(), VDL: s.vdl, Floor: s.floor, Partial: s.partial, Mixed: s.mixed, Mending: len(s.mending),
		}
		for _, h := range s.loose {
			x.Loose = append(x.Loose, h.End())
		}
		all = append(all, x)
	}
	return all
}

// Backlog returns the WAL that the node's furthest behind segment has yet to apply, and the pages that the node has yet to write.
func (o *Observer) Backlog() (walBytes int64, dirtyPages int) {
	if o.n == nil || o.n.pages == nil {
		return 0, 0
	}
	for _, s := range o.n.segments {
		if s.due() { // WAL above the floor waits for the readers, and not for this node
			walBytes = max(walBytes, int64(min(s.floor, s.scl)-s.chain[0].LSN()))
		}
	}
	return walBytes, o.n.pages.Dirty()
}

// reportDeltas passes an entry's changes of a segment's pages to Config.VersionStored.
func (n *node) reportDeltas(s *segment, e wire.Entry) {
	if n.cfg.VersionStored == nil || s.logOnly {
		return
	}
	for i := range e.Refs() {
		if ref := e.Ref(i); ref.Group == s.group && ref.Page.Block != wire.Cut {
			n.cfg.VersionStored(n.m.Name(), ref.Page, e.End(), true)
		}
	}
}

func (n *node) reportImage(id page.ID, lsn wal.LSN) {
	if n.cfg.VersionStored != nil {
		n.cfg.VersionStored(n.m.Name(), id, lsn, false)
	}
}

// reportRecovered reports the entries that a restart has found in the node's log.
func (n *node) reportRecovered() {
	for _, s := range n.segments {
		for _, h := range slices.Concat(s.chain, s.loose) {
			n.reportDeltas(s, h.Entry)
		}
	}
}
