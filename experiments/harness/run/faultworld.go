package run

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/faults"
)

// switchingWorld carries out the actions of a plan that need more than the simulator.
type switchingWorld struct {
	*faults.Health
	x *Run
}

// Apply implements faults.World. What an operator does on purpose makes no process
// unhealthy, so those actions bypass Health and go directly to the witness behind it.
func (w switchingWorld) Apply(action faults.Action, active bool) {
	x, witness := w.x, w.Health.World
	switch a := action.(type) {
	case faults.Switchover:
		witness.Apply(a, active)
		x.World.NoteFault(a.String())
		w.At(w.Now(), func() { x.System.Switchover(a.Host) }) // outside the task that reached a mark

	case faults.Operator:
		witness.Apply(a, active)
		x.World.NoteFault(a.String())
		if !x.System.Operate(a) {
			x.effects.latest.Hits = 0
		}

	case faults.Snapshot:
		witness.Apply(a, active)
		x.World.NoteFault(a.String())
		x.World.Snapshot(a.Machine, a.Disk)

	case faults.Restore:
		w.At(w.Now(), func() { // outside the task that reached a mark, which the power cut would unwind
			w.PowerOff(a.Machine)
			witness.Apply(a, active)
			x.World.NoteFault(a.String())
			x.World.RestoreSnapshots(a.Machine)
			w.Boot(a.Machine)
		})

	case faults.Call:
		w.Health.Apply(a, active)
		x.World.NoteFault(a.String())
		x.System.SetCallFaults(a)

	case faults.Cancel:
		w.Health.Apply(a, active)
		effect := x.effects.latest
		w.At(w.Now(), func() { // outside the task that reached a mark
			if x.System.Cancel(a) {
				effect.Hits = 1
			}
		})

	default:
		w.Health.Apply(a, active)
	}
}

// OnMark implements faults.World.
func (w switchingWorld) OnMark(mark, host string, count uint64, f func()) {
	if mark == faults.MarkResumed && w.x.service != nil {
		w.x.service.onResumed = append(w.x.service.onResumed, f)
		return
	}
	w.Health.OnMark(mark, host, count, f)
}

// checkSteps rejects the steps that the system cannot carry out.
func (x *Run) checkSteps() error {
	err := x.Plan.CheckSwitchovers(x.System.Instances)
	if err == nil && x.System.Operate == nil {
		err = x.Plan.CheckOperators(nil)
	}
	for i, step := range x.Plan.Steps {
		if _, isCall := step.Action.(faults.Call); isCall && x.System.SetCallFaults == nil {
			err = cmp.Or(err, fmt.Errorf("step %d (%v): %w", i+1, step.Action, faults.ErrNoCalls))
		}
		if _, isCancel := step.Action.(faults.Cancel); isCancel && x.System.Cancel == nil {
			err = cmp.Or(err, fmt.Errorf("step %d (%v): %w", i+1, step.Action, faults.ErrNoCancel))
		}
		if _, isDelay := step.Action.(faults.StatementDelay); isDelay && x.System.UnmetDelays == nil {
			err = cmp.Or(err, fmt.Errorf("step %d (%v): %w", i+1, step.Action, faults.ErrNoStatements))
		}
	}
	return cmp.Or(err, refuseAuditCrashes(x.Plan))
}

// refuseAuditCrashes rejects steps that would stop the final audit, or start it early.
func refuseAuditCrashes(p faults.Plan) error {
	const machine = AuditName + "-m"
	refused := []faults.Action{
		faults.Kill{Host: AuditName}, faults.PowerOff{Machine: machine}, faults.Zone{Zone: AuditZone},
		faults.Boot{Name: AuditName}, faults.Boot{Name: machine},
	}
	for i, step := range p.Steps {
		if slices.Contains(refused, step.Action) {
			return fmt.Errorf("step %d (%v): the audit runs the final checks, so a plan cannot stop or start it; choose a server",
				i+1, step.Action)
		}
	}
	return nil
}
