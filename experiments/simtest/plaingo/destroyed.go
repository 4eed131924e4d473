//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"tornpage/experiments/internal/run"
	"tornpage/experiments/simtest/plaingo/internal/vfs"
)

// tracker follows one client's write through the files of a server, to find the call that erased it.
// It recognizes the value in what the server writes, so it follows a compaction to the new copy.
// If the server encodes its values, it takes all that was written during the operation for the only copy.
type tracker struct {
	isRecognized bool
	copies       []vfs.Range   // that remain
	changes      []*vfs.Change // that wrote a copy, or were made during the operation

	erasure    *vfs.Change // of the latest copy to go
	event      int64
	inRecovery bool // the server was not listening then, or Open had not returned
}

// note takes a change of a range that erases it, or writes data there. match is where the data has the value, or nil.
// It reports whether the change has erased a copy.
func (t *tracker) note(c *vfs.Change, r vfs.Range, isWrite, isDuringOp bool, match []int) (erased bool) {
	if before := len(t.copies); t.isRecognized || !isWrite { // a page that is written again may still have an encoded value
		t.copies = slices.DeleteFunc(t.copies, r.Overlaps)
		erased = len(t.copies) < before
	}

	if match != nil && isDuringOp && !t.isRecognized {
		t.isRecognized, t.copies = true, nil
	}
	switch {
	case match != nil && t.isRecognized:
		r.Start, r.End = r.Start+int64(match[0]), r.Start+int64(match[1])
		t.copies, t.changes = append(t.copies, r), append(t.changes, c)
	case isDuringOp && isWrite && !t.isRecognized:
		t.copies, t.changes = append(t.copies, r), append(t.changes, c)
	case isDuringOp && c.IsName:
		t.changes = append(t.changes, c)
	}
	return erased
}

// explainDestruction names the calls that have erased a lost write from the servers' files. The failed plan must have been rerun last.
func (s *lossSearch) explainDestruction() (lines []string) {
	v, shownAt := s.failed.Worst(), int64(run.ShownAt(s.failed))
	write, key, value := s.world.run.NewestWrite(v.Ops)
	if write == nil {
		return nil
	}

	// A value is a number, which a long one repeats after an "x". A short one is too common to count without its key.
	number, _, _ := strings.Cut(value, "x")
	pattern := regexp.MustCompile(fmt.Sprintf(`\b%s((x%[1]s)+|\b)`, number))
	if key != "" {
		pattern = regexp.MustCompile(fmt.Sprintf(`(?s)%s(\D.{0,64}?\b|\D?)%s((x%[2]s)+|\D|$)`, key, number))
	}

	trackers := make([]tracker, len(s.names))
	s.run(s.failed.Plan, vfs.History{OnChange: func(server string, c *vfs.Change, r vfs.Range, data []byte) {
		changed, event := s.world.server(server), int64(s.world.run.Env.World.Event())
		t := &trackers[changed.index]
		if event <= shownAt && t.note(c, r, data != nil, write.Call <= event && event <= write.Return, pattern.FindIndex(data)) {
			t.erasure, t.event, t.inRecovery = c, event, changed.process != nil && !changed.process.listening
		}
	}}, nil)

	// Under other checks the write need not be lost, and a later one may rightly have replaced it. A recovery serves no such write.
	isLost := v.Check == "durable" || strings.Contains(v.What, "was acknowledged, but")
	for i, t := range trackers {
		// After a missing sync, the recovery that discards the remains of a write is not to blame.
		wasUnsynced := slices.ContainsFunc(t.changes, func(c *vfs.Change) bool { return c.IsLost })
		if t.erasure == nil || len(t.copies) > 0 || wasUnsynced || !isLost && !t.inRecovery {
			continue
		}

		line := fmt.Sprintf("destroyed: the %s on %s erased what op %d had stored, at event %d", t.erasure.What, s.names[i], write.ID, t.event)
		if t.inRecovery {
			line += ", during recovery"
		}
		lines = slices.Concat(lines, []string{line}, describeStack(t.erasure.Stack))
	}
	return lines
}
