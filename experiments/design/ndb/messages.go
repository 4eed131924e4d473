package ndb

import (
	"fmt"
	"strings"

	"tornpage/engine/ndb"
	"tornpage/experiments/scenario"
	"tornpage/internal/format"
)

// describeMessage describes a frame between two nodes of the cluster, which can hold several messages.
func (d *deployment) describeMessage(sent scenario.Message) scenario.Description {
	if sent.Port != ndb.MeshPort {
		return scenario.Description{}
	} else if len(sent.Bytes) == 8 { // the sender's boot number
		return scenario.Description{Text: "greeting"}
	}

	var texts []string
	state := map[string]string{}
	for _, m := range ndb.DecodeFrame(sent.Bytes) {
		texts = append(texts, format.Message(m.Kind.String(), m, d.name))
		switch m.Kind {
		case ndb.MsgActivate:
			state["activated view"] = format.Fields(m.Change.View, d.name)
		case ndb.MsgWriteCheckpoint:
			state["global checkpoint"] = format.Fields(m.Change.Checkpoint, d.name)
		case ndb.MsgEpochCommit:
			state["epoch"] = m.Epoch.String()
		case ndb.MsgHeartbeatAck:
			state["view"] = d.name(m.ViewID)
			state["lease of "+sent.To] = fmt.Sprintf("until %v on the clock of %s", m.SentAt+d.cfg.Lease(), sent.To)
		}
	}
	return scenario.Description{Text: strings.Join(texts, "; "), State: state}
}

// name prints nodes by their process names, and views as generation.number.
func (d *deployment) name(value any) string {
	switch v := value.(type) {
	case ndb.NodeID:
		return d.cfg.Names()[v]
	case ndb.NodeSet:
		return fmt.Sprint(d.cfg.NamesOf(v))
	case ndb.ViewID:
		return fmt.Sprintf("%d.%d", v.Generation(), uint32(v))
	}
	return ""
}
