package ddl

import (
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
)

// restoring reports whether the session is loading the output of pg_dump, which always
// begins by turning check_function_bodies off.
//
// A dump has statements that are outside the subset but change neither the stored rows
// nor the WAL. They are accepted without effect. Whatever uses an object that was
// skipped in this way fails later, with 0A000.
func (c *Change) restoring() bool {
	value, _ := c.Context.Show("check_function_bodies")
	return value == "off"
}

// harmlessAlterations are the commands of ALTER TABLE that a dump may skip. Values are
// never stored out of line, and the WAL has no records for logical replication.
var harmlessAlterations = []ast.AlterTableType{
	ast.AlterTableType_AT_ChangeOwner, ast.AlterTableType_AT_SetStatistics, ast.AlterTableType_AT_SetOptions, ast.AlterTableType_AT_ClusterOn,
	ast.AlterTableType_AT_SetStorage, ast.AlterTableType_AT_SetCompression, ast.AlterTableType_AT_ReplicaIdentity,
}

// leavesStorageAlone reports whether a dump may skip a statement.
func leavesStorageAlone(statement syntax.Message) bool {
	switch n := statement.(type) {
	case *ast.CommentStmt, *ast.SecLabelStmt, *ast.CreateExtensionStmt, *ast.CreateStatsStmt, *ast.AlterStatsStmt,
		*ast.GrantStmt, *ast.AlterOwnerStmt, *ast.AlterDefaultPrivilegesStmt, *ast.CreatePolicyStmt,
		*ast.ViewStmt, *ast.CreateFunctionStmt, *ast.CreateEventTrigStmt,
		*ast.DefineStmt, *ast.CreateDomainStmt, *ast.CompositeTypeStmt, *ast.CreateRangeStmt, *ast.AlterTSConfigurationStmt,
		*ast.AlterDomainStmt, *ast.CreateOpClassStmt, *ast.CreateOpFamilyStmt, *ast.AlterOpFamilyStmt, *ast.CreatePLangStmt, *ast.AlterEventTrigStmt,
		*ast.CreateFdwStmt, *ast.CreateForeignServerStmt, *ast.CreateUserMappingStmt, *ast.CreateForeignTableStmt,
		*ast.CreatePublicationStmt, *ast.AlterPublicationStmt, *ast.CreateSubscriptionStmt,
		*ast.CreatedbStmt, *ast.DropdbStmt, *ast.AlterDatabaseStmt, *ast.AlterDatabaseSetStmt:
		return true
	case *ast.DropStmt: // pg_dump --clean --if-exists drops kinds of objects that cannot exist here
		return n.MissingOk
	case *ast.AlterTableStmt:
		return !slices.ContainsFunc(n.Cmds, func(c *ast.Node) bool {
			return !slices.Contains(harmlessAlterations, c.GetAlterTableCmd().GetSubtype())
		})
	}
	return false
}

// mayIgnore reports whether a statement that failed is to be accepted without effect.
func (c *Change) mayIgnore(statement syntax.Message, err error) bool {
	code := pgerr.From(err).Code
	drop, isDrop := statement.(*ast.DropStmt)
	_, createsExtension := statement.(*ast.CreateExtensionStmt)
	switch {
	case createsExtension, isDrop && drop.RemoveType == ast.ObjectType_OBJECT_EXTENSION:
		return code == pgerr.FeatureNotSupported
	case !c.restoring() || !leavesStorageAlone(statement):
		return false
	case isDrop:
		return code == pgerr.FeatureNotSupported && drop.Behavior != ast.DropBehavior_DROP_CASCADE
	case code == pgerr.InsufficientPrivilege, code == pgerr.DuplicateTable, code == pgerr.DuplicateFunction:
		return false
	}
	// PostgreSQL accepted the statement, so any other complaint about its text is a limit of the subset.
	return code == pgerr.FeatureNotSupported || strings.HasPrefix(code, "42") || strings.HasPrefix(code, "22")
}

// ignore records a skipped statement. A view or trigger function keeps its name, so
// that using it gives the reason.
func (c *Change) ignore(statement *ast.Node, reason error) error {
	command := Command(statement)
	if alter := statement.GetAlterTableStmt(); alter != nil || statement.GetAlterOwnerStmt() != nil {
		if command = "OWNER TO"; alter != nil && alter.Cmds[0].GetAlterTableCmd().Subtype != ast.AlterTableType_AT_ChangeOwner {
			command = "ALTER TABLE " + syntax.EnumName(alter.Cmds[0].GetAlterTableCmd().Subtype)
		}
	}
	c.Ignored = append(c.Ignored, command)
	return c.apply(func(e *executor) {
		if revoke := statement.GetGrantStmt(); revoke != nil && !revoke.IsGrant && !revoke.GrantOption {
			e.revokeWhatExists(revoke)
		}

		o := &catalog.Object{Unsupported: pgerr.From(reason).Message}
		if view := statement.GetViewStmt().GetView(); view != nil {
			o.Kind, o.Schema, o.Name = catalog.View, e.creationSchema(view.Schemaname, view.Relpersistence == "t"), view.Relname
		} else if function := statement.GetCreateFunctionStmt(); syntax.BuiltinName(function.GetReturnType().GetNames()) == "trigger" {
			schema, name := e.splitName(function.Funcname)
			o.Kind, o.Schema, o.Name = catalog.Function, e.creationSchema(schema, false), name
		} else {
			return
		}
		switch old := e.names.Find(o.Kind, o.Schema, o.Name); {
		case old == nil && (o.Kind == catalog.Function || e.nameIsFree(o.Schema, o.Name, false)):
			e.add(o)
		case old != nil && old.Kind == catalog.View && statement.GetViewStmt().Replace && e.Check(e.names.RequireOwner(old)):
			e.names.Edit(old.ID).Unsupported = o.Unsupported // pg_dump breaks cycles with a placeholder view
		default:
			e.Check(reason)
		}
	})
}

// revokeWhatExists runs the supported part of a skipped REVOKE. Otherwise one missing
// role or unknown privilege in it would leave all the others granted.
func (e *executor) revokeWhatExists(n *ast.GrantStmt) {
	var privileges catalog.Privilege
	for _, item := range n.Privileges {
		if p := item.GetAccessPriv(); len(p.Cols) == 0 { // no column has privileges of its own
			privileges |= privilegeNames[p.PrivName]
		}
	}

	for _, item := range n.Objects {
		attempt := &executor{Change: e.Change, names: e.names} // its errors are discarded
		objects, all := attempt.grantTargets(&ast.GrantStmt{Targtype: n.Targtype, Objtype: n.Objtype, Objects: []*ast.Node{item}})
		if attempt.Err != nil {
			continue
		}
		if len(n.Privileges) == 0 {
			privileges = all
		}

		for _, o := range objects {
			for _, grantee := range n.Grantees {
				if role := e.roleName(grantee.GetRoleSpec()); o.Grants[role] != 0 && e.Check(e.names.RequireOwner(o)) {
					e.names.Edit(o.ID).Grants[role] &^= privileges
				}
			}
		}
	}
}

// comment checks that the table or column of a COMMENT exists, and discards the text.
func (e *executor) comment(n *ast.CommentStmt) {
	e.Skip(n)
	path, column := n.Object.GetList().GetItems(), ""
	if n.Objtype == ast.ObjectType_OBJECT_COLUMN {
		path, column = path[:len(path)-1], syntax.Literal(path[len(path)-1])
	}
	if column != "" || n.Objtype == ast.ObjectType_OBJECT_TABLE {
		schema, name := e.splitName(path)
		if o, err := e.names.Relation(schema, name); e.Check(err) && column != "" {
			e.column(o, column)
		}
	}
	if e.Err == nil {
		e.Ignored = append(e.Ignored, "COMMENT")
	}
}

// checkDefaults binds the defaults of a table. Those that a dump has outside the subset are marked as unusable.
func (e *executor) checkDefaults(t *catalog.Object) error {
	for i := range t.Columns {
		c := &t.Columns[i]
		switch err := e.Context.CheckDefault(c); {
		case err == nil || c.UnusableDefault:
		case pgerr.Is(err, pgerr.FeatureNotSupported) && e.restoring():
			c.UnusableDefault, e.Ignored = true, append(e.Ignored, "DEFAULT")
		default:
			return err
		}
	}
	return nil
}

// skipNullsOrdering accepts NULLS FIRST and NULLS LAST in an index of a dump. The index keeps
// its size, and the planner knows where its NULLs really are.
func (e *executor) skipNullsOrdering(element *ast.IndexElem) {
	if element.NullsOrdering <= ast.SortByNulls_SORTBY_NULLS_DEFAULT {
		return
	}
	if e.Ignored = append(e.Ignored, "NULLS FIRST or LAST"); !e.restoring() {
		e.Unsupported("NULLS FIRST or NULLS LAST in an index")
	}
}

// withoutTuning removes the storage options that a dump may skip: those of autovacuum, TOAST and parallel query.
func (e *executor) withoutTuning(options []*ast.Node) []*ast.Node {
	return slices.DeleteFunc(slices.Clone(options), func(item *ast.Node) bool {
		option := item.GetDefElem()
		tuning := option.Defnamespace == "toast" || slices.ContainsFunc([]string{"autovacuum_", "log_autovacuum_", "vacuum_", "toast_", "parallel_"},
			func(prefix string) bool { return strings.HasPrefix(option.Defname, prefix) })
		if !tuning || !e.restoring() {
			return false
		}
		e.Skip(option)
		e.Ignored = append(e.Ignored, "WITH ("+option.Defname+")")
		return true
	})
}
