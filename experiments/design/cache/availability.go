package cache

import (
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/host/coop"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// declareAvailability adds the lasting faults of the cache to those that the design behind it serves through.
func (c *tier) declareAvailability(t *scenario.Topology) {
	// The proxies use only the first of several writers, so no other can stand in for it.
	if c.inner.SharedCatalog {
		isFirstWriter := func(name string) bool { return name == scenario.WriterName }
		for i, inner := range t.Availability {
			t.Availability[i].Servers = slices.DeleteFunc(slices.Clone(inner.Servers), isFirstWriter)
		}
	}

	const outage = faults.Stopped | faults.Paused
	proxies := t.Endpoints.Proxies
	holds := func(impaired faults.Impaired) bool {
		// A paused proxy keeps its connections, so its open transactions keep their locks, as they do on PostgreSQL.
		holdsLocks := impaired.Count(faults.Paused, proxies...) > 0 && c.leases.hasAbandonedTransaction()
		return impaired.Count(outage, proxies...) < len(proxies) && !holdsLocks
	}
	t.Availability = append(t.Availability, faults.Tolerance{Servers: proxies, Of: outage, Holds: holds,
		While: "one is healthy, and no paused one has an open transaction"})
	t.DoesWithout(MemcachedName)
}

// openTransaction is a session of a writer between two statements of a transaction.
type openTransaction struct {
	session *checkedSession
	task    *coop.Task
	since   time.Duration
}

func (c *leaseChecker) recordTransaction(s *checkedSession) {
	c.open = append(c.open, openTransaction{s, c.env.World.CurrentTask(), c.env.World.Now()})
}

func (c *leaseChecker) forgetTransaction(s *checkedSession) {
	c.open = slices.DeleteFunc(c.open, func(t openTransaction) bool { return t.session == s })
}

// hasAbandonedTransaction reports whether a transaction has waited long for its client's next statement. c may be nil.
func (c *leaseChecker) hasAbandonedTransaction() bool {
	return c != nil && slices.ContainsFunc(c.open, func(t openTransaction) bool {
		// A commit that waits for a lease has not reached the session either, but that wait must end.
		awaitsClient := t.task.Event() == host.WaitClient || t.task.Event() == host.WaitRecv
		return awaitsClient && !t.task.Group().Dead() && c.env.World.Now()-t.since > time.Second
	})
}
