// Package store sends the statements of package db on behalf of SQL, and
// translates their errors.
package store

import "tornpage/engine/db"

// Backend is one session of the database.
type Backend interface {
	// Do executes a batch. The results are valid until the next call.
	Do(batch *db.Batch) (*db.Results, error)
	// Close rolls back and ends the session.
	Close()
}

var _ Backend = (*db.Conn)(nil)

type local struct {
	db.Session
	results db.Results
}

// NewLocal adapts a session in this process.
func NewLocal(s db.Session) Backend { return &local{Session: s} }

func (l *local) Do(batch *db.Batch) (*db.Results, error) {
	if err := batch.Validate(); err != nil {
		return nil, db.RequestError(err, "")
	}
	l.results.Reset(0)
	l.Execute(batch.Stmts, &l.results)
	return &l.results, nil
}
