package walvolume

import (
	"tornpage/engine"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// walSum is records that were added up.
type walSum struct {
	Records     int64
	RecordBytes int64 // without images
	ImageBytes  int64
	Images      int64
}

func (s *walSum) add(o walSum) {
	s.Records += o.Records
	s.RecordBytes += o.RecordBytes
	s.ImageBytes += o.ImageBytes
	s.Images += o.Images
}

// Bytes is the records' lengths, as pg_stat_wal.wal_bytes counts.
func (s walSum) Bytes() int64 { return s.RecordBytes + s.ImageBytes }

// kind is an operation without its name, which takes time to find.
type kind struct {
	rmgr wal.Rmgr
	info uint8
}

// meter adds up what is appended to a storage.
type meter struct {
	engine.Storage
	kinds map[kind]*walSum
	pages map[page.ID]bool // that records refer to; those which they only imply are not named there either
}

func (m *meter) reset() {
	m.kinds, m.pages = map[kind]*walSum{}, map[page.ID]bool{}
}

// Append adds the record up once it is in the log.
func (m *meter) Append(r *wal.MTR, builtFor wal.LSN) (wal.LSN, error) {
	lsn, err := m.Storage.Append(r, builtFor)
	if err != nil {
		return lsn, err
	}
	k := kind{r.Rmgr(), r.Info()}
	s := m.kinds[k]
	if s == nil {
		s = &walSum{}
		m.kinds[k] = s
	}
	s.Records++
	s.RecordBytes += int64(r.Len())
	for i := range r.Blocks() {
		id, p, flags, image := r.Block(i)
		if p == nil || flags&wal.Implied != 0 {
			continue
		}
		m.pages[id] = true
		if !image {
			continue
		}
		n := int64(r.ImageLen(i))
		s.Images++
		s.ImageBytes += n
		s.RecordBytes -= n
	}
	return lsn, nil
}

// byOp is the sums by pg_waldump's names, "Heap/INSERT+INIT".
func (m *meter) byOp() map[string]walSum {
	all := map[string]walSum{}
	for k, s := range m.kinds { // sums commute
		op := wal.OpName(k.rmgr, k.info)
		sum := all[op]
		sum.add(*s)
		all[op] = sum
	}
	return all
}
