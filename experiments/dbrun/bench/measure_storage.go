package bench

import (
	"time"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/scenario"
	"tornpage/internal/embedded"
)

// meteredStorage counts one writer's WAL and times its commits and page reads.
type meteredStorage struct {
	engine.Storage
	machine host.Machine
	meter   *meter
	pending map[wal.LSN]time.Duration // when each unacknowledged commit record was appended

	latestLSN         wal.LSN // end of the latest record
	firstLSN, lastLSN wal.LSN // around the records that compute appended in the window
	recordBytes       uint64  // of those records
	computeSpan       uint64  // bytes of log that they take
}

func (m *meter) Watch(machine host.Machine, st engine.Storage) oracle.Writer {
	s := &meteredStorage{Storage: st, machine: machine, meter: m, pending: map[wal.LSN]time.Duration{}}
	m.writers = append(m.writers, s)
	m.LostStorageMethods = embedded.Hides[dbrun.Checkpointer](st) || embedded.Hides[dbrun.LocalStats](st)
	return s
}

func (s *meteredStorage) Open() (engine.State, error) {
	state, err := s.Storage.Open()
	if err == nil {
		s.meter.Observer.LogEnded(state.Survived)
	}
	return state, err
}

func (s *meteredStorage) Admit(bytes int) error {
	m := s.meter
	begin := m.World.Now()
	err := s.Storage.Admit(bytes)
	if m.metrics.Active {
		m.Backpressure += m.World.Now() - max(begin, m.start)
	}
	return err
}

func (s *meteredStorage) Append(record *wal.MTR, builtFor wal.LSN) (wal.LSN, error) {
	lsn, err := s.Storage.Append(record, builtFor)
	if err != nil {
		return lsn, err
	}
	m := s.meter
	if record.Rmgr() == wal.RmgrTransaction && record.Info()&wal.XactOpMask == wal.InfoCommit {
		s.pending[lsn] = m.World.Now()
	}
	m.cycles.walBytes += uint64(record.Len())
	m.backlogs.walBytes += int64(record.Len())
	s.latestLSN = max(s.latestLSN, lsn)
	m.cycles.loggedAt = m.World.Now()
	if m.metrics.Active {
		m.WALRecords++
		m.WALBytes += uint64(record.Len())
	}
	if m.began && !m.ended {
		s.notePosition(lsn, record.Len())
	}
	for i := range record.Blocks() {
		id, p, _, image := record.Block(i)
		if p != nil && m.sizes != nil {
			m.sizes[id.Rel] = max(m.sizes[id.Rel], id.Block+1)
		}
		if image && m.metrics.Active {
			m.Images++
			m.ImageBytes += uint64(record.ImageLen(i))
		}
		if m.metrics.Active && !m.logsHints() {
			m.visible.add(record, i)
		}
	}
	return lsn, nil
}

func (s *meteredStorage) Published(_ uint32, lsn wal.LSN) {
	if appended, ok := s.pending[lsn]; ok && s.meter.metrics.Active {
		scenario.Record(s.meter.CommitLatency, int64(s.meter.World.Now()-appended))
	}
	if _, ok := s.pending[lsn]; ok {
		s.meter.noteCommit(lsn)
	}
	delete(s.pending, lsn)
}

func (s *meteredStorage) ReadPage(id page.ID, changedBy, at wal.LSN, p *page.Page) error {
	m := s.meter
	s.machine.Pay() // CPU time is charged lazily; the read gets its own and no other
	begin := m.World.Now()
	err := s.Storage.ReadPage(id, changedBy, at, p)
	s.machine.Pay()
	if err == nil && m.metrics.Active {
		scenario.Record(m.PageReadLatency, int64(m.World.Now()-begin))
	}
	return err
}
