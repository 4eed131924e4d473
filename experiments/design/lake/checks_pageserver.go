package lake

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/lake"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// observedIndex is the index of a shard's newest owner. Checking that its objects
// exist needs no crash; the local cache would otherwise hide a missing one.
type observedIndex struct {
	generation uint64
	keys       []string
}

func (c *checker) layerUploaded(key string, _ int) { c.objects[key] = true }

func (c *checker) indexChanged(shard uint32, generation uint64, keys []string) {
	if generation < c.indexes[shard].generation {
		return
	}
	c.indexes[shard] = observedIndex{generation, slices.Clone(keys)}
	if i := slices.IndexFunc(keys, func(key string) bool { return !c.objects[key] }); i >= 0 {
		c.fail(checkRetention, lake.Main, "the index of generation %d refers to %s, which is not in the object store", generation, keys[i])
	}
}

// indexCovers verifies that a shard's layers reach the GC cutoff. The WAL below it
// may be gone, so the shard could not rebuild what it lacks.
func (c *checker) indexCovers(shard uint32, generation uint64, id lake.TimelineID, lsn wal.LSN) {
	l := c.log(id)
	l.uploaded[shard] = max(l.uploaded[shard], lsn)
	if cutoff := l.cutoff; lsn < cutoff && generation == c.indexes[shard].generation {
		c.fail(checkRetention, id, "the layers of shard %d in generation %d end at %v, below the GC cutoff %v", shard, generation, lsn, cutoff)
	}
}

func (c *checker) uploadAccepted(shard uint32, id lake.TimelineID, lsn wal.LSN) {
	if uploaded := c.log(id).uploaded[shard]; lsn > uploaded {
		c.fail(checkRetention, id, "shard %d reported layers up to %v as uploaded, but its index ends at %v", shard, lsn, uploaded)
	}
	if reported := c.log(id).reported[shard]; lsn > reported { // rule L7
		c.fail(checkRetention, id, "the controller takes shard %d to be uploaded up to %v, but its current owner has reported only %v", shard, lsn, reported)
	}
}

func (c *checker) objectDeleted(shard uint32, key string) {
	delete(c.objects, key)
	if index := c.indexes[shard]; slices.Contains(index.keys, key) {
		c.fail(checkRetention, lake.Main, "%s was deleted while the index of generation %d referred to it", key, index.generation)
	}
}

// pageRequested verifies that a read waits for the page's last change or truncation (rule L11).
// The result alone would show a mistake only while the pageserver lags.
func (c *checker) pageRequested(timeline lake.TimelineID, id page.ID, notModifiedSince, lsn wal.LSN) {
	if last := c.lastWritten[id]; timeline == lake.Main && notModifiedSince < last && last <= lsn {
		c.fail(checkRetention, timeline, "the writer asks for %v as unchanged since %v, but it was last written at %v", id, notModifiedSince, last)
	}
}

// lsnRange holds where a transaction's first and last records begin.
type lsnRange struct{ first, last wal.LSN }

// replicaStart is a basebackup of the main timeline.
type replicaStart struct {
	lsn     wal.LSN
	running engine.Running
}

func (c *checker) noteTransaction(lsn wal.LSN, header []byte) {
	if xid := binary.LittleEndian.Uint32(header[4:]); xid != 0 {
		r := c.transactions[xid]
		c.transactions[xid] = lsnRange{min(cmp.Or(r.first, lsn), lsn), max(r.last, lsn)}
	}
}

// finish checks that each basebackup listed the transactions with records on both
// sides of its LSN, and returns all verdicts.
func (c *checker) finish() []checkers.Verdict {
	for _, xid := range slices.Sorted(maps.Keys(c.transactions)) {
		r := c.transactions[xid]
		for _, s := range c.starts {
			if r.first < s.lsn && s.lsn <= r.last && !slices.Contains(s.running.XIDs, xid) {
				c.fail(checkLogs, lake.Main, "the basebackup at %v omitted transaction %d, which has records from %v to %v", s.lsn, xid, r.first, r.last)
			}
		}
	}

	var verdicts []checkers.Verdict
	for _, each := range checkUnits {
		if each.check != checkChains || c.cfg.ImagePolicy == nil { // only the threshold promises a bound
			verdicts = append(verdicts, c.checks[each.check].Verdict())
		}
	}
	return append(verdicts, c.service.Verdict())
}
