package controller

import (
	"slices"
	"time"

	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/lake/internal/walstream"
	"tornpage/engine/wal"
)

// retention is what determines a timeline's GC cutoff.
type retention struct {
	uploaded []wal.LSN // by shard
	samples  []sample  // of the uploaded LSN, oldest first; they map time to LSNs
	leases   []lease
}

type sample struct {
	at  time.Duration
	lsn wal.LSN
}

type lease struct {
	holder  uint64
	lsn     wal.LSN
	expires time.Duration
}

// recordUploads accepts upload progress from current attachments only. A stale
// owner's index is never read again, so it must not release any WAL.
func (c *controller) recordUploads(reports []proto.Progress) {
	shards := c.current.Shards
	for _, p := range reports {
		if p.Shard >= uint32(len(shards)) || p.Generation != shards[p.Shard].Generation || c.current.Timeline(p.Timeline) == nil {
			continue
		}
		state := c.stateOf(p.Timeline)
		if state.uploaded == nil {
			state.uploaded = make([]wal.LSN, len(shards))
		}
		state.uploaded[p.Shard] = p.UploadedLSN
		if report := c.cfg.Events.UploadAccepted; report != nil && p.UploadedLSN > c.current.Timeline(p.Timeline).StartLSN {
			report(p.Shard, p.Timeline, p.UploadedLSN)
		}
	}
}

// runRetention periodically advances the horizons and trims the WAL archive.
func (c *controller) runRetention() {
	var trimmed uint64 // the map version that the archive was last trimmed for
	for {
		c.m.Sleep(c.cfg.GCInterval)
		c.update(func(next *proto.ClusterMap) {
			for i := range next.Timelines {
				c.advanceHorizons(&next.Timelines[i])
			}
		})
		if m := c.current; m.Version != trimmed && walstream.TrimArchive(c.store, m) == nil {
			trimmed = m.Version
		}
	}
}

func (c *controller) advanceHorizons(t *proto.Timeline) {
	state, now := c.stateOf(t.ID), c.m.Now()
	if state.uploaded != nil {
		t.UploadedLSN = max(t.UploadedLSN, slices.Min(state.uploaded))
	}
	for _, s := range c.memberStates(t, t.Membership.Members) {
		t.ArchiveLSN = max(t.ArchiveLSN, s.ArchiveLSN)
	}
	cutoff := min(t.UploadedLSN-min(t.UploadedLSN, wal.LSN(c.cfg.GCHorizon)), state.lsnAt(now-c.cfg.PITR, sample{now, t.UploadedLSN}))
	if now-c.started < c.cfg.Lease {
		return // leases granted before the restart may still be running
	}
	state.leases = slices.DeleteFunc(state.leases, func(l lease) bool { return l.expires < now })
	for _, l := range state.leases {
		cutoff = min(cutoff, l.lsn)
	}
	if cutoff &^= 7; cutoff > t.CutoffLSN { // aligned, so that it is a valid branch point
		t.CutoffLSN = cutoff
		if report := c.cfg.Events.CutoffChosen; report != nil {
			report(t.ID, cutoff)
		}
		c.m.Mark("controller.cutoff-advanced")
	}
}

// lsnAt records the latest sample and returns an LSN that had been reached by
// the given time, or 0 if the samples do not go back that far.
func (r *retention) lsnAt(then time.Duration, latest sample) wal.LSN {
	if n := len(r.samples); n == 0 || r.samples[n-1].lsn != latest.lsn {
		r.samples = append(r.samples, latest)
	}
	for len(r.samples) > 1 && r.samples[1].at <= then {
		r.samples = r.samples[1:]
	}
	if r.samples[0].at > then {
		return 0
	}
	return r.samples[0].lsn
}

// handleLease consults the proposed map, whose cutoff may be published at any moment.
func (c *controller) handleLease(req *proto.Lease, r rpc.Responder) {
	t, lsn := c.proposed.Timeline(req.Timeline), req.LSN
	if t == nil {
		r.Reply(nil, rpc.NotFound)
		return
	}
	if lsn == 0 {
		lsn = t.UploadedLSN
		for _, s := range c.memberStates(t, t.Membership.Members) {
			lsn = max(lsn, s.CommitLSN)
		}
		for _, l := range c.stateOf(t.ID).leases {
			if l.holder == req.Holder { // a delayed duplicate must not move the lease
				lsn = l.lsn
			}
		}
	}
	t = c.proposed.Owner(t.ID, lsn)
	lsn = max(lsn, t.CutoffLSN)
	state := c.stateOf(t.ID)
	state.leases = slices.DeleteFunc(state.leases, func(l lease) bool { return l.holder == req.Holder })
	state.leases = append(state.leases, lease{req.Holder, lsn, c.m.Now() + c.cfg.Lease})
	if report := c.cfg.Events.LeaseGranted; report != nil {
		report(t.ID, req.Holder, lsn)
	}
	r.Reply(&proto.LSNReply{LSN: lsn}, nil)
}
