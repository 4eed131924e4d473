package checkers_test

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/checkers"
	"tornpage/checkers/audit"
)

func drawShape(t *rapid.T, ops int) audit.Shape {
	return audit.Shape{
		Clients: rapid.IntRange(1, 6).Draw(t, "clients"),
		Keys:    rapid.IntRange(1, 4).Draw(t, "keys"),
		Ops:     rapid.IntRange(1, ops).Draw(t, "ops"),
		Unknown: rapid.SampledFrom([]int{0, 50, 250}).Draw(t, "unknown"),
		Abort:   rapid.SampledFrom([]int{0, 100}).Draw(t, "abort"),
		Crash:   rapid.SampledFrom([]int{0, 2000}).Draw(t, "crash"),
		Views:   rapid.Bool().Draw(t, "views"),
		Multi:   rapid.Bool().Draw(t, "multi"),
		Web:     rapid.Bool().Draw(t, "web"),
		Tokens:  rapid.Bool().Draw(t, "tokens"),
		Named:   rapid.Bool().Draw(t, "named"),
		Deletes: rapid.SampledFrom([]bool{false, false, true}).Draw(t, "deletes"),
	}
}

func drawHistory(t *rapid.T, ops int) *checkers.History {
	s := drawShape(t, ops)
	return audit.Honest(rapid.Uint64().Draw(t, "seed"), s)
}

// What is right by construction is accepted by every check, and by porcupine
// without a witness. Without LSNs, failed swaps that told nothing can leave
// more open than the bound on steps allows; that may be undecided, never broken.
func TestHonestHistoriesHold(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := drawHistory(t, 60)
		for _, search := range []bool{false, true} {
			c := checkers.Checker{Options: checkers.Options{SearchOnly: search}}
			for _, v := range c.Check(h) {
				require.NotEqual(t, checkers.Broken, v.Result, "search=%v\n%v\n%v", search, v, h)
				require.True(t, v.Green() || c.Untold(), "search=%v\n%v\n%v", search, v, h)
			}
		}
	})
}

// mutate changes one value that somebody read to another value of that key.
func mutate(r *rand.Rand, h *checkers.History) (op int, ok bool) {
	written := map[int64][]uint64{}
	for i := range h.Ops {
		o := &h.Ops[i]
		for n := range o.Values {
			if o.Outcome == checkers.Committed && (o.Kind != checkers.CAS || o.OK) {
				written[o.Keys[n]] = append(written[o.Keys[n]], o.Values[n])
			}
		}
	}
	for range 50 {
		i := r.IntN(len(h.Ops))
		o := &h.Ops[i]
		if o.Outcome != checkers.Committed || !o.Reads() {
			continue
		}
		n := r.IntN(len(o.Keys))
		vals := append(written[o.Keys[n]], 0)
		if v := vals[r.IntN(len(vals))]; v != o.Results[n] {
			o.Results[n] = v
			return i, true
		}
	}
	return 0, false
}

func drawMutated(t *rapid.T, ops int) *checkers.History {
	h := drawHistory(t, ops)
	r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "mutation"), 2))
	for range rapid.IntRange(0, 2).Draw(t, "mutations") {
		mutate(r, h)
	}
	return h
}

// With snapshot LSNs there is one right answer to each read: any other value
// is rejected.
func TestMutatedReadIsRejected(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawShape(t, 60)
		s.Tokens, s.Named, s.Unknown, s.Crash, s.Deletes = true, true, 0, 0, false
		h := audit.Honest(rapid.Uint64().Draw(t, "seed"), s)
		i, ok := mutate(rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "mutation"), 2)), h)
		if !ok {
			t.Skip("nothing to mutate")
		}
		v := checkers.Views(h)
		require.Equal(t, checkers.Broken, v.Result, "op %d\n%v", h.Ops[i].ID, h)
		require.Contains(t, v.Ops, h.Ops[i].ID, "%v\n%v", v, h)
	})
}

// The check never disagrees with porcupine alone, and the tightened model never
// disagrees with one that leaves unknown operations open.
func TestFastPathsAgreeWithPorcupine(t *testing.T) {
	brokenSeen := 0
	rapid.Check(t, func(t *rapid.T) {
		h := drawMutated(t, 40)
		slow := checkers.Checker{Options: checkers.Options{SearchOnly: true}}
		a, b := (&checkers.Checker{}).Linearizable(h), slow.Linearizable(h)
		if b.Result == checkers.Undecided {
			t.Skip("more than porcupine decides within its steps")
		}
		require.Equal(t, b.Result, a.Result, "%v\n%v\n%v", a, b, h)
		require.NotContains(t, a.What, "checker bug")
		if a.Result == checkers.Broken {
			brokenSeen++
		}
		if v := (&checkers.Checker{}).Check(h)[0]; v.Green() {
			h.Boots = nil // rule C4 is no rule of the plain model
			if plain := checkers.Plain(h); plain != checkers.Undecided {
				require.Equal(t, plain, checkers.Linear(h, checkers.Options{}).Result, "%v", h)
			}
		}
	})
	require.NotZero(t, brokenSeen, "no mutation broke anything")
}

// Each pass of the sweep is right where it is certain, and where a loose one
// refutes, porcupine refutes the few operations that are left as the reason.
func TestSweepAgreesWithPorcupine(t *testing.T) {
	var seen [3]int
	rapid.Check(t, func(t *rapid.T) {
		h := drawMutated(t, 80)
		for _, g := range checkers.Groups(h) {
			seen[g.Search]++
			switch g.Search {
			case checkers.Undecided:
				continue
			case checkers.Holds:
				require.Equal(t, checkers.Holds, g.Loose, "%+v\n%v", g, h)
			case checkers.Broken:
				require.NotEqual(t, checkers.Holds, g.Strict, "%+v\n%v", g, h)
				require.NotEqual(t, checkers.Holds, g.Ranked, "%+v\n%v", g, h)
			}
			if g.Loose == checkers.Broken {
				require.NotZero(t, g.Core, "%+v\n%v", g, h)
				require.True(t, g.Confirmed, "%+v\n%v", g, h)
			}
		}
	})
	require.NotZero(t, seen[checkers.Holds])
	require.NotZero(t, seen[checkers.Broken])
}

// The text form loses nothing.
func TestTextRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := drawHistory(t, 40)
		text := h.String()
		back, err := checkers.Parse(text)
		require.NoError(t, err)
		require.Equal(t, text, back.String())
		require.Equal(t, (&checkers.Checker{}).Check(h), (&checkers.Checker{}).Check(back))
	})
}

func FuzzParse(f *testing.F) {
	const header = "tornpage history 1\n"
	f.Add(audit.Honest(1, audit.Shape{Clients: 3, Keys: 3, Ops: 20, Unknown: 200, Crash: 2000,
		Views: true, Multi: true, Tokens: true}).String())
	f.Add(header + "op 4 c1 n1 w/1 cas k3=17>19 no=18 committed @0/120 10..24 t1ms..2.5ms\n")
	f.Add(header + "op 5 c1 db/1 other unknown 10.. t1ms..2ms\nop 6 c1 db/1 other k1=2 pending 10..\n")
	f.Add(header + "boot -/1 0 end 0/8 follower\nexit w/1 30 x\ncommit 1/10 visible 12 op 4\ninitial k-1=5\n")
	f.Fuzz(func(t *testing.T, text string) {
		h, err := checkers.Parse(text)
		if err != nil {
			require.Contains(t, err.Error(), "line ")
			return
		}
		back, err := checkers.Parse(h.String())
		require.NoError(t, err, "%q", h.String())
		require.Equal(t, h.String(), back.String())
		if len(h.Ops) <= 20 { // checks must not panic on what parses
			c := checkers.Checker{Options: checkers.Options{Steps: 2000}}
			for _, v := range c.Check(h) {
				require.NotEmpty(t, v.Check)
			}
		}
	})
}

// worst is the history that was undecided after 20 s without tightening:
// one key, 8 clients, 400 operations, 17 unknown writes, one stale read
// (measured in design review). stale is false for its sound twin.
func worst(stale bool) *checkers.History {
	h := audit.Honest(8127, audit.Shape{Clients: 8, Keys: 1, Ops: 400, NoCAS: true})
	seen := map[uint64]bool{}
	for i := range h.Ops {
		for _, v := range h.Ops[i].Results {
			seen[v] = true
		}
	}
	open := 0
	for i := range h.Ops[:300] {
		if o := &h.Ops[i]; o.Kind == checkers.Put && open < 17 && !seen[o.Values[0]] {
			o.Outcome, o.Return, o.Client, o.Boot = checkers.Unknown, checkers.Open, 1000+open, 0
			open++
		}
	}
	h.Boots = nil
	first := slices.IndexFunc(h.Ops, func(o checkers.Op) bool { return o.Kind == checkers.Get })
	last := 351 + slices.IndexFunc(h.Ops[351:], func(o checkers.Op) bool { return o.Kind == checkers.Get })
	if stale {
		h.Ops[last].Results[0] = h.Ops[first].Results[0]
	}
	return h
}

func TestWorstCaseIsDecided(t *testing.T) {
	unknown := 0
	h := worst(true)
	for i := range h.Ops {
		if h.Ops[i].Outcome == checkers.Unknown && h.Ops[i].Return == checkers.Open {
			unknown++
		}
	}
	require.Equal(t, 17, unknown)
	for _, search := range []bool{false, true} {
		require.Equal(t, checkers.Broken, checkers.Linear(h, checkers.Options{SearchOnly: search}).Result, "search=%v", search)
		require.Equal(t, checkers.Holds, checkers.Linear(worst(false), checkers.Options{SearchOnly: search}).Result, "search=%v", search)
	}
}

// The bound on steps gives the same undecided verdict every time.
func TestBoundIsDeterministic(t *testing.T) {
	h := worst(true)
	first := checkers.Linear(h, checkers.Options{SearchOnly: true, Steps: 300})
	require.Equal(t, checkers.Undecided, first.Result)
	require.False(t, first.Green())
	require.Equal(t, first, checkers.Linear(h, checkers.Options{SearchOnly: true, Steps: 300}))
}

// A checker that is used again remembers nothing.
func TestCheckerIsReusable(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var c checkers.Checker
		for range 3 {
			h := drawMutated(t, 30)
			require.Equal(t, (&checkers.Checker{}).Check(h), c.Check(h))
		}
	})
}

// A picture of a short group shows all of it, one of a long group what has no
// legal order; both are the same each time.
func TestPicture(t *testing.T) {
	long := worst(true)
	short := audit.Honest(3, audit.Shape{Clients: 3, Keys: 2, Ops: 40, Multi: true})
	for _, h := range []*checkers.History{long, short, worst(false)} {
		var first, second bytes.Buffer
		require.NoError(t, (&checkers.Checker{}).Picture(&first, h, 0))
		require.NoError(t, (&checkers.Checker{}).Picture(&second, h, 0))
		require.Equal(t, first.String(), second.String())
		require.Contains(t, first.String(), "<html")
		require.Less(t, first.Len(), 1<<20)
	}
	var b bytes.Buffer
	require.NoError(t, (&checkers.Checker{}).Picture(&b, long, 0))
	guilty := checkers.Linear(long, checkers.Options{}).Ops[0]
	for i := range long.Ops {
		if long.Ops[i].ID == guilty {
			line, _, _ := bytes.Cut([]byte(long.Ops[i].String()), []byte("\n"))
			require.Contains(t, b.String(), string(line))
		}
	}
	require.ErrorContains(t, (&checkers.Checker{}).Picture(&b, long, 99), "key 99")
}

func TestWorst(t *testing.T) {
	h, b, u := checkers.Verdict{Result: checkers.Holds}, checkers.Verdict{Result: checkers.Broken}, checkers.Verdict{}
	require.Equal(t, checkers.Undecided, checkers.Worst(nil).Result)
	require.Equal(t, checkers.Broken, checkers.Worst([]checkers.Verdict{u, h, b}).Result)
	require.Equal(t, checkers.Undecided, checkers.Worst([]checkers.Verdict{h, u, h}).Result)
	require.Equal(t, checkers.Holds, checkers.Worst([]checkers.Verdict{h, h}).Result)
}
