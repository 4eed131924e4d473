package syntax

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/sql/internal/pgerr"
)

// Message is a parse tree node of any type.
type Message interface{ ProtoMessage() }

// Usage guarantees that no clause is ignored. Code that handles a node names the
// fields it handles with Use; any other field that is set is an error. Finish then
// rejects every node that nobody handled.
type Usage struct {
	pgerr.First
	used map[Message]bool
}

// Use declares the fields of a node that the caller handles, and reports whether
// there has been no error so far.
func (u *Usage) Use(node Message, fields ...string) bool {
	if u.used == nil {
		u.used = map[Message]bool{}
	}
	u.used[node] = true
	v := reflect.ValueOf(node).Elem()
	for i := range v.NumField() {
		if !isSet(v.Field(i)) {
			continue
		}
		if name := v.Type().Field(i).Name; name != "Location" && !slices.Contains(fields, name) {
			u.Unsupported("%s", cmp.Or(featureNames[name], words(name)+" in "+Feature(node)))
		}
	}
	return u.Err == nil
}

func isSet(field reflect.Value) bool {
	switch {
	case !field.CanInterface():
		return false
	case field.Kind() == reflect.Slice:
		return field.Len() > 0
	case field.Kind() == reflect.Int32 && field.Type() != reflect.TypeFor[int32]():
		return field.Int() > 1 // in an enumeration, 0 is undefined and 1 is the default
	}
	return !field.IsZero()
}

// Skip accepts a whole subtree that is checked elsewhere or, as after IF NOT
// EXISTS, is meant to have no effect.
func (u *Usage) Skip(node Message) {
	if u.used == nil {
		u.used = map[Message]bool{}
	}
	Walk(node, func(n Message) { u.used[n] = true })
}

// Finish checks that every node of a tree was handled, and returns the first error.
func (u *Usage) Finish(root Message) error {
	Walk(root, func(n Message) {
		switch n.(type) {
		case *ast.Node, *ast.List, *ast.A_Const, *ast.A_Star, *ast.String, *ast.Integer, *ast.Float, *ast.Boolean:
		default:
			if u.Err == nil && !u.used[n] {
				u.Unsupported("%s in this position", Feature(n))
			}
		}
	})
	return u.Err
}

// Walk visits every node of a tree.
func Walk(root Message, visit func(Message)) { walk(reflect.ValueOf(root), visit) }

func walk(v reflect.Value, visit func(Message)) {
	switch v.Kind() {
	case reflect.Interface:
		walk(v.Elem(), visit)
	case reflect.Slice:
		for i := range v.Len() {
			walk(v.Index(i), visit)
		}
	case reflect.Pointer:
		if v.IsNil() {
			return
		}
		if node, ok := v.Interface().(Message); ok {
			visit(node)
		}
		v = v.Elem()
		for i := range v.NumField() {
			if field := v.Field(i); field.CanInterface() {
				walk(field, visit)
			}
		}
	}
}

// Unwrap returns the node inside the parser's generic wrapper, or nil.
func Unwrap(node *ast.Node) Message {
	if node.GetNode() == nil {
		return nil
	}
	return reflect.ValueOf(node.Node).Elem().Field(0).Interface().(Message)
}

// Feature names a node's type for an error message.
func Feature(node Message) string {
	if node == nil {
		return "an empty expression"
	}
	name := reflect.TypeOf(node).Elem().Name()
	return cmp.Or(featureNames[name], words(name))
}

// EnumName turns a constant such as AT_SetTableSpace into SET TABLE SPACE.
func EnumName(constant fmt.Stringer) string {
	_, name, _ := strings.Cut(constant.String(), "_")
	return words(name)
}

func words(name string) string {
	var out []rune
	previous := ' '
	for _, r := range strings.TrimSuffix(strings.TrimSuffix(name, "Stmt"), "Clause") {
		if unicode.IsUpper(r) && unicode.IsLower(previous) {
			out = append(out, ' ')
		}
		out, previous = append(out, unicode.ToUpper(r)), r
	}
	return strings.ReplaceAll(string(out), "_", " ")
}

// featureNames has the node types and fields whose own names do not say the SQL.
var featureNames = map[string]string{
	"A_ArrayExpr": "ARRAY", "A_Indirection": "a subscript or field selection", "Indirection": "a subscript or field selection",
	"ArrayBounds": "an array type", "RowExpr": "a row constructor", "MultiAssignRef": "assignment to a list of columns",
	"FuncCall": "a function call", "Over": "a window function (OVER)", "AggOrder": "ORDER BY in an aggregate",
	"LockedRels": "FOR UPDATE OF", "IsNatural": "NATURAL JOIN", "Lateral": "LATERAL",
	"UseOp": "ORDER BY USING", "RangeTableSample": "TABLESAMPLE", "GroupingSet": "GROUPING SETS, ROLLUP or CUBE",
	"Catalogname": "a database name before a table", "InhRelations": "INHERITS or PARTITION OF", "Partspec": "PARTITION BY",
	"Oncommit": "ON COMMIT", "Tablespacename": "TABLESPACE", "CollClause": "COLLATE", "Concurrent": "CONCURRENTLY",
	"IndexStmt": "CREATE INDEX", "IndexElem": "an index column", "IndexIncludingParams": "INCLUDE", "InferClause": "ON CONFLICT",
	"AlterEnumStmt": "ALTER TYPE", "CreateStatsStmt": "CREATE STATISTICS", "AlterStatsStmt": "ALTER STATISTICS", "SecLabelStmt": "SECURITY LABEL",
	"DefineStmt": "CREATE AGGREGATE, OPERATOR, COLLATION or TEXT SEARCH", "ConstraintsSetStmt": "SET CONSTRAINTS",
	"CreateStmt": "CREATE TABLE", "ViewStmt": "CREATE VIEW", "CreateTrigStmt": "CREATE TRIGGER", "RuleStmt": "CREATE RULE",
	"CreateSeqStmt": "CREATE SEQUENCE", "AlterSeqStmt": "ALTER SEQUENCE", "CreatedbStmt": "CREATE DATABASE", "DropdbStmt": "DROP DATABASE",
	"CreateEnumStmt": "CREATE TYPE", "CompositeTypeStmt": "CREATE TYPE", "CreateTableAsStmt": "CREATE TABLE AS or CREATE MATERIALIZED VIEW",
	"SortClause": "ORDER BY after VALUES", "LimitCount": "LIMIT after VALUES", "LimitOffset": "OFFSET after VALUES",
	"Ordinality": "WITH ORDINALITY", "Expr": "an index on an expression", "Cols": "a privilege on columns", "Columns": "UPDATE OF in a trigger",
	"IsProcedure": "CREATE PROCEDURE", "Parameters": "a function with parameters",
	"Filename": "COPY with a file on the server", "IsProgram": "COPY PROGRAM", "CheckPointStmt": "CHECKPOINT", "Gid": "two-phase commit", "Chain": "AND CHAIN",
}
