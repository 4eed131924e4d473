package volume

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/objects"
)

// client is the machine's side of a volume: a page cache above a log that two
// chains of servers keep. It alone writes, so it knows all names and sizes.
type client struct {
	m       host.Machine
	cfg     Config
	opening *host.Latch
	open    bool

	log     tail
	epoch   uint64
	home    *feeder
	far     *feeder // nil: one zone
	names   map[string]*inode
	inodes  []*inode // in the order of their numbers
	lastAck time.Duration
	created uint64
	changes []entry // of names, not in the log yet

	store      *objects.Client // of the register; nil: none
	alone      bool            // the register says that the other zone is stale, and nothing waits for it
	consulting bool            // the writer is attaching, and waits for the other zone's state
	resyncing  bool            // the other zone is copying this one

	dirty  int // bytes of blocks
	cached int // of all blocks
	queue  []held
	moved  [host.WaitEvents]*host.Cond // a point of the log has moved, or a block has come
	reads  []*read                     // without an answer
	read   uint64                      // the last one's number
}

// read is a request for bytes under way.
type read struct {
	id   uint64
	file uint64
	off  int64
	n    int
	at   point // the file must be as of there
	data []byte
	err  error
	done bool
	cond *host.Cond
}

func newClient(m host.Machine, cfg Config) *client {
	c := &client{m: m, cfg: cfg, opening: host.NewLatch(m, host.WaitName), names: map[string]*inode{}}
	feed := func(to string, limit func() uint64, other func(*message) error, began func()) *feeder {
		return &feeder{m: m, cfg: &c.cfg, to: to, log: &c.log, limit: limit, mend: c.refuse, moved: c.progress, other: other, began: began}
	}
	c.home = feed(cfg.Volume, func() uint64 { return c.log.end().seq }, c.answer, c.askAgain)
	if cfg.Standby != "" {
		// Step 3 of the chain comes after steps 1 and 2.
		c.far = feed(cfg.Standby, func() uint64 { return c.home.acked }, c.strange, func() {})
		c.far.mend = c.resyncFar
	}
	if cfg.Register.Server != "" {
		cfg.Register.Tries = 1 // the register is read again before a retry
		c.store = objects.NewClient(m, cfg.Register)
	}
	return c
}

func (c *client) strange(m *message) error {
	return fmt.Errorf("volume: a message of kind %d makes no sense here", m.kind)
}

// ErrTakenOver is the reason with which a superseded writer exits.
var ErrTakenOver = errors.New("another writer has taken it over")

// ErrContended is the reason with which a writer exits if another one appended to the
// volume while it was attaching. Nothing is lost, and the next start tries again.
var ErrContended = errors.New("another writer appended while this one was attaching")

// refuse ends a process whose volume is not what it was (rule V7).
func (c *client) refuse(l *line, st message) (message, error) {
	why := errkind.Damagedf("it has lost what it acknowledged")
	if st.at.epoch > c.epoch {
		why = ErrTakenOver
		c.m.Mark("volume.fenced")
	} else if !c.open && c.log.base.less(st.at) {
		why = ErrContended
	}
	c.m.Exit(fmt.Errorf("volume %s: %w: its log ends at %v, this writer's goes from %v to %v", l.M.NameOf(l.Conn.Peer()), why, st.at, c.log.base, c.log.end()))
	return st, nil
}

// append puts a change into the log. It reaches the volume soon, and is durable
// once await says so.
func (c *client) append(e *entry) {
	end := c.log.end()
	e.point = point{c.epoch, end.seq + 1}
	c.log.put(c.epoch, appendEntry(nil, e))
}

// acked is the end of what all current zones have.
func (c *client) acked() uint64 {
	if c.far == nil || c.alone {
		return c.home.acked
	}
	return min(c.home.acked, c.far.acked)
}

// progress may be a handler.
func (c *client) progress() {
	c.lastAck = c.m.Now()
	if c.far != nil {
		c.far.feed()
	}
	c.trimLog()
	c.wake()
}

// wake lets all that wait look again: for a point of the log, or for a block.
func (c *client) wake() {
	for _, cond := range c.moved {
		if cond != nil {
			cond.Broadcast()
		}
	}
}

// wait blocks until something has moved.
func (c *client) wait(ev host.WaitEvent) {
	if c.moved[ev] == nil {
		c.moved[ev] = c.m.NewCond(ev)
	}
	c.moved[ev].Wait()
}

// await sends what the log has, and blocks until all current zones have it up to seq.
func (c *client) await(seq uint64, ev host.WaitEvent) {
	c.home.feed()
	for c.acked() < seq {
		c.wait(ev)
	}

	if c.cfg.Acknowledged != nil {
		c.cfg.Acknowledged(Position{c.epoch, seq})
	}
}

// writeBack sends what is dirty from time to time, as an operating system does.
func (c *client) writeBack() {
	for {
		c.m.Sleep(c.cfg.Writeback)
		c.flushAll()
		c.home.feed()
	}
}

func (c *client) flushAll() {
	for _, i := range c.inodes {
		i.flush()
	}
	c.flushNames()
}

func (c *client) flushNames() {
	for i := range c.changes {
		c.append(&c.changes[i])
	}
	c.changes = c.changes[:0]
}

// fetch reads bytes of a file from the volume: fewer where it ends there.
func (c *client) fetch(i *inode, off int64, n int, ev host.WaitEvent) ([]byte, error) {
	c.read++
	r := &read{id: c.read, file: i.id, off: off, n: n, at: i.last, cond: c.m.NewCond(ev)}
	c.reads = append(c.reads, r)
	c.home.feed()
	c.request(r)
	for !r.done {
		r.cond.Wait()
	}
	return r.data, r.err
}

func (c *client) request(r *read) {
	if l := c.home.link; l != nil {
		l.send(&message{kind: msgRead, id: r.id, file: r.file, off: r.off, n: uint32(r.n), at: r.at})
	}
}

// askAgain repeats on a new connection what the old one left open.
func (c *client) askAgain() {
	for _, r := range c.reads {
		c.request(r)
	}
}

// answer is a handler.
func (c *client) answer(m *message) error {
	k := slices.IndexFunc(c.reads, func(r *read) bool { return r.id == m.id })
	if k < 0 || m.kind != msgData && m.kind != msgFailed || m.kind == msgData && len(m.body) > c.reads[k].n {
		return c.strange(m)
	}
	r := c.reads[k]
	c.reads = slices.Delete(c.reads, k, k+1)
	if r.done = true; m.kind == msgData {
		r.data = slices.Clone(m.body)
	} else {
		r.err = fmt.Errorf("volume %s: %w: %w", c.cfg.Volume, errkind.Decode(m.body), host.ErrIO)
	}
	r.cond.Signal()
	return nil
}
