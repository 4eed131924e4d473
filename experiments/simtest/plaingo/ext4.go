//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"slices"

	"tornpage/experiments/internal/run"
	"tornpage/experiments/simtest/plaingo/internal/vfs"
	"tornpage/faults"
)

// commitSetting says which directory changes the sync of a changed file saves under Scenario.JournaledNames.
// Generated plans have "metadata", the rule of ext4. Those of earlier releases save more, with "inode" or the default "all".
const commitSetting = "fs.commit"

// withSyncRules gives a generated plan the rules for syncs that plans of earlier releases lack.
func (x *simulation) withSyncRules(p faults.Plan) faults.Plan {
	p.Config = faults.WithValues(p.Config, faults.KV{Key: run.SyncErrorsSetting, Value: "file"})
	if x.JournaledNames {
		p.Config = faults.WithValues(p.Config, faults.KV{Key: commitSetting, Value: "metadata"})
	}
	return p
}

// withJournal returns the configuration of a file system with the rules that the scenario and the plan select.
func (w *world) withJournal(c vfs.Config) vfs.Config {
	c.Ext4, c.Ordered = w.JournaledNames, w.options.Ext4 || w.Survives == PowerFailuresOnExt4
	if w.JournaledNames && w.Survives != PowerFailuresOnExt4 {
		c.Journaled, c.JournalsOverwrites = w.options.Commit == "all", w.options.Commit == "inode"
	}
	c.SharedSyncErrors = w.options.SharedSyncErrors
	return c
}

// judgeExt4 returns the line of a report that says whether ext4 can lose the blamed changes. Only two of its
// rules prevent a loss: a sync saves the earlier directory changes too, and those persist in order.
func (s *lossSearch) judgeExt4(losses []loss) string {
	some := func(is func(loss) bool) bool { return slices.ContainsFunc(losses, is) }
	s.isSavedOnExt4 = !some(func(l loss) bool { return !l.SavedOnExt4 })

	// Order is no help once a client relies on a change, because ext4 can lose all that follows as well.
	isExposed := some(func(l loss) bool { return !l.IsName || l.Answered && !l.SavedBeforeMessage })
	switch {
	case s.isSavedOnExt4 && isExposed:
		return "ext4: undecided; a later sync saves this change there, but the server has sent a message by then, which may rely on it"
	case s.isSavedOnExt4 || !isExposed && some(func(l loss) bool { return l.OvertakenBy != "" }):
		onExt4 := s.failed.Plan
		onExt4.Config = faults.WithValues(onExt4.Config, faults.KV{Key: "fs.ext4", Value: "on"})
		if !s.passes(onExt4, vfs.History{}, nil) {
			return "ext4: undecided; its rules protect this change, but a rerun with fs.ext4=on did not pass"
		}
		return "ext4: only POSIX allows this; ext4 saves directory changes in order, and with the next fsync of a changed file"
	}
	return "ext4: allows this loss, because no sync has saved the change there either"
}
