package txn

import (
	"errors"
	"math"
	"slices"

	"tornpage/engine/page"
)

// ErrDependencies fails a serializable transaction that might fit into no serial order.
var ErrDependencies = errors.New("could not serialize access due to read/write dependencies among transactions")

// Predicate reports whether a search would find a row. The nil Predicate finds all.
type Predicate func(page.Tuple) bool

const (
	maxAccesses = 2048           // reads or writes per transaction and table; more count as the whole table
	notYet      = math.MaxUint64 // a time of serialClock
)

// serialXact is what is known of a serializable transaction. It is kept after the commit,
// until all that have overlapped with it have ended.
type serialXact struct {
	began, prepared, ended uint64
	reads                  map[page.Rel][]Predicate
	writes                 map[page.Rel][]page.Tuple // old and new versions; nil stands for any row

	// A reader precedes each concurrent writer of what it has searched for.
	before, after []*serialXact
	doomed        bool // it cannot commit, and so takes part in no cycle
}

func (t *Manager) tick() uint64 {
	t.serialClock++
	return t.serialClock
}

func (x *Xact) beginSerial() {
	x.serial = &serialXact{began: x.t.tick(), prepared: notYet, ended: notYet,
		reads: map[page.Rel][]Predicate{}, writes: map[page.Rel][]page.Tuple{}}
	x.t.serials = append(x.t.serials, x.serial)
}

// remember adds an access to a list. A full list gets the zero value, which matches everything.
func remember[T any](list []T, access T) []T {
	if len(list) == maxAccesses {
		clear(list[:1])
		return list
	}
	return append(list, access)
}

func (p Predicate) finds(version page.Tuple) bool { return p == nil || version == nil || p(version) }

// NoteRead records a search of a serializable transaction, as PostgreSQL's predicate locks do.
func (x *Xact) NoteRead(rel page.Rel, p Predicate) {
	reader := x.serial
	reader.reads[rel] = remember(reader.reads[rel], p)
	for _, writer := range x.t.serials {
		if reader.mayPrecede(writer) && slices.ContainsFunc(writer.writes[rel], p.finds) {
			reader.precede(writer, reader)
		}
	}
}

// NoteWrite records a version that the transaction is about to add or remove, if it is serializable.
func (x *Xact) NoteWrite(rel page.Rel, version page.Tuple) {
	writer := x.serial
	if writer == nil {
		return
	}

	writer.writes[rel] = remember(writer.writes[rel], slices.Clone(version))
	for _, reader := range x.t.serials {
		if reader.mayPrecede(writer) && slices.ContainsFunc(reader.reads[rel], func(p Predicate) bool { return p.finds(version) }) {
			reader.precede(writer, writer)
		}
	}
}

// mayPrecede reports whether two transactions overlap, and s is not yet known to precede the other.
func (s *serialXact) mayPrecede(other *serialXact) bool {
	return s != other && s.began < other.ended && other.began < s.ended && !slices.Contains(s.after, other)
}

// precede adds a dependency that a statement of actor has caused.
func (s *serialXact) precede(writer, actor *serialXact) {
	s.after, writer.before = append(s.after, writer), append(writer.before, s)
	s.resolve(actor)
	writer.resolve(actor)
}

// resolve dooms s if it is a pivot, or actor if s is already committing. Either will not meet
// the same dependencies when it is tried again.
func (s *serialXact) resolve(actor *serialXact) {
	switch {
	case !s.isPivot():
	case s.prepared == notYet:
		s.doomed = true
	default:
		actor.doomed = true
	}
}

// isPivot reports whether s is between two dependencies that could be part of a cycle. That takes
// an out that commits first of the three, and before the snapshot of an in that only reads.
// A commit becomes visible at some time between prepared and ended, so the tests assume the worst.
func (s *serialXact) isPivot() bool {
	for _, in := range s.before {
		deadline := min(s.ended, in.ended)
		if in.prepared != notYet && len(in.writes) == 0 {
			deadline = min(deadline, in.began)
		}

		commitsFirst := func(out *serialXact) bool { return !out.doomed && out.prepared < deadline }
		if !s.doomed && !in.doomed && slices.ContainsFunc(s.after, commitsFirst) {
			return true
		}
	}
	return false
}

// Doomed returns ErrDependencies if the transaction can no longer commit.
func (x *Xact) Doomed() error {
	if x.serial != nil && x.serial.doomed {
		return ErrDependencies
	}
	return nil
}

// PrepareCommit is the last check of a serializable transaction. Once it has passed, only others are doomed.
func (x *Xact) PrepareCommit() error {
	if s := x.serial; s != nil {
		s.prepared = x.t.tick()
		for _, reader := range s.before {
			reader.resolve(s)
		}
	}
	return x.Doomed()
}

// endSerial ends the transaction, and forgets those that can get no further dependency.
func (x *Xact) endSerial(committed bool) {
	if x.serial == nil {
		return
	}
	x.serial.ended, x.serial.doomed = x.t.tick(), !committed
	x.serial = nil

	oldest := uint64(notYet)
	if i := slices.IndexFunc(x.t.serials, func(s *serialXact) bool { return s.ended == notYet }); i >= 0 {
		oldest = x.t.serials[i].began
	}
	x.t.serials = slices.DeleteFunc(x.t.serials, func(s *serialXact) bool {
		obsolete := s.ended < oldest || s.ended != notYet && s.doomed
		if obsolete { // its neighbors still need its times, but must not keep all of history alive
			s.before, s.after = nil, nil
		}
		return obsolete
	})
}
