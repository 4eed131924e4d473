//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"context"
	"log"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

// exitsOnErrors is a store whose put takes some steps, and which exits after a failed write. It ignores a failed sync.
func exitsOnErrors(steps ...string) plaingo.Scenario {
	return filePerKey(func(key, value string) {
		if err := os.WriteFile("tmp", []byte(value), 0o600); err != nil {
			log.Fatal(err)
		}
		putBy(steps...)(key, value)
	})
}

// searchQuickly lets a test search, and shrink a failure only a little.
func searchQuickly(t *testing.T) {
	testtier.FullOnly(t)
	if !simulated() {
		t.Chdir(t.TempDir()) // for the saved plan
	}
	setFlag(t, "tornpage.shrink", "5")
	setFlag(t, "tornpage.nearby", "0")
}

func TestFailureNamesTheStrongestPromise(t *testing.T) {
	// It loses the writes of one key in a kill, and all others in a power failure.
	buffers := filePerKey(nil)
	buffered, get := map[string]string{}, buffers.Get
	buffers.Get = func(ctx context.Context, key string) (string, error) {
		if value, ok := buffered[key]; ok {
			return value, nil
		}
		return get(ctx, key)
	}
	buffers.Put = filePerKey(func(key, value string) {
		if key == "k5" {
			buffered[key] = value
		} else {
			putBy("write tmp", "rename KEY")(key, value)
		}
	}).Put

	for _, c := range []struct {
		name     string
		scenario plaingo.Scenario
		want     string
	}{
		{"never syncs", exitsOnErrors("rename KEY"),
			"strongest that holds is Kills, after.*\n *PowerFailuresOnExt4 is broken by this plan\n.*set `Survives: plaingo.Kills`. The test then skips power-off"},
		{"syncs no directory", exitsOnErrors("sync tmp", "rename KEY", "sync KEY"),
			"strongest that holds is PowerFailuresOnExt4, after.*\n *PowerFailures is broken by .*\n.*set `Survives: plaingo.PowerFailuresOnExt4`"},
		{"loses a write in a kill", buffers,
			"promise: none holds\n *Kills is broken by seed .*durable broken.*\n.*set `Survives: plaingo.Kills`.*\n *the test will still fail"},
	} {
		t.Run(c.name, func(t *testing.T) {
			searchQuickly(t)
			if output := outputOf(t, c.scenario); !regexp.MustCompile(c.want).MatchString(output) || regexp.MustCompile("KnownFailures").MatchString(output) {
				t.Errorf("want a match of %s, and no pattern, in\n%s", c.want, output)
			}
		})
	}
}

// A promise that a report names must have survived the whole sweep, or the next plain test could refute it.
func TestNamedPromiseSurvivesTheSweep(t *testing.T) {
	searchQuickly(t)
	setFlag(t, "test.v", "true")
	count := func(s plaingo.Scenario, pattern string) int {
		output := outputOf(t, s)
		match := regexp.MustCompile(pattern).FindStringSubmatch(output)
		if match == nil {
			t.Fatalf("want a match of %s in\n%s", pattern, output)
		}
		n, _ := strconv.Atoi(match[1])
		return n
	}

	s := exitsOnErrors("rename KEY")
	searched := count(s, `holds is Kills, after a short search of (\d+) plans`)
	s.Survives = plaingo.Kills
	if swept := count(s, `(\d+) plans of the sweep`); searched < swept {
		t.Errorf("the report rests on %d plans, but the sweep has %d", searched, swept)
	}
}

func TestPassNamesItsPromise(t *testing.T) {
	onlySeed1(t)
	setFlag(t, "test.v", "true")
	setFlag(t, "tornpage.seed", "2") // a plan with crashes

	t.Run("kills", func(t *testing.T) {
		s := exitsOnErrors("rename KEY")
		s.Survives = plaingo.Kills
		requireOutput(t, s, `(?m)^passed under the promise that the code survives kills$`)
	})

	t.Run("ext4", func(t *testing.T) {
		s := libraryStore(true)
		s.Survives, s.SkipFaults = plaingo.PowerFailuresOnExt4, []string{"kill"}
		requireOutput(t, s, `the code survives power failures on ext4\nnot tested because of SkipFaults: kill`)
	})
}

func TestOptionWithoutMeaningIsReported(t *testing.T) {
	onlySeed1(t)
	setFlag(t, "test.v", "true")

	s := libraryStore(true)
	s.Evicts, s.ShowsUnsyncedWrites = true, true
	s.Contracts = append((&journal{}).asLog().Contracts, plaingo.Freeform{
		Clients: map[string]func(context.Context, *rand.Rand) error{"idle": func(context.Context, *rand.Rand) error { return nil }},
		Check:   func(context.Context) error { return nil },
	})
	requireOutput(t, s, `(?s)Evicts has no meaning for Contracts\[0\][^\n]*\nwarning: Evicts has no meaning for Contracts\[1\][^\n]*\n`+
		`warning: ShowsUnsyncedWrites has no meaning for Contracts\[1\].*may show writes before they are durable, and may evict any key`)
}

func TestReplayOffersAFieldBeforeAPattern(t *testing.T) {
	const plan = "ops=6 keys=8 writes=100 think=20ms\nconfig fs.unsynced=lost"
	s := exitsOnErrors("rename KEY")
	replay(t, s, plan, "option: .*set `Durability: plaingo.DurabilityPrefix`")

	s.Survives = plaingo.Kills
	replay(t, s, plan, "passes")
	replay(t, s, plan+"\nat 500ms for 1ms power-off library-m", "option: .*delete the saved plan. It has a fault that Survives leaves out")
}

// The fsync of an overwritten file saves no earlier rename, so neither ext4 nor JournaledNames is a way out.
func TestOverwriteSavesNoRenameOnExt4(t *testing.T) {
	const plan = "ops=6 keys=8 writes=100 think=20ms\nconfig fs.unsynced=lost"
	var stamp *os.File
	s := filePerKey(func(key, value string) {
		putBy("write tmp", "sync tmp", "rename KEY")(key, value)
		stamp.WriteAt([]byte("1"), 0)
		stamp.Sync()
	})
	s.Open = func() (err error) {
		putBy("write stamp", "sync stamp", "sync .")("", "0")
		stamp, err = os.OpenFile("stamp", os.O_WRONLY, 0)
		return err
	}

	if output := replayOutput(t, s, plan); !regexp.MustCompile("durable broken").MatchString(output) || regexp.MustCompile("only POSIX|JournaledNames").MatchString(output) {
		t.Errorf("want a loss that is not called impossible on ext4:\n%s", output)
	}

	s.JournaledNames = true
	for _, stored := range []string{"", " fs.commit=all", " fs.commit=inode", " fs.commit=metadata"} {
		replay(t, s, plan+stored, "durable broken")
	}

	s.JournaledNames, s.Survives = false, plaingo.PowerFailuresOnExt4
	replay(t, s, plan, "durable broken")
}

func TestSkippedFaultIsNoPromise(t *testing.T) {
	searchQuickly(t)
	s := filePerKey(putBy("write tmp", "rename KEY")) // it drops the errors, and never syncs
	s.SkipFaults = []string{"power-off", "zone-down"}
	requireOutput(t, s, `strongest that holds is Kills, after .*; not tested because of SkipFaults: power-off and zone-down`)
}

// The store replaces its files atomically, but can lose the newest rename. Under Kills it would also pass without its sync.
func TestOptionKeepsPowerFailures(t *testing.T) {
	searchQuickly(t)
	s := exitsOnErrors("sync tmp", "rename KEY")
	s.Survives = plaingo.PowerFailures
	output := outputOf(t, s)
	require.Regexp(t, "option: .*set `Durability: plaingo.Durability(None|Prefix)`", output)
	require.NotContains(t, output, "Survives: plaingo.Kills")
}
