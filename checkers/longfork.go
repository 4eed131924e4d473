package checkers

import (
	"fmt"
	"slices"
	"sort"

	"tornpage/internal/format"
)

// LongFork is the Evidence.Anomaly of two reads that see two commits in opposite orders. Verdict.Ops
// then has the read on the writer, the read on the replica, the earlier commit and the later one.
const LongFork = "long fork"

// longFork has the four operations of one, as LongFork lists them, and the two keys.
type longFork struct {
	writerRead, replicaRead, first, second int32
	firstKey, secondKey                    int32
}

// findFork looks for two commits of which a read on the writer shows only the later one, and a read on a replica only the earlier one.
func (p *viewReplay) findFork(read int32) (longFork, bool) {
	c := p.Checker
	keys, results := c.x.keysOf(read), c.x.h.Ops[read].Results
	for n, firstKey := range keys {
		first := &p.keys[firstKey]
		if first.lsn == 0 || results[n] == first.value {
			continue
		}
		from := sort.Search(len(p.order), func(i int) bool { return p.order[i].lsn >= first.lsn })

		for m, secondKey := range keys {
			second := &p.keys[secondKey]
			if results[m] != second.value {
				continue
			}
			for _, at := range p.order[from:] {
				if at.lsn >= second.lsn {
					break
				}
				atFirst, readsFirst := c.viewed(at.i, firstKey)
				atSecond, readsSecond := c.viewed(at.i, secondKey)
				if readsFirst && readsSecond && atFirst == first.value && atSecond != second.value {
					return longFork{read, at.i, first.writer, second.writer, firstKey, secondKey}, true
				}
			}
		}
	}
	return longFork{}, false
}

// viewed returns what an operation saw at a key, if it is a view of that key.
func (c *Checker) viewed(i, key int32) (val uint64, ok bool) {
	n := slices.Index(c.x.keysOf(i), key)
	if o := &c.x.h.Ops[i]; o.Kind == View && n >= 0 {
		return o.Results[n], true
	}
	return 0, false
}

// judgeForks returns the verdict of "views" if nothing is wrong besides the long forks that the replay has found.
func (c *Checker) judgeForks() Verdict {
	forks := c.pre.forks
	if len(forks) == 0 {
		return holds(viewsCheck)
	}

	f := forks[0]
	v := broken(viewsCheck, c.identities(f.writerRead, f.replicaRead, f.first, f.second),
		"long fork: a replica showed the commit at %v without the one at %v, and the writer the second without the first",
		c.x.lsnOf[f.first], c.x.lsnOf[f.second])
	v.Evidence.Anomaly = LongFork
	v.Details = []string{
		fmt.Sprintf("first commit: %s, seen at key %d by %s", c.describe(f.first), c.x.name[f.firstKey], c.describe(f.replicaRead)),
		fmt.Sprintf("second commit: %s, seen at key %d by %s", c.describe(f.second), c.x.name[f.secondKey], c.describe(f.writerRead)),
	}

	if c.x.h.Contract.LongForks {
		v.Result, v.Evidence.Excused = Holds, len(forks)
		v.Evidence.Event = max(c.x.h.Ops[f.writerRead].Return, c.x.h.Ops[f.replicaRead].Return)
		v.What = fmt.Sprintf("except for %s between the writer and a replica", format.Plural(len(forks), "long fork"))
	}
	return v
}
