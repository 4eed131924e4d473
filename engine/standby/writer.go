package standby

import (
	"fmt"
	"slices"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/local/lsnwait"
	"tornpage/engine/wal"
)

// Writer is storage local with standbys. It lives for one boot.
type Writer struct {
	*local.Storage
	m      host.Machine
	cfg    Config
	slots  []*slot
	agreed *lsnwait.Point // commits up to here need not wait for the standbys any more
	gated  bool           // Durable and WaitDurable include the standbys

	confirmedLSN wal.LSN // what enough standbys have reported; below agreed after CancelWaits

	alone    bool    // see Config.Alone
	aloneLSN wal.LSN // the last commit that did not wait; 0 once the standbys have it
}

var _ engine.Storage = (*Writer)(nil)

// slot is what the writer knows of a standby, connected or not.
type slot struct {
	name    string
	link    *link      // the present connection; nil: none
	follows bool       // on it, and so has a copy
	written wal.LSN    // it has the log up to here at least in its page cache
	flushed wal.LSN    // it has the log up to here on its disk
	applied wal.LSN    // with Config.Apply: its new reads see the log up to here
	need    wal.LSN    // it may ask for the log from here on; 0: not known
	sent    uint64     // bytes of bodies, on this connection
	taken   uint64     // of these, what it has dealt with
	wake    *host.Cond // there may be something to send
}

// NewWriter makes the storage of one boot of a writer, see local.New.
func NewWriter(m host.Machine, cfg Config, pages local.Pages) *Writer {
	cfg = cfg.withDefaults()
	w := &Writer{m: m, cfg: cfg, agreed: lsnwait.New(m), alone: cfg.Alone && cfg.Synchronous > 0}
	for _, name := range cfg.Standbys {
		w.slots = append(w.slots, &slot{name: name, wake: m.NewCond(host.WaitWALWriter)})
	}
	own := cfg.Local
	own.Synced = w.synced
	w.Storage = local.New(m, own, pages)
	return w
}

// Open recovers as storage local does. With Synchronous it then waits until the
// standbys have all that was found, because readers will see it (rule Y6). With
// LikePostgres it does not wait: the sessions that were waiting died with the old process.
func (w *Writer) Open() (engine.State, error) {
	if n := len(w.slots); w.cfg.Synchronous > n {
		return engine.State{}, fmt.Errorf("standby: Synchronous is %d, and there are %d Standbys: no commit would ever end", w.cfg.Synchronous, n)
	}
	st, err := w.Storage.Open()
	if err != nil {
		return st, err
	}
	w.m.Listen(w.cfg.Port, w.accept)
	switch {
	case w.alone:
		w.releaseAlone(st.End)
	case w.waitsInStorage():
		err = w.agreed.Wait(st.End)
	default:
		w.agreed.Advance(st.End)
	}
	w.gated = w.waitsInStorage()
	return st, err
}

// waitsInStorage reports whether everything that needs durable WAL waits for the standbys, such as
// a page write. With LikePostgres only commits do.
func (w *Writer) waitsInStorage() bool { return w.cfg.Synchronous > 0 && !w.cfg.LikePostgres }

// Durable is the end of the log that survives: on this disk, and with Synchronous on
// those of so many standbys. With LikePostgres it is about this disk only.
func (w *Writer) Durable() wal.LSN {
	if w.gated {
		return w.agreed.LSN()
	}
	return w.Storage.Durable()
}

// WaitDurable blocks until Durable has reached lsn.
func (w *Writer) WaitDurable(lsn wal.LSN) error {
	err := w.Storage.WaitDurable(lsn)
	if err == nil && w.gated {
		err = w.WaitReleased(lsn)
	}
	return err
}

// Released returns the LSN up to which commits need not wait for the synchronous standbys any more.
func (w *Writer) Released() wal.LSN { return w.agreed.LSN() }

// WaitReleased blocks until Released has reached lsn. It requires Config.Synchronous.
func (w *Writer) WaitReleased(lsn wal.LSN) error {
	return w.agreed.Wait(lsn)
}

// Confirmed returns the LSN up to which enough standbys have reported the log.
func (w *Writer) Confirmed() wal.LSN { return w.confirmedLSN }

// CancelWaits releases the commits that wait for the standbys. They are durable here and cannot be
// undone, so they succeed. It requires Config.LikePostgres and an open writer. It does not block.
func (w *Writer) CancelWaits() {
	if flushed := w.Storage.Durable(); flushed > w.agreed.LSN() {
		w.agreed.Advance(flushed)
	}
}

// CancelWait is CancelWaits for the one commit at lsn. It reports whether that was waiting.
func (w *Writer) CancelWait(lsn wal.LSN) bool { return w.agreed.Release(lsn) }

// Close is storage local's.
func (w *Writer) Close() {
	w.Storage.Close()
	w.agreed.Stop(engine.ErrStopped)
}

// synced is told of each new end of the log on this disk.
func (w *Writer) synced(lsn wal.LSN) {
	if w.cfg.Synced != nil && w.cfg.Synchronous == 0 {
		w.cfg.Synced(lsn)
	}
	if w.alone {
		w.releaseAlone(lsn)
	}
	for _, s := range w.slots {
		s.wake.Broadcast()
	}
}

// releaseAlone lets the commits up to lsn end without a standby.
func (w *Writer) releaseAlone(lsn wal.LSN) {
	if lsn <= w.aloneLSN {
		return
	}
	if w.cfg.Synced != nil {
		w.cfg.Synced(lsn)
	}
	w.aloneLSN, w.confirmedLSN = lsn, lsn
	w.agreed.Advance(lsn)
}

// agree moves the point up to which enough standbys have the log.
func (w *Writer) agree() {
	if w.cfg.Synchronous == 0 {
		return
	}
	var all []wal.LSN
	for _, s := range w.slots {
		switch {
		case w.cfg.Apply:
			all = append(all, min(s.flushed, s.applied))
		case w.cfg.Write:
			all = append(all, s.written)
		default:
			all = append(all, s.flushed)
		}
	}
	slices.Sort(all)
	reported := all[len(all)-w.cfg.Synchronous]

	// A standby follows, so later commits wait for it.
	w.alone = false
	if w.aloneLSN != 0 && reported >= w.aloneLSN {
		w.aloneLSN = 0
		w.m.Mark("standby.protected")
		if w.cfg.Protected != nil {
			w.cfg.Protected()
		}
	}

	w.confirmedLSN = max(w.confirmedLSN, reported)
	if w.confirmedLSN > w.agreed.LSN() {
		w.agreed.Advance(w.confirmedLSN)
	}
}

// hold keeps the log that any standby may ask for.
func (w *Writer) hold() {
	from := ^wal.LSN(0)
	for _, s := range w.slots {
		from = min(from, s.need)
	}
	w.HoldLog(from)
}
