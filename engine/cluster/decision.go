package cluster

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"tornpage/engine/host"
)

// decision says who is the writer. Terms only grow; there is one decision for
// each.
type decision struct {
	term   uint64
	leader int // index of the instance, nobody before the first
}

// ledger keeps the last two decisions in two places of one file, in turn: a
// crash while one is written leaves the other.
type ledger struct {
	file host.File
	slot int64 // of the last decision
}

const (
	ledgerName = "writer"
	ledgerSlot = 8192 // no sector is longer
	ledgerSize = 16
)

func openLedger(d host.Disk) (l ledger, last decision, err error) {
	last.leader = nobody
	if l.file, err = d.Open(ledgerName, host.ClassControl, true); err == nil {
		err = d.SyncDir()
	}
	for slot := int64(0); slot < 2 && err == nil; slot++ {
		var b [ledgerSize]byte
		if _, err = l.file.ReadAt(b[:], slot*ledgerSlot); errors.Is(err, io.EOF) {
			err = nil
			continue
		}
		if got, ok := readDecision(b[:]); ok && got.term > last.term {
			last, l.slot = got, slot
		}
	}
	if err == nil && last.term > 0 { // an earlier boot may have died before its sync
		err = l.store(last)
	}
	if err != nil {
		err = fmt.Errorf("cluster: the monitor's file %q: %w", ledgerName, err)
	}
	return l, last, err
}

func readDecision(b []byte) (d decision, ok bool) {
	le := binary.LittleEndian
	d = decision{term: le.Uint64(b), leader: int(le.Uint16(b[8:]))}
	return d, le.Uint32(b[12:]) == sumDecision(b)
}

func sumDecision(b []byte) uint32 {
	return crc32.Checksum(append(make([]byte, 4), b[:12]...), crc32.MakeTable(crc32.Castagnoli))
}

// write blocks until d survives every crash.
func (l *ledger) write(d decision) error {
	l.slot = 1 - l.slot
	return l.store(d)
}

func (l *ledger) store(d decision) error {
	var b [ledgerSize]byte
	le := binary.LittleEndian
	le.PutUint64(b[:], d.term)
	le.PutUint16(b[8:], uint16(d.leader))
	le.PutUint32(b[12:], sumDecision(b[:]))
	_, err := l.file.WriteAt(b[:], l.slot*ledgerSlot)
	if err == nil {
		err = l.file.Sync()
	}
	if err != nil {
		err = fmt.Errorf("cluster: the decision of term %d cannot be kept: %w", d.term, err)
	}
	return err
}
