package plaingo

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo/internal/call"
)

// Scenario describes the servers, how clients use them, and what they promise.
// It needs either Servers or Open, and either Put and Get or Contracts.
//
// With Servers, each client is a process of its own that calls the scenario's functions one at a time, so
// sync.OnceValue gives each client its own connection. A function must return soon after its
// context ends. An error means that the operation may or may not take effect, unless it wraps
// ErrAborted. Keys and values consist of letters and digits.
type Scenario struct {
	Servers []Server

	// Open tests a library in place of Servers. It runs in the directory /data after every start of a
	// process, which exits if it fails. The scenario's functions then run concurrently in that process.
	Open func() error
	// Close, if set, runs on SIGTERM, once the calls in progress have returned.
	Close func() error

	// Put stores a value, and Get returns it, or "" if the key has none. Together with the
	// optional functions below, they must be linearizable.
	Put func(ctx context.Context, key, value string) error
	Get func(ctx context.Context, key string) (value string, err error)

	// Delete removes a key. A missing key is no error.
	Delete func(ctx context.Context, key string) error
	// CompareAndSet stores value if the key holds old, and reports whether it did.
	// An empty old means that the key must be missing.
	CompareAndSet func(ctx context.Context, key, old, value string) (swapped bool, err error)
	// PutBatch stores a value for each key, atomically.
	PutBatch func(ctx context.Context, keys, values []string) error
	// GetBatch returns a value for each key, all from one snapshot.
	GetBatch func(ctx context.Context, keys []string) (values []string, err error)
	// GetFrom reads one server's own copy of a key, which may be stale. After the faults, every
	// server must return what Get does. Return errors.ErrUnsupported for a server without a copy.
	GetFrom func(ctx context.Context, server, key string) (value string, err error)

	// Contracts are further promises. Clients mix the operations of all of them.
	Contracts []Contract

	// Survives is the worst kind of fault that the code promises to survive. The default is DiskErrors.
	Survives Promise

	// Durability says which acknowledged writes must survive the restart of a server.
	Durability Durability

	// ShowsUnsyncedWrites lets clients see a write before it is durable, and a restart lose it if it was never
	// acknowledged. Between restarts, each contract holds in full. It does not weaken a Feed or a Custom.
	ShowsUnsyncedWrites bool
	// Evicts makes the store a cache: any key-value operation or transaction may find a key missing.
	// A value that was overwritten or deleted must still never be returned.
	Evicts bool

	// MaxKeySize and MaxValueSize are the most bytes that the servers accept: at least 4 and 8.
	// Without them, keys have a few bytes, and values up to about 5,000. With them, some have up to 256 bytes and 128 KiB.
	MaxKeySize, MaxValueSize int

	// RecoveryTime is how long the servers and clients may need to work again after the
	// last fault. Choose about ten election timeouts. The duration of faults and the timeout of
	// operations grow with it. It lies between 2 and 30 seconds; the default is 10.
	RecoveryTime time.Duration

	// SkipFaults names the faults that the servers do not claim to survive, such as
	// "fail-sync". By default they must survive crashes, SIGTERM, pauses, network faults,
	// clock skew and reported disk errors. Without "power-off" and "zone-down", every run
	// ends with a kill instead of a power failure, and also without "kill" with SIGTERM.
	// Without "pause", a goroutine is delayed between two statements for at most 20 ms at a
	// time. "statement-delay" turns those delays off, and with them most of the search for races.
	SkipFaults []string

	// DelayPackages names libraries between whose statements goroutines are delayed, to find races there.
	// Your own packages and the module of each server's main package always are, and with Open the modules that your test
	// files import. An entry is an import path, a module's path for all of its packages, or a path followed by "/..." for
	// everything below it, including other modules. Each must match a package of some server, outside the standard library.
	DelayPackages []string

	// Settings are the servers' own options that seeds vary, such as how often they take a snapshot.
	Settings []Setting

	// Actions are what an operator does to running servers. Seeds schedule them among the faults.
	Actions []Action
	// DiskLosses is the most servers whose disk a plan replaces with an empty one.
	DiskLosses int
	// Corruptions is the most servers in whose files a plan flips a bit, or truncates one. They must be
	// a minority. Such a server may exit, panic or stop answering, but no data may be lost or invented.
	Corruptions int

	// LogFailures are regular expressions. A run fails when a server logs a line that matches one.
	LogFailures []string
	// ErrorFailures are regular expressions. A run whose only faults are delays fails when one of the scenario's
	// functions returns a matching error, other than a timeout. "." matches all. A pass lists those that do not match.
	ErrorFailures []string
	// LogMarks maps names of marks to regular expressions. A server reaches a mark when it logs
	// a matching line. Faults are aimed at marks, and marks that no plan reached are reported.
	LogMarks map[string]string

	// KnownFailures are regular expressions for bugs that you cannot fix yet. Run logs a generated
	// plan whose failure message matches one, and goes on. Any other failure of that run still counts,
	// and a replayed plan still fails. A stall is known only by its cause: the pattern must match a
	// server's exit message, log or goroutines. One that begins in a panic's message may go on into the last ten log lines.
	KnownFailures []string
	// KnownFailuresAfter maps a kind of fault, such as "fail-sync", to a regular expression for the
	// failures that it is known to cause. A generated plan with that fault and a matching failure
	// runs again without the fault. It counts as a known failure only if that run passes.
	KnownFailuresAfter map[string]string

	// JournaledNames makes a sync also save the creates, renames and removes that ext4 would: all for an fsync
	// of a directory, those up to a file's last change other than an overwrite for its fsync, and those up to its
	// creation or last resize for its fdatasync. By default only an fsync of their directory does.
	// PowerFailuresOnExt4 implies it. Set it to test disk errors on ext4.
	JournaledNames bool

	// FailUnreachedAssertions fails the test, as Antithesis does, if no plan has run an Always or a
	// Reachable of the servers, or has made a Sometimes true. By default that is a warning.
	FailUnreachedAssertions bool
}

// Server is a program on a machine of its own. Set either Package or Main. The program
// starts in the empty directory /data, and is restarted whenever it ends.
type Server struct {
	// Name is the machine's host name, and the process's name in plans.
	Name string

	// Package is a main package as "go build" takes it, such as "./cmd/server".
	Package string
	// Dir is the folder in which Package is built, if not the test's. It may be another module.
	Dir string
	// Args are the arguments of Package.
	Args []string

	// Main is a function to run instead of a package.
	Main func()

	// Env holds environment variables as "KEY=value". The test's own are not passed on.
	Env []string
	// Files are read-only files such as configuration and certificates: their contents by path.
	Files map[string]string
	// DisabledSyscalls names system calls, such as "execve", that fail with ENOSYS as on a kernel
	// without them. Otherwise a call that is not simulated stops the test.
	DisabledSyscalls []string

	// Start says when the server first starts.
	Start Start
	// Upgrade is a second program for this machine and its disk. Half of the plans upgrade all
	// servers that have one, in turn. Leave its Name, Start and Upgrade empty.
	Upgrade *Server
}

// Setting is an option whose value each seed draws. Plans record it as app.NAME=VALUE.
// The value replaces ${NAME} in the Args, Env and Files of every server.
type Setting struct {
	// Name consists of lowercase letters, digits and hyphens.
	Name string
	// Values contain no spaces. The first is the default, which shrinking tries to restore.
	Values []string
}

// settingVariable, followed by a setting's name, is the environment variable that holds its value.
const settingVariable = "TORNPAGE_SETTING_"

// SettingValue returns the value that the current plan gives to one of Scenario.Settings.
// Only the scenario's functions that run in clients, and a server's Main, can call it.
func SettingValue(name string) string {
	value, ok := os.LookupEnv(settingVariable + name)
	if !ok {
		panic(fmt.Sprintf("plaingo.SettingValue: %q is not in Scenario.Settings, or the caller is neither a client nor a server", name))
	}
	return value
}

// Start says when a server first starts.
type Start int

const (
	// StartAtOnce starts the server at the beginning of every run.
	StartAtOnce Start = iota
	// StartLate lets most plans start the server at some time during the faults.
	StartLate
	// StartByAction keeps the server stopped until an Action calls Operator.Start.
	StartByAction
)

// Promise is the worst kind of fault that code survives. Each includes those that follow it here.
// Under all of them the test also has pauses, SIGTERM, slow disks, network faults and clock skew.
type Promise int

const (
	// DiskErrors are a full disk, and reads, writes, syncs and opens that fail.
	DiskErrors Promise = iota
	// PowerFailures keep only what POSIX promises: a file's name is safe once its directory has been synced.
	PowerFailures
	// PowerFailuresOnExt4 keep creates, renames and removes in order, and a sync saves them as under Scenario.JournaledNames.
	PowerFailuresOnExt4
	// Kills end the process at any point, but lose nothing that it has written to a file. They need no sync.
	Kills
)

// Durability says which acknowledged writes must survive the restart of a server.
// Between restarts a contract always holds in full, and damaged data always fails the test.
type Durability int

const (
	// DurabilityFull allows no loss.
	DurabilityFull Durability = iota
	// DurabilityPrefix allows a single server to lose its most recent writes, as PostgreSQL
	// does with synchronous_commit=off. If a write survives, all earlier ones do.
	// One that has survived a power failure is on disk, and must not be lost later.
	DurabilityPrefix
	// DurabilityNone allows a restart to lose any writes, as in a store without a disk.
	DurabilityNone
)

// Action is something that an operator does, such as a compaction, a transfer of leadership,
// a change of members or a backup. A plan runs it with the step "operator NAME SERVER".
type Action struct {
	// Name consists of lowercase letters, digits and hyphens.
	Name string
	// Servers are those from which seeds choose the argument of Run. The default is all.
	Servers []string
	// Run carries out the action in a client process that no fault is aimed at. Actions run one
	// at a time. After an error Run is called again, and it must succeed within RecoveryTime
	// once the faults have ended. An error that wraps ErrAborted abandons the action instead.
	// With Scenario.Open it runs in the library's process, beside the other calls, and cannot use its Operator.
	Run func(ctx context.Context, operator *Operator, server string) error
}

// Operator lets an Action control the servers' machines. Its methods return when they are done.
type Operator struct {
	command func(call.Command, call.Message)
}

// Stop sends SIGTERM to a server, and SIGKILL if it does not exit in time. The server stays
// stopped until Start. While it is stopped it need not be up, and need not converge.
func (o *Operator) Stop(server string) { o.command(call.Stop, call.Message{Server: server}) }

// Start starts a server if it is stopped. From then on, args follow its Server.Args.
func (o *Operator) Start(server string, args ...string) {
	o.command(call.Start, call.Message{Server: server, Values: args})
}

// ReplaceDisk stops a server as Stop does, and gives it an empty disk.
func (o *Operator) ReplaceDisk(server string) {
	o.command(call.ReplaceDisk, call.Message{Server: server})
}

// ErrAborted is the error of an operation that had no effect and never will.
var ErrAborted = call.ErrAborted

// Run runs the scenario under generated faults. It fails the test unless the servers keep their
// contracts, and all of them recover and stay up. A failure is shrunk and saved as a plan, which
// runs first from then on.
func Run(t testing.TB, s Scenario) {
	t.Helper()
	runTest(t, s, nil)
}

// ExpectFailure documents a known bug or an unsafe setting. It passes as soon as a run fails with
// a message that matches the regular expression, such as "durable broken", or "linear broken" if
// there are several servers. It fails the test if none does within 1,000 seeds.
func ExpectFailure(t testing.TB, s Scenario, pattern string) {
	t.Helper()
	runTest(t, s, &pattern)
}

// SurveyResult is what Survey has found.
type SurveyResult struct {
	Plans    int           // that have run
	CPU      time.Duration // that they took
	Failures []Failure     // in the order of seeds
	Untested []string      // promises that no plan has tested, for which Run would fail

	// Points counts the system calls and locks that the sweep has found, by call site.
	// CoveredPoints are those that it has disturbed.
	Points, CoveredPoints int
}

// Failure is a generated plan that did not pass.
type Failure struct {
	Seed     uint64
	Strategy string
	Plan     string        // as a file for -tornpage.plan
	Message  string        // what ExpectFailure and KnownFailures match
	CPU      time.Duration // that the survey had used by then
}

// Survey runs generated plans until they have used the given CPU time, and returns all failures, including
// KnownFailures. It does not fail the test for them, and neither shrinks nor saves plans. CPU time is that of
// the whole test binary and its children, without building the servers, so run no other test in parallel.
//
// If regular expressions are given, the survey ends as soon as each has matched the message of a failure.
func Survey(t testing.TB, s Scenario, cpu time.Duration, until ...string) SurveyResult {
	t.Helper()
	return survey(t, s, cpu, until)
}
