package quorum

import (
	"fmt"
	"strings"

	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
	"tornpage/internal/format"
)

// describeMessage describes a datagram of the volume.
func (v *volume) describeMessage(sent scenario.Message) (d scenario.Description) {
	var m wire.Message
	if wire.Decode(sent.Bytes, &m) != nil {
		return d
	} else if m.Kind == wire.State && m.Status == wire.Unknown {
		return scenario.Description{Text: fmt.Sprintf("end-of-states, epoch %d, groups %d", m.Epoch, m.Groups)}
	}

	title, group := m.Kind.String(), fmt.Sprintf("group %d", m.Group)
	if entries := describeEntries(&m); entries != "" {
		title, m.Body = title+entries, nil
	}
	if m.Kind == wire.GotPage {
		m.Count = 0 // it says how the page is packed
	}
	if m.HasGroup() {
		title += ", " + group
	}

	d.Text, d.State = format.Message(title, m, nil), map[string]string{}
	members := v.describeMembers(m.Config)
	if members != "" {
		d.Text += ", members " + members
	}

	switch m.Kind {
	case wire.Ack, wire.Ask, wire.State:
		d.Positions, d.State["epoch"] = map[string]wal.LSN{group + " complete": m.SCL}, fmt.Sprint(m.Epoch)
	case wire.Append: // the epoch of a takeover is only a proposal
		d.State["epoch"] = fmt.Sprint(m.Epoch)
	case wire.Install:
		d.State[group+" members"], d.State["epoch"] = members, fmt.Sprint(m.Epoch)
		d.State["log"] = format.Fields(wire.Message{History: m.History}, nil)
	case wire.Hold:
		d.Positions = map[string]wal.LSN{"replayed": m.SCL}
	}
	return d
}

// describeEntries returns the range of WAL that a message carries, or "".
func describeEntries(m *wire.Message) string {
	if m.Kind != wire.Append && m.Kind != wire.Fill && m.Kind != wire.Found && m.Kind != wire.Stream {
		return ""
	}

	var first, last wire.Entry
	for entry, rest, err := wire.NextEntry(m.Body); err == nil; entry, rest, err = wire.NextEntry(rest) {
		if last = entry; first == nil {
			first = entry
		}
	}
	if first == nil {
		return " without WAL"
	}
	return fmt.Sprintf(" of WAL from %v to %v", first.LSN(), last.End())
}

// describeMembers returns the nodes and quorums of an encoded membership, or "".
func (v *volume) describeMembers(encoded []byte) string {
	g, _, err := member.Decode(encoded)
	if err != nil {
		return ""
	}

	nodes := v.settings.quorum.Node.Nodes
	var words []string
	for _, m := range g.Sets[0] {
		if words = append(words, nodes[m.Node]); m.Tail {
			words = append(words, "(tail)")
		}
	}
	for _, c := range g.Changes() {
		words = append(words, fmt.Sprintf("(%s is replacing %s)", nodes[c.Fresh.Node], nodes[c.Old.Node]))
	}
	return strings.Join(words, " ") + ", " + g.Scheme.Quorums()
}
