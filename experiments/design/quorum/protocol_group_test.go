package quorum

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/quorum"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

const (
	testFirst = wal.LSN(100)
	testTail  = wal.LSN(200)
)

// newTestModel returns a 4/6 group on nodes 0 to 5, with node 6 as a spare.
func newTestModel(t *testing.T) (*groupModel, quorum.GroupStatus) {
	members, err := member.New(member.FourOfSix, []member.Member{{Node: 0}, {Node: 1}, {Node: 2}, {Node: 3}, {Node: 4}, {Node: 5}})
	require.NoError(t, err)
	status := quorum.GroupStatus{Members: members, Proposed: members, Tail: testTail, PGCL: testFirst}
	return &groupModel{quorums: fourOfSix, seen: status, first: testFirst, segments: make([]segmentAcks, 7)}, status
}

func (g *groupModel) acknowledge(ack wire.Message, nodes ...member.Node) {
	for _, n := range nodes {
		g.record(n, &ack, testTail)
	}
}

func TestPGCLMustEqualTheWriteQuorum(t *testing.T) {
	g, waiting := newTestModel(t)
	counted := waiting
	counted.PGCL = testTail

	g.acknowledge(wire.Message{SCL: testTail}, 0, 1, 2)
	require.NoError(t, g.checkPGCL(&waiting))
	early := *g
	require.ErrorContains(t, early.checkPGCL(&counted), "s4, s5, s6 have not acknowledged it and form a read quorum")

	g.acknowledge(wire.Message{SCL: testTail}, 3)
	require.ErrorContains(t, g.checkPGCL(&waiting), "the writer still waits")
	require.NoError(t, g.checkPGCL(&counted))
}

func TestMembershipChangeSteps(t *testing.T) {
	g, status := newTestModel(t)
	check := func() error { // on a copy, so that a failed step can be tried again
		trial := *g
		err := trial.checkMembership(&status)
		if err == nil {
			*g = trial
		}
		return err
	}
	var err error
	status.Proposed, err = status.Members.Suspect(5, member.Member{Node: 6})
	require.NoError(t, err)
	require.NoError(t, check())

	status.Members = status.Proposed
	g.acknowledge(wire.Message{Member: 2}, 0, 1, 2)
	require.ErrorContains(t, check(), "membership 2 took effect before a write quorum")
	g.acknowledge(wire.Message{Member: 2, SCL: testTail}, 0, 1, 2, 5)
	require.NoError(t, check())
	require.ErrorContains(t, g.checkPGCL(&status), "the writer still waits", "an empty replacement must not hold back writes")

	status.PGCL = testTail
	status.Proposed, err = status.Members.Complete(5)
	require.NoError(t, err)
	g.acknowledge(wire.Message{Member: 2, Status: wire.Failed}, 6)
	require.ErrorContains(t, check(), "s7 replaces a member before it has copied its pages")
	g.acknowledge(wire.Message{Member: 2, SCL: testFirst}, 6)
	require.ErrorContains(t, check(), "s4, s5, s7 have not acknowledged it")
	g.acknowledge(wire.Message{Member: 2, SCL: testTail}, 6)
	require.NoError(t, check())
}
