package quorum

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/quorum"
	"tornpage/engine/quorum/member"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/format"
)

const (
	rebuildKey   = "quorum.rebuild"
	metadataName = "metadata" // the object store that has the volume's register
	controlZone  = "control"

	longestAwaitedRebuild = 30 * time.Second // a run's time limits grow with quorum.rebuild up to this value
)

// storageMonitors run beside the metadata store, outside the zones of the storage nodes.
var storageMonitors = []string{"repair", "repair2"}

// readRebuild counts as a runtime setting because a bulk load runs without the monitor. Turning
// it off is not safe, but only serve reopens data under other settings, and it has no monitor.
// The default outlasts the outages of a short plan, which thus show their stall.
func readRebuild(v *scenario.Values) time.Duration {
	return v.Config(rebuildKey, "silence after which a storage monitor restores a lost write quorum, or replaces segments without a writer; 0: no monitor").
		NetworkTimeout().Runtime().Measured("10s").Unscaled().Duration(time.Second, 0, 24*time.Hour)
}

// checkRebuild refuses the storage monitor under serve.
func checkRebuild(env *scenario.Env) error {
	if env.Mode != scenario.Served || !env.Values.Given(rebuildKey) || readRebuild(env.Values) == 0 {
		return nil
	}
	return &faults.SettingError{Line: "config", Key: rebuildKey, Err: errors.New("serve has no storage monitor; leave the setting out, or use run or study")}
}

// addStorageMonitors adds the monitors and their register to a volume that has quorum.rebuild.
func (v *volume) addStorageMonitors(t *scenario.Topology) {
	env, cfg := v.env, v.settings.quorum
	if cfg.Rebuild == 0 {
		return
	}

	// A rebuild fences the writer, whose process then exits.
	if !env.Values.Given("restart.delay") {
		env.Hardware.RestartDelay = 20 * time.Millisecond
	}

	if wait := min(cfg.Rebuild, longestAwaitedRebuild); v.hasOutageOf(wait) {
		t.Timers += wait

		// The run restarts everything at its horizon. Nodes that a plan never restarts must stay down until after their repair.
		if _, ends := env.Plan.QuietAt(); !ends && env.Mode == scenario.Checked && !env.Values.GivenParam("horizon") {
			env.Settings.Horizon += run.LengthOf(env.Plan) + 3*wait
		}
	}

	t.Nodes = append(t.Nodes, objectStore(env, metadataName, controlZone, func(m host.Machine) {
		objects.Run(v.protocol.watchRegister(m), cfg.Node.Register)
	}))
	for _, name := range storageMonitors {
		t.Nodes = append(t.Nodes, env.StorageNode(name, controlZone, func(m host.Machine) {
			monitor := quorum.Monitor{Config: cfg}
			monitor.Report = func(e quorum.RebuildEvent) {
				env.Recorder.Narrative.Intervened(name, describeRebuild(e, v.settings.quorums.reads.smallest))
			}
			monitor.Run(env.Server(m))
		}))
	}
}

// hasOutageOf reports whether the plan has a fault of a storage node or a zone that lasts so long.
// Other plans need no time for a rebuild, and keep the usual limits.
func (v *volume) hasOutageOf(length time.Duration) bool {
	isStorage := func(name string) bool {
		return slices.Contains(zoneNames(v.settings.quorums.zones), name) ||
			slices.ContainsFunc(v.settings.quorum.Node.Nodes, func(n string) bool { return name == n || name == scenario.MachineOf(n) })
	}

	return slices.ContainsFunc(v.env.Plan.Steps, func(s faults.Step) bool {
		target := faults.Describe(s.Action).Target
		return faults.Lasting(s.Action) && (s.For == 0 || s.For >= length) && (isStorage(target.On.Name) || isStorage(target.Peer.Name))
	})
}

// describeRebuild says what a storage monitor did, with the details after a colon. needed is the smallest read quorum.
func describeRebuild(e quorum.RebuildEvent, needed int) string {
	copies, spares := listNodes(e.Copies), listNodes(e.Spares)

	switch {
	case e.Step == quorum.RebuildBegun:
		return fmt.Sprintf("began to fill %s to rebuild the write quorum: it had fenced any writer, and found copies on %s", spares, copies)
	case e.Step == quorum.RebuildPublished:
		return "restored the write quorum with " + spares
	case e.Step == quorum.RegisterUnreachable:
		return fmt.Sprintf("could not read %s to rebuild the write quorum: that store decides who the members are", metadataName)
	case e.Step == quorum.AttemptFailed:
		return "failed to repair the volume: " + e.Err.Error()
	case e.Step == quorum.NoSpare:
		return "found no spare node to rebuild the write quorum"
	case len(e.Copies) < needed:
		return fmt.Sprintf("found too few copies (%s) to rebuild the write quorum: it takes %d to find every commit, so it waited", cmp.Or(copies, "none"), needed)
	}
	return fmt.Sprintf("could not rebuild the write quorum from %s", copies)
}

func listNodes(nodes []member.Node) string {
	var names []string
	for _, n := range slices.Compact(slices.Sorted(slices.Values(nodes))) {
		names = append(names, nodeName(int(n)+1))
	}
	return format.List(names)
}

// rebuildLayout leaves most plans the default storage monitor.
var rebuildLayout = faults.Vary(rebuildKey, "1s", "1s", "1s", "1s", "1s", "1s", "0s", "100ms")

var rebuildMarks = []string{"rebuild.reserved", "rebuild.filling", "rebuild.published", "rebuild.replacing"}

// targetStorageMonitors extends the faults to the monitors and the register of a layout that has them.
func targetStorageMonitors(rebuild time.Duration, f *scenario.Faults) {
	if rebuild == 0 {
		return
	}

	f.Target(metadataName, storeDisk)
	for _, name := range storageMonitors {
		f.Target(name)
	}
	f.Markers = append(append(f.Markers, metadataName), storageMonitors...)

	f.Profile = f.Profile.With(faults.Profile{
		Roles:    []faults.Role{{Hosts: storageMonitors, Marks: rebuildMarks}, {Hosts: []string{metadataName}}},
		Timeouts: []faults.Timeout{{Default: rebuild}}, Transitions: rebuildMarks,
	})
}
