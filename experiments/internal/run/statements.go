package run

import (
	"cmp"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/internal/narrative"
	"tornpage/faults"
	"tornpage/sim/trace"
)

// narration is what Statements needs beyond the Result.
type narration struct {
	log       *narrative.Log
	rollbacks checkers.Rollbacks
	clients   []*Client
	finalAt   time.Duration
	audited   bool
}

// attachNarrative shows the new world's events and the history's stamps to a narrative.Log.
func (x *Run) attachNarrative() {
	log := narrative.NewLog(x.World, x.System.Narrative)
	x.Recorder.Narrative = log

	stamp, look := x.Recorder.Stamp, x.World.Trace().Full
	x.Recorder.Stamp = func() int64 {
		log.Stamp()
		return stamp()
	}
	x.World.Trace().Full = func(e *trace.Event) {
		log.See(e)
		look(e)
	}
}

func (x *Run) narration() narration {
	// The checks must not see an Event in the rollback of a design whose tokens are never reused.
	losses := slices.Clone(x.Recorder.Rollbacks)
	for i, r := range losses {
		losses[i].Event = cmp.Or(r.Event, x.Recorder.rollbackEvents[r.Until])
	}

	return narration{
		log: x.Recorder.Narrative, rollbacks: losses, clients: x.Clients,
		finalAt: x.finalAt, audited: x.Audited,
	}
}

// Statements says what happened in the run, in at most eight sentences. Each call derives them anew.
// A long or measured run has no history, so only its lost commits are stated.
func (m *Traced) Statements() narrative.Statements {
	n := &m.narration
	passed := n.audited && m.Green()
	provesDurable := func(v checkers.Verdict) bool { return (v.Check == "durable" || v.Check == "ledger") && !v.Vacuous() }

	return narrative.Tell(narrative.Run{
		History: m.History, Rollbacks: n.rollbacks, Log: n.log, Faults: m.effectiveFaults(),
		FinalEvent: int64(m.FinalEvent), FinalAt: n.finalAt, End: m.Virtual,
		Passed: passed, Durable: passed && slices.ContainsFunc(m.Verdicts, provesDurable),
		ClientName: n.clientName, IsServer: n.isServer, FileName: m.Evidence.FileName,
	})
}

// effectiveFaults returns the steps that affected anything, without cures and operators' actions.
func (m *Traced) effectiveFaults() (all []narrative.Fault) {
	for i, e := range m.Effects[:min(len(m.Effects), len(m.Plan.Steps))] {
		action := m.Plan.Steps[i].Action
		_, switchover := action.(faults.Switchover)
		if e.Event != 0 && (switchover || e.Hits > 0 && len(action.Kinds()) > 0) {
			all = append(all, narrative.Fault{Action: action, From: e.At, To: e.EndAt, Ended: e.EndEvent != 0})
		}
	}
	return all
}

func (n *narration) clientName(worker int) string {
	if worker < 1 || worker > len(n.clients) {
		return AuditName
	}
	return n.clients[worker-1].Name
}

func (n *narration) isServer(process string) bool {
	return IsServer(process) && !slices.ContainsFunc(n.clients, func(c *Client) bool { return c.Name == process })
}

// IsRead reports whether an operation is known to have changed nothing, so that Statements counts no commit for it.
func (m *Traced) IsRead(op *checkers.Op) bool { return m.narration.log.IsRead(op) }
