package mirrored

import (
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
	return v.Config("mirrored.failover", "promote the standby when the writer or its zone fails; enables the cluster settings").Bool(false)
}

// pair runs both instances under a lease. The first writes to both zones and the
// standby to its own. Zone b is thus in every write set: it has every acknowledged
// commit, and attaching it fences the other instance.
type pair struct {
	env     *scenario.Env
	members *ha.Cluster
	epoch   uint64 // of the newest attachment
	// oneZoneUntil is when the standby was last fenced, or Never while it writes.
	oneZoneUntil time.Duration
}

func addFailover(env *scenario.Env, t *scenario.Topology) {
	p := &pair{env: env, members: ha.New(env, scenario.WriterName, standbyName)}
	for i, n := range t.Nodes {
		p.members.Dependencies = append(p.members.Dependencies, n.Name)
		if n.Name == scenario.WriterName || n.Name == standbyName {
			t.Nodes[i].Boot = p.boot
		}
	}
	t.WAL.Required = p.requiredCopies
	t.ExpectedExits = append(t.ExpectedExits, volume.ErrTakenOver)

	// The standby needs nothing in the first zone.
	firstZone := []string{scenario.WriterName, volumeName, mirrorName}
	t.Availability = faults.Availability{{Servers: firstZone, Of: faults.Stopped | faults.Paused | faults.HungDisk, AtOnce: len(firstZone)}}
	p.members.AddTo(t)
}

func (p *pair) boot(m host.Machine) {
	cfg, standby := volumeConfig(p.env), m.Name() == standbyName
	if standby {
		cfg.Volume = farVolumeName
		m.Go("relay", func() { volume.RunStandby(m, cfg) })
	} else {
		cfg.Volume, cfg.Standby, cfg.StandbyVolume = volumeName, standbyName, farVolumeName
	}
	server := restartingMachine{p.env.Server(m), p.env}
	var disks volume.Attachment
	disks = volume.NewAttachment(scenario.OnMark(server, func(mark string) {
		if mark == "volume.attached" {
			p.attached(disks.Epoch(), standby)
		}
	}), cfg)
	member := p.members.Join(server)
	// Replacing the standby cannot cure a stall: the other instance needs zone b too.
	member.AwaitPromotion(func() bool { return !standby && p.stalled(disks) })
	p.env.Writer(attachedMachine{m, disks}, localdesign.RecoveredMark, func(m host.Machine, eng *compute.Engine) engine.Storage {
		guard := func(eng *compute.Engine) db.Backend { return p.members.Checked(m.Name(), member.Guard(eng)) }
		return leasedStorage{local.New(m, p.env.Settings.Local, eng.Pool()), guard, disks}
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

func (p *pair) attached(epoch uint64, standby bool) {
	if epoch < p.epoch {
		return
	}
	if p.epoch = epoch; standby {
		p.oneZoneUntil = faults.Never
	} else {
		p.oneZoneUntil = min(p.oneZoneUntil, p.env.Recorder.Now())
	}
}

func (p *pair) requiredCopies(appended time.Duration) int {
	if appended <= p.oneZoneUntil {
		return 2
	}
	return 4
}

// leasedStorage is local storage on a volume that another instance may take over.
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
