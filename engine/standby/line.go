package standby

import (
	"errors"
	"fmt"

	"tornpage/engine/host"
	"tornpage/engine/wal"
)

// line is a standby's connection to its writer. What arrives waits for the task that
// has the line; the window bounds it.
type line struct {
	link
	queue   []message
	arrived *host.Cond
	waiting bool   // that task waits for a message, and not for its disk
	taken   uint64 // bytes of bodies that were dealt with
}

// dial blocks for one attempt to reach the writer.
func (f *Follower) dial() (*line, error) {
	c, err := f.m.Dial(f.m.Lookup(f.cfg.Writer), f.cfg.Port)
	if err != nil {
		return nil, err
	}
	l := &line{link: link{Watch: host.Watch{M: f.m, Conn: c}}, arrived: f.m.NewCond(host.WaitLogServer)}
	l.take = func(m *message) error {
		own := *m
		own.body = append([]byte(nil), m.body...)
		l.queue = append(l.queue, own)
		l.arrived.Signal()
		return nil
	}
	l.Lost = l.arrived.Signal
	l.begin(&f.cfg, true)
	return l, nil
}

// next blocks for the next message; false: the line has ended.
func (l *line) next() (m message, ok bool) {
	for len(l.queue) == 0 && !l.Over {
		l.waiting = true
		l.arrived.Wait()
	}
	l.waiting = false
	if l.Over {
		return m, false
	}
	m, l.queue = l.queue[0], l.queue[1:]
	l.taken += uint64(len(m.body))
	return m, true
}

// more tells that log waits, which can be synced with what was just written.
func (l *line) more() bool { return len(l.queue) > 0 && l.queue[0].kind == msgLog && !l.Over }

// inlet checks log as it arrives: what counts are whole records, each of which
// continues the one before.
type inlet struct {
	reader *wal.Reader
	from   wal.LSN // the start of a log page
	data   []byte  // arrived from there on
}

// newInlet begins behind pos; head has the bytes of its log page before.
func newInlet(l wal.Layout, pos wal.Position, head []byte) *inlet {
	i := &inlet{from: wal.PageStart(pos.End), data: head}
	i.reader = wal.NewReader(l, i.read, pos)
	return i
}

// read is a wal.Source. Records are padded to multiples of 8, and count with all of that.
func (i *inlet) read(b []byte, at wal.LSN) (int, error) {
	end := i.end() &^ 7
	if at >= end {
		return 0, nil
	}
	return copy(b, i.data[at-i.from:end-i.from]), nil
}

func (i *inlet) end() wal.LSN { return i.from + wal.LSN(len(i.data)) }

// add takes the log in that m brings, which ends with a record if it reaches m.end.
func (i *inlet) add(m *message) error {
	if m.at != i.end() || len(m.body) == 0 {
		return fmt.Errorf("%d bytes of log at %v, want them to follow %v", len(m.body), m.at, i.end())
	}
	i.data = append(i.data, m.body...)
	var end *wal.EndOfLog
	for end == nil {
		if _, err := i.reader.Next(); err != nil && !errors.As(err, &end) {
			return err
		}
	}
	pos := i.reader.Position()
	if i.end() >= m.end && pos.End != i.end() || i.end() > pos.End+2*wal.MaxRecord {
		return fmt.Errorf("log to %v, which does not continue the one here: %w", i.end(), end)
	}
	keep := wal.PageStart(pos.End)
	i.data = append(i.data[:0], i.data[keep-i.from:]...)
	i.from = keep
	return nil
}
