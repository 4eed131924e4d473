package history

import (
	"slices"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
)

// step is a micro-operation of a transaction, such as [:append :x 1].
type step struct {
	kind       isolation.Kind // Read for lists too; 0 if the value is not a step
	key, value value
}

func parseStep(v value) (s step) {
	var f value
	if !v.unpack(&f, &s.key, &s.value) {
		return step{}
	}
	switch f.word() {
	case "r", "read":
		s.kind = isolation.Read
	case "w", "write":
		s.kind = isolation.Write
	case "append":
		s.kind = isolation.Append
	}
	return s
}

func isTransaction(f string, v value) bool {
	if f == "txn" || !v.isVector() {
		return f == "txn"
	}
	for item := range v.items() {
		if parseStep(item).kind != 0 {
			return true
		}
	}
	return false
}

// findRegisters checks the form of the transactions, and returns the keys that are
// registers. All other keys are lists.
func (f *file) findRegisters(ops []*operation, initial value) (map[uint64]bool, error) {
	registers := map[uint64]bool{}
	for _, o := range ops {
		wellFormed := o.value.isVector() || o.value.isNil() && o.outcome != checkers.Committed
		for item := range o.value.items() {
			s := parseStep(item)
			if s.kind == isolation.Write && s.value.String() == initial.String() {
				return nil, lineError(o.line, "%.60v writes the initial value; in transactions, written values must be unique", item)
			}
			if s.kind == isolation.Write || s.kind == isolation.Read && !s.value.isNil() && !s.value.isVector() {
				registers[f.names.intern(s.key)] = true
			}
			wellFormed = wellFormed && s.kind != 0
		}
		if !wellFormed {
			return nil, lineError(o.line, "transaction %.60q, want steps such as [[:r key value] [:w key value] [:append key element]]", o.value)
		}
	}
	return registers, nil
}

func (f *file) convertTransactions(ops []*operation, initial value) error {
	registers, err := f.findRegisters(ops, initial)
	if err != nil {
		return err
	}
	f.transactions = &isolation.History{Txns: make([]isolation.Txn, 0, len(ops))}
	unwritten, lists := f.names.intern(initial), listPool{}
	var steps []isolation.Op
	var elements []uint64
	for _, o := range ops {
		steps = steps[:0]
		for item := range o.value.items() {
			s := parseStep(item)
			key := f.names.intern(s.key)
			op := isolation.Op{Kind: s.kind, Key: int64(key)}
			switch {
			case s.kind == isolation.Read && o.outcome != checkers.Committed:
				continue // it has no result
			case s.kind == isolation.Read && !registers[key]:
				elements = elements[:0]
				for element := range s.value.items() {
					elements = append(elements, f.names.intern(element))
				}
				op.Kind, op.List = isolation.ReadList, lists.store(key, elements)
			default:
				if op.Value = f.names.intern(s.value); s.kind == isolation.Read && op.Value == unwritten {
					op.Value = 0
				}
			}
			steps = append(steps, op)
		}
		f.transactions.Txns = append(f.transactions.Txns,
			isolation.Txn{ID: o.id, Session: o.client, Outcome: o.outcome, Call: o.call, Return: o.end, Ops: slices.Clone(steps)})
	}
	return nil
}

// listPool holds the longest list that was read of each key. Most reads are prefixes of
// it and share its memory.
type listPool map[uint64][]uint64

// store returns a copy of a list that must not be modified.
func (p listPool) store(key uint64, list []uint64) []uint64 {
	longest := p[key]
	n := min(len(list), len(longest))
	if !slices.Equal(list[:n], longest[:n]) {
		return slices.Clone(list)
	}
	if len(list) > n {
		longest = append(longest, list[n:]...)
		p[key] = longest
	}
	return slices.Clip(longest[:len(list)])
}
