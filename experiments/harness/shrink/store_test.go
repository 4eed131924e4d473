package shrink

import (
	"encoding/binary"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/userrun"
	"tornpage/sim"
)

// storeBug is a bug that is planted in sectorStore.
type storeBug string

const (
	acksBeforeSync    storeBug = "acks before the sync"
	erasesBeforeWrite storeBug = "erases before the write"
	ignoresWriteError storeBug = "ignores a write error"
	wipesOnSyncError  storeBug = "wipes the file after a sync error"
	ignoresReadError  storeBug = "ignores a read error"
	forgetsLock       storeBug = "forgets the lock"
)

const (
	storePort  host.Port = 1
	damageMark           = "store.damage" // reached when a bug takes effect
)

// sectorStore keeps all values in one sector, which each request reads, changes and writes back.
type sectorStore struct {
	host.Machine
	bug    storeBug
	file   host.File
	active int // requests in progress
}

// retry repeats a disk call until it succeeds, unless the store has the bug of ignoring its error.
func (s *sectorStore) retry(ignoredBy storeBug, call func() error) {
	for {
		if err := call(); err == nil || errors.Is(err, io.EOF) {
			return
		}
		if s.bug == ignoredBy {
			s.Mark(damageMark)
			return
		}
		s.Sleep(time.Millisecond)
	}
}

func (s *sectorStore) write(sector []byte) {
	s.retry(ignoresWriteError, func() error {
		_, err := s.file.WriteAt(sector, 0)
		return err
	})
}

// handle answers a request, which is a key and, for a write, a value.
func (s *sectorStore) handle(c host.Conn, request []byte) {
	for s.active > 0 && s.bug != forgetsLock {
		s.Sleep(time.Millisecond)
	}
	if s.active > 0 {
		s.Mark(damageMark)
	}
	s.active++

	sector := make([]byte, 512)
	s.retry(ignoresReadError, func() error {
		_, err := s.file.ReadAt(sector, 0)
		return err
	})
	value := sector[8*request[0]:][:8]
	copy(value, request[1:])

	switch s.bug {
	case acksBeforeSync:
		c.Send(value)
		s.Sleep(2 * time.Millisecond)
	case forgetsLock:
		s.Sleep(200 * time.Microsecond)
	case erasesBeforeWrite:
		s.write(make([]byte, 512))
		s.Sleep(2 * time.Millisecond)
	}

	for {
		s.write(sector)
		if s.file.Sync() == nil {
			break
		}
		if s.bug == wipesOnSyncError {
			s.Mark(damageMark)
			sector = make([]byte, 512)
		}
	}
	s.active--
	c.Send(value)
}

func (s *sectorStore) serve() {
	var err error
	disk := s.Disk("disk")
	s.file, err = disk.Open("values", host.ClassData, true)
	if err = errors.Join(err, disk.SyncDir()); err != nil {
		panic(err)
	}

	s.Listen(storePort, func(c host.Conn) {
		s.Go("request", func() {
			if request, err := c.Recv(nil); err == nil {
				s.handle(c, request)
			}
		})
	})
	s.Sleep(24 * time.Hour)
}

func callStore(m host.Machine, op *checkers.Op) error {
	c, err := m.Dial(m.Lookup("store"), storePort)
	if err != nil {
		return userrun.ErrNotSent
	}
	defer c.Close()

	request := []byte{byte(op.Keys[0])}
	if op.Writes() {
		request = binary.LittleEndian.AppendUint64(request, op.Values[0])
	}
	c.Send(request)

	answer, err := c.Recv(nil)
	if err == nil && op.Reads() {
		op.Results = []uint64{binary.LittleEndian.Uint64(answer)}
	}
	return err
}

func buggyStore(t *testing.T, bug storeBug) run.Scenario {
	boot := func(m host.Machine) { (&sectorStore{Machine: m, bug: bug}).serve() }
	sc, err := userrun.Spec{
		Name: "store",
		World: sim.Config{
			Machines: []sim.Machine{{Name: "server", Disks: []sim.Disk{{Name: "disk"}}}},
			Hosts:    []sim.Host{{Name: "store", Machine: "server", Boot: boot}},
		},
		Client: func(m host.Machine, _ time.Duration) func(*checkers.Op) error {
			return func(op *checkers.Op) error { return callStore(m, op) }
		},
	}.Scenario()
	require.NoError(t, err)
	return sc
}
