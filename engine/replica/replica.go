package replica

import (
	"fmt"

	"tornpage/engine"
	"tornpage/engine/buffer"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/feedback"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// Replica is one boot, or a part of one. Make it with New, then Run it once.
type Replica struct {
	m      host.Machine
	cfg    Config
	eng    *compute.Engine
	vol    *volume
	moved  *host.Cond // new reads see more
	told   wal.LSN    // to Config.Shown
	refs   []wal.PageRef
	frames []*buffer.Frame // of refs; nil: not cached
	torn   bool            // a record was applied in part
	teller *feedback.Teller
}

// Run is the body of a replica's boot function: it serves reads on cfg.Port and
// returns only with the error that ends the boot.
func Run(m host.Machine, cfg Config, f engine.Follower) error {
	r, err := New(m, cfg, f)
	if err != nil {
		return err
	}
	return r.Run()
}

// New makes a replica that does not serve yet. It does not block.
func New(m host.Machine, cfg Config, f engine.Follower) (*Replica, error) {
	cfg = cfg.withDefaults()
	eng, err := compute.New(m, cfg.Compute)
	if err != nil {
		return nil, fmt.Errorf("replica: %w", err)
	}
	r := &Replica{m: m, cfg: cfg, eng: eng, moved: m.NewCond(host.WaitLogServer)}
	r.vol = newVolume(m, f, cfg.Stats, 0)
	return r, nil
}

// Run serves reads until the log ends, with the error that says why.
func (r *Replica) Run() error {
	at, running, err := r.vol.f.Start()
	if err != nil {
		return fmt.Errorf("replica: %w", err)
	}
	r.vol.at = at
	r.eng.Follow(r.vol, at, running)
	r.cfg.Stats.Durable = at
	r.teller = feedback.Tell(r.m, r.cfg.Compute.Feedback, func() (wal.LSN, bool) { return r.eng.Txns().OldestRead(), r.eng.Serving() })
	r.shown()
	r.m.Logf("replica: begins at %v with %d transactions running", at, len(running.XIDs))
	db.Serve(r.m, r.cfg.Port, r)
	if r.cfg.Opened != nil {
		r.cfg.Opened(r)
	}
	err = r.follow()
	r.Stop(err)
	return err
}

// Stop ends what clients are reading, with an error that they are told. Run
// returns once the log has ended too. It does not block.
func (r *Replica) Stop(why error) {
	r.eng.Stop(why)
	r.moved.Broadcast() // readers waiting for an LSN that will never come
}

// Pages calls f with the pages that are cached, once Run has returned, and gives
// the LSN that they are as of. It has none if a record was applied in part.
func (r *Replica) Pages(f func(id page.ID, p *page.Page)) wal.LSN {
	if !r.torn {
		r.eng.Pool().Each(f)
	}
	return r.vol.at
}

// shown tells everybody how far the replica has come.
func (r *Replica) shown() {
	r.cfg.Stats.At = r.vol.at
	r.vol.hold(r.eng.Txns().OldestXID())
	r.teller.Moved(r.eng.Txns().OldestRead())
	if lsn := r.eng.Published(); lsn > r.told {
		r.told = lsn
		r.m.Mark("replica.view-moved")
		if r.cfg.Shown != nil {
			r.cfg.Shown(lsn)
		}
		r.moved.Broadcast()
	}
}

var _ interface {
	db.Backend
	db.WALReporter
} = (*Replica)(nil)

// Engine returns the engine that serves the replica's reads.
func (r *Replica) Engine() *compute.Engine { return r.eng }

// Serving implements db.Backend.
func (r *Replica) Serving() bool { return r.eng.Serving() }

// Vouch implements db.Backend. A replica holds no lease.
func (r *Replica) Vouch() bool { return true }

// WAL implements db.WALReporter.
func (r *Replica) WAL() db.WALState {
	return db.WALState{Replica: true, Inserted: r.vol.at, Durable: max(r.vol.at, r.cfg.Stats.Durable)}
}

// NewSession implements db.Backend.
func (r *Replica) NewSession() db.Session { return r.eng.NewSession() }

// Do implements db.Backend: views, and nothing that writes or must be the
// latest.
func (r *Replica) Do(req *db.Request, resp *db.Response) {
	if req.Op != db.OpView {
		resp.Refuse(db.WhyRequest, fmt.Sprintf("%v on a replica, which serves views only: ask the writer", req.Op))
		return
	}
	r.reach(req.AtLeast)
	r.eng.Do(req, resp)
	if resp.Outcome.Why == db.WhyBehind {
		r.cfg.Stats.Behind++
		r.m.Mark("replica.behind")
		resp.Outcome.Text = fmt.Sprintf("the replica shows %v, not yet %v: ask again, or the writer", r.eng.Published(), req.AtLeast)
	}
}

// reach waits a while until new reads see a commit.
func (r *Replica) reach(lsn wal.LSN) {
	until := r.m.Now() + r.cfg.Reach
	for r.eng.Serving() && r.eng.Published() < lsn {
		left := until - r.m.Now()
		if left <= 0 {
			return
		}
		r.moved.WaitFor(int64(left))
	}
}
