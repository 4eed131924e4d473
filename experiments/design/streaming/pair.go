package streaming

import (
	"cmp"
	"errors"
	"time"

	"tornpage/engine"
	"tornpage/engine/cluster"
	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/standby"
	"tornpage/engine/wal"
	localdesign "tornpage/experiments/design/local"
	"tornpage/experiments/scenario"
	"tornpage/experiments/scenario/protection"
	"tornpage/faults"
)

// pair boots the two servers and acts as the operator who decides which one writes.
type pair struct {
	env       *scenario.Env
	cfg       standby.Config // see config
	second    secondServer
	operator  operator
	retention retentionChecker
	follower  *standby.Follower // the latest
	writer    string
	timeline  uint64        // number of promotions
	opened    uint64        // how often a writer had opened at the last promotion
	roles     uint64        // roles taken so far
	copiedAt  time.Duration // when the last base backup finished
	isCopying bool          // a base backup has begun since then

	// followerBoot is the boot in which follower runs, or 0 after a promotion.
	followerBoot uint64

	// These are kept only if a synchronous standby can lack what clients have seen.
	lag         standbyLag
	boots       map[string]*serverBoot
	servingBoot uint64        // of the writer that opened last
	cancelledAt time.Duration // when waits for the standby were last cancelled

	received    []*standby.Stats // by each boot of an asynchronous standby since the last promotion
	finalStarts int              // of a writer, after the window of a measured run
}

func peerOf(name string) string {
	if name == firstName {
		return secondName
	}
	return firstName
}

func (p *pair) promote(name string) {
	p.writer = name
	p.timeline++
	p.followerBoot = 0

	// Replication lag does not explain the loss of what the standby had synced.
	synced := &p.env.Recorder.StandbySynced
	*synced = 0
	for _, stats := range p.received {
		if stats.Messages > 0 { // until then, its WAL may be of an older timeline
			*synced = max(*synced, stats.Flushed)
		}
	}
	p.received = nil
}

// Find implements cluster.Finder.
func (p *pair) Find(r cluster.Role) (string, error) {
	if r == cluster.Writes {
		return p.writer, nil
	}
	return peerOf(p.writer), nil
}

// boot runs either server. A restarted writer may find that its synchronous
// standby was promoted, and then follows it.
func (p *pair) boot(m host.Machine) {
	m = withPatientTCP(p.env, m)
	p.noteBoot(m.Name())
	p.rebuildIfNeeded(m)
	p.watchDisks(m)
	if p.writer == m.Name() { // it restarted before the standby noticed
		p.failOver(peerOf(m.Name()))
	}
	if r := m.Rand("streaming.failover", 0); p.writer == m.Name() && p.mayPromote() && r.Chance(1, 2) {
		p.opened = p.env.World.Marks()[scenario.OpenedMark]
		p.promote(peerOf(m.Name()))
	}
	for p.writer != m.Name() || !p.promoteDisks(m) {
		if err := p.follow(m); !errors.Is(err, standby.ErrPromoted) && !errors.Is(err, standby.ErrAnew) {
			p.env.Server(m).Exit(err)
		}
	}
	if p.second.promote && p.env.Quiet() {
		p.finalStarts++
	}
	scheduled, onWake := p.withWakeDelays(p.nextRole(m))
	p.env.Writer(scheduled, localdesign.RecoveredMark, func(m host.Machine, eng *compute.Engine) engine.Storage {
		writer := p.newWriter(m, eng, onWake)
		protection.StartBackup(p.env, m, eng, writer.Storage)
		return writer
	})
}

// mayPromote reports whether the standby has every acknowledged commit, which is
// so once a synchronous writer has opened. Real processes share no operator, and
// standby.promote leaves nothing to chance; see failOver.
func (p *pair) mayPromote() bool {
	return p.env.Mode&(scenario.Real|scenario.Served|scenario.Measured) == 0 && !p.second.promote && p.cfg.Synchronous > 0 &&
		p.env.World.Marks()[scenario.OpenedMark] > p.opened && p.standbyIsEligible() && !p.operator.isAlone
}

// availability declares that the writer does without a standby for which it does not wait,
// and that with standby.promote a standby replaces a writer that has stopped.
func (p *pair) availability() (declared faults.Availability) {
	if p.cfg.Synchronous == 0 {
		sparesWriter := func(impaired faults.Impaired) bool { return impaired[p.writer]&^faults.SlowDisk == 0 }
		declared = append(declared, faults.Tolerance{Servers: servers(), Of: faults.AnyImpairment, Holds: sparesWriter,
			While: "the writer is healthy"})
	}

	if p.second.promote && !p.cfg.Apply { // with remote_apply, the survivor would wait for a standby
		hasSuccessor := func(impaired faults.Impaired) bool {
			standby := peerOf(p.writer)
			return impaired[standby]&^faults.SlowDisk == 0 && (p.env.World == nil || p.env.World.Up(standby) && p.canTakeOver(standby))
		}
		declared = append(declared, faults.Tolerance{Servers: servers(), Of: faults.Stopped, Holds: hasSuccessor,
			While: "the standby is healthy and can take over"})
	}
	return declared
}

// canTakeOver reports whether a running standby may be promoted. A former writer that has not
// rejoined is on an older timeline, and promoting it would bring lost commits back.
func (p *pair) canTakeOver(standby string) bool {
	return p.followerBoot == p.env.World.Boots(standby) && p.standbyHasJoined() && p.standbyIsEligible() && !p.operator.isAlone
}

// failOver promotes the standby of a writer that has failed, as a cluster manager would.
func (p *pair) failOver(standby string) {
	env := p.env
	if !p.second.promote && !p.needsRebuild(p.writer) {
		p.noteNoFailover(standby, "standby.promote is off")
		return
	}
	if !env.World.Up(standby) {
		return
	}

	isDue := p.canTakeOver(standby)
	if env.Mode == scenario.Measured {
		// The power cut after the window times a crash recovery, so the writer then gets one start of its own.
		isDue = env.Metrics.Active || env.Quiet() && p.finalStarts == 1 && env.World.LastExit(p.writer) != nil
	}
	if isDue {
		p.promoteSurvivor(standby)
	} else if env.ExcuseLoss != nil && p.hasSetupAbove(p.lag.flushedLSN) {
		p.noteNoFailover(standby, "it lacked part of the workload's setup")
	}
}

// noteNoFailover lets a run's statements say why the standby of a writer that is down was not promoted.
func (p *pair) noteNoFailover(standby, reason string) {
	world := p.env.World // nil on real processes
	if world != nil && world.Up(standby) && !world.Up(p.writer) {
		p.env.Recorder.Narrative.Waited(standby, p.writer+" to return, because "+reason)
	}
}

// promoteDisks turns a standby's disks into a writer's. If they hold no base
// backup, it hands the role back and returns false.
func (p *pair) promoteDisks(m host.Machine) bool {
	if p.timeline == 0 {
		return true
	}
	err := local.Promote(m, p.offlineConfig(), p.timeline)
	if errors.Is(err, local.ErrNoCopy) {
		p.promote(peerOf(m.Name()))
		return false
	}
	if err != nil {
		p.env.Server(m).Exit(err)
	}
	return true
}

// requiredCopies counts a synchronous standby, unless a base backup may have brought
// it the record's effect in place of the record, or the wait for it may have been cancelled,
// or the writer had no standby.
func (p *pair) requiredCopies(appended time.Duration) int {
	if p.operator.isAlone || appended <= max(p.copiedAt, p.cancelledAt, p.operator.protectedAt) {
		return 1
	}
	return 1 + p.cfg.Synchronous
}

// laggingStandby implements Topology.LaggingCopy.
func (p *pair) laggingStandby(lsn wal.LSN) string {
	if p.followerBoot == 0 || p.follower.Received() < lsn {
		return peerOf(p.writer)
	}
	return ""
}

// trackBaseBackup notes when a base backup is complete. That is so once its control file has
// its name, so after a crash at that moment, the next boot opens a backup that never finished.
func (p *pair) trackBaseBackup(server, mark string) {
	if mark == "copy.begun" {
		p.isCopying = true
	}
	if !p.isCopying || mark != "copy.finished" && mark != "copy.opened" {
		return
	}

	if p.copiedAt > 0 {
		p.env.Recorder.Narrative.Acted(server, "got rebuilt from a new base backup")
	}
	p.copiedAt, p.isCopying = p.env.Recorder.Now(), false
}

// nextRole makes each role count as a boot in the history.
func (p *pair) nextRole(m host.Machine) host.Machine {
	if p.env.Mode == scenario.Real {
		return m
	}
	p.roles++
	return scenario.WithBoot(m, p.roles)
}

// storageConfig returns the configuration of either server's disks. It reads env.Settings.Local
// at each call, because a variant may change that after Build.
func (p *pair) storageConfig() local.Config {
	c := p.env.Settings.Local
	c.HeldLog = p.cfg.Local.HeldLog
	return c
}

// offlineConfig is for promoting or discarding disks, which logs no page images and must not start a policy.
func (p *pair) offlineConfig() local.Config {
	c := p.storageConfig()
	c.NewImagePolicy = nil
	if p.env.Mode == scenario.Measured { // the observer belongs to the policy
		c.Observe = nil
	}
	return c
}

func (p *pair) config(m host.Machine) standby.Config {
	c := p.cfg
	c.Local = p.storageConfig()
	c.Writer = peerOf(m.Name())
	c.Standbys = []string{c.Writer}
	c.Synced = p.env.Recorder.Durable
	p.operator.configure(&c, p.env.Recorder.Now)
	return c
}

// follow runs a standby until it is promoted or needs a new base backup.
func (p *pair) follow(m host.Machine) error {
	cfg := p.followerConfig(m)
	cfg.Stats = cmp.Or(cfg.Stats, &standby.Stats{})
	p.retention.standby = cfg.Stats

	var f *standby.Follower
	f = standby.NewFollower(scenario.OnMark(m, func(mark string) {
		if mark == "copy.log-flushed" && f.Joined() {
			p.retention.noteStandbyFlush(p.timeline)
		}
		p.trackBaseBackup(m.Name(), mark)
	}), cfg)
	p.follower, p.followerBoot = f, m.Boot()
	const longSilence = 20 // polls without new WAL, after which a reader would expect a promotion
	stopped, timeline := false, p.timeline
	m.Go("operator", func() {
		for silentPolls := 0; !stopped && p.writer != m.Name(); silentPolls++ {
			received := f.Received()
			m.Sleep(5 * time.Millisecond)
			if f.Received() != received {
				silentPolls = 0
			}
			if p.second.promote && silentPolls%longSilence == longSilence-1 && p.env.World.Up(p.writer) {
				p.env.Recorder.Narrative.Waited(m.Name(), p.writer+", because standby.promote replaces only a writer that is down")
			}

			if f.Joined() {
				p.operator.joined[timeline] = true
			}
			if (p.second.promote || p.operator.rebuilds) && !p.env.World.Up(p.writer) {
				p.failOver(m.Name())
			}
		}
		f.Stop(standby.ErrPromoted)
	})
	err := p.env.Replica(p.nextRole(m), f)
	stopped = true
	f.Stop(err)
	f.Wait()
	return err
}
