//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"slices"

	"tornpage/experiments/simtest/plaingo/internal/vfs"
	"tornpage/faults"
)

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
