package moment

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/feedback"
	"tornpage/engine/lake"
	"tornpage/engine/ndb"
	"tornpage/engine/page"
	"tornpage/engine/remote"
	"tornpage/engine/standby"
	"tornpage/experiments/harness/narrative"
)

// The default ports of the protocols whose messages begin with no magic number.
const objectsPort, lakePort, ndbPort, leasePort = 41, 51, 86, 133

// framedKinds has, by their first two bytes, the types of the messages that need no decoding. The fourth byte is the type.
var framedKinds = map[string][]string{
	"TP": strings.Fields("request response statements results"),
	"vl": strings.Fields("hello state follow append ack list files read data failed pull copy block pulled ping pong"),
	"Cl": strings.Fields("report orders name-lookup name-answer role-query role-answer transfer release poll vote"),
}

// kindName has a name also for a type that is newer than its list.
func kindName(names []string, i int) string {
	if i < 0 || i >= len(names) {
		return fmt.Sprintf("message of type %d", i+1)
	}
	return names[i]
}

// describer says what the messages of the built-in designs mean.
type describer struct {
	lakeCalls map[lakeCall]string
	report    func(checkers.Observation) // takes the WAL positions that senders report
}

// MessageDescriber returns a narrative.Transcript's Describe for one run of a built-in design.
func MessageDescriber() func(narrative.Message) string {
	return (&describer{lakeCalls: map[lakeCall]string{}, report: func(checkers.Observation) {}}).describe
}

func (d *describer) describe(m narrative.Message) string {
	text, positions := d.decode(m)
	for _, name := range slices.Sorted(maps.Keys(positions)) {
		text += fmt.Sprintf(", %s %v", name, positions[name])
		d.report(checkers.Observation{Event: int64(m.Event), Host: m.From, Name: name, LSN: positions[name]})
	}
	return text
}

// lakeCall identifies a request of the lake design, whose reply does not repeat its type.
type lakeCall struct {
	client, server string
	id             uint64
}

// decode returns a message's type and LSNs, and the WAL positions that its sender reports.
func (d *describer) decode(m narrative.Message) (string, map[string]page.LSN) {
	from, to, b := m.From, m.To, m.Bytes
	for _, describe := range []func([]byte) (string, map[string]page.LSN){describeQuorum, standby.DescribeMessage, remote.DescribeMessage} {
		if text, positions := describe(b); text != "" {
			return text, positions
		}
	}

	if request := new(db.Request); db.DecodeRequest(b, request) == nil {
		return fmt.Sprintf("%v of keys %v", request.Op, request.Keys), nil
	} else if response := new(db.Response); db.DecodeResponse(b, response) == nil {
		return "response " + response.Outcome.String(), nil
	} else if oldest, err := feedback.Decode(b); err == nil {
		return fmt.Sprintf("feedback, oldest snapshot at %v", oldest), nil
	}

	switch frame := lake.SplitFrame(b); {
	case len(b) == 0 || m.Port == ndbPort && len(b) == 8:
		return "keep-alive or greeting", nil
	case m.Port == lakePort && !m.IsReply:
		text, positions := lake.DescribeRequest(frame)
		d.lakeCalls[lakeCall{from, to, frame.ID}] = text
		return text, positions
	case m.Port == lakePort:
		request := d.lakeCalls[lakeCall{to, from, frame.ID}]
		if lsn, ok := lake.FlushedLSN(frame); ok && strings.HasPrefix(request, "append") {
			return "ack", map[string]page.LSN{"flushed": lsn}
		}
		return "reply to " + request, nil
	case m.Port == ndbPort:
		return strings.Join(ndb.MessageKinds(b), ", "), nil
	case m.Port == objectsPort && !m.IsReply:
		return kindName(strings.Fields("put get list delete put-if-absent put-if-match"), int(b[0])-1) + " object", nil
	case m.Port == objectsPort:
		return "reply of the object store", nil
	case m.Port == leasePort:
		return kindName(strings.Fields("acquire grant revoke release"), int(b[0])) + " lease", nil
	case len(b) > 3 && framedKinds[string(b[:2])] != nil:
		return kindName(framedKinds[string(b[:2])], int(b[3])-1), nil
	}
	return m.String(), nil
}
