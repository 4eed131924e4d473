package integration_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

func planOf(t *testing.T, lines string) faults.Plan {
	p, err := faults.Parse(t.Name(), "tornpage plan 1\nseed 1\n"+lines+"\n")
	require.NoError(t, err)
	return p
}

// huntWith returns the default hunt of a scenario under some settings, as the command makes it.
func huntWith(t *testing.T, scenario, settings string, seeds uint64) search.Hunt {
	sc, err := experiments.Find(scenario)
	require.NoError(t, err)

	strategy := &search.Windows{}
	strategy.Values = planOf(t, "scenario "+scenario+"\nconfig "+settings).Config
	for _, kv := range strategy.Values {
		strategy.Fixed = append(strategy.Fixed, kv.Key)
	}
	change := func(p faults.Plan) (faults.Plan, error) {
		p.Config = faults.WithValues(p.Config, strategy.Values...)
		return p, nil
	}
	return search.Hunt{Scenario: sc.Harness(), From: 1, Seeds: seeds, Strategy: strategy, Change: change, Fixed: strategy.Values}
}

// The manual calls each of these setups unsafe, so a short hunt must lose a page.
func TestHuntsTearUnprotectedPages(t *testing.T) {
	cases := []struct{ scenario, settings string }{
		{"local/register", "fpw=off disk.sector=8KiB"},
		{"mirrored/register", "fpw=off mirrored.failover=off"},
		{"streaming/register", "protection=copy-on-write standby.protection=none"},
		{"local/register", "fpw=off disk.atomic=16KiB encryption=on"},
		{"lazy/register", "fpw=off"},
	}
	for _, c := range cases[:testtier.Pick(1, len(cases))] {
		t.Run(c.scenario+" "+c.settings, func(t *testing.T) {
			totals, err := huntWith(t, c.scenario, c.settings, 16).Run(t.Context())
			require.NoError(t, err)
			require.Equal(t, checkers.Broken, totals.Worst())

			// Clean runs have about 30,000 events. One that waits for a damaged server has over a million.
			require.Less(t, totals.Events/totals.Seeds, uint64(150_000))
		})
	}
}

// With monitors, clean runs have several times as many events, so this bounds each run and not their mean.
func TestHuntsTearUnprotectedPagesOfAFailover(t *testing.T) {
	testtier.FullOnly(t)
	hunt := huntWith(t, "mirrored/register", "fpw=off", 4)
	hunt.Each = func(row *search.Row) error {
		require.Less(t, row.Events, uint64(1_000_000), "seed %d", row.Seed)
		return nil
	}

	totals, err := hunt.Run(t.Context())
	require.NoError(t, err)
	require.Equal(t, checkers.Broken, totals.Worst())
}

// A seed's own faults need not meet an unprotected write, so the hunt adds crashes that do, and can name that plan again.
func TestHuntIsNotCleanBeforeItHasTorn(t *testing.T) {
	hunt := huntWith(t, "local/register", "fpw=off checksums=off", 4)
	hunt.Strategy = search.Swarm{}
	totals, err := hunt.Run(t.Context())
	require.NoError(t, err)
	require.Equal(t, checkers.Broken, totals.Worst())
	for _, group := range totals.Failures {
		for _, seed := range group.Seeds {
			p, err := hunt.Plan(seed)
			require.NoError(t, err)
			r, err := experiments.Run(p, run.Options{})
			require.NoError(t, err)
			require.False(t, r.Green(), "seed %d", seed)
		}
	}

	change := hunt.Change
	hunt.Change = func(p faults.Plan) (faults.Plan, error) { return change(p.WithSteps(nil)) }
	totals, err = hunt.Run(t.Context())
	require.NoError(t, err)
	require.NotEqual(t, checkers.Holds, totals.Worst(), "without faults, nothing was tested")

	hunt.Written, hunt.Seeds = true, 1 // as for a written plan
	totals, err = hunt.Run(t.Context())
	require.NoError(t, err)
	require.Zero(t, totals.Torn)
	require.Equal(t, checkers.Undecided, totals.Worst())
}

func TestPassingRunCountsUnprotectedWrites(t *testing.T) {
	for config, isUnprotected := range map[string]bool{
		"fpw=on":                   false,
		"fpw=on checksums=off":     false,
		"protection=double-write":  false,
		"protection=atomic-write":  false,
		"fpw=off disk.sector=8KiB": true, // a kill can tear them
		"fpw=off":                  true,
		"fpw=off disk.sector=8KiB kill.torn-writes=off": false,
	} {
		// The final power cut could tear a page, so the run may fail. The count does not depend on that.
		r, err := experiments.Run(planOf(t, "scenario local/register\nconfig "+config), run.Options{})
		require.NoError(t, err)
		exceptions := strings.Join(run.Exceptions(r.Verdicts), "\n")
		require.Equal(t, isUnprotected, strings.Contains(exceptions, "unprotected page write"), "%s: %s", config, exceptions)
	}
}

// A damaged page stops a lone server for good, so its run ends after a few starts, and says so.
func TestRunEndsSoonAfterRefusedStart(t *testing.T) {
	r, err := experiments.Run(planOf(t, `scenario local/register writes=100
config fpw=off restart.delay=5ms
after 20 io.unprotected on db for 10ms kill db
at 5s quiet`), run.Options{})
	require.NoError(t, err)

	worst := checkers.Worst(r.Verdicts)
	require.Equal(t, "progress", worst.Check)
	require.Equal(t, checkers.Broken, worst.Result)
	require.Equal(t, "a server does not start after the faults", worst.What)
	require.Less(t, len(r.Refusals), 16)
}
