package integration_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/policy"
	volume "tornpage/engine/quorum"
	"tornpage/engine/quorum/node"
	"tornpage/engine/wal"
	"tornpage/experiments"
	"tornpage/experiments/design/lake"
	"tornpage/experiments/design/local"
	"tornpage/experiments/design/quorum"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/register"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

func withRegister(t require.TestingT, d scenario.Design) experiments.Scenario {
	d.Name = "mine"
	sc, err := experiments.Compose(d, register.Workload())
	require.NoError(t, err)
	return sc
}

func runHuntSeed(t require.TestingT, sc experiments.Scenario, seed uint64) *run.Result {
	plan, err := search.Hunt{Scenario: sc.Harness(), Strategy: search.Correlated{}}.Plan(seed)
	require.NoError(t, err)
	r, err := sc.Run(plan, run.Options{})
	require.NoError(t, err)
	return r
}

func withFixedPolicies(d scenario.Design, p policy.Set) scenario.Design {
	return scenario.WithPolicies(d, func(*scenario.Env, host.Machine) policy.Set { return p })
}

// randomPolicies answers each question at random. Its delays are up to longest, and now and then negative or endless.
func randomPolicies(m host.Machine, longest time.Duration) policy.Set {
	r := m.Rand("policies", 0)
	delay := func() time.Duration {
		switch r.N(50) {
		case 0:
			return -time.Second
		case 1:
			return policy.Never
		}
		return time.Duration(r.N(uint64(longest)))
	}
	pick := func(copies []policy.Copy) policy.Copy { return copies[r.N(uint64(len(copies)))] }

	return policy.Set{
		CommitDelay: func(policy.Batch) time.Duration { return delay() },
		ReadFrom:    pick,
		HedgeDelay:  func(policy.Copy) time.Duration { return min(delay(), 10*longest) },
		GossipWith:  func(gap policy.Gap) policy.Copy { return pick(gap.Peers) },
		GossipDelay: func(int) time.Duration { return delay() },
		Replace:     func(policy.Silence) bool { return r.Chance(1, 8) },
	}
}

func TestRandomPoliciesAreSafe(t *testing.T) {
	liveness := []string{"service", "progress", "catch-up", "quiet"}
	designs := []scenario.Design{quorum.Design(), quorum.Failover(), quorum.Restore(), lake.Design()}

	rapid.Check(t, func(t *rapid.T) {
		base := designs[rapid.IntRange(0, len(designs)-1).Draw(t, "design")]
		longest := rapid.SampledFrom([]time.Duration{100 * time.Microsecond, 2 * time.Millisecond, 20 * time.Millisecond}).Draw(t, "longest")
		sc := withRegister(t, scenario.WithPolicies(base, func(_ *scenario.Env, m host.Machine) policy.Set {
			p := randomPolicies(m, longest)
			if base.Name == "lake" {
				return policy.Set{CommitDelay: p.CommitDelay}
			}
			return p
		}))

		r := runHuntSeed(t, sc, rapid.Uint64Range(1, 1e6).Draw(t, "seed"))
		require.NotEmpty(t, r.History.Ops)
		for _, v := range r.Verdicts {
			if !slices.Contains(liveness, v.Check) && !v.Evidence.TimedOut {
				require.NotEqual(t, checkers.Broken, v.Result, v.String())
			}
		}
	})
}

func TestPoliciesSeeLSNsAndMembers(t *testing.T) {
	var highest wal.LSN
	var members int
	sc := withRegister(t, withFixedPolicies(quorum.Design(), policy.Set{
		ReadFrom: func(copies []policy.Copy) policy.Copy {
			highest = max(highest, copies[0].CompleteLSN)
			return copies[0]
		},
		Replace: func(s policy.Silence) bool {
			members = len(s.Members)
			return false
		},
	}))

	_, plan := parsePlan(t, "scenario quorum/register\nconfig pool.pages=4\nseed 1\nat 100ms for 300ms kill s1\n")
	plan.Scenario = sc.Name
	_, err := sc.Run(plan, run.Options{})
	require.NoError(t, err)
	require.Positive(t, highest)
	require.Equal(t, 6, members)
}

func TestCommitTimerDelaysEveryCommit(t *testing.T) {
	const delay = 15 * time.Millisecond // longer than the interval of the background flush
	for _, base := range []scenario.Design{quorum.Design(), quorum.Failover(), quorum.Restore(), lake.Design()} {
		mostCommits := 0
		sc := withRegister(t, withFixedPolicies(base, policy.Set{CommitDelay: func(b policy.Batch) time.Duration {
			mostCommits = max(mostCommits, b.Commits)
			return delay
		}}))

		params := []faults.KV{{Key: "writes", Value: "100"}, {Key: "clients", Value: "4"}, {Key: "keys", Value: "64"}, {Key: "ops", Value: "40"}}
		r, err := sc.Run(faults.Plan{Scenario: sc.Name, Seed: 1, Params: params}, run.Options{})
		require.NoError(t, err)

		last := r.History.Ops[len(r.History.Ops)-1]
		require.Greater(t, last.Start, 9*delay, base.Name)
		require.Greater(t, mostCommits, 1, base.Name)
	}
}

func TestMistakesInPoliciesAreRefused(t *testing.T) {
	readFrom := policy.Set{ReadFrom: policy.Fastest}
	for want, d := range map[string]scenario.Design{
		"never asked":                 withFixedPolicies(local.Design(), readFrom),
		"only the policy CommitDelay": withFixedPolicies(lake.Design(), readFrom),
		"return one of the copies":    withFixedPolicies(quorum.Design(), policy.Set{ReadFrom: func([]policy.Copy) policy.Copy { return policy.Copy{} }}),
		"Write is nil":                quorum.System{Zones: "abc"}.Design(),
		"CommitDelay blocked": scenario.WithPolicies(quorum.Design(), func(_ *scenario.Env, m host.Machine) policy.Set {
			return policy.Set{CommitDelay: func(policy.Batch) time.Duration { m.Sleep(time.Millisecond); return 0 }}
		}),
	} {
		sc := withRegister(t, d)
		_, err := sc.Run(faults.Plan{Scenario: sc.Name, Seed: 1}, run.Options{})
		require.ErrorContains(t, err, want)
	}
}

// The checks follow the configuration, so a writer and nodes that a user boots are judged like the built-in ones.
func TestRebuiltRolesKeepTheirChecks(t *testing.T) {
	rebuilt := quorum.Design()
	rebuilt.Build = func(env *scenario.Env) (scenario.Topology, error) {
		topology, err := quorum.Design().Build(env)
		cfg := quorum.VolumeConfig(env)
		for i, n := range topology.Nodes {
			if n.Name == scenario.WriterName {
				topology.Nodes[i].Boot = func(m host.Machine) {
					env.Writer(m, "quorum.took-over", func(m host.Machine, _ *compute.Engine) engine.Storage { return volume.NewWriter(m, cfg) })
				}
			} else if strings.HasPrefix(n.Name, "s") {
				topology.Nodes[i].Boot = func(m host.Machine) { node.Run(env.Server(m), cfg.Node) }
			}
		}
		return topology, err
	}

	verdicts := func(d scenario.Design) []checkers.Verdict {
		sc := withRegister(t, d)
		r, err := sc.Run(faults.Plan{Scenario: sc.Name, Seed: 1}, run.Options{})
		require.NoError(t, err)
		require.True(t, r.Green(), r.Verdicts)
		return r.Verdicts
	}
	require.Equal(t, verdicts(quorum.Design()), verdicts(rebuilt))
}

// The writes of the last two systems meet each other, so only commits just before a crash can be lost.
func TestHuntsFindWhatDisjointQuorumsLose(t *testing.T) {
	testtier.FullOnly(t)
	inZones := func(copies, zones int) func(quorum.Members) bool {
		return func(m quorum.Members) bool { return m.ZonesWith(copies) >= zones }
	}
	atLeast := func(n int) func(quorum.Members) bool { return func(m quorum.Members) bool { return m.Count() >= n } }

	for i, system := range []quorum.System{
		{Zones: "aabbcc", Write: inZones(2, 1), Read: inZones(1, 2)},
		{Zones: "aabbcc", Write: inZones(2, 2), Read: atLeast(2)},
		{Zones: "aaabbbccc", Write: atLeast(5), Read: atLeast(4)},
	} {
		sc, isLost := withRegister(t, system.Design()), false
		for seed := uint64(1); seed <= 60 && !isLost; seed++ {
			r := runHuntSeed(t, sc, seed)
			require.Nil(t, r.Failure, "system %d, seed %d", i, seed)
			isLost = slices.ContainsFunc(r.Verdicts, func(v checkers.Verdict) bool { return v.Check == "durable" && v.Result == checkers.Broken })
		}
		require.True(t, isLost, "system %d", i)
	}
}
