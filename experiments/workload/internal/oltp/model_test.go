package oltp

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
)

// AuditCalls returns the events at which a driver's complete audits began.
func AuditCalls(of scenario.Driver) (events []int64) {
	d := of.(*driver)
	for _, s := range d.snapshots {
		events = append(events, d.env.Recorder.History.Ops[s.Op].Call)
	}
	return events
}

func TestModelRejectsImpossibleEffects(t *testing.T) {
	one, two := []row.Value{row.NewInt8(1)}, []row.Value{row.NewInt8(2)}
	m := modelTable{def: journal, rows: map[string][]row.Value{}}
	require.NoError(t, m.apply(effect{Kind: db.Insert, Row: one}))
	require.NoError(t, m.apply(effect{Kind: db.Get, Key: one, Row: one}))
	require.ErrorContains(t, m.apply(effect{Kind: db.Get, Key: one, Row: two}), "read [2], want [1]")
	require.ErrorContains(t, m.apply(effect{Kind: db.Insert, Row: one}), "already had it")
	require.ErrorContains(t, m.apply(effect{Kind: db.Delete, Key: two}), "should not have had it")
	require.ErrorContains(t, m.compare([][]row.Value{one, one}), "extra row")
}

func TestWrongResultsAreToldFromAborts(t *testing.T) {
	st, oneRow := &db.Stmt{Kind: db.Insert}, expectation{least: 1, most: 1}
	duplicate, deadlock := &db.Error{Code: db.CodeUnique}, &db.Error{Code: db.CodeDeadlock}
	for _, wrong := range []*db.Result{{Count: 0}, {Count: 2}, {Err: duplicate}} {
		require.IsType(t, WrongResult(""), oneRow.check(st, wrong))
	}
	require.Same(t, deadlock, oneRow.check(st, &db.Result{Err: deadlock}))
	require.Same(t, duplicate, expectation{mayExist: true}.check(st, &db.Result{Err: duplicate}))
}
