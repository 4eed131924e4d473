package dbrun

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/format"
)

// Declared returns what the design guarantees under the plan's settings. It is valid once the topology is built.
func (x *Run) Declared() scenario.Guarantees {
	declared := cmp.Or(x.Topology.Guarantees, scenario.StandardGuarantees)
	switch {
	case x.Env.Offers.Has(scenario.EpochCommits):
		declared &^= scenario.DurableAfterCrash | scenario.Linearizable
	case x.Settings.AsyncCommit || x.Env.SetsAsyncCommit:
		declared &^= scenario.DurableAfterCrash | scenario.DurableAfterFailover | scenario.Linearizable | scenario.ReadYourWrites | scenario.LinearizableReplicas
	}
	if x.Spec.Design.OnlyDetectsTears {
		declared &^= scenario.DurableAfterCrash | scenario.DurableAfterFailover
	}
	if x.Env.LossyFailover {
		declared &^= scenario.DurableAfterFailover | scenario.Linearizable
	}
	return declared
}

// Inapplicable says why a guarantee has no meaning for the run's topology, or returns "".
func (x *Run) Inapplicable(g scenario.Guarantees) string {
	switch {
	case g.NeedsReplica() && x.Topology.Endpoints.Replica == "":
		return "no replica serves reads"
	case g.Has(scenario.DurableAfterFailover) && x.Topology.Primary == "":
		return "no server takes over from another"
	case g.Has(scenario.DurableAfterDiskLoss) && len(x.LosableDisks()) == 0:
		return "no server has a disk"
	}
	return ""
}

// objectDisk is the disk of a simulated object store, which is assumed never to lose data.
const objectDisk = "objects"

// LosableDisks returns the disks whose loss scenario.DurableAfterDiskLoss covers.
func (x *Run) LosableDisks() (disks []faults.DiskName) {
	for _, n := range x.Topology.Nodes {
		for _, d := range n.Disks {
			if d.Name != objectDisk {
				disks = append(disks, faults.DiskName{Machine: scenario.MachineOf(n.Name), Disk: d.Name})
			}
		}
	}
	return disks
}

// required returns the guarantees that the run is checked against.
func (x *Run) required() scenario.Guarantees { return x.Declared() | x.Demanded }

// checkDemand refuses a plan whose demand the run cannot check, and one that may lose commits
// under a workload that would report each such loss as a failure.
func (x *Run) checkDemand() error {
	workload := &x.Spec.Workload
	onlyOnKeys := scenario.Linearizable | scenario.ReplicaGuarantees | scenario.MonotonicReplicas
	for _, g := range x.Demanded.List() {
		if needsKeys := g.Has(onlyOnKeys) && !x.Declared().Has(g); needsKeys && !workload.Requires.Has(scenario.Keys) {
			return scenario.InputError{Err: fmt.Errorf("%s: demand=%v is checked only on the key-value table; use the workload register", x.Spec.Name, g)}
		}
		if why := x.Inapplicable(g); why != "" {
			return scenario.InputError{Err: fmt.Errorf("%s: demand=%v does not apply, because %s under these settings", x.Spec.Name, g, why)}
		}
	}

	async := x.Settings.AsyncCommit && x.allows(checkers.Rollback{})
	faultlessBenchmark := x.Window.Measure && workload.Benchmark != nil && len(x.Plan.Steps) == 0
	switch mode := x.Env.Mode; {
	case mode == scenario.Served:
	case async && !workload.ChecksAsyncCommits && !faultlessBenchmark:
		return fmt.Errorf("%s: %w", x.Spec.Name, scenario.ErrAsyncUnchecked)
	case async && mode == scenario.Real && x.Spec.hasKeyedHistory():
		return scenario.InputError{Err: errors.New("real processes cannot tell which asynchronous commits a crash may lose; leave out --real or synchronous-commit=off")}
	case mode == scenario.Checked && x.Env.LossyFailover && x.allows(checkers.Rollback{Failover: true}) && !x.Spec.hasKeyedHistory():
		return scenario.InputError{Err: fmt.Errorf("%s: this workload expects every commit to survive the promotion of an asynchronous standby; "+
			"use the workload register, or add demand=%v to see it fail", x.Spec.Name, scenario.DurableAfterFailover)}
	}
	return nil
}

// allows reports whether a rollback breaks no guarantee that the run requires.
func (x *Run) allows(r checkers.Rollback) bool {
	if x.losesOnlyUnacknowledged(r) {
		return r.Standby == checkers.StandbyLoss{} || !x.required().Has(scenario.Linearizable)
	}

	broken := scenario.Linearizable
	if r.Failover {
		broken |= scenario.DurableAfterFailover
	}

	// A commit that only the standby lacked would have survived a crash of its writer, but not the loss of the writer's disk.
	wasUnreplicated := r.Failover && (x.Env.LossyFailover || r.Standby != checkers.StandbyLoss{})
	if !wasUnreplicated || x.Settings.AsyncCommit {
		broken |= scenario.DurableAfterCrash
	}
	if (wasUnreplicated || r.Failover && x.Settings.AsyncCommit) && x.HasActed(x.losesWritersDisk, r.Event) {
		broken |= scenario.DurableAfterDiskLoss
	}
	return !x.required().Has(broken)
}

// losesOnlyUnacknowledged reports whether a rollback is the promotion of a synchronous standby that had every acknowledged commit.
func (x *Run) losesOnlyUnacknowledged(r checkers.Rollback) bool {
	return x.Env.ExcuseLoss != nil && r.Failover && r.Commits == 0
}

// countAcknowledged corrects the rollbacks of a synchronous standby to the commits whose acknowledgement reached a client.
func (x *Run) countAcknowledged(h *checkers.History) {
	isCommit := x.System.Narrative.IsCommit
	lacksLSN := func(op checkers.Op) bool { return op.Token == 0 && isCommit(&op) } // as under the SQL workloads
	if x.Env.ExcuseLoss == nil || slices.ContainsFunc(h.Ops, lacksLSN) {
		return
	}

	rollbacks := x.Recorder.Rollbacks
	counts := make([]int, len(rollbacks))
	for i := range h.Ops {
		op := &h.Ops[i]
		if !isCommit(op) {
			continue
		}
		lostIt := func(r checkers.Rollback) bool { return narrative.RolledBack(checkers.Rollbacks{r}, op) }
		if n := slices.IndexFunc(rollbacks, lostIt); n >= 0 {
			counts[n]++
		}
	}

	for n := range rollbacks {
		if rollbacks[n].Standby != (checkers.StandbyLoss{}) {
			rollbacks[n].Commits = counts[n]
		}
	}
}

// clearLostSnapshots removes from reads the LSNs that a failover has lost, where a demand forbids that failover's rollback.
// The next writer reuses those LSNs, so "views" would blame even a read that saw nothing lost. "linear" still judges the reads.
func (x *Run) clearLostSnapshots(h *checkers.History) {
	for _, r := range x.Recorder.Rollbacks {
		if !x.losesOnlyUnacknowledged(r) || x.allows(r) {
			continue
		}
		for i := range h.Ops {
			switch op := &h.Ops[i]; {
			case (checkers.Rollbacks{r}).Fate(checkers.Access{Token: op.Token, Call: op.Call, Return: op.Return}) != checkers.Lost:
			case op.Kind == checkers.View: // it reached the writer, and must have an LSN
				op.Token, op.AtLeast = r.From-1, 0
			default:
				op.Token = 0
			}
		}
	}
}

func losesDisk(step faults.Step) bool { return slices.Contains(step.Action.Kinds(), faults.KindLose) }

// losesWritersDisk reports whether a step loses a disk of a server that has been the writer.
func (x *Run) losesWritersDisk(step faults.Step) bool {
	lose, ok := step.Action.(faults.Lose)
	return ok && slices.ContainsFunc(x.Recorder.History.Boots, func(b checkers.Boot) bool {
		return !b.Follower && scenario.MachineOf(b.Host) == lose.Disk.Machine
	})
}

// allowedRollbacks returns the losses so far that are within the design's promise.
func (x *Run) allowedRollbacks() checkers.Rollbacks {
	return slices.DeleteFunc(slices.Clone(x.Recorder.Rollbacks), func(r checkers.Rollback) bool { return !x.allows(r) })
}

// contract returns what the run's key-value operations are checked against.
func (x *Run) contract() checkers.Contract {
	required := x.required()
	c := checkers.Contract{Epochs: x.Env.Offers.Has(scenario.EpochCommits), Lost: x.allowedRollbacks()}
	if c.Epochs {
		c.PerRow = !required.Has(scenario.Linearizable)
		return c
	}

	// A standby can also lack commits that a recovery found and that no writer had acknowledged.
	c.Lost = slices.DeleteFunc(c.Lost, func(r checkers.Rollback) bool { return r.Commits == 0 && !r.Failover })
	c.AsyncCommit = x.Settings.AsyncCommit
	if x.Topology.Endpoints.Replica != "" {
		c.LinearizableViews = required.Has(scenario.LinearizableReplicas)
		c.ReadYourWrites = required.Has(scenario.ReadYourWrites)
		c.MonotonicReplicas = required.Has(scenario.MonotonicReplicas)
	}
	if x.Env.LikePostgres {
		x.excusePostgres(&c)
	}
	return c
}

// excusePostgres adds to a contract those anomalies of PostgreSQL that the plan does not demand to be absent.
func (x *Run) excusePostgres(c *checkers.Contract) {
	c.VisibleOnWake, c.ReplicaRewinds = true, true
	c.LongForks = !x.required().Has(scenario.ConsistentPrefix)

	// remote_apply does not promise read-your-writes there, but it must fail only for the known reasons.
	if x.Env.RemoteApply && !c.ReadYourWrites && !x.Env.SetsAsyncCommit {
		c.ReadYourWrites, c.RewindsMissWrites, c.Cancels = true, true, x.cancels
		c.Released = x.Recorder.Released
	}
}

// cancel carries out a faults.Cancel step.
func (x *Run) cancel(c faults.Cancel) (endedWait bool) {
	if endedWait = x.Topology.Cancel(c); endedWait {
		x.cancels = append(x.cancels, x.Recorder.Stamp())
	}
	return endedWait
}

// CheckHistory checks key-value operations against what the design promises and the plan demands.
// It stores that contract in h, so that a report or an exported history is judged alike.
func (x *Run) CheckHistory(h *checkers.History) []checkers.Verdict {
	x.countAcknowledged(h)
	h.Contract = x.contract()
	x.clearLostSnapshots(h)
	keyed := h.Keyed()
	verdicts := x.Options.Checker.Check(keyed)

	// In most runs no client changes its replica. Only a plan that demands the guarantee is told that it was not tested.
	if !x.Demanded.Has(scenario.MonotonicReplicas) {
		verdicts = slices.DeleteFunc(verdicts, func(v checkers.Verdict) bool { return v.Check == "monotonic-replicas" && v.Vacuous() })
	}
	if len(keyed.Ops) > 0 {
		return verdicts
	}

	// Other workloads accept every rollback, so those that break a guarantee are reported here.
	for _, r := range x.Recorder.Rollbacks {
		if r.Commits > 0 && !x.allows(r) {
			loss := checkers.Verdict{Check: "durable", Result: checkers.Broken, Evidence: checkers.Evidence{Event: r.Event},
				What: "a recovery lost " + format.Plural(r.Commits, "acknowledged commit")}
			verdicts = slices.DeleteFunc(verdicts, func(v checkers.Verdict) bool { return v.Check == loss.Check })
			return append(verdicts, loss.WithCount(r.Commits, "commit"))
		}
	}
	return verdicts
}
