package run

import (
	"cmp"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
)

// narration is what Statements needs beyond the Result.
type narration struct {
	log       *narrative.Log
	rollbacks checkers.Rollbacks
	clients   []*Client
	audited   bool
	quietAt   time.Duration
	findings  *narrative.Findings // once they were asked for
}

func (x *Run) narration() narration {
	// The checks must not see an Event in the rollback of a design whose tokens are never reused.
	losses := slices.Clone(x.Recorder.Rollbacks)
	for i, r := range losses {
		losses[i].Event = cmp.Or(r.Event, x.Recorder.rollbackEvents[r.Until])
	}

	return narration{
		log: x.Recorder.Narrative, rollbacks: losses, clients: x.Clients,
		audited: x.Audited, quietAt: x.QuietAt,
	}
}

// Findings returns what happened in the run. Package rerun can add their causes.
// A long or measured run has no history, so only its lost commits are found.
func (m *Traced) Findings() *narrative.Findings {
	if m.narration.findings == nil {
		m.narration.findings = narrative.Detect(m.narrated())
	}
	return m.narration.findings
}

// Statements puts the findings into words.
func (m *Traced) Statements() narrative.Statements { return m.Findings().Statements() }

func (m *Traced) narrated() narrative.Run {
	n := &m.narration
	passed := n.audited && m.Green()
	foundCommits := func(v checkers.Verdict) bool { return LookUpCheck(v.Check).Is(provesDurable) && !v.Vacuous() }

	return narrative.Run{
		Record: m.Record(), Rollbacks: n.rollbacks, Log: n.log, Verdicts: m.Verdicts,
		Passed: passed, Durable: passed && slices.ContainsFunc(m.Verdicts, foundCommits),
		ClientName: n.clientName, IsServer: n.isServer,
	}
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
