package streaming

import (
	"fmt"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/standby"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// operator is what the pair knows in order to keep serving after a failover, and to rebuild a server that has lost a disk.
// It acts only in checked runs.
type operator struct {
	rebuilds    bool
	knownLosses map[string]uint64 // by server: its lost disks when it was last cleared
	joined      map[uint64]bool   // by timeline: its standby has followed the writer

	// isAlone says that the writer was promoted, and that its standby still lacks commits which did not wait for it.
	isAlone     bool
	protectedAt time.Duration // when that last ended
}

func readRebuild(v *scenario.Values) bool {
	return v.Config("standby.rebuild", "an operator rebuilds a server that has lost a disk from the other one, which is promoted if necessary; unless streaming.like=strict, also a standby that has fallen behind the retained WAL").
		In(scenario.Checked).Bool(true)
}

func newOperator(env *scenario.Env) operator {
	return operator{rebuilds: env.Mode == scenario.Checked && readRebuild(env.Values), knownLosses: map[string]uint64{}, joined: map[uint64]bool{}}
}

func (p *pair) countLostDisks(server string) (n uint64) {
	machine := scenario.MachineOf(server)
	for _, name := range p.env.World.Disks(machine) {
		disk, _ := p.env.World.Disk(machine, name) // the name is the world's own
		n += disk.Stats().Losses
	}
	return n
}

// needsRebuild reports whether a server has lost a disk. Before the first base backup there is nothing to rebuild it from.
func (p *pair) needsRebuild(server string) bool {
	return p.operator.rebuilds && p.copiedAt > 0 && p.countLostDisks(server) > p.operator.knownLosses[server]
}

// rebuildIfNeeded is called when a server starts. If it has lost a disk, it becomes a standby without a copy,
// which fetches a base backup.
func (p *pair) rebuildIfNeeded(m host.Machine) {
	server := m.Name()
	if !p.needsRebuild(server) {
		return
	}
	if p.writer == server {
		p.promoteSurvivor(peerOf(server))
	}

	// Count first: a disk that is lost during the call below needs another rebuild.
	losses := p.countLostDisks(server)
	if err := local.Discard(m, p.offlineConfig()); err != nil {
		p.env.Server(m).Exit(err)
	}
	p.operator.knownLosses[server] = losses
	m.Mark("standby.cleared")
}

// watchDisks stops a server that loses a disk while it runs. An idle one would not notice, and so would never be rebuilt.
func (p *pair) watchDisks(m host.Machine) {
	losesDisk := func(s faults.Step) bool { return slices.Contains(s.Action.Kinds(), faults.KindLose) }
	if !p.operator.rebuilds || !slices.ContainsFunc(p.env.Plan.Steps, losesDisk) {
		return
	}

	m.Go("disk monitor", func() {
		for !p.needsRebuild(m.Name()) {
			m.Sleep(5 * time.Millisecond)
		}
		p.env.Server(m).Exit(fmt.Errorf("stopped by the operator, because a disk is lost: %w", host.ErrIO))
	})
}

// standbyHasJoined reports whether the running standby is on the writer's timeline. One that has restarted
// since it joined counts too, although it cannot join again while the writer is down.
func (p *pair) standbyHasJoined() bool {
	return p.follower.Joined() || p.operator.joined[p.timeline] && p.follower.Replaying()
}

// promoteSurvivor promotes a standby whose writer may stay away. Its commits then do not wait for a
// synchronous standby until it has one again, as under Patroni without synchronous_mode_strict.
// With remote_apply they do wait, because clients rely on reading their writes on the standby.
func (p *pair) promoteSurvivor(server string) {
	p.promote(server)

	cfg := &p.cfg
	p.operator.isAlone = p.env.Mode == scenario.Checked && cfg.Synchronous > 0 && !cfg.Apply
}

// configure tells a writer whether to wait for its standby.
func (o *operator) configure(c *standby.Config, now func() time.Duration) {
	c.Alone = o.isAlone
	c.Protected = func() { o.isAlone, o.protectedAt = false, now() }
}
