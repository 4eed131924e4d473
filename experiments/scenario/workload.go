package scenario

import (
	"errors"
	"time"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/engine/table"
	"tornpage/engine/wal"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// Workload is a schema, its transactions and the checks of their results.
type Workload struct {
	Name, About string
	Requires    Features
	AuditsPast  bool // its Driver is a PastAuditor
	Settings    []Setting
	// HasIndexedTable says that a workload of Keys has the setting "table" of register. With table=indexed, it
	// runs as one that also requires Tables, and its Driver finds Settings.Compute.Relational set.
	HasIndexedTable bool
	// Params are the values that seeds draw for the plan's scenario line.
	Params []faults.Dim
	// Profile optionally tells the correlated strategy about further values and marks.
	Profile faults.Profile
	// SearchWeight is the workload's share of a blind search for a planted bug. The
	// default, 1, suits a benchmark; workloads written to find bugs have more.
	SearchWeight uint64
	// Measured overrides the defaults of common settings in measured runs.
	Measured []faults.KV
	// DivideData makes the tables smaller by a factor when a study scales the server down, and returns the factor that it achieved.
	// It keeps the sessions from meeting in a row more often than at full size. The default is DivideKeys.
	DivideData func(s Sizes, factor float64) (achieved float64)
	// RequiredMarks are added to the design's, and UnreachedMarks removed from them.
	RequiredMarks, UnreachedMarks []string
	// NoRequiredMarks is for workloads whose statements come from the user.
	NoRequiredMarks bool
	// ChecksAsyncCommits says that its checks allow for the asynchronous commits that any
	// number of crashes lose. Other workloads accept Settings.AsyncCommit only in a
	// Benchmark without faults, where Recorder.Rollbacks has the tokens of the lost commits.
	ChecksAsyncCommits bool
	// InputWarnings optionally describes the parts of the user's files that have no effect.
	InputWarnings func(*Values) []string
	// New is called once per run, after Design.Build.
	New func(*Env) (Driver, error)
	// Benchmark optionally replaces New in measured runs, to bulk-load the data
	// and keep no history. Without it the Driver's operations are measured.
	Benchmark func(*Env) (*Benchmark, error)
}

// InputError refuses a run because of the user's files or settings, whatever the seed.
type InputError struct{ Err error }

func (e InputError) Error() string { return e.Err.Error() }

// Unwrap returns Err.
func (e InputError) Unwrap() error { return e.Err }

// ErrAsyncUnchecked refuses a run whose checks would report lost asynchronous commits as failures.
var ErrAsyncUnchecked error = InputError{errors.New("this workload expects every commit to survive a crash, so it accepts synchronous_commit=off " +
	"only in a benchmark run without faults, or with demand=durable-crash; the workloads register, mixed, sql and sqlgen accept it in any run")}

// ErrTooLargeToCheck is wrapped by the refusal of a checked run whose data only a measured run can load.
var ErrTooLargeToCheck = errors.New("the data is too large for a checked run")

// Driver runs a workload in one run.
type Driver interface {
	// Client returns the boot function of a client's process.
	Client(*Client) func(host.Machine)
	// Audit reads everything after the last recovery and blocks until it has.
	Audit(host.Machine)
	// Verdicts returns the workload's checks. The runner checks the key-value
	// operations of the history itself.
	Verdicts() []checkers.Verdict
}

// PastAuditor is a Driver that can check a point-in-time restore.
type PastAuditor interface {
	// Writes reports whether an operation of the history changes the database.
	Writes(*checkers.Op) bool
	// AuditAsOf reads the database from server, retrying until it answers, and
	// returns an error unless it holds exactly the commits up to at.
	AuditAsOf(m host.Machine, r *host.Rand, server string, at wal.LSN) error
}

// Merger is a Driver that can check a run of real processes. They share no
// memory, so it works from what each passed to Recorder.Note.
type Merger interface {
	Merge([]ProcessLog) ([]checkers.Verdict, error)
}

// ProcessLog is what one boot of a real process recorded. Operation IDs and
// client numbers are local to it; event stamps are comparable across processes.
type ProcessLog struct {
	Host    string
	History *checkers.History
	Notes   map[string][]string // by kind, in order
}

// LongRunner is a Driver whose memory does not grow with the length of the run.
type LongRunner interface {
	LongStats() LongStats
}

// LongStats is the state of a long run. Counters are totals since its start.
type LongStats struct {
	Relations                         []string // in order of creation, the journal table first
	Commits, Aborted, Deleted, Audits uint64
	JournalRows                       int64
	TrimBatch                         int64         // journal rows deleted per transaction
	LoadTime                          time.Duration // spent filling the tables
}

// Time limits of the final audit and each of its statements.
const (
	AuditTimeout     = run.AuditTimeout
	LongAuditTimeout = 10 * time.Minute // in long and measured runs
)

// LongInterval returns the reporting interval of a long run: an hour, or a
// twelfth of a run shorter than half a day.
func LongInterval(length time.Duration) time.Duration {
	return min(max(length/12, time.Second), time.Hour)
}

// Benchmark is a workload in a measured run. The runner loads the tables,
// connects the clients and times their transactions.
type Benchmark struct {
	// Tables are loaded once and shared between runs, so their rows may depend
	// neither on the seed nor on Runtime settings.
	Tables []Table
	// Bytes estimates the loaded size, indexes included, and GrowthBytes what
	// one transaction adds. They are used to refuse runs that exceed memory or disk space.
	Bytes, GrowthBytes int64
	// Types names the transaction types.
	Types []string
	// Client returns the transaction function of a client, numbered from 1.
	Client func(worker int) Transaction
	// Load optionally adds data through the writer's sessions, under the rules of Tables.
	Load func(host.Machine, db.Backend) error
	// LoadReads names the Runtime settings on which Load depends nevertheless.
	LoadReads []string
	// Session replaces Client for workloads that manage their own connections. It is
	// called at each boot of a client's process.
	Session func(m host.Machine, router *Router, worker int) SessionTransaction
	// Verify checks consistency after the final power cut and recovery.
	Verify func(*db.Conn) error
	// Audit optionally replaces Verify and the check of Tables. It returns a wrong
	// result, or the error with which the server refused to read its data.
	Audit func(host.Machine) (wrong, refused error)
}

// SessionTransaction executes one transaction and returns its index in
// Benchmark.Types and its outcome. An error is a wrong result and ends the session.
type SessionTransaction func(r *host.Rand) (kind int, outcome checkers.Outcome, err error)

// Table is a table with its initial rows. Rows is nil for an empty table.
type Table struct {
	Def  *row.Table
	Rows table.Rows
}

// Transaction executes one transaction and returns its index in Benchmark.Types.
// A nil error counts as completed. After an error the runner rolls back, and
// reconnects if necessary; deadlocks, serialization failures and unique
// violations count as aborts.
type Transaction func(r *host.Rand, conn *db.Conn) (kind int, err error)
