package session

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/store"
)

// sequence is the block of a sequence's values that this process has reserved.
type sequence struct {
	catalog.Block
	latch     host.Latch
	blockSize int64
	// unsaved is the sequence's definition while the stored counter does not cover the block. Like
	// PostgreSQL's unflushed WAL record, such a block is lost in a crash, and its values come again.
	unsaved *catalog.Object
}

const minSequenceBlock, maxSequenceBlock = 32, 4096

// withSequence calls use while it holds the latch of a sequence. The connection is
// outside the client's transaction, because a rollback does not return values.
func (s *Session) withSequence(o *catalog.Object, use func(*sequence, *store.Conn) error) error {
	if err := s.openSide(); err != nil {
		return err
	}
	seq := s.engine.sequences[o.Storage]
	if seq == nil {
		seq = &sequence{latch: host.MakeLatch(s.engine.m, host.WaitDurable), blockSize: minSequenceBlock}
		s.engine.sequences[o.Storage] = seq
	}
	seq.latch.Lock()
	defer seq.latch.Unlock()
	return use(seq, s.side)
}

func (s services) NextValue(o *catalog.Object) (value int64, err error) {
	s.tx.usedSequence = true
	err = s.withSequence(o, func(seq *sequence, conn *store.Conn) error {
		if seq.Count == 0 {
			block, err := s.nextBlock(seq, o)
			if err != nil {
				return err
			}
			seq.Block, seq.blockSize = block, min(2*seq.blockSize, maxSequenceBlock)
		}
		value = seq.Next
		seq.Next, seq.Count = seq.Next+o.Sequence.Increment, seq.Count-1
		return nil
	})
	return value, err
}

// nextBlock reserves the values after a block that is used up. Within a transaction block it only
// notes them, and leaves the write to saveSequences. That needs a process that has the counter to itself.
func (s *Session) nextBlock(seq *sequence, o *catalog.Object) (block catalog.Block, err error) {
	e := s.engine
	isInternal := o.ID == 0 // such as the counter that names tables, whose values are stored at once
	if !s.tx.explicit || !e.cfg.SingleNode || isInternal {
		if err := s.save(seq); err != nil {
			return block, err
		}
		return catalog.Reserve(s.side, o, seq.blockSize)
	}

	var counter int64
	if seq.unsaved != nil {
		counter = seq.Last(seq.unsaved)
	} else if counter, err = catalog.ReadCounter(s.side, o); err != nil {
		return block, err
	}
	if block, err = catalog.BlockAfter(o, counter, seq.blockSize); err != nil {
		return block, err
	}

	if seq.unsaved == nil {
		e.unsaved = append(e.unsaved, seq)
	}
	seq.unsaved = o
	return block, nil
}

// save commits the counter of a sequence whose latch is held, unless it covers the block already.
func (s *Session) save(seq *sequence) error {
	if seq.unsaved == nil {
		return nil
	}
	if err := catalog.SetCounter(s.side, seq.unsaved, seq.Last(seq.unsaved)); err != nil {
		return err
	}
	seq.unsaved = nil
	s.engine.unsaved = slices.DeleteFunc(s.engine.unsaved, func(other *sequence) bool { return other == seq })
	return nil
}

// saveSequences precedes a commit. It saves the blocks of all sessions, because
// in PostgreSQL the commit would flush their WAL records too.
func (s *Session) saveSequences() error {
	for _, seq := range slices.Clone(s.engine.unsaved) {
		if err := s.openSide(); err != nil {
			return err
		}
		seq.latch.Lock()
		err := s.save(seq)
		seq.latch.Unlock()
		if err != nil {
			return err
		}
	}
	return nil
}

func (s services) SetLastValue(o *catalog.Object, last int64) error {
	return s.withSequence(o, func(seq *sequence, conn *store.Conn) error {
		if err := s.save(seq); err != nil {
			return err
		}
		seq.Count, seq.blockSize = 0, minSequenceBlock
		return catalog.SetCounter(conn, o, last)
	})
}

func (s services) LastValue(o *catalog.Object) (last int64, err error) {
	err = s.withSequence(o, func(seq *sequence, conn *store.Conn) (err error) {
		if err := s.save(seq); err != nil {
			return err
		}
		last, err = catalog.ReadCounter(conn, o)
		if last == seq.Last(o) { // no other process has reserved since
			last = seq.Next - o.Sequence.Increment
		}
		return err
	})
	return last, err
}
