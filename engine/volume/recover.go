package volume

import (
	"fmt"
	"slices"

	"tornpage/engine/host"
)

// recover reads the state and the journal behind it. What it has read goes into
// a new journal before anything is built on it: it may be in the operating
// system's cache only. The files follow as always, see runFiles.
func (s *server) recover() error {
	st, err := s.readState()
	if err != nil {
		return err
	}
	s.log.base = st.at
	names, err := s.disk.List()
	if err != nil {
		return err
	}
	last, err := s.readJournals(st.journal, journalNumbers(names))
	if err != nil {
		return err
	}
	s.files = newFiles(s.disk, st.gen)
	if err := s.checkFiles(st.files, names); err != nil {
		return err
	}
	entries, _ := s.log.after(make([]byte, 0, s.log.bytes), st.at.seq, s.log.end().seq, s.log.bytes)
	st.journal = last + 1
	if err := s.journal.begin(st.journal, entries); err != nil {
		return err
	}
	if err := s.files.load(st.files); err != nil {
		return err
	}
	if err := s.writeState(&st); err != nil {
		return err
	}
	s.applied, s.durable = st.at.seq, s.log.end().seq
	if err := s.files.sweep(); err != nil {
		return err
	}
	return s.journal.removeBelow(st.journal)
}

// checkFiles fails if a file that the state lists is missing, unless the journal drops
// it. Recovery would otherwise create it empty, and the server would return zeros.
func (s *server) checkFiles(all []listed, present []string) error {
	for _, f := range all {
		name := s.files.nameOf(f.id)
		if !slices.Contains(present, name) && !s.drops(f) {
			return fmt.Errorf("%s is missing; %s", name, restoreAdvice)
		}
	}
	return nil
}

// drops reports whether applying the log removes a file.
func (s *server) drops(f listed) bool {
	for seq := s.log.base.seq + 1; seq <= s.log.end().seq; seq++ {
		switch e, _ := s.entry(seq); { // readJournals has decoded it before
		case e.op == opDrop && e.file == f.id, e.op == opTake && f.name == "":
			return true
		case e.op == opName && e.file == f.id:
			f.name = e.name
		case e.op == opName && e.name == f.name:
			f.name = ""
		}
	}
	return false
}

// readJournals adds to the log what the files from first on have behind its
// base, up to the first entry that does not fit. It gives the highest number
// that any file has.
func (s *server) readJournals(first uint64, all []uint64) (last uint64, err error) {
	slices.Sort(all)
	for _, n := range all {
		last = n
		if n < first {
			continue
		}
		b, err := readAll(s.disk, journalName(n), host.ClassWAL)
		if err != nil {
			return 0, err
		}
		for len(b) > 0 {
			e, size, err := decodeEntry(b)
			if err != nil {
				break // the end, or a torn one
			}
			if e.follows(s.log.end()) {
				s.log.put(e.epoch, b[:size:size])
			}
			b = b[size:]
		}
	}
	return last, nil
}

// runCheckpoints is the task that lets the journal begin anew once it is long.
func (s *server) runCheckpoints() {
	for {
		for s.journal.size < int64(s.cfg.Journal) {
			s.full.Wait()
		}
		if err := s.checkpoint(); err != nil {
			s.fail(fmt.Errorf("checkpoint: %w", err))
		}
		s.m.Mark("volume.checkpointed")
	}
}

// checkpoint syncs the files, and lets recovery begin there. Writers go on
// meanwhile, in the next file of the journal.
func (s *server) checkpoint() error {
	s.writing.Lock()
	border := s.durable
	err := s.journal.change()
	number := s.journal.number
	s.writing.Unlock()
	if err != nil {
		return err
	}
	for s.applied < border && s.journal.number == number {
		s.settled.Wait()
	}
	s.applying.Lock()
	defer s.applying.Unlock()
	if s.journal.number != number {
		return nil // all was replaced meanwhile, the journal too
	}
	st := state{gen: s.files.gen, journal: number, at: s.log.at(s.applied)}
	if st.files, err = s.files.list(); err != nil {
		return err
	}
	if err := s.files.sync(); err != nil {
		return err
	}
	if err := s.writeState(&st); err != nil {
		return err
	}
	if err := s.journal.removeBelow(number); err != nil {
		return err
	}
	if err := s.journal.prepare(); err != nil {
		return err
	}
	return s.disk.SyncDir()
}
