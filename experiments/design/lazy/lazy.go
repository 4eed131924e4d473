package lazy

import (
	"errors"
	"time"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/volume/lazy"
	"tornpage/experiments/design/internal/diskcheck"
	"tornpage/experiments/design/internal/timing"
	"tornpage/experiments/design/internal/violation"
	"tornpage/experiments/design/local"
	"tornpage/experiments/scenario"
	"tornpage/experiments/scenario/protection"
	"tornpage/faults"
)

const storeName, storeDisk, volumeDisk = "s3", "objects", "data"

// Design returns the design.
func Design() scenario.Design {
	return scenario.Design{
		Name: "lazy", About: "one writer on a volume that is still loading from a snapshot (RDS restore)",
		Checks: []scenario.Check{
			{Name: "volume", Rule: "a restored volume reads as its snapshot plus the later writes", Violation: "A restored volume returned wrong data."},
			{Name: "chunk-map", Rule: "the chunk map records exactly the chunks that are synced", Violation: "A crash now could have left the restored volume with wrong data."},
		},
		Offers: scenario.ComputeFeatures, Settings: append(scenario.LocalSettings(), scenario.Declare(readSettings)...),
		Marks: scenario.MarkMeanings{"lazy.fetched": {Event: scenario.Waited, Source: "fetches of chunks from the snapshot"}},
		// Prewarming would fetch the tables before the measurement starts.
		Measured: []faults.KV{{Key: "prewarm", Value: "off"}},
		Notes:    []scenario.Note{{Text: "The volume of lazy is still loading, so its figures depend on the warm-up and on the length of the window."}},
		Faults:   targets, Build: build, ModelledOn: map[string]string{"lazy": "RDS, restored from a snapshot"},
	}
}

// instance is the state of one run.
type instance struct {
	settings
	env      *scenario.Env
	checker  *volumeChecker
	chunks   *chunkChecker // nil outside checked runs
	previous *lazy.Volume  // of the last boot that ran the database; only its working set is used
	starting bool          // the writer has booted, and does not serve yet
}

func build(env *scenario.Env) (scenario.Topology, error) {
	in := &instance{settings: readSettings(env.Values), env: env, checker: newVolumeChecker()}
	if in.warmup == "working-set" && env.Mode == scenario.Measured {
		return scenario.Topology{}, errors.New("lazy.warmup=working-set needs an earlier boot to record it, and a benchmark run has none; " +
			"see tornpage experiment lazy-restore")
	}
	timing.FitObjectTimeout(env, &in.objects)
	writer := env.ComputeNode(scenario.WriterName, "a", in.boot, volumeDisk)
	in.limit(&writer.Disks[0].Config.Profile)
	store := env.StorageNode(storeName, "b", in.bootStore, storeDisk)
	store.Disks[0].Config = storeHardware(store.Disks[0].Config)
	t := scenario.Topology{Nodes: []scenario.Node{store, writer}, Verdicts: in.checker.verdicts}
	t.Guarantees = protection.Guarantees(env)
	t.Timers = in.stopped
	if env.Mode == scenario.Checked {
		in.chunks = newChunkChecker(violation.NewFirst(env, "chunk-map", "chunk"))
		in.checker.onWritten, in.checker.onSynced = in.chunks.written, in.chunks.synced
		in.chunks.AddTo(&t)
		env.OnServe(func(host.Machine, db.Backend) { in.starting = false })
	}
	diskcheck.Add(env, &t)
	return t, nil
}

func (in *instance) bootStore(m host.Machine) {
	objects.Run(timing.ObjectStore(in.env, scenario.OnMark(in.env.Server(m), in.countTransfer)), in.objects)
}

// countTransfer reports the chunks that a starting writer uploads or loads as work. That takes longer with more data.
func (in *instance) countTransfer(mark string) {
	if in.starting && (mark == "objects.put" || mark == "lazy.fetched" || mark == "lazy.filled") {
		in.env.NoteWork(in.env.Recorder.Now())
	}
}

func (in *instance) boot(machine host.Machine) {
	in.starting = true
	var v *lazy.Volume
	m := scenario.OnMark(in.env.Server(machine), func(mark string) {
		if mark == "lazy.fetched" {
			in.env.Metrics.Add("demand_fetches", 1)
		}
		in.countTransfer(mark)
		in.reportProgress(v)
	})
	v, err := in.openVolume(m)
	if err != nil {
		m.Exit(err)
	}
	in.reportProgress(v)
	var disk host.Disk = v
	if in.env.Mode == scenario.Checked {
		disk = in.checker.attach(v)
	}
	m.Sleep(in.stopped)
	in.warmUp(m, v, disk)
	in.previous = v
	local.Boot(in.env, scenario.WithDisk(scenario.WithDisk(machine, "wal", disk), "data", disk))
}

// reportProgress sets the gauge of a restored volume. v is nil until it has opened.
func (in *instance) reportProgress(v *lazy.Volume) {
	if v != nil && v.Stats().Chunks > 0 {
		in.env.Gauge(scenario.WriterName, "% loaded", int64(100*v.Stats().Local/v.Stats().Chunks))
	}
}

func (in *instance) openVolume(m host.Machine) (*lazy.Volume, error) {
	disk, store := m.Disk(volumeDisk), lazy.Store{Client: objects.NewClient(m, in.objects)}
	var source lazy.Source = store
	if in.chunks != nil {
		disk, source = in.chunks.attach(disk), notedSource{store, in.chunks}
	}
	v, err := lazy.Open(m, disk, source, in.volume)
	if err != nil {
		return nil, err
	}
	r := m.Rand("lazy.restore", 0)
	restore := v.Stats().Chunks == 0 || r.Chance(in.restorePercent, 100)
	if in.env.Mode&(scenario.Measured|scenario.Long) != 0 {
		restore = m.Boot() == 1 // of the bulk-loaded tables
	}
	if names, err := v.List(); err != nil || len(names) == 0 || !restore {
		return v, err
	}
	snapshot, err := v.Capture()
	if err != nil {
		return nil, err
	}
	manifest, err := roundTrip(snapshot, store)
	for errors.Is(err, objects.ErrUnavailable) {
		manifest, err = roundTrip(snapshot, store)
	}
	if err = errors.Join(err, v.Close()); err != nil {
		return nil, err
	}
	if err := lazy.Restore(disk, manifest); err != nil {
		return nil, err
	}
	m.Mark("lazy.restored")
	return lazy.Open(m, disk, source, in.volume)
}

// roundTrip uploads a snapshot and reads its manifest back, as a new instance would.
func roundTrip(s *lazy.Snapshot, store lazy.Store) (*lazy.Manifest, error) {
	key, err := s.Upload(store)
	if err != nil {
		return nil, err
	}
	return store.GetManifest(key)
}

func targets(uses scenario.Features) scenario.Faults {
	f := local.Faults("lazy", uses)
	// Misdirected reads make object storage report chunks as damaged.
	f.Budget.Claims = append(f.Budget.Claims, faults.Claim{
		Kinds: []faults.Kind{faults.KindMisdirectRead}, On: []string{scenario.MachineOf(storeName) + "/" + storeDisk}})
	f.Target(scenario.WriterName, volumeDisk)
	f.Target(storeName, storeDisk)
	f.TargetClients()
	f.Zones, f.Markers = []string{"a", "b", "c"}, []string{scenario.WriterName}
	f.Config = append(f.Config, scenario.Dims(scenario.Declare(readSettings))...)
	steps := []string{"lazy.snapshot-uploaded", "lazy.restored", "lazy.fetched", "lazy.overwritten", "lazy.data-synced", "lazy.map-synced"}
	f.Marks = append(append(f.Marks, steps...), "lazy.discarded", "lazy.loaded-for-rename")
	f.RequiredMarks = append(append(f.RequiredMarks, steps...), "lazy.filled", "lazy.fetch-shared", "lazy.snapshot-while-loading")
	f.Profile = f.Profile.With(faults.Profile{
		Roles:       []faults.Role{{Hosts: []string{scenario.WriterName}, Leader: true}, {Hosts: []string{storeName}, Marks: []string{"objects."}}},
		Timeouts:    []faults.Timeout{{Default: 200 * time.Millisecond}}, // of an object request
		Transitions: steps,
		Drills: []faults.Drill{{
			Name: "restore", Trigger: faults.ByRestart, Marks: steps, End: "lazy.restored",
			Settings: []faults.Dim{faults.Vary("lazy.restores", "50", "100")},
		}},
	})
	f.AlwaysAimed = true // without a restart there is no restore
	f.Aimed = func(seed uint64) []faults.Step { return append(restarts(seed), storeFault(seed)) }
	return f
}

// storeFault makes object storage fail or stall while it is in use. That is a small
// part of a run, which faults at random times rarely hit.
func storeFault(seed uint64) faults.Step {
	r := host.NewRand(host.RandKey(seed, "lazy", 0, "store fault", 0))
	const half = faults.Million / 2
	kinds := []faults.DiskFaults{{Stall: true}, {EIORead: half, EIOWrite: half}, {MisdirectRead: half}}
	step := faults.Step{Trigger: faults.OnMark(1+r.N(20), "lazy.fetched", scenario.WriterName),
		For: time.Millisecond << r.N(9), Action: faults.Kill{Host: storeName}}
	if r.Chance(1, 3) {
		step.Trigger.Mark, step.Trigger.Host = "objects.put", storeName
	}
	if i := int(r.N(uint64(len(kinds) + 1))); i < len(kinds) {
		step.Action = faults.Disk{Disk: faults.DiskName{Machine: scenario.MachineOf(storeName), Disk: storeDisk}, Faults: kinds[i]}
	}
	return step
}

// restarts stops the writer twice while clients work, so that every run has a restore.
func restarts(seed uint64) (steps []faults.Step) {
	r := host.NewRand(host.RandKey(seed, "lazy", 0, "restarts", 0))
	var flushes uint64
	for range 2 {
		flushes += 4 + r.N(40)
		steps = append(steps, faults.Step{Trigger: faults.OnMark(flushes, "wal.flushed", scenario.WriterName),
			For: time.Millisecond, Action: faults.Kill{Host: scenario.WriterName}})
	}
	return steps
}
