package story

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/rerun"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/shrink"
	"tornpage/faults"
)

// Format is the version of a Story's JSON.
const Format = 1

// Story is a run, told. That of a passing run has no key events. What may be beyond 2^53 is a text in JSON.
type Story struct {
	Format   int           `json:"format"`
	Scenario string        `json:"scenario"`
	Seed     uint64        `json:"seed,string"`
	Plan     string        `json:"plan"` // as faults.Print has it
	Hash     string        `json:"hash"` // of the run's trace, 16 hexadecimal digits
	Events   uint64        `json:"events"`
	Virtual  time.Duration `json:"virtual_ns"`
	Same     bool          `json:"deterministic"` // a second run had the same hash
	Replay   string        `json:"replay"`        // a line for a shell
	Verdict  Verdict       `json:"verdict"`
	Others   []Verdict     `json:"others,omitempty"` // other checks that did not hold
	// Cause names the faults and settings that reruns have shown to cause the failure, if any.
	Cause string `json:"cause,omitempty"`
	// Undecided lists those of which the reruns did not decide whether the failure needs them.
	Undecided []string `json:"undecided,omitempty"`
	// Beyond says how the plan exceeds the faults that the design tolerates, if it does.
	Beyond string `json:"beyond_tolerance,omitempty"`
	// Unpromised lists the guarantees that the plan demands and the design does not promise under its settings.
	Unpromised string `json:"unpromised,omitempty"`

	// Overview is nil in the bundles of older releases.
	Overview *Overview `json:"overview,omitempty"`

	First Size `json:"first"` // before the plan was made smaller
	Last  Size `json:"last"`  // of this plan

	Told    []Event   `json:"told"`
	Lanes   []Lane    `json:"lanes"`
	Idle    []string  `json:"idle,omitempty"` // lanes that are not drawn, because nothing happens on them
	Bars    []Bar     `json:"bars,omitempty"`
	Arrows  []Arrow   `json:"arrows,omitempty"`
	Reached []Reach   `json:"reached,omitempty"`
	Changes []Change  `json:"changes,omitempty"`
	Records []Record  `json:"records,omitempty"`
	Pages   []Page    `json:"pages,omitempty"`
	Without []Without `json:"without,omitempty"`
	// Chance shows when the failure became certain, if the plan was shrunk.
	Chance *shrink.Chance `json:"chance,omitempty"`
	// Exchange is set if the servers of a design sent messages to each other.
	Exchange *Exchange `json:"exchange,omitempty"`
	// Fork is set if the failure is a long fork.
	Fork *Fork `json:"long_fork,omitempty"`
	// Delays has lines of text about the delayed goroutines that the failure needs, and what ran meanwhile.
	Delays []string `json:"delays,omitempty"`
	// LostChanges has lines of text about the lost writes and renames that the failure needs, with their stacks.
	LostChanges []string `json:"lost_changes,omitempty"`
	// Neighbour is the nearest seed with which this plan's run passes, 0: none known.
	Neighbour uint64    `json:"neighbour,omitempty,string"`
	Picture   string    `json:"picture,omitempty"` // porcupine's page of the keys concerned
	Settings  []Setting `json:"settings,omitempty"`
	Marks     []Mark    `json:"marks,omitempty"`
	Lines     []Line    `json:"lines,omitempty"` // the raw log around the failure
	Cut       []string  `json:"cut,omitempty"`   // what was left out, and how much of it
}

// Headline returns the first line of a report in text: the scenario, the seed, the check and what went wrong.
func (s *Story) Headline() string {
	return fmt.Sprintf("%s seed %d: %s %s: %s", s.Scenario, s.Seed, s.Verdict.Check, s.Verdict.Result, s.Verdict.What)
}

// Notes returns a sentence for each way in which the plan asks for more than the design offers.
func (s *Story) Notes() (notes []string) {
	if s.Beyond != "" {
		notes = append(notes, "The plan exceeds what the design tolerates: "+s.Beyond)
	}
	if s.Unpromised != "" {
		notes = append(notes, "The plan demands "+s.Unpromised+", which the design does not promise under these settings.")
	}
	return notes
}

// Verdict is a check's answer in plain words.
type Verdict struct {
	Check   string   `json:"check"`
	Result  string   `json:"result"`            // broken or undecided
	Rule    string   `json:"rule"`              // what must hold
	What    string   `json:"what"`              // what does not, one sentence
	Want    string   `json:"want,omitempty"`    // of the object that What names
	Got     string   `json:"got,omitempty"`     // the same
	Said    string   `json:"said"`              // the check's own words
	Details []string `json:"details,omitempty"` // the same

	Evidence checkers.Evidence `json:"evidence,omitzero"`
}

// HasSQL reports whether Details are a schema and the statements that led to the failure.
func (v Verdict) HasSQL() bool { return run.HasSQLDetails(v.Check) && len(v.Details) > 0 }

// Kind of an event, which has a shape and a colour on the page.
type Kind string

// The kinds.
const (
	Write  Kind = "write"  // a client asks for a change
	Ack    Kind = "ack"    // and is told that it happened
	Read   Kind = "read"   // a client sees something
	Fault  Kind = "fault"  // the plan harms something
	Crash  Kind = "crash"  // a process or machine dies
	Boot   Kind = "boot"   // a process has recovered, or starts
	Refuse Kind = "refuse" // a process ends itself
	Wrong  Kind = "wrong"  // what must not be is seen
	Note   Kind = "note"   // a user's engine reaches a mark or logs a line
)

// Event is one of the story, in order.
type Event struct {
	Event    uint64        `json:"event"`
	At       time.Duration `json:"at_ns"`
	Kind     Kind          `json:"kind"`
	Lane     string        `json:"lane,omitempty"` // whose it is
	Text     string        `json:"text"`
	More     string        `json:"more,omitempty"`
	Decisive bool          `json:"decisive,omitempty"`
	// OtherLanes lists, separated by spaces, the further lanes that the same fault affects at the same time.
	OtherLanes string `json:"other_lanes,omitempty"`
}

// lanes returns the lanes and machines that an event affects.
func (e Event) lanes() []string { return strings.Fields(e.Lane + " " + e.OtherLanes) }

// Lane is a line of the space-time diagram: a client, a process or a disk.
type Lane struct {
	Name    string `json:"name"`
	Kind    string `json:"kind"` // client, process, disk
	Machine string `json:"machine"`
}

// Bar is what lasts on a lane: an operation, a fault, a time without life.
type Bar struct {
	Lane  string `json:"lane"`
	Kind  string `json:"kind"` // op, fault, down, recovery
	From  uint64 `json:"from"` // events
	To    uint64 `json:"to"`   // 0: until the end
	Text  string `json:"text"`
	Ended string `json:"ended,omitempty"` // of an operation: committed, aborted, unknown, pending
	Named bool   `json:"named,omitempty"` // the verdict names it
}

// Arrow is a message, or a call of a disk.
type Arrow struct {
	From string `json:"from"` // lanes
	To   string `json:"to"`
	Sent uint64 `json:"sent"` // events
	Came uint64 `json:"came"` // 0: never
	Text string `json:"text,omitempty"`
	Lie  bool   `json:"lie,omitempty"` // a disk said that it had done what it had not
}

// Reach says that a position in the log was reached. What is acknowledged is so
// to a client; what is durable is so by the writer's word, and by recovery's.
type Reach struct {
	Event uint64 `json:"event"`
	What  string `json:"what"` // acknowledged, durable
	LSN   uint64 `json:"lsn,string"`
}

// Change is one of the machines' state, of what a fault does, or of what clients
// believe. An empty value ends it.
type Change struct {
	Event uint64 `json:"e"`
	Group string `json:"g"` // process, fault, log, client
	Name  string `json:"n"`
	Value string `json:"v,omitempty"`
	Bad   bool   `json:"b,omitempty"`
}

// Without is a run of almost this plan.
type Without struct {
	Change string `json:"change"`
	Passes bool   `json:"passes"`
	Gave   string `json:"gave"` // "every check holds", "durable broken"
	Plan   string `json:"plan"`
	// Decisive says that the change left out a fault that took effect and that the failure needs.
	Decisive bool `json:"decisive,omitempty"`
	// InCause says that Story.Cause names what the change left out.
	InCause bool `json:"in_cause,omitempty"`
}

// Setting is a setting of the plan.
type Setting struct {
	Line    string `json:"line"` // scenario or config
	Key     string `json:"key"`
	Value   string `json:"value"`
	Changed bool   `json:"changed"` // it is not what holds without it
}

// Mark is a rare path of the code and how often it was taken.
type Mark struct {
	Name  string `json:"name"`
	Count uint64 `json:"count"`
}

// Line is an event, or a line that a process logged.
type Line struct {
	Event uint64 `json:"e"`
	Text  string `json:"t"`
}

// More is what others found out about the plan. The zero value is fine.
type More struct {
	Replay      string // a line for a shell; "": one with a made-up name for the plan's file
	First, Last Size   // as the shrinker has them; zero: not known, and this run's are counted
	Without     []run.Counterfactual
	Neighbour   uint64 // the nearest seed with which the plan's run passes; 0: not known
	MaxEvents   uint64 // of a run; 0: as in run.Options
	NoReruns    bool   // do not run the plan without its faults; only Without can then show a cause

	Chance      *shrink.Chance // nil: not known
	Reruns      *rerun.Reruns  // that were made for the statements of the run; may be nil
	DelayEvents []uint64       // at which the goroutines of a race were delayed
}

// Size is how large a plan and its run are.
type Size struct {
	Clients, Operations, Faults, Settings int
	Events                                uint64
}

// Tell runs a plan of a scenario and tells what failed. The error is about the
// plan, or says that there is nothing to tell.
func Tell(sc run.Scenario, p faults.Plan, more More) (*Story, error) {
	w, err := observe(sc, p, more.MaxEvents)
	if err != nil {
		return nil, err
	}

	isShort := w.first.Events <= rerunEvents || w.first.OnlyUnavailable && w.first.Events <= stallEvents
	if isShort && !more.NoReruns && more.MaxEvents == 0 {
		w.reruns = cmp.Or(more.Reruns, rerun.Of(context.Background(), sc, w.first))
	}
	if more.Without, err = w.counterfactuals(more.Without); err != nil {
		return nil, err
	}
	return w.tell(more), nil
}
