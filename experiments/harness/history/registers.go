package history

import (
	"cmp"
	"slices"

	"tornpage/checkers"
)

var registerKinds = map[string]checkers.Kind{
	"read": checkers.Get, "get": checkers.Get, "r": checkers.Get,
	"write": checkers.Put, "put": checkers.Put, "set": checkers.Put, "w": checkers.Put, "delete": checkers.Put,
	"cas": checkers.CAS,
}

// otherWorkloads names the Jepsen workloads that cannot be checked, by a function of theirs.
var otherWorkloads = map[string]string{
	"transfer": "bank", "add": "set or counter", "inc": "counter", "enqueue": "queue", "dequeue": "queue", "drain": "queue",
	"acquire": "lock", "release": "lock", "send": "Kafka", "poll": "Kafka", "broadcast": "broadcast", "generate": "unique ID",
}

const supportedWorkloads = "only registers (read, write, cas, delete) and transactions (r, w, append) can be checked"

func rejectOtherWorkloads(events []*event) error {
	for _, e := range events {
		if workload := otherWorkloads[e.f]; workload != "" && !isTransactionEvent(e) {
			return lineError(e.line, "function %q belongs to a %s test; %s", e.f, workload, supportedWorkloads)
		}
	}
	return nil
}

// observesNothing reports whether an operation is a read without a result.
func observesNothing(o *operation) bool {
	return registerKinds[o.f] == checkers.Get && o.outcome != checkers.Committed
}

// provesKeyTuples reports whether an operation can only be meant as [key value], the
// form of jepsen.independent: a read invoked with [key nil], or a cas of [key [old new]].
func provesKeyTuples(o *operation) bool {
	key, v, ok := o.argument.pair()
	if !ok || o.key != "" {
		return false
	}
	_, _, nested := v.pair()
	return registerKinds[o.f] == checkers.Get && v.isNil() || o.f == "cas" && nested && !key.isVector() && !key.isNil()
}

// nestFlatCAS rewrites each cas of [key old new] as [key [old new]]. No other form of cas has three elements.
func nestFlatCAS(ops []*operation) {
	nest := func(v value) value {
		if !v.isVector() || count(v) != 3 {
			return v
		}
		items := slices.Collect(v.items())
		return "[" + items[0] + " [" + items[1] + " " + items[2] + "]]"
	}
	for _, o := range ops {
		if o.f == "cas" && o.key == "" {
			o.value, o.argument = nest(o.value), nest(o.argument)
		}
	}
}

// usesKeyTuples decides whether the values have the form [key value].
func (f *file) usesKeyTuples(ops []*operation, opt Options) bool {
	if opt.SingleRegister {
		return false
	} else if slices.ContainsFunc(ops, provesKeyTuples) {
		return true
	}
	for _, o := range ops {
		if _, _, ok := o.value.pair(); o.key != "" || o.f == "cas" || !ok && !observesNothing(o) && o.f != "delete" {
			return false
		}
	}
	if !slices.ContainsFunc(ops, func(o *operation) bool { return o.value.isVector() }) {
		return false
	}
	f.warn("every value is a pair, and was read as [key value]; if one register holds the pairs, use --single-register")
	return true
}

// splitKeyTuples moves the key of each operation out of its value.
func splitKeyTuples(ops []*operation) error {
	for _, o := range ops {
		key, v, ok := o.value.pair()
		invokedKey, invokedValue, invokedPair := o.argument.pair()
		switch {
		case o.key != "":
			return lineError(o.line, "this operation has a key, but others have values of the form [key value]")
		case !ok && observesNothing(o):
			o.key, o.value = "nil", "nil"
		case !ok && o.f == "delete" && !o.value.isNil():
			o.key, o.value, o.argument = o.value, "", ""
		case !ok:
			return lineError(o.line, "value %.60q, want [key value] as in the other operations", o.value)
		case invokedPair && invokedKey.String() != key.String():
			return lineError(o.line, "the operation is invoked on key %.40v, but completes on key %.40v", invokedKey, key)
		default:
			o.key, o.value, o.argument = key, v, invokedValue
		}
	}
	return nil
}

// rejectCollectionReads refuses a history whose reads return collections that no write
// can have stored, such as the balances of a bank test.
func rejectCollectionReads(ops []*operation, initial value) error {
	var read *operation
	hint := "; if registers start with that value, pass it with --initial"
	for _, o := range ops {
		written := o.value
		switch registerKinds[o.f] {
		case checkers.Get:
			if o.outcome == checkers.Committed && o.value.isCollection() && o.value.String() != initial.String() {
				if read = cmp.Or(read, o); hint != "" && o.value.String() != read.value.String() {
					hint = ""
				}
			}
			continue
		case checkers.CAS:
			_, written, _ = written.pair()
		}
		if written.isCollection() {
			return nil
		}
	}
	if read == nil {
		return nil
	}
	return lineError(read.line, "this read returns %s, but no operation writes a collection, so this looks like a bank or set test; %s%s",
		shorten(read.value.String(), 60), supportedWorkloads, hint)
}

func (f *file) convertRegisters(ops []*operation, initial value, opt Options) error {
	for _, o := range ops {
		if o.f == "" {
			return lineError(o.line, `the field f is missing; want a record such as {"process": 0, "f": "write", "key": "x", "value": 1, "call": 10, "return": 25}`)
		}
		if registerKinds[o.f] == 0 {
			return lineError(o.line, "function %.40q is not supported; %s", o.f, supportedWorkloads)
		}
	}
	if !opt.SingleRegister {
		nestFlatCAS(ops)
	}
	if f.usesKeyTuples(ops, opt) {
		if err := splitKeyTuples(ops); err != nil {
			return err
		}
	}
	if err := rejectCollectionReads(ops, initial); err != nil {
		return err
	}
	f.registers = &checkers.History{Ops: make([]checkers.Op, 0, len(ops))}
	keys, warned := map[int64]bool{}, false
	for _, o := range ops {
		if (o.key == "") != (ops[0].key == "") {
			return lineError(o.line, "either all operations have a key or none; compare line %d", ops[0].line)
		}
		op, err := f.convertRegisterOperation(o)
		if err != nil {
			return err
		}
		if !warned && op.Writes() && !o.argument.isNil() && o.argument != o.value && o.argument.String() != o.value.String() {
			warned = true
			f.warn("line %d: this %s is invoked with %.40v and completes with %.40v; as in Knossos, the completion's value counts", o.line, o.f, o.argument, o.value)
		}
		if !keys[op.Keys[0]] {
			keys[op.Keys[0]] = true
			f.registers.Initial = append(f.registers.Initial, checkers.KeyValue{Key: op.Keys[0], Value: f.names.intern(initial)})
		}
		f.registers.Ops = append(f.registers.Ops, op)
	}
	return nil
}

func (f *file) convertRegisterOperation(o *operation) (checkers.Op, error) {
	op := checkers.Op{ID: o.id, Client: o.client, Kind: registerKinds[o.f], Outcome: o.outcome, Call: o.call, Return: o.end}
	if op.Keys = []int64{int64(f.names.intern(onlyKey))}; o.key != "" {
		op.Keys[0] = int64(f.names.intern(o.key))
	}
	switch old, next, isPair := o.value.pair(); {
	case o.f == "delete":
		op.Values = []uint64{f.names.intern("nil")}
	case o.value == "" && !observesNothing(o):
		return op, lineError(o.line, "this %s has no value; write nil or null for an absent one", o.f)
	case op.Kind == checkers.Get:
		op.Results = []uint64{f.names.intern(o.value)}
	case op.Kind == checkers.Put:
		op.Values = []uint64{f.names.intern(o.value)}
	case !isPair:
		return op, lineError(o.line, "cas of %.60q, want [old new], [key [old new]] or [key old new]", o.value)
	default:
		op.Old, op.Values, op.OK = f.names.intern(old), []uint64{f.names.intern(next)}, o.outcome == checkers.Committed
	}
	return op, nil
}

// explainSurprisingRead adds a warning if the anomaly may come from a convention of the
// recorder: a read of nil, or of an initial value that was not declared.
func (f *file) explainSurprisingRead() {
	if f.names == nil || f.Verdict.Result != checkers.Broken || len(f.Verdict.Ops) == 0 {
		return
	}
	ops := f.registers.Ops
	culprit := ops[slices.IndexFunc(ops, func(o checkers.Op) bool { return o.ID == f.Verdict.Ops[0] })]
	seen := culprit.Old
	if culprit.Kind == checkers.Get {
		seen = culprit.Results[0]
	}
	switch {
	case culprit.Kind == checkers.Put:
	case culprit.Kind == checkers.Get && seen == f.names.intern("nil"):
		f.warn("a read of nil means here that the register is empty; Knossos accepts a read of nil in any state, and may call this history valid")
	case seen != f.registers.Initial[0].Value && !slices.ContainsFunc(ops, func(o checkers.Op) bool { return slices.Contains(o.Values, seen) }):
		f.warn("no operation writes %s; if registers start with that value, pass it with --initial", f.names.text(seen))
	}
}
