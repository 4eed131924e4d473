package lake

import (
	"fmt"
	"reflect"
	"strings"

	"tornpage/engine/lake"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
	"tornpage/internal/format"
)

// describer describes the messages of one run.
type describer struct {
	cfg     *lake.Config
	pending map[pendingCall]lake.Call // a reply does not repeat the type of its request
}

type pendingCall struct {
	client, server string
	id             uint64
}

func (r *describer) describe(m scenario.Message) (d scenario.Description) {
	if m.Port != r.cfg.WithDefaults().Port {
		return d
	}

	frame := lake.SplitFrame(m.Bytes)
	if m.IsReply {
		call := pendingCall{m.To, m.From, frame.ID}
		defer delete(r.pending, call)
		return r.describeReply(frame, r.pending[call])
	}

	call, ok := lake.DecodeCall(frame)
	if !ok {
		return d
	}
	r.pending[pendingCall{m.From, m.To, frame.ID}] = call

	d.Text = format.Message(typeOf(call.Request), call.Request, nameMember)
	switch q := call.Request.(type) {
	case *lake.ElectedRequest:
		d.State = r.consensusState(q.History.Last().Term, q.Membership)
	case *lake.AppendRequest:
		d.State = map[string]string{"term": fmt.Sprint(q.Term)}
	case *lake.HeartbeatRequest:
		d.State = map[string]string{"map": format.Fields(q.Map, nameMember)}
	case *lake.LeaseRequest:
		d.State = map[string]string{"lease": fmt.Sprintf("on LSN %v, last requested at %v", q.LSN, m.At)}
	case *lake.ReadWALRequest:
		d.Positions = positionOn(q.Timeline, "received", q.From)
	case *lake.ReadShardWALRequest:
		d.Positions = positionOn(q.Timeline, "received", q.From)
	}
	return d
}

func (r *describer) describeReply(frame lake.Frame, call lake.Call) (d scenario.Description) {
	if call.Request == nil {
		return d
	}

	title := typeOf(call.Request) + "-reply"
	if err := call.DecodeReply(frame); err != nil {
		return scenario.Description{Text: fmt.Sprintf("%s, error: %v", title, err)}
	}
	d.Text = format.Message(title, call.Reply, nameMember)

	var copies []lake.CopyState
	switch a := call.Reply.(type) {
	case *lake.LSNReply:
		if q, ok := call.Request.(*lake.AppendRequest); ok {
			d.Text, d.Positions = fmt.Sprintf("ack, flushed %v", a.LSN), positionOn(q.Timeline, "flushed", a.LSN)
		}
	case *lake.CopyState:
		copies = append(copies, *a)
	case *lake.VoteReply:
		copies = append(copies, a.State)
	case *lake.HeartbeatReply:
		copies = a.Copies
	}

	if len(copies) > 0 && copies[0].Timeline == lake.Main {
		d.State = r.consensusState(copies[0].Term, copies[0].Membership)
		d.Positions = positionOn(lake.Main, "flushed", copies[0].FlushLSN)
	}
	return d
}

// positionOn names a WAL position. A branch has its own, because it reuses the LSNs of its parent.
func positionOn(timeline lake.TimelineID, name string, lsn wal.LSN) map[string]wal.LSN {
	if timeline != lake.Main {
		name = fmt.Sprintf("timeline %d %s", timeline, name)
	}
	return map[string]wal.LSN{name: lsn}
}

func (r *describer) consensusState(term uint64, m lake.Membership) map[string]string {
	members := fmt.Sprintf("%s, quorum %d/%d", format.Fields(m, nameMember), r.cfg.Quorum.Size, r.cfg.Quorum.Members)
	return map[string]string{"term": fmt.Sprint(term), "membership": members}
}

// typeOf names a request after its Go type, such as "read-shard-WAL".
func typeOf(request lake.Request) string {
	return strings.ReplaceAll(format.Words(reflect.TypeOf(request).Elem().Name()), " ", "-")
}

func nameMember(value any) string {
	member, _ := value.(lake.Member)
	return member.Node
}
