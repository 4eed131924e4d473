package standby

import (
	"errors"
	"fmt"
	"time"

	"tornpage/engine/local"
	"tornpage/engine/wal"
)

// run is the receiver's task: it keeps the standby connected.
func (f *Follower) run() {
	defer func() { f.receiving = false; f.changed.Broadcast() }()

	for f.failed == nil {
		// PostgreSQL starts a WAL receiver only when replay has used up the WAL on its own disk,
		// after a restart and after a lost connection. Synchronous commits wait that long.
		if f.cfg.LikePostgres && f.replayed < f.copy.End().End {
			f.changed.Wait()
			continue
		}

		l, err := f.dial()
		if err != nil {
			f.awaitRetry()
			continue
		}
		f.line = l
		if f.failed == nil {
			f.busy++
			err = f.follow(l)
			f.idle()
		}
		f.line = nil
		l.Close()
		if err != nil && f.failed == nil {
			f.m.Mark("standby.broken-off")
			f.m.Logf("standby: from %s: %v; connection closed", f.cfg.Writer, err)
		}
		if f.failed == nil {
			f.awaitRetry()
		}
	}
}

// redialTime stands for starting a new process, a WAL receiver or pg_basebackup.
const redialTime = 2 * time.Millisecond

// awaitRetry blocks until the standby may try to stream again. As in PostgreSQL, Config.Retry counts
// from the previous retry, so a connection that had lasted for long is replaced at once.
func (f *Follower) awaitRetry() {
	f.m.Sleep(redialTime)
	for f.fine && f.failed == nil && f.m.Now() < f.nextRetry {
		f.changed.WaitFor(int64(f.nextRetry - f.m.Now()))
	}
	f.nextRetry = f.m.Now() + f.cfg.Retry
}

// follow goes on from where the log here ends, until the line does.
func (f *Follower) follow(l *line) error {
	// PostgreSQL's WAL receiver is one process, so it sends nothing while it waits for its disk.
	l.Busy = func() bool { return !l.waiting }

	end := f.copy.End()
	head := make([]byte, end.End-wal.PageStart(end.End))
	log := f.copy.Log()
	defer log.Close()
	if n, err := log.Read(head, wal.PageStart(end.End)); n < len(head) {
		return fmt.Errorf("read the last page of the log here: %d bytes of %d: %w", n, len(head), err)
	}
	in := newInlet(f.copy.Layout(), end, head)
	l.send(&message{kind: msgFollow, at: end.End, prev: end.Prev, crc: end.CRC})
	l.Ping = func() {
		if f.fine {
			f.report(l)
		}
		l.send(&message{kind: msgPing})
	}
	f.fine = false
	for {
		m, ok := l.next()
		if !ok {
			return nil
		}
		var err error
		switch m.kind {
		case msgStarted:
			err = f.started(&m)
			if f.fine { // commits may wait for WAL whose report was lost
				f.report(l)
			}
		case msgRefused:
			return f.refused(&m)
		case msgLog:
			err = f.log(l, in, &m)
		default:
			err = fmt.Errorf("message of kind %d makes no sense here", m.kind)
		}
		if err != nil {
			return err
		}
	}
}

// started takes in that the writer's log has all that is here. From now on this is its
// copy, which no writer opens by mistake.
func (f *Follower) started(m *message) error {
	w, err := wal.DecodeControl(m.body)
	if err != nil {
		return err
	}
	own := f.copy.Control()
	if w.SystemID != own.SystemID {
		f.Stop(fmt.Errorf("%w: system %d, this is a copy of %d", ErrOther, w.SystemID, own.SystemID))
		return nil
	}
	if own.State != wal.Following || local.Timeline(own.Epoch) != local.Timeline(w.Epoch) {
		f.m.Mark("standby.joined")
		f.copy.Follow(w.Epoch)
	}
	f.fine = true
	f.changed.Broadcast()
	return nil
}

// refused decides what becomes of a copy that cannot go on. It is given up only where
// the writer is known to have more: on a newer timeline, or on the same one with log
// that begins behind what is here.
func (f *Follower) refused(m *message) error {
	w, err := wal.DecodeControl(m.body)
	if err != nil {
		return err
	}
	own := f.copy.Control()
	theirs, mine := local.Timeline(w.Epoch), local.Timeline(own.Epoch)
	if w.SystemID != own.SystemID || theirs < mine || theirs == mine && m.why != gone {
		f.Stop(fmt.Errorf("%w: system %d, timeline %d; this is a copy of system %d, timeline %d, to %v",
			ErrOther, w.SystemID, theirs, own.SystemID, mine, f.copy.End().End))
		return nil
	}

	if f.cfg.LikePostgres && theirs == mine && (f.cfg.Rebuild == nil || !f.cfg.Rebuild()) {
		f.fine = false
		f.m.Mark("standby.stranded")
		f.m.Sleep(f.cfg.Heartbeat)
		return nil
	}

	f.m.Mark("standby.anew")
	if err := f.copy.GiveUp(); err != nil {
		return err
	}
	f.Stop(ErrAnew)
	return nil
}

// log takes in log that has arrived: what waits is written with it, and synced once.
func (f *Follower) log(l *line, in *inlet, m *message) error {
	if !f.fine {
		return errors.New("log before the writer has agreed to go on")
	}
	for {
		if err := in.add(m); err != nil {
			return err
		}
		f.copy.Write(m.at, m.body)
		f.cfg.Stats.Written, f.cfg.Stats.Messages = in.end(), f.cfg.Stats.Messages+1
		if !l.more() {
			break
		}
		*m, _ = l.next()
	}
	if f.cfg.Write {
		f.report(l)
	}

	f.copy.Sync(in.reader.Position())
	f.cfg.Stats.Flushed, f.cfg.Stats.Local = f.copy.End().End, f.copy.Stats()
	f.report(l)
	f.changed.Broadcast()
	return nil
}

// report tells the writer how far this standby is.
func (f *Follower) report(l *line) {
	end, applied := f.copy.End(), f.replayed
	if f.cfg.Apply {
		applied = f.visible
	}
	l.send(&message{kind: msgReport, at: max(f.cfg.Stats.Written, end.End), end: end.End, prev: end.Prev, applied: applied, taken: l.taken})
}

// fetch blocks until the disks have a complete copy, from as many attempts as it takes.
func (f *Follower) fetch() error {
	for f.failed == nil {
		l, err := f.dial()
		if err != nil {
			f.m.Sleep(redialTime)
			continue
		}
		f.line = l
		done, err := false, error(nil)
		if f.failed == nil {
			done, err = f.receiveCopy(l)
		}
		f.line = nil
		l.Close()
		if done || err != nil {
			return err
		}
		f.m.Mark("standby.copy-interrupted")
		f.m.Sleep(redialTime)
	}
	return f.failed
}

// receiveCopy writes what the writer sends to the disks. The copy counts once the log
// there goes as far as its pages may. done false: it has to begin again.
func (f *Follower) receiveCopy(l *line) (done bool, err error) {
	var c *local.Copy
	var in *inlet
	end := ^wal.LSN(0)
	l.send(&message{kind: msgCopy})
	for {
		m, ok := l.next()
		if !ok {
			return false, nil
		}
		switch {
		case m.kind == msgBase && c == nil:
			base, err := wal.DecodeControl(m.body)
			if err != nil {
				return false, err
			}
			if c, err = local.BeginCopy(f.m, f.cfg.Local, base); err != nil {
				return false, err
			}
			in = newInlet(c.Layout(), base.RedoPosition(), nil)
		case m.kind == msgBlocks && c != nil:
			err = c.Blocks(m.id.Rel, m.id.Block, m.body)
		case m.kind == msgCopied && c != nil:
			end = m.end
		case m.kind == msgLog && c != nil:
			if err = in.add(&m); err == nil {
				c.Write(m.at, m.body)
			}
		default:
			return false, nil
		}
		if err != nil {
			return false, err
		}
		if pos := in.reader.Position(); pos.End >= end {
			c.Sync(pos)
			return true, c.Finish()
		}
		l.send(&message{kind: msgReport, taken: l.taken})
	}
}
