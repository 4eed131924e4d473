package plaingo

import (
	"context"
	"errors"
	"testing"
	"time"
)

// Scenario describes the servers and how a client uses them. Servers, Put and Get are required.
type Scenario struct {
	Servers []Server

	// Put stores a value, and Get returns it, or "" if the key has none. Keys and values
	// consist of letters and digits. Each client is a process of its own that calls them one
	// at a time, so sync.OnceValue gives each client its own connection.
	//
	// They must return soon after ctx ends. An error means that the operation may or may not
	// take effect, unless it wraps ErrAborted.
	Put func(ctx context.Context, key, value string) error
	Get func(ctx context.Context, key string) (value string, err error)

	// RecoveryTime is how long the servers and clients may need to work again after the
	// last fault. Choose about ten election timeouts. The duration of faults and the timeout of
	// operations grow with it. It lies between 2 and 30 seconds; the default is 10.
	RecoveryTime time.Duration

	// SkipFaults names the faults that the servers do not claim to survive, such as
	// "fail-sync". By default they must survive crashes, SIGTERM, pauses, network faults,
	// clock skew and reported disk errors.
	SkipFaults []string

	// KnownFailures are regular expressions for bugs that you cannot fix yet. Run logs a generated
	// plan whose failure message matches one, and goes on. A replayed plan still fails.
	KnownFailures []string

	// JournaledNames makes every fsync also save all earlier creates, renames and removes,
	// as ext4's journal usually does. By default only an fsync of their directory does.
	JournaledNames bool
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
}

// ErrAborted is the error of a Put that had no effect and never will.
var ErrAborted = errors.New("the operation had no effect")

// Run runs the scenario under generated faults. It fails the test unless the clients' history is
// linearizable, every acknowledged write survives, and the servers recover. A failure is shrunk
// and saved as a plan, which runs first from then on.
func Run(t testing.TB, s Scenario) {
	t.Helper()
	run(t, s, nil)
}

// ExpectFailure documents a known bug or an unsafe setting. It passes as soon as a run fails with
// a message that matches the regular expression, such as "durable broken", or "linear broken" if
// there are several servers. It fails the test if none does within 1,000 seeds.
func ExpectFailure(t testing.TB, s Scenario, pattern string) {
	t.Helper()
	run(t, s, &pattern)
}
