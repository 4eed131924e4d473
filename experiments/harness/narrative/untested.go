package narrative

import (
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/faults"
)

// Clients is what the clients were doing when a step began.
type Clients uint8

// The states of the clients. A run that does not follow them reports Working.
const (
	Working   Clients = iota
	SettingUp         // no operation had begun
	Idle              // they had used up their operations, or were down
)

// firstOperation returns when the workload's first operation began.
func (r *Record) firstOperation() time.Duration {
	if i := slices.IndexFunc(r.History.Ops, func(op checkers.Op) bool { return op.Worker != 0 }); i >= 0 {
		return r.History.Ops[i].Start
	}
	return forever
}

// earlyAndLateSteps returns the steps that began during the workload's setup, and those that began while the clients were idle.
func (r *Record) earlyAndLateSteps() (early, late []Step) {
	// A step that is triggered by a mark aims at the servers' own work. Generated plans have dozens,
	// some of which always miss the clients, so they are named only if all of them do.
	markMetClients := slices.ContainsFunc(r.Steps, func(s Step) bool { return !s.IsTimed && s.Clients == Working })

	for _, s := range r.Steps {
		describesHardware := s.From == 0 && s.To > r.firstOperation()
		switch {
		case s.isCure(), !s.IsTimed && markMetClients:
		case s.Clients == Idle:
			late = append(late, s)
		case s.Clients == SettingUp && !describesHardware:
			early = append(early, s)
		}
	}
	return early, late
}

// HasUntestedStep reports whether a step met no client: it began while they were idle, or ended before their first operation.
func (r *Record) HasUntestedStep() bool {
	early, late := r.earlyAndLateSteps()
	return late != nil || slices.ContainsFunc(early, func(s Step) bool { return s.To < r.firstOperation() })
}

// untestedSteps are the steps that did not meet the workload as their plan intends.
type untestedSteps struct {
	early, late                     []Step
	switchovers, cancels, shutdowns []Step // they met clients, and did not do what they ask
}

func (u *untestedSteps) steps() []Step {
	return slices.Concat(u.early, u.late, u.switchovers, u.cancels, u.shutdowns)
}

func (d *detector) findUntestedSteps() *untestedSteps {
	u := &untestedSteps{}
	u.early, u.late = d.earlyAndLateSteps()

	missedClients := u.steps()
	for _, s := range d.Steps {
		if slices.ContainsFunc(missedClients, func(other Step) bool { return other.Number == s.Number }) {
			continue
		}
		if _, isCancel := s.Action.(faults.Cancel); isCancel && s.Hits == 0 {
			u.cancels = append(u.cancels, s)
		} else if isShutdown(s.Action) && s.Hits == 0 {
			u.shutdowns = append(u.shutdowns, s)
		} else if isSwitchover(s.Action) && s.Hits == 0 {
			u.switchovers = append(u.switchovers, s)
		}
	}

	if len(u.steps()) == 0 {
		return nil
	}
	return u
}
