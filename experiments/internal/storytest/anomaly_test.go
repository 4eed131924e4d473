package storytest

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/story"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

const (
	smallWorkload = "/register keys=6 ops=100 think=2ms after=1"
	asyncStandby  = "standby.sync=off standby.promote=on "
	slowStandby   = "at 20ms for 300ms link db -> db2 delay=30ms"
	slowAcks      = "at 20ms for 300ms link db2 -> db delay=20ms"
	primaryFails  = "at 30ms for 40ms cut db -> db2\nat 50ms for 600ms power-off db-m"
)

// brokenCells are plans that break a guarantee which their design does not promise. Some seed
// must give the headline, and the cause must then name the setting, if there is one.
var brokenCells = []struct{ scenario, config, steps, headline, setting string }{
	{"local" + smallWorkload, "synchronous-commit=off wal.writer-delay=200ms demand=linearizable", "at 50ms for 5ms power-off db-m", `lost a write that was acknowledged to client \d+\.`, "synchronous-commit=off"},
	{"streaming" + smallWorkload, "synchronous-commit=remote_apply demand=linearizable-replicas", slowAcks, `^Early read of key \d on the replica db2`, ""},
	{"streaming" + smallWorkload, "standby.sync=off demand=linearizable-replicas", slowStandby, `^Stale read of key \d on the replica db2`, ""},
	{"streaming" + smallWorkload, asyncStandby + "demand=linearizable", primaryFails, `after the failover from db to db2`, "standby.sync=off"},
	{"streaming" + smallWorkload, "standby.sync=off demand=read-your-writes", slowStandby, `on the replica db2: client \d misses its own write`, ""},
	{"streaming" + smallWorkload, "demand=linearizable-replicas", slowAcks, `^Early read`, ""},
	{"local/register", "fpw=off restart.stop-loop=on", "", `checksum mismatch`, "fpw=off"},
	{"remote" + smallWorkload, "demand=durable-disk-loss", "at 50ms for 7ms power-off log-m\nat 51ms disk log-m/log lose", `lost a write that was acknowledged to client \d+\.`, ""},
	{"remote" + smallWorkload, "demand=read-your-writes", "at 20ms for 300ms link log -> replica delay=20ms", `misses its own write`, ""},
	{"quorum" + smallWorkload, "demand=linearizable-replicas", "at 20ms for 300ms link db -> replica delay=20ms", `^Stale read of key \d on the replica`, ""},
	{"failover" + smallWorkload, "synchronous-commit=off demand=linearizable", "at 100ms for 600ms power-off db-m", `lost a write`, "synchronous-commit=off"},
	{"lake" + smallWorkload, "demand=linearizable-replicas", "at 20ms for 300ms link sk1 -> replica delay=20ms", `^Stale read of key \d on the replica`, ""},
	{"ndb" + smallWorkload, "demand=linearizable", "", `lost a write that was acknowledged to client \d+\.`, ""},
	{"cache/register clients=16 keys=8 ops=300", "cache.mode=pgpool cache.slow-read=5ms", "", `^Stale read of key \d through proxy1`, "cache.mode=pgpool"},
}

// TestExplanationsAreTrue hunts each broken cell, and checks every explanation against the run's history.
func TestExplanationsAreTrue(t *testing.T) {
	const maxSeeds = 40
	wanted := testtier.Pick(1, 4)

	for _, cell := range testtier.Pick(brokenCells[:4], brokenCells) {
		design, _, _ := strings.Cut(cell.scenario, "/")
		t.Run(design+" "+cell.config, func(t *testing.T) {
			sc, p := scenarioOf(t, fmt.Sprintf("tornpage plan 1\nscenario %s\nconfig %s\nseed 1\n%s\n", cell.scenario, cell.config, cell.steps))
			headline := regexp.MustCompile(cell.headline)

			found := 0
			for ; p.Seed <= maxSeeds && found < wanted; p.Seed++ {
				m, err := sc.Trace(p, run.Options{})
				require.NoError(t, err)
				if m.Worst().Result != checkers.Broken {
					continue
				}

				// Reruns take most of the time, so only the first seeds get them.
				reruns := found == 0
				s, err := story.Tell(sc.Harness(), p, story.More{NoReruns: !reruns})
				require.NoError(t, err)
				t.Logf("seed %d: %s (%s)", p.Seed, s.Verdict.What, s.Cause)

				for _, v := range append(s.Others, s.Verdict) {
					if v.Result == "broken" && slices.Contains([]string{"durable", "linear", "read-your-writes"}, v.Check) {
						checkClaim(t, m.History, v)
					}
				}
				demand, _ := faults.Lookup(p.Config, "demand")
				assert.Equal(t, demand, s.Unpromised)

				named := checkSettings(t, sc, p, s.Cause)
				if !reruns {
					assert.Empty(t, named, "without reruns, no setting is known to matter")
				}
				if headline.MatchString(s.Verdict.What) {
					found++
					assert.True(t, !reruns || cell.setting == "" || slices.Contains(named, cell.setting), "cause: %s", s.Cause)
				}
			}
			require.Positive(t, found, "no seed gave the headline")
		})
	}
}

// checkSettings returns the settings that a cause names, and checks that the plan passes without each.
func checkSettings(t *testing.T, sc experiments.Scenario, p faults.Plan, cause string) (named []string) {
	t.Helper()
	for i, kv := range p.Config {
		if !strings.Contains(cause, kv.Key+"=") {
			continue
		}
		named = append(named, kv.Key+"="+kv.Value)
		assert.NotEqual(t, "demand", kv.Key)

		without := p
		without.Config = slices.Delete(slices.Clone(p.Config), i, i+1)
		m, err := sc.Trace(without, run.Options{})
		require.NoError(t, err)
		assert.True(t, m.Worst().Green(), "without %s: %v", kv.Key, m.Worst())
	}
	return named
}

var (
	keyNumber     = regexp.MustCompile(`[Kk]ey (\d+)`)
	valueAndEvent = regexp.MustCompile(`^(\w+), .* at event ([\d,]+)$`)
	failover      = regexp.MustCompile(`failover from \w+ to (\w+)`)
)

// claim is what an explanation says about one key of a history.
type claim struct {
	*checkers.History
	key int64
}

// operation finds the one that a text such as "8, read by client 2 at event 1,590" refers to, and returns that value.
func (c claim) operation(t *testing.T, text string) (*checkers.Op, uint64) {
	t.Helper()
	match := valueAndEvent.FindStringSubmatch(text)
	require.NotNil(t, match, text)
	value, _ := strconv.ParseUint(match[1], 10, 64) // "nothing" is 0
	event, err := strconv.ParseInt(strings.ReplaceAll(match[2], ",", ""), 10, 64)
	require.NoError(t, err)

	i := slices.IndexFunc(c.Ops, func(o checkers.Op) bool {
		n := slices.Index(o.Keys, c.key)
		switch {
		case n < 0 || o.Return != event || o.Outcome != checkers.Committed:
			return false
		case strings.Contains(text, "acknowledged"):
			return o.Writes() && o.Values[n] == value
		}
		return o.OK && o.Old == value || len(o.Results) > n && o.Results[n] == value
	})
	require.GreaterOrEqual(t, i, 0, "no operation on key %d fits %q", c.key, text)
	return &c.Ops[i], value
}

// writerOf returns the operation that wrote a value other than 0 to the key.
func (c claim) writerOf(value uint64) *checkers.Op {
	return &c.Ops[slices.IndexFunc(c.Ops, func(o checkers.Op) bool {
		n := slices.Index(o.Keys, c.key)
		return n >= 0 && o.Writes() && o.Values[n] == value
	})]
}

// checkClaim recomputes from a history that the operations which a verdict blames are of the kind that it states.
func checkClaim(t *testing.T, h *checkers.History, v story.Verdict) {
	t.Helper()
	key := keyNumber.FindStringSubmatch(v.What)
	require.NotNil(t, key, "%s is not explained: %s\n%s", v.Check, v.What, v.Said)
	c := claim{History: h}
	c.key, _ = strconv.ParseInt(key[1], 10, 64)
	says := func(words string) bool { return strings.Contains(v.What, words) }

	// The expected value was acknowledged to a client, or a client had read it.
	earlier, want := c.operation(t, v.Want)
	recovery := slices.IndexFunc(h.Boots, func(b checkers.Boot) bool { return !b.Follower && b.OpenedAt > earlier.Return })
	if strings.HasPrefix(v.Got, "WAL ends") {
		assert.True(t, says("lost a write"), v.What)
		assert.True(t, slices.ContainsFunc(h.Boots[recovery:], func(b checkers.Boot) bool { return b.End != 0 && b.End < earlier.Token }), v.What)
		return
	}

	// A later read saw an older value.
	read, got := c.operation(t, v.Got)
	assert.LessOrEqual(t, earlier.Return, read.Call, v.What)
	assert.NotEqual(t, want, got, v.What)
	write := earlier
	if !strings.Contains(v.Want, "acknowledged") {
		write = c.writerOf(want)
	}
	if got != 0 {
		source := c.writerOf(got)
		assert.True(t, source.Return <= write.Call || source.Token < write.Token, "%s: %d is not older than %d", v.What, got, want)
	}

	switch {
	case says("lost a write"), says("Dirty read"):
		require.GreaterOrEqual(t, recovery, 0, v.What)
		b := h.Boots[recovery]
		assert.Less(t, b.OpenedAt, read.Return, v.What)
		assert.Equal(t, says("lost a write"), write.Outcome == checkers.Committed && write.Return < b.OpenedAt, v.What)
		if match := failover.FindStringSubmatch(v.What); match != nil {
			assert.Equal(t, match[1], b.Host, v.What)
		} else if b.End != 0 {
			assert.Equal(t, write.Host, b.Host, "%s: another server took over", v.What)
		}
		for _, o := range h.Ops {
			n := slices.Index(o.Keys, c.key)
			seenAgain := want != 0 && o.Kind != checkers.View && o.Call > b.OpenedAt && n >= 0 && n < len(o.Results) && o.Results[n] == want
			assert.False(t, seenAgain, "%s: operation %d saw it", v.What, o.ID)
		}

	case says("Early read"):
		assert.Equal(t, checkers.View, earlier.Kind, v.What)
		assert.NotEqual(t, checkers.View, read.Kind, v.What)
		assert.GreaterOrEqual(t, write.Return, read.Call, "%s: the write was acknowledged", v.What)

	case says("Stale read"):
		assert.Same(t, write, earlier, v.What)
		assert.Contains(t, v.What, fmt.Sprintf(": client %d ", read.Worker))
		assert.Equal(t, read.Kind == checkers.View, says("on the replica"), v.What)
		assert.Equal(t, read.Kind == checkers.View && read.Worker == write.Worker, says("its own write"), v.What)
		assert.Equal(t, strings.HasPrefix(read.Host, "proxy"), says("through "+read.Host), v.What)

	default:
		t.Errorf("no cell should give the headline %q", v.What)
	}
}
