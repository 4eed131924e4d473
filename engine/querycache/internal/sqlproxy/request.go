package sqlproxy

import (
	"bytes"
	"fmt"

	"github.com/jackc/pgx/v5/pgproto3"

	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/pgwire"
)

// Encoded messages without variable parts.
const (
	describePortal = "D\x00\x00\x00\x06P\x00"
	executePortal  = "E\x00\x00\x00\x09\x00\x00\x00\x00\x00" // without a row limit
	syncMessage    = "S\x00\x00\x00\x04"
	parseComplete  = "1\x00\x00\x00\x04"
)

// request holds back an extended query that the cache may be able to answer: an
// optional Parse, then Bind, an optional Describe, Execute and Sync, on the unnamed portal.
type request struct {
	parse, bind         pgwire.Frame // empty if not received
	described, executed bool
}

// statement is a prepared SELECT.
type statement struct {
	definition []byte // its text and declared parameter types
	signature  string // empty until the server has reported it
}

// query is what the key of an extended query is made of.
type query struct {
	*statement
	arguments []byte // parameters and formats
	described bool
}

func (q query) encode() []byte {
	c := codec.Encoder(make([]byte, 1, 256)) // no simple query begins with a zero byte
	c.OwnedBytes(&q.definition)
	c.Text(&q.signature)
	c.Bool(&q.described)
	c.Rest(&q.arguments)
	return c.Encoded()
}

// cutName splits a null-terminated name from the rest of a message.
func cutName(body []byte) (name, rest []byte) {
	name, rest, _ = bytes.Cut(body, []byte{0})
	return name, rest
}

// hold keeps a message and returns true if it continues the request.
func (q *request) hold(frame pgwire.Frame) bool {
	switch bound := len(q.bind) > 0; {
	case q.executed:
		return false
	case !bound && frame.Type() == 'P' && len(q.parse) == 0:
		q.parse = append(q.parse, frame...)
	case !bound && frame.Type() == 'B' && bytes.HasPrefix(frame.Body(), []byte{0}):
		q.bind = append(q.bind, frame...)
	case bound && !q.described && string(frame) == describePortal:
		q.described = true
	case bound && string(frame) == executePortal:
		q.executed = true
	default:
		return false
	}
	return true
}

func (q *request) reset() { *q = request{parse: q.parse[:0], bind: q.bind[:0]} }

func (r *relay) handleRequest(frame pgwire.Frame) error {
	q := &r.request
	switch {
	case !r.idle() || r.status == 'E':
	case q.hold(frame):
		return nil
	case frame.Type() == 'Q' && len(q.parse)+len(q.bind) == 0:
		if r.answerSimple(frame.Body()) {
			return nil
		}
	case q.executed && string(frame) == syncMessage:
		if r.answerExtended() {
			q.reset()
			return nil
		}
	}
	r.forwardHeld()
	r.forward(frame)
	return nil
}

// answerSimple answers a Query from the cache, or prepares to capture its response.
func (r *relay) answerSimple(text []byte) bool {
	switch {
	case bytes.EqualFold(bytes.Trim(text, " ;\r\n\x00"), []byte("show pool_cache")):
		r.showStatistics()
		return true
	case !looksLikeSelect(text):
		return false
	case r.answer(text):
		return true
	}
	r.response.capture = &capture{key: r.session.Key(text)}
	return false
}

// answerExtended is answerSimple for the held request.
func (r *relay) answerExtended() bool {
	name, arguments := cutName(r.request.bind.Body()[1:])
	q := query{r.statements[string(name)], arguments, r.request.described}
	if parse := r.request.parse; len(parse) > 0 {
		parsed, definition := cutName(parse.Body())
		if !bytes.Equal(parsed, name) || !looksLikeSelect(definition) {
			return false
		}
		if q.statement = (&statement{definition: definition}); len(name) == 0 {
			return r.answerUnnamed(q)
		}
	}
	if q.statement == nil {
		return false
	}
	if q.signature != "" && r.answer(q.encode()) {
		return true
	}
	r.forwardHeld()
	q.statement, q.arguments = r.statements[string(name)], bytes.Clone(arguments)
	r.response.capture = &capture{prepared: q}
	return false
}

// answerUnnamed handles a request that parses the unnamed statement. Its types follow
// from the current catalog, so the key needs no signature.
func (r *relay) answerUnnamed(q query) bool {
	encoded := q.encode()
	result, ok := r.lookup(encoded)
	switch {
	case !ok:
		r.response.capture = &capture{key: r.session.Key(encoded)}
	case r.status == 'I':
		delete(r.statements, "")
		r.skippedParse = append(r.skippedParse[:0], r.request.parse...)
		r.client.Write([]byte(parseComplete))
		r.client.Write(result)
		r.sendReady()
	default:
		// In a transaction, the Parse cannot be deferred: if it failed
		// later, it would abort the transaction without the client's knowledge.
		r.response.cached = bytes.Clone(result)
		r.forward(r.request.parse)
		r.forward(pgwire.Frame(syncMessage))
	}
	return ok
}

// answer sends the cached response to a query, if there is one.
func (r *relay) answer(query []byte) bool {
	result, ok := r.lookup(query)
	if ok {
		r.client.Write(result)
		r.sendReady()
	}
	return ok
}

func (r *relay) lookup(query []byte) (result []byte, ok bool) {
	if r.report.disabled {
		return nil, false
	}
	result, ok = r.session.Lookup(r.session.Key(query))
	r.m.Charge(host.WorkRecordBytes, 1+(len(query)+len(result))/64)
	return result, ok
}

func (r *relay) sendReady() {
	r.client.Write([]byte{'Z', 0, 0, 0, 5, r.status})
	r.client.Flush()
}

// showStatistics answers with the first three columns of pgpool-II's SHOW pool_cache.
func (r *relay) showStatistics() {
	const textOID = 25
	var columns pgproto3.RowDescription
	for _, name := range []string{"num_cache_hits", "num_selects", "cache_hit_ratio"} {
		columns.Fields = append(columns.Fields, pgproto3.FieldDescription{Name: []byte(name), DataTypeOID: textOID, DataTypeSize: -1, TypeModifier: -1})
	}
	hits, misses := r.cache.Hits, r.cache.Misses
	ratio := float64(hits) / float64(max(1, hits+misses))
	r.client.Send(&columns)
	r.client.Send(&pgproto3.DataRow{Values: [][]byte{fmt.Append(nil, hits), fmt.Append(nil, misses), fmt.Appendf(nil, "%.2f", ratio)}})
	r.client.Send(&pgproto3.CommandComplete{CommandTag: []byte("SELECT 1")})
	r.sendReady()
}

func (r *relay) forwardHeld() {
	q := &r.request
	if len(q.parse) > 0 {
		r.forward(q.parse)
	}
	if len(q.bind) > 0 {
		r.forward(q.bind)
	}
	if q.described {
		r.forward(pgwire.Frame(describePortal))
	}
	if q.executed {
		r.forward(pgwire.Frame(executePortal))
	}
	q.reset()
}

// forward passes a message to the server and follows its effect on the session.
func (r *relay) forward(frame pgwire.Frame) {
	name, rest := cutName(frame.Body())
	replacesUnnamed := frame.Type() == 'Q' || frame.Type() == 'P' && len(name) == 0
	if len(r.skippedParse) > 0 && !replacesUnnamed {
		r.server.Write(append(r.skippedParse, syncMessage...))
		r.outstanding++
		r.response.hidden = true
	}
	r.skippedParse = r.skippedParse[:0]
	r.server.Write(frame)

	switch frame.Type() {
	case 'Q':
		delete(r.statements, "")
	case 'P':
		r.prepare(string(name), rest)
	case 'C':
		if name, ok := bytes.CutPrefix(name, []byte("S")); ok {
			delete(r.statements, string(name))
			delete(r.unverified, string(name))
		}
	}
	switch frame.Type() {
	case 'Q', 'S', 'F':
		r.outstanding++
		r.unsynced = false
	case 'd', 'c', 'f', 'H': // COPY data and Flush start nothing
	default:
		r.unsynced = true
	}
}

// prepare assumes that a Parse will succeed. An error withdraws the statement.
func (r *relay) prepare(name string, definition []byte) {
	delete(r.statements, name)
	if looksLikeSelect(definition) {
		r.statements[name] = &statement{definition: bytes.Clone(definition)}
		r.unverified[name] = true
	}
}
