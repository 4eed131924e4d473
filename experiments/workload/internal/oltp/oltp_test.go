package oltp_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/design/local"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/ingest"
	"tornpage/experiments/workload/internal/oltp"
	"tornpage/experiments/workload/observed"
	"tornpage/experiments/workload/session"
	"tornpage/experiments/workload/sysbench"
	"tornpage/experiments/workload/tpcc"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

func parsePlan(t testing.TB, name, rest string) faults.Plan {
	p, err := faults.Parse("plan", fmt.Sprintf("tornpage plan 1\nseed 1\nscenario %s %s\n", name, rest))
	require.NoError(t, err)
	return p
}

// damage changes the database behind the workload's back.
type damage func(*db.Conn) error

func none(*db.Conn) error { return nil }

// deleteLast deletes the last n rows of a table whose first column is its key.
func deleteLast(table string, n int) damage {
	return func(conn *db.Conn) (err error) {
		for ; n > 0 && err == nil; n-- {
			var last *db.Result
			if last, err = conn.Exec(&db.Stmt{Kind: db.Scan, Table: table, Desc: true, Limit: 1}); err == nil {
				_, err = conn.Delete(table, "", last.Row(0)[0])
			}
		}
		return err
	}
}

// setFirst overwrites a column in the first row of such a table.
func setFirst(table string, column int, v row.Value) damage {
	return func(conn *db.Conn) error {
		first, err := conn.Exec(&db.Stmt{Kind: db.Scan, Table: table, Limit: 1})
		if err == nil {
			_, err = conn.Update(table, "", first.Row(0)[:1], db.Set{Column: column, Value: v})
		}
		return err
	}
}

// hookedDriver calls a function before the final audit.
type hookedDriver struct {
	scenario.Driver
	beforeAudit func(host.Machine)
}

func (d hookedDriver) Audit(m host.Machine) {
	d.beforeAudit(m)
	d.Driver.Audit(m)
}

func withHook(w scenario.Workload, hook func(*scenario.Env, scenario.Driver, host.Machine)) scenario.Workload {
	newDriver := w.New
	w.New = func(env *scenario.Env) (scenario.Driver, error) {
		d, err := newDriver(env)
		return hookedDriver{d, func(m host.Machine) { hook(env, d, m) }}, err
	}
	return w
}

func withDamage(w scenario.Workload, f damage) scenario.Workload {
	newBenchmark := w.Benchmark
	w.Benchmark = func(env *scenario.Env) (*scenario.Benchmark, error) {
		b, err := newBenchmark(env)
		verify := b.Verify
		b.Verify = func(conn *db.Conn) error {
			if err := f(conn); err != nil {
				return err
			}
			return verify(conn)
		}
		return b, err
	}
	return withHook(w, func(env *scenario.Env, _ scenario.Driver, m host.Machine) {
		s := session.NewAudit(env)
		s.Retry(m, new(host.Rand), f)
	})
}

// failedChecks runs a workload on the local design.
func failedChecks(t *testing.T, w scenario.Workload, settings string) (failed []string) {
	sc := onLocal(t, w)
	r, err := sc.Run(parsePlan(t, sc.Name, settings), run.Options{})
	require.NoError(t, err)
	require.Nil(t, r.Failure)
	for _, v := range r.Verdicts {
		if !v.Green() {
			t.Log(v)
			require.Equal(t, checkers.Broken, v.Result)
			failed = append(failed, v.Check)
		}
	}
	return failed
}

func TestChecksCatchAWrongDatabase(t *testing.T) {
	const (
		checked  = "ops=16 clients=2 horizon=50ms keys=8\nconfig pool.pages=64 tree.items=0"
		measured = "measure=on clients=2 warmup=0s duration=30ms keys=50 tpcc.items=60 tpcc.customers=6 ingest.rows=3 " +
			"observed.cold.pages=20 observed.added-bytes=300\n" +
			"config pool.pages=128 redo.pages=128 wal.segment=256KiB wal.buffer=64KiB"
	)
	contents, consistency, both := []string{"contents"}, []string{"consistency"}, []string{"contents", "consistency"}
	for _, c := range []struct {
		name     string
		workload scenario.Workload
		settings string
		damage   damage
		want     []string
	}{
		{"intact", tpcc.Workload(), checked, none, nil},
		{"w_ytd", tpcc.Workload(), checked, setFirst("warehouse", 8, row.NewInt8(1)), both},
		{"i_name", tpcc.Workload(), checked, setFirst("item", 2, row.NewText("x")), contents},
		{"lost commit", tpcc.Workload(), checked, deleteLast("journal", 1), []string{"ledger", "contents"}},
		{"measured intact", tpcc.Workload(), measured, none, nil},
		{"measured w_ytd", tpcc.Workload(), measured, setFirst("warehouse", 8, row.NewInt8(1)), consistency},
		{"intact", sysbench.Workload(), checked, none, nil},
		{"k", sysbench.Workload(), checked, setFirst("sbtest1", 1, row.NewInt4(-1)), contents},
		{"lost row", sysbench.Workload(), checked, deleteLast("sbtest1", 1), both},
		{"measured intact", sysbench.Workload(), measured, none, nil},
		{"measured c", sysbench.Workload(), measured, setFirst("sbtest1", 2, row.NewChar("x")), consistency},
		{"intact", observed.Workload(), checked, none, nil},
		{"lost change", observed.Workload(), checked, setFirst("cold", 1, row.NewInt4(-1)), contents},
		{"measured intact", observed.Workload(), measured, none, nil},
		{"measured filler", observed.Workload(), measured, setFirst("cold", 2, row.NewText("x")), consistency},
		{"measured lost inserts", observed.Workload(), measured, deleteLast("added", 3), consistency},
		{"intact", ingest.Workload(), checked, none, nil},
		{"partial batch", ingest.Workload(), checked, deleteLast("events", 1), both},
		{"lost batch", ingest.Workload(), checked, deleteLast("events", 3), contents},
		{"measured intact", ingest.Workload(), measured, none, nil},
		{"measured payload", ingest.Workload(), measured, setFirst("events", 4, row.NewText("x")), consistency},
		{"measured lost batches", ingest.Workload(), measured, deleteLast("events", 9), consistency},
	} {
		t.Run(c.workload.Name+"/"+c.name, func(t *testing.T) {
			require.Equal(t, c.want, failedChecks(t, withDamage(c.workload, c.damage), c.settings))
		})
	}
}

// The current database is a correct restore of the last commit, but of no earlier point.
func TestAuditAsOf(t *testing.T) {
	var atLast, earlier error
	w := withHook(ingest.Workload(), func(env *scenario.Env, d scenario.Driver, m host.Machine) {
		auditor := d.(scenario.PastAuditor)
		var last db.Token
		for _, op := range env.Recorder.History.Ops {
			if auditor.Writes(&op) {
				last = max(last, op.Token)
			}
		}
		atLast = auditor.AuditAsOf(m, new(host.Rand), scenario.WriterName, last)
		earlier = auditor.AuditAsOf(m, new(host.Rand), scenario.WriterName, last-1)
	})
	require.Empty(t, failedChecks(t, w, "ops=8"))
	require.NoError(t, atLast)
	require.Error(t, earlier)
}

func TestEveryRecoveryIsAudited(t *testing.T) {
	var boots []checkers.Boot
	var audits []int64
	w := withHook(tpcc.Workload(), func(env *scenario.Env, d scenario.Driver, _ host.Machine) {
		boots, audits = env.Recorder.History.Boots, oltp.AuditCalls(d)
	})
	require.Empty(t, failedChecks(t, w, "ops=40 clients=2 think=200ms\nat 300ms for 5ms power-off db-m\nat 700ms for 5ms power-off db-m"))
	require.Len(t, boots, 3)
	for i, boot := range boots {
		require.True(t, slices.ContainsFunc(audits, func(event int64) bool {
			return event > boot.OpenedAt && (i == len(boots)-1 || event < boots[i+1].OpenedAt)
		}), "no audit followed boot %d", boot.Boot)
	}
}

func TestOversizedCheckedRunsAreRefused(t *testing.T) {
	for settings, w := range map[string]scenario.Workload{
		"tpcc.warehouses=1000 tpcc.items=100000": tpcc.Workload(), "keys=100000": sysbench.Workload(), "ingest.rows=1000": ingest.Workload(),
	} {
		sc := onLocal(t, w)
		require.ErrorContains(t, sc.CheckPlan(parsePlan(t, sc.Name, settings)), "tornpage study")
	}
}

// BenchmarkMeasured reports the CPU time of a measured transaction at the default
// sizes. It includes boot, recovery and the final check, but not the bulk load.
func BenchmarkMeasured(b *testing.B) {
	for _, w := range []scenario.Workload{tpcc.Workload(), sysbench.Workload(), ingest.Workload()} {
		b.Run(w.Name, func(b *testing.B) {
			sc := onLocal(b, w)
			var cache bench.DatasetCache
			run := func(duration string) uint64 {
				r, err := sc.Run(parsePlan(b, sc.Name, "measure=on warmup=0s duration="+duration), run.Options{System: bench.Instruments{Datasets: &cache}})
				require.NoError(b, err)
				require.True(b, r.Green(), "%v %v", r.Failure, r.Verdicts)
				return bench.StatsOf(r.Stats).Measurement.Commits
			}
			run("1ms")
			commits, begin := uint64(0), testtier.CPUTime()
			for b.Loop() {
				commits += run("4s")
			}
			b.ReportMetric(float64(testtier.CPUTime()-begin)/float64(commits), "cpu-ns/txn")
			b.ReportMetric(float64(commits)/float64(b.N), "txns/op")
		})
	}
}

// onLocal composes a workload with the local design. Package experiments would link every other design too.
func onLocal(t testing.TB, w scenario.Workload) runner.Scenario {
	catalog, design := runner.NewCatalog(), local.Design()
	for _, other := range []scenario.Workload{tpcc.Workload(), sysbench.Workload(), ingest.Workload(), observed.Workload()} {
		catalog.Accept(other.Settings) // the workloads of a test share one line of settings
	}
	catalog.AddDesign(design)

	sc, err := catalog.Compose(design.Name+"/"+w.Name, design, w)
	require.NoError(t, err)
	catalog.Find = func(string) (runner.Scenario, error) { return sc, nil }
	return sc
}
