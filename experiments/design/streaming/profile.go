package streaming

import (
	"time"

	localdesign "tornpage/experiments/design/local"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// searchProfile describes the design to the correlated strategy.
func searchProfile() faults.Profile {
	return faults.Profile{
		Latency:     time.Millisecond,
		Roles:       []faults.Role{{Hosts: []string{"db", "db2"}, Leader: true}},
		Timeouts:    []faults.Timeout{{Default: 50 * time.Millisecond}}, // heartbeat
		Transitions: []string{"copy.begun", "copy.finished", "copy.promoted", "standby.joined", "standby.copy-sent"},
		Drills: []faults.Drill{{
			Name: "promotion", Trigger: faults.ByRestart, End: "copy.promoted",
			Settings: []faults.Dim{faults.Vary("standby.sync", "on"), faults.Vary("standby.promote", "on"),
				faults.Vary("synchronous-commit", "on")},
		}, {
			Name: "standby restart", Trigger: faults.ByRestart, Hosts: []string{"db2"}, End: "standby.followed",
			Marks: []string{"copy.opened", "standby.followed", "copy.log-flushed", "copy.restartpoint"},
		}, {
			Name: "base backup", Trigger: faults.ByOutage, Hosts: []string{"db2"}, Begins: faults.Timeout{Default: 30 * time.Millisecond},
			Marks: []string{"copy.begun", "standby.copy-sent", "copy.finished"}, End: "copy.finished",
			Settings: []faults.Dim{faults.Vary("standby.sync", "off"), faults.Vary("wal.held", "16KiB"),
				faults.Vary("wal.segment", "16KiB")},
		}, localdesign.ShutdownDrill()},
		Config: []faults.Dim{faults.Vary("disk.profile", "sata-ssd"), faults.Vary("sched.stall", "2ms")},
		Variants: []faults.Variant{{ // This window carries under 1 MB/s: clients need a long timeout.
			Params: []faults.KV{{Key: "timeout", Value: "1500ms"}},
			Config: []faults.KV{{Key: "standby.window", Value: "1KiB"}},
		}, { // After any outage the standby needs a new base backup, which reads a busy writer's pages from its disk.
			Params: []faults.KV{{Key: "think", Value: "1ms"}},
			Config: []faults.KV{
				{Key: "wal.held", Value: "16KiB"}, {Key: "wal.segment", Value: "16KiB"},
				{Key: "disk.cache", Value: "4"}, {Key: "disk.profile", Value: "gp3"},
			},
		}},
	}
}

// commitProfile draws what commits wait for, and whether the standby takes over as soon as the writer fails.
func commitProfile(uses scenario.Features) faults.Profile {
	promote := faults.KV{Key: "standby.promote", Value: "on"}
	synchronous := func(level scenario.CommitLevel, more ...faults.KV) []faults.KV {
		return append(more, faults.KV{Key: "standby.sync", Value: "on"}, faults.KV{Key: "synchronous-commit", Value: string(level)})
	}

	var p faults.Profile
	if uses.Has(scenario.Keys) {
		p.Variants = []faults.Variant{
			// remote_apply is tested only by a read that follows its client's write of the same key.
			{Params: []faults.KV{{Key: "keys", Value: "3"}}, Config: synchronous(scenario.CommitApplied)},
			// Only a key-value history can be checked across the promotion of an asynchronous standby.
			{Config: []faults.KV{promote}},
		}
	}
	p.Variants = append(p.Variants,
		faults.Variant{Config: synchronous(scenario.CommitFlushed, promote)}, faults.Variant{Config: synchronous(scenario.CommitApplied)},
		faults.Variant{Config: synchronous(scenario.CommitWritten)}, faults.Variant{Config: synchronous(scenario.CommitLocal)})
	return p
}

// requireEqualSectors extends the variants that rely on the sector size to the second server. They
// are then not drawn in a hunt that gives it smaller sectors, where they would be unsafe.
func requireEqualSectors(variants []faults.Variant) {
	for i, v := range variants {
		if _, relies := faults.Lookup(v.Config, "disk.sector"); relies {
			variants[i].Config = faults.WithValues(v.Config, faults.KV{Key: "disk.standby.sector", Value: "0"})
		}
	}
}
