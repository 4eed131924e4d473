package objects

import "tornpage/engine/host"

// Change is a request to put or delete an object, for tools that inspect the network.
type Change struct {
	ID     uint64 // repeated by the answer
	Key    string
	Delete bool
	Body   []byte // part of the decoded message
}

// DecodeChange decodes a message to the service. It returns false for other requests.
func DecodeChange(b []byte) (Change, bool) {
	q, err := decodeRequest(b)
	return Change{q.id, q.key, q.op == opDelete, q.body}, err == nil && (q.op.isPut() || q.op == opDelete)
}

// DecodeResult decodes a message from the service.
func DecodeResult(b []byte) (id uint64, succeeded bool) {
	a, err := decodeAnswer(b)
	return a.id, err == nil && a.status == statusOK
}

// DescribeMessage returns the operation and key of a request, or the status of an answer. It returns "" for invalid bytes.
func DescribeMessage(b []byte, isAnswer bool) string {
	if a, err := decodeAnswer(b); isAnswer && err == nil {
		return "object-reply, " + [statuses]string{"ok", "not found", "damaged", "failed", "precondition failed"}[a.status]
	} else if q, err := decodeRequest(b); !isAnswer && err == nil {
		return [ops]string{"", "put", "get", "list", "delete", "put-if-absent", "put-if-match"}[q.op] + " object " + q.key
	}
	return ""
}

// ListenPort returns Port or its default.
func (c Config) ListenPort() host.Port { return c.withDefaults().Port }
