package moment

import (
	"context"
	"time"

	"tornpage/checkers"
	"tornpage/engine/wal"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim/trace"
)

// Replay is a finished run with all its events, pages and WAL records.
type Replay struct {
	Scenario run.Scenario
	Run      *run.Traced
	Events   []narrative.Event // the one with number n has the index n-1

	pages   pagehistory.History
	writer  []checkers.Observation // the WAL positions that writers reached, in order
	records []WALRecord
	slowest time.Duration // the longest time that a message took to arrive
}

// Record runs a plan. The error is about the plan.
func Record(ctx context.Context, sc run.Scenario, p faults.Plan) (r *Replay, err error) {
	r = &Replay{Scenario: sc}
	transcript := &narrative.Transcript{}
	witness := &oracle.Witness{
		Position:  func(o checkers.Observation) { r.writer = append(r.writer, o) },
		Logged:    func(m *wal.MTR, end wal.LSN) { r.logged(m, end, transcript.Latest()) },
		Recovered: func(end wal.LSN) { r.recovered(end, transcript.Latest()) },
	}

	opt := run.Options{Context: ctx, Transcript: transcript, Pages: &r.pages, System: bench.Instruments{Witness: witness}}
	if r.Run, err = sc.Trace(p, opt); err != nil {
		return nil, err
	}

	r.Events = transcript.Events
	for _, e := range r.Events {
		if e.Arrival != 0 {
			r.slowest = max(r.slowest, r.Events[e.Arrival-1].At-e.At)
		}
	}
	return r, nil
}

// At returns the run directly after one of its events.
func (r *Replay) At(event uint64) *Moment {
	m := &Moment{Replay: r, Event: r.Events[event-1], Through: event}
	isPartOfFault := func(e narrative.Event) bool { return e.IsFault || e.Kind == trace.Crash }
	if !isPartOfFault(m.Event) {
		return m
	}

	for _, next := range r.Events[event:] {
		if next.At != m.Event.At || next.Kind == trace.Boot && !next.IsFault {
			break
		} else if isPartOfFault(next) {
			m.Through = next.N
		}
	}
	return m
}
