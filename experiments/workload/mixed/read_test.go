package mixed

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
)

// mixerAlone is a client without a world.
func mixerAlone() *client {
	env := &scenario.Env{Settings: &scenario.Settings{Keys: 48, Group: 8, Value: 200}, Recorder: &scenario.Recorder{}}
	return (&driver{Integrity: session.Integrity{Env: env}}).newClient(session.New(env, nil))
}

// TestMixedRowsAreHeldToTheirValue: whatever of a row is not as its writer made
// it, the row is damaged.
func TestMixedRowsAreHeldToTheirValue(t *testing.T) {
	c := mixerAlone()
	good := func(k int64, v uint64) []row.Value {
		value, pad := c.columns(v)
		return []row.Value{row.NewInt8(k), row.NewInt4(int32(k / c.Settings.Group)), value, pad}
	}
	for _, v := range []uint64{0, 1, 77, 1 << 40} {
		k, held := c.value(good(9, v))
		require.EqualValues(t, 9, k)
		require.Equal(t, v, held)
	}
	require.Empty(t, c.l.Findings)
	require.NotEmpty(t, good(9, 6)[mixedPad].B)

	bad := [][]row.Value{
		nil,
		good(48, 6), // beyond the keys
		good(9, 6)[:3],
	}
	for column, v := range map[int]row.Value{
		mixedK: row.NewInt8(17), mixedGrp: row.NewInt4(4), mixedV: row.NewInt8(7), mixedPad: row.NewText("?"),
	} {
		b := good(9, 6)
		b[column] = v
		bad = append(bad, b)
	}
	noValue := good(9, 6)
	noValue[mixedV] = row.Null()
	for i, b := range append(bad, noValue) {
		_, held := c.value(b)
		require.Equal(t, session.Damaged, held, "%v", b)
		require.Len(t, c.l.Findings, i+1)
	}
	require.Equal(t, checkers.Broken, c.l.Verdict().Result)
}

// TestMixedComparesWays: each way to a table's rows that gives others than the
// heap is a finding.
func TestMixedComparesWays(t *testing.T) {
	c := mixerAlone()
	ways := make([]db.Stmt, 4)
	ways[1].Index, ways[2].Index, ways[3].Index = mixedByGroup, mixedByValue, mixedByPair
	rows := []entry{{1, 10}, {2, 20}}
	c.sameRows(ways, [][]entry{rows, rows, rows[:1], {{1, 10}, {2, 21}}}, 0x500)
	require.Len(t, c.l.Findings, 2)
	require.Contains(t, c.l.Findings[0], `index "kv_v" finds 1; the first difference is key 2 with value 20 against no row`)
	require.Contains(t, c.l.Findings[1], "key 2 with value 20 against key 2 with value 21")

	c.l.Findings = nil
	pair := ways[3]
	up, down := []entry{{7, 1}, {0, 2}, {15, 3}, {8, 4}}, []entry{{8, 4}, {15, 3}, {0, 2}, {7, 1}}
	c.ordered(pair, up)
	pair.Desc = true
	c.ordered(pair, down)
	require.Empty(t, c.l.Findings)
	c.ordered(pair, up)
	require.Len(t, c.l.Findings, 3)
	require.Equal(t, []uint64{4, 0}, c.spread("", []int64{8, 9}, []entry{{8, 4}}))
	require.Equal(t, []uint64{4, 0}, c.spread("", []int64{8, 9}, []entry{{8, 4}, {8, 5}, {10, 6}}))
	require.Len(t, c.l.Findings, 5)
}
