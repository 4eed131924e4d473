package contract

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/checkers"
	"tornpage/experiments/harness/userrun"
	"tornpage/internal/testtier"
)

func init() { testtier.Rapid(5) }

// modelServer is a key-value server that is correct by construction. Each operation
// takes effect between its call and its return, and a restart loses what the durability allows.
type modelServer struct {
	Run
	history checkers.History
	random  *rand.Rand

	event   int64
	keys    int
	log     []checkers.Op // the writes that are in effect, in commit order
	onDisk  int           // how many of them have survived a power failure
	clients []modelRequest
}

// modelRequest is the operation that a client waits for, if any.
type modelRequest struct {
	op       *checkers.Op
	executed bool
}

// workloadSize bounds a generated workload.
type workloadSize struct {
	clients, epochs int
	steps           []int // the choices for one epoch
}

// drawServer returns a server that has run a workload and has just restarted.
func drawServer(t *rapid.T, size workloadSize) *modelServer {
	s := &modelServer{
		Run:     Run{Env: &userrun.Env{}, Durability: rapid.SampledFrom([]Durability{Full, Prefix, None}).Draw(t, "durability")},
		random:  rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0)),
		keys:    rapid.IntRange(1, batchKeys).Draw(t, "keys"),
		clients: make([]modelRequest, rapid.IntRange(1, size.clients).Draw(t, "clients")),
	}
	for _, steps := range rapid.SliceOfN(rapid.SampledFrom(size.steps), 1, size.epochs).Draw(t, "steps per epoch") {
		for range steps {
			s.step(&s.clients[s.random.IntN(len(s.clients))])
		}
		s.restart()
	}
	return s
}

func (s *modelServer) step(r *modelRequest) {
	switch {
	case r.op == nil:
		r.op = s.call(s.drawOp())
	case !r.executed:
		s.execute(r.op)
		r.executed = true
	default:
		s.finish(r.op, checkers.Committed)
		*r = modelRequest{}
	}
}

func (s *modelServer) drawOp() checkers.Op {
	kinds := []checkers.Kind{checkers.Get, checkers.Get, checkers.MultiGet, checkers.Put, checkers.CAS, checkers.MultiPut}
	o := checkers.Op{Kind: kinds[s.random.IntN(len(kinds))]}
	width := 1
	if o.Kind == checkers.MultiGet || o.Kind == checkers.MultiPut {
		width += s.random.IntN(s.keys)
	}

	for _, key := range s.random.Perm(s.keys)[:width] {
		o.Keys = append(o.Keys, int64(key))
		if o.Writes() {
			o.Values = append(o.Values, uint64(s.event+1)*batchKeys+uint64(key))
		}
	}

	switch {
	case o.Kind == checkers.CAS:
		o.Old = s.read(o.Keys[0])
	case o.Kind == checkers.Put && s.random.IntN(2) == 0:
		o.Values[0] = 0 // a delete
	}
	return o
}

func (s *modelServer) call(o checkers.Op) *checkers.Op {
	s.event++
	o.ID, o.Client, o.Call = s.event, int(s.event), s.event
	return &o
}

func (s *modelServer) read(key int64) uint64 {
	for _, o := range slices.Backward(s.log) {
		if i := slices.Index(o.Keys, key); i >= 0 {
			return o.Values[i]
		}
	}
	return 0
}

func (s *modelServer) execute(o *checkers.Op) {
	switch {
	case o.Reads():
		for _, key := range o.Keys {
			o.Results = append(o.Results, s.read(key))
		}
	case o.Kind != checkers.CAS || s.read(o.Keys[0]) == o.Old:
		o.OK = o.Kind == checkers.CAS
		s.log = append(s.log, *o)
	}
}

func (s *modelServer) finish(o *checkers.Op, outcome checkers.Outcome) {
	s.event++
	o.Outcome, o.Return = outcome, s.event
	if outcome == checkers.Unknown {
		o.Results, o.OK = nil, false
	}
	s.history.Ops = append(s.history.Ops, *o)
}

func (s *modelServer) restart() {
	for _, r := range s.clients {
		if r.op != nil {
			s.finish(r.op, checkers.Unknown)
		}
	}
	clear(s.clients)

	switch s.Durability {
	case Prefix:
		s.log = s.log[:s.onDisk+s.random.IntN(len(s.log)-s.onDisk+1)]
		if s.random.IntN(2) == 0 {
			s.event++
			s.Env.PowerFailures, s.onDisk = append(s.Env.PowerFailures, s.event), len(s.log)
		}
	case None:
		s.log = slices.DeleteFunc(s.log, func(checkers.Op) bool { return s.random.IntN(2) == 0 })
	}

	s.event++
	s.Restarts = append(s.Restarts, s.event)
}

func (s *modelServer) verdict() checkers.Verdict { return checkers.Worst(s.checkKeyValue(s.history)) }

// An undecided check fails a test too, so it counts as a false alarm here.
func TestCorrectHistoriesPass(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v := drawServer(t, workloadSize{clients: 16, epochs: 12, steps: []int{10, 100, 1000}}).verdict()
		require.True(t, v.Green(), "%v", v)
	})
}

// A write from before a restart, lost or not, must not excuse a wrong answer after a newer write.
func TestWrongAnswerAfterRestartFails(t *testing.T) {
	const older, newer = 1001, 1002
	wrongAnswers := map[string]checkers.Op{
		"stale value":             {Kind: checkers.Get, Results: []uint64{older}},
		"missing key":             {Kind: checkers.Get, Results: []uint64{0}},
		"refused compare-and-set": {Kind: checkers.CAS, Old: newer, Values: []uint64{1003}},
	}

	for name, wrong := range wrongAnswers {
		for _, durability := range []Durability{Full, Prefix, None} {
			s := &modelServer{Run: Run{Env: &userrun.Env{}, Durability: durability}, random: rand.New(rand.NewPCG(1, 0))}
			record := func(o checkers.Op) {
				o.Keys = []int64{0}
				s.finish(s.call(o), checkers.Committed)
			}

			record(checkers.Op{Kind: checkers.Put, Values: []uint64{0}})
			record(checkers.Op{Kind: checkers.Put, Values: []uint64{older}})
			s.restart()
			record(checkers.Op{Kind: checkers.CAS, Old: 999, Values: []uint64{1000}}) // refused, whatever has survived
			record(checkers.Op{Kind: checkers.Put, Values: []uint64{newer}})
			record(wrong)

			assert.Equal(t, checkers.Broken, s.verdict().Result, "%s with durability %v", name, durability)
		}
	}
}
