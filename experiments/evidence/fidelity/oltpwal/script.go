package oltpwal

import (
	"errors"
	"fmt"
	"time"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	localdesign "tornpage/experiments/design/local"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// planText has the reference server's settings: no checksums, no autovacuum, no
// checkpoints of its own, and a buffer pool that holds all data. The window only
// bounds the script, after which the client idles.
const planText = `tornpage plan 1
scenario %s measure=on clients=1 warmup=0s duration=5m think=1s prewarm=off %s
seed %d
config fpw=%s checksums=off vacuum.nap=1h checkpoint.time=0s checkpoint.bytes=0 checkpoint.target=0 pool.pages=32768 disk.sector=8192
`

// script repeats the reference procedure, which counts transactions instead of
// time. The runner sees all of it as the first transaction of its only client.
type script struct {
	trial
	checkpointWanted bool
	started          bool
	err              error
}

func (t trial) measure(seed uint64, options run.Options) (volume, error) {
	s := &script{trial: t, err: errors.New("the transactions did not finish within the measurement window")}
	design, workload := localdesign.Design(), t.workload()
	design.Build, workload.Benchmark = s.buildServer, s.benchmark
	sc, err := experiments.Compose(design, workload)
	if err != nil {
		return volume{}, err
	}
	plan, err := faults.Parse(studyName, fmt.Sprintf(planText, sc.Name, t.settings, seed, t.fpw))
	if err != nil {
		return volume{}, err
	}
	r, err := sc.Run(plan, options)
	switch {
	case err != nil:
		return volume{}, err
	case r.Interrupted:
		return volume{}, options.Context.Err()
	case !r.Green():
		return volume{}, errors.New(checkers.Worst(r.Verdicts).String())
	}
	m := bench.StatsOf(r.Stats).Measurement
	return volume{float64(m.WALBytes), float64(m.ImageBytes), float64(m.WALRecords)}, s.err
}

// buildServer is the local design with a task that checkpoints on request.
func (s *script) buildServer(env *scenario.Env) (scenario.Topology, error) {
	newStorage := func(m host.Machine, eng *compute.Engine) engine.Storage {
		storage := local.New(m, env.Settings.Local, eng.Pool())
		m.Go("requested checkpoints", func() {
			for {
				if m.Sleep(10 * time.Millisecond); s.checkpointWanted {
					storage.Checkpoint()
					s.checkpointWanted = false
				}
			}
		})
		return storage
	}
	return localdesign.Topology(env, func(m host.Machine) { env.Writer(m, localdesign.RecoveredMark, newStorage) }), nil
}

// checkpoint requests a checkpoint and waits with empty transactions, which write no WAL.
func (s *script) checkpoint(conn *db.Conn) (err error) {
	for s.checkpointWanted = true; s.checkpointWanted && err == nil; {
		err = errors.Join(conn.Begin(db.ReadCommitted), conn.Rollback())
	}
	return err
}

func (s *script) benchmark(env *scenario.Env) (*scenario.Benchmark, error) {
	b, err := s.workload().Benchmark(env)
	if err != nil {
		return nil, err
	}
	transaction := b.Client(1)
	b.Client = func(int) scenario.Transaction {
		return func(r *host.Rand, conn *db.Conn) (int, error) {
			if !s.started {
				s.started = true
				s.err = s.run(conn, b.Tables, env.Metrics, func(count int64) (err error) {
					for ; count > 0 && err == nil; count-- {
						_, err = transaction(r, conn)
					}
					return err
				})
			}
			return 0, nil
		}
	}
	return b, nil
}

// run warms up, vacuums, and then counts the WAL of the trial's transactions.
func (s *script) run(conn *db.Conn, tables []scenario.Table, metrics *scenario.Metrics, transact func(count int64) error) error {
	metrics.Active = false
	err := transact(s.transactions / 4)
	for _, t := range tables {
		err = errors.Join(err, conn.Vacuum(t.Def.Name))
	}
	metrics.Active = true
	for done := int64(0); done < s.transactions && err == nil; done += s.checkpointEvery {
		err = errors.Join(s.checkpoint(conn), transact(s.checkpointEvery))
	}
	metrics.Active = false
	return errors.Join(err, s.checkpoint(conn)) // leaves the runner's final recovery nothing to redo
}
