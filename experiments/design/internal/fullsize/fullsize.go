// Package fullsize shows a user's image policy the full-size server while a study simulates a scaled-down one.
// A policy may have limits in any unit, such as slots, bytes, LSNs or seconds, which the small server never reaches.
//
// With the factor N, each simulated page stands for N pages, its copies. The policy is asked about each
// copy, and sees LSNs and times that are N times as large. The simulation follows the answer for one copy.
// The questions about the others are spread evenly over the time that follows; see spread.go.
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
)

// Factors say how many times larger than the simulated server is the one that a policy sees.
type Factors struct {
	factor      int // copies of a page
	clockFactor time.Duration
	lsnFactor   wal.LSN
	firstCopy   uint32 // moves the simulated copy of each page among the others
}

// ReadFactors reads the settings that a study uses to turn the full-size view on.
func ReadFactors(v *scenario.Values) Factors {
	field := func(key, help string) scenario.Field {
		return v.Config(key, help+"; a study sets it").In(scenario.Measured).Runtime()
	}

	size := field(setting.PolicyScaleKey, "how many times larger than the simulated server is the one that the image policy sees").Unscaled().Int(1, 1, 1<<16)
	clock := field(setting.PolicyClockKey, "how many times faster the image policy's clock runs; 0: as policy.scale").Unscaled().Int(0, 0, 1<<24)
	lsn := field(setting.PolicyLSNKey, "how many times larger the image policy's LSNs are; 0: as policy.scale").Unscaled().Int(0, 0, 1<<24)
	first := field(setting.PolicyCopyKey, "which of the pages that a simulated page stands for is simulated").Unscaled().Int(0, 0, 1<<16)
	return Factors{int(size), time.Duration(cmp.Or(clock, size)), wal.LSN(cmp.Or(lsn, size)), uint32(first)}
}

// View is the full-size server as one policy sees it.
type View struct {
	Env *scenario.Env // for the policy
	Factors

	simulated  *scenario.Env
	lastBlock  map[page.Rel]uint32 // the highest that the policy was asked about
	smallTable uint32              // a relation with fewer pages was not scaled down
	spread
}

// newView returns the view for the factor in the run's plan.
func newView(env *scenario.Env) *View {
	v := &View{Env: env, simulated: env, Factors: Factors{1, 1, 1, 0}, lastBlock: map[page.Rel]uint32{}}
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
	offset := uint32(host.Mix(uint64(id.Rel)<<32|uint64(id.Block))) + v.firstCopy + uint32(n)
	return page.ID{Rel: id.Rel, Block: id.Block*factor + offset%factor}
}

// machine has the clock of the full-size server, and charges CPU time only for the calls that the simulation follows.
type machine struct {
	host.Machine
	view *View
}

func (m machine) Now() time.Duration { return m.view.now() }
func (m machine) Wall() time.Time    { return m.Machine.Wall().Add(m.Now() - m.Machine.Now()) }

// Sleep lets the questions that are due before its end come first.
func (m machine) Sleep(d time.Duration) {
	m.Machine.Sleep(m.shorten(d))
	m.view.catchUpForTimer()
}

func (m machine) After(d time.Duration, f func()) {
	m.Machine.After(m.shorten(d), func() {
		m.view.catchUpForTimer()
		m.view.call(f)
	})
}

// shorten returns the simulated length of a wait. It rounds up, or a loop of short waits would stop the clock.
func (m machine) shorten(d time.Duration) time.Duration {
	return d/m.view.clockFactor + min(d%m.view.clockFactor, 1)
}

func (m machine) Charge(w host.Work, n int) {
	if !m.view.isExtra {
		m.Machine.Charge(w, n)
	}
}
