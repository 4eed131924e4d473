package story

import (
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/harness/story"
	"tornpage/faults"
)

// "go doc -all tornpage/experiments/harness/story" has the fields and methods of these types.
type (
	Story   = story.Story   // a run as plain data
	Verdict = story.Verdict // a check's answer in plain words
	Event   = story.Event   // one of the key events
	Kind    = story.Kind    // of an Event
	Lane    = story.Lane    // a client, process or disk in the diagram
	Bar     = story.Bar     // what lasts on a lane
	Arrow   = story.Arrow   // a message, or a call of a disk
	Reach   = story.Reach   // a position in the WAL that was reached
	Change  = story.Change  // of the machines' state
	Record  = story.Record  // a WAL record near the end that recovery found
	Page    = story.Page    // a page that went wrong
	Version = story.Version // one content of a Page
	Field   = story.Field   // a field of its header
	Bytes   = story.Bytes   // a part of it that differs
	Without = story.Without // a run of almost this plan
	Setting = story.Setting // a setting of the plan
	Mark    = story.Mark    // a rare path, and how often it was taken
	Line    = story.Line    // a line of the raw log
	More    = story.More    // what others found out about the plan
	Size    = story.Size    // how large a plan and its run are
	Detail  = story.Detail  // how much Story.Text says
)

const (
	Format   = story.Format   // the version of a Story's JSON
	MaxBytes = story.MaxBytes // what an HTML report stays below
)

// The values of Detail.
const (
	Brief = story.Brief
	Full  = story.Full
)

// The values of Kind.
const (
	Write, Ack, Read    = story.Write, story.Ack, story.Read
	Fault, Crash, Boot  = story.Fault, story.Crash, story.Boot
	Refuse, Wrong, Note = story.Refuse, story.Wrong, story.Note
)

// ErrGreen says that there is nothing to tell.
var ErrGreen = story.ErrGreen

// Tell runs a plan of a scenario and tells what failed. The error is about the plan, or is ErrGreen.
func Tell(sc runner.Scenario, p faults.Plan, more More) (*Story, error) {
	return story.Tell(runner.Core(sc), p, more)
}

// Summarize runs a plan, and returns the story from which HTML makes the report of a passing run. It has no key events.
// replay is the command that the report shows.
func Summarize(sc runner.Scenario, p faults.Plan, replay string) (*Story, error) {
	return story.Summarize(runner.Core(sc), p, replay)
}

// Rule returns what a check requires, in plain words, or "" for an unknown check.
func Rule(check string) string { return story.Rule(runner.Core(runner.Scenario{}), check) }
