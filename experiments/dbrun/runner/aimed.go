package runner

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"tornpage/engine/page"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/experiments/scenario/protection"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/draw"
)

// buildDesign returns a run that has only the settings and the topology of a plan, as its design
// leaves them. Settings alone would not show that a user's design turns full-page writes off.
func (s Scenario) buildDesign(p faults.Plan) (*dbrun.Run, error) {
	x, err := dbrun.New(s.spec(), p, dbrun.Options{}, scenario.Checked)
	if err == nil {
		x.Topology, err = s.design.Build(x.Env)
	}
	return x, err
}

// exposedServers returns the servers with disks, unless the plan has full-page writes or atomic pages.
func exposedServers(x *dbrun.Run) []scenario.Node {
	disk := &x.Settings.Disk
	hasAtomicPages := disk.TearUnit() >= page.Size && !disk.KillTearsWrites
	if x.Settings.Local.Observe == nil || protection.HasImages(x.Env.Settings) || hasAtomicPages {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(x.Topology.Nodes), func(n scenario.Node) bool { return len(n.Disks) == 0 })
}

// crashWithin returns the steps that crash a server within its nth disk write of a page without an image in the WAL.
func crashWithin(x *dbrun.Run, server string, n uint64, r *draw.Stream) (steps []faults.Step) {
	add := func(a faults.Action) {
		steps = append(steps, faults.Step{Trigger: faults.OnMark(n, sim.MarkIOUnprotected, server), For: 10 * time.Millisecond, Action: a})
	}

	// A kill keeps a prefix of the write, which a power failure seldom does to a journal.
	if r.Chance(2, 3) {
		add(faults.Kill{Host: server})
	} else {
		add(faults.PowerOff{Machine: scenario.MachineOf(server)})
	}

	// Behind a network volume, a mirror or the writer's cache would otherwise complete the write.
	hasVolume := len(exposedServers(x)) < len(x.Topology.Nodes)
	for _, other := range x.Topology.Nodes {
		if hasVolume && other.Name != server {
			add(faults.PowerOff{Machine: scenario.MachineOf(other.Name)})
		}
	}
	return steps
}

// aimAtUnprotectedWrites adds a few crashes within unprotected page writes to most plans. Random crashes seldom meet one.
func aimAtUnprotectedWrites(p faults.Plan, x *dbrun.Run) faults.Plan {
	servers, r := exposedServers(x), draw.New(p.Seed, "unprotected writes")
	if len(servers) == 0 || r.Chance(1, 4) {
		return p
	}

	var steps []faults.Step
	for i := range max(3, 2*len(servers)) {
		steps = append(steps, crashWithin(x, servers[i%len(servers)].Name, 1+r.N(4<<r.N(4)), &r)...)
	}
	p.Steps = append(steps, p.Steps...)
	return p
}

// tearingPlans is the database's run.Plans.TearingPlans. Each plan crashes one server many times, because a tear can be harmless.
func (s Scenario) tearingPlans(p faults.Plan) (plans []faults.Plan) {
	const crashes = 16
	x, err := s.withTableOf(p).buildDesign(p)
	if err != nil || s.ownEngine() {
		return nil // running the plan reports the error
	}

	others := slices.DeleteFunc(slices.Clone(p.Steps), func(step faults.Step) bool { return step.Trigger.Mark == sim.MarkIOUnprotected })
	for _, server := range exposedServers(x) {
		var steps []faults.Step
		r := draw.New(p.Seed, "tearing plan", server.Name)
		for n := range uint64(crashes) {
			steps = append(steps, crashWithin(x, server.Name, 1+n, &r)...)
		}
		plans = append(plans, p.WithSteps(append(steps, others...)))
	}
	return plans
}

// drawRaces adds what a race between readers and cleanup needs, each part in a share of the plans so
// that they also combine: old snapshots, slow clients and long stalls. hotKeys adds the contention.
func (s Scenario) drawRaces(p faults.Plan, x *dbrun.Run) faults.Plan {
	r := draw.New(p.Seed, "races")
	set := func(key string, values ...string) {
		p.Config = faults.WithValues(p.Config, faults.KV{Key: key, Value: values[r.N(uint64(len(values)))]})
	}

	// Shorter stalls are those of designs with checks of response times.
	if x.Settings.Schedule.Stall >= time.Millisecond && r.Chance(1, 2) {
		set("sched.long-stall", "30ms", "100ms")
	}
	if !s.relational || isDraining(p) {
		return p
	}
	if r.Chance(2, 3) {
		set(setting.RereadKey, "2ms", "10ms", "30ms")

		// The first kind of cleanup that meets an old snapshot cancels it, and so hides the others.
		for _, rarer := range []faults.KV{{Key: "heap.lines", Value: "0"}, {Key: "tree.items", Value: "0"}, {Key: "vacuum.nap", Value: "0s"}} {
			if r.Chance(1, 3) {
				set(rarer.Key, rarer.Value)
			}
		}
	}

	// A slow client holds its locks and its snapshot between two statements.
	if replica := x.Topology.Endpoints.Replica; r.Chance(1, 4) && s.custom == nil {
		server := scenario.WriterName
		if replica != "" && r.Chance(3, 4) {
			server = replica
		}
		for worker := 1; worker <= (x.Settings.Clients+1)/2 && worker <= 4; worker++ {
			ends := faults.Ends{From: faults.HostEnd(run.ClientName(worker)), To: faults.HostEnd(server)}
			slow := faults.Link{Ends: ends, Faults: faults.LinkFaults{Delay: 10 * time.Millisecond}}
			p.Steps = slices.Insert(p.Steps, 0, faults.Step{Trigger: faults.At(0), For: time.Second, Action: slow})
		}
	}
	return p
}

// isDraining reports whether a plan already empties its table, as the drill of truncations does.
// Old snapshots and rare vacuums would keep it from completing any.
func isDraining(p faults.Plan) bool {
	_, isSet := faults.Lookup(p.Params, setting.DrainKey)
	return isSet
}

// drawPhases lets the table empty again and again in a share of the plans.
func (s Scenario) drawPhases(p faults.Plan) faults.Plan {
	r := draw.New(p.Seed, "phases")
	if setting.Index(s.workload.Settings, setting.DrainKey) < 0 || isDraining(p) || !s.relational && r.Chance(3, 4) || r.Chance(1, 2) {
		return p
	}

	load := setting.ReadClients(scenario.NewValues(p, nil))
	keys := min(load.Keys, 8<<r.N(3))
	every := max(2*load.Clients, load.Ops/(4+int(r.N(8))))
	p.Params = faults.WithValues(p.Params, faults.KV{Key: setting.DrainKey, Value: strconv.Itoa(every)})
	if !s.relational {
		return p
	}

	// A small table fills and empties quickly, but its rows must span several pages. Old
	// snapshots would keep them, and a slow vacuum gives others time to use the tail.
	p.Params = faults.WithValues(p.Params, faults.KV{Key: "keys", Value: strconv.FormatInt(keys, 10)})
	p.Config = faults.WithValues(p.Config, faults.KV{Key: "heap.lines", Value: strconv.Itoa(2 << r.N(3))})
	if r.Chance(2, 3) {
		p.Config = slices.DeleteFunc(p.Config, func(kv faults.KV) bool { return kv.Key == setting.RereadKey })
	}
	if r.Chance(1, 2) {
		p.Config = faults.WithValues(p.Config, faults.KV{Key: "vacuum.delay", Value: "5ms"}, faults.KV{Key: "vacuum.limit", Value: "5"})
	}
	return p
}

// drawLastingFaults leaves faults that the design serves through in place, in a share of the plans.
// That share is larger the more the design has to do about them.
func (s Scenario) drawLastingFaults(p faults.Plan, space faults.Space, x *dbrun.Run) faults.Plan {
	oneIn := uint64(12)
	if declared := x.Topology.Availability; slices.ContainsFunc(declared, func(t faults.Tolerance) bool { return t.Repair > 0 }) {
		oneIn = 2
	} else if len(declared) > 0 {
		oneIn = 5
	}
	if r := draw.New(p.Seed, "lasting faults"); !r.Chance(1, oneIn) {
		return p
	}

	server := func(e faults.End) []string { return []string{strings.TrimSuffix(e.Name, "-m")} } // these faults name no zone
	patience := x.Spec.Patience() + x.DesignTimers()
	p, isAdded := faults.AddLastingFaults(p, space, x.Availability(), server, patience)
	if !isAdded {
		return p
	}

	// Clients must not all wait for a replica that is gone, nor for a server that nobody restarts.
	if setting.Index(s.design.Settings, "reroute") >= 0 {
		p.Params = faults.WithValues(p.Params, faults.KV{Key: "reroute", Value: "on"})
	}
	p.Config = faults.WithValues([]faults.KV{{Key: "restart.delay", Value: "20ms"}}, p.Config...)
	return p
}

// drawAsyncCommits turns synchronous-commit off in a share of the plans with keys in a table with indexes, if the design
// lists that among its variants. Only then can cleanup meet a commit that is visible but not yet durable.
func (s Scenario) drawAsyncCommits(p faults.Plan) faults.Plan {
	async := []faults.KV{{Key: "synchronous-commit", Value: string(scenario.CommitAsync)}}
	isVariant := slices.ContainsFunc(s.design.Variants, func(variant []faults.KV) bool { return slices.Equal(variant, async) })
	if r := draw.New(p.Seed, "async commits"); isVariant && s.relational && s.checksLostCommits() && r.Chance(1, 4) {
		p.Config = faults.WithValues(p.Config, async...)
	}
	return p
}

// checksLostCommits reports whether the workload can tell the commits that synchronous-commit=off may lose.
func (s Scenario) checksLostCommits() bool {
	return s.workload.ChecksAsyncCommits && setting.Index(s.workload.Settings, "group") >= 0
}

// hotKeys has many clients change few rows, in a pool that holds them all, so that pages fill, split and empty often.
func hotKeys(keys, heapLines, treeItems, vacuumNap string) faults.Variant {
	return faults.Variant{
		Params: []faults.KV{{Key: "keys", Value: keys}, {Key: "clients", Value: "8"}, {Key: "think", Value: "2ms"}, {Key: "timeout", Value: "1500ms"}},
		Config: []faults.KV{
			{Key: "pool.pages", Value: "64"}, {Key: "heap.lines", Value: heapLines}, {Key: "tree.items", Value: treeItems}, {Key: "vacuum.nap", Value: vacuumNap},
		},
	}
}
