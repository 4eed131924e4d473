package lake

import (
	"fmt"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// Follower is the storage of a read-only compute. It holds back GC with a lease;
// if it cannot renew that in time, reads may fail with ErrTooOld.
type Follower struct {
	*session
	fixed   wal.LSN // the LSN of a follower that does not advance, or 0
	holder  uint64  // identifies the lease
	held    wal.LSN
	batch   engine.Batch // the last one returned
	stopped *host.Cond
}

var _ engine.Follower = (*Follower)(nil)

// NewFollower returns the storage for a replica that follows a timeline.
func NewFollower(m host.Machine, cfg Config, timeline TimelineID) *Follower {
	return NewFollowerAt(m, cfg, timeline, 0)
}

// NewFollowerAt returns the storage for a replica that shows a timeline as it was
// at lsn. Start fails with ErrTooOld if lsn is no longer retained, and waits if
// it has not been committed yet.
func NewFollowerAt(m host.Machine, cfg Config, timeline TimelineID, lsn wal.LSN) *Follower {
	r := m.Rand("lake.lease", uint64(lsn))
	f := &Follower{fixed: lsn, held: lsn, holder: proto.UniqueID(m, &r), stopped: m.NewCond(host.WaitLogServer)}
	f.session = newSession(m, cfg, timeline, f.Stop)
	return f
}

// Start implements engine.Follower.
func (f *Follower) Start() (wal.LSN, engine.Running, error) {
	base, err := f.start()
	if err != nil {
		f.Stop(err)
	}
	f.batch.Durable = base.LSN
	return base.LSN, engine.Running{XIDs: base.Running.XIDs, Next: base.Running.Next}, err
}

func (f *Follower) start() (none proto.BasebackupReply, err error) {
	if err := f.connect(); err != nil {
		return none, err
	}
	if f.held, err = f.renewLease(); err != nil {
		return none, err
	}
	if f.fixed != 0 && f.held > f.fixed {
		return none, fmt.Errorf("%w: %v is below the GC cutoff %v", ErrTooOld, f.fixed, f.held)
	}
	f.m.Go("lease", func() {
		for f.client.Err() == nil {
			f.m.Sleep(f.cfg.Lease / 4)
			if _, err := f.renewLease(); err != nil {
				f.Stop(err)
			}
		}
	})
	if f.fixed != 0 {
		return f.basebackup(f.fixed, f.fixed)
	}
	// A new deployment has nothing to follow until its first writer has opened.
	return f.basebackup(max(f.held, proto.FirstLSN+1), latest)
}

// Connect takes the place of Start for a follower that only calls ReadPage and Size.
// It takes no lease, so a read fails with ErrTooOld once GC has passed its LSN.
func (f *Follower) Connect() error { return f.connect() }

func (f *Follower) renewLease() (wal.LSN, error) {
	var reply proto.LSNReply
	err := f.retry(host.WaitSleep, func() error {
		return f.client.Call(f.cfg.Controller, &proto.Lease{Timeline: f.timeline, Holder: f.holder, LSN: f.held}, &reply, host.WaitWork)
	})
	return reply.LSN, err
}

// Next implements engine.Follower. At a fixed LSN it blocks until Stop.
func (f *Follower) Next() (_ engine.Batch, err error) {
	for f.fixed != 0 && f.client.Err() == nil {
		f.stopped.Wait()
	}
	b := &f.batch
	b.Records, err = f.readWAL(b.Durable, b.Records)
	b.Commits = b.Commits[:0]
	for i := 0; i < len(b.Records) && err == nil; i++ {
		b.Durable, err = b.Records[i].End, b.Ended(&b.Records[i])
	}
	if err != nil {
		return engine.Batch{}, err
	}
	return *b, nil
}

// ReadPage implements engine.Follower.
func (f *Follower) ReadPage(id page.ID, at wal.LSN, p *page.Page) error {
	return f.getPage(id, at, at, p)
}

// Size implements engine.Follower.
func (f *Follower) Size(rel page.Rel, at wal.LSN) (uint32, error) { return f.getSize(rel, at, at) }

// Hold moves the lease forward at its next renewal.
func (f *Follower) Hold(at wal.LSN, _ uint32) { f.held = max(f.held, at) }

// Stop fails all calls with reason and lets the lease expire. It does not block.
func (f *Follower) Stop(reason error) {
	f.client.Close(reason)
	f.stopped.Broadcast()
}
