// Package oracle checks a writer's storage from outside: that every page read is the one
// that was logged, that redo reproduces it, that watermarks keep their order, and that
// acknowledged commits are synced. It wraps engine.Storage, so the engine does not know of it.
//
// The runner makes one Observer per run, and a Writer for each boot of a writer.
//
// This package is not supported API and may change in any release.
package oracle

import (
	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/buffer"
	"tornpage/engine/compute"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
	"tornpage/internal/embedded"
	"tornpage/sim"
)

// Writer is the storage of one boot of a writer, under observation.
type Writer interface {
	engine.Storage
	// Published is called for each commit that readers can see.
	Published(xid uint32, lsn wal.LSN)
}

// Marked is called for each mark of w's storage. w is nil while the storage is being made.
func (o *Observer) Marked(w Writer, mark string) {
	if full, checked := w.(*watched); !checked || !full.past() {
		o.images.mark(mark)
	}
}

// Recovered is called when st, which w wraps, has found the end of the log.
func (o *Observer) Recovered(w Writer, st engine.Storage) {
	_, checked := w.(*watched)
	if leased, ok := embedded.As[scenario.LeasedStorage](st); ok && checked {
		o.TookOver(w, leased.FencingEpoch(), st.Durable())
	} else {
		o.Survived(st.Durable())
	}
}

// TookOver records that w owns the volume, whose older log ends at end.
func (o *Observer) TookOver(w Writer, epoch uint64, end wal.LSN) {
	if full, ok := w.(*watched); ok {
		o.takenOver(full, epoch, end)
	} else if epoch > o.epoch {
		o.epoch = epoch
		o.LogEnded(end)
	}
}

// Opening is called with a writer's engine before it opens its storage.
func (o *Observer) Opening(eng *compute.Engine) {
	if o.needs != nil {
		o.needs.eng = eng
	}
}

// Published is called for each commit of w that is durable and that readers can see.
// It reports whether they could see it before it was durable.
func (o *Observer) Published(w Writer, xid uint32, lsn wal.LSN) (early bool) {
	_, early = o.shownEarly(lsn)
	w.Published(xid, lsn)
	if o.LossyFailover {
		o.publishedUnreplicated(w, xid, lsn)
	} else if !o.asyncLogOf(w).flushed(lsn) {
		o.needs.committed(xid, lsn)
	}
	return early
}

// ReplicaWaited is called when replay of a record waits for a replica's reads.
func (o *Observer) ReplicaWaited(replica string, rec, oldest wal.LSN) {
	o.needs.waited(replica, rec, oldest)
}

// CheckPool verifies that the pages a writer inherits from a replica or an earlier process are current.
func (o *Observer) CheckPool(w Writer, pool *buffer.Pool) {
	if full, ok := w.(*watched); ok {
		pool.Each(func(id page.ID, p *page.Page) { full.page(o.Oracle.Check(id, o.Oracle.Latest(id), p)) })
	}
}

// CheckReplicaPage verifies a page that a replica read as of an LSN; nil if it found none.
func (o *Observer) CheckReplicaPage(id page.ID, at wal.LSN, p *page.Page) {
	o.countRead()
	o.pageAt("on a replica", o.Oracle.Check(id, at, p))
}

// CheckReplicaCache verifies all pages in the pool of a replica that has applied the WAL up to an LSN.
func (o *Observer) CheckReplicaCache(pool *buffer.Pool, at wal.LSN) {
	pool.Each(func(id page.ID, p *page.Page) {
		if page.LSNOf(id, p) != 0 { // otherwise no record has changed it yet
			o.pageAt("in a replica's cache", o.Oracle.Check(id, at, p))
		}
	})
}

// CheckReplicaSize verifies the number of blocks that a replica found in a relation as of an LSN.
func (o *Observer) CheckReplicaSize(rel page.Rel, at wal.LSN, blocks uint32) {
	o.pageAt("on a replica", o.Oracle.CheckSize(rel, at, blocks))
}

// pageAt records a verdict of the page oracle, and says where the page was.
func (o *Observer) pageAt(place string, v checkers.Verdict) {
	if !v.Green() {
		v.What = place + ", " + v.What
		o.page(v)
	}
}

// ObserveDisks shows the world's disks to the witness and, if rule is not nil, checks
// that acknowledged commits are synced as it says.
func (o *Observer) ObserveDisks(world *sim.World, rule *scenario.WALCopies) {
	if rule != nil {
		o.synced = &syncChecker{rule: rule, world: world, plaintexts: map[*byte][]byte{}, authors: map[recordID]string{}}
		world.ObserveDisks(o.synced)
	}
	o.witness.observeDisks(world, o.synced)
	world.SelectWrites(o.unprotected.isIn)
}

// Encrypted notes the plaintext of a write that is about to reach a disk.
func (o *Observer) Encrypted(plaintext, ciphertext []byte) {
	o.synced.encrypted(plaintext, ciphertext)
	o.unprotected.encrypted(plaintext, ciphertext)
}

// Verdicts returns the checks of pages, watermarks and rows.
func (o *Observer) Verdicts() []checkers.Verdict {
	all := []checkers.Verdict{o.pages.WithCount(o.pagesRead, "page read"), o.Marks.Verdict()}
	if o.rows != nil && (o.pages.Green() || !o.rows.verdict.Green()) { // a wrong page has stopped it, so it has not passed
		all = append(all, o.rows.verdict.WithCount(o.rows.records, "WAL record"))
	}
	return all
}

// HasReadWrongPage reports whether the check "pages" has failed.
func (o *Observer) HasReadWrongPage() bool { return !o.pages.Green() }

// FeedbackVerdicts returns the result of CheckFeedback, if it was called.
func (o *Observer) FeedbackVerdicts() []checkers.Verdict {
	if o.needs == nil {
		return nil
	}
	return []checkers.Verdict{o.needs.all()}
}

// ChecksSyncs reports whether SyncError has a meaning for this run.
func (o *Observer) ChecksSyncs() bool {
	return o.synced != nil && (o.synced.found || !o.synced.rule.IfRecognized)
}

// SyncError returns the first commit that was acknowledged before it was synced.
func (o *Observer) SyncError() error { return o.synced.err }

// SyncedCommits returns how many acknowledged commits were checked for their synced copies.
func (o *Observer) SyncedCommits() int { return o.synced.commits }
