package isolation_test

import (
	"maps"
	"slices"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
)

// possible tries all ways in which a store could have run the transactions, and
// says whether one gives their answers. It is the slow twin of Check: the levels
// are written down here a second time, as what a store does.
func possible(h *isolation.History, opt isolation.Options) bool {
	var certain, open []int
	for t := range h.Txns {
		switch h.Txns[t].Outcome {
		case checkers.Committed:
			certain = append(certain, t)
		case checkers.Unknown, checkers.Pending:
			open = append(open, t)
		}
	}
	for subset := range 1 << len(open) {
		p := &play{h: h, opt: opt, at: make([]int, len(h.Txns)), snaps: make([]map[int64][]uint64, len(h.Txns)),
			data: map[int64][]uint64{}, locks: map[int64]int{}}
		p.txns = slices.Clone(certain)
		for i, t := range open {
			if subset>>i&1 == 1 {
				p.txns = append(p.txns, t)
			}
		}
		if p.any() {
			return true
		}
	}
	return false
}

// play is a store at work. A key has the list of all its values: the last is
// what a register holds.
type play struct {
	h     *isolation.History
	opt   isolation.Options
	txns  []int
	at    []int                // by transaction: moments that have passed
	snaps []map[int64][]uint64 // by transaction: what it relies on, by key
	data  map[int64][]uint64   // committed
	locks map[int64]int        // key to writer, plus one
}

func (p *play) level(t int) isolation.Level {
	for _, l := range []isolation.Level{p.h.Txns[t].Level, p.opt.Level} {
		if l != 0 {
			return l
		}
	}
	return isolation.Serializable
}

func (p *play) moments(t int) int {
	switch p.level(t) {
	case isolation.ReadCommitted:
		return len(p.statements(t)) + 1
	case isolation.RepeatableRead:
		return 2
	}
	return 1
}

// statements are the operations of each statement.
func (p *play) statements(t int) (all [][]int) {
	for i, op := range p.h.Txns[t].Ops {
		if n := len(all); op.Same && n > 0 {
			all[n-1] = append(all[n-1], i)
		} else {
			all = append(all, []int{i})
		}
	}
	return all
}

// any reports whether some order of the moments that are left fits.
func (p *play) any() bool {
	done := true
	for _, t := range p.txns {
		if p.at[t] == p.moments(t) {
			continue
		}
		done = false
		if p.at[t] == 0 && !p.mayBegin(t) {
			continue
		}
		data, locks, snap := maps.Clone(p.data), maps.Clone(p.locks), maps.Clone(p.snaps[t])
		if p.moment(t) {
			p.at[t]++
			if p.any() {
				return true
			}
			p.at[t]--
		}
		p.data, p.locks, p.snaps[t] = data, locks, snap
	}
	return done
}

func (p *play) mayBegin(t int) bool {
	return !slices.ContainsFunc(p.txns, func(u int) bool {
		a, b := &p.h.Txns[u], &p.h.Txns[t]
		first := p.opt.Order == isolation.RealTime && a.Return < b.Call ||
			p.opt.Order == isolation.Sessions && a.Session == b.Session && a.Call < b.Call
		return first && p.at[u] < p.moments(u)
	})
}

func (p *play) moment(t int) bool {
	ops := p.h.Txns[t].Ops
	last := p.at[t] == p.moments(t)-1
	switch l := p.level(t); {
	case l == isolation.ReadCommitted && !last:
		for _, i := range p.statements(t)[p.at[t]] {
			if !p.statement(t, i) {
				return false
			}
		}
		return true
	case l == isolation.ReadCommitted:
		return p.commit(t)
	case l == isolation.RepeatableRead && !last:
		p.snaps[t] = maps.Clone(p.data)
		return true
	case l == isolation.Serializable:
		p.snaps[t] = maps.Clone(p.data)
	}
	for i := range ops { // all against the snapshot
		if !p.answer(t, i, p.snaps[t][ops[i].Key]) {
			return false
		}
	}
	return p.commit(t)
}

// statement does an operation of a transaction at read committed.
func (p *play) statement(t, i int) bool {
	op := &p.h.Txns[t].Ops[i]
	if op.Kind == isolation.Write || op.Kind == isolation.Append {
		if l := p.locks[op.Key]; l != 0 && l != t+1 {
			return false
		}
		p.locks[op.Key] = t + 1
	}
	if op.Locked {
		if p.snaps[t] == nil {
			p.snaps[t] = map[int64][]uint64{}
		}
		if old, ok := p.snaps[t][op.Key]; ok && len(old) != len(p.data[op.Key]) {
			return false
		}
		p.snaps[t][op.Key] = p.data[op.Key]
	}
	return p.answer(t, i, p.data[op.Key])
}

// answer compares a read with what the key held, and what the transaction had
// written there.
func (p *play) answer(t, i int, held []uint64) bool {
	op := &p.h.Txns[t].Ops[i]
	held = slices.Clone(held)
	for _, w := range p.h.Txns[t].Ops[:i] {
		if w.Key == op.Key && (w.Kind == isolation.Write || w.Kind == isolation.Append) {
			held = append(held, w.Value)
		}
	}
	switch {
	case op.Kind == isolation.ReadList:
		return slices.Equal(held, op.List)
	case op.Kind == isolation.Read && len(held) == 0:
		return op.Value == 0
	case op.Kind == isolation.Read:
		return held[len(held)-1] == op.Value
	}
	return true
}

// commit holds what was locked or written against what changed meanwhile.
func (p *play) commit(t int) bool {
	ops := p.h.Txns[t].Ops
	for i := range ops {
		op := &ops[i]
		writes := op.Kind == isolation.Write || op.Kind == isolation.Append
		if (op.Locked || writes && p.level(t) != isolation.ReadCommitted) && len(p.snaps[t][op.Key]) != len(p.data[op.Key]) {
			return false
		}
		if l := p.locks[op.Key]; writes && l != 0 && l != t+1 {
			return false
		}
	}
	for i := range ops {
		op := &ops[i]
		if op.Kind == isolation.Write || op.Kind == isolation.Append {
			p.data[op.Key] = append(slices.Clone(p.data[op.Key]), op.Value)
			delete(p.locks, op.Key)
		}
	}
	return true
}
