package psql

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
)

var oidLiteral = regexp.MustCompile(`'\d+'`)

// about answers a query of \d, which names its relation by OID.
func about(answer func(request, *catalog.Object) [][]string) func(request) ([][]string, error) {
	return func(r request) ([][]string, error) {
		id, err := strconv.ParseInt(strings.Trim(oidLiteral.FindString(r.text), "'"), 10, 64)
		if err != nil {
			return nil, pgerr.Unsupported("this query of the system catalog")
		}
		if o := r.ByID(id); o != nil {
			return answer(r, o), nil
		}
		return nil, nil
	}
}

func (r request) nameOf(o *catalog.Object) string {
	if r.Visible(o) {
		return syntax.Quote(o.Name)
	}
	return o.QualifiedName()
}

func tableProperties(r request, t *catalog.Object) [][]string {
	persistence := "p"
	if t.Temporary() {
		persistence = "t"
	} else if t.Unlogged {
		persistence = "u"
	}
	hasTriggers := len(t.Triggers)+len(t.ForeignKeys)+len(r.ReferencesTo(t.ID)) > 0 // psql looks for foreign keys only then
	return [][]string{{strconv.Itoa(len(t.Checks)), kindLetters[string(t.Kind)], boolText(len(t.Indexes) > 0), "f", boolText(hasTriggers),
		"f", "f", "f", "f", "", "0", "", persistence, "d", "heap"}}
}

func columns(r request, t *catalog.Object) (rows [][]string) {
	for _, c := range t.Columns {
		if c.Sequence != "" {
			c.Default = fmt.Sprintf("nextval('%s_%s_seq'::regclass)", t.Name, c.Name)
		}
		typeName := c.TypeName()
		if types.IsEnum(c.Type) {
			typeName = r.nameOf(r.ByID(int64(c.Type)))
		}
		rows = append(rows, []string{c.Name, typeName, c.Default, boolText(c.NotNull), "", string(c.Identity)})
	}
	return rows
}

func quoteAll(names []string) (quoted []string) {
	for _, name := range names {
		quoted = append(quoted, syntax.Quote(name))
	}
	return quoted
}

func indexes(_ request, t *catalog.Object) (rows [][]string) {
	for _, index := range t.Indexes {
		key, constraint := quoteAll(t.KeyColumns(&index)), ""
		for i, c := range index.Columns {
			if c.Desc {
				key[i] += " DESC"
			}
		}
		definition := "CREATE INDEX USING btree (" + strings.Join(key, ", ") + ")"
		if index.Partial {
			definition += " WHERE " + index.Where
		}
		if index.Primary {
			constraint = "p"
		} else if index.Constraint {
			constraint = "u"
		}
		rows = append(rows, []string{index.Name, boolText(index.Primary), boolText(index.Unique), "f", boolText(index.Builder == ""),
			definition, "", constraint, "f", "f", "f", "0", "f"})
	}
	slices.SortStableFunc(sorted(rows), func(a, b []string) int { return cmp.Compare(b[1], a[1]) }) // primary key first
	return rows
}

func checks(_ request, t *catalog.Object) (rows [][]string) {
	for _, check := range t.Checks {
		definition := "CHECK (" + check.Expr + ")"
		if check.NotValid {
			definition += " NOT VALID"
		}
		rows = append(rows, []string{check.Name, definition})
	}
	return sorted(rows)
}

func (r request) keyDefinition(key catalog.ForeignKey) string {
	text := fmt.Sprintf("FOREIGN KEY (%s) REFERENCES %s(%s)",
		strings.Join(quoteAll(key.Columns), ", "), r.nameOf(r.ByID(key.Parent)), strings.Join(quoteAll(key.ParentColumns), ", "))
	if key.OnUpdate != catalog.NoAction {
		text += " ON UPDATE " + string(key.OnUpdate)
	}
	if key.OnDelete != catalog.NoAction {
		text += " ON DELETE " + string(key.OnDelete)
	}
	if key.Deferred {
		text += " DEFERRABLE INITIALLY DEFERRED"
	}
	return text
}

func foreignKeys(r request, t *catalog.Object) (rows [][]string) {
	for _, key := range t.ForeignKeys {
		rows = append(rows, []string{"t", key.Name, r.keyDefinition(key), r.nameOf(t)})
	}
	return sorted(rows)
}

func referencedBy(r request, t *catalog.Object) (rows [][]string) {
	for _, reference := range r.ReferencesTo(t.ID) {
		rows = append(rows, []string{reference.Name, r.nameOf(reference.Child), r.keyDefinition(reference.ForeignKey)})
	}
	return sorted(rows)
}

func triggers(r request, t *catalog.Object) (rows [][]string) {
	for _, trigger := range t.Triggers {
		timing := "AFTER"
		if trigger.Before {
			timing = "BEFORE"
		}
		definition := fmt.Sprintf("CREATE TRIGGER %s %s %s ON %s FOR EACH ROW EXECUTE FUNCTION %s()",
			syntax.Quote(trigger.Name), timing, strings.Join(trigger.Events, " OR "), r.nameOf(t), r.nameOf(r.ByID(trigger.Function)))
		rows = append(rows, []string{trigger.Name, definition, "O", "f"})
	}
	return rows
}
