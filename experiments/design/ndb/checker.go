package ndb

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"iter"
	"maps"
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/ndb"
	"tornpage/experiments/design/internal/violation"
	"tornpage/experiments/scenario"
)

// The design's own checks.
const (
	checkReplicas  = iota // the replicas of each row are equal
	checkFailover         // a failover keeps every acknowledged transaction, whole
	checkEpochs           // a system restart keeps exactly the epochs up to a global checkpoint
	checkPartition        // only one set of nodes serves, and one that may does not shut down
	checks
)

// checker compares every data node with a model at each view change, when no transaction
// is open. The model replays the committed transactions, whole and in token order.
type checker struct {
	env     *scenario.Env
	cfg     *ndb.Config
	results [checks]*violation.First

	view        ndb.View          // the newest activated one
	heirs       ndb.NodeSet       // its active nodes, and those that an installed view has added since
	memberBoots map[string]uint64 // by data node: its boot when that view was activated
	lastSaved   ndb.Epoch
	open        map[ndb.TxnID]*transaction // since that view began
	committed   []*transaction             // before it
	snapshots   map[snapshotID]rows
	locate      func(table ndb.TableID, key []byte) []ndb.NodeID // in view

	protocol
}

type transaction struct {
	id           ndb.TxnID
	writes       []ndb.RowImage
	token        db.Token
	appliedBy    ndb.NodeSet
	decided      bool // its coordinator has given it a token
	acknowledged bool
}

type snapshotID struct {
	node ndb.NodeID
	view ndb.ViewID
}

type rowID struct {
	table ndb.TableID
	key   string
}

type version struct {
	token    db.Token
	checksum uint32
}

type rows map[rowID]version

func (v version) String() string {
	if v.token == 0 {
		return "no row"
	}
	return fmt.Sprintf("the version of commit %v (epoch %v, checksum %08x)", v.token, ndb.EpochOf(v.token), v.checksum)
}

func newChecker(env *scenario.Env, cfg *ndb.Config) *checker {
	c := &checker{env: env, cfg: cfg, protocol: newProtocol(cfg), open: map[ndb.TxnID]*transaction{}, snapshots: map[snapshotID]rows{}}
	c.results = [checks]*violation.First{
		checkReplicas:  violation.NewFirst(env, "replicas", "row"),
		checkFailover:  violation.NewFirst(env, "failover", "row"),
		checkEpochs:    violation.NewFirst(env, "epochs", "row"),
		checkPartition: violation.NewFirst(env, "partition", "request"),
	}
	return c
}

func (c *checker) report(check int, format string, args ...any) {
	c.results[check].Fail(format, args...)
}

const withoutArbitration = " (a split brain), because arbitration is off without a management node, as in MySQL Cluster"

// reportSplit reports that two sets of data nodes act as the cluster.
func (c *checker) reportSplit(format string, args ...any) {
	if len(c.cfg.ManagementNodes) == 0 {
		format += withoutArbitration
	}
	c.report(checkPartition, format, args...)
}

func (c *checker) served(node ndb.NodeID, view ndb.ViewID) {
	c.results[checkPartition].Count(1)
	if view != c.view.ID || !c.view.Active.Has(node) {
		c.reportSplit("%s served rows in a view of its own while %v were the cluster", c.cfg.DataNodes[node], c.cfg.NamesOf(c.view.Active))
	}
	c.requireLeases(node)
}

func (c *checker) decided(view ndb.View, survivors ndb.NodeSet, rule ndb.Rule) {
	groups := map[int]bool{}
	for id := range survivors.All {
		groups[int(id)/c.cfg.Replicas] = true
	}
	complete, continues := len(groups) == int(view.Groups), rule == ndb.GroupWhole || rule == ndb.Majority
	if !complete && rule != ndb.GroupLost || complete && 2*survivors.Len() > view.Members().Len() && !continues {
		c.report(checkPartition, "%v of %v wrongly decided that %v", c.cfg.NamesOf(survivors), c.cfg.NamesOf(view.Active), rule)
	}
}

func (c *checker) prepared(txn ndb.TxnID, image ndb.RowImage) {
	if c.open[txn] == nil {
		c.open[txn] = &transaction{id: txn}
	}
	c.open[txn].writes = append(c.open[txn].writes, image)
	c.noteDefinition(image)
}

func (c *checker) applied(node ndb.NodeID, txn ndb.TxnID, token db.Token) {
	c.nodes[node].unsynced[token] = true
	if t := c.open[txn]; t != nil {
		t.token, t.appliedBy = token, t.appliedBy|node.Set()
		if e := ndb.EpochOf(token); e <= c.lastSaved {
			c.report(checkEpochs, "%s committed a transaction of epoch %v after epoch %v was saved", c.cfg.DataNodes[node], e, c.lastSaved)
		}
	}
}

// acknowledged verifies that a commit has reached every active replica of its rows (rule N2).
func (c *checker) acknowledged(txn ndb.TxnID, token db.Token) {
	t := c.open[txn]
	if t == nil {
		return
	}
	t.token, t.acknowledged = token, true
	for _, w := range t.writes {
		for _, node := range c.locate(w.Table, w.Key) {
			if c.view.Active.Has(node) && !t.appliedBy.Has(node) {
				c.report(checkFailover, "commit %v was acknowledged before %s had applied it", token, c.cfg.DataNodes[node])
			}
		}
	}
}

func (c *checker) saved(e ndb.Epoch) {
	if c.lastSaved = max(c.lastSaved, e); c.env.Recorder.Rollbacks.Lost(e.Start()) {
		c.report(checkEpochs, "a system restart lost epoch %v, whose global checkpoint was complete", e)
	}
}

func (c *checker) installed(node ndb.NodeID, view ndb.View, digests iter.Seq[ndb.RowDigest]) {
	snapshot := rows{}
	for d := range digests {
		snapshot[rowID{d.Table, d.Key}] = version{d.Token, d.Checksum}
	}
	c.snapshots[snapshotID{node, view.ID}] = snapshot
	c.nodes[node].view = view
	if view.ID > c.view.ID && view.Active.Covers(c.view.Active) {
		c.heirs |= view.Active // its president may fail before activating it
	}
}

func (c *checker) activated(view ndb.View) {
	restarted := view.ID.Generation() != c.view.ID.Generation()
	if !restarted && view.Active&c.heirs == 0 && view.ID >= c.view.ID {
		c.reportSplit("both %v and %v continued as the cluster", c.cfg.NamesOf(c.view.Active), c.cfg.NamesOf(view.Active))
	}
	if view.ID <= c.view.ID { // a president that was paused; it must not serve
		return
	}
	c.view, c.heirs, c.locate = view, view.Active, ndb.Locator(c.cfg, &view)
	c.memberBoots = map[string]uint64{}
	for _, name := range c.cfg.DataNodes {
		c.memberBoots[name] = c.env.World.Boots(name)
	}
	for _, t := range c.open {
		if t.acknowledged || t.appliedBy&view.Members() != 0 || restarted && t.token != 0 {
			c.committed = append(c.committed, t)
		}
	}
	clear(c.open)
	if restarted {
		c.saved(c.lastSaved)
		c.compare(checkEpochs, "system restart")
	} else {
		c.compare(checkFailover, "membership change")
	}
	maps.DeleteFunc(c.snapshots, func(id snapshotID, _ rows) bool { return id.view <= view.ID })
}

func (c *checker) model() rows {
	c.committed = slices.DeleteFunc(c.committed, func(t *transaction) bool { return c.env.Recorder.Rollbacks.Lost(t.token) })
	slices.SortFunc(c.committed, func(a, b *transaction) int { return cmp.Or(cmp.Compare(a.token, b.token), cmp.Compare(a.id, b.id)) })
	model, tables := rows{}, map[string]ndb.TableID{}
	for _, t := range c.committed {
		for _, w := range t.writes {
			id := rowID{w.Table, string(w.Key)}
			if model[id] = (version{t.token, crc32.ChecksumIEEE(w.Value)}); w.Value == nil {
				delete(model, id)
			}
			if table, isCatalog := ndb.DefinedTable(w); table != 0 {
				tables[id.key] = table
			} else if isCatalog {
				maps.DeleteFunc(model, func(r rowID, _ version) bool { return r.table == tables[id.key] })
			}
		}
	}
	return model
}

func (c *checker) compare(check int, occasion string) {
	model := c.model()
	all := maps.Clone(model)
	for node := range c.view.Active.All {
		maps.Copy(all, c.snapshots[snapshotID{node, c.view.ID}])
	}
	for _, id := range slices.SortedFunc(maps.Keys(all), func(a, b rowID) int { return cmp.Or(cmp.Compare(a.table, b.table), cmp.Compare(a.key, b.key)) }) {
		replicas := c.locate(id.table, []byte(id.key))
		c.results[check].Count(1)
		if slices.ContainsFunc(replicas, func(node ndb.NodeID) bool { return node != replicas[0] && c.view.Active.Has(node) }) {
			c.results[checkReplicas].Count(1)
		}

		for _, node := range replicas {
			got, primary := c.snapshots[snapshotID{node, c.view.ID}][id], c.snapshots[snapshotID{replicas[0], c.view.ID}][id]
			const format = "after a %s, for key %x of table %x, %s has %v, but %s %v"
			switch name := c.cfg.DataNodes[node]; {
			case !c.view.Active.Has(node):
			case got != primary:
				c.report(checkReplicas, format, occasion, id.key, id.table, name, got, c.cfg.DataNodes[replicas[0]]+" has", primary)
			case got != model[id]:
				c.report(check, format, occasion, id.key, id.table, name, got, "the committed transactions leave", model[id])
			}
		}
	}
}
