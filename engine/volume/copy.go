package volume

import (
	"errors"
	"fmt"
	"io"

	"tornpage/engine/host"
)

// readAt reads what there is, without an error at the end of the file.
func readAt(f host.File, b []byte, off int64) (int, error) {
	n, err := f.ReadAt(b, off)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return n, err
}

// runMirror finds out who has more, this server or its mirror, and feeds the
// mirror from then on. Either may be ahead: both are written at the same time.
func (s *server) runMirror() {
	for s.mirror != nil {
		st, err := ask(s.m, &s.cfg, s.cfg.Mirror, &message{kind: msgHello})
		if err == nil && (s.log.has(st.at) || st.at.less(s.log.end())) {
			break
		}
		if err == nil {
			s.m.Mark("volume.behind-mirror")
			s.copying = true
			err = s.follow(s.cfg.Mirror)
		}
		if err != nil {
			s.m.Sleep(s.cfg.Retry)
		}
	}
	s.ready = true
	s.settled.Broadcast()
	if s.mirror != nil {
		s.mirror.run()
	}
}

// mendMirror makes a mirror whose log is not the beginning of ours equal.
func (s *server) mendMirror(l *line, _ message) (message, error) {
	s.m.Mark("volume.mirror-replaced")
	l.send(&message{kind: msgFollow, body: []byte(s.m.Name())})
	return l.recv()
}

// obey carries out msgFollow.
func (s *server) obey(l *link, source string) {
	if err := s.follow(source); err != nil {
		s.m.Logf("volume: follow %s: %v", source, err)
		l.End()
		return
	}
	s.hello(l)
}

// follow makes this copy equal to another server's: by the entries that it
// lacks, or if those are not known there any more, or do not fit, by all files.
// The caller has set copying.
func (s *server) follow(source string) error {
	err := s.pull(source)
	s.copying, s.pulling = false, nil
	s.settled.Broadcast()
	return err
}

func (s *server) pull(source string) error {
	if source == s.m.Name() {
		return fmt.Errorf("volume: %s is told to follow itself", source)
	}
	for s.applied < s.log.end().seq {
		s.settled.Wait()
	}
	l, err := dial(s.m, &s.cfg, source)
	if err != nil {
		return err
	}
	defer l.Close()
	s.pulling = l
	s.settled.Broadcast()
	l.send(&message{kind: msgPull, at: s.log.end()})
	var in *incoming
	for {
		m, err := l.recv()
		if err != nil {
			return err
		}
		switch {
		case m.kind == msgCopy && m.at.less(s.log.end()):
			// Rule V10. The source may have lost its disk since it was chosen, or the order may be an old writer's.
			err = fmt.Errorf("volume: the log of %s ends at %v, before this one at %v", source, m.at, s.log.end())
		case m.kind == msgCopy && in == nil:
			in, err = s.begin(&m)
		case m.kind == msgBlock && in != nil:
			err = in.write(&m)
		case m.kind == msgAppend, m.kind == msgPulled:
			if in != nil {
				err, in = s.install(in), nil
			}
			if err == nil && m.kind == msgPulled {
				return nil
			}
			if err == nil {
				err = s.take(m.body)
			}
		default:
			err = s.strange(&m)
		}
		if err != nil {
			return err
		}
	}
}

// incoming is a whole copy on its way here. What there was stays until it is
// complete.
type incoming struct {
	files *files
	at    point
}

func (s *server) begin(m *message) (*incoming, error) {
	all, err := decodeList(m.body)
	if err != nil {
		return nil, err
	}
	in := &incoming{files: newFiles(s.disk, s.files.gen+1), at: m.at}
	if err := s.files.sweep(); err != nil {
		s.fail(err)
	}
	if err := in.files.load(all); err != nil {
		s.fail(err)
	}
	for _, f := range all {
		if err := in.files.byID[f.id].file.Truncate(f.size); err != nil {
			s.fail(err)
		}
	}
	return in, nil
}

func (in *incoming) write(m *message) error {
	f := in.files.byID[m.file]
	if f == nil {
		return fmt.Errorf("volume: bytes of file %x, which is not in the list", m.file)
	}
	_, err := f.file.WriteAt(m.body, m.off)
	return err
}

// install puts a complete copy in the place of what this server had. Crash: one
// or the other is there.
func (s *server) install(in *incoming) error {
	s.writing.Lock()
	s.applying.Lock()
	defer s.writing.Unlock()
	defer s.applying.Unlock()
	if err := in.files.sync(); err != nil {
		s.fail(err)
	}
	all, err := in.files.list()
	if err != nil {
		s.fail(err)
	}
	number := s.journal.number + 2 // the next one exists
	if err := s.journal.begin(number, nil); err != nil {
		s.fail(err)
	}
	if err := s.writeState(&state{gen: in.files.gen, journal: number, at: in.at, files: all}); err != nil {
		s.fail(err)
	}
	s.files = in.files
	s.log = tail{base: in.at}
	s.durable, s.applied = in.at.seq, in.at.seq
	if s.mirror != nil {
		s.mirror.acked = 0
		s.mirror.drop() // its log is not the beginning of this one
	}
	if err := s.files.sweep(); err != nil {
		s.fail(err)
	}
	s.m.Mark("volume.copied")
	return s.journal.removeBelow(number)
}

// give answers msgPull.
func (s *server) give(l *link, from point) {
	// An empty server gets all files at once. With only the first entries, it could be taken for a complete copy.
	if end := s.log.end(); !s.log.has(from) || from == (point{}) && end != from {
		// Files that lag behind the log could lack entries that the follower has acknowledged.
		for s.log.at(s.applied).less(end) {
			s.settled.Wait()
		}

		s.applying.Lock()
		from = s.log.at(s.applied)
		err := s.giveFiles(l, from)
		s.applying.Unlock()
		if err != nil {
			s.m.Logf("volume: copy for %s: %v", s.m.NameOf(l.Conn.Peer()), err)
			l.End()
			s.suspect()
			return
		}
	}
	var b []byte
	for seq, end := from.seq, s.log.end().seq; seq < end; {
		b, seq = s.log.after(b[:0], seq, end, maxBatch)
		l.send(&message{kind: msgAppend, body: b})
	}
	l.send(&message{kind: msgPulled})
}

// giveFiles sends all files. They stand still meanwhile, and writers wait.
func (s *server) giveFiles(l *link, at point) error {
	all, err := s.files.list()
	if err != nil {
		return err
	}
	l.send(&message{kind: msgCopy, at: at, body: appendList(nil, all)})
	b := make([]byte, maxBatch)
	for _, f := range all {
		for off := int64(0); off < f.size && !l.Over; {
			n, err := readAt(s.files.byID[f.id].file, b[:min(maxBatch, f.size-off)], off)
			if err != nil {
				return err
			}
			l.send(&message{kind: msgBlock, file: f.id, off: off, body: b[:n]})
			off += int64(n)
		}
	}
	return nil
}
