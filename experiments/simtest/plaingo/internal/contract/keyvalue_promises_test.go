package contract

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/checkers"
	"tornpage/experiments/harness/userrun"
)

func TestPromisesExcuseNothingElse(t *testing.T) {
	cache, unsynced := Run{Evicts: true}, Run{ShowsUnsyncedWrites: true}
	for _, c := range []struct {
		name    string
		options Run
		history string // of one key: p puts, u puts without an answer, g gets, and | restarts; 0 is no value
		want    checkers.Result
	}{
		{"evicted", cache, "p1 g1 g0 p2 | g0", checkers.Holds},
		{"overwritten", cache, "p1 p2 g0 g1", checkers.Broken},
		{"overwritten before a restart", cache, "p1 p2 | g1", checkers.Broken},
		{"deleted", cache, "p1 p0 g1", checkers.Broken},
		{"never written", cache, "p1 g2", checkers.Broken},

		{"seen and lost", unsynced, "p1 u2 g2 | g1", checkers.Holds},
		{"delete seen and lost", unsynced, "p1 u0 g0 | g1", checkers.Holds},
		{"survives only the first restart", unsynced, "p1 u2 | g2 | g1", checkers.Holds},
		{"lost without a restart", unsynced, "p1 u2 g2 g1 | g1", checkers.Broken},
		{"acknowledged and lost", unsynced, "p1 p2 | g1", checkers.Broken},
		{"takes the older write along", unsynced, "p1 u2 g2 | g0", checkers.Broken},
		{"replaces a later write", unsynced, "u1 g1 p2 | g1", checkers.Broken},
		{"delete replaces a later write", unsynced, "p1 u0 g0 p2 | g0", checkers.Broken},
		{"comes back", unsynced, "p1 u2 g2 | g1 | g2", checkers.Broken},
	} {
		s := &modelServer{Run: c.options}
		for word := range strings.FieldsSeq(c.history) {
			key, value := []int64{0}, []uint64{number(word[1:])}
			switch word[0] {
			case 'p':
				s.finish(s.call(checkers.Op{Kind: checkers.Put, Keys: key, Values: value}), checkers.Committed)
			case 'u':
				s.finish(s.call(checkers.Op{Kind: checkers.Put, Keys: key, Values: value}), checkers.Unknown)
			case 'g':
				s.finish(s.call(checkers.Op{Kind: checkers.Get, Keys: key, Results: value}), checkers.Committed)
			default:
				s.restart()
			}
		}
		assert.Equal(t, c.want, checkers.Worst(KeyValue{}.check(&s.Run, s.history)).Result, c.name)
	}
}

func TestServersThatKeepTheirPromisePass(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := &modelServer{
			Run:     Run{Env: &userrun.Env{}, Evicts: rapid.Bool().Draw(t, "evicts"), ShowsUnsyncedWrites: rapid.Bool().Draw(t, "unsynced")},
			random:  rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0)),
			keys:    rapid.IntRange(1, batchKeys).Draw(t, "keys"),
			clients: make([]modelRequest, rapid.IntRange(1, 8).Draw(t, "clients")),
		}
		endsUnacknowledged := func() bool {
			isLast := func(o checkers.Op) bool { return o.ID == s.log[len(s.log)-1].ID && o.Outcome == checkers.Unknown }
			return len(s.log) > 0 && slices.ContainsFunc(s.history.Ops, isLast)
		}

		for range 8 {
			for range s.random.IntN(60) {
				s.step(&s.clients[s.random.IntN(len(s.clients))])
				if s.Evicts && s.random.IntN(10) == 0 {
					s.log = append(s.log, checkers.Op{Keys: []int64{s.random.Int64N(batchKeys)}, Values: []uint64{0}})
				}
			}
			s.restart()
			for s.ShowsUnsyncedWrites && endsUnacknowledged() && s.random.IntN(4) > 0 {
				s.log = s.log[:len(s.log)-1]
			}
		}
		v := checkers.Worst(KeyValue{}.check(&s.Run, s.history))
		require.True(t, v.Green(), "%v", v)
	})
}
