package run

import (
	"context"
	"time"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// Options of one run. They change nothing in it.
type Options struct {
	Log        func(at time.Duration, process, line string)
	MaxEvents  uint64                             // 0: 20,000 per operation and at least 20 million
	Trace      func(w *sim.World, e *trace.Event) // called for every event
	Witness    *Witness
	Pages      *pagehistory.History  // if set, a traced run fills it
	Transcript *narrative.Transcript // likewise
	Context    context.Context       // if set, stops the run when it is cancelled; see Result.Interrupted
	System     SystemOptions         // those that only one system has

	// These are used again from run to run, by one run at a time.
	Checker *checkers.Checker
	Reuse   *sim.Reuse

	RoundMark string // if set, Result.Rounds counts it

	RecordProtocol bool // fills Result.Protocol
	RecordSyncs    bool // fills Result.Syncs
	SkipStatements bool // saves the work behind Traced.Statements, in a run that nobody will look at
	TimeEveryEvent bool // lets Traced.TimeOf know every event, and not only those of the history

	// original is the run that this one repeats without some steps. The clients work, and servers stay down, for as long as in that.
	original *Traced
}

// SystemOptions are options that the harness passes on to Scenario.Start. The database's are bench.Instruments.
type SystemOptions interface{ IsSystemOptions() }

// Witness has optional callbacks for what the trace does not show.
type Witness struct {
	// Faults stands between a plan and the world.
	Faults func(faults.World) faults.World

	// A system with a WAL reports its positions, its records, and the
	// first page that storage returned wrong. A page is valid until the call returns.
	Position func(checkers.Observation)
	Logged   func(WALRecord)
	Wrong    func(id page.ID, at page.LSN, got *page.Page)
}

// WALRecord describes a record for a failure report.
type WALRecord struct {
	Server string
	End    page.LSN
	Name   string
	Pages  []page.ID
	Image  bool // it has a full-page image of the first page
}
