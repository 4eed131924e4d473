package lake

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/lake"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/timing"
)

const (
	maxBranches = 2 // at a time
	branchPages = 6 // that the computes of a branch work on
	copiesBound = 10 * time.Second
)

// brancher drives the branch hosts. They pick branches independently, so their
// computes compete in elections and fence each other.
type brancher struct {
	*deployment
	timelines []*timeline // the main timeline first
	created   int

	comparedGenerations map[uint32]uint64 // by shard: the last owner whose content is checked
}

func newBrancher(d *deployment) *brancher {
	return &brancher{deployment: d, timelines: []*timeline{{}}, comparedGenerations: map[uint32]uint64{}}
}

// boot acts at random until the faults have ended.
func (b *brancher) boot(m host.Machine) {
	if m.Name() == branchHosts[0] {
		m.Go("shard comparison", func() { b.compareMovedShards(m) })
	}

	admin, r := lake.NewAdmin(m, b.cfg), m.Rand("lake.branches", 0)
	for b.branchEvery > 0 && !b.env.Quiet() {
		t, branches := pick(&r, b.timelines), len(b.timelines)-1
		switch {
		case len(b.env.Oracle.Pages()) == 0:
		case branches < maxBranches && r.Chance(1, uint64(1+4*branches)):
			b.createBranch(admin, &r, t)
		case t.parent == nil || r.Chance(1, 4):
			m.Go("replica start", func() { b.startReplica(m) })
			at, pages := b.pickLSN(&r, t), append(b.pickPages(&r), t.pages...)
			m.Go("read in the past", func() { b.readAt(m, t, at, pages, time.Duration(r.N(uint64(b.cfg.Lease)/8))) })
		case r.Chance(1, 8):
			b.deleteBranch(admin, t)
		default:
			for range 1 + r.N(4)/3 {
				m.Go("branch compute", func() {
					for n := 1 + r.N(4); n > 0 && !b.env.Quiet(); n-- {
						b.runCompute(m, &r, t)
					}
				})
			}
		}
		m.Sleep(time.Duration(r.N(uint64(b.branchEvery))) + time.Millisecond)
	}
	idle(m)
}

// pickLSN returns the newest LSN, a retained one, or any from the whole history.
func (b *brancher) pickLSN(r *host.Rand, t *timeline) wal.LSN {
	l := b.check.log(t.id)
	first, newest := b.check.log(lake.Main).commits[0].lsn, b.newestLSN(t)
	oldest := min(newest, pick(r, []wal.LSN{newest, max(l.cutoff, t.start, first), first}))
	return (oldest + wal.LSN(r.N(uint64(newest-oldest)+1))) &^ 7
}

// pickPages returns heap and index pages of the workload.
func (b *brancher) pickPages(r *host.Rand) (ids []page.ID) {
	all := slices.DeleteFunc(b.env.Oracle.Pages(), func(id page.ID) bool { return id.Rel.HasParts() })
	for len(all) > 0 && len(ids) < branchPages {
		ids = append(ids, pick(r, all))
	}
	return ids
}

func (b *brancher) createBranch(admin *lake.Admin, r *host.Rand, parent *timeline) {
	b.created++
	t := &timeline{start: b.pickLSN(r, parent), pages: parent.pages}
	if t.parent = parent.owner(t.start); t.pages == nil {
		t.pages = b.pickPages(r)
	}
	if len(t.pages) == 0 {
		return
	}
	var err error
	if t.id, err = admin.CreateBranch(fmt.Sprint("branch-", b.created), parent.id, t.start); err == nil {
		b.timelines = append(b.timelines, t)
	} else if !errors.Is(err, host.ErrTimeout) {
		b.check.checkError(parent, t.start, err)
	}
}

// deleteBranch also tries branches with children, which the controller must refuse.
func (b *brancher) deleteBranch(admin *lake.Admin, t *timeline) {
	t.deleted = true
	if admin.DeleteBranch(t.id) == nil {
		b.timelines = slices.DeleteFunc(b.timelines, func(other *timeline) bool { return other == t })
	}
}

// startReplica records the state that a new replica would start from.
func (b *brancher) startReplica(m host.Machine) {
	f := lake.NewFollower(m, b.cfg, lake.Main)
	if lsn, running, err := f.Start(); err == nil {
		b.check.starts = append(b.check.starts, replicaStart{lsn, running})
	}
	f.Stop(engine.ErrStopped)
}

// readAt checks pages through a read-only compute at a fixed LSN.
func (b *brancher) readAt(m host.Machine, t *timeline, at wal.LSN, ids []page.ID, pause time.Duration) {
	f := lake.NewFollowerAt(m, b.cfg, t.id, at)
	if _, _, err := f.Start(); err != nil {
		b.check.checkError(t, at, err)
		return
	}
	var p page.Page
	for _, id := range ids {
		if !b.check.checkRead(t, id, at, &p, f.ReadPage(id, at, &p)) {
			break
		}
		b.env.AuditSteps++
		m.Sleep(pause)
	}
	f.Stop(engine.ErrStopped)
}

// audit runs after the final power cut. It reads every page of the main timeline
// at both ends of its retained history, and resumes every branch.
func (b *brancher) audit(m host.Machine) {
	main, r := b.check.log(lake.Main), m.Rand("lake.audit", 0)
	if len(main.commits) == 0 {
		return // the writer never opened, which the progress check reports
	}
	all := b.env.Oracle.Pages()
	b.readAt(m, b.timelines[0], max(main.cutoff, main.commits[0].lsn), all, 0)
	b.readAt(m, b.timelines[0], main.commitLSN, all, 0)
	for _, t := range slices.Clone(b.timelines[1:]) {
		c := b.newCompute(m, t)
		if c.open(false) {
			b.readAt(m, t, c.writer.Durable(), append(b.pickPages(&r), t.pages...), 0)
		}
		c.writer.Stop(engine.ErrStopped)
	}
	b.auditCopies(m, main.commitLSN)
}

// auditCopies waits until all voting safekeepers of the main timeline have its WAL.
// A quorum is enough to commit, so the others could otherwise stay broken unnoticed.
func (b *brancher) auditCopies(m host.Machine, lsn wal.LSN) {
	admin, reached := lake.NewAdmin(m, b.cfg), b.check.log(lake.Main).safekeepers
	var members []string
	bound := timing.CopyLimit(b.env, copiesBound)
	for deadline := m.Now() + bound; m.Now() < deadline; m.Sleep(b.cfg.Timeout) {
		if list, err := admin.Timelines(); err == nil {
			members = list[0].Safekeepers
		}
		if len(members) == b.cfg.Quorum.Members && !slices.ContainsFunc(members, func(node string) bool { return reached[node] < lsn }) {
			b.check.checks[checkCopies].Count(len(members))
			return
		}
	}
	b.check.fail(checkCopies, lake.Main, "after %v, safekeepers %v are not %d members that have reached %v: %v", bound, members, b.cfg.Quorum.Members, lsn, reached)
}
