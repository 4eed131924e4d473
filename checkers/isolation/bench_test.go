package isolation_test

import (
	"math/rand/v2"
	"testing"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
	"tornpage/internal/testtier"
)

// load is what 30 sessions did on 60 keys, each given up for a new one after some
// 100 writes, in transactions of 1 to 4 operations. At repeatable read five in eight
// of them commit.
func load(txns int, lists bool, level isolation.Level) *isolation.History {
	r := rand.New(rand.NewPCG(7, 1))
	return historyOf(shape{txns: txns * 8 / 5, sessions: 30, keys: 60, ops: 4, lists: lists, final: true,
		levels: []isolation.Level{level}, unknown: 2, rotate: 100}, r.IntN)
}

func BenchmarkLists10k(b *testing.B) {
	benchCheck(b, load(10_000, true, isolation.RepeatableRead), checkers.Holds)
}
func BenchmarkLists100k(b *testing.B) {
	benchCheck(b, load(100_000, true, isolation.RepeatableRead), checkers.Holds)
}
func BenchmarkRegisters100k(b *testing.B) {
	benchCheck(b, load(100_000, false, isolation.ReadCommitted), checkers.Holds)
}

// Serializable is more than these transactions were given: many are in circles.
func BenchmarkGuilty100k(b *testing.B) {
	h := load(100_000, true, isolation.RepeatableRead)
	for i := range h.Txns {
		h.Txns[i].Level = isolation.Serializable
	}
	benchCheck(b, h, checkers.Broken)
}

func benchCheck(b *testing.B, h *isolation.History, want checkers.Result) {
	committed := 0
	for i := range h.Txns {
		if h.Txns[i].Outcome == checkers.Committed {
			committed++
		}
	}
	b.ReportAllocs()
	n, start := 0, testtier.CPUTime()
	for b.Loop() {
		if v := isolation.Check(h, isolation.Options{Order: isolation.RealTime}); v.Result != want {
			b.Fatal(v)
		}
		n++
	}
	b.ReportMetric(float64(testtier.CPUTime()-start)/float64(n), "cpu-ns/op")
	b.ReportMetric(float64(committed), "committed")
}
