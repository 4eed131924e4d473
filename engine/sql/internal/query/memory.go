package query

import (
	"slices"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
)

// Estimated sizes in bytes. TestMemoryEstimates compares them with the heap.
const (
	valueOverhead = 40   // a row.Value
	entryOverhead = 96   // an entry of a map or growing slice, without its key's bytes
	exprBytes     = 320  // a bound expression
	operatorBytes = 480  // a comparison or function call, with conversions of its operands
	slotBytes     = 512  // a slot, with the column that names it
	queryBytes    = 2048 // the plan nodes of one query level
)

// reserve accounts for memory of the plan.
func (b *binder) reserve(size int) bool { return b.Err == nil && b.Check(b.plan.ctx.Memory.Grow(size)) }

// reserveTree accounts for the parse tree of SQL from the catalog.
func (b *binder) reserveTree(source string) bool {
	size, err := syntax.TreeBytes(source)
	return b.Check(err) && b.reserve(size)
}

// reserve accounts for memory that the statement keeps.
func (x *execution) reserve(size int) bool { return x.Err == nil && x.Check(x.Memory.Grow(size)) }

// memoryMark is the memory of an execution at some moment.
type memoryMark struct{ total, lasting int }

func (x *execution) mark() memoryMark { return memoryMark{x.Memory.Statement(), x.lasting} }

// release frees what was reserved since a mark, except what lasts for the whole execution.
func (x *execution) release(m memoryMark) { x.Memory.ShrinkTo(m.total + x.lasting - m.lasting) }

// makeLasting protects what was reserved since a mark from release.
func (x *execution) makeLasting(m memoryMark) { x.lasting = m.lasting + x.Memory.Statement() - m.total }

// producer identifies an expression or a scan. Each has at most one result in use at a
// time, apart from copies that keep makes, so its largest result bounds its memory.
type producer struct{ _ byte }

// minTracked is the size below which the estimates of the plan cover a result.
const minTracked = 4096

// track reserves memory for a result that is larger than the producer's earlier ones.
func (x *execution) track(p *producer, size int) bool {
	if size < minTracked || size <= x.largest[p] {
		return true
	}
	if x.largest == nil {
		x.largest = map[*producer]int{}
	}
	defer x.makeLasting(x.mark())
	growth := size - x.largest[p]
	x.largest[p] = size
	return x.reserve(growth)
}

// tracked wraps the evaluation of an expression whose results vary in size.
func tracked(eval func(*execution) row.Value) func(*execution) row.Value {
	p := new(producer)
	return func(x *execution) row.Value {
		if x.Err == nil {
			if v := eval(x); x.track(p, len(v.B)) {
				return v
			}
		}
		return row.Value{}
	}
}

// keep returns a copy of values, counted against the memory limit. It copies their bytes
// too, which may be a small part of a long string or of a scan's buffer.
func (x *execution) keep(values []row.Value) []row.Value {
	size := 0
	for i := range values {
		size += len(values[i].B)
	}
	kept := slices.Clone(values)
	if !x.reserve(valueOverhead*(len(values)+1) + size) {
		return kept
	}
	buffer := make([]byte, size)
	for i := range kept {
		if b := kept[i].B; b != nil {
			n := copy(buffer, b)
			kept[i].B, buffer = buffer[:n:n], buffer[n:]
		}
	}
	return kept
}

// appendKeys appends the values of expressions to the key of a hash table.
func (x *execution) appendKeys(key []byte, list []*expr) []byte {
	for i := 0; i < len(list) && x.Err == nil; i++ {
		if key = appendKey(key, list[i].eval(x)); len(key) > 2*maxValueBytes {
			x.Fail(pgerr.LimitExceeded, "a grouping or join key exceeds the limit of %d bytes", 2*maxValueBytes)
		}
	}
	return key
}

// holdNested moves what was reserved since a mark to the cache of nested plans.
func (x *execution) holdNested(m memoryMark) bool {
	size := x.Memory.Statement() - m.total
	if x.release(m); !x.Check(x.Memory.Hold(size)) {
		return false
	}
	x.nested.bytes += size
	return true
}
