package lake

import (
	"errors"
	"fmt"
	"time"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/invariant"
	"tornpage/engine/lake/internal/proposer"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/throttle"
	"tornpage/engine/local/lsnwait"
	"tornpage/engine/page"
	"tornpage/engine/policy"
	"tornpage/engine/wal"
)

// WAL that nobody waits for is sent once there is this much of it, or after this delay.
const (
	flushBytes = 128 << 10
	flushDelay = 10 * time.Millisecond
)

// ErrSuspended is returned by a Writer after Suspend.
var ErrSuspended = errors.New("the compute is suspended; open a new one to resume")

// Writer is the storage of a read-write compute. It has no local state: a new
// Writer on any machine continues the timeline, without redo.
type Writer struct {
	*session
	proposer  *proposer.Proposer
	term      proto.TermStart // won by Open
	durable   *lsnwait.Point
	gate      *lsnwait.Gate // limits uncommitted WAL
	walRate   *throttle.Limiter
	insertion *host.Latch
	prevLSN   wal.LSN // start of the last record
	batcher   policy.Batcher
	flushing  bool // the flush timer is running
	relations map[page.Rel]relationChange

	lag        []shardLag
	lagChanged *host.Cond
	images     imagePolicy
}

// relationChange is what this compute has done to a relation's size.
type relationChange struct {
	blocks      uint32  // a lower bound; exact after a truncation
	truncatedAt wal.LSN // 0: never
}

var _ engine.Storage = (*Writer)(nil)

// NewWriter returns the storage for one run of a compute. It does not block.
func NewWriter(m host.Machine, cfg Config, timeline TimelineID) *Writer {
	w := &Writer{
		durable: lsnwait.New(m), insertion: host.NewLatch(m, host.WaitWALInsert),
		relations: map[page.Rel]relationChange{}, lagChanged: m.NewCond(host.WaitPageServer),
		images: imagePolicy{enabled: cfg.FullPageWrites, switching: host.NewLatch(m, host.WaitCheckpoint)},
	}
	w.session = newSession(m, cfg, timeline, w.Stop)
	w.proposer = proposer.New(m, w.cfg, w.client, timeline, proposer.Owner{
		Committed: w.committed,
		Fenced:    w.Stop,
		Membership: func() proto.Membership {
			w.refresh()
			return w.info().Membership
		},
	})
	w.gate = lsnwait.NewGate(m, w.cfg.MaxUncommitted, func() uint64 { return uint64(w.proposer.End() - w.Durable()) })
	w.gate.OnHeld(w.flush)
	w.batcher = policy.Batcher{Machine: m, Delay: commitDelay(m, cfg), Wake: w.reconsiderFlush}
	w.walRate = throttle.New(m, w.cfg.WALRate, w.cfg.WALBurst)
	return w
}

// Open wins an election, which fences older computes, and fetches the next XID
// from a pageserver. It then logs a shutdown checkpoint, from which replicas
// learn that earlier transactions have aborted.
func (w *Writer) Open() (_ engine.State, err error) {
	if err := w.connect(); err != nil {
		return engine.State{}, err
	}
	if w.term, err = w.proposer.Elect(); err != nil {
		return engine.State{}, err
	}
	if err := w.durable.Err(); err != nil { // fenced since the election
		return engine.State{}, err
	}
	start := w.term.LSN
	w.durable.Advance(start)
	w.m.Mark("lake.took-over")
	w.lag = make([]shardLag, len(w.cluster.Shards))
	w.proposer.Start()
	var base proto.BasebackupReply
	err = w.readCurrent(func(lsn wal.LSN) (err error) {
		base, err = w.basebackup(start, lsn)
		return err
	})
	if err != nil {
		w.Stop(err)
		return engine.State{}, err
	}
	w.checkpoint()
	var m wal.MTR
	wal.CheckpointRecord(&m, wal.Checkpoint{Redo: start, FullPageWrites: w.images.enabled, NextXID: base.Running.Next, Time: w.m.Wall().Unix()}, true)
	err = w.logDurably(&m)
	w.m.Logf("lake: timeline %d: term %d begins at %v, next XID %d", w.timeline, w.term.Term, start, base.Running.Next)
	return engine.State{Survived: start, End: w.Durable(), Epoch: w.term.Term, NextXID: base.Running.Next}, err
}

// Epoch returns the term that Open won.
func (w *Writer) Epoch() uint64 { return w.term.Term }

// Stop fails all current and future calls with reason. It does not block.
func (w *Writer) Stop(reason error) {
	w.durable.Stop(reason)
	w.gate.Stop(reason)
	w.client.Close(reason)
	w.lagChanged.Broadcast()
}

// Suspend commits what has been appended and stops the writer, so that the
// compute can scale to zero. It returns the end of the WAL, which replicas and
// branches can reach while no compute runs.
func (w *Writer) Suspend() (wal.LSN, error) {
	w.insertion.Lock()
	defer w.insertion.Unlock()
	err := w.WaitDurable(w.proposer.End())
	if err == nil {
		err = w.proposer.Drain()
	}
	w.Stop(ErrSuspended)
	w.m.Mark("lake.suspended")
	return w.Durable(), err
}

// Admit blocks while the compute is over its WAL rate, or safekeepers or pageservers are too far behind.
func (w *Writer) Admit(bytes int) error {
	w.walRate.Wait()
	w.awaitPageservers()
	return w.gate.Admit(bytes)
}

// Append implements engine.Storage.
func (w *Writer) Append(m *wal.MTR, builtFor wal.LSN) (wal.LSN, error) {
	w.compressImages(m)
	w.insertion.Lock()
	defer w.insertion.Unlock()
	w.m.Charge(host.WorkRecordBytes, int(m.Len()+63)/64)
	w.m.Pay()
	if err := w.durable.Err(); err != nil {
		return 0, err
	}
	if w.checkpointDue() {
		w.checkpoint()
	}
	if floor := w.Floor(); floor != builtFor && m.Stale(floor) {
		return 0, engine.ErrFloorMoved
	}
	record, _ := m.Finish(w.prevLSN, 0)
	w.prevLSN = w.proposer.End()
	end := w.proposer.Append(record)
	m.Stamp(end)
	w.images.records++
	w.trackSizes(m, end)
	w.gate.Spent(len(record))
	w.walRate.Spend(int(end - w.prevLSN))
	w.scheduleFlush()
	return end, nil
}

// logDurably appends a record that changes no page and waits for its commit.
func (w *Writer) logDurably(m *wal.MTR) error {
	m.Build(0)
	end, err := w.Append(m, 0)
	if err != nil {
		return err
	}
	return w.WaitDurable(end)
}

// commitDelay returns the policy for group commit. By default, WAL leaves as soon as a commit waits for it.
func commitDelay(m host.Machine, cfg Config) func(policy.Batch) time.Duration {
	policies := policy.Set{CommitDelay: func(policy.Batch) time.Duration { return 0 }}
	if cfg.NewPolicies != nil {
		policies = cfg.NewPolicies(m).Or(policies)
	}
	return policies.CommitDelay
}

func (w *Writer) flush() {
	if w.proposer.Unflushed() > 0 {
		w.batcher.Sent(w.proposer.End())
		w.proposer.Flush(w.proposer.End())
	}
}

func (w *Writer) flushIfDue() {
	if bytes := w.proposer.Unflushed(); bytes > 0 && w.batcher.IsDue(bytes) {
		w.flush()
	}
}

func (w *Writer) reconsiderFlush() {
	if w.batcher.IsWaiting() {
		w.flushIfDue()
	}
}

func (w *Writer) scheduleFlush() {
	if w.proposer.Unflushed() >= flushBytes || w.gate.Waiting() > 0 {
		w.flush()
	} else if !w.flushing {
		w.flushing = true
		w.m.After(flushDelay, func() {
			w.flushing = false
			w.flushIfDue()
		})
	}
}

func (w *Writer) committed(lsn wal.LSN) {
	w.durable.Advance(lsn)
	w.gate.Flush()
	w.gate.Open()
	w.watchPageservers()
	w.batcher.Acknowledged(lsn)
	w.reconsiderFlush()
}

// Durable returns the commit LSN.
func (w *Writer) Durable() wal.LSN { return w.durable.LSN() }

// WaitDurable blocks until a quorum of safekeepers has synced the WAL up to lsn.
func (w *Writer) WaitDurable(lsn wal.LSN) error {
	if lsn > w.proposer.End()-wal.LSN(w.proposer.Unflushed()) {
		w.batcher.AddCommit()
		w.flushIfDue()
	}
	return w.durable.Wait(lsn)
}

func (w *Writer) trackSizes(m *wal.MTR, end wal.LSN) {
	for i := range m.Blocks() {
		if id, p, _, _ := m.Block(i); p != nil {
			if r := w.relations[id.Rel]; id.Block >= r.blocks {
				w.relations[id.Rel] = relationChange{id.Block + 1, r.truncatedAt}
			}
		}
	}
	if rel, blocks, ok := m.Truncation(); ok {
		w.relations[rel] = relationChange{blocks, end}
	}
}

// readCurrent reads at the commit LSN, never at the pageserver's latest: a fenced
// compute must not see its successor's pages. GC may overtake a slow request.
func (w *Writer) readCurrent(read func(lsn wal.LSN) error) error {
	for {
		lsn := w.Durable()
		if err := read(lsn); !errors.Is(err, ErrTooOld) {
			return err
		}
		if lsn == w.Durable() {
			w.Stop(fmt.Errorf("%w: the GC cutoff has passed this compute's commit LSN %v", engine.ErrFenced, lsn))
			return w.durable.Err()
		}
	}
}

// ReadPage is GetPage@LSN. changedBy comes from the buffer pool's cache of
// last-written LSNs; the pageserver waits for no WAL beyond it.
func (w *Writer) ReadPage(id page.ID, changedBy, at wal.LSN, p *page.Page) error {
	if at != 0 {
		if err := w.awaitCommitted(at); err != nil {
			return err
		}
		return w.getPage(id, at, at, p)
	}
	changedBy = max(changedBy, w.term.LSN, w.relations[id.Rel].truncatedAt)
	if err := w.awaitCommitted(changedBy); err != nil {
		return err
	}
	return w.readCurrent(func(lsn wal.LSN) error { return w.getPage(id, changedBy, lsn, p) })
}

func (w *Writer) awaitCommitted(lsn wal.LSN) error {
	if end := w.proposer.End(); lsn > end {
		return fmt.Errorf("lake: cannot read at %v: the WAL ends at %v", lsn, end)
	}
	return w.WaitDurable(lsn)
}

// Evict writes nothing: pageservers rebuild the page from the WAL.
func (w *Writer) Evict(id page.ID, p *page.Page) error {
	if lsn := page.LSNOf(id, p); lsn > w.Durable() {
		invariant.Broken("S4", "%v is evicted with LSN %v, above the commit LSN %v", id, lsn, w.Durable())
	}
	return w.durable.Err()
}

// Size implements engine.Storage.
func (w *Writer) Size(rel page.Rel, at wal.LSN) (blocks uint32, err error) {
	if at != 0 {
		if err := w.awaitCommitted(at); err != nil {
			return 0, err
		}
		return w.getSize(rel, at, at)
	}
	err = w.readCurrent(func(lsn wal.LSN) (err error) {
		blocks, err = w.getSize(rel, w.term.LSN, lsn)
		return err
	})
	own := w.relations[rel]
	if own.truncatedAt != 0 {
		return own.blocks, err
	}
	return max(blocks, own.blocks), err
}
