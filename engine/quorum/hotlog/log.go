package hotlog

import (
	"fmt"

	"tornpage/engine/host"
	"tornpage/engine/invariant"
)

// Config sizes a log. Zero values mean the defaults.
type Config struct {
	// FileSize is where a file ends: the chunk that reaches it is its last.
	// Default 4 MiB.
	FileSize int64
	// Buffer is how many bytes may wait to be synced before Full says so.
	// Default 1 MiB.
	Buffer int
	// Scrub is how many bytes a call of Scrub verifies. Default 64 KiB.
	Scrub int
}

func (c Config) withDefaults() Config {
	if c.FileSize <= 0 {
		c.FileSize = 4 << 20
	}
	if c.Buffer <= 0 {
		c.Buffer = 1 << 20
	}
	if c.Scrub <= 0 {
		c.Scrub = 64 << 10
	}
	return c
}

// Log is the log. Make it with Open and start Run as a task.
type Log struct {
	m    host.Machine
	disk host.Disk
	cfg  Config

	files []*logFile // from the oldest; never empty
	lost  []Pos

	gather  batch // what Append fills
	spare   batch // memory for the next one
	end     Pos   // behind all that was appended
	sum     uint32
	turn    Pos // where the file begins that end lies in
	durable Pos

	onSync   func(Pos)
	more     *host.Cond // there is something to write
	moved    *host.Cond // the durable point has moved, or the log has failed
	dropping *host.Latch
	failed   error
	scrubbed scrubbed
}

// batch is what one write takes.
type batch struct {
	start Pos
	data  []byte
	turns []Pos // where new files begin in it
}

// Append adds one chunk, the parts joined, and gives the position behind it.
// It copies, never blocks or switches, and may be called in a handler. The
// chunk is durable once Durable has reached that position.
func (l *Log) Append(parts ...[]byte) Pos {
	n := 0
	for _, p := range parts {
		n += len(p)
	}
	at := len(l.gather.data)
	if max(n, at) > maxChunk {
		invariant.Broken("HL7", "a chunk of %d bytes behind %d that wait; neither may be more than %d", n, at, maxChunk)
	}
	if l.end-l.turn >= Pos(l.cfg.FileSize) {
		l.turn = l.end
		l.gather.turns = append(l.gather.turns, l.end)
	}
	b := append(l.gather.data, noHeader[:]...)
	for _, p := range parts {
		b = append(b, p...)
	}
	mask := coverage(b[at+headerSize:], int(l.end-l.turn)+headerSize)
	l.sum = seal(b[at:], uint32(n), l.end, l.gather.start, l.sum, mask)
	size := sizeOf(n)
	l.gather.data = append(b, padding[:size-headerSize-n]...)
	l.end += Pos(size)
	l.m.Charge(host.WorkRecordBytes, (size+63)/64)
	if at == 0 {
		l.more.Signal()
	}
	return l.end
}

// noHeader is room for a header.
var noHeader [headerSize]byte

// End is the position behind all that was appended: the place of the next
// chunk.
func (l *Log) End() Pos { return l.end }

// Durable is the position up to which everything survives a power-off.
func (l *Log) Durable() Pos { return l.durable }

// Full reports whether more than Config.Buffer waits to be synced: time to
// refuse what comes.
func (l *Log) Full() bool { return l.end-l.durable > Pos(l.cfg.Buffer) }

// Lost gives the places where Open found something unreadable in the middle
// of what had been durable, each stretch once. Only the node knows what was
// there, and gets it from its peers. The next Open reports it again, until
// Drop has removed the file.
func (l *Log) Lost() []Pos { return l.lost }

// OnSync has f called, as a handler, after each sync. f must not block.
func (l *Log) OnSync(f func(durable Pos)) { l.onSync = f }

// Wait blocks until all below p is durable, or gives the error that ended Run.
func (l *Log) Wait(p Pos) error {
	for l.durable < p && l.failed == nil {
		l.moved.Wait()
	}
	if l.durable >= p {
		return nil
	}
	return l.failed
}

// Run writes and syncs what is appended, as the writer's task: the first chunk
// triggers a write, and all that comes meanwhile is the next one. It returns
// only an error, after which the process must exit: nothing is known of what
// was not durable, and only Open can tell. Errors: host.ErrNoSpace, host.ErrIO.
func (l *Log) Run() error {
	for {
		for len(l.gather.data) == 0 {
			l.more.Wait()
		}
		if err := l.flush(); err != nil {
			l.failed = fmt.Errorf("hotlog: %w; nothing above position %d is known to be durable, so the process must exit", err, l.durable)
			l.moved.Broadcast()
			return l.failed
		}
	}
}

// maxSpare is the largest write buffer that is reused, so that one burst does not keep its memory.
const maxSpare = 4 << 20

// flush makes durable what has gathered. A crash in it leaves any part.
func (l *Log) flush() error {
	b, end := l.gather, l.end
	l.gather = batch{start: end, data: l.spare.data[:0], turns: l.spare.turns[:0]}
	l.spare = batch{}
	at, rest := b.start, b.data
	for i := 0; len(rest) > 0; i++ {
		n := len(rest)
		if i < len(b.turns) {
			n = int(b.turns[i] - at)
		}
		if n > 0 { // else the batch begins with a new file
			if err := l.files[len(l.files)-1].put(rest[:n], at); err != nil {
				return err
			}
		}
		at, rest = at+Pos(n), rest[n:]
		if i < len(b.turns) {
			if err := l.create(at); err != nil {
				return err
			}
		}
	}
	if len(b.turns) > 0 {
		// Before this the new files may be gone after a power-off (rule HL2).
		if err := l.disk.SyncDir(); err != nil {
			return fmt.Errorf("sync the directory: %w", err)
		}
	}
	if cap(b.data) <= maxSpare {
		l.spare = b
	}
	l.durable = end
	l.m.Mark("hotlog.synced")
	if l.onSync != nil {
		l.onSync(end)
	}
	l.moved.Broadcast()
	return nil
}
