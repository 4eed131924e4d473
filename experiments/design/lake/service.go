package lake

import (
	"slices"
	"time"

	"tornpage/engine/lake"
	"tornpage/experiments/design/internal/timing"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// commitObligation declares that commits are prompt while a quorum of the safekeepers is healthy.
// Page reads have no such obligation, because no other pageserver can answer for a shard.
func (c *checker) commitObligation() timing.Obligation {
	return timing.Obligation{
		Nodes: c.cfg.Safekeepers, Budget: 30 * time.Millisecond, Recovery: c.recovery(), ReadyAt: c.readyAt,
		Applies: func(isHealthy func(string) bool) bool {
			healthy := slices.DeleteFunc(slices.Clone(c.cfg.Safekeepers), func(node string) bool { return !isHealthy(node) })
			return len(healthy) >= c.cfg.Quorum.Size
		},
	}
}

// recovery is how long the writer may take to notice that a safekeeper has returned.
func (c *checker) recovery() time.Duration { return 4 * c.cfg.Timeout }

// readyAt returns from when a safekeeper has counted in every quorum of the main timeline, or the writer has had such a quorum.
func (c *checker) readyAt(process string) time.Duration {
	l := c.log(lake.Main)
	if len(l.memberships) == 0 {
		return faults.Never
	}
	latest := l.memberships[len(l.memberships)-1]

	// While a spare joins, commits wait for a quorum of the new members too, which must first catch up.
	if process == scenario.WriterName {
		switch hasSpares := len(c.cfg.Safekeepers) > len(latest.Members); {
		case !hasSpares || len(l.memberships) == 1:
			return 0
		case len(latest.Next) > 0:
			return faults.Never
		}
		return l.membershipAt + c.recovery()
	}

	// A safekeeper that has lost its journal is no member until a change of the membership has ended.
	journal := c.journals[process]
	isListed := slices.ContainsFunc(latest.Members, func(m lake.Member) bool { return m.Node == process })
	if journal == nil || !isListed {
		return faults.Never
	}
	switch cp := journal.current[lake.Main]; {
	case cp == nil || !cp.isMember:
		return faults.Never
	case cp.joinedAt > 0:
		return cp.joinedAt + c.recovery()
	}
	return 0
}
