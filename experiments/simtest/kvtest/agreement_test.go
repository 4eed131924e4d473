package kvtest_test

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/checkers"
	"tornpage/experiments/harness/bundle"
	harness "tornpage/experiments/harness/run"
	"tornpage/experiments/harness/shrink"
	"tornpage/experiments/harness/story"
	"tornpage/experiments/simtest/kvtest"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

func init() { testtier.Rapid(1) }

// drawFailure returns a generated plan that fails on a broken engine.
func drawFailure(t *rapid.T) (harness.Scenario, faults.Plan) {
	var s kvtest.Scenario
	if rapid.Bool().Draw(t, "generated") {
		s = storeWithFlaw(rapid.SampledFrom(generatedFlaws()).Draw(t, "flaw"))
	} else {
		s = flawedStore(rapid.SampledFrom(storageFlaws).Draw(t, "flaw"))
	}
	sc, err := build(s)
	require.NoError(t, err)

	first := rapid.Uint64Range(1, 1<<20).Draw(t, "seed")
	for seed := first; seed < first+10; seed++ {
		m, err := sc.Trace(sc.Plan(seed), harness.Options{})
		require.NoError(t, err)
		if m.Worst().Result == checkers.Broken {
			return sc, m.Plan
		}
	}
	t.Skip("no seed fails")
	return sc, faults.Plan{}
}

func TestReportAgreesWithItselfAndItsReruns(t *testing.T) {
	testtier.FullOnly(t)
	rapid.Check(t, func(t *rapid.T) {
		sc, p := drawFailure(t)
		seed, more := p.Seed, story.More{NoReruns: true}
		if rapid.IntRange(1, 4).Draw(t, "shrunk if 4") == 4 {
			small, err := shrink.Shrink(sc, p, shrink.Options{Tries: 60})
			require.NoError(t, err)
			p, more = harness.ShrunkFrom(small.Plan, p), bundle.Found(small)
		}
		s, err := story.Tell(sc, p, more)
		require.NoError(t, err)
		t.Log(s.Plan, strings.Join(s.Text(story.Full), "\n"))

		m := runText(t, sc, s.Plan)
		require.Equal(t, seed, s.Seed)
		require.Equal(t, fmt.Sprintf("%016x", m.Hash), s.Hash)
		require.Equal(t, m.Worst().What, s.Verdict.Said)
		checkClients(t, s, m.History)
		checkHeadline(t, s, m.History)
		checkReruns(t, sc, s, m)
	})
}

func runText(t *rapid.T, sc harness.Scenario, plan string) *harness.Traced {
	p, err := faults.Parse("report", plan)
	require.NoError(t, err)
	m, err := sc.Trace(p, harness.Options{})
	require.NoError(t, err)
	return m
}

// checkClients verifies that every line gives an operation to the client whose process ran it.
func checkClients(t *rapid.T, s *story.Story, h *checkers.History) {
	clientOf := map[string]string{}
	for _, o := range h.Ops {
		clientOf[fmt.Sprint(o.ID)] = fmt.Sprint(o.Worker)
	}

	text := strings.Join(append(s.Text(story.Full), s.Verdict.Details...), "\n")
	for _, named := range regexp.MustCompile(`[Cc]lient (\d+) (?:\(op|.* Operation) (\d+)`).FindAllStringSubmatch(text, -1) {
		require.Equal(t, clientOf[named[2]], named[1], named[0])
	}
}

// checkHeadline verifies that the timeline and the history show what the headline claims.
func checkHeadline(t *rapid.T, s *story.Story, h *checkers.History) {
	var timeline string
	for _, e := range s.Told {
		timeline += strings.ToLower(e.Text) + "\n"
	}
	require.True(t, slices.IsSortedFunc(s.Told, func(a, b story.Event) int { return cmp.Compare(a.At, b.At) }), "time runs forwards")
	showsFailure := func(e story.Event) bool { return e.Kind == story.Wrong || e.Kind == story.Refuse }
	require.True(t, slices.ContainsFunc(s.Told, showsFailure), "an event shows the failure")

	v := s.Verdict
	for _, client := range regexp.MustCompile(`client \d+`).FindAllString(v.What+v.Want+v.Got, -1) {
		require.Contains(t, timeline, client+" ")
	}
	if strings.Contains(v.Said, "before the final crash") {
		require.NotContains(t, v.What, "after the final")
	}
	if strings.Contains(v.What, "was acknowledged") {
		require.Contains(t, timeline, "acknowledgement")
	}
	if strings.Contains(v.What, "fails to start") {
		require.Contains(t, timeline, "exits: ")
		last := h.Exits[len(h.Exits)-1]
		servesLater := func(o checkers.Op) bool {
			return o.Worker > 0 && o.Outcome == checkers.Committed && o.Call > last.Event
		}
		require.False(t, slices.ContainsFunc(h.Ops, servesLater), "the server has started")
	}
}

// checkReruns runs every plan about which the report makes a claim.
func checkReruns(t *rapid.T, sc harness.Scenario, s *story.Story, m *harness.Traced) {
	for _, c := range s.Without {
		if strings.HasPrefix(c.Gave, "unproven") {
			continue
		}
		gave := runText(t, sc, c.Plan).Breach()
		require.Equal(t, c.Passes, gave.Result == checkers.Holds, c.Change)
		if !c.Passes {
			require.Equal(t, c.Gave, gave.String(), c.Change)
		}
	}

	if s.Neighbour != 0 {
		other := m.Plan
		other.Seed = s.Neighbour
		require.True(t, runText(t, sc, faults.Print(other)).Worst().Green())
	}

	// Of the steps that act at the time of a decisive event, the failure needs at least one.
	for _, e := range s.Told {
		var passes []bool
		for i, effect := range m.Effects {
			if e.Decisive && effect.At == e.At && effect.Hits > 0 && faults.Disturbs(m.Plan.Steps[i].Action) {
				passes = append(passes, runText(t, sc, faults.Print(m.Plan.Removed(i))).Worst().Green())
			}
		}
		require.True(t, len(passes) == 0 || slices.Contains(passes, true), "not decisive: %s", e.Text)
	}
}

func TestFaultsDoNotDisplaceTheAcknowledgement(t *testing.T) {
	sc, err := build(flawedStore("rename-not-synced"))
	require.NoError(t, err)

	s, err := story.Tell(sc, sc.Plan(2425), story.More{NoReruns: true})
	require.NoError(t, err)
	require.Contains(t, strings.Join(s.Text(story.Full), "\n"), "Client 2 receives a commit acknowledgement")
}

// build returns the scenario that kvtest.Run runs in TestStore.
func build(s kvtest.Scenario) (harness.Scenario, error) {
	spec, err := s.Spec("TestStore")
	if err != nil {
		return harness.Scenario{}, err
	}
	return spec.Scenario()
}
