package isolation_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
	"tornpage/internal/testtier"
)

func init() { testtier.Rapid(25) }

var allLevels = []isolation.Level{isolation.ReadCommitted, isolation.RepeatableRead, isolation.Serializable}

// each runs f with a source of choices from a drawn seed, several times: a small
// history is cheaper than a draw.
func each(t *testing.T, f func(t *rapid.T, r *rand.Rand)) {
	rapid.Check(t, func(t *rapid.T) {
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		for range 10 {
			f(t, r)
		}
	})
}

// small draws a history that a slow twin can judge, of an engine that may be
// wrong, and asks it for levels that may be more than the engine gives.
func small(r *rand.Rand, lists bool) (*isolation.History, isolation.Options) {
	h := historyOf(shape{txns: 2 + r.IntN(3), sessions: 2 + r.IntN(3), keys: 1 + r.IntN(3), ops: 1 + r.IntN(3),
		lists: lists, final: true, levels: allLevels[:1+r.IntN(3)], unknown: 20 * r.IntN(2),
		flaw: flaw(r.IntN(int(undoForgets) + 1))}, r.IntN)
	if r.IntN(3) > 0 {
		for i := range h.Txns {
			h.Txns[i].Level = isolation.Level(r.IntN(4))
		}
	}
	return h, isolation.Options{Order: isolation.Order(r.IntN(3))}
}

// wild draws a history of no engine: each read saw one of the versions that its
// key has in some order.
func wild(r *rand.Rand, lists bool) (*isolation.History, isolation.Options) {
	h := &isolation.History{}
	written := make([][]uint64, 2)
	for id := range int64(2 + r.IntN(3)) {
		t := isolation.Txn{ID: id, Session: int(id), Level: isolation.Level(r.IntN(4)), Outcome: checkers.Committed, Call: int64(r.IntN(8))}
		t.Return = t.Call + int64(r.IntN(8))
		if r.IntN(8) == 0 {
			t.Outcome = checkers.Unknown
		}
		for range 1 + r.IntN(3) {
			o := isolation.Op{Kind: isolation.Read, Key: int64(r.IntN(len(written))), Locked: r.IntN(4) == 0}
			if r.IntN(2) == 0 {
				o.Kind, o.Locked, o.Value = isolation.Write, false, uint64(11+len(written[o.Key]))
				written[o.Key] = append(written[o.Key], o.Value)
			}
			if lists {
				o.Kind += isolation.ReadList - isolation.Read
			}
			if n := len(t.Ops); n > 0 && r.IntN(2) == 0 {
				o.Same = plainRead(&o) && plainRead(&t.Ops[n-1])
			}
			t.Ops = append(t.Ops, o)
		}
		h.Txns = append(h.Txns, t)
	}
	last := isolation.Txn{ID: 99, Session: 99, Outcome: checkers.Committed, Call: 100, Return: 101}
	for k, w := range written {
		r.Shuffle(len(w), func(i, j int) { w[i], w[j] = w[j], w[i] })
		last.Ops = append(last.Ops, answered(isolation.Op{Kind: isolation.Read, Key: int64(k)}, lists, w))
	}
	for i := range h.Txns {
		for j, o := range h.Txns[i].Ops {
			if o.Kind == isolation.Read || o.Kind == isolation.ReadList {
				h.Txns[i].Ops[j] = answered(o, lists, written[o.Key][:r.IntN(len(written[o.Key])+1)])
			}
		}
	}
	h.Txns = append(h.Txns, last)
	return h, isolation.Options{Order: []isolation.Order{isolation.Free, isolation.RealTime}[r.IntN(2)]}
}

func answered(o isolation.Op, lists bool, held []uint64) isolation.Op {
	if lists {
		o.Kind, o.List = isolation.ReadList, slices.Clone(held)
	} else if len(held) > 0 {
		o.Value = held[len(held)-1]
	}
	return o
}

func requireExact(t *rapid.T, h *isolation.History, opt isolation.Options) {
	want := checkers.Broken
	if possible(h, opt) {
		want = checkers.Holds
	}
	v := isolation.Check(h, opt)
	require.Equal(t, want, v.Result, "%+v\n%v\n%v", opt, v, h)
}

// Of lists whose order is known in the end, the check says exactly what trying
// all ways says, at any mixture of levels.
func TestListsAgainstAllWays(t *testing.T) {
	each(t, func(t *rapid.T, r *rand.Rand) {
		h, opt := small(r, true)
		requireExact(t, h, opt)
	})
}

// The check is exact also where no read gives the order of versions.
func TestOpenVersionOrderAgainstAllWays(t *testing.T) {
	each(t, func(t *rapid.T, r *rand.Rand) {
		h, opt := []func(*rand.Rand, bool) (*isolation.History, isolation.Options){small, wild}[r.IntN(2)](r, r.IntN(4) == 0)
		if r.IntN(2) == 0 {
			h.Txns[len(h.Txns)-1].Ops = nil // the final read
		}
		requireExact(t, h, opt)
	})
}

func TestSolverDecidesLongHistories(t *testing.T) {
	for _, level := range allLevels {
		h := load(testtier.Pick(500, 2000), false, level)
		for _, order := range []isolation.Order{isolation.Free, isolation.Sessions, isolation.RealTime} {
			require.Equal(t, checkers.Holds, isolation.Check(h, isolation.Options{Order: order}).Result, "%v, order %d", level, order)
		}
	}
}

// Transactions of one operation are strictly serializable exactly if porcupine
// finds them linearizable.
func TestSingleOperationsAgainstPorcupine(t *testing.T) {
	illegal := 0
	each(t, func(t *rapid.T, r *rand.Rand) {
		h := historyOf(shape{txns: 4 + r.IntN(12), sessions: 2 + r.IntN(4), keys: 1 + r.IntN(2), ops: 1,
			lists: r.IntN(2) == 0, levels: allLevels[:1], unknown: 10 * r.IntN(3),
			flaw: []flaw{flawless, staleRead, dirtyRead, undoForgets}[r.IntN(4)]}, r.IntN)
		want := checkers.Broken
		if porcupine.CheckOperations(columns, operations(h)) {
			want = checkers.Holds
		} else {
			illegal++
		}
		for i := range h.Txns {
			h.Txns[i].Level = 0
		}
		if v := isolation.Check(h, isolation.Options{Level: isolation.Serializable, Order: isolation.RealTime}); v.Result != checkers.Undecided {
			require.Equal(t, want, v.Result, "%v\n%v", v, h)
		}
	})
	require.NotZero(t, illegal)
}

// columns is a model of registers and lists, by key: both hold all that was
// written.
var columns = porcupine.Model{
	Partition: func(all []porcupine.Operation) [][]porcupine.Operation {
		var keys []int64
		var parts [][]porcupine.Operation
		for _, o := range all {
			i := slices.Index(keys, o.Input.(isolation.Op).Key)
			if i < 0 {
				i, keys, parts = len(keys), append(keys, o.Input.(isolation.Op).Key), append(parts, nil)
			}
			parts[i] = append(parts[i], o)
		}
		return parts
	},
	Init: func() any { return []uint64(nil) },
	Step: func(state, input, _ any) (bool, any) {
		held, o := state.([]uint64), input.(isolation.Op)
		switch o.Kind {
		case isolation.Read:
			return len(held) == 0 && o.Value == 0 || len(held) > 0 && held[len(held)-1] == o.Value, state
		case isolation.ReadList:
			return slices.Equal(held, o.List), state
		}
		return true, append(slices.Clone(held), o.Value)
	},
	Equal: func(a, b any) bool { return slices.Equal(a.([]uint64), b.([]uint64)) },
}

// operations are those that took effect or may have; reads of which nobody
// heard say nothing.
func operations(h *isolation.History) (all []porcupine.Operation) {
	for i := range h.Txns {
		t := &h.Txns[i]
		read := len(t.Ops) > 0 && (t.Ops[0].Kind == isolation.Read || t.Ops[0].Kind == isolation.ReadList)
		if len(t.Ops) == 0 || t.Outcome == checkers.Aborted || t.Outcome != checkers.Committed && read {
			continue
		}
		// An unknown write that took no effect may as well come after all others.
		all = append(all, porcupine.Operation{ClientId: t.Session, Input: t.Ops[0], Call: t.Call, Return: t.Return})
	}
	return all
}

// medium draws the history of a flawless engine, with keys enough for
// transactions to meet and to miss each other.
func medium(r *rand.Rand, lists bool, levels []isolation.Level, f flaw) *isolation.History {
	return historyOf(shape{txns: 200, sessions: 8, keys: 6, ops: 4, lists: lists, final: true, levels: levels,
		unknown: 5, rotate: 12, flaw: f}, r.IntN)
}

// What an engine does at a level is clean at that level, in real time too.
func TestEnginesHoldTheirLevels(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		for _, levels := range [][]isolation.Level{allLevels[:1], allLevels[1:2], allLevels[2:], allLevels} {
			h := medium(r, r.IntN(2) == 0, levels, flawless)
			v := isolation.Check(h, isolation.Options{Order: isolation.RealTime})
			require.Equal(t, checkers.Holds, v.Result, "%v: %v\n%v", levels, v, h)
		}
	})
}

// Every flaw of an engine shows within a few histories.
func TestFlawedEnginesAreCaught(t *testing.T) {
	for _, c := range []struct {
		flaw   flaw
		levels []isolation.Level
	}{
		{staleRead, allLevels}, {dirtyRead, allLevels[:1]}, {noFirstWins, allLevels[1:2]}, {lateSnapshot, allLevels[1:2]}, {undoForgets, allLevels[:2]},
	} {
		caught := 0
		for seed := range uint64(40) {
			r := rand.New(rand.NewPCG(seed, 1))
			if isolation.Check(medium(r, seed%2 == 0, c.levels, c.flaw), isolation.Options{Order: isolation.RealTime}).Result == checkers.Broken {
				caught++
			}
		}
		t.Logf("flaw %d: %d of 40 histories", c.flaw, caught)
		require.Greater(t, caught, 20, "flaw %d", c.flaw)
	}
}

// A list that was read is damaged in one place; since a last transaction reads
// all lists, no order explains it.
func TestDamagedReadsAreCaught(t *testing.T) {
	damage := map[string]func(r *rand.Rand, list []uint64) []uint64{
		"dropped": func(r *rand.Rand, l []uint64) []uint64 { i := r.IntN(len(l) - 1); return slices.Delete(l, i, i+1) },
		"swapped": func(r *rand.Rand, l []uint64) []uint64 {
			i := r.IntN(len(l) - 1)
			l[i], l[i+1] = l[i+1], l[i]
			return l
		},
		"doubled": func(r *rand.Rand, l []uint64) []uint64 { return append(l, l[r.IntN(len(l))]) },
		"made up": func(r *rand.Rand, l []uint64) []uint64 { return append(l, 1<<40) },
	}
	rapid.Check(t, func(t *rapid.T) {
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		how := rapid.SampledFrom([]string{"dropped", "swapped", "doubled", "made up"}).Draw(t, "damage")
		h := medium(r, true, allLevels, flawless)
		var reads []*isolation.Op
		for i := range h.Txns[:len(h.Txns)-1] {
			for j := range h.Txns[i].Ops {
				if o := &h.Txns[i].Ops[j]; h.Txns[i].Outcome == checkers.Committed && len(o.List) > 1 {
					reads = append(reads, o)
				}
			}
		}
		o := reads[r.IntN(len(reads))]
		before := slices.Clone(o.List)
		o.List = damage[how](r, o.List)
		v := isolation.Check(h, isolation.Options{Order: isolation.RealTime})
		require.Equal(t, checkers.Broken, v.Result, "%s: %v became %v\n%v", how, before, o.List, h)
	})
}

// FuzzParse: no text makes the parser or the check panic, and what parses
// prints and parses again.
func FuzzParse(f *testing.F) {
	f.Add(textHeader + "\nT1 s1 w1=11 r2=12! committed 1..10\nT2 s2 read-committed a3=12 r3=[12,13] unknown 2..\n")
	f.Add(textHeader + "\nT1 s1 r1=5 w1=6 committed 1..2\nT2 s2 r1=6 w1=5 committed 3..4\n")
	f.Fuzz(func(t *testing.T, text string) {
		h, err := isolation.Parse(text)
		if err != nil {
			return
		}
		again, err := isolation.Parse(h.String())
		require.NoError(t, err)
		require.Equal(t, h, again)
		for _, o := range []isolation.Order{isolation.Free, isolation.Sessions, isolation.RealTime} {
			isolation.Check(h, isolation.Options{Order: o})
		}
	})
}
