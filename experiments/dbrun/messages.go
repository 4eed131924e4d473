package dbrun

import (
	"fmt"
	"maps"
	"slices"

	"tornpage/engine/cluster"
	"tornpage/engine/db"
	"tornpage/engine/feedback"
	"tornpage/engine/objects"
	"tornpage/engine/page"
	"tornpage/engine/remote"
	"tornpage/engine/standby"
	"tornpage/engine/volume"
	"tornpage/experiments/scenario"
	"tornpage/internal/format"
)

// The default ports of the protocols whose messages begin with no magic number.
const objectsPort, leasePort = 41, 133

// describeMessage asks the design what a message means, and then the protocols that several designs share.
func (x *Run) describeMessage(m scenario.Message) scenario.Description {
	if describe := x.Topology.DescribeMessage; describe != nil {
		if d := describe(m); d.Text != "" {
			return d
		}
	}

	for _, describe := range []func([]byte) (string, map[string]page.LSN){standby.DescribeMessage, remote.DescribeMessage} {
		if text, positions := describe(m.Bytes); text != "" {
			for _, name := range slices.Sorted(maps.Keys(positions)) {
				text += fmt.Sprintf(", %s %v", name, positions[name])
			}
			return scenario.Description{Text: text, Positions: positions}
		}
	}

	if datagram := cluster.DecodeDatagram(m.Bytes); datagram.Kind != 0 {
		return x.describeLease(m, datagram)
	}

	if message, ok := volume.DecodeMessage(m.Bytes); ok {
		d := scenario.Description{Text: format.Message(message.Kind, message, nil)}
		if end, ok := volume.DecodeDurable(m.Bytes); ok {
			d.State = map[string]string{"acknowledged up to": format.Fields(end, nil)}
		}
		return d
	}
	return scenario.Description{Text: messageText(m)}
}

// describeLease describes a message between the instances of a cluster, their monitors and their clients.
func (x *Run) describeLease(m scenario.Message, datagram cluster.Datagram) scenario.Description {
	d := scenario.Description{Text: format.Message(datagram.Kind.String(), datagram, nil)}
	if datagram.Kind == cluster.KindReport {
		d.State = map[string]string{"role": fmt.Sprintf("%v in term %d", datagram.Role, datagram.Term)}
	}

	if instances := x.Topology.Instances; datagram.NamesInstance() && datagram.Index < len(instances) {
		d.Text += ", instance " + instances[datagram.Index]
		if datagram.Kind == cluster.KindOrders && instances[datagram.Index] == m.To && datagram.Lease > 0 {
			d.State = map[string]string{"lease": fmt.Sprintf("%v for %s in term %d, last granted at %v", datagram.Lease, m.To, datagram.Term, m.At)}
		}
	}
	return d
}

// messageText describes the messages that say nothing about their sender's state.
func messageText(m scenario.Message) string {
	b := m.Bytes
	if request := new(db.Request); db.DecodeRequest(b, request) == nil {
		return fmt.Sprintf("%v of keys %v", request.Op, request.Keys)
	} else if response := new(db.Response); db.DecodeResponse(b, response) == nil {
		return "response " + response.Outcome.String()
	} else if oldest, err := feedback.Decode(b); err == nil {
		return fmt.Sprintf("feedback, oldest snapshot at %v", oldest)
	}

	switch {
	case len(b) == 0:
		return "keep-alive"
	case m.Port == objectsPort:
		return objects.DescribeMessage(b, m.IsReply)
	case m.Port == leasePort && b[0] < 4:
		return [...]string{"acquire", "grant", "revoke", "release"}[b[0]] + " lease"
	case len(b) > 3 && string(b[:2]) == "TP" && b[3]-1 < 4:
		return [...]string{"request", "response", "statements", "results"}[b[3]-1]
	}
	return ""
}
