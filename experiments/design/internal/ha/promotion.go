package ha

import (
	"slices"
	"time"

	"tornpage/experiments/scenario"
)

// PromotionCheck describes the check of the order of promotion.
var PromotionCheck = scenario.Check{Name: "promotion", Rule: "a failover promotes the first live instance in the configured order",
	Violation: "An instance was promoted out of order."}

// heartbeats is when one boot of a monitor has heard an instance, on the monitor's clock.
type heartbeats struct {
	since time.Duration // from then on, no gap was long enough to take the instance for dead
	last  time.Duration
}

func (o *observedMonitor) noteHeartbeat(instance string) {
	h, known := o.heard[instance]
	if !known || o.Now()-h.last > o.checker.cfg.Times().Silence {
		h.since = o.Now()
	}
	h.last = o.Now()
	o.heard[instance] = h
}

// noteCandidate records, as the monitor stores a term that it has chosen itself, the first
// instance that it had every reason to promote. It may know of one that is earlier still.
func (o *observedMonitor) noteCandidate(term uint64) {
	c := o.checker
	chose := o.proposed || len(c.cfg.Monitors) == 1
	o.proposed = false
	if _, decided := c.writers[term]; !chose || decided || term <= o.synced || o.released > o.synced {
		return // the successor in a switchover is the operator's choice
	}

	// A monitor chooses before its pre-vote, which may take as long as a silence.
	silence := c.cfg.Times().Silence
	for _, name := range c.cfg.Instances {
		if h, known := o.heard[name]; known && name != c.writers[o.synced] && o.Now()-h.last <= silence && o.Now()-h.since > 2*silence {
			o.candidates[term] = name
			return
		}
	}
}

// checkPromotion verifies that the writer of a term does not come after the candidate.
func (o *observedMonitor) checkPromotion(term uint64, writer string) {
	c, order := o.checker, o.checker.cfg.Instances
	candidate, known := o.candidates[term]
	if !known || c.forgetful {
		return
	}

	if _, announced := c.writers[term]; !announced {
		c.promotion.Count(1)
	}
	if slices.Index(order, candidate) < slices.Index(order, writer) {
		c.promotion.Fail("%s promoted %s in term %d, although it had heard %s steadily, and the order is %v",
			o.Name(), writer, term, candidate, order)
	}
}
