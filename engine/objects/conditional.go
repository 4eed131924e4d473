package objects

import "crypto/sha256"

// ETag identifies an object's content. As in S3 it is a hash, so content that
// changes and changes back has its old ETag: include a counter where that matters.
type ETag [sha256.Size]byte

// ETagOf returns the ETag of an object with this content.
func ETagOf(content []byte) ETag { return sha256.Sum256(content) }

// PutIfAbsent is Put with "If-None-Match: *": it returns ErrPrecondition if the
// key exists. After ErrUnavailable, read the object to learn whose put won.
func (c *Client) PutIfAbsent(key string, content []byte) error {
	return c.put(&request{op: opPutIfAbsent, key: key, body: content})
}

// PutIfMatch is Put with "If-Match", a compare-and-swap: it returns ErrPrecondition
// unless the key exists and has the given ETag.
func (c *Client) PutIfMatch(key string, content []byte, match ETag) error {
	return c.put(&request{op: opPutIfMatch, key: key, body: content, match: match})
}

// checkCondition tests the request's condition, if any. The caller has locked the key.
func (s *server) checkCondition(q *request) answer {
	i, found := s.all.find(q.key)
	switch {
	case q.op == opPutIfAbsent && found, q.op == opPutIfMatch && !found:
		return answer{status: statusPrecondition}
	case q.op == opPutIfMatch:
		content, err := s.read(fileName(s.all[i].number, q.key), 0, MaxObject)
		if err != nil {
			return s.readFailure(err)
		}
		if ETagOf(content) != q.match {
			return answer{status: statusPrecondition}
		}
	}
	return answer{}
}
