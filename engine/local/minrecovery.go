package local

import (
	"errors"
	"fmt"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/wal"
)

// OpenConsistentCopy is OpenCopy as a PostgreSQL standby does it. It replays the log only up to the
// minimum recovery point, which no data file is ahead of, and leaves the rest to Repeat. From then
// on the copy advances that point in its control file before it changes a data file.
func OpenConsistentCopy(m host.Machine, cfg Config) (*Copy, error) { return openCopy(m, cfg, true) }

// Opened returns the position up to which the log was replayed when the copy was opened.
func (c *Copy) Opened() wal.Position { return c.opened }

// replayToConsistency replays the log from the redo point until the pages are consistent, or to its
// end if the control file does not say when that is. It then finds the end of the log.
func (c *Copy) replayToConsistency() error {
	r, control := c.r, c.s.control
	if control.MinRecovery != 0 {
		// The restartpoint's checkpoint record must be passed too: it says which transactions were running.
		r.until = max(control.MinRecovery, control.Checkpoint+1)
	}
	if err := r.run(); err != nil {
		return err
	}

	c.opened = r.reader.Position()
	if c.opened.End < r.until {
		return errkind.Damagedf("local: the log ends at %v, before the minimum recovery point %v; clear the disks for a new base backup",
			c.opened.End, control.MinRecovery)
	}
	if r.until == 0 {
		return nil
	}

	for {
		_, err := r.reader.Next()
		if errors.As(err, new(*wal.EndOfLog)) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("local: %w", err)
		}
	}
}

// advanceMinRecovery makes the minimum recovery point cover a change to a data file by the log up to lsn.
// It goes as far as replay has come, so that one write of the control file serves many pages.
func (c *Copy) advanceMinRecovery(lsn wal.LSN) {
	s := c.s
	isCovered := func() bool { return s.control.State != wal.Following || lsn <= s.control.MinRecovery }
	if isCovered() {
		return
	}

	c.latch.Lock()
	defer c.latch.Unlock()
	if isCovered() { // by another task, meanwhile
		return
	}

	to := s.control
	to.MinRecovery = max(lsn, c.r.replayedLSN)
	s.writeControl(to)
}
