package quorum

import (
	"slices"

	"tornpage/engine/quorum/node"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/scenario"
)

const (
	gapMark    = "quorum.gap"           // a storage node has stored WAL that follows a gap
	gossipMark = "quorum.gossip-filled" // it has received WAL that it lacked from a peer
)

// volumeMarks returns the meanings of the marks that the three designs share.
func volumeMarks() scenario.MarkMeanings {
	return scenario.MarkMeanings{
		gossipMark:      {Event: scenario.LogGapFilled, Source: "a peer"},
		"quorum.filled": {Event: scenario.LogGapFilled, Source: "a copy of a peer's pages"},
		"quorum.resent": {Event: scenario.LogResent},
	}
}

// gapWatcher tells a run's statements what the marks of one boot of a storage node do not:
// how many records gossip has fetched, and when a gap has opened and closed.
type gapWatcher struct {
	log      *narrative.Log // nil: the run has no statements
	node     string
	observer *node.Observer

	open    bool      // the node has a gap
	offered []wal.LSN // the missing records in the latest answer of a peer
}

// receive is called before the node handles a message.
func (w *gapWatcher) receive(message []byte) {
	if w.log != nil && wire.KindOf(message) == wire.Fill {
		w.offered = missingRecords(w.observer, message)
	}
}

func (w *gapWatcher) mark(name string) {
	switch name {
	case gapMark:
		// A spare, or a node that has lost its disk, has no log that could have a gap.
		hasGap := func(s node.Segment) bool { return len(s.Loose) > 0 && !s.Partial }
		if w.log != nil && slices.ContainsFunc(w.observer.Segments(), hasGap) {
			w.open = true
			w.log.Reached(w.node, scenario.MarkMeaning{Event: scenario.LogGapFound})
		}
	case gossipMark:
		w.log.RecordsFetched(w.node, w.offered)
	}
}

// handled is called after the node has handled a message.
func (w *gapWatcher) handled() {
	if w.open && !slices.ContainsFunc(w.observer.Segments(), func(s node.Segment) bool { return len(s.Loose) > 0 }) {
		w.open = false
		w.log.Reached(w.node, scenario.MarkMeaning{Event: scenario.LogGapClosed})
	}
}

// missingRecords returns the ends of the records in a peer's answer that a node does not have yet.
func missingRecords(observer *node.Observer, answer []byte) (ends []wal.LSN) {
	var fill wire.Message
	if wire.Decode(answer, &fill) != nil {
		return nil
	}
	segments := observer.Segments()
	i := slices.IndexFunc(segments, func(s node.Segment) bool { return s.Group == fill.Group })
	if i < 0 {
		return nil
	}

	for entry, rest, err := wire.NextEntry(fill.Body); err == nil; entry, rest, err = wire.NextEntry(rest) {
		if entry.End() > segments[i].End && !slices.Contains(segments[i].Loose, entry.End()) {
			ends = append(ends, entry.End())
		}
	}
	return ends
}
