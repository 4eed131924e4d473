package run

import (
	"context"
	"slices"

	"tornpage/faults"
	"tornpage/sim"
)

// surveyEvents is the event at which a run stops recording its protocol, so that the
// survey of a large plan costs less than its runs.
const surveyEvents = 500_000

// recordProtocol records messages and syncs while faults can fire. The returned function
// ends the recording, and done is called if it ends earlier.
func (x *Checked) recordProtocol(done func()) (end func()) {
	x.World.RecordProtocol()
	ended := false
	end = func() {
		if !ended {
			ended, x.protocol = true, x.targetableEvents()
		}
	}
	x.World.OnEvent(surveyEvents, func() { end(); done() })
	return end
}

// targetableEvents returns the protocol events that a plan can hold back. Those of clients
// are left out: their connections do not outlive a disturbance of the server.
func (x *Checked) targetableEvents() []sim.ProtocolEvent {
	return slices.DeleteFunc(x.World.ProtocolEvents(), func(e sim.ProtocolEvent) bool {
		for _, c := range x.Clients {
			if c.Name == e.Process {
				return true
			}
		}
		return e.Process == AuditName || e.Process == OperatorName
	})
}

// Survey returns the Result.Protocol of a plan, without running it to the end.
func (s Scenario) Survey(ctx context.Context, p faults.Plan) []sim.ProtocolEvent {
	defer func() { _ = recover() }() // the seed's own run reports a panic
	x, err := s.Open(p, Options{Context: ctx})
	if err != nil {
		return nil
	}
	defer x.World.Close()

	if checked, ok := x.Procedure.(*Checked); ok {
		end := checked.recordProtocol(x.World.Stop)
		x.Revive()
		checked.runFaults()
		end()
	}
	return x.protocol
}
