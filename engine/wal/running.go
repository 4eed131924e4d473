package wal

import (
	"fmt"
	"slices"
)

// Running is which transactions run, as far as a log tells whose records are
// noted in order: those with records and without an end.
type Running struct {
	XIDs []uint32 // sorted
	Next uint32   // no XID from here on was used
}

// Began notes a record of a transaction or subtransaction.
func (r *Running) Began(xid uint32) {
	r.Next = max(r.Next, xid+1)
	if i, runs := slices.BinarySearch(r.XIDs, xid); !runs {
		r.XIDs = slices.Insert(r.XIDs, i, xid)
	}
}

// Ended notes the end of a transaction or subtransaction.
func (r *Running) Ended(xid uint32) {
	r.Next = max(r.Next, xid+1)
	if i, runs := slices.BinarySearch(r.XIDs, xid); runs {
		r.XIDs = slices.Delete(r.XIDs, i, i+1)
	}
}

// reserved notes that XIDs below next may be used.
func (r *Running) reserved(next uint32) { r.Next = max(r.Next, next) }

// Restarted notes that a writer has begun anew: whatever ran has aborted.
func (r *Running) Restarted() { r.XIDs = r.XIDs[:0] }

// Clone is an independent copy.
func (r *Running) Clone() Running { return Running{XIDs: slices.Clone(r.XIDs), Next: r.Next} }

// XactEnd tells a storage that is about to take the record which subtransactions
// end with its transaction; ok false: it ends none.
func (m *MTR) XactEnd() (subs XIDList, ok bool) {
	r := Record{Rmgr: m.rmgr, Info: m.info, XID: m.xid, Main: m.main}
	if !r.IsXactEnd() {
		return nil, false
	}
	x, err := r.Xact()
	return x.Subs, err == nil
}

// Note takes in what a record says of transactions. Every boot of a writer begins
// with a shutdown checkpoint: what ran before has aborted.
func (r *Running) Note(rec *Record) error {
	switch {
	case rec.Rmgr == RmgrXLOG:
		if err := r.noteXLOG(rec); err != nil {
			return err
		}
	case rec.Rmgr == RmgrStandby && rec.Op() == InfoRunningXacts:
		now, err := rec.RunningXacts()
		if err != nil {
			return err
		}
		r.XIDs, r.Next = now.XIDs, max(r.Next, now.Next)
	}
	if rec.XID == 0 {
		return nil
	}
	if !rec.IsXactEnd() {
		r.Began(rec.XID)
		return nil
	}
	x, err := rec.Xact()
	if err != nil {
		return err
	}
	r.EndedAll(rec.XID, x.Subs)
	return nil
}

func (r *Running) noteXLOG(rec *Record) error {
	switch rec.Op() {
	case InfoNextXID:
		next, err := rec.NextXID()
		r.reserved(next)
		return err
	case InfoCheckpointShutdown:
		c, err := rec.Checkpoint()
		if err != nil {
			return err
		}
		r.reserved(c.NextXID)
		r.Restarted()
	}
	return nil
}

// EndedAll notes the end of a transaction with its subtransactions.
func (r *Running) EndedAll(xid uint32, subs XIDList) {
	r.Ended(xid)
	for i := range subs.Len() {
		r.Ended(subs.At(i))
	}
}

// lenRunning is what precedes the XIDs: their number, that of subtransactions,
// whether some are missing, the next XID, the oldest and the latest that ended
// (xl_running_xacts in PostgreSQL's storage/standbydefs.h).
const lenRunning = 24

// RunningXacts builds a record that says which transactions run where it lies in
// the log: who begins to read the log there need not know what was before.
func RunningXacts(m *MTR, r Running) {
	m.Reset(RmgrStandby, InfoRunningXacts, 0)
	var b [lenRunning]byte
	le.PutUint32(b[0:], uint32(len(r.XIDs)))
	le.PutUint32(b[12:], r.Next)
	le.PutUint32(b[16:], r.Next)
	if len(r.XIDs) > 0 {
		le.PutUint32(b[16:], r.XIDs[0])
	}
	le.PutUint32(b[20:], r.Next-1)
	m.SetMain(b[:])
	for _, xid := range r.XIDs {
		m.main = le.AppendUint32(m.main, xid)
	}
}

// RunningXacts decodes such a record.
func (r *Record) RunningXacts() (run Running, err error) {
	b := r.Main
	if len(b) < lenRunning {
		return run, wrongLength(r, "main data", len(b), lenRunning)
	}
	n, list := le.Uint32(b), XIDList(b[lenRunning:])
	if uint64(len(list)) != 4*uint64(n) || le.Uint32(b[4:]) != 0 || b[8] != 0 {
		return run, fmt.Errorf("%s at %v: %d transactions in %d bytes, want 4 bytes each and nothing else",
			OpName(r.Rmgr, r.Info), r.LSN, n, len(list))
	}
	run.Next = le.Uint32(b[12:])
	for i := range list.Len() {
		xid := list.At(i)
		if i > 0 && run.XIDs[i-1] >= xid || xid >= run.Next {
			return Running{}, fmt.Errorf("%s at %v: transaction %d is number %d of those below %d, want ascending",
				OpName(r.Rmgr, r.Info), r.LSN, xid, i, run.Next)
		}
		run.XIDs = append(run.XIDs, xid)
	}
	return run, nil
}

// Taken tells an observer what the record takes from reads: what rests on an XID, or,
// with xid 0, an index page that is used again; ok false: nothing.
func (m *MTR) Taken() (xid uint32, ok bool) {
	op := m.info & HeapOpMask
	switch {
	case m.rmgr == RmgrHeap2 && (op == InfoHeap2Prune || op == InfoHeap2Visible):
		xid = le.Uint32(m.main)
		return xid, xid != 0
	case m.rmgr == RmgrBtree:
		return 0, m.info == InfoBtreeReuse
	}
	return 0, false
}
