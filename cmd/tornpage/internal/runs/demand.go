package runs

import (
	"fmt"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/scenario"
)

// demand is what a run shows about one guarantee that its plan asks for.
type demand struct {
	guarantee scenario.Guarantees
	verdict   checkers.Verdict
}

// demandsOf judges the guarantees of a checked run's setting "demand".
func demandsOf(m *experiments.Measured) (all []demand) {
	if m.Measurement != nil || m.Long != nil || m.Interrupted {
		return nil
	}
	for _, g := range scenario.ReadDemand(scenario.NewValues(m.Plan, nil)).List() {
		all = append(all, demand{g, m.Judge(g)})
	}
	return all
}

func (d demand) String() string {
	switch v := d.verdict; {
	case v.Vacuous():
		return fmt.Sprintf("%v: not tested", d.guarantee)
	case v.Green() && v.Evidence.Judged != nil:
		return fmt.Sprintf("%v: held, %v judged", d.guarantee, v.Evidence.Judged)
	}
	return fmt.Sprintf("%v: %v, see the check %s", d.guarantee, d.verdict.Result, d.verdict.Check)
}

// subject names what a run must have to test the guarantee.
func (d demand) subject() string {
	switch d.guarantee {
	case scenario.DurableAfterCrash:
		return "an acknowledged commit"
	case scenario.DurableAfterFailover:
		return "a failover after an acknowledged commit"
	case scenario.DurableAfterDiskLoss:
		return `a step such as "at 100ms disk MACHINE/DISK lose"`
	case scenario.Linearizable:
		return "reads and writes of keys, as in the workload register"
	}
	return "enough reads of keys on a replica, as in the workload register"
}
