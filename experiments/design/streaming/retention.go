package streaming

import (
	"slices"

	"tornpage/checkers"
	"tornpage/engine/standby"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/violation"
	"tornpage/experiments/scenario"
)

var retentionCheck = scenario.Check{Name: "wal-held", Rule: "the writer keeps the WAL that its standby needs, up to wal.held",
	Violation: "The writer removed WAL that its standby still needed."}

// retentionChecker verifies rule Y10, that WAL is kept for a standby up to wal.held. Otherwise
// a new base backup would hide that the writer has removed it too early.
type retentionChecker struct {
	*violation.First
	standby  *standby.Stats // of its latest boot
	timeline uint64

	// The two highest LSNs at which the standby's WAL was seen to end, on that timeline.
	olderEnd, newerEnd wal.LSN
	// earlierEnd is the highest LSN that the writer's earlier boots have appended there.
	earlierEnd wal.LSN
}

// noteStandbyFlush is called when a standby that follows the writer syncs WAL.
func (r *retentionChecker) noteStandbyFlush(timeline uint64) {
	if r.timeline != timeline {
		r.timeline, r.olderEnd, r.newerEnd, r.earlierEnd = timeline, 0, 0, 0
	}
	if end := r.standby.Flushed; end > r.newerEnd {
		r.olderEnd, r.newerEnd = r.newerEnd, end
	}
}

// checkRetention is called when a writer turns its standby away because the WAL is gone.
func (p *pair) checkRetention(name string, writer *standby.Writer) {
	// Nothing was kept for a standby that has yet to join a promoted writer, or whose disk has lost WAL.
	r := &p.retention
	if r.timeline != p.timeline || r.olderEnd == 0 || r.standby.Flushed < r.newerEnd {
		return
	}
	r.Count(1)

	// The standby needs its last record too, which begins at an earlier end of its WAL or later.
	needed := r.olderEnd
	if r.standby.Flushed > r.newerEnd {
		needed = r.newerEnd
	}

	// The writer counts from the end of its WAL buffer. An earlier boot may have lost that end in a crash.
	cfg, lag := p.storageConfig(), uint64(max(writer.Storage.End(), r.earlierEnd)-needed)
	if lag <= cfg.HeldLog {
		r.Fail("%s no longer had the WAL for its standby, which was only %d bytes behind; wal.held is %d bytes", name, lag, cfg.HeldLog)
	}
}

// verdicts has the check only in a run that has tested it.
func (r *retentionChecker) verdicts() []checkers.Verdict {
	return slices.DeleteFunc([]checkers.Verdict{r.Verdict()}, checkers.Verdict.Vacuous)
}
