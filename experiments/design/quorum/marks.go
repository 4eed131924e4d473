package quorum

import (
	"slices"

	"tornpage/engine/quorum/node"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
)

// gossipMark is reached when a storage node has received WAL that it lacked from a peer.
const gossipMark = "quorum.gossip-filled"

// volumeMarks returns the meanings of the marks that the three designs share.
func volumeMarks() scenario.MarkMeanings {
	return scenario.MarkMeanings{
		"quorum.gap":    {Event: scenario.LogGapFound},
		gossipMark:      {Event: scenario.LogGapFilled, Source: "a peer"},
		"quorum.filled": {Event: scenario.LogGapFilled, Source: "a copy of a peer's pages"},
		"quorum.resent": {Event: scenario.LogResent},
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
