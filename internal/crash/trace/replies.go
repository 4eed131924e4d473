//go:build linux && (amd64 || arm64)

package trace

import (
	"slices"

	"tornpage/internal/crash"
)

// exchange holds the times of the latest request and reply on a connection, as numbers of operations.
// It belongs to the channel that carries the replies.
type exchange struct {
	requestedAt, repliedAt int
	hasRequest             bool // the sender has read from the connection
	isAnswered             bool // it has sent something since its last read
}

// noteRequest is called after a process has read data from a socket.
func (r *recorder) noteRequest(ends socketEnds) {
	if ends.outgoing == "" {
		return
	}

	ch := r.channel(ends.outgoing)
	ch.requestedAt, ch.hasRequest, ch.isAnswered = len(r.Ops), true, false
}

// noteReply is called before a process writes to a socket. It reports whether the message is incidental,
// so that the previous one may be the reply that the client acknowledges.
func (r *recorder) noteReply(a *actor, ends socketEnds) (isIncidental bool) {
	ch := r.channel(ends.outgoing)
	if ch.hasRequest && r.writers[a.pid] {
		r.replyPoints = append(r.replyPoints, min(a.possible, len(r.Ops)))
	}

	isIncidental = ch.hasRequest && ch.isSent && ch.isIncidental(r.Ops)
	ch.repliedAt, ch.isAnswered = len(r.Ops), true
	return isIncidental
}

// isIncidental reports whether the next reply follows the latest sync only by chance. The reply to QUIT does,
// because the server has synced before it read that request. The reply to COMMIT does not.
func (e exchange) isIncidental(ops []crash.Op) bool {
	isSync := func(o crash.Op) bool { return o.Kind == crash.OpSync }
	isChange := func(o crash.Op) bool { return o.Kind != crash.OpSync && o.Kind != crash.OpAck }

	// Pipelined requests arrive in one read, so only a change shows that the server has begun the next.
	if e.isAnswered {
		return !slices.ContainsFunc(ops[e.repliedAt:], isChange)
	}

	idleTime, work := ops[e.repliedAt:e.requestedAt], ops[e.requestedAt:]
	if slices.ContainsFunc(work, isSync) {
		return false
	}
	return !slices.ContainsFunc(work, isChange) || slices.ContainsFunc(idleTime, isSync)
}
