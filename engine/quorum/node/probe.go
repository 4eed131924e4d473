package node

import (
	"time"

	"tornpage/engine/host"
	"tornpage/engine/quorum/wire"
)

// pageDiskTimeout is how long the disk of pages may stall before the node stops answering probes.
// Such a node still logs, but can neither catch up nor serve most pages.
const pageDiskTimeout = 500 * time.Millisecond

// answerProbe reports the node's state without promising anything. The answer waits for
// the hot log, so that a node with a stalled disk counts as silent.
func (n *node) answerProbe(from host.Addr, m *wire.Message) {
	if n.recall.lost || n.pages.Stalled() > pageDiskTimeout {
		return
	}
	if m.Epoch != 0 && m.Epoch == n.epoch {
		n.writerProbes++
	}

	withSegments := m.Count > 0
	answer := func() {
		out := wire.Message{Kind: wire.Probed, Epoch: n.epoch, Born: n.born, ID: n.writerProbes, Count: n.stored}
		for i := 0; withSegments && i < len(n.segments); i++ {
			state := n.state(n.segments[i])
			state.History = state.History[max(0, len(state.History)-1):]
			out.Body = wire.AppendNested(out.Body, &state)
		}
		n.port.Send(from, n.cfg.Port, &out)
	}

	if end := n.log.End(); end > n.log.Durable() {
		n.whenDurable(end, answer)
	} else {
		answer()
	}
}
