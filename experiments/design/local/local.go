package local

import (
	"tornpage/engine"
	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/experiments/design/internal/diskcheck"
	"tornpage/experiments/scenario"
	"tornpage/experiments/scenario/protection"
	"tornpage/faults"
)

// RecoveredMark is reached when redo has found the end of the log.
const RecoveredMark = "recovery.redone"

// Design returns the design. To try a variant, replace its Name and Build and
// call Boot on a machine with wrapped disks, or Env.Writer with your own storage.
func Design() scenario.Design {
	return scenario.Design{
		Name: "local", About: "one writer on its own disks (PostgreSQL)",
		Checks: []scenario.Check{{Name: "checkpoints", Rule: "a completed checkpoint has synced every earlier page change, and each page write has an image", Violation: "A checkpoint or a page write broke a rule that recovery depends on."}},
		Marks:  Marks(),
		Offers: scenario.ComputeFeatures, Settings: append(scenario.LocalSettings(), protection.Settings()...), Faults: targets,
		Estimate: scenario.EstimateTerms{Design: "local", Commit: scenario.LocalFlush},
		Variants: [][]faults.KV{
			{{Key: "synchronous-commit", Value: string(scenario.CommitAsync)}},
			{{Key: "fpw", Value: "off"}, {Key: "checksums", Value: "on"}},
			{{Key: "fpw", Value: "off"}, {Key: "checksums", Value: "off"}},
		},
		ModelledOn: map[string]string{
			"local":                        "PostgreSQL, one server",
			"local synchronous-commit=off": "PostgreSQL, one server",
			"local fpw=off checksums=on":   "PostgreSQL, one server",
			"local fpw=off checksums=off":  "PostgreSQL, one server",
		},
		CellNotes: []scenario.CellNote{{Row: "local fpw=off checksums=on", Guarantees: scenario.Linearizable,
			Text: "Only because checksums make the server refuse a torn page. PostgreSQL 15 has them off by default."}},
		Build: func(env *scenario.Env) (scenario.Topology, error) {
			t := Topology(env, func(m host.Machine) { Boot(env, m) })
			t.WAL.IfRecognized = false

			chosen := protection.Read(env.Values)
			chosen.SetImages(env)
			return t, chosen.Protect(env, &t.Nodes[0])
		},
	}
}

// Topology returns a single writer with the disks "wal" and "data", under the design's checks.
//
// A variant that breaks one of their rules on purpose turns it off afterwards: "synced" by setting
// the topology's WAL to nil, and "checkpoints" and "crash-safe" by setting env.Settings.Local.Observe to nil.
func Topology(env *scenario.Env, boot func(host.Machine)) scenario.Topology {
	t := scenario.Topology{
		Nodes: []scenario.Node{env.ComputeNode(scenario.WriterName, "a", boot, "wal", "data")},
		WAL:   scenario.SyncedOn(1, "wal"), Guarantees: protection.Guarantees(env),
	}
	t.WAL.IfRecognized = true // a variant may encode its WAL, or keep it elsewhere

	diskcheck.Add(env, &t)
	return t
}

// Boot runs a writer on the disks of m.
func Boot(env *scenario.Env, m host.Machine) {
	env.Writer(m, RecoveredMark, func(m host.Machine, eng *compute.Engine) engine.Storage {
		storage := local.New(m, env.Settings.Local, eng.Pool())
		protection.StartBackup(env, m, eng, storage)
		return storage
	})
}

func targets(uses scenario.Features) scenario.Faults {
	f := Faults("local", uses)
	f.Profile = f.Profile.With(searchProfile(uses))
	f.Target(scenario.WriterName, "wal", "data")
	f.TargetClients()
	f.Zones, f.Markers = []string{"a", "c"}, []string{scenario.WriterName}
	return f
}

// Faults returns the budget, marks and drawn settings of engine/local, without
// targets, for a design that builds on it.
func Faults(design string, uses scenario.Features) (f scenario.Faults) {
	budget := faults.LocalBudget()
	budget.Storage = design
	f.Budget, f.Kinds = &budget, scenario.ConnectionFaults()
	f.Profile = storageProfile()
	f.Marks, f.RequiredMarks = crashMarks(uses), requiredMarks(uses)
	f.DisabledMarks = map[faults.KV][]string{
		{Key: "fpw", Value: "off"}:             {"wal.image-compressed"},
		{Key: "wal.compression", Value: "off"}: {"wal.image-compressed"},
	}
	f.Config = scenario.Dims(scenario.LocalSettings(), scenario.Common("disk.sector", "disk.cache", "disk.profile"))
	if uses.Has(scenario.Tables) {
		// With a pool of a few pages, a run on slower disks only waits for reads.
		f.Config[len(f.Config)-1].Values = []string{"fast", "nvme"}
	}
	return f
}
