package suite

import (
	"encoding/binary"

	"tornpage/engine/host"
	"tornpage/experiments/labs/kit"
)

// recordBytesPerWrite makes most records span sectors, as real rows would.
const recordBytesPerWrite = 260

// issuedRecords maps each record that was passed to kit.Log.Append to its transaction.
// The records are random bytes, so a solution cannot shorten them, and needs a
// checksum of its own to recognize a damaged one.
type issuedRecords map[string][]kit.Write

// logStore is the in-memory store on top of one boot of a solution's kit.Log.
type logStore struct {
	m       *machine
	latch   *host.Latch // one Append at a time
	log     kit.Log
	records issuedRecords
	values  [kit.KeyCount]kit.Value
}

func openLogStore(m *machine, issued issuedRecords) (kit.Store, error) {
	log, recovered, err := m.run.solution.OpenLog(m)
	if err != nil {
		return nil, err
	}
	m.Logf("recovered %d records", len(recovered))
	s := &logStore{m: m, latch: host.NewLatch(m, host.WaitWALInsert), log: log, records: issued}
	for i, record := range recovered {
		writes, ok := issued[string(record)]
		if !ok {
			m.fail("contents", "on boot %d, OpenLog returned %d bytes as record %d of %d that were never passed to Append",
				m.Boot(), len(record), i+1, len(recovered))
		}
		s.apply(writes)
	}
	return s, nil
}

func (s *logStore) Commit(writes []kit.Write) error {
	s.latch.Lock()
	defer s.latch.Unlock()
	record := make([]byte, recordBytesPerWrite*len(writes))
	fillRandom(record, &s.m.random)
	if s.m.random.Chance(1, 8) { // a run of zeros does not prove that a sector was lost
		clear(record[16:])
	}
	s.records[string(record)] = writes
	if err := s.log.Append(record); err != nil {
		return err
	}
	s.apply(writes)
	return nil
}

func (s *logStore) apply(writes []kit.Write) {
	for _, w := range writes {
		s.values[w.Key] = w.Value
	}
}

func (s *logStore) Read(keys []int) (values []kit.Value, err error) {
	for _, key := range keys {
		values = append(values, s.values[key])
	}
	return values, nil
}

// fillRandom overwrites all of b.
func fillRandom(b []byte, random *host.Rand) {
	for ; len(b) >= 8; b = b[8:] {
		binary.LittleEndian.PutUint64(b, random.Uint64())
	}
	for i := range b {
		b[i] = byte(random.Uint64())
	}
}
