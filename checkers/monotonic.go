package checkers

import "slices"

const monotonicCheck = "monotonic-replicas"

// workerKey is a key, by its number in the index, as one worker sees it.
type workerKey struct {
	worker int
	key    int32
}

// monotonicReplicas checks that no worker reads an older value from a replica than it has read from any
// replica before. Unlike a session, a worker outlives its connections, so this spans restarts and
// changes of replica. Only reads that follow one of those count as judged.
func (c *Checker) monotonicReplicas() Verdict {
	newest := map[workerKey]int32{} // the read with the latest snapshot
	judged := 0
	for _, i := range c.x.byCall {
		o := &c.x.h.Ops[i]
		_, onWriter := c.x.opened[hostBootKey{o.Host, o.Boot}] // the replica was promoted
		if o.Outcome != Committed || o.Kind != View || onWriter {
			continue
		}

		changedReplica := false
		for n, k := range c.x.keysOf(i) {
			slot := workerKey{o.Worker, k}
			j, hasRead := newest[slot]
			if !hasRead {
				newest[slot] = i
				continue
			}

			earlier := &c.x.h.Ops[j]
			changedReplica = changedReplica || earlier.Host != o.Host || earlier.Boot != o.Boot
			if o.Token >= earlier.Token {
				newest[slot] = i
				continue
			}

			// An older snapshot is a violation only if the client can tell. Recorded histories may lack
			// workers, so that reads overlap.
			had := earlier.Results[slices.Index(c.x.keysOf(j), k)]
			if got := o.Results[n]; got != had && earlier.Return <= o.Call {
				return broken(monotonicCheck, c.identities(i, j, c.x.writerOf(k, had), c.x.writerOf(k, got)),
					"%s read %s from key %d on %s, although its worker had read the newer %s on %s in %s",
					c.describe(i), value(got), c.x.name[k], o.Host, value(had), earlier.Host, c.describe(j)).
					onKey(c.x.name[k]).WithCount(judged+1, "read")
			}
		}
		if changedReplica {
			judged++
		}
	}
	return holds(monotonicCheck).WithCount(judged, "read")
}
