package groupcommit

import (
	"tornpage/engine"
	"tornpage/engine/wal"
)

// Asynchronous has commits wait for nothing.
func Asynchronous(st engine.Storage) engine.Storage { return &asynchronous{Storage: st} }

// asynchronous is a storage whose commits wait for nothing: PostgreSQL's
// synchronous_commit=off. A commit is taken for durable once it is in the log
// buffer. That breaks what a storage promises after a crash, and serves only to
// tell what a transaction costs without its flush; nothing is evicted or
// crashes while it is in use.
type asynchronous struct {
	engine.Storage
	end wal.LSN
}

func (a *asynchronous) Open() (engine.State, error) {
	st, err := a.Storage.Open()
	a.end = st.End
	return st, err
}

func (a *asynchronous) Append(m *wal.MTR, builtFor wal.LSN) (wal.LSN, error) {
	lsn, err := a.Storage.Append(m, builtFor)
	if err == nil {
		a.end = lsn
	}
	return lsn, err
}

func (a *asynchronous) Durable() wal.LSN { return a.end }

func (a *asynchronous) WaitDurable(wal.LSN) error { return nil }
