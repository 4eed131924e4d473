package narrative

import (
	"fmt"
	"slices"
	"strings"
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

// failedRequests returns the switchovers and cancels that met clients and did not do what they ask, with a clause for each kind.
func (t *teller) failedRequests(missedClients []Step) (failed []Step, clauses []string) {
	var switchovers, cancels []Step
	for _, s := range t.Steps {
		if slices.ContainsFunc(missedClients, func(other Step) bool { return other.Number == s.Number }) {
			continue
		}
		switch action := s.Action.(type) {
		case faults.Switchover:
			followsStep := func(h Handover) bool { return h.To == action.Host && h.Event >= s.Event && !t.AfterFinalCrash(h.Event) }
			if !slices.ContainsFunc(t.Failovers(), followsStep) {
				switchovers = append(switchovers, s)
			}
		case faults.Cancel:
			if s.Hits == 0 {
				cancels = append(cancels, s)
			}
		}
	}

	if switchovers != nil {
		clauses = append(clauses, t.listSteps(switchovers)+" led to no handover; the target must be a replica that runs and reaches the writer")
	}
	if cancels != nil {
		clauses = append(clauses, t.listSteps(cancels)+" had no effect, because no commit there was waiting for the standby")
	}
	return slices.Concat(switchovers, cancels), clauses
}

// untestedSteps states the steps that did not meet the workload as their plan intends.
func (t *teller) untestedSteps() (Statement, bool) {
	early, late := t.earlyAndLateSteps()
	failed, clauses := t.failedRequests(slices.Concat(early, late))
	all := slices.Concat(early, late, failed)
	if len(all) == 0 {
		return Statement{}, false
	}

	s := Statement{Kind: UntestedSteps, From: forever, Numbers: Numbers{"during_setup": int64(len(early)), "without_clients": int64(len(late))}}
	if failed != nil {
		s.Numbers["without_effect"] = int64(len(failed))
	}
	for _, step := range all {
		s.From, s.To = min(s.From, step.From), max(s.To, step.From)
		t.blamed = append(t.blamed, step.Number)
	}
	s.Faults = actionsOf(all)

	if late != nil {
		clauses = append(clauses, fmt.Sprintf("%s met no client, because none was working at %s; remove the setting ops to keep the clients working",
			t.listSteps(late), formatTime(late[0].From)))
	}
	if early != nil {
		text := t.listSteps(early) + " struck the workload's setup"
		if first := t.firstOperation(); first != forever {
			text += ": the first operation began only at " + formatTime(first)
		}
		clauses = append(clauses, text)
	}
	s.Text = strings.Join(clauses, nextLine)
	return s, true
}
