package quorum

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/page"
	"tornpage/engine/quorum"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/timing"
	"tornpage/experiments/scenario"
	"tornpage/sim"
)

// restorer restores the volume into other nodes as of random points, opens each
// copy with a second writer, and compares it with the history up to that point.
type restorer struct {
	env      *scenario.Env
	settings *settings     // of the first volume
	cfg      quorum.Config // of the second volume
	ready    bool
	at       wal.LSN // as of which it is
	pages    checkers.Verdict
	state    checkers.Verdict
	fresh    map[page.ID]bool // pages that the second writer has changed
	early    int              // how far the restore under the load is

	protocol   *protocolChecker
	wrongClock bool // at some time: the window is as exact as clocks are

	restores  int // whose rows were compared
	pagesRead int // from restored volumes, and compared
}

// A restore under the load, if there is one.
const (
	restoreNone = iota
	restoreBegun
	restoreDone
	restoreFailed
)

// commit is an acknowledged write.
type commit struct {
	at   wal.LSN
	when time.Duration // the client began it; it may hear of its end much later
}

// audit checks the restore made during the workload, if any, and then makes more.
func (l *restorer) audit(m host.Machine) {
	if l.env.Mode == scenario.Real {
		return // what was there then is only known in a world of one process
	}
	r := m.Rand("restore", 0)
	commits := l.commits()
	if len(commits) == 0 {
		return
	}
	for l.early == restoreBegun {
		m.Sleep(20 * time.Millisecond)
	}
	if l.early == restoreDone {
		l.open(m, &r, commits)
	}
	if l.early != restoreNone {
		l.clear(m)
	}
	l.staged(m, commits)
	if l.settings.region {
		l.part(true)
		defer l.part(false)
	}
	for round := range 1 + r.N(3) {
		if round > 0 {
			l.clear(m)
		}
		l.disturb(m, &r)
		if l.restore(m, l.target(m, &r, commits), commits) {
			l.open(m, &r, commits)
		}
	}
}

// staged waits until the backup has everything, and holds what it says of itself
// against the window that was promised.
func (l *restorer) staged(m host.Machine, commits []commit) {
	last := commits[len(commits)-1].at
	patience := l.patience()
	for end := m.Now() + patience; ; m.Sleep(20 * time.Millisecond) {
		l.env.AuditSteps++ // this wait has its own limit
		w, err := quorum.Past(m, l.cfg, backupOf)
		since := l.promised(m) // now: the window moves on while the question is under way
		if err == nil && w.To >= last {
			for _, c := range commits {
				if c.when >= since && c.at < w.From && !l.wrongClock {
					l.broken("the backup starts at %v, after the commit at %v (time %v), but the restore window reaches back to %v", w.From, c.at, c.when, since)
				}
			}
			return
		}
		if m.Now() >= end {
			l.state.Evidence.TimedOut = l.state.Green() // an earlier violation stays as it is
			problem := fmt.Sprintf("ends at %v", w.To)
			if err != nil {
				problem = "cannot be read: " + err.Error()
			}
			l.broken("everything up to %v was durable %v ago, and the backup %s", last, patience, problem)
			return
		}
	}
}

// patience is how long what is durable may take to be in the backup. Each of a group's
// six segments waits four rounds for every one before it, and anew when one has gone on
// that had a part only.
func (l *restorer) patience() time.Duration {
	p := time.Second + 2*6*4*l.cfg.Node.Backup.Every
	if l.settings.region {
		p *= 2
	}
	return timing.CopyLimit(l.env, p)
}

// promised is the time since which every point can be restored.
func (l *restorer) promised(m host.Machine) time.Duration {
	if keep := l.cfg.Node.Backup.Keep; keep > 0 {
		return m.Now() - keep
	}
	return 0
}

// target draws where a restore ends: at a commit, at the newest point, at a time.
func (l *restorer) target(m host.Machine, r *host.Rand, commits []commit) quorum.Target {
	c := commits[r.N(uint64(len(commits)))]
	switch since := l.promised(m); r.N(4) {
	case 0:
		return quorum.Target{}
	case 1:
		return quorum.Target{Time: m.Wall().Add(-time.Duration(r.N(uint64(m.Now()))))}
	case 2: // within the window, if there is such a commit
		if i := slices.IndexFunc(commits, func(c commit) bool { return c.when >= since }); i >= 0 {
			c = commits[i+int(r.N(uint64(len(commits)-i)))]
		}
	}
	return quorum.Target{LSN: c.at}
}

// restore makes the copy. false: it cannot, and need not.
func (l *restorer) restore(m host.Machine, to quorum.Target, commits []commit) bool {
	got, err := quorum.Restore(m, l.cfg, backupOf, to)
	for errors.Is(err, objects.ErrUnavailable) {
		m.Sleep(5 * time.Millisecond)
		got, err = quorum.Restore(m, l.cfg, backupOf, to)
	}
	want, when := to.LSN, m.Now()
	if !to.Time.IsZero() {
		want, when = 0, m.Now()-m.Wall().Sub(to.Time)
	}
	for _, c := range commits {
		if c.at == to.LSN {
			when = c.when
		}
	}
	if errors.Is(err, quorum.ErrReach) && l.cfg.Node.Backup.Keep > 0 && (when < l.promised(m) || l.wrongClock) {
		m.Mark("restore.too-old")
		return false
	}
	if err != nil {
		l.broken("the volume cannot be restored to %+v: %v", to, err)
		return false
	}
	if to == (quorum.Target{}) {
		want = commits[len(commits)-1].at
	}
	if got.At < want {
		l.broken("everything up to %v is in the backup, and a restore to it gives %v", want, got.At)
	}
	l.at = got.At
	return true
}

// open has the second writer open the copy, and reads it.
func (l *restorer) open(m host.Machine, r *host.Rand, commits []commit) {
	l.ready = true
	if l.at >= commits[0].at { // else there need not be a table
		if err := l.env.Driver.(scenario.PastAuditor).AuditAsOf(m, r, secondName, l.at); err != nil {
			l.wrongCopy(fmt.Sprintf("as of %v: %v", l.at, err))
		}
		l.restores++
	}
}

// clear ends the second writer and empties its nodes' disks. An operator boots them.
func (l *restorer) clear(m host.Machine) {
	l.ready, l.fresh = false, map[page.ID]bool{}
	l.env.World.Kill(secondName)
	for i := range 6 {
		name := copyName(i+1) + "-m"
		l.env.World.PowerOff(name)
		for _, d := range l.env.World.Disks(name) {
			if disk, err := l.env.World.Disk(name, d); err == nil {
				disk.Loss()
			}
		}
	}
	m.Sleep(100 * time.Millisecond)
}

// part cuts the first region off, or joins it again.
func (l *restorer) part(cut bool) {
	for _, near := range append(slices.Clone(zones), "store") {
		for _, far := range []string{"far", "audit"} {
			l.env.World.SetLink(near, far, true, true, sim.LinkFaults{Cut: cut})
			l.env.World.SetLink(far, near, true, true, sim.LinkFaults{Cut: cut})
		}
	}
}

// disturb has some of those who take part in the restore die in it. An operator
// boots them again.
func (l *restorer) disturb(m host.Machine, r *host.Rand) {
	for range r.N(4) {
		victim := l.cfg.Node.Backup.Service.Server
		if k := r.N(8); k < 6 {
			victim = copyName(int(k) + 1)
		}
		off := r.Chance(1, 2)
		m.After(time.Duration(r.N(uint64(100*time.Millisecond))), func() {
			if off {
				l.env.World.PowerOff(victim + "-m")
			} else {
				l.env.World.Kill(victim)
			}
		})
	}
}

// operator is the boot function of who restores under the load, in some runs.
func (l *restorer) operator(m host.Machine) {
	r := m.Rand("operator", 0)
	if l.env.World != nil && l.settings.region && m.Boot() == 1 && r.Chance(1, 2) {
		m.After(time.Duration(r.N(uint64(time.Second))), func() { l.env.World.Kill(copierName) })
	}
	if m.Boot() == 1 && r.Chance(1, 2) && !l.settings.away {
		m.Sleep(time.Duration(r.N(uint64(time.Second))))
		if l.env.ClientsDone() {
			return // the audit needs the nodes
		}
		l.early = restoreBegun
		got, err := quorum.Restore(m, l.cfg, backupOf, quorum.Target{})
		for errors.Is(err, objects.ErrUnavailable) {
			got, err = quorum.Restore(m, l.cfg, backupOf, quorum.Target{})
		}
		l.at, l.early = got.At, restoreDone
		if err != nil { // there may be nothing yet
			l.early = restoreFailed
		}
	}
	m.Sleep(24 * time.Hour)
}

func (l *restorer) broken(format string, args ...any) {
	if l.state.Green() {
		l.state.Result, l.state.What = checkers.Broken, fmt.Sprintf(format, args...)
	}
}

// wrongCopy records a restored volume with wrong contents. That replaces a timeout, which a late fault could excuse.
func (l *restorer) wrongCopy(what string) {
	if l.state.Green() || l.state.Evidence.TimedOut {
		l.state = checkers.Verdict{Check: l.state.Check, Result: checkers.Broken, What: what}
	}
}

// commits are the acknowledged writes, by LSN.
func (l *restorer) commits() (list []commit) {
	writes := l.env.Driver.(scenario.PastAuditor).Writes
	for i := range l.env.Recorder.History.Ops {
		o := &l.env.Recorder.History.Ops[i]
		mismatch := o.Kind == checkers.CAS && !o.OK // its token is a snapshot, which may be old
		if o.Outcome == checkers.Committed && o.Token != 0 && writes(o) && !mismatch {
			list = append(list, commit{o.Token, o.Start})
		}
	}
	slices.SortFunc(list, func(a, b commit) int { return cmp.Compare(a.at, b.at) })
	return list
}

// store is the boot function of object storage.
func (l *restorer) store(m host.Machine) {
	for l.settings.away && !l.env.ClientsDone() {
		m.Sleep(20 * time.Millisecond)
	}
	l.protocol.runStore(m, l.settings.quorum.Node.Backup.Service)
}

// second is the boot function of the second volume's writer.
func (l *restorer) second(m host.Machine) {
	for !l.ready {
		m.Sleep(20 * time.Millisecond)
	}
	cfg := l.env.Settings.Compute
	eng, err := compute.New(m, cfg)
	if err == nil {
		err = eng.Open(&restoredStorage{Storage: quorum.NewWriter(m, l.cfg), l: l})
	}
	if err != nil {
		l.wrongCopy("the restored volume does not open: " + err.Error())
		m.Exit(err)
	}
	db.Serve(m, scenario.Port, eng)
	m.Exit(eng.Wait())
}
