package volume

import (
	"errors"
	"fmt"
	"hash/crc32"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
)

// state is what a server begins from.
type state struct {
	gen     uint64 // of the files
	journal uint64 // the first one that counts
	at      point  // the files have all up to there
	files   []listed
}

const (
	stateName   = "state"
	stateNew    = "state.new"
	stateHeader = 36
)

// encode is CRC-32C of the rest, then the fields.
func (s *state) encode() []byte {
	b := make([]byte, stateHeader)
	le.PutUint64(b[4:], s.gen)
	le.PutUint64(b[12:], s.journal)
	le.PutUint64(b[20:], s.at.epoch)
	le.PutUint64(b[28:], s.at.seq)
	b = appendList(b, s.files)
	le.PutUint32(b, crc32.Checksum(b[4:], castagnoli))
	return b
}

func decodeState(b []byte) (s state, err error) {
	if len(b) < stateHeader {
		return s, fmt.Errorf("%s: %d bytes, want %d or more", stateName, len(b), stateHeader)
	}
	if got, want := crc32.Checksum(b[4:], castagnoli), le.Uint32(b); got != want {
		return s, errkind.Damagedf("%s: CRC-32C %08x, want %08x", stateName, got, want)
	}
	s = state{gen: le.Uint64(b[4:]), journal: le.Uint64(b[12:]), at: point{le.Uint64(b[20:]), le.Uint64(b[28:])}}
	s.files, err = decodeList(b[stateHeader:])
	return s, err
}

// restoreAdvice ends the errors after which a server refuses to start.
const restoreAdvice = "restore the disk, or empty it and let the mirror fill it"

// readState reads the state file and keeps it open. An empty disk has the initial state.
func (s *server) readState() (st state, err error) {
	f, err := s.disk.Open(stateName, host.ClassControl, false)
	if errors.Is(err, host.ErrNotExist) {
		return state{gen: 1}, nil
	} else if err != nil {
		return st, err
	}
	s.stateFile = f
	b, err := readFile(f, stateName)
	if err != nil {
		return st, err
	}
	if st, err = decodeState(b); err != nil {
		return st, fmt.Errorf("%w; %s", err, restoreAdvice)
	}
	return st, nil
}

// writeState replaces the state file atomically. It fails if the disk was replaced
// since the previous state: the new one would list files that the disk does not have.
func (s *server) writeState(st *state) error {
	f, err := s.disk.Open(stateNew, host.ClassControl, true)
	if err != nil {
		return err
	}
	if previous := s.stateFile; previous != nil {
		if _, err := previous.Size(); err != nil {
			return errkind.Damagedf("the previous %s is gone: %w", stateName, err)
		}
		if err := previous.Close(); err != nil {
			return err
		}
	}
	s.stateFile = f
	b := st.encode()
	if err := f.Truncate(int64(len(b))); err != nil {
		return err
	}
	if _, err := f.WriteAt(b, 0); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return err
	}
	if err := s.disk.Rename(stateNew, stateName); err != nil {
		return err
	}
	return s.disk.SyncDir()
}
