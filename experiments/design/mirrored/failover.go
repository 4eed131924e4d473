package mirrored

import (
	"slices"
	"time"

	"tornpage/engine"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/volume"
	"tornpage/experiments/design/internal/ha"
	"tornpage/experiments/design/internal/timing"
	localdesign "tornpage/experiments/design/local"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

func readFailover(v *scenario.Values) bool {
	return v.Config("mirrored.failover", "promote the standby when the writer or its zone fails; enables the cluster settings").Bool(true)
}

// pair runs both instances under a lease. Each attaches the volume in its own zone, and mirrors it to the other.
type pair struct {
	env     *scenario.Env
	members *ha.Cluster
	volume  volume.Config
	check   *zoneChecker
}

func addFailover(env *scenario.Env, t *scenario.Topology, cfg volume.Config, check *zoneChecker) {
	p := &pair{env: env, members: ha.New(env, scenario.WriterName, standbyName), volume: cfg, check: check}
	for i, n := range t.Nodes {
		p.members.Dependencies = append(p.members.Dependencies, n.Name)
		if n.Name == scenario.WriterName || n.Name == standbyName {
			t.Nodes[i].Boot = p.boot
		}
	}
	t.ExpectedExits = append(t.ExpectedExits, volume.ErrTakenOver)

	t.Availability = faults.Availability{{Servers: slices.Concat(zoneA.servers(), zoneB.servers()),
		Of: zoneOutage, Holds: p.hasCurrentZone, While: "the other zone is current", Repair: cfg.Degrade}}
	p.members.AddTo(t)
}

const zoneOutage = faults.Stopped | faults.Paused | faults.HungDisk

// hasCurrentZone reports whether one zone is free of outages, is current, and is not about to be declared stale.
func (p *pair) hasCurrentZone(impaired faults.Impaired) bool {
	return slices.ContainsFunc(zones, func(z zone) bool {
		if impaired.Count(zoneOutage, z.servers()...) > 0 {
			return false
		}
		if p.check == nil || p.check.reservedBy == "" || p.check.reservedBy == z.instance {
			return true
		}

		// The other zone's writer may have just given up on this one, and not have reached the register yet.
		since := p.env.World.Now() - 2*p.volume.Degrade - 4*p.volume.Heartbeat
		wasFaulty := func(server string) bool { return timing.FaultySince(p.env, server, since) }
		return isCurrent(p.check.stored, z) && !slices.ContainsFunc(append(z.servers(), metadataName), wasFaulty)
	})
}

func (p *pair) boot(m host.Machine) {
	cfg := attachedIn(zoneA, p.volume)
	if m.Name() == standbyName {
		cfg = attachedIn(zoneB, p.volume)
		m.Go("relay", func() { volume.RunStandby(m, cfg) })
	}

	server := restartingMachine{p.env.Server(m), p.env}
	disks := volume.NewAttachment(server, cfg)
	member := p.members.Join(server)
	member.AwaitPromotion(func() bool { return p.stalled(disks) })
	p.env.Writer(onVolume(m, disks), localdesign.RecoveredMark, func(m host.Machine, eng *compute.Engine) engine.Storage {
		guard := func(eng *compute.Engine) db.Backend { return p.members.Checked(m.Name(), member.Guard(eng)) }
		return &leasedStorage{local.New(m, p.env.Settings.Local, eng.Pool()), guard, disks}
	})
}

// stalled reports whether the writer's volume does not answer. A queue at a healthy hard disk can be enough for that.
func (p *pair) stalled(disks volume.Attachment) bool {
	stalled := disks.Stalled()
	if stalled && timing.DiskFactor(p.env) > 1 {
		p.members.OverloadedAt = p.env.Recorder.Now()
	}
	return stalled
}

// leasedStorage is local storage on a volume that another instance may take over. Observers compare
// storages, so it is passed by pointer.
type leasedStorage struct {
	*local.Storage
	guard func(*compute.Engine) db.Backend
	disks volume.Attachment
}

var _ scenario.LeasedStorage = leasedStorage{}

func (s leasedStorage) FencingEpoch() uint64 { return s.disks.Epoch() }

func (s leasedStorage) Guard(eng *compute.Engine) db.Backend { return s.guard(eng) }

// restartingMachine boots a demoted instance again, as its service manager would.
type restartingMachine struct {
	host.Machine
	env *scenario.Env
}

func (m restartingMachine) Exit(reason error) {
	if w, name := m.env.World, m.Name(); w != nil {
		w.At(w.Now()+time.Microsecond, func() { m.env.Health.Boot(name) })
	}
	m.Machine.Exit(reason)
}
