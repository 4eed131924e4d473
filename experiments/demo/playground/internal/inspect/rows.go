package inspect

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"tornpage/engine/compute"
	"tornpage/engine/heap"
	"tornpage/engine/page"
	"tornpage/engine/row"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/experiments/workload/register"
	"tornpage/experiments/workload/session"
)

// The catalog of package compute: each row has a table's name, heap, indexes and definition.
const catalogRel page.Rel = 1259

var catalogTable = &row.Table{Name: "catalog", Columns: []row.Column{
	{Name: "name", Type: row.Text}, {Name: "heap", Type: row.Int8}, {Name: "indexes", Type: row.Bytea}, {Name: "definition", Type: row.Bytea},
}}

// catalog names the pages of a run, and decodes their rows.
type catalog struct {
	tables map[page.Rel]*row.Table
	names  map[page.Rel]string // of tables and indexes
}

// readCatalog finds the tables in the logged versions of the catalog's pages.
func readCatalog(h *pagehistory.History) catalog {
	c := catalog{map[page.Rel]*row.Table{catalogRel: catalogTable}, map[page.Rel]string{catalogRel: "catalog", compute.DefaultRel: "registers"}}
	for id := (page.ID{Rel: catalogRel}); h.Records(id) != nil; id.Block++ {
		for _, r := range h.Records(id) {
			for _, tuple := range tuplesOf(r.Content.Page()) {
				if values, err := row.NewSchema(catalogTable).Decode(tuple, nil); err == nil {
					c.add(page.Rel(values[1].N), values[2].B, values[3].B)
				}
			}
		}
	}
	return c
}

func (c catalog) add(rel page.Rel, indexes, definition []byte) {
	table, err := row.DecodeTable(definition)
	if err != nil || len(indexes) != 4*len(table.Indexes) {
		return
	}
	c.tables[rel], c.names[rel] = table, table.Name
	for i, index := range table.Indexes {
		c.names[page.Rel(binary.LittleEndian.Uint32(indexes[4*i:]))] = index.Name
	}
}

// name returns a page's name in words, with its relation's name instead of the number.
func (c catalog) name(h *pagehistory.History, id page.ID) string {
	if name, known := c.names[id.Rel.Main()]; known {
		return strings.TrimRight(h.Name(id), "0123456789") + name
	}
	return h.Name(id)
}

// rows maps the name of each row on a page to the rest of a sentence about its newest version: "key 5" to "= 35 (txn 18)".
type rows map[string]string

// rows decodes a page, which may be torn. The rows of a status page are its transactions.
func (c catalog) rows(id page.ID, v *pagehistory.Version) rows {
	found, p := rows{}, v.Page()
	if id.Rel == page.StatusRel {
		for xid := id.Block * page.StatusXIDs; page.StatusBlock(xid) == id.Block; xid++ {
			if status := page.Status(p, xid); status != page.InProgress {
				found[fmt.Sprint("txn ", xid)] = "is " + status.String()
			}
		}
	}
	if id.Rel != compute.DefaultRel && c.tables[id.Rel] == nil {
		return found
	}

	for _, tuple := range tuplesOf(p) {
		name, value := c.decode(id.Rel, tuple)
		found[name] = fmt.Sprintf("%s (txn %d)", value, tuple.Xmin())
		if tuple.Xmax() != 0 && tuple.Infomask()&(page.XmaxInvalid|page.XmaxLockOnly) == 0 {
			found[name] = fmt.Sprintf("%s (ended by txn %d)", value, tuple.Xmax())
		}
	}
	return found
}

// tuplesOf returns the row versions of a heap page, each after the version that it replaced.
func tuplesOf(p *page.Page) (tuples []page.Tuple) {
	for offset := uint16(1); offset <= p.MaxOffset(); offset++ {
		if tuple := p.Tuple(offset); tuple != nil {
			tuples = append(tuples, tuple)
		}
	}
	// An Xmax of 0 wraps around, so that a version that nothing has ended comes last.
	slices.SortStableFunc(tuples, func(a, b page.Tuple) int { return cmp.Compare(a.Xmax()-1, b.Xmax()-1) })
	return tuples
}

// decode returns a row's key, and its other columns.
func (c catalog) decode(rel page.Rel, tuple page.Tuple) (name, value string) {
	table := c.tables[rel]
	if table == nil {
		key, data, ok := heap.ParseRow(tuple.Data())
		if !ok {
			return "a row", "is unreadable"
		}
		if register.DecodeValue(data) == session.Damaged {
			return fmt.Sprint("key ", key), "is damaged"
		}
		return fmt.Sprint("key ", key), "= " + formatValue(row.NewBytea(data))
	}

	values, err := row.NewSchema(table).Decode(tuple, nil)
	if err != nil {
		return "a row", "is unreadable"
	}
	key := cmp.Or(table.Primary(), &row.Index{Columns: []row.IndexColumn{{Column: 0}}})
	var names, others []string
	for i, v := range values {
		if slices.ContainsFunc(key.Columns, func(k row.IndexColumn) bool { return k.Column == i }) {
			names = append(names, table.Columns[i].Name+" "+formatValue(v))
		} else {
			others = append(others, formatValue(v))
		}
	}
	return strings.Join(names, ", "), "= " + strings.Join(others, ", ")
}

// formatValue shortens long text, and gives a value of the workload register as the number in its history.
func formatValue(v row.Value) string {
	const limit = 12
	if v.Kind == row.Bytea && register.DecodeValue(v.B) != session.Damaged {
		return fmt.Sprint(register.DecodeValue(v.B))
	}
	if text := []rune(v.String()); len(text) > limit {
		return string(text[:limit]) + "…"
	}
	return v.String()
}

// differingRows returns the names of the rows on which some versions of a page disagree.
func differingRows(versions ...rows) []string {
	differs := map[string]bool{}
	for _, version := range versions {
		for name, text := range version {
			if slices.ContainsFunc(versions, func(other rows) bool { return other[name] != text }) {
				differs[name] = true
			}
		}
	}
	return slices.SortedFunc(maps.Keys(differs), func(a, b string) int { return cmp.Or(len(a)-len(b), cmp.Compare(a, b)) })
}

// describe returns a sentence for each of the named rows.
func (r rows) describe(names []string) (sentences []string) {
	for _, name := range names {
		sentences = append(sentences, name+" "+cmp.Or(r[name], "is absent"))
	}
	return sentences
}
