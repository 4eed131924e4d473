package activity

import (
	"cmp"
	"strings"

	"tornpage/engine/db"
)

// request is an operation of the key-value interface.
type request db.Op

func (r request) Describe() (string, []string) { return strings.ToUpper(db.Op(r).String()), nil }

// describe returns the text and plan of a statement, which names its own access path.
func describe(st *db.Stmt) (text string, plan []string) {
	text = strings.TrimSpace(strings.ToUpper(st.Kind.String()) + " " + st.Table)
	scan := "Index Scan using " + cmp.Or(st.Index, "primary key")
	switch {
	case st.Heap:
		text, scan = text+" (heap)", "Seq Scan"
	case st.ByRowID:
		text, scan = text+" BY row ID", "Tid Scan"
	case st.Index != "":
		text += " BY " + st.Index
	}
	if st.Desc {
		text, scan = text+" DESC", strings.Replace(scan, "Scan", "Scan Backward", 1)
	}
	scan += " on " + st.Table
	const child = "  ->  "
	switch st.Kind {
	case db.Insert:
		plan = []string{"Insert on " + st.Table}
	case db.Update:
		plan = []string{"Update on " + st.Table, child + scan}
	case db.Delete:
		plan = []string{"Delete on " + st.Table, child + scan}
	case db.Get, db.Scan:
		if plan = []string{scan}; st.ForUpdate {
			text, plan = text+" FOR UPDATE", []string{"LockRows", child + scan}
		}
	}
	return text, plan
}
