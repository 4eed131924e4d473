package lake

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/lake"
	"tornpage/engine/lake/config"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/timing"
	"tornpage/experiments/design/internal/violation"
	"tornpage/experiments/scenario"
)

// The design's own checks.
const (
	checkElections = "elections"    // one winner per term, who has everything committed in earlier terms
	checkMap       = "cluster-map"  // the controller publishes only stored maps, and changes members jointly
	checkLogs      = "log-matching" // all agree on committed WAL
	checkBranches  = "branches"     // a timeline shows its own writes and its ancestors' up to the branch point
	checkRetention = "retention"    // retained history stays readable, and the cutoff honours horizons and leases
	checkChains    = "chains"       // with image pushdown, a read replays fewer than 2K deltas
	checkCopies    = "wal-copies"   // every member catches up once the faults end
)

// checkUnits lists the checks in the order of their verdicts, with what each counts.
var checkUnits = []struct{ check, unit string }{
	{checkElections, "election"}, {checkMap, "map"}, {checkLogs, "WAL record"}, {checkBranches, "page read"},
	{checkRetention, "page read"}, {checkChains, "page read"}, {checkCopies, "safekeeper"},
}

// checker verifies the events of a deployment as they happen.
type checker struct {
	env          *scenario.Env
	cfg          lake.Config
	checks       map[string]*violation.First
	objects      map[string]bool          // layer objects in the store
	indexes      map[uint32]observedIndex // by shard, of its newest generation
	transactions map[uint32]lsnRange      // on the main timeline
	starts       []replicaStart
	lastWritten  map[page.ID]wal.LSN // of the pages that the writer is reading, when it began to
	logs         map[lake.TimelineID]*observedLog
	journals     map[string]*journalModel // by safekeeper
	service      *timing.CallChecker
	record       wal.Record // being routed
	mapModel
}

// observedLog is what the events have shown of one timeline.
type observedLog struct {
	terms       []observedTerm
	checksums   map[wal.LSN]uint32       // of committed records
	routed      map[wal.LSN]routedRecord // the same, with several shards
	commitLSN   wal.LSN
	commits     []timedLSN
	safekeepers map[string]wal.LSN                // their commit LSNs
	leases      map[uint64]timedLSN               // by holder
	replied     map[uint64]config.SafekeeperState // by copy
	uploaded    []wal.LSN                         // by shard: the highest LSN that an index has covered
	start       wal.LSN                           // of the timeline
	cutoff      wal.LSN                           // the highest ever chosen

	reported    []wal.LSN  // by shard: the highest uploaded LSN that a current owner has reported
	archivedLSN wal.LSN    // the archive has no gap below
	archive     []lsnRange // segments beyond that
	deleting    bool
	consensusLog
}

type observedTerm struct {
	term             uint64
	start, committed wal.LSN
}

type timedLSN struct {
	at  time.Duration
	lsn wal.LSN
}

func newChecker(env *scenario.Env, cfg lake.Config) *checker {
	c := &checker{
		env: env, cfg: cfg, logs: map[lake.TimelineID]*observedLog{}, journals: map[string]*journalModel{},
		objects: map[string]bool{}, indexes: map[uint32]observedIndex{}, transactions: map[uint32]lsnRange{},
		checks: map[string]*violation.First{}, lastWritten: map[page.ID]wal.LSN{},
	}
	for _, each := range checkUnits {
		c.checks[each.check] = violation.NewFirst(env, each.check, each.unit)
	}
	c.service = timing.NewCallChecker(env, c.commitObligation())
	return c
}

func (c *checker) events() config.Events {
	return config.Events{
		Elected: c.elected, Committed: c.committed, SafekeeperCommitted: c.safekeeperCommitted,
		SafekeeperReplied: c.safekeeperReplied, SafekeeperRestarted: c.safekeeperRestarted,
		PageRequested: c.pageRequested, PageServed: c.pageServed, LeaseGranted: c.leaseGranted, CutoffChosen: c.cutoffChosen,
		LayerUploaded: c.layerUploaded, IndexChanged: c.indexChanged, IndexCovers: c.indexCovers,
		UploadAccepted: c.uploadAccepted, ObjectDeleted: c.objectDeleted, VersionStored: chainGauge(c.env),
	}
}

// fail records the first violation of a check.
func (c *checker) fail(check string, id lake.TimelineID, format string, args ...any) {
	c.checks[check].FailWith(checkers.Evidence{TimedOut: check == checkCopies}, "on timeline %d, %s", id, fmt.Sprintf(format, args...))
}

// failPage is like fail for a page that differs from the page oracle's, and keeps
// the evidence of the oracle's verdict.
func (c *checker) failPage(check string, id lake.TimelineID, prefix string, found checkers.Verdict) {
	c.checks[check].FailWith(found.Evidence, "on timeline %d, %s%s", id, prefix, found.What)
}

func (c *checker) log(id lake.TimelineID) *observedLog {
	if c.logs[id] == nil {
		c.logs[id] = &observedLog{
			checksums: map[wal.LSN]uint32{}, routed: map[wal.LSN]routedRecord{}, safekeepers: map[string]wal.LSN{}, leases: map[uint64]timedLSN{},
			replied: map[uint64]config.SafekeeperState{}, uploaded: make([]wal.LSN, max(1, c.cfg.Shards)),
			reported: make([]wal.LSN, max(1, c.cfg.Shards)), consensusLog: newConsensusLog(),
		}
	}
	return c.logs[id]
}

func (c *checker) elected(id lake.TimelineID, term uint64, start wal.LSN) {
	c.checks[checkElections].Count(1)
	l := c.log(id)
	for _, other := range l.terms {
		if other.term <= term && other.committed > start {
			c.fail(checkElections, id, "term %d starts at %v, but term %d had committed up to %v", term, start, other.term, other.committed)
		} else if other.term == term {
			c.fail(checkElections, id, "two computes won term %d", term)
		}
	}
	l.terms = append(l.terms, observedTerm{term: term, start: start})
}

func (c *checker) committed(id lake.TimelineID, term uint64, from wal.LSN, records []byte) {
	l, end := c.log(id), from+wal.LSN(len(records))
	for i, other := range l.terms {
		if other.term == term {
			l.terms[i].committed = end
		} else if other.term > term && end > other.start {
			c.fail(checkElections, id, "term %d committed up to %v after term %d had started at %v", term, end, other.term, other.start)
		}
	}
	if end > l.commitLSN {
		l.commitLSN, l.commits = end, append(l.commits, timedLSN{c.env.World.Now(), end})
	}
	c.requireQuorum(id, term, end)
	c.matchRecords("the compute", id, from, records)
}

func (c *checker) safekeeperCommitted(node string, id lake.TimelineID, from wal.LSN, records []byte) {
	l, end := c.log(id), from+wal.LSN(len(records))
	if end > l.commitLSN {
		c.fail(checkLogs, id, "%s regards %v as committed, but computes have committed only up to %v", node, end, l.commitLSN)
	}
	l.safekeepers[node] = end
	c.matchRecords(node, id, from, records)
}

// matchRecords compares committed records with those first reported at their LSNs.
func (c *checker) matchRecords(who string, id lake.TimelineID, lsn wal.LSN, records []byte) {
	checksums, matching := c.log(id).checksums, c.checks[checkLogs]
	for len(records) >= wal.RecordHeader {
		length, sum := wal.HeaderSum(records)
		padded := (uint64(length) + 7) &^ 7
		if length < wal.RecordHeader || padded > uint64(len(records)) {
			break
		}
		matching.Count(1)
		if first, ok := checksums[lsn]; !ok {
			checksums[lsn] = sum
			if id == lake.Main {
				c.noteTransaction(lsn, records)
			}
			if c.cfg.Shards > 1 {
				c.routeRecord(id, lsn, records[:length])
			}
		} else if first != sum {
			c.fail(checkLogs, id, "%s committed a record with checksum %08x at %v, where one with %08x was committed before", who, sum, lsn, first)
		}
		lsn, records = lsn+wal.LSN(padded), records[padded:]
	}
	if len(records) > 0 {
		c.fail(checkLogs, id, "%s committed WAL at %v that is not a whole record", who, lsn)
	}
}

func (c *checker) pageServed(id lake.TimelineID, p page.ID, deltas int) {
	if !p.Rel.HasParts() { // transaction status pages never get full-page images
		c.env.Gauge("", "deltas replayed by the last data page read", int64(deltas))
	}
	k := c.cfg.ImageThreshold
	if k <= 0 {
		return
	}

	c.checks[checkChains].Count(1)
	if deltas >= 2*k {
		c.fail(checkChains, id, "reading %v replayed %d deltas; image threshold %d allows %d", p, deltas, k, 2*k-1)
	}
}

func (c *checker) leaseGranted(id lake.TimelineID, holder uint64, lsn wal.LSN) {
	c.log(id).leases[holder] = timedLSN{c.env.World.Now(), lsn}
}

func (c *checker) cutoffChosen(id lake.TimelineID, cutoff wal.LSN) {
	l, now := c.log(id), c.env.World.Now()
	l.cutoff = max(l.cutoff, cutoff)
	if cutoff+wal.LSN(c.cfg.GCHorizon) > l.commitLSN {
		c.fail(checkRetention, id, "GC cutoff %v is within %d bytes of commit LSN %v", cutoff, c.cfg.GCHorizon, l.commitLSN)
	}
	// The controller's clock may drift, so only nine tenths of a period are demanded.
	within := func(since, period time.Duration) bool { return now-since < period/10*9 }
	if i := slices.IndexFunc(l.commits, func(t timedLSN) bool { return t.lsn >= cutoff }); i >= 0 && within(l.commits[i].at, c.cfg.PITR) {
		c.fail(checkRetention, id, "GC cutoff %v was committed %v ago, inside the PITR window of %v", cutoff, now-l.commits[i].at, c.cfg.PITR)
	}
	for _, holder := range slices.Sorted(maps.Keys(l.leases)) {
		if lease := l.leases[holder]; lease.lsn < cutoff && within(lease.at, c.cfg.Lease) {
			c.fail(checkRetention, id, "GC cutoff %v passes a lease on %v granted %v ago for %v", cutoff, lease.lsn, now-lease.at, c.cfg.Lease)
		}
	}
}
