package checkers

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// someOrderFits tries all orders of the operations on keys 0 and 1.
func someOrderFits(ops []Op, values [2]uint64) bool {
	for i, o := range ops {
		next := values
		fits := !slices.ContainsFunc(ops, func(p Op) bool { return p.Return < o.Call })
		for n, k := range o.Keys {
			fits = fits && (!o.Reads() || values[k] == o.Results[n]) && (o.Kind != CAS || (values[k] == o.Old) == o.OK)
			if o.Writes() && o.OK {
				next[k] = o.Values[n]
			}
		}
		if fits && someOrderFits(slices.Concat(ops[:i], ops[i+1:]), next) {
			return true
		}
	}
	return !slices.ContainsFunc(ops, func(o Op) bool { return o.Outcome == Committed })
}

func TestRepeatedValuesAgainstAllOrders(t *testing.T) {
	operation := rapid.Custom(func(t *rapid.T) Op {
		o := Op{Kind: rapid.SampledFrom([]Kind{Put, Get, CAS, CAS, MultiPut, MultiGet}).Draw(t, "kind"), Outcome: Committed, OK: true, Keys: []int64{0}}
		if o.Kind == MultiPut || o.Kind == MultiGet {
			o.Keys = []int64{0, 1}
		}
		o.Call, o.Old = rapid.Int64Range(0, 12).Draw(t, "call"), rapid.Uint64Max(2).Draw(t, "old")
		o.Return = o.Call + rapid.Int64Range(0, 5).Draw(t, "duration")
		o.Values = rapid.SliceOfN(rapid.Uint64Max(2), len(o.Keys), len(o.Keys)).Draw(t, "values")
		if o.Reads() {
			o.Results, o.Values = o.Values, nil
		} else if rapid.Bool().Draw(t, "unknown") {
			o.Outcome, o.Return = Unknown, Open
		} else if o.Kind == CAS {
			o.OK = rapid.Bool().Draw(t, "swapped")
		}
		return o
	})
	rapid.Check(t, func(t *rapid.T) {
		h := &History{Ops: rapid.SliceOfN(operation, 1, 8).Draw(t, "ops")}
		for i := range h.Ops {
			h.Ops[i].ID, h.Ops[i].Client = int64(i+1), i
		}
		want := Broken
		if someOrderFits(h.Ops, [2]uint64{}) {
			want = Holds
		}
		require.Equal(t, want, Linear(h, Options{}).Result, h.String())
	})
}

// longRegisterHistory has five clients write the values 1 to 5 to one key, and read it. Some writes time out.
func longRegisterHistory(ops int) *History {
	h, r := &History{}, rand.New(rand.NewPCG(1, 1))
	var value uint64
	for i := range int64(ops) {
		const spacing = 10 // operation i takes effect at i*spacing
		o := Op{ID: i + 1, Client: int(i), Kind: Get, Outcome: Committed, OK: true, Keys: []int64{0}, Results: []uint64{value}}
		o.Call, o.Return = (i+3)*spacing-r.Int64N(25), (i+3)*spacing+1+r.Int64N(25)
		if r.IntN(2) == 0 {
			value = 1 + r.Uint64N(5)
			o.Kind, o.Results, o.Values = Put, nil, []uint64{value}
		}
		if o.Kind == Put && i%5000 == 0 {
			o.Outcome, o.Return = Unknown, Open
		}
		h.Ops = append(h.Ops, o)
	}
	return h
}

func TestLongHistoryWithRepeatedValues(t *testing.T) {
	require.Equal(t, Holds, Linear(longRegisterHistory(100_000), Options{}).Result)

	// A wrong read is found wherever it lies in its window.
	for at := 990; at < 2200; at += 121 {
		h := longRegisterHistory(2200)
		h.Ops[at].Kind, h.Ops[at].Values, h.Ops[at].Results = Get, nil, []uint64{9}
		require.Equal(t, Broken, Linear(h, Options{SearchOnly: true}).Result, "operation %d", at)
	}
}
