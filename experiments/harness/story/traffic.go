package story

import (
	"slices"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
	"tornpage/sim/trace"
)

// maxArrows is how many arrows a diagram may have.
const maxArrows = 60

// isTraffic reports whether an event is a message or a disk call during one of the first operations that the verdict names, and of no other client.
func (w *watch) isTraffic(e narrative.Event) bool {
	const most = 3
	if e.Kind != trace.Send && e.Kind != trace.Write && e.Kind != trace.Sync {
		return false
	}

	return slices.ContainsFunc(w.guilty[:min(len(w.guilty), most)], func(o *checkers.Op) bool {
		isOtherClient := func(process string) bool { return isClient(process) && process != clientOf(o) }
		return o.Return != checkers.Open && o.Call <= int64(e.N) && int64(e.N) <= o.Return && !isOtherClient(e.Process) && !isOtherClient(e.Peer)
	})
}

func arrowOf(e narrative.Event) Arrow {
	switch e.Kind {
	case trace.Write:
		return Arrow{From: e.Process, To: e.Peer, Sent: e.N, Came: e.N, Text: "write " + e.Name}
	case trace.Sync:
		return Arrow{From: e.Peer, To: e.Process, Sent: e.N, Came: e.N, Text: "synced " + e.Name, Lie: e.IsLost}
	}
	return Arrow{From: e.Process, To: e.Peer, Sent: e.N, Came: e.Arrival, Text: e.Message.Text}
}
