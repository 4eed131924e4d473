// Package doublewrite is the local design with a double-write buffer in place of
// full-page writes. It uses only what an outside module can; see docs/prototyping.md.
package doublewrite

import (
	"slices"

	"tornpage/engine/doublewrite"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/experiments/design/local"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// Design returns the design.
func Design() scenario.Design { return Except(nil) }

// Except returns the design with a buffer that some pages bypass, such as those of (*page.Page).IsIndex.
// Protect them with local.WithImagePolicy, and rename the result.
func Except(bypasses func(*page.Page) bool) scenario.Design {
	d := local.Design()
	d.Name, d.About = "doublewrite", "one writer whose pages go through a double-write buffer, without full-page writes (InnoDB)"
	d.Settings = slices.DeleteFunc(scenario.LocalSettings(), func(s scenario.Setting) bool { return configuresImages(s.Key) })
	d.Settings = append(d.Settings, scenario.Declare(readRing)...)
	d.Build, d.Faults = build, drawnFaults
	d.Estimate.Design, d.Variants = d.Name, nil
	d.ModelledOn = map[string]string{d.Name: "InnoDB's double write"}

	return scenario.WrapDisk(d, "data", func(env *scenario.Env, m host.Machine, data host.Disk) (host.Disk, error) {
		ring := readRing(env.Values)
		ring.Bypasses = bypasses
		return doublewrite.OpenRing(m, data, ring)
	})
}

func readRing(v *scenario.Values) doublewrite.Config {
	pages := v.Config("doublewrite.pages", "pages per batch of the double-write buffer").
		Draw("4", "1", "16").Measured("128").Runtime().Unscaled().Int(4, 1, 1024)
	batches := v.Config("doublewrite.batches", "batches in the double-write ring; data files are synced when half are in use").
		Sometimes("1", "2", "16").Measured("64").Runtime().ScaledTo(2).Int(4, 1, 4096)
	return doublewrite.Config{BatchPages: int(pages), Batches: int(batches)}
}

func build(env *scenario.Env) (scenario.Topology, error) {
	env.Settings.Local.FullPageWrites = env.Settings.Local.NewImagePolicy != nil // only a policy logs images
	t := local.Topology(env, func(m host.Machine) { local.Boot(env, m) })
	t.WAL.IfRecognized, t.Guarantees = false, scenario.StandardGuarantees
	return t, nil
}

func drawnFaults(uses scenario.Features) scenario.Faults {
	f := local.Design().Faults(uses)
	f.Budget.Storage = "doublewrite"
	f.Config = slices.DeleteFunc(f.Config, func(d faults.Dim) bool { return configuresImages(d.Key) })
	f.Config = append(f.Config, scenario.Dims(scenario.Declare(readRing))...)
	f.Marks = append(f.Marks, "doublewrite.buffered", "doublewrite.written")
	f.Profile = f.Profile.With(faults.Profile{
		Transitions: []string{"doublewrite.buffered", "doublewrite.header-written", "doublewrite.wrapped", "doublewrite.restored"},
		Config:      []faults.Dim{faults.Vary("doublewrite.batches", "1", "2", "16")},
	})
	f.RequiredMarks = []string{"doublewrite.written", "doublewrite.restored", "checkpoint.done", "recovery.done"}
	return f
}

// configuresImages reports whether a setting is about full-page writes.
func configuresImages(key string) bool {
	return key == "fpw" || key == "fpw.toggle" || key == "wal.compression"
}
