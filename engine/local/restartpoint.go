package local

import (
	"time"

	"tornpage/engine/wal"
)

// RestartpointDue reports whether a checkpoint record with a newer redo point has been replayed.
func (c *Copy) RestartpointDue() bool { return c.r.checkpoint.Redo > c.s.control.Redo }

// MakeRestartpoint calls Restart for the latest checkpoint record that was replayed.
func (c *Copy) MakeRestartpoint() error {
	record, recordLSN := c.r.checkpoint, c.r.checkpointLSN
	c.r.checkpoint = wal.Checkpoint{}

	redo, err := c.findPosition(record.Redo)
	if err != nil {
		c.s.m.Logf("local: no restartpoint at %v, the next checkpoint record tries again: %v", record.Redo, err)
		return nil
	}

	err = c.restart(wal.Control{
		Redo: redo.End, RedoPrev: redo.Prev, RedoCRC: redo.CRC, Checkpoint: recordLSN,
		NextXID: record.NextXID, FullPageWrites: record.FullPageWrites, Time: time.Unix(record.Time, 0).UnixMicro() - unixTo2000,
	})

	// A restartpoint that failed under Config.RetrySync stays due, unless a newer one has replaced it.
	if failed := err == nil && c.s.control.Redo < redo.End; failed {
		if !c.RestartpointDue() {
			c.r.checkpoint, c.r.checkpointLSN = record, recordLSN
		}
		c.s.m.Sleep(c.s.cfg.SpaceRetry)
	}
	return err
}

// findPosition returns what a reader needs to start at the end of a record. CRCs chain, so that
// includes the record's CRC, which a checkpoint record does not hold.
func (c *Copy) findPosition(end wal.LSN) (wal.Position, error) {
	log := c.Log()
	defer log.Close()

	next, err := log.readHeader(end)
	if err != nil {
		return wal.Position{}, err
	}
	pos := wal.Position{End: end, Prev: wal.HeaderPrev(next[:])}
	previous, err := log.readHeader(pos.Prev)
	if err != nil {
		return wal.Position{}, err
	}
	_, pos.CRC = wal.HeaderSum(previous[:])

	// Nothing has verified those headers. If one were damaged, recovery would find no WAL at all.
	_, err = wal.NewReader(c.s.layout, log.Read, pos).Next()
	return pos, err
}
