package local

import (
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// storageProfile is the search profile of every design that runs engine/local.
func storageProfile() faults.Profile {
	// Without images, neither a power failure nor a kill may tear a page.
	atomicPages := []faults.KV{{Key: "disk.sector", Value: "8192"}, {Key: setting.TornWritesKey, Value: "off"}}
	return faults.Profile{
		Transitions: []string{"recovery.begun", "recovery.redone", "recovery.done", "control.written"},
		Drills: []faults.Drill{
			{Name: "crash recovery", Trigger: faults.ByRestart, End: "recovery.done"},
			{
				Name: "checkpoint", End: "checkpoint.done",
				Marks:    []string{"checkpoint.begun", "checkpoint.pages-written", "checkpoint.logged", "control.written", "checkpoint.done"},
				Settings: []faults.Dim{faults.Vary("checkpoint.records", "10", "20", "40"), faults.Vary("wal.segment", "16KiB", "32KiB")},
			},
		},
		Config: []faults.Dim{
			faults.Vary("checkpoint.records", "10", "20", "2000"),
			faults.Vary("checkpoint.bytes", "32KiB", "256KiB"),
			faults.Vary("checkpoint.time", "20ms", "200ms"),
			faults.Vary("checksums", "off", "off", "on"),
			faults.Vary("wal.segment", "256KiB"),
			faults.Vary("wal.writer-delay", "5ms", "200ms"),
			faults.Vary("redo.pages", "64"),
		},
		Variants: []faults.Variant{
			{Config: []faults.KV{{Key: "checkpoint.records", Value: "2000"}, {Key: "pool.pages", Value: "64"}}}, // the WAL alone holds the changes for long
			{Config: faults.WithValues(atomicPages, faults.KV{Key: "fpw.toggle", Value: "10ms"})},
			{Config: faults.WithValues(atomicPages, faults.KV{Key: "fpw", Value: "off"})},
		},
	}
}

// ShutdownDrill shuts the writer down cleanly, so that it starts without recovery.
func ShutdownDrill() faults.Drill {
	return faults.Drill{
		Name: "clean shutdown", Trigger: faults.ByShutdown, End: scenario.ShutdownMark,
		Marks: []string{scenario.ShutdownBegunMark, "checkpoint.pages-written", "checkpoint.logged", "control.written", scenario.ShutdownMark},
	}
}

// searchProfile describes the design to the correlated strategy.
func searchProfile(uses scenario.Features) faults.Profile {
	p := faults.Profile{
		Roles:  []faults.Role{{Hosts: []string{"db"}, Leader: true}},
		Drills: []faults.Drill{ShutdownDrill()},
		Config: []faults.Dim{faults.Vary("disk.profile", "sata-ssd"), faults.Vary("pool.lasting", "on"), faults.Vary("wal.init-zero", "on")},
	}
	if !uses.Has(scenario.Tables) {
		p.Variants = append(p.Variants, misdirectedReads())
	}
	return p
}

// misdirectedReads has checksums detect reads from the wrong place. As in
// PostgreSQL, a page of zeros passes for a new one, so the table is small enough,
// and the run long enough, to have no holes by the time the faults begin.
func misdirectedReads() faults.Variant {
	return faults.Variant{
		Params: []faults.KV{{Key: "keys", Value: "8"}, {Key: "group", Value: "4"}, {Key: "writes", Value: "80"}, {Key: "ops", Value: "300"}, {Key: "think", Value: "2ms"}},
		Config: []faults.KV{
			{Key: "checksums", Value: "on"}, {Key: "zero-damaged", Value: "off"}, {Key: "pool.pages", Value: "4"},
			{Key: "rows.per-page", Value: "1"}, {Key: "xid.batch", Value: "64"}, {Key: "checkpoint.records", Value: "40"},
		},
		Detects: []faults.Claim{{Kinds: []faults.Kind{faults.KindMisdirectRead}, On: []string{"db-m/data"}}},
	}
}
