package mirrored

import (
	"cmp"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/volume"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/violation"
	"tornpage/experiments/design/internal/watch"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

var zonesCheck = scenario.Check{Name: "zones", Rule: "every current zone has every acknowledged write",
	Violation: "A rule of mirroring between zones was violated."}

// StaleGauge is 1 for a volume server while commits do not wait for its zone.
const StaleGauge = "stale"

// zoneChecker verifies that every zone that may be current has every acknowledged entry, and that no
// writer attaches in a stale zone. It watches the writes to the register, and the answers of the volume servers.
//
// Its maps are indexed by a zone's volume server. Its methods that take a machine accept a nil receiver.
type zoneChecker struct {
	*violation.First
	env *scenario.Env

	stored     volume.Register // the newest that the store has confirmed
	reservedBy string          // the instance that wrote it
	// staleUntil is when a write arrived that made both zones current, or Never while one is stale.
	staleUntil time.Duration

	durable      map[string]volume.Position // the most that a zone has reported
	acknowledged volume.Position            // the most that any writer has

	offered map[string][]fileList // the copies that were sent to each server, mirrors included
}

func newZoneChecker(env *scenario.Env) *zoneChecker {
	if env.Mode&(scenario.Checked|scenario.Long|scenario.Measured) == 0 {
		return nil
	}
	return &zoneChecker{
		First: violation.NewFirst(env, zonesCheck.Name, "sync"), env: env, staleUntil: -1,
		durable: map[string]volume.Position{}, offered: map[string][]fileList{},
	}
}

func isBefore(p, q volume.Position) bool {
	return cmp.Or(cmp.Compare(p.Epoch, q.Epoch), cmp.Compare(p.Seq, q.Seq)) < 0
}

func isCurrent(r volume.Register, z zone) bool { return r.Alone == "" || r.Alone == z.volume }

// watchRegister returns the machine of the metadata store, with checks of the writes to the register.
func (c *zoneChecker) watchRegister(m host.Machine, cfg objects.Config) host.Machine {
	if c == nil {
		return m
	}

	return watch.Objects(m, cfg, func(by string, change objects.Change) (done func()) {
		next, err := volume.DecodeRegister(change.Body)
		if err != nil {
			c.Fail("%s wrote a register that does not decode: %v", by, err)
		}

		// A request can take effect without an answer, so it is checked when it arrives.
		if next.Version > c.stored.Version {
			c.checkProposal(by, next)
		}
		return func() { c.noteStored(by, next) }
	})
}

// checkProposal verifies that a writer's own zone is current (rule V6), and that so are all that it names (V9).
func (c *zoneChecker) checkProposal(by string, next volume.Register) {
	for _, z := range zones {
		if z.instance == by && !isCurrent(next, z) {
			c.Fail("%s attached the volume in zone %s, which is stale", by, z.name)
		}
		if isCurrent(next, z) && isBefore(c.durable[z.volume], c.acknowledged) {
			c.Fail("%s recorded zone %s as current, but that zone lacks acknowledged writes", by, z.name)
		}
	}

	if next.Alone == "" {
		c.staleUntil = min(c.staleUntil, c.env.World.Now())
	}
}

// noteStored verifies that only the newest writer changes the register (rule V7).
func (c *zoneChecker) noteStored(by string, next volume.Register) {
	if next.Version <= c.stored.Version {
		return
	}
	if next.Epoch < c.stored.Epoch {
		c.Fail("%s wrote to the register after %s had reserved a newer epoch", by, c.reservedBy)
	}

	c.stored, c.reservedBy = next, by
	if next.Alone != "" {
		c.staleUntil = faults.Never
	}

	for _, z := range zones {
		var stale int64
		if !isCurrent(next, z) {
			stale = 1
		}
		c.env.Gauge(z.volume, StaleGauge, stale)
		c.env.Gauge(z.mirror, StaleGauge, stale)
	}
}

// watchServer returns the machine of a zone's volume server, with a check that its log never goes back (rule V10).
func (c *zoneChecker) watchServer(m host.Machine, z zone, port host.Port) host.Machine {
	if c == nil {
		return m
	}

	sending := func(b []byte) {
		at, ok := volume.DecodeDurable(b)
		switch {
		case !ok:
		case !isBefore(at, c.durable[z.volume]):
			c.durable[z.volume] = at
		case !c.losesDisk(z.volume) || !c.losesDisk(z.mirror):
			c.Fail("zone %s has lost writes that it had acknowledged, although it has not lost both of its disks", z.name)
		}
	}
	return watch.Conns(m, port, func(host.Addr) watch.Tap { return watch.Tap{Sending: sending} })
}

func (c *zoneChecker) losesDisk(server string) bool {
	return slices.ContainsFunc(c.env.Plan.Steps, func(s faults.Step) bool {
		lose, ok := s.Action.(faults.Lose)
		return ok && lose.Disk.Machine == scenario.MachineOf(server)
	})
}

// checkAcknowledged verifies that a writer reports as durable only what every current zone has (rules V1 and V8).
func (c *zoneChecker) checkAcknowledged(at volume.Position) {
	c.Count(1)
	for _, z := range zones {
		mayBeCurrent := isCurrent(c.stored, z) || c.staleUntil != faults.Never
		if mayBeCurrent && isBefore(c.durable[z.volume], at) {
			c.Fail("a write was acknowledged that zone %s lacks, although that zone is current and could take over", z.name)
		}
	}

	if isBefore(c.acknowledged, at) {
		c.acknowledged = at
	}
}

// requiredCopies implements WALCopies.Required. Without a checker, it is that of a healthy volume.
func (c *zoneChecker) requiredCopies(appended time.Duration) int {
	if c != nil && appended <= c.staleUntil {
		return 2
	}
	return 4
}

// staleZone implements Topology.LaggingCopy: once the faults have ended, a stale zone must rejoin.
func (c *zoneChecker) staleZone(wal.LSN) string {
	for _, z := range zones {
		if !isCurrent(c.stored, z) {
			return "zone " + z.name + " has not rejoined, and"
		}
	}
	return ""
}
