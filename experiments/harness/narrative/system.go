package narrative

import (
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/pagehistory"
)

// System is what the design and the workload of a run contribute. All its fields are optional,
// and a statement that needs a missing one is withheld.
type System struct {
	Marks MarkMeanings
	// Roles groups servers, as in "3 of 6 storage nodes". Other servers appear by name.
	Roles []Role
	// FirstWriter is the server that starts as the only writer. A server which opens as the writer
	// replaces the previous one. It is empty if the system has no single writer.
	FirstWriter string
	// PageAt returns the database page in an 8 KiB block of a file, or false if that is no data file.
	PageAt pagehistory.Layout

	// Writes reports whether an operation of kind checkers.Other changes data.
	Writes func(*checkers.Op) bool
	// Ledger returns the workload's transactions and the audits that list them, or nil.
	Ledger func() *checkers.Ledger
	// CommitsAreOperations says that each entry of History.Commits belongs to one operation of the history.
	CommitsAreOperations bool
	// LossesAreKnown says that a run which passes has lost no acknowledged commit, except in its rollbacks.
	LossesAreKnown bool
	// Describe says what a message means. Only a run with a Transcript calls it, for every message in order.
	Describe func(Message) Description
	// Shorten removes from a server's error what reports leave out.
	Shorten func(string) string
	// Timeout is how long clients wait for an answer.
	Timeout time.Duration
}

// Role is servers that do the same work.
type Role struct {
	Name    string // of one: "storage node"
	Servers []string
	Spares  bool     // some of them only stand by
	Unused  []string // those that hold nothing when the run begins
}

// MarkMeanings says, by a mark's name, what it means when a server reaches that mark.
type MarkMeanings map[string]MarkMeaning

// MarkMeaning is what one mark means.
type MarkMeaning struct {
	Event MarkEvent
	// Source completes "restored from", "caught up from" or "waited for": "the double-write buffer", "a peer".
	Source string
}

// MarkEvent is something that statements tell of.
type MarkEvent uint8

// The events that a mark can stand for.
const (
	// PageDamaged says that the page which the server has just read failed its verification.
	PageDamaged MarkEvent = iota + 1
	// RedoBegun says that the server begins to replay its WAL, so the pages that it has overwritten so far came from elsewhere.
	RedoBegun
	// PagesRedone says that the pages which the server has overwritten without reading them came from WAL records.
	PagesRedone
	// PagesRestored says that such pages came from Source.
	PagesRestored
	// LogGapFound says that the server has received WAL, but lacks earlier records.
	LogGapFound
	// LogGapFilled says that the server has caught up from Source.
	LogGapFilled
	// LogGapClosed says that its log has no gap any more.
	LogGapClosed
	// LogResent says that the server has sent WAL again, because it was not acknowledged.
	LogResent
	// Waited says that the server's work has had to wait for Source.
	Waited
	// Acted says that the server did what Source says, such as "replaced a node". A reason can follow after a colon.
	Acted
	// Discarded is Acted for a server that gave up data. A failure's timeline prefers it to other actions.
	Discarded
	intervened // see Log.Intervened
)
