package catalog

import (
	"regexp"
	"slices"
	"strings"

	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
)

// Resolver looks up names and checks privileges for one role. A plan stays valid
// as long as the session's Resolver compares equal.
type Resolver struct {
	*Catalog
	User       string
	SearchPath string
	TempSchema string // "" until the session creates a temporary table
}

// IsSuperuser reports whether the role bypasses privilege checks.
func (r Resolver) IsSuperuser() bool {
	role := r.Find(Role, "", r.User)
	return role != nil && role.Superuser
}

// Require fails unless the role has a privilege on an object.
func (r Resolver) Require(o *Object, p Privilege) error {
	if o.Owner == r.User || (o.Grants[r.User]|o.Grants[Public])&p == p || r.IsSuperuser() {
		return nil
	}
	return pgerr.New(pgerr.InsufficientPrivilege, "permission denied for %s %s", o.Kind, o.Name)
}

// RequireAllRows fails if row security applies to the role. Policies are not evaluated, so any row may be a hidden one.
func (r Resolver) RequireAllRows(o *Object) error {
	if !o.RowSecurity || o.Owner == r.User && !o.ForceRowSecurity || r.IsSuperuser() {
		return nil
	}
	return pgerr.New(pgerr.InsufficientPrivilege, "permission denied for table %s: it has row-level security, and policies are not supported", o.Name).
		WithHint("Use a superuser, or ALTER TABLE ... DISABLE ROW LEVEL SECURITY to show all rows.")
}

// RequireOwner fails unless the role may alter or drop an object.
func (r Resolver) RequireOwner(o *Object) error {
	if o.Owner == r.User || r.IsSuperuser() {
		return nil
	}
	return pgerr.New(pgerr.InsufficientPrivilege, "must be owner of %s %s", o.Kind, o.Name)
}

var pathElement = regexp.MustCompile(`"(?:""|[^"])*"|[^\s,]+`)

// DefaultSearchPath is the initial value of search_path.
const DefaultSearchPath = `"$user", public`

// Path returns the schemas of the search path that exist and that the role may use.
func (r Resolver) Path() (schemas []string) {
	elements := []string{"$user", Public}
	if r.SearchPath != DefaultSearchPath {
		elements = pathElement.FindAllString(r.SearchPath, -1)
	}
	for _, element := range elements {
		if s := r.findSchema(syntax.Unquote(element)); s != nil && r.Require(s, Usage) == nil {
			schemas = append(schemas, s.Name)
		}
	}
	return schemas
}

func (r Resolver) findSchema(name string) *Object {
	switch {
	case name == "$user":
		name = r.User
	case name == "pg_temp":
		name = r.TempSchema
	case strings.HasPrefix(name, TempPrefix) && name != r.TempSchema:
		return nil
	}
	return r.Find(Schema, "", name)
}

// Lookup finds an object as Find does, through the search path if schema is "".
// It returns nil if there is none.
func (r Resolver) Lookup(kind Kind, schema, name string) (*Object, error) {
	if schema != "" {
		s := r.findSchema(schema)
		if s == nil {
			return nil, nil
		}
		return r.Find(kind, s.Name, name), r.Require(s, Usage)
	}
	path := r.Path()
	if r.TempSchema != "" && !slices.Contains(path, r.TempSchema) {
		path = slices.Insert(path, 0, r.TempSchema)
	}
	for _, schema := range path {
		if o := r.Find(kind, schema, name); o != nil {
			return o, nil
		}
	}
	return nil, nil
}

// Relation finds a table, view or sequence that must exist.
func (r Resolver) Relation(schema, name string) (*Object, error) {
	o, err := r.Lookup(Table, schema, name)
	switch {
	case err != nil:
		return nil, err
	case o != nil && o.Name == name:
		return o, nil
	case o != nil:
		return nil, pgerr.New(pgerr.WrongObjectType, "%q is an index", name)
	case schema == "pg_catalog", schema == "information_schema", schema == "" && strings.HasPrefix(name, "pg_"):
		return nil, pgerr.Unsupported("this query of the system catalog %s", name)
	}
	return nil, pgerr.New(pgerr.UndefinedTable, "relation %q does not exist", strings.TrimPrefix(schema+"."+name, "."))
}

// Visible reports whether a name without its schema finds the object.
func (r Resolver) Visible(o *Object) bool {
	kind := o.Kind
	if o.IsRelation() {
		kind = Table
	}
	found, _ := r.Lookup(kind, "", o.Name)
	return found == o
}

// QualifiedName returns the object's schema and name as SQL text.
func (o *Object) QualifiedName() string { return syntax.Quote(o.Schema) + "." + syntax.Quote(o.Name) }
