package sqlproxy

import (
	"encoding/binary"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/internal/codec"
	"tornpage/engine/pgwire"
	"tornpage/engine/querycache/internal/cache"
	"tornpage/engine/querycache/internal/lease"
	"tornpage/engine/sql"
)

// Observe returns the server's observer for a session, or nil unless a proxy opened it.
func Observe(cfg *cache.Config, stamp func() lease.Stamp, params map[string]string, session *sql.Session) pgwire.Observer {
	if params[reportOption] == "" {
		return nil
	}
	o := &observer{cfg: cfg, stamp: stamp, session: session}
	session.Observe(o)
	return o
}

// observer is called around each statement of a session, and produces its reports.
type observer struct {
	cfg     *cache.Config
	stamp   func() lease.Stamp
	session *sql.Session

	report     report
	statements int  // in the report
	aborted    bool // the transaction had failed before the statement
	frame      []byte
}

func (o *observer) Ready() []byte {
	r := &o.report
	r.context = o.session.Context()
	level := o.session.Setting("transaction_isolation") // the server must see even a single serializable query
	r.fixedSnapshot = level == "serializable" || level == "repeatable read" && o.session.Status() != 'I'
	if o.statements == 0 {
		if unnamed, err := o.session.Statement(""); err == nil {
			r.signature = signature(unnamed)
		}
	}
	o.frame = codec.Append(append(o.frame[:0], reportType, 0, 0, 0, 0), r)
	binary.BigEndian.PutUint32(o.frame[1:], uint32(len(o.frame)-1))
	o.report, o.statements = report{disabled: r.disabled, events: r.events[:0]}, 0
	return o.frame
}

// Skipped implements pgwire.SkipObserver with an empty report.
func (o *observer) Skipped() []byte { return []byte{reportType, 0, 0, 0, 4} }

func (o *observer) Before(*sql.Statement) {
	o.report.stamp, o.aborted = o.stamp(), o.session.Status() == 'E'
}

func (o *observer) After(st *sql.Statement, err error) {
	r, info := &o.report, &st.Info
	o.statements++
	r.signature = ""
	r.cacheable = err == nil && o.statements == 1 && cacheable(o.cfg, info)
	switch control := info.Tree.GetTransactionStmt().GetKind(); {
	case r.cacheable:
		r.reads, r.signature = tablesRead(o.cfg, info), signature(st)
	case control == ast.TransactionStmtKind_TRANS_STMT_COMMIT && err == nil && !o.aborted:
		o.add(event{kind: committed})
	case control == ast.TransactionStmtKind_TRANS_STMT_COMMIT, control == ast.TransactionStmtKind_TRANS_STMT_ROLLBACK:
		o.add(event{kind: rolledBack})
	case err != nil:
	case info.Tree.GetDeallocateStmt() != nil:
		o.add(event{kind: deallocated, statement: info.Tree.GetDeallocateStmt().Name})
	case info.Tree.GetDiscardStmt().GetTarget() == ast.DiscardMode_DISCARD_ALL:
		o.add(event{kind: deallocated})
	case o.cfg.Pgpool && changesRole(info):
		r.disabled = true
	default:
		for _, table := range tablesWritten(o.cfg, info) {
			o.add(event{kind: wrote, table: table})
		}
	}
}

// add skips repetitions, which a bulk load would produce by the million.
func (o *observer) add(e event) {
	if events := o.report.events; len(events) == 0 || events[len(events)-1] != e {
		o.report.events = append(events, e)
	}
}

// signature tells statements with the same text apart if they were prepared under
// different table definitions or time zones. It is never empty.
func signature(st *sql.Statement) string {
	b := binary.AppendUvarint(nil, uint64(len(st.Params)))
	for _, param := range st.Params {
		b = binary.AppendUvarint(b, uint64(param))
	}
	for _, column := range st.Columns {
		b = binary.AppendUvarint(b, uint64(column.Type))
		b = append(append(b, column.Name...), 0)
	}
	return string(b) + st.Zone.StoredName()
}
