package narrative

import (
	"strings"
	"time"
)

// Kind says what a Statement is about.
type Kind string

// The kinds.
const (
	UntestedSteps Kind = "untested-steps"
	Stall         Kind = "stall"
	ReadOutage    Kind = "read-outage"
	Failover      Kind = "failover"
	TornPages     Kind = "torn-pages"
	LogGap        Kind = "log-gap"
	LostCommits   Kind = "lost-commits"
	Anomalies     Kind = "anomalies"
	UnknownWrites Kind = "unknown-writes"
	StaleReads    Kind = "stale-reads"
	SlowestCommit Kind = "slowest-commit"
	RefusedWrites Kind = "refused-writes"
	ServerEvents  Kind = "server-events"
	Slowdown      Kind = "slowdown"
)

// nextLine begins a detail of a statement.
const nextLine = "\n  "

// Figure is the main figure of a Kind, by which the runs of many seeds are compared. A larger value is worse.
type Figure struct {
	Kind    Kind
	Label   string
	Numbers []string // names in Statement.Numbers, which are added up
}

// Figures has a row for every Kind, in the same order.
var Figures = []Figure{
	{UntestedSteps, "steps that missed the workload", []string{"during_setup", "without_clients", "without_effect"}},
	{Stall, "longest commit stall", []string{"longest_ns"}},
	{ReadOutage, "longest read stall", []string{"longest_ns"}},
	{Failover, "failovers", []string{"failovers"}},
	{TornPages, "torn pages", []string{"torn"}},
	{LogGap, "WAL gaps and resends", []string{"filled", "not_fetched", "resent"}},
	{LostCommits, "lost commits", []string{"before_final_power_cut", "by_final_power_cut", "beyond_recovered_wal"}},
	{Anomalies, "anomalies as in PostgreSQL", []string{"long_forks", "missed_own_write", "rewound_reads", "lost_recovered", "lost_cancelled", "lost_unsynced"}},
	{UnknownWrites, "writes with an unknown outcome", []string{"unknown"}},
	{StaleReads, "stale replica reads", []string{"stale"}},
	{SlowestCommit, "slowest commit", []string{"slowest_ns"}},
	{RefusedWrites, "refused writes", []string{"refused"}},
	{ServerEvents, "server crashes and repairs", []string{"events"}},
	{Slowdown, "longest slowdown", []string{"longest_ns"}},
}

// IsDuration reports whether the figure is a time in nanoseconds, and not a count.
func (f Figure) IsDuration() bool { return strings.HasSuffix(f.Numbers[0], "_ns") }

// Value returns the figure of one run. It reports false if the run has no statement of the figure's kind.
func (f Figure) Value(all Statements) (sum int64, happened bool) {
	s, happened := all.Find(f.Kind)
	for _, name := range f.Numbers {
		sum += s.Numbers[name]
	}
	return sum, happened && (sum > 0 || !f.IsDuration() && f.Kind != TornPages) // reads can fail without a stall, and logs can tear
}

// Statement is one fact about what happened in a run.
type Statement struct {
	Kind Kind   `json:"kind"`
	Text string `json:"text"` // the effect and its cause, and then details on indented lines

	// From and To are the simulated times of the events that Text describes.
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
	// Event is the first of those events, for "tornpage replay --until". Server is the one that Text is about, if any.
	Event  int64  `json:"event,omitempty"`
	Server string `json:"server,omitempty"`
	// Faults are the plan's actions that were active then, or had just ended. They need not be causes.
	Faults []string `json:"faults,omitempty"`
	// Causes are the actions that reruns have shown it to depend on.
	Causes []string `json:"causes,omitempty"`
	// Ops are the IDs of operations that show it, if Text is about operations.
	Ops []int64 `json:"ops,omitempty"`
	// Numbers are the figures of Text. The package comment lists them and Ops by kind.
	Numbers Numbers `json:"numbers"`
}

// Numbers are figures by name. A name that ends in "_ns" is that of a duration.
type Numbers map[string]int64

// Duration returns the figure name+"_ns".
func (n Numbers) Duration(name string) time.Duration { return time.Duration(n[name+"_ns"]) }

// Statements are those of one run. Of several with one Kind, the first has the figures by which runs are compared.
type Statements []Statement

// Find returns the first statement of a kind. It reports false if no such thing happened.
func (all Statements) Find(kind Kind) (Statement, bool) {
	for _, s := range all {
		if s.Kind == kind {
			return s, true
		}
	}
	return Statement{}, false
}

// Lines returns the text of each statement.
func (all Statements) Lines() (lines []string) {
	for _, s := range all {
		lines = append(lines, s.Text)
	}
	return lines
}
