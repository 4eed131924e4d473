package backup

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/page"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// Snapshot names a copy of a group's pages as of At. Taken is when it was complete,
// to the microsecond, by the clock of the node that made it.
type Snapshot struct {
	At    wal.LSN
	Taken time.Time
}

func (s Snapshot) name() string { return word(s.At) + "-" + word(uint64(s.Taken.UnixMicro())) }

// PartPages is how many pages a part has at most: 256 KiB.
const PartPages = 32

// Volume is the backup of one volume. Its errors are those of package objects.
type Volume struct {
	m      host.Machine
	c      *objects.Client
	prefix string
}

// New gives a volume's backup; nothing is asked yet.
func New(m host.Machine, service objects.Config, prefix string) *Volume {
	return &Volume{m: m, c: objects.NewClient(m, service), prefix: prefix}
}

func (v *Volume) logs(group uint32) string { return fmt.Sprintf("%s/log/%08x/", v.prefix, group) }

func (v *Volume) index(group uint32) string { return fmt.Sprintf("%s/index/%08x/", v.prefix, group) }

func (v *Volume) from(group uint32) string { return fmt.Sprintf("%s/from/%08x/", v.prefix, group) }

func (v *Volume) pins(group uint32) string { return fmt.Sprintf("%s/pins/%08x/", v.prefix, group) }

func (v *Volume) part(group uint32, part uint64) string {
	return fmt.Sprintf("%s/pages/%08x/", v.prefix, group) + word(part)
}

func (v *Volume) history() string { return v.prefix + "/history/" }

// word is a number as keys have it, so that keys sort as numbers do.
func word[T ~uint64](v T) string { return fmt.Sprintf("%016x", uint64(v)) }

// words reads numbers with a minus between them.
func words[T ~uint64](text string, to ...*T) bool {
	parts := strings.Split(text, "-")
	if len(parts) != len(to) {
		return false
	}
	for i, p := range parts {
		v, err := strconv.ParseUint(p, 16, 64)
		if err != nil || word(v) != p {
			return false
		}
		*to[i] = T(v)
	}
	return true
}

// logName begins with To, so that a list behind an LSN has all stretches that
// lead beyond it.
func logName(l Log) string { return word(l.To) + "-" + word(l.From) + "-" + word(l.Upto) }

// PutLog puts a stretch of a group's log.
func (v *Volume) PutLog(group uint32, l Log, entries []byte) error {
	return v.c.Put(v.logs(group)+logName(l), entries)
}

// DropNote deletes a stretch without entries, once a newer one says more.
func (v *Volume) DropNote(group uint32, l Log) error { return v.c.Delete(v.logs(group) + logName(l)) }

// Logs lists the stretches that end at an LSN or behind it.
func (v *Volume) Logs(group uint32, from wal.LSN) (logs []Log, err error) {
	prefix := v.logs(group)
	keys, err := v.c.List(prefix, prefix+word(from))
	for _, k := range keys {
		var l Log
		if !words(strings.TrimPrefix(k, prefix), &l.To, &l.From, &l.Upto) {
			return nil, fmt.Errorf("backup: %q does not name a stretch of log; remove it if it is none", k)
		}
		logs = append(logs, l)
	}
	return logs, err
}

// Entries gets what a stretch has.
func (v *Volume) Entries(group uint32, l Log) (entries []wire.Entry, err error) {
	key := v.logs(group) + logName(l)
	b, err := v.c.Get(key)
	if err != nil {
		return nil, err
	}
	for at := l.From; len(b) > 0; {
		var e wire.Entry
		if e, b, err = wire.NextEntry(b); err != nil {
			return nil, fmt.Errorf("backup: %s: %w", key, err)
		}
		if e.Prev() != at {
			return nil, fmt.Errorf("backup: %s: the entry at %v follows %v, want %v", key, e.LSN(), e.Prev(), at)
		}
		at, entries = e.End(), append(entries, e)
	}
	if n := len(entries); n > 0 && entries[n-1].End() != l.To || n == 0 && l.From != l.To {
		return nil, fmt.Errorf("backup: %s: its %d entries end elsewhere", key, n)
	}
	return entries, nil
}

// Snapshots lists those of a group, the oldest first.
func (v *Volume) Snapshots(group uint32) (list []Snapshot, err error) {
	return v.snapshots(group, "")
}

func (v *Volume) snapshots(group uint32, begin string) (list []Snapshot, err error) {
	prefix := v.index(group)
	keys, err := v.c.List(prefix+begin, "")
	for _, k := range keys {
		var at, taken uint64
		if !words(strings.TrimPrefix(k, prefix), &at, &taken) {
			return nil, fmt.Errorf("backup: %q does not name a snapshot; remove it if it is none", k)
		}
		list = append(list, Snapshot{wal.LSN(at), time.UnixMicro(int64(taken)).UTC()})
	}
	return list, err
}

// PutIndex completes a snapshot.
func (v *Volume) PutIndex(group uint32, x *Index) error {
	return v.c.Put(v.index(group)+Snapshot{x.At, v.m.Wall()}.name(), x.Encode())
}

// Index gets the index of a snapshot as of an LSN. Two nodes may have made one:
// either will do.
func (v *Volume) Index(group uint32, at wal.LSN) (x Index, err error) {
	list, err := v.snapshots(group, word(at))
	if err != nil {
		return x, err
	}
	if len(list) == 0 {
		return x, fmt.Errorf("backup: %s%s: %w", v.index(group), word(at), objects.ErrNotFound)
	}
	return v.read(group, list[len(list)-1])
}

func (v *Volume) read(group uint32, s Snapshot) (x Index, err error) {
	key := v.index(group) + s.name()
	b, err := v.c.Get(key)
	if err != nil {
		return x, err
	}
	if x, err = DecodeIndex(b); err != nil {
		return x, fmt.Errorf("backup: %s: %w", key, err)
	}
	x.At = s.At
	return x, nil
}

// PutPart puts pages, one behind the other.
func (v *Volume) PutPart(group uint32, part uint64, pages []byte) error {
	return v.c.Put(v.part(group, part), pages)
}

// Pages gets the pages of a run, one behind the other.
func (v *Volume) Pages(group uint32, r Run) ([]byte, error) {
	key, size := v.part(group, r.Part), int(r.Count)*page.Size
	b, err := v.c.GetRange(key, int(r.Slot)*page.Size, size)
	if err == nil && len(b) != size {
		err = fmt.Errorf("backup: %s has %d bytes from page %d on, want %d", key, len(b), r.Slot, size)
	}
	return b, err
}

// PutHistory puts what the writer of the last of its epochs has found to count, and
// deletes what earlier ones have: it is part of that.
func (v *Volume) PutHistory(spans []wire.Span) error {
	key := v.history() + word(spans[len(spans)-1].Epoch)
	if err := v.c.Put(key, EncodeHistory(spans)); err != nil {
		return err
	}
	keys, err := v.c.List(v.history(), "")
	for _, k := range keys {
		if k < key && err == nil {
			err = v.c.Delete(k)
		}
	}
	return err
}

// History gets the newest: each one has all that earlier ones say. None: nil.
func (v *Volume) History() ([]wire.Span, error) {
	for {
		keys, err := v.c.List(v.history(), "")
		if err != nil || len(keys) == 0 {
			return nil, err
		}
		last := keys[len(keys)-1]
		b, err := v.c.Get(last)
		if errors.Is(err, objects.ErrNotFound) {
			continue // a newer one has taken its place
		} else if err != nil {
			return nil, err
		}
		spans, err := DecodeHistory(b)
		if err != nil {
			return nil, fmt.Errorf("backup: %s: %w", last, err)
		}
		return spans, nil
	}
}
