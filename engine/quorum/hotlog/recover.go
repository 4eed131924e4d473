package hotlog

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/engine/host"
)

// Open recovers the log of a disk, which may hold other files too: it calls
// each with every chunk that survived, in order; b is valid during the call.
// What a crash left half written behind the last synced chunk is cut off. It
// blocks. An error means that the log is not usable as it is; a crash at any
// point of it leaves a log that the next Open opens.
func Open(m host.Machine, disk host.Disk, cfg Config, each func(at Pos, b []byte) error) (*Log, error) {
	l := &Log{m: m, disk: disk, cfg: cfg.withDefaults(),
		more: m.NewCond(host.WaitWALWriter), moved: m.NewCond(host.WaitWALSync), dropping: host.NewLatch(m, host.WaitWork)}
	if err := l.find(); err != nil {
		return nil, fmt.Errorf("hotlog: %w", err)
	}
	r := recovery{l: l, each: each, walk: walk{at: l.files[0].start}}
	if err := r.run(); err != nil {
		return nil, fmt.Errorf("hotlog: open: %w", err)
	}
	return l, nil
}

// find opens the files, or makes the first one.
func (l *Log) find() error {
	names, err := l.disk.List()
	if err != nil {
		return fmt.Errorf("list the directory: %w", err)
	}
	for _, name := range names { // sorted, and so are their places
		start, ours := startOf(name)
		if !ours {
			continue
		}
		f, err := l.disk.Open(name, host.ClassWAL, false)
		if err != nil {
			return fmt.Errorf("open %s: %w", name, err)
		}
		l.files = append(l.files, &logFile{start: start, f: f})
	}
	if len(l.files) == 0 {
		return l.create(first)
	}
	return nil
}

// recovery is one Open.
type recovery struct {
	l      *Log
	each   func(at Pos, b []byte) error
	synced Pos // all below was durable: that much is proven
	walk   walk
	buf    []byte
	last   int  // the file that the log ends in
	cut    bool // something lies behind the end
	opened bool // the last chunk found is an opening
}

func (r *recovery) run() error {
	if err := r.prove(); err != nil {
		return err
	}
	for i := range r.l.files {
		goesOn, err := r.file(i)
		if err != nil {
			return err
		}
		if !goesOn {
			break
		}
	}
	return r.begin()
}

// load reads the i-th file whole, up to where the next one begins.
func (r *recovery) load(i int) (start, end Pos, err error) {
	start, end = r.l.files[i].start, ^Pos(0)
	if i+1 < len(r.l.files) {
		end = r.l.files[i+1].start
	}
	r.buf, err = r.l.files[i].load(r.buf, start, end)
	r.l.m.Charge(host.WorkRecordBytes, (len(r.buf)+63)/64)
	return start, end, err
}

// prove finds the highest begin of a write: the last file that has a chunk
// tells.
func (r *recovery) prove() error {
	for i := len(r.l.files) - 1; i >= 0 && r.synced == 0; i-- {
		start, _, err := r.load(i)
		if err != nil {
			return err
		}
		for w := (walk{data: r.buf, start: start, at: start}); w.more(); {
			if c, ok := w.next(); ok {
				r.synced = max(r.synced, c.base)
			} else {
				w.skip(start + Pos(len(r.buf)))
			}
		}
	}
	return nil
}

// file takes in the i-th file. It gives false where the log ends.
func (r *recovery) file(i int) (goesOn bool, err error) {
	start, end, err := r.load(i)
	if err != nil {
		return false, err
	}
	w := &r.walk
	if w.at != start { // a file is missing in between, or the end of one
		if w.at < r.synced {
			r.lose(w.at)
			w.at, w.linked = min(start, r.synced), false
		}
		if w.at != start {
			r.cut = true
			return false, nil
		}
	}
	r.last = i
	w.data, w.start = r.buf, start
	goesOn, err = r.chunks(end)
	if err != nil {
		return false, err
	}
	return goesOn, r.write(start)
}

// chunks hands out the chunks of a file.
func (r *recovery) chunks(end Pos) (goesOn bool, err error) {
	for w := &r.walk; w.more(); {
		c, ok := w.next()
		if ok {
			r.opened = c.opening
		}
		switch {
		case ok && !c.opening:
			if err := r.each(c.at, c.body); err != nil {
				return false, fmt.Errorf("the chunk at %d: %w", c.at, err)
			}
		case ok: // an opening is nobody's
		case w.at < r.synced:
			// Not beyond what is proven: the write that begins there may have
			// lost its first chunks and kept later ones.
			r.lose(w.at)
			w.skip(min(end, r.synced))
		case torn(w.data[w.at-w.start:], w.at, int(w.at-w.start)):
			r.cut = true
			return false, nil
		default:
			r.lose(w.at)
			w.skip(min(end, w.start+Pos(len(w.data)&^(align-1))))
		}
	}
	return true, nil
}

// lose takes note of damage: once of each stretch in a file.
func (r *recovery) lose(at Pos) {
	r.opened = false
	if n := len(r.l.lost); n > 0 && !r.walk.linked && at > r.walk.start {
		return
	}
	r.l.lost = append(r.l.lost, at)
	r.l.m.Logf("hotlog: damaged at position %d, which was durable; the log goes on behind it: fetch from the peers what is missing", at)
	r.l.m.Mark("hotlog.damaged")
}

// write writes again what was not proven to be synced. It may only be in the
// machine's cache: after a kill, or, worse, after a failed sync, behind which
// the next one succeeds and proves nothing unless the bytes are written anew.
//
// It also writes damage back, because it may only have been misread. The caller acts on
// the loss, by discarding pages for example, so those chunks must not return (rule HL6).
func (r *recovery) write(start Pos) error {
	w := &r.walk
	from := max(r.synced, start)
	if i := slices.IndexFunc(r.l.lost, func(at Pos) bool { return at >= start }); i >= 0 {
		from = min(from, r.l.lost[i])
	}
	if w.at <= from {
		return nil
	}
	return r.l.files[r.last].put(w.data[from-start:w.at-start], from)
}

// begin removes what lies behind the end and writes an opening there, unless the
// last Open has left one.
//
// If damage was found, the opening comes first: what lies behind may be all that
// proves it. Else it comes last: nothing but log is ever behind an opening, and what
// cannot be read there is judged by that (torn.go).
//
// Not one opening more each time: what is to be removed may be as near as the
// next chunk, and boots that all die here would write over it.
func (r *recovery) begin() error {
	l, f := r.l, r.l.files[r.last]
	l.end, l.sum = r.walk.at, r.walk.prev
	if err := l.disk.SyncDir(); err != nil { // an opening proves that the files are there too
		return fmt.Errorf("sync the directory: %w", err)
	}
	steps := []func(*logFile) error{r.cutBehind, r.vouch}
	if len(l.lost) > 0 {
		slices.Reverse(steps)
	}
	for _, step := range steps {
		if err := step(f); err != nil {
			return err
		}
	}
	l.turn, l.durable, l.gather.start = f.start, l.end, l.end
	return nil
}

// vouch writes an opening at the end of the log, in f.
func (r *recovery) vouch(f *logFile) error {
	if r.opened {
		return nil
	}
	l := r.l
	number := l.m.Rand("hotlog.opening", 0)
	b := append(make([]byte, headerSize), padding[:]...)
	sum := seal(b[:headerSize], opening|uint32(number.N(opening)), l.end, l.end, l.sum, 0)
	switch err := f.put(b, l.end); {
	case err == nil:
		l.end, l.sum = l.end+Pos(len(b)), sum
	case errors.Is(err, host.ErrNoSpace):
		// Without it less damage can be proven, but a node that could not
		// open its log could never drop any of it.
		l.m.Logf("hotlog: opened without room for another write; drop what is not needed before anything is appended: %v", err)
	default:
		return err
	}
	return nil
}

// cutBehind removes what lies behind the end of the log in its last file, f.
func (r *recovery) cutBehind(f *logFile) error {
	if !r.cut {
		return nil
	}
	l := r.l
	l.m.Logf("hotlog: the log ends at position %d; what was half written behind it is cut off", l.end)
	l.m.Mark("hotlog.tail-cut")
	if err := f.f.Truncate(int64(l.end - f.start)); err != nil {
		return fmt.Errorf("truncate %s: %w", fileName(f.start), err)
	}
	if err := f.f.Sync(); err != nil {
		return fmt.Errorf("sync %s: %w", fileName(f.start), err)
	}
	i := slices.Index(l.files, f) + 1
	for _, old := range l.files[i:] {
		if err := old.f.Close(); err != nil {
			return fmt.Errorf("close %s: %w", fileName(old.start), err)
		}
		if err := l.disk.Remove(fileName(old.start)); err != nil {
			return fmt.Errorf("remove %s: %w", fileName(old.start), err)
		}
	}
	l.files = l.files[:i]
	if err := l.disk.SyncDir(); err != nil {
		return fmt.Errorf("sync the directory: %w", err)
	}
	return nil
}
