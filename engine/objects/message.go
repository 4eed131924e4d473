package objects

import "fmt"

// op is what a request asks for.
type op uint8

const (
	opPut op = iota + 1
	opGet
	opList
	opDelete
	opPutIfAbsent
	opPutIfMatch
	ops
)

func (o op) isPut() bool { return o == opPut || o == opPutIfAbsent || o == opPutIfMatch }

// status is how it ended.
type status uint8

const (
	statusOK status = iota
	statusNotFound
	statusDamaged // the body says what
	statusFailed  // the same; it may be well the next time
	statusPrecondition
	statuses
)

// request goes from a client to the service; all fields count for all kinds, so
// that there is one form: op 1, ID 8, offset 4, length 4, key's length 2, key,
// body. For a list, key is the prefix and body the key behind which to begin.
type request struct {
	op             op
	id             uint64
	offset, length uint32
	key            string
	match          ETag // only opPutIfMatch has it, between key and body
	body           []byte
}

// answer is status 1, ID 8, body. A list is keys, each with its length in 2 bytes.
type answer struct {
	status status
	id     uint64
	body   []byte
}

const requestHeader, answerHeader = 19, 9

func (q *request) encode(b []byte) []byte {
	b = append(b[:0], byte(q.op))
	b = le.AppendUint64(b, q.id)
	b = le.AppendUint32(b, q.offset)
	b = le.AppendUint32(b, q.length)
	b = le.AppendUint16(b, uint16(len(q.key)))
	b = append(b, q.key...)
	if q.op == opPutIfMatch {
		b = append(b, q.match[:]...)
	}
	return append(b, q.body...)
}

// decodeRequest reads a request, whose body points into b.
func decodeRequest(b []byte) (q request, err error) {
	if len(b) < requestHeader || b[0] == 0 || op(b[0]) >= ops {
		return q, fmt.Errorf("request of %d bytes that begins with % x", len(b), b[:min(len(b), 4)])
	}
	q = request{op: op(b[0]), id: le.Uint64(b[1:]), offset: le.Uint32(b[9:]), length: le.Uint32(b[13:])}
	n, rest := int(le.Uint16(b[17:])), b[requestHeader:]
	if n > len(rest) {
		return q, fmt.Errorf("request with a key of %d bytes, have %d", n, len(rest))
	}
	q.key, q.body = string(rest[:n]), rest[n:]
	if q.op == opPutIfMatch {
		if len(q.body) < len(q.match) {
			return q, fmt.Errorf("conditional put of %q without an ETag", q.key)
		}
		q.body = q.body[copy(q.match[:], q.body):]
	}
	if q.op != opList {
		err = checkKey(q.key)
	}
	if len(q.body) > MaxObject {
		err = fmt.Errorf("%q of %d bytes, want at most %d", q.key, len(q.body), MaxObject)
	}
	return q, err
}

func (a *answer) encode(b []byte) []byte {
	b = append(b[:0], byte(a.status))
	b = le.AppendUint64(b, a.id)
	return append(b, a.body...)
}

// decodeAnswer reads an answer, whose body points into b.
func decodeAnswer(b []byte) (a answer, err error) {
	if len(b) < answerHeader || status(b[0]) >= statuses {
		return a, fmt.Errorf("answer of %d bytes that begins with % x", len(b), b[:min(len(b), 4)])
	}
	return answer{status: status(b[0]), id: le.Uint64(b[1:]), body: b[answerHeader:]}, nil
}

func encodeKeys(keys []string) (b []byte) {
	for _, k := range keys {
		b = le.AppendUint16(b, uint16(len(k)))
		b = append(b, k...)
	}
	return b
}

func decodeKeys(b []byte) (keys []string, err error) {
	for len(b) > 0 {
		if len(b) < 2 || int(le.Uint16(b)) > len(b)-2 {
			return nil, fmt.Errorf("key %d of a list ends early", len(keys))
		}
		n := int(le.Uint16(b))
		keys, b = append(keys, string(b[2:2+n])), b[2+n:]
	}
	return keys, nil
}
