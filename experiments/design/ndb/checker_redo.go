package ndb

import (
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/ndb"
	"tornpage/engine/quorum/hotlog"
	"tornpage/experiments/design/internal/watch"
)

// redoLog is what a data node has synced, decoded from its writes.
type redoLog struct {
	disk       *watch.Disk
	unsynced   map[db.Token]bool // commits that it has applied in this boot
	checkpoint ndb.Epoch         // the highest in a control record
	promised   uint32
	versions   map[rowID][]loggedVersion
	rowsIn     map[*watch.File][]rowID
}

type loggedVersion struct {
	token   db.Token
	deleted bool
	file    *watch.File
}

func (l *redoLog) forgetRows() {
	l.versions, l.rowsIn = map[rowID][]loggedVersion{}, map[*watch.File][]rowID{}
}

func (c *checker) watchRedo(m host.Machine, id ndb.NodeID) host.Machine {
	l := &c.nodes[id].redoLog
	if l.unsynced = map[db.Token]bool{}; l.disk == nil {
		l.forgetRows()
		l.disk = &watch.Disk{Writing: l.writing, Replaced: l.forgetRows, Removing: func(f *watch.File) { c.checkTruncation(id, f) }}
	}
	return l.disk.Attach(c.env, m, redoDisk)
}

func (l *redoLog) writing(f *watch.File, b []byte, _ int64) (durable func()) {
	b = slices.Clone(b)
	return func() {
		hotlog.EachBody(b, func(body []byte) {
			chunk := ndb.DecodeRedo(body)
			if chunk.Reset {
				l.forgetRows()
			}
			if k := chunk.Control; k != nil {
				l.checkpoint, l.promised = max(l.checkpoint, k.Checkpoint.Epoch), max(l.promised, k.Promised)
			}
			for _, image := range chunk.Rows {
				id := rowID{image.Table, string(image.Key)}
				l.versions[id] = append(l.versions[id], loggedVersion{image.Token, image.Value == nil, f})
				l.rowsIn[f] = append(l.rowsIn[f], id)
				delete(l.unsynced, image.Token)
			}
		})
	}
}

// requireRedoSynced verifies that no node records an epoch as restorable before all
// have synced its commits (rule N6).
func (c *checker) requireRedoSynced(e ndb.Epoch, nodes ndb.NodeSet) {
	c.checkpoints[e] = nodes
	for id := range nodes.All {
		oldest := (e + 1).Start()
		for token := range c.nodes[id].unsynced {
			oldest = min(oldest, token)
		}
		if ndb.EpochOf(oldest) <= e {
			c.report(checkEpochs, "epoch %v is being recorded as restorable, but %s has not synced its commit %v", e, c.cfg.DataNodes[id], oldest)
		}
	}
}

// requireCheckpointSynced verifies that every node has recorded a complete global checkpoint (rule N6).
func (c *checker) requireCheckpointSynced(e ndb.Epoch) {
	for id := range c.checkpoints[e].All {
		if synced := c.nodes[id].checkpoint; synced < e {
			c.report(checkEpochs, "the global checkpoint of epoch %v counts as complete, but %s has synced only that of %v", e, c.cfg.DataNodes[id], synced)
		}
	}
}

// noteDefinition remembers the tables that a write to the catalog may drop.
func (c *checker) noteDefinition(image ndb.RowImage) {
	if table, isCatalog := ndb.DefinedTable(image); isCatalog {
		if old, ok := c.tables[string(image.Key)]; ok && old != table {
			c.dropped[old] = true
		}
		if table != 0 {
			c.tables[string(image.Key)] = table
		}
	}
}

// checkTruncation verifies that a file of the redo log is removed only if each of its rows has
// a synced successor in a saved epoch (rule N6). Rows of dropped tables and rows that a
// repartitioning may have moved are exempt.
func (c *checker) checkTruncation(node ndb.NodeID, f *watch.File) {
	l := &c.nodes[node].redoLog
	for _, id := range l.rowsIn[f] {
		var removed, kept db.Token
		for _, v := range l.versions[id] {
			switch {
			case c.env.Recorder.Rollbacks.Lost(v.token):
			case ndb.EpochOf(v.token) <= c.lastSaved && (v.file != f || v.deleted):
				kept = max(kept, v.token)
			case v.file == f:
				removed = max(removed, v.token)
			}
		}
		if kept < removed && !c.dropped[id.table] && int(c.nodes[node].view.Groups) == c.cfg.Groups {
			c.report(checkEpochs, "%s removed %s, without which it cannot restore key %x of table %x as of the saved epoch %v", c.cfg.DataNodes[node], f.Name, id.key, id.table, c.lastSaved)
		}
		l.versions[id] = slices.DeleteFunc(l.versions[id], func(v loggedVersion) bool { return v.file == f })
	}
	delete(l.rowsIn, f)
}
