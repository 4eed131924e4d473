package study

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments"
	localdesign "tornpage/experiments/design/local"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/plan"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// studyAgainstLocal compares a design with local, on a server of 100,000 accounts in 1,640 pages that is divided by 16.
func studyAgainstLocal(t *testing.T, d scenario.Design, crashes int, settings ...string) *Result {
	builtIn, err := experiments.Find("local/tpcb")
	require.NoError(t, err)
	d.Name = "mine"
	mine, err := experiments.Compose(d, builtIn.Workload())
	require.NoError(t, err)

	r, err := Study{
		Scenario: builtIn, Seeds: 1, FirstSeed: 1, Crashes: crashes, SkipAlternatives: true,
		Factors:  []Factor{{Name: "storage", Levels: []Level{{Label: "local"}, {Label: "mine", Scenario: &mine}}}},
		Settings: Settings("keys=100000 clients=2 rate=1000 checkpoint.time=3s " + strings.Join(settings, " ")),
	}.run(t.Context(), Options{Workers: 1}, plan.Choices{Scale: 16})
	require.NoError(t, err)
	return r
}

func imagesBelow(blocks uint32) local.ImagePolicy {
	return local.ImagePolicy{OnChange: func(p local.PageState) bool { return p.ID.Block < blocks && p.LastImage <= p.RedoStart }}
}

func TestPolicySeesTheFullSizeServer(t *testing.T) {
	testtier.FullOnly(t)
	r := studyAgainstLocal(t, localdesign.WithImagePolicy(localdesign.Design(), func(*scenario.Env, host.Machine) local.ImagePolicy {
		return imagesBelow(820)
	}), 2)
	mine := r.Arms[1]

	// Half of the accounts get no image.
	assert.InDelta(t, 0.55, mine.Ratio(r.Arms[0], ImageBytes).Median, 0.12)
	assert.Equal(t, Safe, r.Arms[0].Verdict.Result)
	assert.Equal(t, RefusesToStart, mine.Verdict.Result)
	assertReplaysDamage(t, mine)
	assert.Regexp(t, `16\), for the policy 16 MB during about [1-9]\d* s`, r.testedSizes())

	// The crash trials are too small to reach the limit, so their outcomes would mislead.
	assert.Zero(t, countUnprotected(mine.trials...))
	assert.Zero(t, mine.outcomePercent(Repaired).N)
}

func assertReplaysDamage(t *testing.T, a *Arm) {
	saved, err := faults.Parse("verdict.plan", a.Verdict.Plan)
	require.NoError(t, err, a.Verdict)
	replayed, err := a.run.Scenario.Run(saved, run.Options{})
	require.NoError(t, err)
	assert.False(t, replayed.Green())
}

// Each of these blocks is one of 16 that a simulated page stands for, and the simulation follows at most one of them.
func TestRareUnprotectedWriteIsTorn(t *testing.T) {
	testtier.FullOnly(t)
	for _, block := range []uint32{800, 801} {
		r := studyAgainstLocal(t, localdesign.WithImagePolicy(localdesign.Design(), func(*scenario.Env, host.Machine) local.ImagePolicy {
			return local.ImagePolicy{OnChange: func(p local.PageState) bool { return p.ID.Block != block && p.LastImage <= p.RedoStart }}
		}), NoCrashes)
		assert.Equal(t, RefusesToStart, r.Arms[1].Verdict.Result)
		assertReplaysDamage(t, r.Arms[1])
	}
}

func TestPolicyThatBlocksIsAnError(t *testing.T) {
	builtIn, err := experiments.Find("local/tpcb")
	require.NoError(t, err)

	for name, newPolicy := range map[string]func(*scenario.Env, host.Machine) local.ImagePolicy{
		"OnChange": func(_ *scenario.Env, m host.Machine) local.ImagePolicy {
			return local.ImagePolicy{OnChange: func(local.PageState) bool { m.Sleep(time.Millisecond); return true }}
		},
		"OnWrite": func(_ *scenario.Env, m host.Machine) local.ImagePolicy {
			return local.ImagePolicy{OnWrite: func(local.PageState) bool { m.NewCond(host.WaitSleep).Wait(); return true }}
		},
		"RedoStart": func(_ *scenario.Env, m host.Machine) local.ImagePolicy {
			return local.ImagePolicy{RedoStart: func(starts []wal.LSN) wal.LSN { m.Sleep(0); return starts[0] }}
		},
	} {
		d := localdesign.WithImagePolicy(localdesign.Design(), newPolicy)
		d.Name = "mine"
		mine, err := experiments.Compose(d, builtIn.Workload())
		require.NoError(t, err)

		_, err = mine.Run(faults.Plan{Scenario: mine.Name, Seed: 1}, run.Options{})
		assert.ErrorContains(t, err, name+" blocked")

		_, err = Study{Scenario: mine, Seeds: 1, Crashes: NoCrashes, Settings: Settings("keys=100000 clients=2 rate=1000 checkpoint.time=3s")}.
			run(t.Context(), Options{Workers: 1}, plan.Choices{Scale: 16})
		assert.ErrorContains(t, err, name+" blocked")
		assert.ErrorAs(t, err, new(scenario.InputError))
	}
}

func TestPolicyWithALimitOfUptime(t *testing.T) {
	testtier.FullOnly(t)

	// study gives the policy the number of checkpoints since the server's start.
	study := func(t *testing.T, wantsImage func(checkpoints int, isNeeded bool) bool) *Result {
		return studyAgainstLocal(t, localdesign.WithImagePolicy(localdesign.Design(), func(*scenario.Env, host.Machine) local.ImagePolicy {
			var checkpoints int
			return local.ImagePolicy{
				RedoStart: func(starts []wal.LSN) wal.LSN {
					checkpoints++
					return starts[len(starts)-1]
				},
				OnChange: func(p local.PageState) bool { return wantsImage(checkpoints, p.LastImage <= p.RedoStart) },
			}
		}), 1)
	}

	t.Run("unsafe", func(t *testing.T) {
		r := study(t, func(checkpoints int, isNeeded bool) bool { return isNeeded && checkpoints <= math.MaxUint16 })
		assert.Equal(t, RefusesToStart, r.Arms[1].Verdict.Result)
		assert.Contains(t, r.Arms[1].Verdict.Evidence, "after about 2 days of uptime") // checkpoints are 3 s apart
		assert.NotEmpty(t, r.Arms[1].Verdict.Plan)
	})

	t.Run("costly", func(t *testing.T) {
		r := study(t, func(checkpoints int, isNeeded bool) bool { return isNeeded || checkpoints > math.MaxUint16 })
		assert.Contains(t, r.Arms[1].Withheld[WALBytes], "they depend on the uptime")
		assert.False(t, r.Arms[1].isUnsafe())
	})

	t.Run("panic", func(t *testing.T) {
		var table [256]bool
		r := study(t, func(checkpoints int, isNeeded bool) bool { return isNeeded || table[checkpoints] })
		require.True(t, r.Failed())

		saved, err := faults.Parse("quiet.plan", r.Arms[1].Verdict.Plan)
		require.NoError(t, err)
		replayed, err := r.Arms[1].run.Scenario.Run(saved, run.Options{})
		require.NoError(t, err)
		assert.ErrorContains(t, replayed.Failure, "index out of range [256]")
	})
}

// The real server needs at most 10 images in 10 ms. The 16 copies of several pages must not use up the tokens before the timer fires.
func TestPolicyWithAFineTimerIsNotCalledUnsafe(t *testing.T) {
	testtier.FullOnly(t)
	r := studyAgainstLocal(t, localdesign.WithImagePolicy(localdesign.Design(), func(_ *scenario.Env, m host.Machine) local.ImagePolicy {
		var tokens int
		m.Go("refill", func() {
			for {
				tokens = 40
				m.Sleep(10 * time.Millisecond)
			}
		})
		return local.ImagePolicy{OnChange: func(p local.PageState) bool {
			if p.LastImage > p.RedoStart {
				return false
			}
			tokens--
			return tokens >= 0
		}}
	}), NoCrashes)

	assert.Equal(t, new(0), r.Arms[1].Points[0].UnprotectedWrites)
	assert.InDelta(t, 1, r.Arms[1].Ratio(r.Arms[0], WALBytes).Median, 0.03)
}

// The server wants about 450 images a second. However a policy grants 100, the simulated pages must get only their share.
func TestLimitOnARateHoldsAtFullSize(t *testing.T) {
	testtier.FullOnly(t)
	const perSecond = 100
	for name, newLimit := range map[string]func(m host.Machine, tokens *float64) (refill func()){
		"each second": func(m host.Machine, tokens *float64) func() {
			var second time.Duration
			return func() {
				if now := m.Now() / time.Second; now != second {
					second, *tokens = now, perSecond
				}
			}
		},
		"token bucket": func(m host.Machine, tokens *float64) func() {
			var last time.Duration
			return func() { *tokens, last = min(*tokens+perSecond*(m.Now()-last).Seconds(), 10), m.Now() }
		},
		"timer": func(m host.Machine, tokens *float64) func() {
			m.Go("refill", func() {
				for ; ; m.Sleep(100 * time.Millisecond) {
					*tokens = perSecond / 10
				}
			})
			return func() {}
		},
	} {
		r := studyAgainstLocal(t, localdesign.WithImagePolicy(localdesign.Design(), func(env *scenario.Env, m host.Machine) local.ImagePolicy {
			var tokens float64
			refill := newLimit(m, &tokens)
			return local.ImagePolicy{OnChange: func(p local.PageState) bool {
				if refill(); p.LastImage > p.RedoStart || tokens < 1 {
					return false
				}
				tokens--
				env.Metrics.Add("granted", 1)
				return true
			}}
		}), NoCrashes, "window.settle=32")

		mine := r.Arms[1].Points[0]
		assert.InEpsilon(t, perSecond, mine.Metrics["granted_per_txn"]*mine.Metrics[Throughput], 0.05, name)
		assert.InEpsilon(t, perSecond, mine.Metrics[ImageBytes]*mine.Metrics[Throughput]/page.Size, 0.15, name)
		assert.Positive(t, *mine.UnprotectedWrites, name)
	}
}

func TestPolicySeesTheKindOfRecord(t *testing.T) {
	testtier.FullOnly(t)
	r := studyAgainstLocal(t, localdesign.WithImagePolicy(localdesign.Design(), func(env *scenario.Env, _ host.Machine) local.ImagePolicy {
		return local.ImagePolicy{OnChange: func(p local.PageState) bool {
			if p.Record == (wal.Kind{Rmgr: wal.RmgrHeap, Info: wal.InfoHeapInsert}) {
				env.Metrics.Add(p.Record.String(), 1)
			}
			return p.Page.LSN() <= p.RedoStart
		}}
	}), NoCrashes)
	mine := r.Arms[1]

	// Each transaction inserts one row of history. The page's LSN is as good a guide to images as LastImage.
	assert.InDelta(t, 1, mine.Metrics["Heap/INSERT_per_txn"].Median, 0.01)
	assert.InDelta(t, 1, mine.Ratio(r.Arms[0], WALBytes).Median, 0.03)
	assert.Equal(t, new(0), mine.Points[0].UnprotectedWrites)
}

// The run follows one call in 16, so neither a period of 16 calls nor 16 calls at one instant may bias it.
func TestPolicyWithACounterOrARateLimit(t *testing.T) {
	testtier.FullOnly(t)
	r := studyAgainstLocal(t, localdesign.WithImagePolicy(localdesign.Design(), func(env *scenario.Env, m host.Machine) local.ImagePolicy {
		var calls, atOnce int
		var latest time.Duration
		return local.ImagePolicy{OnChange: func(p local.PageState) bool {
			if calls++; calls%16 == 0 {
				env.Metrics.Add("extra", 1)
			}
			env.Metrics.Add("questions", 1)

			if m.Now() != latest {
				latest, atOnce = m.Now(), 0
			}
			atOnce++
			return atOnce <= 64 && p.LastImage <= p.RedoStart
		}}
	}), NoCrashes)
	mine := r.Arms[1]

	assert.InDelta(t, 1.0/16, mine.Metrics["extra_per_txn"].Median/mine.Metrics["questions_per_txn"].Median, 0.015)
	assert.Equal(t, new(0), mine.Points[0].UnprotectedWrites)
}

// On the real server, the tellers' pages change too often to leave a cache of 256 pages.
func TestPolicyWithACacheKeepsHotPages(t *testing.T) {
	testtier.FullOnly(t)
	r := studyAgainstLocal(t, localdesign.WithImagePolicy(localdesign.Design(), func(env *scenario.Env, _ host.Machine) local.ImagePolicy {
		var slots [256]page.ID
		return local.ImagePolicy{OnChange: func(p local.PageState) bool {
			slot := &slots[host.Mix(uint64(p.ID.Rel)<<32|uint64(p.ID.Block))%256]
			if *slot != p.ID && env.LoadedPages[p.ID.Rel] <= 4 {
				env.Metrics.Add("hot_misses", 1)
			}
			*slot = p.ID
			return p.LastImage <= p.RedoStart
		}}
	}), NoCrashes, "tpcb.branches=20")

	// Each transaction brings in about one page, which evicts one of the few hot pages from 256 slots.
	// A run at full size counts 0.063.
	assert.InDelta(t, 0.063, r.Arms[1].Metrics["hot_misses_per_txn"].Median, 0.03)
}

// Redo starts one checkpoint earlier than it must, so it needs the images of every interval, also those of hot pages.
func TestPolicyWithALaggingRedoStart(t *testing.T) {
	testtier.FullOnly(t)
	r := studyAgainstLocal(t, localdesign.WithImagePolicy(localdesign.Design(), func(*scenario.Env, host.Machine) local.ImagePolicy {
		var latest wal.LSN
		return local.ImagePolicy{
			RedoStart: func(starts []wal.LSN) wal.LSN {
				latest = starts[len(starts)-1]
				return starts[len(starts)-2]
			},
			OnChange: func(p local.PageState) bool { return p.LastImage <= max(latest, p.RedoStart) },
		}
	}), NoCrashes)

	assert.Equal(t, new(0), r.Arms[1].Points[0].UnprotectedWrites)
	assert.InDelta(t, 1, r.Arms[1].Ratio(r.Arms[0], WALBytes).Median, 0.03)
}

func TestPolicyWithoutLimitsEqualsTheBuiltInRule(t *testing.T) {
	r := studyAgainstLocal(t, localdesign.WithImagePolicy(localdesign.Design(), func(env *scenario.Env, _ host.Machine) local.ImagePolicy {
		return local.ImagePolicy{OnChange: func(p local.PageState) bool {
			env.Metrics.Add("questions", 1)
			return p.LastImage <= p.RedoStart
		}}
	}), NoCrashes)
	mine := r.Arms[1]

	assert.InDelta(t, 1, mine.Ratio(r.Arms[0], WALBytes).Median, 0.03)
	assert.Equal(t, new(0), mine.Points[0].UnprotectedWrites)

	// The counter is per simulated transaction, and the other arm only lacks it.
	assert.InDelta(t, 6, mine.Metrics["questions_per_txn"].Median, 3)
	assert.NotContains(t, strings.Join(r.Summary, "\n"), "questions")
	assert.NotContains(t, r.describeLargestCost(mine), "questions")
}

// This design bypasses WithImagePolicy, so only a larger run can reach its limit.
func TestLimitOfAnyDesignIsFoundOrScaled(t *testing.T) {
	testtier.FullOnly(t)
	design := func(read func(*scenario.Values) int64) scenario.Design {
		d := localdesign.Design()
		build := d.Build
		d.Settings = append(d.Settings, scenario.Declare(read)...)
		d.Build = func(env *scenario.Env) (scenario.Topology, error) {
			env.Settings.Local.NewImagePolicy = func(host.Machine) local.ImagePolicy { return imagesBelow(uint32(read(env.Values))) }
			return build(env)
		}
		return d
	}
	field := func(v *scenario.Values) scenario.Field { return v.Config("mine.blocks", "pages with images").Runtime() }

	hidden := studyAgainstLocal(t, design(func(v *scenario.Values) int64 { return field(v).Int(820, 1, 1<<20) }), NoCrashes)
	assert.NotContains(t, hidden.Arms[1].Metrics, WALBytes)
	assert.Contains(t, strings.Join(hidden.Summary, "\n"), "All figures are withheld with storage=mine, because they depend on the scale")

	scaled := studyAgainstLocal(t, design(func(v *scenario.Values) int64 { return field(v).Scaled().Int(820, 1, 1<<20) }), NoCrashes)
	mine := scaled.Arms[1]
	assert.Equal(t, "51", mine.run.Value("mine.blocks"))
	assert.InEpsilon(t, mine.finished(alternatives.HiddenLimits).Ratio(scaled.Arms[0].finished(alternatives.HiddenLimits), WALBytes).Median, mine.Ratio(scaled.Arms[0], WALBytes).Median, 0.1)
}
