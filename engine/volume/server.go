package volume

import (
	"fmt"
	"math"
	"slices"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
)

// server is one copy of a volume.
type server struct {
	m       host.Machine
	cfg     Config
	disk    host.Disk
	log     tail
	journal journal
	files   *files
	mirror  *feeder // nil: none

	stateFile host.File // kept open to notice a replaced disk; nil on an empty disk

	durable uint64 // the journal has all up to there
	applied uint64 // and the files have
	told    uint64 // and the writer knows so, with the mirror's word
	writer  *link  // the last caller that said hello; nil: gone
	ready   bool   // it is known who has more, this server or its mirror
	copying bool   // another server's log is taken in
	pulling *line  // over this connection, once there is one

	arrived  *host.Cond  // for the journal: the log has grown
	synced   *host.Cond  // for the files: the journal has
	settled  *host.Cond  // any of the points above has moved
	full     *host.Cond  // the journal is long enough
	writing  *host.Latch // the journal's files stay as they are
	applying *host.Latch // the volume's files stay as they are
	out      []byte
	gathered []byte
}

// Run is the boot function of a volume's server. It does not return.
func Run(m host.Machine, cfg Config) {
	cfg = cfg.withDefaults()
	disk := m.Disk(cfg.Disk)
	s := &server{
		m: m, cfg: cfg, disk: disk, journal: journal{disk: disk},
		arrived: m.NewCond(host.WaitWALWriter), synced: m.NewCond(host.WaitWork), settled: m.NewCond(host.WaitDurable), full: m.NewCond(host.WaitCheckpoint),
		writing: host.NewLatch(m, host.WaitWALWrite), applying: host.NewLatch(m, host.WaitDataWrite),
	}
	if err := s.recover(); err != nil {
		s.fail(fmt.Errorf("recovery: %w", err))
	}
	m.Logf("volume: the log ends at %v, %d entries are to be applied", s.log.end(), s.durable-s.applied)
	m.Mark("volume.recovered")
	if cfg.Mirror != "" {
		s.mirror = &feeder{m: m, cfg: &s.cfg, to: cfg.Mirror, log: &s.log, limit: func() uint64 { return s.log.end().seq },
			mend: s.mendMirror, moved: s.progress, other: s.strange, began: func() {}}
	}
	m.Listen(cfg.Port, s.accept)
	m.Go("files", s.runFiles)
	m.Go("checkpoints", s.runCheckpoints)
	m.Go("mirror", s.runMirror)
	s.runJournal()
}

// fail ends the process: what the disk holds must be read again. Nothing that
// was acknowledged is lost by that.
func (s *server) fail(err error) { s.m.Exit(fmt.Errorf("volume: %w", err)) }

// acked is the end of what every copy behind this server has, itself included.
func (s *server) acked() uint64 {
	if s.mirror == nil {
		return s.durable
	}
	return min(s.durable, s.mirror.acked)
}

// progress tells the writer how far it is safe (rule V1). It may be a handler.
func (s *server) progress() {
	s.settled.Broadcast()
	if n := s.acked(); s.writer != nil && n > s.told && n >= s.log.base.seq {
		s.told = n
		s.writer.send(&message{kind: msgAck, at: s.log.at(n)})
	}
}

// accept is a handler.
func (s *server) accept(c host.Conn) {
	l := &link{Watch: host.Watch{M: s.m, Conn: c}, cfg: &s.cfg}
	l.take = func(m *message) error { return s.receive(l, m) }
	l.Lost = func() {
		if s.writer == l {
			s.writer = nil
		}
	}
	l.begin()
}

// receive is a handler.
func (s *server) receive(l *link, m *message) error {
	switch m.kind {
	case msgHello:
		if old := s.writer; old != nil && old != l {
			s.writer = nil
			old.Close()
		}
		s.writer = l
		s.told = math.MaxUint64 // nothing before msgState
		s.m.Go("hello", func() { s.hello(l) })
	case msgAppend:
		if l != s.writer || s.copying {
			return fmt.Errorf("volume: entries from who is not the writer any more")
		}
		return s.take(m.body)
	case msgFollow:
		if l != s.writer || s.copying {
			return fmt.Errorf("volume: orders from who is not the writer any more")
		}
		source := string(m.body)
		s.copying = true
		s.m.Go("follow", func() { s.obey(l, source) })
	case msgPull:
		at := m.at
		s.m.Go("pull", func() { s.give(l, at) })
	case msgList:
		s.m.Go("list", func() { s.tellFiles(l) })
	case msgRead:
		q := *m
		s.m.Go("read", func() { s.read(l, &q) })
	default:
		return s.strange(m)
	}
	return nil
}

func (s *server) strange(m *message) error {
	return fmt.Errorf("volume: a message of kind %d makes no sense here", m.kind)
}

// hello answers a caller once all that this server has is on its mirror too:
// then a writer that died left nothing that is here and not there (rule V5).
func (s *server) hello(l *link) {
	for !s.ready || s.copying || s.acked() < s.log.end().seq {
		if l.Over {
			return
		}
		if s.ready && s.pulling != nil {
			s.pulling.End() // an earlier caller has ordered that copy, and its source may hang for good
		}
		s.settled.Wait()
	}
	if s.writer == l && !l.Over {
		s.told = s.log.end().seq
		l.send(&message{kind: msgState, at: s.log.end(), body: []byte(s.m.Name())})
	}
}

// take appends entries, checked, to the log. It never blocks.
func (s *server) take(body []byte) error {
	s.m.Charge(host.WorkRecordBytes, (len(body)+63)/64)
	if err := s.log.add(slices.Clone(body)); err != nil {
		return err
	}
	s.arrived.Signal()
	if s.mirror != nil {
		s.mirror.feed()
	}
	return nil
}

// runJournal makes durable what has arrived, as one write: while it lasts, the
// next one gathers.
func (s *server) runJournal() {
	const most = 4 * maxBatch
	for {
		for s.durable == s.log.end().seq {
			s.arrived.Wait()
		}
		s.writing.Lock()
		if end := s.log.end().seq; s.durable < end {
			var to uint64
			s.out, to = s.log.after(s.out[:0], s.durable, end, most)
			if err := s.journal.write(s.out); err != nil {
				s.fail(fmt.Errorf("%w; nothing above %v was acknowledged", err, s.log.at(s.durable)))
			}
			s.durable = to
		}
		if s.journal.size >= int64(s.cfg.Journal) {
			s.full.Signal()
		}
		s.writing.Unlock()
		s.m.Mark("volume.synced")
		s.synced.Signal()
		s.progress()
	}
}

// runFiles carries out what the journal has.
func (s *server) runFiles() {
	for {
		for s.applied == s.durable {
			s.synced.Wait()
		}
		s.applying.Lock()
		for s.applied < s.durable {
			if err := s.apply(); err != nil {
				s.fail(fmt.Errorf("entries behind %v: %w", s.log.at(s.applied), err))
			}
		}
		s.applying.Unlock()
		s.log.forget(min(s.applied, s.acked()), s.cfg.History)
		s.settled.Broadcast()
	}
}

// apply carries out the next entry, and with it those that write on where it
// ends.
func (s *server) apply() error {
	e, err := s.entry(s.applied + 1)
	if err != nil {
		return err
	}
	to := e.seq
	if e.op == opWrite {
		s.gathered = append(s.gathered[:0], e.data...)
		for ; to < s.durable && len(s.gathered) < maxBatch; to++ {
			next, err := s.entry(to + 1)
			if err != nil {
				return err
			}
			if next.op != opWrite || next.file != e.file || next.at != e.at+int64(len(s.gathered)) {
				break
			}
			s.gathered = append(s.gathered, next.data...)
		}
		e.data = s.gathered
	}
	if err := s.files.apply(&e); err != nil {
		return err
	}
	s.applied = to
	return nil
}

func (s *server) entry(seq uint64) (entry, error) {
	return parseEntry(s.log.items[seq-s.log.base.seq-1].b)
}

// tellFiles answers msgList.
func (s *server) tellFiles(l *link) {
	for s.applied < s.log.end().seq || s.copying {
		s.settled.Wait()
	}
	all, err := s.files.list()
	if err != nil {
		s.fail(err)
	}
	l.send(&message{kind: msgFiles, at: s.log.at(s.applied), body: appendList(nil, all)})
}

// read answers msgRead from files that are as of the point asked for, or later.
func (s *server) read(l *link, q *message) {
	for s.applied < q.at.seq {
		s.settled.Wait()
	}
	var b []byte
	var err error
	if f := s.files.byID[q.file]; f != nil {
		var n int
		b = make([]byte, q.n)
		n, err = readAt(f.file, b, q.off)
		b = b[:n]
	}
	if err == nil {
		l.send(&message{kind: msgData, id: q.id, body: b})
		return
	}
	l.send(&message{kind: msgFailed, id: q.id, body: errkind.Encode(err)})
	s.suspect()
}

// suspect follows a failed read: on a lost disk nothing that was open works, and
// only a new boot can take in what the mirror has.
func (s *server) suspect() {
	if _, err := readAll(s.disk, stateName, host.ClassControl); err != nil {
		s.fail(errkind.Damagedf("the disk is gone or cannot be read: %w", err))
	}
}
