package moment

import (
	"fmt"
	"strings"

	"tornpage/engine/page"
	"tornpage/engine/quorum/wire"
)

var quorumKinds = strings.Fields(`append ack refused gossip-request gossip-fill take-over state fetch found install get-page page get-size size
	copy copied staged restore recall recalled subscribe started members stream hold piece backup-gap probe probed`)

// describeQuorum describes a datagram of the quorum design, or returns "" for other bytes.
func describeQuorum(b []byte) (text string, positions map[string]page.LSN) {
	var m wire.Message
	if wire.Decode(b, &m) != nil {
		return "", nil
	}

	text = kindName(quorumKinds, int(m.Kind)-1)
	switch m.Kind {
	case wire.Append, wire.Fill, wire.Found, wire.Stream:
		var first, last wire.Entry
		for entry, rest, err := wire.NextEntry(m.Body); err == nil; entry, rest, err = wire.NextEntry(rest) {
			if last = entry; first == nil {
				first = entry
			}
		}
		if first == nil {
			return fmt.Sprintf("%s without WAL, durable point %v", text, m.VDL), nil
		}
		text += fmt.Sprintf(" of WAL from %v to %v", first.LSN(), last.End())
	case wire.Ack, wire.Ask:
		positions = map[string]page.LSN{fmt.Sprintf("group %d complete", m.Group): m.SCL}
	case wire.Hold:
		positions = map[string]page.LSN{"replayed": m.SCL}
	case wire.GetPage:
		text += fmt.Sprintf(" for %v at %v", m.Page, m.At)
	}
	return text, positions
}
