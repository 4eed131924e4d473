package story

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
)

// TestHeadlines covers the anomalies that no correct design shows. Package experiments/internal/storytest hunts the others.
func TestHeadlines(t *testing.T) {
	const first = "tornpage history 1\nboot w/1 0 end 0/8\nop 1 c1 w/1 put k1=5 committed @0/10 10..14\n"
	for _, c := range []struct{ name, check, history, headline string }{
		{"stale on the writer", "linear", `
op 2 c1 w/1 put k1=6 committed 20..24
op 3 c2 w/1 get k1=5 committed 30..31
op 4 c2 w/1 get k1=6 committed 40..41`,
			"Stale read of key 1: client 2 sees an overwritten value."},
		{"stale copy after a crash", "linear", `
op 2 c1 proxy/1 put k1=6 committed @0/20 20..24
boot w/2 40 end 0/20
op 3 c2 proxy/1 get k1=5 committed @0/10 50..51`,
			"Stale read of key 1 through proxy: client 2 sees an overwritten value."},
		{"lost although the WAL has it", "durable", `
op 2 c1 w/1 put k1=6 committed @0/20 20..24
boot w/2 40 end 0/20
op 3 c2 w/2 get k1=5 committed @0/20 50..51`,
			"Key 1 lost a write that was acknowledged to client 1."},
		{"deleted key returns", "linear", `
op 2 c1 w/1 put k1=6 committed 20..24
op 3 c1 w/1 put k1=0 committed 25..26
op 4 c2 w/1 get k1=5 committed 30..31`,
			"Stale read of key 1: client 2 sees a value after an acknowledged delete."},
		{"deleted key returns after a crash", "durable", `
op 2 c1 w/1 put k1=6 committed 20..24
op 3 c3 w/1 put k1=0 committed 25..26
boot w/2 40 end 0/20
op 4 c2 w/2 get k1=5 committed 50..51`,
			"Key 1 lost a delete that was acknowledged to client 3."},
		{"read and then lost", "linear", `
op 2 c1 w/1 put k1=6 unknown 20..30
op 3 c2 w/1 get k1=6 committed 22..23
boot w/2 40 end 0/10
op 4 c3 w/2 get k1=5 committed 50..51`,
			"Dirty read of key 1: client 2 sees an unacknowledged write, which is lost after a crash."},
		{"backward", "linear", `
op 2 c1 w/1 put k1=6 committed 20..40
op 3 c2 w/1 get k1=6 committed 22..23
op 4 c3 w/1 get k1=5 committed 25..26`,
			"Non-monotonic read of key 1: client 3 sees an older value than client 2 saw before."},
		{"partial", "linear", `
op 2 c1 w/1 mput k1=6 k2=7 committed 20..40
op 3 c2 w/1 mget k1=5 k2=7 committed 22..23`,
			"Partial read of key 1: client 2 sees only part of a transaction by client 1."},
	} {
		t.Run(c.name, func(t *testing.T) {
			h, err := checkers.Parse(first + c.history + "\n")
			require.NoError(t, err)
			for i := range h.Ops {
				h.Ops[i].Worker = h.Ops[i].Client
			}
			w := &watch{first: &run.Traced{Result: &run.Result{History: h}}}
			w.sc.HasPages = true

			verdict := checkers.Linear(h, checkers.Options{})
			if c.check == "durable" {
				verdict = checkers.Durable(h)
			}
			a := w.classify(verdict)
			require.NotNil(t, a, "%v", verdict)
			require.Equal(t, c.headline, w.headline(a))
		})
	}
}

func TestErrorAfterALongValueIsShown(t *testing.T) {
	value := strings.Repeat("8x", 2500)
	require.Equal(t, "parsing "+value[:40]+"...: invalid syntax", truncate("parsing "+value+": invalid syntax"))
}

// The history also has a dirty read of the value 7, which the check does not name.
func TestHeadlineOfAWriteThatReappears(t *testing.T) {
	h, err := checkers.Parse(`tornpage history 1
boot w/1 0 end 0/8
op 1 c1 w/1 put k1=5 committed 10..14
op 2 c1 w/1 put k1=6 unknown 20..30
op 3 c2 w/1 put k1=7 unknown 21..30
op 4 c3 w/1 get k1=7 committed 22..23
boot w/2 40 end 0/8
op 5 c4 w/2 get k1=5 committed 50..51
boot w/3 60 end 0/8
op 6 c5 w/3 get k1=6 committed 70..71
`)
	require.NoError(t, err)
	w := &watch{first: &run.Traced{Result: &run.Result{History: h}}, verdict: checkers.Durable(h)}
	w.guilty, w.anomaly = w.first.OpsOf(w.verdict), w.classify(w.verdict)

	var v Verdict
	w.explain(&v)
	require.Contains(t, v.What, "A write to key 1 reappeared")
	require.Equal(t, "6, read by the final check at event 71", v.Got)
}

// Operation 2 finds the key evicted. Only operation 3, which sees the overwritten value, is wrong.
func TestHeadlineDoesNotBlameAnEviction(t *testing.T) {
	op := func(id int64, o checkers.Op) checkers.Op {
		o.ID, o.Client, o.Worker, o.Outcome, o.Call, o.Return = id, int(id), int(id), checkers.Committed, 10*id, 10*id+1
		return o
	}
	h := &checkers.History{Ops: []checkers.Op{
		op(1, checkers.Op{Kind: checkers.MultiPut, Keys: []int64{0, 1}, Values: []uint64{4, 5}}),
		op(2, checkers.Op{Kind: checkers.CAS, Keys: []int64{1}, Values: []uint64{6}, OK: true}),
		op(3, checkers.Op{Kind: checkers.MultiGet, Keys: []int64{0, 1}, Results: []uint64{0, 5}}),
	}}
	w := &watch{first: &run.Traced{Result: &run.Result{History: h}}}
	w.sc.Evicts = true

	for _, named := range [][]int64{{2, 3, 1}, {3, 2, 1}} {
		a := w.classify(checkers.Verdict{Check: "linear", Result: checkers.Broken, Ops: named})
		require.NotNil(t, a)
		require.Equal(t, "Stale read of key 1: client 3 sees an overwritten value.", w.headline(a))
	}
}
