package sim

import (
	"math/bits"

	"tornpage/sim/draw"
)

const (
	// maxStalls bounds the stalls of a run, so that they cannot prevent progress.
	maxStalls = 512
	// slowSiteShare is the number of sites of which a run selects one.
	slowSiteShare = 8
	// siteStalls is the number of visits after which a site stalls ever more rarely.
	siteStalls = 16
	// maxLongStalls bounds the long stalls of a run. They fall among the first visits of a site.
	maxLongStalls = 6
)

// staller deschedules tasks for long enough that other tasks finish whole
// transactions. It samples places in the code rather than moments in the run, so a
// rare path stalls about as often as a hot one (as in Erickson et al., "Effective
// data-race detection for the kernel", OSDI 2010).
//
// A site is a mark or, for code without marks, a magnitude of CPU work. A task that
// passes a selected site stalls at its next switch point.
type staller struct {
	longest uint64 // ns; 0 disables stalls
	key     uint64
	rand    draw.Stream
	visits  map[uint64]uint64
	site    uint64 // selected site passed since the previous switch point; 0: none
	count   int
	pending int64 // stall of the task that is about to park, ns

	long      int64 // ns; 0 disables long stalls
	longCount int
}

func newStaller(s Schedule, seed uint64) staller {
	if s.Stall == 0 {
		return staller{}
	}
	return staller{
		longest: uint64(s.Stall), long: int64(s.LongStall),
		key: draw.Key(seed, "stall sites"), rand: draw.New(seed, "stalls"), visits: map[uint64]uint64{},
	}
}

// reach records that the running task has passed a site.
func (s *staller) reach(site uint64) {
	if s.longest > 0 && s.site == 0 && draw.FoldN(s.key, site)%slowSiteShare == 0 {
		s.site = site
	}
}

// visit reports whether the running task stalls at this switch point.
func (s *staller) visit(work int64) bool {
	s.reach(1 + uint64(bits.Len64(uint64(work))))
	site := s.site
	s.site = 0
	if site == 0 || s.count == maxStalls {
		return false
	}
	s.visits[site]++
	if !s.rand.Chance(siteStalls, siteStalls+s.visits[site]) {
		return false
	}
	s.count++
	s.pending = 1 + int64(s.rand.N(s.longest))

	if s.long > 0 && s.longCount < maxLongStalls && s.visits[site] <= siteStalls && s.rand.Chance(1, 2*siteStalls) {
		s.pending = s.long
		s.longCount++
	}
	return true
}
