// Package native is the proxy for the protocol of package db, which lets every
// workload and checker run through the cache. It caches key-value reads and batches
// that consist of one Get or Scan.
package native

import (
	"bytes"
	"cmp"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/querycache/internal/cache"
	"tornpage/engine/querycache/internal/lease"
	"tornpage/engine/querycache/internal/store"
)

// Serve accepts clients on port. Each gets its own connection to the writer, and
// loses its connection with that one.
func Serve(m host.Machine, port host.Port, c *cache.Cache, dial lease.Dialer) {
	m.Listen(port, func(client host.Conn) {
		r := &relay{m: m, cache: c, session: c.NewSession(), dial: dial, client: client, arrived: m.NewCond(host.WaitRecv)}
		client.OnRecv(r.receiveRequest)
		m.Go("proxy session", r.run)
	})
}

// relay serves one client.
type relay struct {
	m              host.Machine
	cache          *cache.Cache
	session        *cache.Session
	dial           lease.Dialer
	client, writer host.Conn
	state          db.State

	nextRequest, nextReply []byte // received and not yet taken
	closed                 bool
	arrived                *host.Cond

	// Reused between messages.
	request  db.Request
	response db.Response
	batch    db.Batch
	results  db.Results
	out      []byte
}

// receiveRequest is a handler, so that a disconnect cancels a statement that waits for a lock.
func (r *relay) receiveRequest(msg []byte, err error) {
	if err != nil || r.nextRequest != nil {
		r.close()
	}
	r.nextRequest = bytes.Clone(msg)
	r.arrived.Signal()
}

// receiveReply is a handler, so that the writer's keepalive probes reach an idle client.
func (r *relay) receiveReply(msg []byte, err error) {
	switch {
	case err != nil:
		r.close()
	case len(msg) == 0:
		r.client.Send(nil)
	default:
		r.nextReply = bytes.Clone(msg)
	}
	r.arrived.Signal()
}

// take blocks for the message in a slot and empties it. It returns nil if the relay closes first.
func (r *relay) take(slot *[]byte) (msg []byte) {
	for *slot == nil && !r.closed {
		r.arrived.Wait()
	}
	msg, *slot = *slot, nil
	return msg
}

func (r *relay) close() {
	r.closed = true
	r.client.Close()
	if r.writer != nil {
		r.writer.Close()
	}
}

func (r *relay) run() {
	for msg := r.take(&r.nextRequest); !r.closed; msg = r.take(&r.nextRequest) {
		r.m.Charge(host.WorkMessage, 2)
		reply, err := r.answer(msg)
		if err != nil {
			break
		}
		r.client.Send(reply)
	}
	r.close()
}

func (r *relay) answer(msg []byte) ([]byte, error) {
	if db.DecodeRequest(msg, &r.request) == nil {
		return r.answerRequest(msg)
	}
	if err := db.DecodeBatch(msg, &r.batch); err != nil {
		return nil, err
	}
	return r.answerBatch(msg)
}

// forward returns the writer's reply to a message.
func (r *relay) forward(msg []byte) (reply []byte, stamp lease.Stamp, err error) {
	if r.writer == nil {
		if r.writer, err = r.dial(writerPort); err != nil || r.closed {
			return nil, stamp, cmp.Or(err, host.ErrClosed)
		}
		r.writer.OnRecv(r.receiveReply)
	}
	r.m.Charge(host.WorkMessage, 2)
	r.writer.Send(msg)
	reply = r.take(&r.nextReply)
	end := len(reply) - lease.StampSize
	if end < 0 {
		return nil, stamp, host.ErrBroken
	}
	err = codec.Decode(reply[end:], &stamp)
	return reply[:end], stamp, err
}

func (r *relay) answerRequest(msg []byte) ([]byte, error) {
	var key store.Key
	cacheable := r.request.Op == db.OpGet || r.request.Op == db.OpMultiGet
	if cacheable {
		r.out = db.AppendRequest(r.out, &db.Request{Op: r.request.Op, Keys: r.request.Keys})
		key = r.session.Key(r.out)
		if cached, ok := r.session.Lookup(key); ok && db.DecodeResponse(cached, &r.response) == nil {
			r.response.ID = r.request.ID
			return db.AppendResponse(r.out, &r.response), nil
		}
	}
	reply, stamp, err := r.forward(msg)
	if err = cmp.Or(err, db.DecodeResponse(reply, &r.response)); err != nil {
		return nil, err
	}
	tables := lease.TablesOfKeys(nil, r.request.Keys)
	if cacheable {
		r.session.RecordRead(cache.Entry{Key: key, Stamp: stamp, Tables: tables, Result: reply})
	} else if r.request.Op.Writes() {
		r.session.RecordWrite(tables...)
	}
	r.session.End(r.response.Outcome.Status == db.Committed)
	return reply, nil
}

func (r *relay) answerBatch(msg []byte) ([]byte, error) {
	var key store.Key
	stmts := r.batch.Stmts
	cacheable := len(stmts) == 1 && r.cacheable(&stmts[0])
	if cacheable {
		// A reply contains the transaction state, so the state is part of the key.
		r.out = append(db.AppendBatch(r.out, &db.Batch{Stmts: stmts}), byte(r.state))
		key = r.session.Key(r.out)
		if cached, ok := r.session.Lookup(key); ok && db.DecodeResults(cached, &r.results) == nil {
			r.results.ID = r.batch.ID
			return db.AppendResults(r.out, &r.results), nil
		}
	}
	reply, stamp, err := r.forward(msg)
	if err = cmp.Or(err, db.DecodeResults(reply, &r.results)); err != nil {
		return nil, err
	}
	for i := range min(r.results.Len(), len(stmts)) {
		stmt, result := &stmts[i], r.results.At(i)
		switch {
		case result.Err != nil:
		case cacheable:
			r.session.RecordRead(cache.Entry{Key: key, Stamp: stamp, Tables: []lease.Table{lease.TableNamed(stmt.Table)}, Result: reply})
		case stmt.Kind.Writes():
			r.session.RecordWrite(lease.TableWritten(stmt))
		case stmt.Kind == db.Begin:
			r.session.FixedSnapshot = stmt.Level != db.ReadCommitted
		}
		if result.Outcome.Status != 0 {
			r.session.End(result.Outcome.Status == db.Committed)
			r.session.FixedSnapshot = false
		}
	}
	r.state = r.results.State
	return reply, nil
}

func (r *relay) cacheable(stmt *db.Stmt) bool {
	mayWait := stmt.ForUpdate || stmt.Snapshot == db.SettledSnapshot
	return (stmt.Kind == db.Get || stmt.Kind == db.Scan) && !mayWait && !r.cache.UnsafeTables.Contains(stmt.Table)
}
