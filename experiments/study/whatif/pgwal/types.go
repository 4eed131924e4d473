package pgwal

import (
	"fmt"
	"strings"
)

// Type is a record type, named as pg_waldump names it.
type Type struct {
	Rmgr, Name string
	Kind       Kind
	Index      int   // dense, in order of first appearance
	Base       *Type // the same type without "+INIT"
}

// Kind groups the record types that need the same treatment.
type Kind uint8

// The kinds of records.
const (
	Other Kind = iota
	Checkpoint
	CheckpointStart
	FPWChange
	Hint    // an image logged because hint bits were set
	Visible // sets its heap page's LSN only if hint bits are logged
	Generic // written by an extension
	Switch  // the rest of the segment is unused
	timestamped
	newPage
	ginSplit
	noBlockData
	heapInsert
	heapMultiInsert
	heapUpdate
	heapInplace
	heapPrune
	heapPruneFreeze
	heapVacuum
	heapFreeze
	indexInsert
	btreeDelete
	btreeDedup
)

var kinds = map[string]Kind{
	"XLOG/CHECKPOINT_SHUTDOWN": Checkpoint, "XLOG/CHECKPOINT_ONLINE": Checkpoint, "XLOG/CHECKPOINT_REDO": CheckpointStart,
	"XLOG/FPW_CHANGE": FPWChange, "XLOG/FPI_FOR_HINT": Hint, "XLOG/SWITCH": Switch,
	"Transaction/COMMIT": timestamped, "Transaction/ABORT": timestamped,
	"Transaction/COMMIT_PREPARED": timestamped, "Transaction/ABORT_PREPARED": timestamped,
	"XLOG/FPI": newPage, "Hash/SPLIT_PAGE": newPage, "Gin/VACUUM_PAGE": newPage, "Gin/SPLIT": ginSplit,
	"Heap2/VISIBLE": Visible, "Generic/Generic": Generic,
	"Heap/DELETE": noBlockData, "Heap/LOCK": noBlockData, "Heap/HEAP_CONFIRM": noBlockData, "Heap2/LOCK_UPDATED": noBlockData,
	"Btree/MARK_PAGE_HALFDEAD": noBlockData, "Btree/UNLINK_PAGE": noBlockData, "Btree/UNLINK_PAGE_META": noBlockData,
	"Heap/INSERT": heapInsert, "Heap2/MULTI_INSERT": heapMultiInsert, "Heap/INPLACE": heapInplace,
	"Heap/UPDATE": heapUpdate, "Heap/HOT_UPDATE": heapUpdate,
	"Heap2/PRUNE": heapPrune, "Heap2/VACUUM": heapVacuum, "Heap2/FREEZE_PAGE": heapFreeze,
	"Heap2/PRUNE_ON_ACCESS": heapPruneFreeze, "Heap2/PRUNE_VACUUM_SCAN": heapPruneFreeze, "Heap2/PRUNE_VACUUM_CLEANUP": heapPruneFreeze,
	"Btree/INSERT_LEAF": indexInsert, "Btree/INSERT_UPPER": indexInsert, "Btree/INSERT_META": indexInsert,
	"Btree/INSERT_POST": indexInsert, "Hash/INSERT": indexInsert,
	"Btree/DELETE": btreeDelete, "Btree/VACUUM": btreeDelete, "Btree/DEDUP": btreeDedup,
}

// rmgrs lists the built-in resource managers by ID, each followed by its record
// types in the order of the upper four info bits. "-" is an unused code.
var rmgrs = [...]string{
	"XLOG CHECKPOINT_SHUTDOWN CHECKPOINT_ONLINE NOOP NEXTOID SWITCH BACKUP_END PARAMETER_CHANGE RESTORE_POINT " +
		"FPW_CHANGE END_OF_RECOVERY FPI_FOR_HINT FPI - OVERWRITE_CONTRECORD CHECKPOINT_REDO",
	"Transaction COMMIT PREPARE ABORT COMMIT_PREPARED ABORT_PREPARED ASSIGNMENT INVALIDATION",
	"Storage - CREATE TRUNCATE",
	"CLOG ZEROPAGE TRUNCATE",
	"Database CREATE_FILE_COPY CREATE_WAL_LOG DROP",
	"Tablespace CREATE DROP",
	"MultiXact ZERO_OFF_PAGE ZERO_MEM_PAGE CREATE_ID TRUNCATE_ID",
	"RelMap UPDATE",
	"Standby LOCK RUNNING_XACTS INVALIDATIONS",
	"Heap2 REWRITE PRUNE VACUUM FREEZE_PAGE VISIBLE MULTI_INSERT LOCK_UPDATED NEW_CID",
	"Heap INSERT DELETE UPDATE TRUNCATE HOT_UPDATE HEAP_CONFIRM LOCK INPLACE",
	"Btree INSERT_LEAF INSERT_UPPER INSERT_META SPLIT_L SPLIT_R INSERT_POST DEDUP DELETE UNLINK_PAGE UNLINK_PAGE_META " +
		"NEWROOT MARK_PAGE_HALFDEAD VACUUM REUSE_PAGE META_CLEANUP",
	"Hash INIT_META_PAGE INIT_BITMAP_PAGE INSERT ADD_OVFL_PAGE SPLIT_ALLOCATE_PAGE SPLIT_PAGE SPLIT_COMPLETE " +
		"MOVE_PAGE_CONTENTS SQUEEZE_PAGE DELETE SPLIT_CLEANUP UPDATE_META_PAGE VACUUM_ONE_PAGE",
	"Gin - CREATE_PTREE INSERT SPLIT VACUUM_PAGE DELETE_PAGE UPDATE_META_PAGE INSERT_LISTPAGE DELETE_LISTPAGE VACUUM_DATA_LEAF_PAGE",
	"Gist PAGE_UPDATE DELETE PAGE_REUSE PAGE_SPLIT - - PAGE_DELETE ASSIGN_LSN",
	"Sequence LOG",
	"SPGist - ADD_LEAF MOVE_LEAFS ADD_NODE SPLIT_TUPLE PICKSPLIT VACUUM_LEAF VACUUM_ROOT VACUUM_REDIRECT",
	"BRIN CREATE_INDEX INSERT UPDATE SAMEPAGE_UPDATE REVMAP_EXTEND DESUMMARIZE",
	"CommitTs ZEROPAGE TRUNCATE",
	"ReplicationOrigin SET DROP",
	"Generic Generic",
	"LogicalMessage MESSAGE",
}

// typeName names the record type with the upper four info bits op.
func typeName(version int, id, op uint8) (rmgr, name string) {
	unknown := fmt.Sprintf("UNKNOWN (%x)", op<<4)
	if int(id) >= len(rmgrs) {
		return fmt.Sprintf("custom%03d", id), unknown
	}
	words := strings.Fields(rmgrs[id])
	rmgr, names, suffix := words[0], words[1:], ""
	switch {
	case rmgr == "Heap2" && version >= 17:
		copy(names[1:], []string{"PRUNE_ON_ACCESS", "PRUNE_VACUUM_SCAN", "PRUNE_VACUUM_CLEANUP"})
	case rmgr == "Database" && version == 14:
		names = []string{"CREATE", "DROP"}
	case rmgr == "Transaction":
		op &= 7
	}
	if op >= 8 && (rmgr == "Heap" || rmgr == "Heap2" || rmgr == "BRIN") {
		op, suffix = op&7, "+INIT"
	}
	if int(op) >= len(names) || names[op] == "-" {
		return rmgr, unknown
	}
	return rmgr, names[op] + suffix
}

// typeSet interns types, so that they can be compared as pointers.
type typeSet map[[2]string]*Type

func (s typeSet) get(rmgr, name string) *Type {
	if t := s[[2]string{rmgr, name}]; t != nil {
		return t
	}
	base, _, _ := strings.Cut(name, "+INIT")
	t := &Type{Rmgr: rmgr, Name: name, Kind: kinds[rmgr+"/"+base], Index: len(s)}
	s[[2]string{rmgr, name}] = t
	t.Base = s.get(rmgr, base)
	return t
}
