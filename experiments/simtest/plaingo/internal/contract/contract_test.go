package contract

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
	"tornpage/experiments/harness/userrun"
	"tornpage/experiments/simtest/plaingo/internal/call"
)

// parse returns a run of operations that follow each other, separated by semicolons. Each has a
// name and numbers, and ends in "?" if its outcome is unknown. "watch" has the revision that it
// starts after, and then those that it delivers; a negative one is a progress notification.
func parse(t *testing.T, d Durability, text string) *Run {
	run := &Run{Env: &userrun.Env{}, Durability: d, Audited: true}
	for i, line := range strings.Split(text, ";") {
		line, unknown := strings.CutSuffix(line, "?")
		words := strings.Fields(line)
		o := &Op{ID: int64(i + 1), Client: i, Outcome: checkers.Committed, Call: int64(10 * i), Return: int64(10*i + 5)}
		var numbers []int64
		var values []string
		for _, word := range words[1:] {
			n, err := strconv.ParseInt(word, 10, 64)
			require.NoError(t, err)
			numbers, values = append(numbers, n), append(values, run.encode(uint64(n)))
		}
		switch words[0] {
		case "power-off":
			run.Env.PowerFailures = append(run.Env.PowerFailures, o.Call-1)
			fallthrough
		case "restart":
			run.Restarts = append(run.Restarts, o.Call)
			continue
		case "publish":
			o.Method, o.In.Values = call.Publish, values
		case "receive":
			o.Method, o.Out.Values = call.Receive, values
		case "ack":
			o.Method, o.In.Old = call.Ack, values[0]
		case "append":
			o.Method, o.In.Values = call.LogAppend, values
		case "read":
			o.Method, o.Out.Values = call.LogRead, values
		case "update": // reads the first number from a key, and writes the second
			o.Method, o.Out.Values = call.Execute, values[:1]
			o.In = call.Message{Keys: []string{"t0", "t0"}, Values: []string{"", values[1]}}
		case "get":
			o.Method, o.In, o.Out.Values = call.Execute, call.Message{Keys: []string{"t0"}, Values: []string{""}}, values
		case "final":
			o.Method, o.In, o.Out.Values, o.Final = call.Execute, call.Message{Keys: []string{"t0"}, Values: []string{""}}, values, true
		case "put": // writes the number of its revision
			o.Method, o.In, o.Out.Revision = call.FeedPut, call.Message{Keys: []string{"f0"}, Values: values}, numbers[0]
		case "watch":
			o.Method, o.In.Revision = call.Watch, numbers[0]
			for j, n := range numbers[1:] {
				change := call.Change{Revision: n, Key: "f0", Value: values[j+1]}
				if n < 0 {
					change = call.Change{Revision: -n}
				}
				o.Out.Changes = append(o.Out.Changes, change)
			}
		}
		if unknown {
			o.Outcome, o.Out = checkers.Unknown, call.Message{}
		}
		run.ops = append(run.ops, o)
	}
	run.drains = run.ops[len(run.ops)-1:]
	return run
}

func TestChecks(t *testing.T) {
	pop, acks := Queue{Ordered: true}, Queue{Ordered: true, Acks: true}
	for _, c := range []struct {
		contract      Contract
		durability    Durability
		history, want string
	}{
		{pop, Full, "publish 1; publish 2; receive 1; receive 2", "holds"},
		{pop, Full, "publish 1; publish 2; receive 2; receive 1", "delivered before"},
		{pop, Full, "publish 1?; publish 2; receive 2; receive 1", "holds"},
		{pop, Full, "publish 1; receive 0", "never delivered"},
		{pop, Full, "publish 1; receive?; receive 0", "holds"},
		{pop, Full, "publish 1; publish 2; receive?; receive 0", "never delivered"},
		{pop, Full, "publish 1; receive 1; receive 1", "delivered twice"},
		{pop, Full, "receive 1", "no operation had written"},
		{pop, None, "publish 1; publish 2; receive 1; restart; receive 1; receive 0", "holds"},
		{pop, None, "restart; publish 1; receive 0", "never delivered"},
		{pop, None, "publish 1; publish 2; restart; receive 2; receive 1", "delivered before"},
		{pop, Prefix, "publish 1; receive?; publish 2; receive 2; restart; receive 1", "holds"},
		{pop, Prefix, "publish 1; receive?; publish 2; receive 2; receive 1", "delivered before"},
		{pop, Prefix, "publish 1; publish 2; receive 2; restart; receive 1", "delivered before"},
		{pop, None, "publish 1; restart; publish 2; receive 2; receive 1", "delivered before"},
		{pop, Prefix, "publish 1; publish 2; restart; receive 1; receive 0", "holds"},
		{pop, Prefix, "publish 1; publish 2; restart; receive 2; receive 0", "never delivered"},
		{Queue{AllowDuplicates: true}, Full, "publish 1; publish 2; receive 2; receive 1; receive 1", "holds"},
		{acks, Full, "publish 1; receive?; receive 0", "never delivered"},
		{acks, Full, "publish 1; receive 1; ack 1?; receive 1", "holds"},
		{acks, Full, "publish 1; receive 1; ack 1; receive 1", "delivered again"},
		{acks, Full, "publish 1; publish 2; receive?; receive 2; receive 1", "holds"},
		{acks, Full, "publish 1; publish 2; publish 3; receive?; receive 3; receive 1; receive 2", "delivered before"},

		{Log{}, Full, "append 1?; append 2; read 2; read 2 1", "holds"},
		{Log{}, Full, "append 1; append 2; read 2 1", "log broken: entry 1 does not precede entry 2"},
		{Log{}, Full, "append 1?; read 1; restart; read", "log broken: entry 1 was read, but a later read lacks it"},
		{Log{}, Full, "append 1?; append 2; read 1 2; read 2 1", "log broken: two reads disagree on position 1"},
		{Log{}, Full, "append 1; restart; read", "lacks it"},
		{Log{}, Full, "append 1; read 1 1", "appears twice"},
		{Log{AllowDuplicates: true}, Full, "append 1; append 2; read 1 2 1", "holds"},
		{Log{}, Prefix, "append 1; append 2; read 1 2; restart; append 3; read 1 3", "holds"},
		{Log{}, Prefix, "append 1; append 2; restart; read 2", "lacks it"},
		{Log{}, Prefix, "append 1; append 2; restart; read 2", "op 1 must survive recovery, because the later write, op 2, did"},
		{Log{}, None, "append 1; append 2; restart; read 2", "holds"},
		{Log{}, None, "restart; append 1; read", "lacks it"},
		{Log{}, None, "append 1; append 2; restart; read 2 1", "does not precede"},
		{Log{}, None, "append 1; restart; read; read 1", "lacks it"},
		{Log{}, None, "append 1; restart; append 2; read 2 1", "does not precede"},
		{Log{}, None, "append 1?; restart; read; read 1", "holds"},
		{Log{}, Prefix, "append 1; restart; append 2; restart; read 2", "holds"},
		{Log{}, Prefix, "append 1; restart; read 1; append 2; restart; read", "holds"},
		{Log{}, Prefix, "append 1; restart; append 2; read 1 2; restart; read 2", "lacks it"},
		{Log{}, Prefix, "append 1; restart; read; restart; read 1", "lacks it"},

		{Transactions{}, Full, "update 0 1; update 1 2; final 2", "holds"},
		{Transactions{}, Full, "update 0 1; update 1 2; restart; final 1", "durable broken"},
		{Transactions{}, Full, "update 0 1; update 1 2?; update 2 3; restart; final 1", "durable broken"},
		{Transactions{}, Full, "update 0 1; update 0 2; final 2", "isolation broken"},
		{Transactions{}, Full, "update 0 1; update 0 2; final 2", "both read key t0"},
		{Transactions{}, Prefix, "update 0 1; update 1 2; restart; update 1 3; final 3", "holds"},
		{Transactions{}, None, "update 0 1; update 1 2; restart; update 2 3; final 3", "holds"},
		{Transactions{}, None, "update 0 1; restart; final 1; final 0", "durable broken"},
		{Transactions{}, None, "update 0 1; restart; update 0 2; final 1", "durable broken"},

		{Feed{}, Full, "put 1; put 2?; put 4; watch 0 1 2; watch 2 -3 4; watch 1 2", "holds"},
		{Feed{}, Full, "put 1; put 2; watch 0 2", "skipped revision 1"},
		{Feed{}, Full, "put 1; watch 0 -1", "skipped revision 1"},
		{Feed{}, Full, "put 1?; put 2; watch 0 1; watch 0 2", "skipped revision 1"},
		{Feed{}, Full, "put 1; watch 1 1", "already at revision 1"},
		{Feed{}, Full, "put 2; put 1", "after revision 2 had been acknowledged"},
		{Feed{}, Full, "watch 0 1", "no operation had written"},
	} {
		got := checkers.Worst(c.contract.Check(parse(t, c.durability, c.history)))
		assert.Contains(t, got.String(), c.want, "%+v with durability %d: %s", c.contract, c.durability, c.history)
		require.NotRegexp(t, `\bT\d|key \d`, got.String(), "the isolation checker's names mean nothing to the user")
	}
}

func newCounter() Custom[bool, int] {
	return Custom[bool, int]{Name: "counter", Model: porcupine.Model{
		Init: func() any { return 0 },
		Step: func(state, add, output any) (bool, any) {
			if add.(bool) {
				return true, state.(int) + 1
			}
			return output == state, state
		},
	}}
}

// checkCounter checks operations that follow each other against a counter. "+" is an
// addition of unknown outcome, and a number is a read.
func checkCounter(counter Custom[bool, int], history string) checkers.Verdict {
	run := &Run{Audited: true}
	for i, word := range strings.Fields(history) {
		o := &Op{ID: int64(i + 1), Client: i, Method: call.Custom("counter"), Call: int64(10 * i), Return: int64(10*i + 5)}
		o.In.Data, o.Out.Data, o.Outcome = fmt.Append(nil, word == "+"), []byte(word), checkers.Committed
		if word == "+" {
			o.Outcome = checkers.Unknown
		}
		run.ops = append(run.ops, o)
	}
	return checkers.Worst(counter.Check(run))
}

func TestModelWithUnknownOutcomes(t *testing.T) {
	for history, want := range map[string]checkers.Result{
		"+ 1 1":                               checkers.Holds,
		"+ 0 0":                               checkers.Holds,
		"+ " + strings.Repeat("0 ", 20) + "1": checkers.Holds, // it takes effect late
		strings.Repeat("+ 0 ", 60):            checkers.Holds, // too many for the full search
		"+ 1 0":                               checkers.Broken,
		"+ 2":                                 checkers.Broken,
	} {
		require.Equal(t, want, checkCounter(newCounter(), history).Result, history)
	}
}

func TestUndecidedPartitionHidesNoBrokenOne(t *testing.T) {
	const hardOps = 41
	hard := strings.Repeat("+ ", hardOps-1) + "99"
	counter := newCounter()
	require.Equal(t, checkers.Undecided, checkCounter(counter, hard).Result)

	counter.Model.Partition = func(ops []porcupine.Operation) [][]porcupine.Operation {
		return [][]porcupine.Operation{ops[:hardOps], ops[hardOps:]}
	}
	v := checkCounter(counter, hard+" 7")
	require.Equal(t, checkers.Broken, v.Result)
	require.Equal(t, []int64{hardOps + 1}, v.Ops)
}

func TestPanicOfTheUserIsAVerdict(t *testing.T) {
	type counter = Custom[bool, int]
	for name, change := range map[string]func(*counter){
		"Init":  func(c *counter) { c.Model.Init = func() any { panic("oops") } },
		"Step":  func(c *counter) { c.Model.Step = func(_, _, output any) (bool, any) { return output.(bool), 0 } },
		"Equal": func(c *counter) { c.Model.Equal = func(_, _ any) bool { panic("oops") } },
		"Hash":  func(c *counter) { c.Model.Hash = func(any) uint64 { panic("oops") } },
		"Partition": func(c *counter) {
			c.Model.Partition = func([]porcupine.Operation) [][]porcupine.Operation { panic("oops") }
		},
		"Check": func(c *counter) {
			c.Model, c.Judge = porcupine.Model{}, func([]Operation[bool, int]) error { panic("oops") }
		},
	} {
		c := newCounter()
		change(&c)
		v := checkCounter(c, "+ + 1 0")
		require.Regexp(t, `undecided: .* of counter panicked: .*\n  in \S+ at contract_test.go:\d+`, v.String(), name)
	}

	c := newCounter()
	c.Model.Step = func(_, _, output any) (bool, any) { return output.(bool), 0 }
	require.NotContains(t, checkCounter(c, "0").String(), "nil output")
	require.Contains(t, checkCounter(c, "+ 0").String(), "nil output")
}

func TestDamagedValuesAreNoticed(t *testing.T) {
	for n := range uint64(100) {
		run := &Run{MaxValueSize: []int{0, 8, 200}[n%3]}
		text := run.encode(n)
		require.Equal(t, n, number(text))
		require.True(t, run.MaxValueSize == 0 || len(text) <= run.MaxValueSize)
		require.False(t, run.damaged(text))
		require.True(t, run.damaged(text+"\x00"))
		if len(text) > 100 {
			require.True(t, run.damaged(text[:100]))
		}
	}
}

func TestStalledClientsAreNotAcknowledgedBeforeTheFinalRead(t *testing.T) {
	history := withFinalLast([]Operation[string, int]{
		{Input: "early", Call: 1, Return: 2},
		{Input: "overlapping", Call: 3, Return: 6},
		{Input: "final", Call: 5, Return: 7, Final: true},
		{Input: "late", Call: 8, Return: 9},
	})
	require.Equal(t, []Operation[string, int]{
		{Input: "early", Call: 1, Return: 2},
		{Input: "overlapping", Call: 3, Return: 6, Err: errOverlapsFinal},
		{Input: "late", Call: 4, Return: 9, Err: errOverlapsFinal},
		{Input: "final", Call: 5, Return: 7, Final: true},
	}, history)
}

func TestOptionsApplyToEveryContract(t *testing.T) {
	strict := Transactions{Options: isolation.Options{Level: isolation.Serializable, Order: isolation.RealTime}}
	unsynced := func(run *Run) { run.ShowsUnsyncedWrites = true }
	evicts := func(run *Run) { run.Evicts = true }

	for _, c := range []struct {
		contract  Contract
		option    func(*Run)
		history   string
		isExcused bool
	}{
		{Log{}, unsynced, "append 1; append 2?; read 1 2; restart; read 1; append 3; read 1 3", true},
		{Log{}, unsynced, "append 1; append 2?; read 1 2; read 1; restart; read 1", false},
		{Log{}, unsynced, "append 1; append 2?; read 1 2; restart; read", false},
		{Log{}, unsynced, "append 1; append 2; read 1 2; restart; read 1", false},
		{Log{}, unsynced, "append 1?; read 1; restart; read; restart; read 1", false},

		{strict, unsynced, "update 0 1; update 1 2?; get 2; restart; final 1", true},
		{strict, unsynced, "update 0 1; update 1 2?; get 2; restart; update 1 3; final 3", true},
		{strict, unsynced, "update 0 1; update 1 2?; get 2; get 1; restart; final 1", false},
		{strict, unsynced, "update 0 1; update 1 2?; get 2; restart; final 0", false},
		{strict, unsynced, "update 0 1; update 1 2?; update 2 3; restart; final 1", false},
		{strict, unsynced, "update 0 1; update 1 2; get 2; restart; final 1", false},

		{Queue{}, unsynced, "publish 1?; receive 1; restart; receive 1", false},
		{Queue{}, unsynced, "publish 1; restart; receive 0", false},

		{strict, evicts, "update 0 1; get 0; update 0 2; get 2; restart; final 0", true},
		{strict, evicts, "update 0 1; update 0 2; get 1; final 2", false},
		{strict, evicts, "update 0 1; update 1 2; restart; final 1", false},
	} {
		run := parse(t, Full, c.history)
		require.False(t, checkers.Worst(c.contract.Check(run)).Green(), c.history)

		c.option(run)
		got := checkers.Worst(c.contract.Check(run))
		assert.Equal(t, c.isExcused, got.Green(), "%s: %v", c.history, got)
	}
}
