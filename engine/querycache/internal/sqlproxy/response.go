package sqlproxy

import (
	"tornpage/engine/internal/codec"
	"tornpage/engine/pgwire"
	"tornpage/engine/querycache/internal/cache"
	"tornpage/engine/querycache/internal/store"
)

// response is the state of the server's messages up to the next ReadyForQuery.
type response struct {
	hidden  bool // they answer a skipped Parse, which the client believes done
	failed  bool
	capture *capture // nil unless the client's request may be cacheable
	cached  []byte   // a hit, which the client receives once its Parse has succeeded
}

// capture collects a response for the cache.
type capture struct {
	key      store.Key
	prepared query // if set, the key is made from it once the signature is known
	messages []byte
}

func (r *relay) handleResponse(frame pgwire.Frame) error {
	if frame.Type() == reportType && len(frame.Body()) == 0 { // the server skipped a request
		r.outstanding--
		return nil
	}
	if frame.Type() == reportType {
		return codec.Decode(frame.Body(), &r.report)
	}
	if r.response.hidden {
		if frame.Type() == 'Z' {
			r.response.hidden = false
			r.outstanding--
		}
		return nil
	}
	switch c := r.response.capture; frame.Type() {
	case '1':
	case '2', 'T', 'D', 'C':
		if c != nil && len(c.messages) <= r.cache.MaxResult {
			c.messages = append(c.messages, frame...)
		}
	case 'Z':
		r.client.Write(r.response.cached)
		r.finishResponse(frame[len(frame)-1])
	case 'E':
		r.response = response{failed: true}
	case 'S':
		r.response.capture = nil
		r.noteSetting(frame.Body())
	default: // a notice, for example, which a hit would not repeat
		r.response.capture = nil
	}
	r.client.Write(frame)
	return nil
}

// noteSetting follows the session's time zone in the ParameterStatus messages.
func (r *relay) noteSetting(body []byte) {
	if name, rest := cutName(body); string(name) == "TimeZone" {
		value, _ := cutName(rest)
		if r.session.TimeZone = string(value); r.session.TimeZone == "UTC" {
			r.session.TimeZone = "" // the key of pgpool mode is then pgpool-II's
		}
	}
}

// finishResponse applies the server's report before the client learns that its request has ended.
func (r *relay) finishResponse(status byte) {
	report, session := &r.report, r.session
	if c := r.response.capture; c != nil && report.cacheable && !report.disabled && report.context == session.Context {
		if c.prepared.statement != nil {
			c.prepared.signature = report.signature
			c.key = session.Key(c.prepared.encode())
		}
		session.RecordRead(cache.Entry{Key: c.key, Stamp: report.stamp, Tables: report.reads, Result: c.messages})
	}
	for _, e := range report.events {
		switch {
		case e.kind == wrote:
			session.RecordWrite(e.table)
		case e.kind != deallocated:
			session.End(e.kind == committed)
		case e.statement == "":
			clear(r.statements)
		default:
			delete(r.statements, e.statement)
		}
	}
	if status == 'I' {
		session.End(!r.response.failed)
	}
	session.Context, session.FixedSnapshot, r.status = report.context, report.fixedSnapshot, status
	r.outstanding--
	r.verifyStatements()
	r.response = response{}
}

// verifyStatements forgets the statements whose Parse may have failed or been skipped.
func (r *relay) verifyStatements() {
	if r.response.failed {
		//tornvet:ordered deletions commute
		for name := range r.unverified {
			delete(r.statements, name)
		}
	}
	if !r.idle() {
		return
	}
	clear(r.unverified)
	if unnamed := r.statements[""]; unnamed != nil && !r.report.cacheable && r.report.signature != "" {
		unnamed.signature = r.report.signature
	}
}
