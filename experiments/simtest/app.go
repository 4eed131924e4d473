package simtest

import (
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/simtest/internal/driver"
	"tornpage/experiments/workload/sqlscript"
	"tornpage/faults"
)

const applicationAdvice = "An application must be sequential: its clients take turns, which end at statements and in Session.Sleep. " +
	"Use Session.Sleep instead of timers, Session.Rand for random values, now() in SQL for the time, and statement_timeout instead of deadlines. " +
	"Start no goroutine, hold no mutex during a statement, and keep all state inside the function given to App."

// Application is sequential code that uses PostgreSQL through database/sql.
type Application struct {
	Schema string // creates and fills the tables; the same in every run
	// Operation is called repeatedly by each client. Its error only ends that operation, unless it is that of an invalid Scan.
	// Invalid SQL fails the test even if its error is dropped. It must end the transactions that it begins.
	Operation func(*Session) error
	// Invariant, if set, is called after the final recovery, and again if a fault interrupts it. Its error breaks the check "invariant".
	Invariant func(*sql.DB) error
}

// Session is one client of an Application. Values and errors are those of pgx, such as *pgconn.PgError.
type Session struct {
	DB, Replica *sql.DB    // Replica reaches the writer if the design has no replica
	Rand        *rand.Rand // seeded anew for each operation

	client *sqlscript.AppClient
	misuse *atomic.Value // a string that ends the test, because a call came from outside the simulation
	turn   **Session     // of the run: the session whose code is running
}

// Sleep waits in simulated time.
func (s *Session) Sleep(d time.Duration) {
	if s.checkGoroutine() == nil {
		defer s.resume()
		s.client.Sleep(d)
	}
}

// resume notes that this client runs again, after others may have.
func (s *Session) resume() { *s.turn = s }

func (s *Session) checkGoroutine() error {
	switch {
	case !driver.InsideSimulator():
		s.misuse.Store("uses its session from another goroutine, or cancels the context of an open transaction")
	case *s.turn != s:
		s.misuse.Store("shares a DB, statement or transaction between clients; take them from each client's own Session")
	default:
		return nil
	}
	return errors.New("simtest: called from another goroutine or client")
}

// App runs an application in place of the script of the workload sql. newApp is called for each run, so its
// variables are that run's state. Runs are concurrent, but the clients of one run take turns and need no locks.
//
// Generated plans also lose acknowledgements, at the mark sql.committed, and skew now(). They neither weaken a guarantee
// of the design nor crash a client, because the invariant could not know of that.
func App(newApp func() Application) Option {
	useApp := func(t testing.TB, cfg *driver.Config) {
		first := newApp()
		original, _ := cfg.Composed.(experiments.Scenario)
		if original.Workload().Name != "sql" || first.Operation == nil {
			t.Fatalf(`simtest: App needs an Operation, and a scenario of the workload sql, such as "failover/sql"`)
		}

		var misuse atomic.Value
		workload := sqlscript.AppWorkload(first.Schema, func() func(*sqlscript.AppClient) {
			app := sync.OnceValue(newApp) // many runs are only built, to read their settings
			turn := new(*Session)
			return func(c *sqlscript.AppClient) { app().setUp(&Session{client: c, misuse: &misuse, turn: turn}) }
		})
		sc, _ := experiments.Compose(original.Design(), workload) // it requires no more than the workload that it replaces
		promise, _ := sc.Promise(faults.Plan{Scenario: sc.Name})  // the first run reports an error in the schema

		cfg.Scenario, cfg.Deterministic, cfg.ApplicationAdvice = sc.Harness(), false, applicationAdvice
		cfg.Adapt = func(p faults.Plan) faults.Plan { return adaptToApp(sc, p, promise) }
		cfg.ExplainDifference = func(func()) string { return "\nLook for time.Now and the order of a map. " + applicationAdvice }
		cfg.Err = func() error {
			if what := misuse.Load(); what != nil {
				return fmt.Errorf("the application %s\n%s", what, applicationAdvice)
			}
			return nil
		}
	}
	return func(c *driver.Choices) { c.UseApp = useApp }
}

func (app Application) setUp(s *Session) {
	c := s.client
	s.DB, s.Replica = sql.OpenDB(connector{s, false}), sql.OpenDB(connector{s, true})

	c.Close = func() {
		s.resume()
		_, _ = s.DB.Close(), s.Replica.Close() // closing a connection cannot fail
	}
	c.Operation = func(seed uint64) error {
		s.resume()
		s.Rand = rand.New(rand.NewPCG(seed, 0))
		return app.Operation(s)
	}
	if app.Invariant != nil {
		c.Invariant = func() error {
			s.resume()
			return app.Invariant(s.DB)
		}
	}
}

func adaptToApp(sc experiments.Scenario, p faults.Plan, promise runner.Promise) faults.Plan {
	changeGuarantees := slices.Concat(sc.Design().Variants...)
	p.Config = slices.DeleteFunc(slices.Clone(p.Config), func(kv faults.KV) bool { return slices.Contains(changeGuarantees, kv) })

	p.Steps = slices.DeleteFunc(slices.Clone(p.Steps), func(s faults.Step) bool {
		kill, _ := s.Action.(faults.Kill)
		_, skipsStandby := s.Action.(faults.Cancel) // database/sql hides the warning that says so
		return skipsStandby || run.IsClient(kill.Host) || s.Action == faults.Zone{Zone: promise.ClientZone}
	})
	return faults.AddCommitFaults(p, sc.Space, sqlscript.CommitMark, promise.Replica)
}
