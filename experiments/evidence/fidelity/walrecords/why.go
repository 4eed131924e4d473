package walrecords

import "strings"

// noCase gives the reason why a case is not executed here.
func noCase(k key) string {
	for _, c := range []struct{ name, why string }{
		{"txn/commit_empty_xid", "no statement takes an XID without changing something"},
		{"ddl/truncate", "there is no TRUNCATE statement"},
		{"seq/", "there are no sequences"},
		{"vacuum/freeze", "rows are not frozen: XIDs do not wrap around"},
		{"ckpt/switch_wal", "there is no statement that switches log segments: there is no archiver"},
	} {
		if strings.HasPrefix(k.name, c.name) {
			return c.why
		}
	}
	if k.compression == "lz4" || k.compression == "zstd" {
		return "the " + k.compression + " encoder is another than PostgreSQL's, so lengths are not exact"
	}
	return ""
}

// kinds that this engine does not write, and why.
var kindless = map[string]string{
	"Standby/LOCK":            "replicas read pages as of an LSN and do not replay locks",
	"Standby/RUNNING_XACTS":   "a replica takes the running transactions from its storage",
	"Standby/INVALIDATIONS":   "one process holds the catalog: there are no caches to invalidate",
	"Storage/CREATE":          "a file appears with its first page, not with a record",
	"Heap/INPLACE":            "the catalog stores no row or page counts",
	"Heap2/MULTI_INSERT":      "a statement inserts one row, and a record describes one (compute/doc.go)",
	"Heap2/MULTI_INSERT+INIT": "a statement inserts one row, and a record describes one (compute/doc.go)",
	"XLOG/SWITCH":             "there is no archiver",
	"Sequence/LOG":            "there are no sequences",
	"Heap2/FREEZE_PAGE":       "rows are not frozen: XIDs do not wrap around",
}

// noCounterpart gives the reason why a record of theirs has none here.
func noCounterpart(t *theirs) string {
	switch {
	case kindless[t.Kind] != "":
		return kindless[t.Kind]
	case t.Catalog:
		return "system catalog change; tornpage's catalog is a single table"
	case strings.Contains(t.refs, ".fsm:"):
		return "free-space map change; tornpage keeps the map in memory"
	case strings.Contains(t.desc, "inval msgs"):
		return "with invalidation messages: one process holds the catalog"
	}
	return ""
}

// ownReason gives the reason why a record of ours has none there.
func ownReason(caseName string, r *record) string {
	switch {
	case r.Kind == "XLOG/NEXTXID":
		return "XID reservation, needed by storage that opens without reading WAL (wal/doc.go)"
	case r.Kind == "CLOG/ZEROPAGE":
		return "written when this run's XIDs reach a new status page"
	case r.Catalog:
		return "catalog change"
	case strings.HasPrefix(caseName, "ddl/") && r.Kind == "Transaction/COMMIT":
		return "without PostgreSQL's invalidation messages"
	case strings.HasPrefix(r.Kind, "Heap/INSERT") && strings.HasSuffix(caseName, "multi_insert_copy"):
		return "one record per row where PostgreSQL writes one MULTI_INSERT"
	}
	return ""
}

// The mechanisms.
const (
	byLSN  = "the page's LSN and XIDs differ, which changes a few bytes of its compressed image"
	byText = "the reference data omits the rows' text; tornpage uses similar values (three MD5 sums), which compress almost as well"
)

// mechanism says where the difference in a record comes from, "" if that is not
// known.
func mechanism(at key, t *theirs) string {
	switch {
	case t.Saved > 0 && strings.HasSuffix(at.name, "md5"):
		return byText
	case t.Saved > 0:
		return byLSN
	}
	return ""
}
