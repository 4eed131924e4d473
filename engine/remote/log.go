package remote

import (
	"errors"
	"fmt"
	"io"

	"tornpage/engine/host"
	"tornpage/engine/wal"
)

const (
	logName   = "log"
	epochName = "epoch"
)

// logHost is the log machine: it has the whole log in one file and its end in
// memory, and syncs what comes in as fast as it can.
type logHost struct {
	m      host.Machine
	cfg    Config
	disk   host.Disk
	file   host.File
	epochs host.File

	evicted []evictedBatch // the log before data
	data    []byte         // the log from dataLSN on
	tail    chain          // at its end: received
	stable  chain          // at the durable point
	record  wal.Control
	epoch   uint64 // of the newest writer; record.Epoch once it is durable
	writer  *link  // the connection of that writer, nil: none
	readers []*reading
	taking  *host.Latch // one takeover at a time
	arrived *host.Cond  // the log has grown
	synced  *host.Cond  // the durable point has moved
}

// RunLog is the boot function of the log host. It does not return.
func RunLog(m host.Machine, cfg Config) {
	cfg = cfg.withDefaults()
	h := &logHost{
		m: m, cfg: cfg, disk: m.Disk(cfg.LogDisk),
		taking:  host.NewLatch(m, host.WaitLogServer),
		arrived: m.NewCond(host.WaitWALWriter),
		synced:  m.NewCond(host.WaitWALSync),
	}
	if err := h.recover(); err != nil {
		m.Exit(fmt.Errorf("remote: log host: %w", err))
	}
	m.Logf("remote: log host: epoch %d, log ends at %v", h.epoch, h.tail.pos.End)
	m.Listen(cfg.LogPort, h.accept)
	for {
		for h.tail.pos.End == h.stable.pos.End {
			h.arrived.Wait()
		}
		if err := h.sync(); err != nil {
			m.Exit(fmt.Errorf("remote: log host: %w; nothing above %v was acknowledged", err, h.stable.pos.End))
		}
	}
}

// at is the log from an LSN on, which must be in memory.
func (h *logHost) at(lsn wal.LSN) []byte { return h.data[lsn-h.dataLSN():] }

// sync makes what has arrived durable, as one write: while it lasts, the next
// one gathers. Crash: any part of the write may be there; the chain tells.
func (h *logHost) sync() error {
	from, taken := h.stable.pos.End, h.tail.clone()
	b := h.at(from)[:taken.pos.End-from]
	if _, err := h.file.WriteAt(b, int64(from-firstLSN)); err != nil {
		return fmt.Errorf("write %s at %v: %w", logName, from, err)
	}
	if err := h.file.Sync(); err != nil {
		return fmt.Errorf("sync %s: %w", logName, err)
	}
	h.settle(taken)
	h.m.Mark("remote.log-synced")
	h.synced.Broadcast()
	h.ack()
	for _, r := range h.readers {
		h.feed(r)
	}
	h.evict(h.stable.pos.End)
	return nil
}

// settle takes in that the log up to c is durable.
func (h *logHost) settle(c chain) {
	h.stable = c
	if h.cfg.Synced != nil {
		h.cfg.Synced(c.pos.End)
	}
}

// ack tells the writer how far the log is durable.
func (h *logHost) ack() {
	if h.writer != nil {
		h.writer.send(&message{kind: msgAck, durable: h.stable.pos.End})
	}
}

// recover reads the log, cuts off what does not fit, and writes the rest
// again: what the operating system shows after a failed sync is not on the
// disk (as in storage local, rule L9).
func (h *logHost) recover() (err error) {
	if h.file, err = h.disk.Open(logName, host.ClassWAL, true); err != nil {
		return fmt.Errorf("open %s: %w", logName, err)
	}
	size, err := h.file.Size()
	if err != nil {
		return fmt.Errorf("size of %s: %w", logName, err)
	}
	if err := h.replay(size); err != nil {
		return err
	}
	if err := h.file.Truncate(int64(h.tail.pos.End - firstLSN)); err != nil {
		return fmt.Errorf("truncate %s: %w", logName, err)
	}
	if err := h.file.Sync(); err != nil {
		return fmt.Errorf("sync %s: %w", logName, err)
	}
	if err := h.recoverEpoch(); err != nil {
		return err
	}
	if err := h.disk.SyncDir(); err != nil {
		return fmt.Errorf("sync the directory of disk %s: %w", h.cfg.LogDisk, err)
	}
	h.settle(h.tail.clone())
	return nil
}

// replay reads a file of size bytes, Config.Buffer at a time, up to the first invalid
// record, and writes the valid records again.
func (h *logHost) replay(size int64) error {
	h.tail = newChain()
	for read, ended := int64(0), false; !ended; {
		n := int(min(size-read, int64(h.cfg.Buffer)))
		h.data = append(h.data, make([]byte, n)...)
		if got, err := h.file.ReadAt(h.data[len(h.data)-n:], read); got < n {
			return fmt.Errorf("read %s at %d: %d bytes of %d: %w", logName, read, got, n, err)
		}
		read += int64(n)
		from := h.tail.pos.End
		err := h.tail.check(h.at(from), nil)
		// The error may only mean that the rest of a record has not been read yet.
		if ended = read == size || len(h.at(h.tail.pos.End)) >= wal.MaxRecord; ended && err != nil {
			h.m.Mark("remote.tail-cut")
			h.m.Logf("remote: log host: the log ends at %v of %v: %v", h.tail.pos.End, firstLSN+wal.LSN(size), err)
		}
		if _, err := h.file.WriteAt(h.at(from)[:h.tail.pos.End-from], int64(from-firstLSN)); err != nil {
			return fmt.Errorf("write %s again: %w", logName, err)
		}
		h.evict(h.tail.pos.End)
	}
	h.data = h.data[:h.tail.pos.End-h.dataLSN()]
	return nil
}

// recoverEpoch reads the epoch: the newer of two slots, written in turn, in
// the form of PostgreSQL's control file.
func (h *logHost) recoverEpoch() (err error) {
	if h.epochs, err = h.disk.Open(epochName, host.ClassControl, true); err != nil {
		return fmt.Errorf("open %s: %w", epochName, err)
	}
	var b [wal.ControlSpacing + wal.ControlSlot]byte
	n, err := h.epochs.ReadAt(b[:], 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("read %s: %w", epochName, err)
	}
	clear(b[n:])
	c, _, err := wal.ChooseControl(b[:wal.ControlSlot], b[wal.ControlSpacing:])
	switch {
	case err == nil:
		h.record, h.epoch = c, c.Epoch
	case h.tail.pos.End > firstLSN:
		// The first writer's epoch was durable before its first record.
		return fmt.Errorf("%s: %w", epochName, err)
	}
	return nil
}

// persistEpoch makes the epoch durable.
func (h *logHost) persistEpoch(epoch uint64) error {
	c := h.record
	c.State, c.Epoch, c.Seq = wal.InProduction, epoch, h.record.Seq+1
	if _, err := h.epochs.WriteAt(c.Encode(nil), wal.SlotOffset(c.Seq)); err != nil {
		return fmt.Errorf("write %s: %w", epochName, err)
	}
	if err := h.epochs.Sync(); err != nil {
		return fmt.Errorf("sync %s: %w", epochName, err)
	}
	h.record = c
	return nil
}
