package isolation

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
)

func TestReadsBeforeAFailoverStillCount(t *testing.T) {
	add := func(v uint64) []isolation.Op { return []isolation.Op{{Kind: isolation.Append, Value: v}} }
	read := func(list ...uint64) []isolation.Op { return []isolation.Op{{Kind: isolation.ReadList, List: list}} }
	txn := func(id int, o checkers.Outcome, call, ret int64, ops []isolation.Op) isolation.Txn {
		return isolation.Txn{ID: int64(id), Session: id, Level: isolation.RepeatableRead, Outcome: o, Call: call, Return: ret, Ops: ops}
	}
	const ok = checkers.Committed

	for name, txns := range map[string][]isolation.Txn{
		"a write that was read vanishes": {
			txn(1, checkers.Unknown, 10, 20, add(1)), txn(2, ok, 30, 31, read(1)), txn(3, ok, 200, 201, read()),
		},
		"two commits change places": {
			txn(1, ok, 10, 20, add(1)), txn(2, ok, 11, 21, add(2)), txn(3, ok, 30, 31, read(1, 2)), txn(4, ok, 200, 201, read(2, 1)),
		},
	} {
		t.Run(name, func(t *testing.T) {
			for i := range txns {
				txns[i].Level = isolation.ReadCommitted
			}
			l := newDriver(1)
			l.hist.Txns = txns
			require.Equal(t, checkers.Broken, l.checkTimelines().Result, "control")

			l.Env.Recorder.Rollbacks = checkers.Rollbacks{{From: 1000, Until: 1000, Event: 100, Failover: true}}
			assert.Equal(t, checkers.Broken, l.checkTimelines().Result)
		})
	}
}
