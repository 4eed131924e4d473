package kvtest

import (
	"errors"
	"testing"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/userrun"
	"tornpage/experiments/simtest/internal/driver"
	"tornpage/faults"
	"tornpage/sim"
)

// Scenario describes an engine's world and what is asked of it. World and Do are
// all that it needs.
type Scenario struct {
	// World has the machines with their disks, and the processes with their boot
	// functions. A boot function serves until its process dies: one that returns
	// ends it. It runs in several worlds at once, so its state must be its own.
	//
	// Seeds vary cores and disks that are left out here. Clients come by
	// themselves. Seed, Schedule, MaxEvents, Reuse and Log are not looked at.
	World sim.Config

	// Do asks the engine for an operation and waits for the answer. nil says that
	// it took effect, and then op.Results has what each of op.Keys held (0:
	// absent), if it reads. ErrAborted says that nothing took effect and nothing
	// will; any other error that nobody knows.
	Do func(c *Client, op *checkers.Op) error

	// Next, if set, changes the operation that was drawn, a get or a put of one
	// key, into another, with draws from r. Values that it leaves out are made,
	// each a new one. Operations of kind Other are judged by Checks alone: their
	// Keys, Values and Results mean what you like.
	Next func(r *host.Rand, op *checkers.Op)
	// Last is asked after the last power-off, before a get of every key.
	Last []checkers.Op
	// Checks judge a run by its history, beside the checks that every run gets.
	// They run in several worlds at once.
	Checks []func(h *checkers.History) checkers.Verdict

	// Budget is what the engine claims to survive. Default: every crash and every
	// outage, and no disk that lies or decays (faults.LocalBudget).
	Budget faults.Budget
	// DiskLosses is how many disks the engine claims to survive losing. Seeds and
	// fixed plans then replace up to so many with empty ones, on top of Budget.
	// No acknowledged write may be lost, and clients must get on afterwards.
	DiskLosses int
	// Settings are sizes of the engine that seeds vary, the tiniest first. A boot
	// function reads them by Setting.
	Settings []faults.Dim
	// Marks are names that the engine gives to rare paths (host.Machine.Mark).
	// Faults strike there too, and 50 seeds that miss one prove nothing.
	Marks []string
	// Profile declares roles, quorums and timeouts, from which the correlated
	// strategy derives its faults. By default the first host is the only leader.
	Profile faults.Profile

	// MayLoseSuffix selects the contract of asynchronous commit: a restart may lose
	// the most recent writes, even acknowledged ones, but never corrupts data or
	// leaves a gap (see checkers.Prefix). It needs a single host, which calls Listen
	// once it has recovered.
	MayLoseSuffix bool
	// SeedCryptoRand makes crypto/rand.Reader deterministic in the hosts' tasks and
	// handlers, for libraries that read it. All other goroutines still get the
	// system's randomness. The first use assigns the variable, so no parallel test
	// may be reading it then.
	SeedCryptoRand bool
}

// ErrAborted is Do's answer for an operation that had no effect and will have
// none.
var ErrAborted = userrun.ErrAborted

// Run runs seeds of a scenario and fails t with the first that breaks a check.
func Run(t testing.TB, s Scenario) {
	t.Helper()
	newDriver(t, s).Run()
}

func newDriver(t testing.TB, s Scenario) *driver.Driver {
	t.Helper()
	spec, err := s.Spec(t.Name())
	if err != nil {
		t.Fatalf("simtest: %v", err)
	}
	sc, err := spec.Scenario()
	if err != nil {
		t.Fatalf("simtest: %v", err)
	}
	return driver.New(t, driver.Config{Scenario: sc, Custom: true})
}

// Spec returns the servers that Run runs in the test of that name. Package cli calls it.
func (s Scenario) Spec(name string) (userrun.Spec, error) {
	if s.Do == nil {
		return userrun.Spec{}, errors.New("a Scenario needs Do, which asks the engine for an operation")
	}
	if s.SeedCryptoRand {
		interceptCryptoRand()
	}
	s.World.Hosts = wrapHosts(s.World.Hosts, s.SeedCryptoRand)
	return userrun.Spec{
		Name: driver.PlainName(name), World: s.World, Next: s.Next, Last: s.Last, Checks: s.Checks,
		Budget: s.Budget, Settings: s.Settings, Marks: s.Marks, Profile: s.Profile, MayLoseSuffix: s.MayLoseSuffix,
		DiskLosses: s.DiskLosses,
		Client: func(m host.Machine, timeout time.Duration) func(*checkers.Op) error {
			c := &Client{Machine: m, Timeout: timeout, hosts: s.World.Hosts, picks: m.Rand("simtest.node", 0)}
			return func(op *checkers.Op) error { return c.do(s.Do, op) }
		},
	}, nil
}

// RunScenario runs seeds of a scenario that experiments.Compose made, such as
// your own storage under a built-in workload. It takes the options of package simtest.
func RunScenario(t testing.TB, sc interface{ Harness() run.Scenario }, options ...func(*driver.Choices)) {
	t.Helper()
	driver.RunDesign(t, driver.Config{Scenario: sc.Harness(), Composed: sc}, options)
}

// Setting is what the plan of this run says for one of Scenario.Settings. m is
// the machine that a boot function was called with.
func Setting(m host.Machine, key string) string {
	s, ok := m.(interface{ Setting(key string) string })
	if !ok {
		panic("kvtest.Setting: give it the machine that the boot function was called with")
	}
	return s.Setting(key)
}
