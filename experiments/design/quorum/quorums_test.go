package quorum

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/quorum/member"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

var twoZones = System{Zones: "aabbcc", Write: func(m Members) bool { return m.ZonesWith(2) >= 2 }}

func TestFacts(t *testing.T) {
	facts := func(d scenario.Design, config ...string) (values []string) {
		var plan faults.Plan
		for _, setting := range config {
			key, value, _ := strings.Cut(setting, "=")
			plan.Config = append(plan.Config, faults.KV{Key: key, Value: value})
		}
		for _, f := range d.Facts(scenario.NewValues(plan, nil)) {
			values = append(values, f.Value)
		}
		return values
	}
	const members, overlap, commits, recovery, repair = 1, 2, 3, 4, 5

	// Aurora's AZ+1.
	aurora := []string{"yes", "any 2 nodes; any 1 zone", "any 2 nodes; any 1 zone", "any 3 nodes; any 1 zone and 1 more node"}
	require.Equal(t, aurora, facts(Design())[overlap:])
	require.Equal(t, "any 2 nodes; any 1 zone", facts(Design(), "quorum.rebuild=0s")[repair])
	require.Contains(t, facts(Design(), "quorum.spares=0")[repair], "no spares")

	require.Equal(t, "not even one node", facts(Design(), "quorum.scheme=3/3")[commits])
	require.Contains(t, facts(Design(), "quorum.scheme=3/6")[overlap], "no")
	require.Equal(t, []string{"yes", "any 3 nodes; any 1 zone and 1 more node", "any 2 nodes; any 1 zone", "none, because members cannot be replaced safely"},
		facts(Design(), "quorum.scheme=3/6+read4")[overlap:])

	require.Equal(t, "s1 (a), s4 (a), s2 (b), s5 (b), s3 (c), s6 (c)", facts(twoZones.Design())[members])
	require.Equal(t, "any 1 node; any 1 zone", facts(twoZones.Design())[recovery])

	fiveZones := System{Zones: "aabbccddee", Write: func(m Members) bool { return m.Count() >= 6 }}
	require.Equal(t, "any 4 nodes; any 1 zone and 2 more nodes; any 2 zones", facts(fiveZones.Design())[commits])

	pagesInOneZone := System{Zones: "aabbcc", Write: func(m Members) bool { return m.Count() >= 4 }, Tails: []int{0, 1, 4, 5}}
	require.Equal(t, "any 1 node", facts(pagesInOneZone.Design())[commits])
}

func TestDiskLossIsToleratedOnlyWithAReadQuorumOfOthers(t *testing.T) {
	losesDisks := func(write int) bool {
		d := System{Zones: "abc", Write: func(m Members) bool { return m.Count() >= write }}.Design()
		return slices.ContainsFunc(d.Faults(0).Budget.Claims, func(c faults.Claim) bool { return slices.Contains(c.Kinds, faults.KindLose) })
	}
	require.True(t, losesDisks(2))
	require.False(t, losesDisks(1))
}

// The stored number of a scheme depends on this.
func TestSettingsGiveTheSchemesOfThePapers(t *testing.T) {
	for text, want := range map[string]member.Scheme{
		"4/6": member.FourOfSix, "3/4": member.ThreeOfFour, "3/3": member.ThreeOfThree, "2/3": member.TwoOfThree, "full+tail": member.FullAndTail,
	} {
		q, err := parseScheme(text)
		require.NoError(t, err)
		require.Equal(t, want, q.scheme, text)
	}
}

func TestChecksAndEngineAgreeOnQuorums(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		zones := rapid.SampledFrom([]string{"abc", "aabbc", "abcabc", "aaabbbccc", "abcdeab"}).Draw(t, "zones")
		sets := rapid.SliceOfN(rapid.Uint16Range(1, 1<<len(zones)-1), 1, 5).Draw(t, "write quorums")
		q, err := System{Zones: zones, Write: func(m Members) bool {
			for _, set := range sets {
				if m.slots == member.Slots(set) {
					return true
				}
			}
			return false
		}}.enumerate("")
		require.NoError(t, err)
		require.True(t, q.overlap, "the default read quorums meet every write")

		g, err := member.New(q.scheme, q.scheme.FirstMembers(0, q.startNodes()))
		require.NoError(t, err)

		up := member.Slots(rapid.Uint16Max(1<<len(zones)-1).Draw(t, "up"))
		var nodes nodeSet
		for slot, m := range g.Members() {
			if up.Has(slot) {
				nodes |= 1 << m.Node
			}
		}
		require.Equal(t, q.writes.has(up), g.Write(nodes.has))
		require.Equal(t, q.isRead(g.Sets[0], nodes.has), g.Read(nodes.has))
		if g.Write(nodes.has) {
			require.True(t, q.canWrite(nodes))
		}
	})
}

func TestZoneAwareCheckNeedsTheZones(t *testing.T) {
	q, err := twoZones.enumerate("")
	require.NoError(t, err)

	// Nodes take the zones in turn.
	require.True(t, q.canWrite(1<<0|1<<3|1<<1|1<<4))
	require.True(t, q.canWrite(1<<0|1<<6|1<<1|1<<4), "with a spare of zone a")
	require.False(t, q.canWrite(1<<0|1<<3|1<<1|1<<2))
}
