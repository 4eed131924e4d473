package dbrun

import (
	"fmt"
	"slices"

	"tornpage/checkers"
)

// noteOrigins adds to each broken verdict the replayed record that led to it, if one is known.
func (x *checkedRun) noteOrigins(verdicts []checkers.Verdict) {
	for i := range verdicts {
		v := &verdicts[i]
		if v.Result != checkers.Broken || v.Check == "replay" { // that check names the record itself
			continue
		}

		read := x.failedRead(v)
		if c, found := x.findConflict(read, v.Evidence.Key); found {
			v.Evidence.Origin = fmt.Sprintf("at event %d, %s", c.event, c.describe(read.Token))
		}
	}
}

// failedRead returns the server, the snapshot and the end of the read at which a verdict has failed, as far as it says.
func (x *checkedRun) failedRead(v *checkers.Verdict) checkers.Op {
	if v.Check == "reread" {
		return x.reread.failed
	}

	read := checkers.Op{Return: v.Evidence.Event}
	for _, op := range x.Recorder.History.Ops {
		isNamed := slices.Contains(v.Ops, op.ID) && !op.Writes() && op.Return >= read.Return
		if isNamed || op.Return == v.Evidence.Event && op.Token != 0 {
			read = op
		}
	}
	return read
}

// findConflict returns the first removal that has hit a read's snapshot. If the wrong row's key is known, one of that row comes first.
func (x *checkedRun) findConflict(read checkers.Op, key *int64) (first conflict, found bool) {
	for _, c := range x.replay.conflicts {
		switch hitsRead := c.server == read.Host && read.Call <= c.event && c.event <= read.Return && read.Token < c.Horizon; {
		case !hitsRead:
		case key != nil && c.Key == *key:
			return c, true
		case !found:
			first, found = c, true
		}
	}
	return first, found
}
