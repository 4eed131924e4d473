package checkers

import (
	"sort"

	"tornpage/engine/page"
)

const viewsCheck = "views"

// NonMonotonicRead is the Evidence.Anomaly of a session that goes back in time on one replica.
const NonMonotonicRead = "non-monotonic read"

// session is where read views must not go backwards.
type session struct {
	client int
	host   string
	boot   uint64
}

// views checks each read that has a snapshot LSN, on replicas and on the writer.
func (c *Checker) views() Verdict {
	if v := c.checkSessions(); v.Result == Broken {
		return v
	}
	durable := c.checkViewsAreDurable()
	if durable.Result == Broken {
		return durable
	}
	if v := c.pre.run(c); v.Result == Broken {
		return v
	}

	// An undecided part comes last, so that it hides no violation.
	if durable.Result == Undecided {
		return durable
	}
	return c.judgeForks()
}

// checkViewsAreDurable verifies that no replica shows a commit which a crash could still lose.
func (c *Checker) checkViewsAreDurable() Verdict {
	for _, i := range c.x.byCall {
		o := &c.x.h.Ops[i]
		if o.Outcome != Committed || o.Kind != View {
			continue
		}
		if _, onWriter := c.x.opened[hostBootKey{o.Host, o.Boot}]; onWriter && c.x.h.Contract.AsyncCommit {
			continue // the replica was promoted, and shows its own commits early
		}

		if len(c.x.h.Durable) == 0 {
			return undecided(viewsCheck, c.identities(i), "no durable LSNs were recorded to check %s against", c.describe(i))
		}
		if durable := c.x.durableAt(o.Return); o.Token > durable {
			return broken(viewsCheck, []int64{o.ID}, "%s is ahead of the durable LSN, which was %v at event %d",
				c.describe(i), durable, o.Return).atLSN(durable)
		}
	}
	return holds(viewsCheck)
}

// durableAt returns the writer's durable point at an event.
func (x *index) durableAt(e int64) page.LSN {
	d := x.h.Durable
	n := sort.Search(len(d), func(i int) bool { return d[i].Event > e })
	if n == 0 {
		return 0
	}
	return d[n-1].LSN
}

// checkSessions verifies that each read has reached the token that its client sent, and that no session goes back in time.
func (c *Checker) checkSessions() Verdict {
	lastRead := map[session]int32{}
	for _, i := range c.x.byCall {
		o := &c.x.h.Ops[i]
		if o.Outcome != Committed || !o.Reads() {
			continue
		}

		if (o.Kind == View || o.Token != 0) && o.Token < o.AtLeast {
			return broken(viewsCheck, []int64{o.ID}, "%s has a snapshot older than its session token %v",
				c.describe(i), o.AtLeast)
		}
		if o.Kind != View {
			continue
		}

		key := session{o.Client, o.Host, o.Boot}
		last, ok := lastRead[key]
		wentBack := ok && c.x.h.Ops[last].Token > o.Token
		if wentBack && !(c.x.h.Contract.ReplicaRewinds && c.x.replicaRestarted(last, i)) {
			v := broken(viewsCheck, c.identities(i, last), "%s went back in time on %s/%d: it followed %s",
				c.describe(i), o.Host, o.Boot, c.describe(last))
			v.Evidence.Anomaly = NonMonotonicRead
			return v
		}
		lastRead[key] = i
	}
	return holds(viewsCheck)
}
