package contract

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/simtest/plaingo/internal/call"
)

const feedCheck = "feed"

// Feed is a store whose changes clients watch.
type Feed struct{ Deletes bool }

// watch is a client's view of the feed.
type watch struct {
	running  bool
	position int64 // every change up to this revision has been delivered, or was not asked for
	err      error // that ended the last watch
}

var feedKey = regexp.MustCompile(`^f\d+$`)

// Methods implements Contract.
func (f Feed) Methods() []string {
	if f.Deletes {
		return []string{call.FeedPut, call.FeedDelete, call.Watch}
	}
	return []string{call.FeedPut, call.Watch}
}

// Step implements Contract. Every client writes and watches. It sometimes starts a new watch
// at its position, further back, or after its own write, which a lagging server may not have yet.
func (f Feed) Step(c *Client, r *host.Rand) error {
	calm := c.Env.Quiet()
	method, in := call.FeedDelete, call.Message{Keys: []string{c.drawKey(r, "f")}}
	if !f.Deletes || r.Chance(3, 4) {
		method, in.Values = call.FeedPut, []string{c.newValue()}
	}
	write := c.call(method, in)
	if write.Err != nil {
		return write.Err
	}
	if calm {
		c.catchUp(write)
	} else {
		c.poll(time.Millisecond)
	}
	switch r.N(24) {
	case 0:
		c.watch.running = false
	case 1:
		c.watch = watch{position: int64(r.N(uint64(c.watch.position + 1)))}
	case 2:
		c.watch = watch{position: max(write.Out.Revision, 0)}
	}
	return nil
}

// poll records the changes that have arrived, waiting at most for timeout if there are none.
func (c *Client) poll(timeout time.Duration) {
	w := &c.watch
	if !w.running {
		_, _ = c.Invoke(call.StartWatch, call.Message{Revision: w.position}, timeout) // it cannot fail
	}
	out, err := c.Invoke(call.Watch, call.Message{}, timeout)
	w.running, w.err = err == nil && out.Revision == 0, cmp.Or(err, w.err)
	out.Changes = slices.DeleteFunc(out.Changes, func(c call.Change) bool { return c.Key != "" && !feedKey.MatchString(c.Key) })
	if len(out.Changes) > 0 {
		c.recordCall(call.Watch, call.Message{Revision: w.position}, func() (call.Message, error) { return out, nil })
	}
	w.position = max(w.position, out.Revision)
	for _, change := range out.Changes {
		w.position = max(w.position, change.Revision)
	}
}

// catchUp fails the run unless the client's watch reaches a write within RecoveryTime.
func (c *Client) catchUp(write *Op) {
	arrived := c.Failed(feedCheck) || c.eventually(c.deadline(), func() bool {
		for before := int64(-1); c.watch.position != before && c.watch.position < write.Out.Revision; {
			before = c.watch.position
			c.poll(c.Env.Settings.Timeout)
		}
		return c.watch.position >= write.Out.Revision
	})
	if arrived {
		return
	}
	v := broken(feedCheck, []*Op{write}, "a watch is stuck at revision %d: it has not delivered revision %d after %v without faults",
		c.watch.position, write.Out.Revision, c.RecoveryTime)
	v.Details = []string{"a watch that waits on a dead connection needs a keepalive or a timeout"}
	if !c.watch.running && c.watch.err != nil {
		v.Details = []string{fmt.Sprint("Watch returned: ", c.watch.err)}
	}
	c.FailUnanswered(v)
}

// Audit implements Contract. It writes once more, and watches from the beginning up to that write.
func (Feed) Audit(c *Client) {
	var write *Op
	c.persist(func() error {
		write = c.call(call.FeedPut, call.Message{Keys: []string{"f0"}, Values: []string{c.newValue()}})
		return write.Err
	})
	c.catchUp(write)
}

// Probe implements Contract.
func (f Feed) Probe(c *Client, r *host.Rand) {
	var last *Op
	write := func(method, age string, in func() call.Message) {
		c.require(method+" of "+age, func() error {
			o := c.call(method, in())
			if o.Err == nil && o.Out.Revision > 0 {
				last = o
			}
			return o.Err
		})
	}

	for _, target := range c.drawTargets(r, c.writtenKeys(call.FeedPut)) {
		keys := []string{fmt.Sprint("f", target.key)}
		for _, method := range shuffled(r, []string{call.FeedPut, call.FeedDelete}) {
			if method == call.FeedPut {
				write(method, target.age, func() call.Message {
					return call.Message{Keys: keys, Values: []string{c.probeValue(target.longValue)}}
				})
			} else if f.Deletes {
				write(method, target.age, func() call.Message { return call.Message{Keys: keys} })
			}
		}
	}
	if last != nil && len(c.Failures) == 0 {
		c.catchUp(last)
	}
}

// Check implements Contract.
func (f Feed) Check(run *Run) []checkers.Verdict {
	ops := run.opsOf(f.Methods()...)
	h := feedHistory{writes: filter(ops, call.FeedPut, call.FeedDelete), watches: filter(ops, call.Watch), changes: map[int64]sighting{}}
	watches := countCommitted(h.watches)
	for _, check := range []func() checkers.Verdict{
		h.checkOrder, h.checkSources, h.collectChanges, h.checkRevisions, h.checkComplete, h.checkDeletes, h.checkDeletions,
	} {
		if v := check(); !v.Green() {
			return []checkers.Verdict{v.WithCount(watches, "watch call")}
		}
	}
	return []checkers.Verdict{holds(feedCheck).WithCount(watches, "watch call")}
}

// feedHistory holds the operations of a Feed. The argument of each watch is the client's position before it.
type feedHistory struct {
	writes, watches []*Op
	changes         map[int64]sighting // by revision; filled by collectChanges
}

// sighting is a change, with the write that was acknowledged with it or the watch that delivered it.
type sighting struct {
	call.Change
	op *Op
}

func describeChange(c call.Change) string {
	switch {
	case c.Key == "":
		return fmt.Sprintf("progress to revision %d", c.Revision)
	case c.Value == "":
		return fmt.Sprintf("deletion of %s at revision %d", c.Key, c.Revision)
	}
	return fmt.Sprintf("%s=%s at revision %d", c.Key, short(c.Value), c.Revision)
}

func (h feedHistory) checkOrder() checkers.Verdict {
	for _, o := range h.watches {
		position := o.In.Revision
		for _, c := range o.Out.Changes {
			if c.Key != "" && c.Revision <= position {
				return broken(feedCheck, []*Op{o}, "a watch delivered revision %d when it was already at revision %d", c.Revision, position)
			}
			position = max(position, c.Revision)
		}
	}
	return holds(feedCheck)
}

func (h feedHistory) checkSources() checkers.Verdict {
	written := writers(h.writes)
	for _, o := range h.watches {
		for _, c := range o.Out.Changes {
			deletes := func(w *Op) bool {
				return w.Method == call.FeedDelete && w.In.Keys[0] == c.Key && w.Outcome != checkers.Aborted && w.Call <= o.Return
			}
			if c.Key == "" {
				continue
			}
			if c.Value == "" && !slices.ContainsFunc(h.writes, deletes) {
				return broken("dirty", []*Op{o}, "a watch delivered a deletion of %s, which no client had deleted", c.Key)
			}
			if v := checkSource(o, []string{c.Key}, c.Value, written[c.Value]); !v.Green() {
				return v
			}
		}
	}
	return holds(feedCheck)
}

// collectChanges verifies that all clients agree on the change of each revision, and on the revision of each value.
func (h feedHistory) collectChanges() checkers.Verdict {
	var all []sighting
	for _, o := range h.writes {
		switch {
		case o.committed() && o.Method == call.FeedPut && o.Out.Revision <= 0:
			return broken(feedCheck, []*Op{o}, "%s returned revision %d, but revisions must be positive", o.Method, o.Out.Revision)
		case o.committed() && o.Out.Revision > 0:
			all = append(all, sighting{call.Change{Revision: o.Out.Revision, Key: o.In.Keys[0], Value: cmp.Or(o.In.Values...)}, o})
		}
	}
	for _, o := range h.watches {
		for _, c := range o.Out.Changes {
			if c.Key != "" {
				all = append(all, sighting{c, o})
			}
		}
	}
	byValue := map[string]sighting{}
	for _, s := range all {
		other, known := h.changes[s.Revision]
		if !known && s.Value != "" {
			other, known = byValue[s.Value]
		}
		if !known {
			h.changes[s.Revision], byValue[s.Value] = s, s
		} else if other.Change != s.Change {
			v := broken(feedCheck, []*Op{s.op, other.op}, "clients disagree on revision %d, so a change was lost or repeated", s.Revision)
			v.Details = []string{describeChange(other.Change), describeChange(s.Change)}
			return v
		}
	}
	return holds(feedCheck)
}

// checkRevisions verifies that a write gets a higher revision than those acknowledged before its call.
func (h feedHistory) checkRevisions() checkers.Verdict {
	for i, o := range h.writes {
		for _, earlier := range h.writes[:i] {
			if o.Out.Revision > 0 && earlier.before(o) && earlier.Out.Revision >= o.Out.Revision {
				return broken(feedCheck, []*Op{o, earlier}, "a write got revision %d after revision %d had been acknowledged",
					o.Out.Revision, earlier.Out.Revision)
			}
		}
	}
	return holds(feedCheck)
}

// checkComplete verifies that no watch passed a known change without delivering it.
func (h feedHistory) checkComplete() checkers.Verdict {
	revisions := slices.Sorted(maps.Keys(h.changes))
	for _, o := range h.watches {
		position := o.In.Revision
		for _, c := range o.Out.Changes {
			i, _ := slices.BinarySearch(revisions, position+1)
			if i < len(revisions) && (revisions[i] < c.Revision || revisions[i] == c.Revision && c.Key == "") {
				skipped := h.changes[revisions[i]]
				v := broken(feedCheck, []*Op{o, skipped.op}, "a watch skipped revision %d", skipped.Revision)
				v.Details = []string{fmt.Sprintf("it went from revision %d to %s", position, describeChange(c))}
				return v
			}
			position = max(position, c.Revision)
		}
	}
	return holds(feedCheck)
}

// checkDeletes verifies that a delete finds its key missing only if it can have been.
func (h feedHistory) checkDeletes() checkers.Verdict {
	for _, o := range h.writes {
		if o.Method != call.FeedDelete || !o.committed() || o.Out.Revision != 0 {
			continue
		}
		for _, put := range h.writes {
			if put.Method != call.FeedPut || put.In.Keys[0] != o.In.Keys[0] || !put.before(o) {
				continue
			}
			removes := func(d *Op) bool {
				isLater := d.unknown() || d.committed() && d.Out.Revision > put.Out.Revision
				return d.Method == call.FeedDelete && d.In.Keys[0] == o.In.Keys[0] && d.Call <= o.Return && isLater
			}
			if !slices.ContainsFunc(h.writes, removes) && !h.deletedAfter(o.In.Keys[0], put.Out.Revision) {
				return broken(feedCheck, []*Op{o, put}, "%s found key %s missing, although revision %d had stored it",
					o.Method, o.In.Keys[0], put.Out.Revision)
			}
		}
	}
	return holds(feedCheck)
}

// deletedAfter reports whether a watch has seen a later deletion of a key. A client that repeats
// a delete may see only the answer to its second attempt.
func (h feedHistory) deletedAfter(key string, revision int64) bool {
	for _, s := range h.changes {
		if s.Key == key && s.Value == "" && s.Revision > revision {
			return true
		}
	}
	return false
}

// checkDeletions verifies that each deletion in the feed has a delete of its own.
func (h feedHistory) checkDeletions() checkers.Verdict {
	unmatched := map[string]int{} // by key: deletes whose revision no client has learned
	for _, o := range filter(h.writes, call.FeedDelete) {
		if o.unknown() || o.committed() && o.Out.Revision == 0 {
			unmatched[o.In.Keys[0]]++
		}
	}

	for _, revision := range slices.Sorted(maps.Keys(h.changes)) {
		s := h.changes[revision]
		if s.Value != "" || s.op.Method != call.Watch { // collectChanges prefers the write's own sighting
			continue
		}
		if unmatched[s.Key] == 0 {
			return broken(feedCheck, []*Op{s.op}, "a watch delivered a %s, but every delete of that key has another revision",
				describeChange(s.Change))
		}
		unmatched[s.Key]--
	}
	return holds(feedCheck)
}
