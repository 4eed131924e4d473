package contract

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
	"tornpage/experiments/simtest/plaingo/internal/call"
)

// A transaction of unknown outcome writes two keys, and the audit reads both twice.
func TestAtomicityOfUnknownOutcome(t *testing.T) {
	keys := []string{"t0", "t1"}
	read := func(at int64, values []string) *Op {
		in, out := call.Message{Keys: keys, Values: []string{"", ""}}, call.Message{Values: values}
		return &Op{In: in, Out: out, Outcome: checkers.Committed, Call: at, Return: at + 1, Final: true}
	}
	none, part, all := []string{"", ""}, []string{"1", ""}, []string{"1", "2"}

	for _, c := range []struct {
		name          string
		first, second []string
		holds         bool
	}{
		{"aborted", none, none, true},
		{"committed", all, all, true},
		{"committed during the first read", part, all, true},
		{"committed during the second read", none, part, true},
		{"applied in part", part, part, false},
		{"undone", all, none, false},
	} {
		write := &Op{In: call.Message{Keys: keys, Values: all}, Outcome: checkers.Unknown, Call: 1, Return: 2}
		run := &Run{}
		verdict := run.checkFinalReads([]*Op{write, read(10, c.first), read(20, c.second)})
		require.Equal(t, c.holds, verdict.Green(), c.name)
	}
}

// The second transaction writes t1, then misses the first one's write of t0, and commits last.
// Row locks would prevent that, but read committed does not require them.
func TestReadCommittedAllowsBufferedWrites(t *testing.T) {
	run := &Run{}
	execute := func(called, returned int64, keys, values, results []string) {
		o := &Op{ID: called, Method: call.Execute, Outcome: checkers.Committed, Call: called, Return: returned}
		o.In, o.Out = call.Message{Keys: keys, Values: values}, call.Message{Values: results}
		run.ops = append(run.ops, o)
	}
	verdict := func() checkers.Verdict {
		options := isolation.Options{Level: isolation.ReadCommitted, Order: isolation.RealTime}
		return checkers.Worst(Transactions{options}.Check(run))
	}

	execute(1, 3, []string{"t0", "t1"}, []string{"1", "2"}, nil)
	execute(2, 4, []string{"t1", "t1", "t0"}, []string{"", "3", ""}, []string{"", ""})
	execute(5, 6, []string{"t1"}, []string{""}, []string{"3"})
	require.True(t, verdict().Green(), "%v", verdict())

	run.ops[1].Out.Values[0] = "2" // now it has seen a part of the first
	require.Equal(t, checkers.Broken, verdict().Result)
}
