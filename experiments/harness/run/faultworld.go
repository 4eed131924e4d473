package run

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/faults"
)

// switchingWorld passes a plan's switchovers and operator actions to the system, and to the
// simulator whatever else faults.World has no method for.
type switchingWorld struct {
	*faults.Health
	x *Run
}

// Switchover implements faults.Switcher.
func (w switchingWorld) Switchover(host string) {
	if witness, ok := w.World.(faults.Switcher); ok {
		witness.Switchover(host)
	}
	w.x.World.NoteFault(faults.Switchover{Host: host}.String())
	w.At(w.Now(), func() { w.x.System.Switchover(host) }) // outside the task that reached a mark
}

// Operate implements faults.Operable.
func (w switchingWorld) Operate(a faults.Operator) {
	if witness, ok := w.World.(faults.Operable); ok {
		witness.Operate(a)
	}
	w.x.World.NoteFault(a.String())
	w.x.System.Operate(a)
}

// SetCallFaults carries out a faults.Call step, or ends it.
func (w switchingWorld) SetCallFaults(c faults.Call) {
	w.Observe(c, c.Faults != faults.CallFaults{})
	w.x.World.NoteFault(c.String())
	w.x.System.SetCallFaults(c)
}

// Apply implements faults.Applier. A witness may hide that interface, so the simulator is called directly.
func (w switchingWorld) Apply(a faults.Action, active bool) {
	w.Observe(a, active)
	faults.OnSim{World: w.x.World}.Apply(a, active)
	if cancel, ok := a.(faults.Cancel); ok {
		effect := w.x.effects.latest
		w.At(w.Now(), func() { // outside the task that reached a mark
			if w.x.System.Cancel(cancel) {
				effect.Hits = 1
			}
		})
	}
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
