package table

import (
	"errors"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/txn"
	"tornpage/engine/vacuum"
)

// vacuumer is the vacuum of a table, with what it holds its locks as.
type vacuumer struct {
	turn  *host.Latch // one vacuum of the table at a time
	owner *txn.Owner
	vac   *vacuum.Vacuum

	automatic bool          // the running vacuum is an autovacuum
	cancelAt  time.Duration // when it gives way to a waiting statement; 0: none waits
}

// ErrVacuumCancelled ends an autovacuum that has kept a statement waiting.
var ErrVacuumCancelled = errors.New("autovacuum cancelled: a statement waits for the table lock")

// autovacuumGrace is how long an autovacuum may block a statement. PostgreSQL cancels
// it after deadlock_timeout.
const autovacuumGrace = time.Second

func (t *Table) newVacuum() vacuumer {
	v := vacuumer{
		turn:  host.NewLatch(t.m, host.WaitRelation),
		owner: t.env.Locks.NewOwner("vacuum of table " + t.def.Name),
	}
	id := txn.TableLock(t.rel)
	v.vac = vacuum.New(t.env.Pager, vacuum.Table{Rel: t.rel, Free: t.free, Lines: t.cfg.LinesPerPage, Hints: t.cfg.Hints, Lock: vacuum.Lock{
		Try: func() bool {
			ok, err := t.env.Locks.TryAcquire(v.owner, id, txn.AccessExclusive)
			return ok && err == nil
		},
		Unlock: func() { t.env.Locks.Release(v.owner, id, txn.AccessExclusive) },
		Wanted: func() bool { return t.env.Locks.Wanted(id) },
	}, Interrupt: t.interruptVacuum}, t.cfg.Vacuum)
	return v
}

// Vacuum vacuums the table and its indexes. Another vacuum, or the creation of
// an index, waits for it; reading and writing go on.
func (t *Table) Vacuum() (vacuum.Stats, error) { return t.runVacuum(false) }

// VacuumDue reports whether autovacuum should visit the table.
func (t *Table) VacuumDue(p vacuum.Policy) bool {
	if !p.CountsPruned {
		t.Counters.Pruned(t.heap.Stats.Reclaimed - t.reclaimed)
		t.reclaimed = t.heap.Stats.Reclaimed
	}
	return p.Due(t.Counters)
}

// AutoVacuum is Vacuum that may end early with ErrVacuumCancelled.
func (t *Table) AutoVacuum() (vacuum.Stats, error) { return t.runVacuum(true) }

func (t *Table) interruptVacuum() error {
	switch v := &t.vacuumer; {
	case !v.automatic || !t.env.Locks.Wanted(txn.TableLock(t.rel)):
		v.cancelAt = 0
	case v.cancelAt == 0:
		v.cancelAt = t.m.Now() + autovacuumGrace
	case t.m.Now() >= v.cancelAt:
		return ErrVacuumCancelled
	}
	return nil
}

// AutoAnalyze runs an automatic ANALYZE if one is due. It may end early with ErrVacuumCancelled.
func (t *Table) AutoAnalyze(p vacuum.Policy) error {
	if p.AnalyzePages == 0 || t.Counters.Changed == 0 {
		return nil
	}
	return t.withVacuumLock(true, func(view *txn.View) error { return t.vacuumer.vac.Analyze(view, p, &t.Counters) })
}

func (t *Table) runVacuum(automatic bool) (s vacuum.Stats, err error) {
	err = t.withVacuumLock(automatic, func(view *txn.View) error {
		var indexes []vacuum.Index
		for _, ix := range t.indexes {
			indexes = append(indexes, treeVacuum{ix})
		}
		if s, err = t.vacuumer.vac.Run(view, indexes); err != nil {
			return err
		}

		t.Counters.Vacuumed(s)
		t.reclaimed = t.heap.Stats.Reclaimed
		t.heap.Forget()
		return nil
	})
	return s, err
}

// withVacuumLock calls work while no other vacuum or change of the table's definition can run.
func (t *Table) withVacuumLock(automatic bool, work func(*txn.View) error) error {
	v := &t.vacuumer
	v.turn.Lock()
	defer v.turn.Unlock()
	v.automatic, v.cancelAt = automatic, 0
	if err := t.env.Locks.Acquire(v.owner, txn.TableLock(t.rel), txn.ShareUpdateExclusive); err != nil {
		return err
	}
	defer t.env.Locks.ReleaseAll(v.owner)
	if t.gone {
		return ErrGone
	}

	var view txn.View
	view.Begin(t.env.Txns)
	v.vac.SetThrottled(automatic || !t.cfg.FastManualVacuum)
	return work(&view)
}

// treeVacuum is an index as vacuum knows it.
type treeVacuum struct{ ix *Index }

func (v treeVacuum) Vacuum(dead func(page.TID) bool) (vacuum.IndexStats, error) {
	s, err := v.ix.tree.Vacuum(dead)
	return vacuum.IndexStats{Removed: uint64(s.Deleted), Left: uint64(s.Entries), Pages: uint32(s.Pages)}, err
}
