package policy

import (
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/wal"
)

// Batcher applies Set.CommitDelay to one stream of WAL. It is for the authors of a storage, who call
// IsDue whenever somebody waits for unsent WAL, and report what happens to the stream.
type Batcher struct {
	Machine host.Machine
	Delay   func(Batch) time.Duration
	Wake    func() // is called when IsDue may have another answer; must not block

	commits   int
	isWaiting bool          // IsDue has been asked about this batch
	since     time.Duration // when that first happened
	deadline  time.Duration // of the latest timer; 0: the batch has none
	inFlight  []wal.LSN     // the ends of the batches that are not durable yet, in order
}

// AddCommit counts one more commit that waits for the batch.
func (b *Batcher) AddCommit() {
	b.commits++
	if b.deadline != 0 {
		b.Wake()
	}
}

// IsWaiting reports whether IsDue has held the batch back.
func (b *Batcher) IsWaiting() bool { return b.isWaiting }

// IsDue reports whether the batch leaves now. Otherwise it sets a timer, if the delay has an end.
func (b *Batcher) IsDue(bytes int) bool {
	now := b.Machine.Now()
	if !b.isWaiting {
		b.isWaiting, b.since = true, now
	}

	delay := b.Delay(Batch{Bytes: bytes, Commits: max(1, b.commits), InFlight: len(b.inFlight)})
	if delay <= now-b.since {
		return true
	}

	// A timer cannot be canceled. One that has become obsolete only causes another question.
	if deadline := b.since + delay; delay < Never && deadline != b.deadline {
		b.deadline = deadline
		b.Machine.After(deadline-now, b.Wake)
	}
	return false
}

// Sent begins a new batch after the one that ends at end.
func (b *Batcher) Sent(end wal.LSN) {
	b.commits, b.isWaiting, b.deadline = 0, false, 0
	b.inFlight = append(b.inFlight, end)
}

// Acknowledged forgets the batches that end at or below lsn, and reports whether there were any.
func (b *Batcher) Acknowledged(lsn wal.LSN) bool {
	durable, _ := slices.BinarySearch(b.inFlight, lsn+1)
	b.inFlight = slices.Delete(b.inFlight, 0, durable)
	return durable > 0
}
