package query

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
	"tornpage/engine/sql/internal/zone"
)

// foreignKey enforces a foreign key with generated SQL, whose parameters are a key.
// Writing a child locks the parent row, so whoever then removes the parent sees the child.
type foreignKey struct {
	catalog.ForeignKey
	child, parent               *catalog.Object
	childColumns, parentColumns []int
	childTypes, parentTypes     []types.Type

	lockParent, findParent        string
	lockChild, findChild          string
	deleteChildren, clearChildren string
	updateChildren                string // takes the old key, then the new one
}

func (c *Context) foreignKey(child *catalog.Object, def catalog.ForeignKey) *foreignKey {
	if k := c.plans().keys[member{child.ID, def.Name}]; k != nil {
		return k
	}
	k := &foreignKey{ForeignKey: def, child: child, parent: c.Names.ByID(def.Parent)}
	var inChild, inParent, toNull, toNewKey []string
	for i, name := range def.Columns {
		own, referenced := child.Column(name), k.parent.Column(def.ParentColumns[i])
		k.childColumns, k.childTypes = append(k.childColumns, own), append(k.childTypes, child.Columns[own].Type)
		k.parentColumns, k.parentTypes = append(k.parentColumns, referenced), append(k.parentTypes, k.parent.Columns[referenced].Type)
		name = syntax.Quote(name)
		inChild = append(inChild, fmt.Sprintf("%s%s = $%d%[2]s", name, k.castToParent(i), i+1))
		inParent = append(inParent, fmt.Sprintf("%s = $%d%s", syntax.Quote(def.ParentColumns[i]), i+1, k.castToParent(i)))
		toNull = append(toNull, name+" = NULL")
		toNewKey = append(toNewKey, fmt.Sprintf("%s = $%d", name, len(def.Columns)+i+1))
	}
	// Plans are cached by their text, so the text names the parameter types.
	comment := fmt.Sprintf("/* %d %d */ ", k.childTypes, k.parentTypes)
	table, where := child.QualifiedName(), " WHERE "+strings.Join(inChild, " AND ")
	k.findParent = comment + "SELECT FROM " + k.parent.QualifiedName() + " WHERE " + strings.Join(inParent, " AND ")
	k.lockParent = k.findParent + " FOR KEY SHARE"
	k.findChild = comment + "SELECT FROM " + table + where + " LIMIT 1"
	k.lockChild = k.findChild + " FOR KEY SHARE"
	k.deleteChildren = comment + "DELETE FROM " + table + where
	k.clearChildren = comment + "UPDATE " + table + " SET " + strings.Join(toNull, ", ") + where
	k.updateChildren = comment + "UPDATE " + table + " SET " + strings.Join(toNewKey, ", ") + where
	c.nested.keys[member{child.ID, def.Name}] = k
	return k
}

// castToParent returns the cast, if any, that makes column i of the key compare as in the
// parent's index. Only char(n) ignores trailing blanks, so the parent's type must decide.
func (k *foreignKey) castToParent(i int) string {
	switch child, parent := k.childTypes[i], k.parentTypes[i]; {
	case child != types.Char && parent == types.Char:
		return "::bpchar"
	case child == types.Char && parent != types.Char:
		return "::text"
	}
	return ""
}

// changedKey returns the key of a row, or nil if it has a NULL or the other version has the same.
func changedKey(values, other []row.Value, columns []int) []row.Value {
	key := pick(values, columns)
	if slices.ContainsFunc(key, row.Value.IsNull) || other != nil && slices.EqualFunc(key, pick(other, columns), identical) {
		return nil
	}
	return key
}

func (k *foreignKey) childChanged(x *execution, c change) {
	if key := changedKey(c.next, c.old, k.childColumns); key != nil && k.Deferred {
		x.deferCheck(k, key, false)
	} else if key != nil {
		k.requireParent(x, key)
	}
}

// requireParent locks the parent row of a child's key, and fails if there is none.
func (k *foreignKey) requireParent(x *execution, key []row.Value) {
	if x.runInternal(k.lockParent, k.childTypes, key, db.DefaultSnapshot) > 0 {
		return
	}
	// A cascade, trigger or later statement may have changed the row again since.
	if x.runInternal("/* own key */"+k.findChild, k.childTypes, key, db.DefaultSnapshot) > 0 {
		e := k.violation("insert or update", k.child)
		e.Detail = fmt.Sprintf("Key %s is not present in table %q.", formatKey(x.Zone, k.Columns, k.childTypes, key), k.parent.Name)
		x.Check(e)
	}
}

func (k *foreignKey) parentChanged(x *execution, c change) {
	key := changedKey(c.old, c.next, k.parentColumns)
	if key == nil {
		return
	}
	run := func(text string, snapshot db.SnapshotMode) bool {
		return x.runInternal(text, k.parentTypes, key, snapshot) > 0
	}
	action := k.OnUpdate
	if c.next == nil {
		action = k.OnDelete
	}
	switch {
	case action == catalog.SetNull:
		run(k.clearChildren, db.DefaultSnapshot)
	case action == catalog.Cascade && c.next == nil:
		run(k.deleteChildren, db.DefaultSnapshot)
	case action == catalog.Cascade:
		x.runInternal(k.updateChildren, slices.Repeat(k.parentTypes, 2), slices.Concat(key, pick(c.next, k.parentColumns)), db.DefaultSnapshot)
	case action == catalog.NoAction && k.Deferred:
		x.deferCheck(k, key, true)
		return
	default:
		k.requireNoOrphans(x, key, action)
		return
	}
	if x.Level != db.ReadCommitted && run(k.findChild, db.LatestSnapshot) {
		x.Fail(pgerr.SerializationFailure, "could not serialize access due to a concurrent change of table %q", k.child.Name)
	}
}

// requireNoOrphans fails if a child refers to a removed key. With NO ACTION, another parent may have the key now.
func (k *foreignKey) requireNoOrphans(x *execution, key []row.Value, action catalog.Action) {
	exists := func(text string, snapshot db.SnapshotMode) bool {
		return x.runInternal(text, k.parentTypes, key, snapshot) > 0
	}
	orphaned := func(snapshot db.SnapshotMode) bool {
		return exists(k.findChild, snapshot) && (action == catalog.Restrict || !exists(k.findParent, snapshot))
	}
	present := db.LatestSnapshot
	if x.Level == db.ReadCommitted {
		present = db.DefaultSnapshot // it is as new, and lasts until the row that it finds is locked
	}

	// Another transaction may be removing the children. Wait for it, and look again.
	if orphaned(db.LatestSnapshot) {
		exists(k.lockChild, present)
		if orphaned(db.LatestSnapshot) {
			e := k.violation("update or delete", k.parent)
			e.Detail = fmt.Sprintf("Key %s is still referenced from table %q.", formatKey(x.Zone, k.ParentColumns, k.parentTypes, key), k.child.Name)
			x.Check(e)
		}
	}

	// At serializable the check is a read like any other, and must also pass in the transaction's snapshot.
	if x.Err == nil && x.Level == db.Serializable && orphaned(db.DefaultSnapshot) {
		x.Fail(pgerr.SerializationFailure, "could not serialize access due to a concurrent change of table %q", k.child.Name)
	}
}

func (k *foreignKey) violation(operation string, table *catalog.Object) *pgerr.Error {
	e := pgerr.New(pgerr.ForeignKeyViolation, "%s on table %q violates foreign key constraint %q", operation, table.Name, k.Name)
	e.Constraint = k.Name
	return e
}

func formatKey(z *zone.Zone, names []string, keyTypes []types.Type, key []row.Value) string {
	var values []string
	for i, v := range key {
		values = append(values, string(keyTypes[i].AppendIn(z, nil, v, false)))
	}
	return "(" + strings.Join(names, ", ") + ")=(" + strings.Join(values, ", ") + ")"
}

// ValidateForeignKey checks the existing rows against a new key. Both tables must be locked.
func (c *Context) ValidateForeignKey(child *catalog.Object, def catalog.ForeignKey) error {
	k, x := c.foreignKey(child, def), &execution{Context: c}
	var present, equal []string
	for i, name := range def.Columns {
		present = append(present, "c."+syntax.Quote(name)+" IS NOT NULL")
		equal = append(equal, "c."+syntax.Quote(name)+k.castToParent(i)+" = p."+syntax.Quote(def.ParentColumns[i]))
	}
	orphans := fmt.Sprintf("SELECT FROM %s c WHERE %s AND NOT EXISTS (SELECT FROM %s p WHERE %s) LIMIT 1",
		child.QualifiedName(), strings.Join(present, " AND "), k.parent.QualifiedName(), strings.Join(equal, " AND "))
	if x.runInternal(orphans, nil, nil, db.DefaultSnapshot) > 0 {
		x.Check(k.violation("insert or update", child))
	}
	return x.Err
}
