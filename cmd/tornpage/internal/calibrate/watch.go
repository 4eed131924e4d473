package calibrate

import (
	"cmp"
	"context"
	"slices"
	"time"
)

// interval is the time between two consecutive samples.
type interval struct {
	counters         // their growth
	sessions gauges  // at its end
	end      float64 // on the server's clock
}

func (in interval) begin() float64 { return in.end - in.counters[seconds] }

// recording is what was seen of a server so far.
type recording struct {
	intervals []interval
	discarded int       // intervals with a reset, a restart or a failed sample
	starts    []float64 // when the completed checkpoints began, on the server's clock
	busySince float64   // when the checkpoint in progress began; 0 if there is none or that is unknown
	flushes   []flush
	firstLSN  float64 // flushed when the watch began
	last      *sample // nil after a failed sample
	lastError error   // of the last failed sample
}

// add records a sample, and the interval that it ends.
func (r *recording) add(s sample) {
	previous := r.last
	r.last, r.firstLSN = &s, cmp.Or(r.firstLSN, s.flushedLSN)
	r.followCheckpoints(previous, s)
	if previous == nil {
		return
	}
	var growth counters
	continuous := s.epoch == previous.epoch
	for i := range growth {
		growth[i] = s.totals[i] - previous.totals[i]
		// A crash of one backend, or a dropped database, lowers counters within an epoch.
		continuous = continuous && growth[i] >= 0
	}
	if !continuous {
		r.discarded++
		return
	}
	growth[transactions] = max(growth[transactions]-(s.ownTransactions-previous.ownTransactions), 0)
	r.intervals = append(r.intervals, interval{growth, s.sessions, s.totals[seconds]})
}

// followCheckpoints notes when checkpoints begin. The control file has that time only once
// a checkpoint is complete, so the last one is known from when the checkpointer woke up.
func (r *recording) followCheckpoints(previous *sample, s sample) {
	// The control file truncates the time, and backends report their statistics half a second late on average.
	start := s.redoTime + 1
	if len(r.starts) == 0 || start > r.starts[len(r.starts)-1] {
		r.starts = append(r.starts, start)
	}
	switch {
	case !s.checkpointing:
		r.busySince = 0
	case previous != nil && (!previous.checkpointing || s.redoTime > previous.redoTime):
		r.busySince = s.totals[seconds]
	}
}

// checkpointStarts returns when each known checkpoint began.
func (r *recording) checkpointStarts() []float64 {
	if r.busySince == 0 {
		return r.starts
	}
	return append(slices.Clip(r.starts), r.busySince)
}

// fail records that a sample could not be taken.
func (r *recording) fail(err error) {
	r.last, r.lastError = nil, err
	r.discarded++
}

// trimIdle drops the intervals before the first write and after the last one.
func (r *recording) trimIdle() {
	for len(r.intervals) > 0 && r.intervals[0].counters[writingTransactions] == 0 {
		r.intervals = r.intervals[1:]
	}
	for len(r.intervals) > 0 && r.intervals[len(r.intervals)-1].counters[writingTransactions] == 0 {
		r.intervals = r.intervals[:len(r.intervals)-1]
	}
}

// wholeCycles returns the intervals from the first checkpoint that began during them to the
// last, and how many cycles that is. If there is no such cycle, it returns all intervals.
func (r *recording) wholeCycles() (intervals []interval, cycles int) {
	first, last := r.intervals[0], r.intervals[len(r.intervals)-1]
	starts := slices.DeleteFunc(slices.Clone(r.checkpointStarts()), func(t float64) bool {
		return t < first.begin() || t > last.end
	})
	intervals = slices.DeleteFunc(slices.Clone(r.intervals), func(in interval) bool {
		middle := in.end - in.counters[seconds]/2
		return len(starts) < 2 || middle < starts[0] || middle > starts[len(starts)-1]
	})
	if total(intervals)[writingTransactions] < fewestWrites {
		return r.intervals, 0
	}
	return intervals, len(starts) - 1
}

// total returns the growth of each counter over some intervals.
func total(intervals []interval) (sum counters) {
	for _, in := range intervals {
		for i, growth := range in.counters {
			sum[i] += growth
		}
	}
	return sum
}

func meanSessions(intervals []interval) (mean gauges) {
	for _, in := range intervals {
		for i, sessions := range in.sessions {
			mean[i] += sessions / float64(len(intervals))
		}
	}
	return mean
}

// samplePeriod is the time between samples. Backends report their statistics about once a second.
const samplePeriod = time.Second

// watch samples a server until the duration has passed or ctx is cancelled. It calls step after each period.
func watch(ctx context.Context, s *server, duration time.Duration, step func()) *recording {
	r, timer := &recording{}, &flushTimer{}
	ticker := time.NewTicker(samplePeriod)
	defer ticker.Stop()
	for end := time.Now().Add(duration); ; step() {
		latest, err := s.sample(ctx)
		switch {
		case ctx.Err() != nil:
			return r
		case err != nil:
			r.fail(err)
		default:
			r.add(latest)
		}
		if !time.Now().Before(end) {
			return r
		}
		if err == nil && len(r.flushes) < mostFlushes {
			r.flushes = append(r.flushes, timer.timeFlushes(ctx, s)...)
		}
		select {
		case <-ctx.Done():
			return r
		case <-ticker.C:
		}
	}
}
