package crash

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
)

// Mechanism is a kind of mistake in an update protocol. It does not depend on file names.
type Mechanism string

const (
	// A kill is enough for these.
	FailsInitially    Mechanism = "fails_initially"
	RewriteInPlace    Mechanism = "rewrite_in_place"
	EmptiedEarly      Mechanism = "emptied_early"
	NotAtomic         Mechanism = "not_atomic"
	AckBeforeWrite    Mechanism = "ack_before_write"
	NameBeforeWrite   Mechanism = "name_before_write"
	ChangeBeforeWrite Mechanism = "change_before_write"
	IgnoredWriteError Mechanism = "ignored_write_error"

	// No sync prevents these.
	TornWrite        Mechanism = "torn_write"
	TornRename       Mechanism = "torn_rename"
	TimeBeforeData   Mechanism = "time_before_data"
	DataBeforeTime   Mechanism = "data_before_time"
	IgnoredSyncError Mechanism = "ignored_sync_error"

	// The order of two stores to a mapping is unknown, so a sync between them cannot be tried.
	UnorderedStores Mechanism = "unordered_stores"

	// A sync is missing between the two operations in the name.
	NameBeforeData    Mechanism = "name_before_data"
	WriteBeforeData   Mechanism = "write_before_data"
	AckBeforeData     Mechanism = "ack_before_data"
	ChangeBeforeName  Mechanism = "change_before_name"
	AckBeforeName     Mechanism = "ack_before_name"
	UnsyncedMode      Mechanism = "unsynced_mode"
	UnsyncedAttribute Mechanism = "unsynced_attribute"
)

var mechanisms = map[Mechanism]struct{ title, advice string }{
	FailsInitially: {"the check fails on the initial files", ""},
	RewriteInPlace: {"a file is truncated and rewritten in place", "write a new file, fsync it, and rename it over the old one"},
	EmptiedEarly: {"a file is emptied while its contents are still needed",
		"first make durable whatever replaces its contents, and only then truncate it"},
	NotAtomic: {"recovery does not handle a half-finished update",
		"let recovery finish or undo the update, or publish it with a single rename"},
	AckBeforeWrite: {"a change is acknowledged before it is written",
		"the acknowledgement comes too early; move it after the calls that write, flush and sync its change"},
	NameBeforeWrite:   {"a file is renamed before it is written", "move the rename after the file's last write and a sync of it"},
	ChangeBeforeWrite: {"a change is made before the write that it depends on", "make that write first, and sync it"},
	UnorderedStores:   {"a store to a mapping overtakes unsynced data that it depends on", "store the data first, and sync it"},
	IgnoredWriteError: {"the program goes on after a failed or short write", "check the result of the write; write the rest, or stop"},
	TornWrite: {"recovery does not handle a torn write",
		"let recovery detect the torn write and then discard or repair it, or write a new file and rename it"},
	TornRename: {"recovery does not handle a half-finished rename", "let recovery accept a file under both of its names"},
	TimeBeforeData: {"recovery trusts a modification time that persisted before its data",
		"compare contents or checksums instead of times, or write a new file, fsync it, and rename it"},
	DataBeforeTime: {"recovery trusts a modification time that did not persist with its data",
		"compare contents or checksums instead of times, or write a new file, fsync it, and rename it"},
	IgnoredSyncError: {"the program goes on after a failed sync",
		"stop after a failed sync, or write the data again; a second sync does not write it"},
	NameBeforeData:    {"a name is changed before file data is synced", ""},
	WriteBeforeData:   {"a write overtakes unsynced data that it depends on", ""},
	AckBeforeData:     {"data is acknowledged before it is synced", ""},
	ChangeBeforeName:  {"a change overtakes an unsynced directory entry", ""},
	AckBeforeName:     {"a directory entry is acknowledged before it is synced", ""},
	UnsyncedMode:      {"a change of mode or owner is not synced", ""},
	UnsyncedAttribute: {"a modification time or extended attribute is not synced", ""},
}

// Title describes the mechanism in a clause.
func (m Mechanism) Title() string { return mechanisms[m].title }

// NeedsSync reports whether a sync fixes the mechanism.
func (m Mechanism) NeedsSync() bool { return m != FailsInitially && mechanisms[m].advice == "" }

// diagnosis names the operations that matter in a reduced image. An index is -1 if there is none.
type diagnosis struct {
	mechanism Mechanism
	culprit   int        // the operation that was lost, was torn or failed
	decisive  int        // the operation that made the check fail
	target    syncTarget // what to sync between the two
}

// syncTarget says which sync persists an operation.
type syncTarget int

const (
	noSync syncTarget = iota
	syncFile
	syncNewDirectory // that of the entry which the operation adds
	syncOldDirectory // that of the entry which it removes
)

func (t syncTarget) of(o *Op) InodeID {
	switch t {
	case syncNewDirectory:
		return cmp.Or(o.To.Dir, o.From.Dir)
	case syncOldDirectory:
		return cmp.Or(o.From.Dir, o.To.Dir)
	}
	return o.Inode
}

func (img candidate) diagnose() diagnosis {
	roots := img.roots()
	first := slices.Index(roots, true)
	if first < 0 {
		return img.diagnoseKill()
	}

	// A rename can begin with effects on the file that it replaces. They do not say which of its directories needs a sync.
	e := img.pending[first]
	for i := first; i < len(roots) && img.pending[i].Op == e.Op && e.op.ifStillThere; i++ {
		if roots[i] {
			e = img.pending[i]
		}
	}

	d := diagnosis{culprit: e.Op, decisive: img.findDecisive(e.Op), target: syncFile}
	culprit, decisive := &img.Ops[d.culprit], &img.Ops[d.decisive]
	if culprit.changesNames() {
		d.target = syncNewDirectory
		if e.op.Kind == OpRemove && !e.op.ifStillThere {
			d.target = syncOldDirectory
		}
	}
	switch {
	case img.neededWrite == d.culprit+1 && img.decisive > 0:
		d.mechanism, d.target, d.decisive = UnorderedStores, noSync, img.decisive-1
	case d.decisive == d.culprit && culprit.changesNames():
		d.mechanism, d.target = TornRename, noSync
	case d.decisive == d.culprit && img.keptOnlyTime(d.culprit):
		d.mechanism, d.target = TimeBeforeData, noSync
	case d.decisive == d.culprit && img.lostOnlyTime(d.culprit):
		d.mechanism, d.target = DataBeforeTime, noSync
	case d.decisive == d.culprit:
		d.mechanism, d.target = TornWrite, noSync
	case e.abandoned || img.hasFailedSync(e, d):
		d.mechanism, d.target = IgnoredSyncError, noSync
	case culprit.Kind == OpChmod:
		d.mechanism = UnsyncedMode
	case culprit.changesAttributes() || img.lostOnlyTime(d.culprit):
		d.mechanism = UnsyncedAttribute
	case culprit.changesNames() && decisive.Kind == OpAck:
		d.mechanism = AckBeforeName
	case culprit.changesNames():
		d.mechanism = ChangeBeforeName
	case decisive.Kind == OpAck:
		d.mechanism = AckBeforeData
	case decisive.changesNames():
		d.mechanism = NameBeforeData
	default:
		d.mechanism = WriteBeforeData
	}
	return d
}

// hasFailedSync reports whether the program made the sync that a lost change of metadata needed,
// and that sync failed. Lost data is marked as abandoned instead.
func (r *Recording) hasFailedSync(lost *effect, d diagnosis) bool {
	culprit := &r.Ops[d.culprit]
	return !lost.storesData() && slices.ContainsFunc(r.Ops[d.culprit:d.decisive], func(o Op) bool {
		wouldCover := o.Inode == d.target.of(culprit) && !(o.DataOnly && culprit.changesAttributes())
		return o.Kind == OpSync && o.Failed && wouldCover
	})
}

// isRewritten reports whether the workload refills a file that an operation has emptied, before
// it completes any other step. A log that is emptied at a checkpoint gets its next record later.
func (r *Recording) isRewritten(index int) bool {
	id, written := r.Ops[index].Inode, map[InodeID]bool{}
	for _, o := range r.Ops[index+1:] {
		switch {
		case o.Inode == id && (o.Kind == OpWrite || o.Kind == OpTruncate && o.Offset > 0):
			return true
		case o.Kind == OpRename, o.Kind == OpLink, o.Kind == OpSync && written[o.Inode]:
			return false
		case o.Kind == OpWrite:
			written[o.Inode] = true
		}
	}
	return r.endsInRewrite
}

// findDecisive returns the last operation that has left a trace in the image, or the culprit
// if no later one has. A reduced image passes the check without that operation.
func (img candidate) findDecisive(culprit int) int {
	point := img.decisive
	if img.OldRules { // those releases did not move the crash point
		point = img.publication(culprit)
	}
	if point > culprit {
		return point - 1
	}
	kept := map[int]bool{}
	for i, e := range img.pending {
		kept[e.Op] = kept[e.Op] || !img.lost[i] && !e.barrier && !e.op.ifStillThere
	}
	for i := img.point - 1; i > culprit; i-- {
		o := &img.Ops[i]
		isKept, isPending := kept[i]
		if isKept || !isPending && !o.onlyPersists() && (o.Kind != OpWrite || len(o.Data) > 0) {
			return i
		}
	}
	return culprit
}

func (img candidate) diagnoseKill() diagnosis {
	if img.point == img.SetupOps {
		return diagnosis{mechanism: FailsInitially, culprit: -1, decisive: -1}
	}
	d := diagnosis{mechanism: NotAtomic, culprit: -1, decisive: img.point - 1}
	last := &img.Ops[d.decisive]
	failed := slices.IndexFunc(img.Ops[:d.decisive], func(o Op) bool { return o.Kind == OpWrite && o.Failed })
	switch {
	case img.neededWrite > img.point:
		d.mechanism = ChangeBeforeWrite
	case last.empties() && img.isRewritten(d.decisive):
		d.mechanism = RewriteInPlace
	case last.empties() && failed < 0:
		d.mechanism = EmptiedEarly
	case failed >= 0:
		d.mechanism, d.culprit = IgnoredWriteError, failed
	case last.Kind == OpWrite && last.Failed:
		d.mechanism = TornWrite
	case last.Kind == OpAck:
		d.mechanism = AckBeforeWrite
	case img.publishesUnwrittenFile(d.decisive):
		d.mechanism = NameBeforeWrite
	}
	return d
}

// cause explains the image in a sentence.
func (img candidate) cause(d diagnosis) string {
	switch {
	case d.mechanism == FailsInitially:
		return "The check fails before the workload's first operation."
	case d.mechanism == IgnoredWriteError:
		return fmt.Sprintf("The %v followed the %v.", &img.Ops[d.decisive], &img.Ops[d.culprit])
	case d.culprit < 0:
		return fmt.Sprintf("Nothing was lost: the process stopped after the %v.", &img.Ops[d.decisive])
	}
	culprit, decisive := &img.Ops[d.culprit], &img.Ops[d.decisive]
	step, outcome := img.step(d.culprit), "did not persist"
	lostAllData := len(step.LostBytes) > 0 && step.LostBytes[0] == Range{culprit.Offset, culprit.end()}
	if img.lostOnlyTime(d.culprit) {
		outcome = "persisted without its modification time"
	} else if step.Fate == "torn" && !lostAllData {
		outcome = "persisted only in part"
	}
	switch {
	case decisive.Kind == OpAck:
		return fmt.Sprintf("%.40q was acknowledged, but the %v before it %s.", decisive.Data, culprit, outcome)
	case d.mechanism == UnorderedStores:
		return fmt.Sprintf("The %v persisted, but the %v %s. No sync came between them.", decisive, culprit, outcome)
	case decisive != culprit:
		return fmt.Sprintf("The %v persisted, but the %v before it %s.", decisive, culprit, strings.TrimSuffix(outcome, " persist"))
	case step.Fate == "torn" && culprit.Kind == OpTruncate:
		outcome = "zeroed the rest of its block, but the new size did not persist"
	case d.mechanism == TimeBeforeData:
		outcome = "changed the modification time, but its data did not persist"
	case step.Fate == "torn" && lostAllData:
		outcome = "extended the file, but its data did not persist"
	case step.Fate == "torn" && len(step.LostBytes) > 0:
		outcome = "was torn"
	}
	return fmt.Sprintf("The %v %s.", culprit, outcome)
}

// pathOf returns the path that a file was last given before an operation, or "".
func (r *Recording) pathOf(id InodeID, before int) Name {
	for i := before - 1; i >= 0 && id != Root; i-- {
		o := &r.Ops[i]
		entry := o.To
		if o.Exchanged == id {
			entry = o.From
		}
		if entry.Dir != 0 && (o.Inode == id || o.Exchanged == id) {
			return Name(path.Join(string(r.pathOf(entry.Dir, i)), string(entry.Name)))
		} else if o.Kind == OpCreate && o.Inode == id && o.Mode.IsDir() { // outside the tested directory
			return o.Path
		}
	}
	return ""
}
