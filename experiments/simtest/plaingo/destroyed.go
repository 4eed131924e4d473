//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/simtest/plaingo/internal/vfs"
	"tornpage/sim/simdisk"
)

// tracker follows one client's write through the files of a server, to find the call that erased it.
// It recognizes the value in what the server writes, so it follows a compaction to the new copy.
// If the server encodes its values, it takes all that was written during the operation for a copy.
type tracker struct {
	isRecognized bool
	copies       []vfs.Range   // that remain
	changes      []*vfs.Change // that wrote a copy, or were made during the operation

	laterWrites []laterWrite              // since the operation began, which remain; any may hold an encoded copy
	opStacks    []string                  // of the writes during the operation
	headers     map[*simdisk.Inode]header // of all files

	erasure    *vfs.Change // of the latest copy to go, or nil if that may have been a compaction
	event      int64
	inRecovery bool // the server was not listening then, or Open had not returned
}

// laterWrite is a range that the server wrote after the operation had begun.
type laterWrite struct {
	vfs.Range
	stack string
}

// header is the part of a file that the server wrote first, with no message in between.
type header struct {
	end      int64
	messages int
}

// noteWrite remembers a write for mayBeCompaction.
func (t *tracker) noteWrite(c *vfs.Change, r vfs.Range, hasOpBegun, isDuringOp bool) {
	if h, ok := t.headers[r.File]; !ok || h.messages == c.Messages {
		t.headers[r.File] = header{max(h.end, r.End), c.Messages}
	}
	if hasOpBegun {
		t.laterWrites = append(t.laterWrites, laterWrite{r, c.Stack})
	}
	if isDuringOp {
		t.opStacks = append(t.opStacks, c.Stack)
	}
}

// mayBeCompaction reports whether the server may have saved the value, in a form that is not recognized, before it erased a range.
func (t *tracker) mayBeCompaction(c *vfs.Change, erased vfs.Range) bool {
	// A compaction into another file does not keep a log's older records while it discards the newer ones.
	keepsOlderRecords := strings.HasPrefix(c.What, "truncation") && erased.Start > t.headers[erased.File].end

	return slices.ContainsFunc(t.laterWrites, func(w laterWrite) bool {
		if w.File == erased.File { // the code that stored the value plainly would store a copy plainly too
			return !t.isRecognized || !slices.Contains(t.opStacks, w.stack)
		}
		return !keepsOlderRecords
	})
}

// note takes a change of a range that erases it, or writes data there. match is where the data has the value, or nil.
// It reports whether the change has erased a copy.
func (t *tracker) note(c *vfs.Change, r vfs.Range, isWrite, isDuringOp bool, match []int) (erased bool) {
	t.laterWrites = slices.DeleteFunc(t.laterWrites, func(w laterWrite) bool { return w.File == r.File && r.Start <= w.Start && w.End <= r.End })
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
	for i := range trackers {
		trackers[i].headers = map[*simdisk.Inode]header{}
	}
	s.run(s.failed.Plan, vfs.History{OnChange: func(server string, c *vfs.Change, r vfs.Range, data []byte) {
		changed, event := s.world.server(server), int64(s.world.run.Env.World.Event())
		t, isDuringOp := &trackers[changed.index], write.Call <= event && event <= write.Return
		if event <= shownAt && t.note(c, r, data != nil, isDuringOp, pattern.FindIndex(data)) {
			t.erasure, t.event, t.inRecovery = c, event, changed.process != nil && !changed.process.listening
			if t.mayBeCompaction(c, r) {
				t.erasure = nil
			}
		}
		if data != nil {
			t.noteWrite(c, r, write.Call <= event, isDuringOp)
		}
	}}, nil)

	// Under other checks the write need not be lost, and a later one may rightly have replaced it. A recovery serves no such write.
	isLost := v.Check == "durable" || v.Evidence.LostWrite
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
