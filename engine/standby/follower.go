package standby

import (
	"errors"
	"fmt"
	"time"

	"tornpage/engine"
	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/wal"
)

// OtherAdvice ends the text of ErrOther. It is for an operator who knows that the writer's disk is sound.
const OtherAdvice = ": promote it, or clear its disks to follow this writer"

// Errors that end a standby's boot.
var (
	// ErrAnew says that the copy could not be continued, and was given up: the next
	// boot fetches another one.
	ErrAnew = errkind.New("standby: the writer's log does not lead on from this copy, which is given up; boot again")
	// ErrOther says that the writer lacks log that this copy has, or is another system:
	// the copy is kept, and may be the best there is.
	ErrOther = errors.New("standby: the writer does not have the log of this copy, which is kept" + OtherAdvice)
	// ErrPromoted says that the copy is a writer's now.
	ErrPromoted = errkind.New("standby: promoted")
)

// Follower is a standby: a copy on disks of its own, and a replica's side of it.
type Follower struct {
	m         host.Machine
	cfg       Config
	copy      *local.Copy // nil: not open yet
	line      *line       // nil: none
	busy      int         // tasks and calls that use the disks
	receiving bool        // the receiver's task runs
	replaying bool        // replay has begun
	fine      bool        // the writer has agreed to go on from this copy, in this boot

	restarting bool          // the task that makes restartpoints runs
	nextRetry  time.Duration // when the receiver may dial again

	changed *host.Cond // anything that somebody may wait for
	failed  error

	reader   *wal.Reader // of the own log: what is given out next
	batch    engine.Batch
	ahead    []step  // records that were given out and are not in the pages yet
	bytes    int     // of these
	looked   int     // how many of them the prefetcher has seen
	hold     wal.LSN // nobody reads anything older
	replayed wal.LSN
	visible  wal.LSN // new reads see the log up to here
	redo     wal.Redo
}

var _ engine.Follower = (*Follower)(nil)

// NewFollower makes the standby of one boot, or of a part of one.
func NewFollower(m host.Machine, cfg Config) *Follower {
	cfg = cfg.withDefaults()
	cfg.Local.Synced = nil
	if cfg.Synchronous > 0 {
		cfg.Local.Synced = cfg.Synced
	}
	return &Follower{m: m, cfg: cfg, changed: m.NewCond(host.WaitLogServer), redo: wal.StandardRedo()}
}

// Start opens the copy, and fetches one first if there is none. A copy is read from at
// once, whether the writer can be reached or not. What a writer has left on these
// disks is no copy before the present one has agreed to it (rule Y5).
func (f *Follower) Start() (wal.LSN, engine.Running, error) {
	f.busy++
	defer f.idle()

	open := local.OpenCopy
	if f.cfg.LikePostgres {
		open = local.OpenConsistentCopy
	}
	for f.failed == nil {
		c, err := open(f.m, f.cfg.Local)
		if errors.Is(err, local.ErrNoCopy) {
			if err = f.fetch(); err == nil {
				continue
			}
		}
		if err != nil {
			return 0, engine.Running{}, fmt.Errorf("standby: %w", err)
		}
		f.copy = c
		at, running := c.Opened().End, c.Running()
		f.replayed, f.hold, f.visible = at, at, at
		st := f.cfg.Stats
		st.Written, st.Flushed, st.Replayed = c.End().End, c.End().End, at
		f.reader = wal.NewReader(c.Layout(), c.Log().Read, c.Opened())
		f.receiving = true
		f.m.Go("receiver", f.run)
		for c.Control().State != wal.Following && f.failed == nil {
			f.changed.Wait()
		}
		if errors.Is(f.failed, ErrAnew) {
			for f.receiving {
				f.changed.Wait()
			}
			f.failed, f.copy = nil, nil
			continue
		}
		f.busy++
		f.m.Go("replay", func() { f.replay(); f.idle() })
		return at, engine.Running{XIDs: running.XIDs, Next: running.Next}, f.failed
	}
	return 0, engine.Running{}, f.failed
}

// idle is the end of what Wait waits for.
func (f *Follower) idle() {
	f.busy--
	if f.failed != nil {
		f.changed.Broadcast()
	}
}

// Stop ends following: Start and Next give why, which is ErrPromoted before a
// promotion; the first reason counts. It does not block.
func (f *Follower) Stop(why error) {
	if f.failed == nil {
		f.failed = why
	}
	if f.line != nil {
		f.line.End()
	}
	if f.copy != nil {
		f.copy.Hurry()
	}
	f.changed.Broadcast()
}

// Wait blocks until a follower that has ended uses the disks no more: then the copy can
// be promoted (local.Promote), or another follower be started in the same boot.
func (f *Follower) Wait() {
	for f.busy > 0 {
		f.changed.Wait()
	}
}

// Next blocks for log that is durable here and was not given out before. Reads may be
// ahead of the pages on disk, by Config.Ahead.
func (f *Follower) Next() (engine.Batch, error) {
	f.busy++
	defer f.idle()
	b := &f.batch
	if len(b.Records) > 0 { // the replica asks for a batch once it has applied the one before
		f.noteApplied(b.Durable)
	}

	b.Records, b.Commits = b.Records[:0], b.Commits[:0]
	for f.failed == nil {
		if f.bytes < f.cfg.Ahead {
			if err := f.read(b); err != nil {
				return engine.Batch{}, fmt.Errorf("standby: %w", err)
			}
		}
		if n := len(b.Records); n > 0 {
			b.Durable = b.Records[n-1].End
			return *b, nil
		}
		if f.bytes < f.cfg.Ahead && f.reader.Position().End < f.copy.End().End {
			continue // it has grown while it was read
		}
		if f.failed == nil { // Stop may have come during the read
			f.changed.Wait()
		}
	}
	return engine.Batch{}, f.failed
}

// noteApplied records how far readers see the log, and reports that to a writer that waits for it.
func (f *Follower) noteApplied(lsn wal.LSN) {
	f.visible = lsn
	if f.cfg.Apply && f.fine && f.line != nil && !f.line.Over {
		f.report(f.line)
	}
}

// Joined reports whether the writer has accepted this copy's log as a prefix of its own, on the latest connection.
func (f *Follower) Joined() bool { return f.fine && f.failed == nil }

// read adds what there is of the own log.
func (f *Follower) read(b *engine.Batch) error {
	again := false // the reader has just begun to look at the files anew
	for f.bytes < f.cfg.Ahead {
		synced := f.copy.End().End
		rec, err := f.reader.Next()
		var end *wal.EndOfLog
		switch {
		case errors.As(err, &end) && end.LSN >= synced:
			return nil
		case end != nil && again:
			return errkind.Damagedf("the log here was synced to %v, but: %w", synced, end)
		case end != nil:
			again = true
			continue
		case err != nil:
			return err
		}
		again = false
		f.m.Charge(host.WorkRecordBytes, int(rec.Len+63)/64)
		b.Records = append(b.Records, *f.push(rec))
		if err := b.Ended(rec); err != nil {
			return err
		}
	}
	return nil
}

// Replaying reports whether the standby has opened its copy, and has finished Config.Prewarm.
func (f *Follower) Replaying() bool { return f.replaying }

// Replayed returns the LSN up to which the standby's own pages have the WAL.
func (f *Follower) Replayed() wal.LSN { return f.replayed }

// Received returns the end of the WAL that has arrived, which a promotion keeps. It is 0 while the standby starts.
func (f *Follower) Received() wal.LSN {
	if !f.replaying {
		return 0
	}
	return max(f.cfg.Stats.Written, f.copy.End().End)
}

// Hold lets the pages move on to at. The writer is not told of row versions.
func (f *Follower) Hold(at wal.LSN, _ uint32) {
	if at > f.hold {
		f.hold = at
		f.changed.Broadcast()
	}
}
