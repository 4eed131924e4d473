package standby

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// errLost says that the standby's connection has ended.
var errLost = errors.New("the connection has ended")

// accept is a handler.
func (w *Writer) accept(c host.Conn) {
	name := w.m.NameOf(c.Peer())
	i := slices.IndexFunc(w.slots, func(s *slot) bool { return s.name == name })
	if i < 0 {
		w.m.Logf("standby: %s is none of Config.Standbys; connection closed", name)
		c.Close()
		return
	}
	s := w.slots[i]
	if s.link != nil {
		s.link.Close() // it has a newer one
	}
	l := &link{Watch: host.Watch{M: w.m, Conn: c}}
	l.take = func(m *message) error { return w.receive(s, l, m) }
	l.Lost = func() {
		if s.link == l {
			s.link, s.follows = nil, false
			s.wake.Broadcast()
		}
	}
	s.link, s.follows, s.sent, s.taken = l, false, 0, 0
	s.wake.Broadcast() // who served the older one looks again
	l.begin(&w.cfg, false)
}

// receive is a handler.
func (w *Writer) receive(s *slot, l *link, m *message) error {
	if s.link != l {
		return nil
	}
	switch m.kind {
	case msgFollow:
		from := wal.Position{End: m.at, Prev: m.prev, CRC: m.crc}
		w.m.Go("sender", func() { w.follow(s, l, from) })
	case msgCopy:
		w.m.Go("copier", func() { w.copy(s, l) })
	case msgReport:
		if max(m.at, m.end) > w.Storage.Durable() || m.taken > s.sent || m.taken < s.taken {
			return fmt.Errorf("a standby with log to %v, %d bytes taken; there is log to %v, and %d bytes were sent",
				max(m.at, m.end), m.taken, w.Storage.Durable(), s.sent)
		}
		s.taken = m.taken
		if s.follows {
			s.flushed, s.need = max(s.flushed, m.end), m.prev
			s.written, s.applied = m.at, m.applied
			w.hold()
			w.agree()
		}
		s.wake.Broadcast()
	default:
		return fmt.Errorf("message of kind %d makes no sense here", m.kind)
	}
	return nil
}

// follow goes on with the log from where a standby is, if this log leads there.
func (w *Writer) follow(s *slot, l *link, from wal.Position) {
	log := w.Log()
	defer log.Close()
	has, err := log.Has(from)
	if s.link != l {
		return
	}
	if err != nil {
		w.unread(s, l, err)
		return
	}
	if !has {
		w.m.Mark("standby.refused")
		w.m.Logf("standby: %s is at %v, from where this log does not lead on", s.name, from.End)
		s.send(l, &message{kind: msgRefused, why: notMine, body: encoded(w.Control())})
		return
	}
	s.follows, s.need = true, from.Prev
	w.hold()
	w.m.Mark("standby.followed")
	s.send(l, &message{kind: msgStarted, body: encoded(w.Control())})
	w.stream(s, l, log, from.End)
}

// copy gives a standby all files as they are, and then the log from the redo point on
// that they had: repeated, it makes them one state. Nothing is stopped for it.
func (w *Writer) copy(s *slot, l *link) {
	base, files, end := w.beginBackup()
	if s.link != l {
		end()
		return
	}

	from := wal.PageStart(base.Redo)
	s.written, s.flushed, s.need = 0, 0, from
	w.hold()
	w.m.Mark("standby.copy-sent")
	s.send(l, &message{kind: msgBase, body: encoded(base)})
	err := files(func(rel page.Rel, block uint32, b []byte) error {
		for s.link == l && s.full(&w.cfg) {
			s.wake.Wait()
		}
		if s.link != l {
			return errLost
		}
		s.send(l, &message{kind: msgBlocks, id: page.ID{Rel: rel, Block: block}, body: b})
		w.m.Pay()
		return nil
	})
	end()
	if err != nil {
		w.m.Logf("standby: the copy for %s: %v", s.name, err)
		l.End()
		return
	}
	l.send(&message{kind: msgCopied, end: w.Storage.Durable()})
	log := w.Log()
	defer log.Close()
	w.stream(s, l, log, from)
}

// fileReader passes the data files to a function, as local.Backup.Files does.
type fileReader func(func(rel page.Rel, block uint32, b []byte) error) error

// beginBackup starts the base backup for a standby. The caller reads the files, and then calls end.
func (w *Writer) beginBackup() (base wal.Control, files fileReader, end func()) {
	// A synchronous writer writes no page whose WAL its standby lacks, so the checkpoint
	// of a backup could wait for the very standby that waits for the backup.
	if w.waitsInStorage() {
		return w.Control(), w.Files, func() {}
	}

	backup := w.BeginBackup()
	return backup.Start, backup.Files, backup.End
}

// full tells that enough is on its way.
func (s *slot) full(cfg *Config) bool { return s.sent-s.taken >= uint64(cfg.Window) }

func (s *slot) send(l *link, m *message) {
	s.sent += uint64(len(m.body))
	l.send(m)
}

// stream sends the durable log from from on, for as long as the connection lasts: a
// standby must never have what a crash of this machine could still lose.
func (w *Writer) stream(s *slot, l *link, log *local.Log, from wal.LSN) {
	b := make([]byte, min(maxBody, w.cfg.Window))
	for s.link == l {
		end := w.Storage.Durable()
		if from == end || s.full(&w.cfg) {
			s.wake.Wait()
			continue
		}
		n, err := log.Read(b[:min(len(b), int(end-from))], from)
		if s.link != l { // the slot now counts bytes and holds WAL for a newer connection
			return
		}
		if err != nil {
			w.unread(s, l, err)
			return
		}

		s.send(l, &message{kind: msgLog, at: from, end: end, body: b[:n]})
		from += wal.LSN(n)
	}
}

// unread ends a stream whose log cannot be read. Only if it was given up is there no
// use in asking again.
func (w *Writer) unread(s *slot, l *link, err error) {
	w.m.Logf("standby: log for %s: %v", s.name, err)
	if !errors.Is(err, local.ErrLogGone) {
		l.End()
		return
	}
	w.m.Mark("standby.log-gone")
	s.send(l, &message{kind: msgRefused, why: gone, body: encoded(w.Control())})
}

func encoded(c wal.Control) []byte { return c.Encode(nil) }
