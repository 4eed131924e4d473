package quorum

import (
	"time"

	"tornpage/engine/host"
	"tornpage/engine/policy"
)

const (
	// maxInFlight is how many batches of a group may await their write quorum before commits gather for the next.
	maxInFlight = 4
	// busyPatience is how many times Config.Suspect a segment may owe an answer while its node answers for other groups.
	busyPatience = 8
)

// policies returns the policies of the writer or replica on m.
func (c *Config) policies(m host.Machine) policy.Set { return c.Node.Policies(m, c.defaultPolicies()) }

// defaultPolicies follows the Aurora papers.
func (c *Config) defaultPolicies() policy.Set {
	return policy.Set{
		// There is no timer (SIGMOD 2018, §2.2): a batch leaves at once, and grows only while it cannot.
		CommitDelay: func(b policy.Batch) time.Duration {
			if b.InFlight < maxInFlight {
				return 0
			}
			return policy.Never
		},

		// A read goes to the fastest segment, and to a second one if that is late (SIGMOD 2018, §3.1).
		ReadFrom:   policy.Fastest,
		HedgeDelay: func(policy.Copy) time.Duration { return c.Hedge },

		// A node that answers for other groups is probably only busy, and replacing its segments would add to the load.
		Replace: func(s policy.Silence) bool {
			return s.For > c.Suspect && (s.NodeFor > c.Suspect || s.For > busyPatience*c.Suspect)
		},
	}
}
