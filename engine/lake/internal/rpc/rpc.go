// Package rpc carries requests and replies between lake's processes.
//
// A frame is a one-byte tag (a request's method or a reply's Code), an 8-byte
// call ID and the message. Requests to one peer arrive in order until a call
// fails. A failed request may still be executed, so all must be idempotent.
// Idle connections carry no traffic.
package rpc

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
)

// Method selects a server's handler.
type Method uint8

// Request is a message that a client sends.
type Request interface {
	codec.Value
	Method() Method
}

// Code classifies an error across the network. Test for it with errors.Is.
type Code uint8

// The error codes. Any other error of a handler is sent as Unavailable.
const (
	success     Code = iota
	Unavailable      // retry, perhaps elsewhere
	NotFound         // the timeline does not exist
	TooOld           // the LSN is no longer retained
	Invalid          // retrying cannot help
)

func (c Code) Error() string {
	switch c {
	case NotFound:
		return "no such timeline"
	case TooOld:
		return "the LSN is no longer retained"
	case Invalid:
		return "request failed"
	}
	return "temporarily unavailable"
}

// errTooOld has the text of TooOld, so that errkind.Is finds that code in a replica's error to its client.
var errTooOld = errkind.New(TooOld.Error())

// Unwrap returns the code's kind, if it has one.
func (c Code) Unwrap() error {
	if c == TooOld {
		return errTooOld
	}
	return nil
}

// CodeOf returns the code of a non-nil error.
func CodeOf(err error) Code {
	if code, ok := errors.AsType[Code](err); ok {
		return code
	}
	return Unavailable
}

type remoteError struct {
	code  Code
	kinds errkind.Set
	text  string
}

func (e *remoteError) Error() string      { return e.text }
func (e *remoteError) Unwrap() error      { return e.code }
func (e *remoteError) Kinds() errkind.Set { return e.kinds }

// minHeaderSize is that of a tag and the shortest call ID, which is a varint.
const minHeaderSize = 2

func appendHeader(dst []byte, tag uint8, id uint64) []byte {
	return binary.AppendUvarint(append(dst, tag), id)
}

func splitFrame(frame []byte) (tag uint8, id uint64, body []byte) {
	id, n := binary.Uvarint(frame[1:]) // a malformed ID gives 0, which no call has
	return frame[0], id, frame[1+max(n, 0):]
}

// Server dispatches the requests that arrive on a port.
type Server struct {
	m        host.Machine
	handlers map[Method]func([]byte, Responder)
	codec    codec.Codec
	buf      []byte
}

// Listen starts a server. Register its handlers before the task next blocks.
func Listen(m host.Machine, port host.Port) *Server {
	s := &Server{m: m, handlers: map[Method]func([]byte, Responder){}}
	m.Listen(port, func(conn host.Conn) {
		conn.OnRecv(func(frame []byte, err error) {
			if err != nil || len(frame) < minHeaderSize || s.handlers[Method(frame[0])] == nil {
				conn.Close()
				return
			}
			m.Charge(host.WorkMessage, 1)
			method, id, body := splitFrame(frame)
			s.handlers[Method(method)](body, Responder{s, conn, id})
		})
	})
	return s
}

type requestPointer[T any] interface {
	*T
	Request
}

// Handle registers a handler that must not block. It may reply later.
func Handle[T any, P requestPointer[T]](s *Server, handler func(P, Responder)) {
	s.handlers[P(new(T)).Method()] = func(body []byte, r Responder) {
		req := P(new(T))
		if err := s.codec.Decode(body, req); err != nil {
			r.Reply(nil, fmt.Errorf("%w: malformed request: %w", Invalid, err))
			return
		}
		handler(req, r)
	}
}

// HandleBlocking registers a handler that runs in a task of its own.
func HandleBlocking[T any, P requestPointer[T], R codec.Value](s *Server, handler func(P) (R, error)) {
	Handle(s, func(req P, r Responder) {
		s.m.Go("request", func() { r.Reply(handler(req)) })
	})
}

// HandleShared is HandleBlocking for reads. A request that equals one in progress gets that one's
// reply. Otherwise a read that outlasts the client's timeout would begin anew with every retry.
func HandleShared[T any, P requestPointer[T], R codec.Value](s *Server, handler func(P) (R, error)) {
	waiting := map[string][]Responder{} // by encoded request
	Handle(s, func(req P, r Responder) {
		s.buf = s.codec.Append(s.buf[:0], req)
		key := string(s.buf)
		if waiting[key] = append(waiting[key], r); len(waiting[key]) > 1 {
			return
		}
		s.m.Go("request", func() {
			reply, err := handler(req)
			responders := waiting[key]
			delete(waiting, key)
			for _, r := range responders {
				r.Reply(reply, err)
			}
		})
	})
}

// Responder answers one request.
type Responder struct {
	server *Server
	conn   host.Conn
	id     uint64 // 0: the client expects no reply
}

// Reply sends err, or reply if err is nil. It does not block.
func (r Responder) Reply(reply codec.Value, err error) {
	s := r.server
	switch {
	case r.id == 0:
		return
	case err != nil:
		s.buf = append(appendHeader(s.buf[:0], uint8(CodeOf(err)), r.id), errkind.Encode(err)...)
	default:
		s.buf = s.codec.Append(appendHeader(s.buf[:0], uint8(success), r.id), reply)
	}
	s.m.Charge(host.WorkMessage, 1)
	r.conn.Send(s.buf)
}

// Backoff is the pause after a number of consecutive failures. It doubles from
// 2 ms up to half the request timeout.
func Backoff(failures int, timeout time.Duration) time.Duration {
	return min(2*time.Millisecond<<min(failures, 20), timeout/2)
}

// Await waits on cond until done reports true or d has passed, and returns done().
func Await(m host.Machine, cond *host.Cond, d time.Duration, done func() bool) bool {
	for deadline := m.Now() + d; !done(); {
		left := deadline - m.Now()
		if left <= 0 {
			return false
		}
		cond.WaitFor(int64(left))
	}
	return true
}

// Parallel calls do for 0 to n-1 in up to limit tasks, and returns one of the errors, if any.
func Parallel(m host.Machine, n, limit int, do func(i int) error) (err error) {
	next, running, done := 0, min(n, limit), m.NewCond(host.WaitWork)
	for range running {
		m.Go("worker", func() {
			for next < n && err == nil {
				next++
				if failure := do(next - 1); failure != nil {
					err = failure
				}
			}
			running--
			done.Signal()
		})
	}
	for running > 0 {
		done.Wait()
	}
	return err
}
