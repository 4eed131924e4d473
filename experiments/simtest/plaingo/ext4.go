//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"slices"

	"tornpage/experiments/internal/run"
	"tornpage/experiments/simtest/plaingo/internal/vfs"
	"tornpage/faults"
	"tornpage/sim/simdisk"
)

// ext4Setting makes directory changes persist in order, and with every sync for which ext4 commits them.
const ext4Setting = "fs.ext4"

// commitSetting says which directory changes the sync of a changed file saves under Scenario.JournaledNames.
// With "inode" it saves those up to the file's last change, as ext4 does. Plans of earlier releases lack it, and save "all".
const commitSetting = "fs.commit"

// withSyncRules gives a generated plan the rules for syncs that plans of earlier releases lack.
func (x *simulation) withSyncRules(p faults.Plan) faults.Plan {
	p.Config = faults.WithValues(p.Config, faults.KV{Key: run.SyncErrorsSetting, Value: "file"})
	if x.JournaledNames {
		p.Config = faults.WithValues(p.Config, faults.KV{Key: commitSetting, Value: "inode"})
	}
	return p
}

// withJournal returns the configuration of a file system with the rules that the scenario and the plan select.
func (w *world) withJournal(c vfs.Config) vfs.Config {
	c.Ext4, c.Ordered = w.JournaledNames, w.options.Ext4
	c.Journaled = w.JournaledNames && !w.options.InodeCommits
	c.SharedSyncErrors = w.options.SharedSyncErrors
	return c
}

// tryExt4 returns the line of a report that says whether the failure also happens with ext4Setting.
func (s *lossSearch) tryExt4(losses []loss) string {
	const setting = ext4Setting + "=on"
	p := s.failed.Plan
	p.Config = faults.WithValues(slices.Clone(p.Config), faults.KV{Key: ext4Setting, Value: "on"})

	var needed []vfs.Loss
	for _, l := range losses {
		needed = append(needed, l.Loss)
	}

	// In order, an early and harmless loss takes all later changes with it, which can hide the failure.
	// ext4 may commit its journal at any time, so the second try keeps as much as it can.
	verdict := "ext4: only POSIX allows this; the plan passes with " + setting
	for _, try := range []struct {
		beforePowerFailure func(*vfs.History, *simdisk.Disk)
		condition          string
	}{
		{func(*vfs.History, *simdisk.Disk) {}, ""},
		{func(h *vfs.History, d *simdisk.Disk) { h.CommitBefore(d, needed) }, ", if the journal commits at the right moment"},
	} {
		m, _ := s.run(p, try.beforePowerFailure)
		switch {
		case m != nil && m.Worst().Green():
		case m != nil && m.Worst().Check == s.failed.Worst().Check:
			return "ext4: allows this; the plan also fails with " + setting + try.condition
		default:
			verdict = "ext4: undecided; the plan fails in another way with " + setting
		}
	}
	return verdict
}
