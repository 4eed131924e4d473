// Package fullsize shows a user's image policy the full-size server while a study simulates a scaled-down one.
// A policy may have limits in any unit, such as slots, bytes, LSNs or seconds, which the small server never reaches.
//
// With the factor N, each simulated page stands for N pages, its copies. The policy is asked about each
// copy, and sees LSNs and times that are N times as large. The simulation follows the answer for one copy.
//
// Small tables and the last page of a growing one are no larger on the real server, but change N times
// as often. Such a hot page has one copy, about which the policy is asked N times.
//
// The clock and the LSNs can have factors of their own, with which a short run shows the policy months of uptime.
package fullsize

import (
	"cmp"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/internal/clockshift"
)

// Factors say how many times larger than the simulated server is the one that a policy sees.
type Factors struct {
	factor      int // copies of a page
	clockFactor time.Duration
	lsnFactor   wal.LSN
}

// ReadFactors reads the settings that a study uses to turn the full-size view on.
func ReadFactors(v *scenario.Values) Factors {
	field := func(key, help string) scenario.Field {
		return v.Config(key, help+"; a study sets it").In(scenario.Measured).Runtime()
	}

	size := field(setting.PolicyScaleKey, "how many times larger than the simulated server is the one that the image policy sees").Int(1, 1, 1<<16)
	clock := field(setting.PolicyClockKey, "how many times faster the image policy's clock runs; 0: as policy.scale").Int(0, 0, 1<<24)
	lsn := field(setting.PolicyLSNKey, "how many times larger the image policy's LSNs are; 0: as policy.scale").Int(0, 0, 1<<24)
	return Factors{int(size), time.Duration(cmp.Or(clock, size)), wal.LSN(cmp.Or(lsn, size))}
}

// View is the full-size server as one policy sees it.
type View struct {
	Env *scenario.Env // for the policy
	Factors

	simulated  *scenario.Env
	lastBlock  map[page.Rel]uint32 // the highest that the policy was asked about
	smallTable uint32              // a relation with fewer pages was not scaled down
	isExtra    bool                // the simulation does not follow the present call, so its costs do not count

	clock    time.Duration // of the full-size server
	isAsking bool          // the policy is being asked about a page, during which the clock stands
}

// newView returns the view for the factor in the run's plan.
func newView(env *scenario.Env) *View {
	v := &View{Env: env, simulated: env, Factors: Factors{1, 1, 1}, lastBlock: map[page.Rel]uint32{}}
	if env.Mode == scenario.Measured {
		v.Factors = ReadFactors(env.Values)
	}
	if v.factor == 1 && v.clockFactor == 1 {
		return v
	}

	// A policy may derive its limits from these.
	s := new(*env.Settings)
	s.Keys *= int64(v.factor)
	s.Compute.Pool.Frames *= v.factor
	s.Local.CheckpointBytes *= uint64(v.factor)
	s.Local.CheckpointRecords *= uint64(v.factor)
	s.Local.CheckpointTime *= v.clockFactor

	v.Env = new(*env)
	v.Env.Settings = s
	return v
}

// longestLag is the resolution of the policy's time, because all copies of a page are asked about at one simulated instant.
const longestLag = time.Second

// now returns the time of the full-size server. Questions about pages see an earlier time, from
// which forOtherCopies catches up, because the copies of a page must not all change at one instant.
func (v *View) now(simulated time.Duration) time.Duration {
	present := simulated * v.clockFactor
	if v.isAsking && v.factor > 1 {
		present -= longestLag
	}

	v.clock = max(v.clock, present)
	return v.clock
}

// call runs the policy's code under the clock of the full-size server. f must not block.
func (v *View) call(f func()) {
	world := v.simulated.World
	v.Env.World = world // a design may create its policy before the world exists

	clockshift.Set(world, v.now(world.Now())-world.Now())
	defer clockshift.Set(world, 0)
	f()
}

// ask is call for a question about a page.
func (v *View) ask(f func()) {
	v.isAsking = true
	v.call(f)
	v.isAsking = false
}

// isHot reports whether a page stands for one page that changes more often, and not for several.
func (v *View) isHot(id page.ID) bool {
	const smallTable, shareOfLargest = 32, 8
	if v.smallTable == 0 {
		for _, pages := range v.simulated.LoadedPages {
			v.smallTable = max(v.smallTable, min(smallTable, pages/shareOfLargest), 1)
		}
	}

	loaded, last := v.simulated.LoadedPages[id.Rel], max(v.lastBlock[id.Rel], id.Block)
	v.lastBlock[id.Rel] = last
	isSmall := loaded < v.smallTable && last < loaded+smallTable
	return isSmall || id.Block == last && last >= loaded
}

// copyOf returns the ID of a page's nth copy. The simulation follows copy 0, whose position among
// the others differs between pages, so that the simulated pages sample all block numbers.
func (v *View) copyOf(id page.ID, n int) page.ID {
	factor := uint32(v.factor)
	offset := uint32(host.Mix(uint64(id.Rel)<<32|uint64(id.Block))%uint64(factor)) + uint32(n)
	return page.ID{Rel: id.Rel, Block: id.Block*factor + offset%factor}
}

// forOtherCopies calls f for a range of the copies that the simulation does not follow. The policy's counters and CPU time do not count meanwhile.
func (v *View) forOtherCopies(from, to int, f func(n int)) {
	metrics := v.simulated.Metrics
	wasActive := metrics.Active
	v.isExtra, metrics.Active = true, false

	// Several rounds can fall on one simulated instant, so each leaves some time for the next.
	const roundsToCatchUp = 8
	present := v.simulated.World.Now() * v.clockFactor
	for n := from; n < to; n++ {
		v.ask(func() { f(n) })
		v.clock += (present - v.clock) / time.Duration(roundsToCatchUp*v.factor)
	}
	v.isExtra, metrics.Active = false, wasActive
}

// machine has the clock of the full-size server, and charges CPU time only for the calls that the simulation follows.
type machine struct {
	host.Machine
	view *View
}

func (m machine) Now() time.Duration    { return m.view.now(m.Machine.Now()) }
func (m machine) Wall() time.Time       { return m.Machine.Wall().Add(m.Now() - m.Machine.Now()) }
func (m machine) Sleep(d time.Duration) { m.Machine.Sleep(m.shorten(d)) }

func (m machine) After(d time.Duration, f func()) {
	m.Machine.After(m.shorten(d), func() { m.view.call(f) })
}

// shorten returns the simulated length of a wait. It rounds up, or a loop of short waits would stop the clock.
func (m machine) shorten(d time.Duration) time.Duration {
	if m.view.factor > 1 && d < longestLag {
		m.view.simulated.Metrics.Counters[setting.FineTimers] = 1
	}
	return d/m.view.clockFactor + min(d%m.view.clockFactor, 1)
}

func (m machine) Charge(w host.Work, n int) {
	if !m.view.isExtra {
		m.Machine.Charge(w, n)
	}
}
