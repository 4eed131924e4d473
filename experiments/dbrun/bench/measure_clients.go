package bench

import (
	"cmp"
	"errors"
	"time"

	"tornpage/checkers"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
)

// maxClientMachines limits the client machines of a benchmark. Beyond it, sessions
// share machines that have a core for each.
const maxClientMachines = 64

// benchmarkDriver runs the clients of a scenario.Benchmark.
type benchmarkDriver struct {
	*scenario.Benchmark
	env   *scenario.Env
	meter *meter
	// statistics are those at the end of a bulk load.
	statistics compute.Statistics
	// wrong is the first wrong result, and refused the first error with which the
	// server declined to read its data after the final power cut.
	wrong, refused error
	audits         int // that had something to verify
}

func (d *benchmarkDriver) machines() (count, cores int) {
	clients := d.env.Settings.Clients
	count = min(clients, maxClientMachines)
	return count, (clients + count - 1) / count
}

// Client returns the process of one client machine.
func (d *benchmarkDriver) Client(c *scenario.Client) func(host.Machine) {
	machines, _ := d.machines()
	var sessions []func(host.Machine, *scenario.Router) attempt
	for worker := c.Worker; worker <= d.env.Settings.Clients; worker += machines {
		sessions = append(sessions, d.newSession(c, worker))
	}
	return func(m host.Machine) {
		router := d.env.NewRouter()
		for i, open := range sessions {
			m.Go("session", func() { d.runSession(m, m.Rand("benchmark", uint64(i)), open(m, router)) })
		}
		m.Sleep(d.meter.Window.Warmup + d.meter.Window.Duration + scenario.LongAuditTimeout)
		for !d.env.Quiet() { // with window=cycles
			m.Sleep(time.Hour)
		}
	}
}

// attempt executes and records a transaction that was due at begin. It reports
// whether the session can continue.
type attempt func(r, pauses *host.Rand, begin time.Duration) bool

// newSession returns a function that opens a client's session at each boot.
func (d *benchmarkDriver) newSession(c *scenario.Client, worker int) func(host.Machine, *scenario.Router) attempt {
	if d.Session != nil {
		return func(m host.Machine, router *scenario.Router) attempt {
			txn := d.Session(m, router, worker)
			return func(r, _ *host.Rand, begin time.Duration) bool {
				d.meter.beginTransaction()
				kind, outcome, err := txn(r)
				d.meter.record(d.Types[kind], outcome, m.Now()-begin)
				d.wrong = cmp.Or(d.wrong, err)
				return err == nil
			}
		}
	}
	txn := d.Benchmark.Client(worker)
	return func(m host.Machine, router *scenario.Router) attempt {
		s := session.New(d.env, c)
		s.Router = router
		return func(r, pauses *host.Rand, begin time.Duration) bool {
			d.meter.beginTransaction()
			conn := s.Connect(m, pauses)
			for conn == nil {
				conn = s.Connect(m, pauses)
			}
			kind, err := txn(r, conn)
			d.meter.record(d.Types[kind], d.classify(err), m.Now()-begin)
			if err != nil {
				s.Fail(err)
			}
			return true
		}
	}
}

// runSession executes transactions until the window ends. With a rate, arrivals are
// a Poisson process and latency counts from the scheduled start, as with pgbench -R,
// so a stall also delays the transactions queued behind it.
func (d *benchmarkDriver) runSession(m host.Machine, r host.Rand, try attempt) {
	set, pauses := d.env.Settings, host.NewRand(r.Uint64())
	for slot := m.Now(); !d.env.Quiet(); {
		begin := m.Now()
		if set.Rate > 0 {
			slot += scenario.Exponential(&pauses, time.Second*time.Duration(set.Clients)/time.Duration(set.Rate))
			begin = slot
		} else if set.Think > 0 {
			begin += time.Duration(pauses.N(uint64(set.Think)))
		}
		if wait := begin - m.Now(); wait > 0 {
			m.Sleep(wait)
		}
		if !try(&r, &pauses, begin) {
			return
		}
	}
}

// classify returns Aborted for a conflict and Unknown for any other error. An
// error that the workload raised itself is a wrong result.
func (d *benchmarkDriver) classify(err error) checkers.Outcome {
	if err == nil {
		return checkers.Committed
	}
	code := session.Code(err)
	if code.Retry() || code == db.CodeUnique {
		return checkers.Aborted
	}
	if _, lost := errors.AsType[*db.Lost](err); code == 0 && !lost {
		d.wrong = cmp.Or(d.wrong, err)
	}
	return checkers.Unknown
}

// Audit verifies the recovered database.
func (d *benchmarkDriver) Audit(m host.Machine) {
	if d.Benchmark.Audit != nil || d.Verify != nil || d.meter.Window.Verify {
		d.audits++
	}

	if d.Benchmark.Audit != nil {
		wrong, refused := d.Benchmark.Audit(m)
		d.wrong, d.refused = cmp.Or(d.wrong, wrong), refused
		return
	}
	s, r := session.NewAudit(d.env), m.Rand("audit", 0)
	s.Retry(m, &r, func(conn *db.Conn) error {
		switch err := d.verify(conn); {
		case conn.Broken() != nil:
			return cmp.Or(err, conn.Broken())
		case session.Code(err) != 0:
			d.refused = err
		default:
			d.wrong = cmp.Or(d.wrong, err)
		}
		return nil
	})
}

func (d *benchmarkDriver) verify(conn *db.Conn) error {
	if d.Verify != nil {
		if err := d.Verify(conn); err != nil {
			return err
		}
	}
	if !d.meter.Window.Verify {
		return nil
	}
	for _, t := range d.Tables {
		findings, err := conn.Check(t.Def.Name)
		if err != nil {
			return err
		}
		if len(findings) > 0 {
			return errors.New(findings[0])
		}
	}
	return nil
}

// Verdicts separates damage that the server detected ("readable") from wrong
// results that it returned without an error ("consistency").
func (d *benchmarkDriver) Verdicts() []checkers.Verdict {
	return []checkers.Verdict{
		dbrun.VerdictOf("consistency", d.wrong).WithCount(d.audits, "audit"),
		dbrun.VerdictOf("readable", d.refused).WithCount(d.audits, "audit"),
	}
}
