package main

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	lakeengine "tornpage/engine/lake"
	storage "tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments"
	"tornpage/experiments/design/doublewrite"
	"tornpage/experiments/design/lake"
	"tornpage/experiments/design/local"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/bank"
	"tornpage/faults"
)

// hybridDesigns returns designs that protect some pages with images, and others with a double-write buffer.
func hybridDesigns() (designs []scenario.Design) {
	add := func(name string, base scenario.Design, getsImages func(storage.PageState) bool) {
		d := local.WithImagePolicy(base, func(*scenario.Env, host.Machine) storage.ImagePolicy {
			return storage.ImagePolicy{OnChange: func(p storage.PageState) bool { return getsImages(p) && needsImage(p) }}
		})
		d.Name = name
		designs = append(designs, d)
	}
	isIndex := func(p storage.PageState) bool { return p.IsIndex }

	add("both", doublewrite.Design(), isIndex)
	add("hybrid", doublewrite.Except((*page.Page).IsIndex), isIndex)
	add("swapped", doublewrite.Except((*page.Page).IsIndex), func(p storage.PageState) bool { return !p.IsIndex }) // unsafe

	// The versions of one page take both ways.
	add("alternating", doublewrite.Except(func(p *page.Page) bool { return p.LSN()&8 == 0 }), func(storage.PageState) bool { return true })
	return designs
}

func TestHuntsJudgeImagesAboveDoubleWrite(t *testing.T) {
	for hunt, want := range map[string]int{
		"hybrid/register --seeds 16": 0, "hybrid/bank --seeds 4": 0, "both/bank --seeds 2": 0, "alternating/register --seeds 40": 0,
		"swapped/bank --seeds 6": 1,
	} {
		output, code := command(t, "hunt --shrink 0 "+hunt)
		require.Equal(t, want, code, output)
	}
}

func TestStudyJudgesImagesAboveDoubleWrite(t *testing.T) {
	output, _ := command(t, "study local/tpcb --vary design=local,hybrid,swapped --set keys=2000 --set checkpoint_timeout=100ms "+
		"--duration 300ms --warmup 100ms --seeds 1 --crashes 4 --no-alternatives --json")

	var result struct {
		Arms []struct {
			Verdict struct{ Text string }
			Metrics map[string]struct{ Median float64 }
		}
	}
	require.NoError(t, json.Unmarshal([]byte(output), &result), output)
	require.Len(t, result.Arms, 3)

	stock, hybrid, swapped := result.Arms[0], result.Arms[1], result.Arms[2]
	assert.Regexp(t, "^safe", hybrid.Verdict.Text)
	assert.Regexp(t, "^unsafe", swapped.Verdict.Text)
	assert.Positive(t, hybrid.Metrics["image_bytes_per_txn"].Median)
	assert.Less(t, hybrid.Metrics["image_bytes_per_txn"].Median, stock.Metrics["image_bytes_per_txn"].Median)
}

func runBank(t *testing.T, d scenario.Design) {
	sc, err := experiments.Compose(d, bank.Workload())
	require.NoError(t, err)
	r, err := sc.Run(faults.Plan{Scenario: sc.Name, Seed: 1, Config: []faults.KV{{Key: "pool.pages", Value: "8"}}}, run.Options{})
	require.NoError(t, err)
	require.True(t, r.Green(), r.Verdicts)
}

// pageKinds checks that a policy is told the same about all pages of a relation, whatever the reason for the call.
type pageKinds struct {
	isIndex      map[page.Rel]bool
	transactions map[uint32]bool
}

func (k *pageKinds) note(t *testing.T, id page.ID, isIndex bool, record wal.Kind, xid uint32) {
	if was, isKnown := k.isIndex[id.Rel]; isKnown {
		assert.Equal(t, was, isIndex, id)
	}
	k.isIndex[id.Rel] = isIndex

	switch record.Rmgr {
	case wal.RmgrBtree:
		assert.True(t, isIndex, id)
	case wal.RmgrHeap:
		assert.False(t, isIndex, id)
		k.transactions[xid] = true
	}
}

func TestPolicyLearnsKindAndTransaction(t *testing.T) {
	for name, design := range map[string]func(*pageKinds) scenario.Design{
		"local": func(k *pageKinds) scenario.Design {
			ask := func(p storage.PageState) bool {
				k.note(t, p.ID, p.IsIndex, p.Record, p.XID)
				return true
			}
			return local.WithImagePolicy(local.Design(), func(*scenario.Env, host.Machine) storage.ImagePolicy {
				return storage.ImagePolicy{OnChange: ask, OnWrite: ask}
			})
		},
		"lake": func(k *pageKinds) scenario.Design {
			return lake.WithIdleImagePolicy(func(*scenario.Env) lakeengine.ImagePolicy {
				return func(c lakeengine.PageChain) bool {
					k.note(t, c.ID, c.IsIndex, c.Record, c.XID)
					return c.IsIdle
				}
			})
		},
	} {
		kinds := &pageKinds{map[page.Rel]bool{}, map[uint32]bool{}}
		runBank(t, design(kinds))
		assert.Greater(t, len(kinds.isIndex), 2, name)
		assert.Greater(t, len(kinds.transactions), 20, name)
	}
}
