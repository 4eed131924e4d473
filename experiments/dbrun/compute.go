package dbrun

import (
	"errors"
	"fmt"
	"time"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/buffer"
	"tornpage/engine/cluster"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/engine/replica"
	"tornpage/engine/wal"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/scenario"
	"tornpage/internal/embedded"
)

// Optional methods of a writer's storage, as local.Storage has them.
type (
	LocalStats   interface{ Stats() local.Stats }
	Checkpointer interface{ Checkpoint() }
	imageSwitch  interface{ SetFullPageWrites(on bool) }
)

// Writer implements scenario.Runner.
func (x *Run) Writer(m host.Machine, recoveredMark string, newStorage func(host.Machine, *compute.Engine) engine.Storage) {
	x.collect()
	delete(x.Replicas, m.Name())
	cfg := x.Settings.Compute
	var w oracle.Writer
	x.hook(m.Name(), &cfg, &w)
	eng, err := compute.New(x.heed(m), cfg)
	if err != nil {
		x.Env.Server(m).Exit(err)
	}
	var own engine.Storage // a wrapper need not know the durable LSN while it opens
	own = newStorage(scenario.OnMark(m, func(mark string) {
		x.Observer.Marked(w, mark)
		if mark == recoveredMark {
			x.Observer.Recovered(w, own)
		}
	}), eng)
	st := x.wrap(m, own)
	w, x.Engine = x.Mode.Watch(m, st), eng
	x.Storage, _ = embedded.As[LocalStats](st)
	x.Observer.Opening(eng)
	if err := eng.Open(w); err != nil {
		x.Env.Server(m).Exit(fmt.Errorf("does not open: %w", err))
	}
	m.Mark(scenario.OpenedMark)
	if leased, ok := embedded.As[scenario.LeasedStorage](st); ok {
		x.Env.Serve(m, leased.Guard(eng))
	} else {
		x.Env.Serve(m, eng)
	}
	if images, ok := embedded.As[imageSwitch](st); ok && x.Settings.Toggle > 0 {
		m.Go("full-page writes", func() { x.toggleImages(m, images) })
	}
	if x.Spec.Serve != nil {
		x.Spec.Serve(m, st)
	}
	x.writerOpened(m, w, eng, st)
	x.Env.Server(m).Exit(eng.Wait())
}

// Observe implements scenario.Runner.
func (x *Run) Observe(m host.Machine, cfg *compute.Config, st engine.Storage) scenario.ObservedStorage {
	x.collect()
	delete(x.Replicas, m.Name())
	st = x.wrap(m, st)
	w := x.Mode.Watch(m, st)
	x.hook(m.Name(), cfg, &w)
	return scenario.ObservedStorage{
		Storage:  w,
		TookOver: func(epoch uint64, end wal.LSN) { x.Observer.TookOver(w, epoch, end) },
		Opened: func(eng *compute.Engine) {
			x.Engine = eng
			x.writerOpened(m, w, eng, st)
		},
	}
}

// wrap puts a writer's storage behind the wrappers of scenario.WrapStorage.
func (x *Run) wrap(m host.Machine, st engine.Storage) engine.Storage {
	type inner struct{ engine.Storage }
	type wrapped struct {
		engine.Storage
		inner // gets no calls, but embedded.As finds the optional methods here that the wrapper hides
	}

	for _, wrap := range x.Env.StorageWrappers {
		st = &wrapped{wrap(x.Env, m, st), inner{st}}
	}
	return x.withShutdown(m, st)
}

func (x *Run) writerOpened(m host.Machine, w oracle.Writer, eng *compute.Engine, st engine.Storage) {
	x.NoteWriter(m.Name())
	x.Observer.EngineOpened(w, eng)
	x.watchLeaks(m.Name(), eng.InUse)
	if s, ok := st.(*drainingStorage); ok {
		m.Go("shutdown", func() { s.shutDown(eng) })
	}

	// An old snapshot on the writer holds back cleanup, which a replica's old snapshots then never meet.
	if r := m.Rand("rereader.writer", 0); x.Topology.Endpoints.Replica == "" || r.Chance(1, 3) {
		x.startRereader(m, eng)
	}
	x.Mode.WriterOpened(m, OpenedWriter{Engine: eng, Storage: st})
}

// hook makes an engine report to the watcher that w points to when it opens.
func (x *Run) hook(server string, cfg *compute.Config, w *oracle.Writer) {
	cfg.Troubled = x.RecordBackgroundError
	cfg.Published = func(xid uint32, lsn db.Token) {
		// An early commit was counted then. Its flush may be reported while a killed process unwinds, where no mark can be reached.
		if early := x.Observer.Published(*w, xid, lsn); !early {
			x.countCommit(server)
		}
	}
	cfg.PublishedEarly = func(xid uint32, lsn db.Token) {
		if !x.Settings.AsyncCommit && !x.Env.SetsAsyncCommit { // nobody asked for it, so the rules of synchronous commits apply
			cfg.Published(xid, lsn)
			return
		}
		if x.Env.Mode == scenario.Measured {
			(*w).Published(xid, lsn) // the client's wait ends here
		}
		x.Observer.PublishedEarly(*w, xid, lsn)
		x.countCommit(server)
	}
	cfg.Warm = func(pool *buffer.Pool) {
		x.Observer.Opened(*w)
		x.Observer.CheckPool(*w, pool)
	}
}

func (x *Run) countCommit(server string) {
	if x.World != nil {
		x.World.CountCommit(server)
	}
}

// RecordBackgroundError records an error of the writer's background work, unless a disk fault caused it
// or the writer was deposed. The exits check judges why a writer is deposed.
func (x *Run) RecordBackgroundError(err error) {
	if errors.Is(err, cluster.ErrAnotherRole) || errors.Is(err, engine.ErrFenced) {
		return
	}
	if !scenario.ErrorIs(err, host.ErrIO) {
		x.Recorder.BackgroundError(err)
	}
}

// Replica implements scenario.Runner. Each boot draws how long WAL replay waits
// for conflicting reads.
func (x *Run) Replica(m host.Machine, f engine.Follower) error {
	boot := checkers.Boot{Host: m.Name(), Boot: m.Boot(), Follower: true}
	if x.Env.LikePostgres && x.Env.RemoteApply { // only then may a restart hide a commit from its own client
		boot.Applied = x.mostApplied
	}
	x.Recorder.Boot(boot)

	r := m.Rand("replica.patience", 0)
	patience := x.Env.ReplicaPatience([...]time.Duration{-1, 20 * time.Millisecond, 200 * time.Millisecond}[r.N(3)])
	c := replica.Config{Compute: x.Settings.Compute, Port: scenario.Port, Patience: patience, Reach: x.Settings.Timeout / 4}
	c.Opened = x.Env.ReplicaOpened(m)
	c.Waited = func(rec, oldest wal.LSN) {
		// The feedback of an earlier boot has released the row versions of older snapshots.
		if isRewound := oldest < x.Replicas[m.Name()].receivedEarlier; !isRewound {
			x.Observer.ReplicaWaited(m.Name(), rec, oldest)
		}
	}
	return x.runReplica(m, c, x.Follow(m, f))
}

// CheckPage implements scenario.Runner.
func (x *Run) CheckPage(id page.ID, at wal.LSN, p *page.Page) {
	if x.Env.Mode == scenario.Checked {
		x.Observer.CheckReplicaPage(id, at, p)
	}
}

// toggleImages switches full-page writes off and on again, for ever.
func (x *Run) toggleImages(m host.Machine, st imageSwitch) {
	for on := x.Settings.Local.FullPageWrites; ; {
		m.Sleep(x.Settings.Toggle)
		on = !on
		st.SetFullPageWrites(on)
	}
}

// heed returns the machine for a writer's engine. Replica feedback is checked only
// with tables: a writer to the key-value table does not wait for replicas.
func (x *Run) heed(m host.Machine) host.Machine {
	if len(x.Settings.Compute.Feedback.Writers) == 0 || !x.Spec.Relational || x.Env.Mode != scenario.Checked {
		return m
	}
	return x.Observer.CheckFeedback(m, x.Settings.Compute.Feedback.Expiry)
}

// ownWriterOpened implements scenario.Env.Opened. Measurements follow the first writer.
func (x *Run) ownWriterOpened(m host.Machine, sessions db.Backend) {
	x.Recorder.Boot(checkers.Boot{Host: m.Name(), Boot: m.Boot()})
	m.Mark(scenario.OpenedMark)
	if m.Name() == scenario.WriterName {
		x.Mode.WriterOpened(m, OpenedWriter{Sessions: sessions})
	}
}
