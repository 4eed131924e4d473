package sqlmodel

import (
	"fmt"
	"slices"
	"strconv"

	"tornpage/engine/host"
)

// Audit returns a transaction that reads every table, whole and in the order of each index.
// A final audit also reads the table commits, and the catalog if the seed has DDL.
func (s *Schema) Audit(final bool) *Transaction {
	g := s.newGenerator(0, 0)
	t := &Transaction{schema: s, audit: true, final: final, repeatable: !s.cfg.NoSnapshots}
	t.add(g.begin(t)...)
	for _, relation := range s.relations {
		if relation.isView() {
			continue
		}
		t.add(g.selectStatement(g.wholeRelation(relation, ordinaryColumns).finish()))
		for _, index := range relation.indexes {
			q := g.wholeRelation(relation, ordinaryColumns)
			first := index[0] // the engine reads an index that begins with this column, forwards or backwards
			q.order, q.tail = []sortKey{{target: first}}, q.tail+" ORDER BY "+relation.columns[first].name
			t.add(g.selectStatement(q.finish()))
		}
	}
	if final && s.has(schemaChanges) {
		t.add(s.listObjects()...)
		t.add(s.describeTable(pick(s.newGenerator(s.cfg.Seed+1, 0), s.tables...))...)
	}
	if final {
		t.add(unchecked("SELECT txn FROM commits ORDER BY position"))
	}
	return t
}

// Committed returns the transactions that an audit found in the table commits, in commit order.
func (h *History) Committed(audit *Transaction) (committed []*Transaction) {
	for _, row := range audit.Steps[len(audit.Steps)-1].Rows {
		if id, _ := strconv.Atoi(row[0]); id >= 1 && id <= len(h.transactions) { // Check reports the others
			committed = append(committed, h.transactions[id-1])
		}
	}
	return committed
}

// RestoreQueries returns a few queries to run on a restored database.
func (s *Schema) RestoreQueries(r *host.Rand) []*Transaction {
	queries := []*Transaction{s.Poll(r), s.Poll(r), s.Poll(r)}
	if s.has(sequences) {
		queries = append(queries, &Transaction{schema: s, implicit: true, statements: []*Statement{{Text: "SELECT nextval('ids')", nextval: true}}})
	}
	return queries
}

// AddRestored adds a completed Audit(true) and queries that ran on a restored database. That
// database must have the first commits of the final audit, and exactly those for which belongs
// returns true, as far as it knows. Check compares the results with the state after those commits.
func (h *History) AddRestored(final, audit *Transaction, queries []*Transaction, belongs func(*Transaction) (restored, known bool)) error {
	all, got := h.Committed(final), audit.Steps[len(audit.Steps)-1].Rows
	if len(got) > len(all) || !slices.EqualFunc(got, all[:len(got)], func(row []string, t *Transaction) bool { return row[0] == fmt.Sprint(t.ID) }) {
		return fmt.Errorf("the table commits has the transactions %v, but their order in the original is %v", got, final.Steps[len(final.Steps)-1].Rows)
	}
	for i, t := range all {
		switch restored, known := belongs(t); {
		case known && restored && i >= len(got):
			return fmt.Errorf("the table commits lacks %s, which committed before that point", t.Name)
		case known && !restored && i < len(got):
			return fmt.Errorf("the table commits has %s, which committed after that point", t.Name)
		}
	}
	for _, t := range append(queries, audit) {
		h.Add(t, audit.Name)
		t.final, t.restored = false, &window{len(got), len(got)}
	}
	return nil
}

// CheckAudits verifies that the rows which audits read satisfy the constraints, and that
// indexes have the rows of their tables. It does not depend on the replay of the commits.
func (h *History) CheckAudits() *Violation {
	sent := map[string]bool{}
	for _, t := range h.transactions {
		for _, step := range t.Steps {
			sent[step.Text] = true
		}
	}
	for _, t := range h.transactions {
		if !h.isConsistentAudit(t) {
			continue
		}
		observed, v := h.Schema.observe(t)
		if v != nil {
			return v
		}
		for _, relation := range h.Schema.relations {
			for _, o := range relation.options {
				if o.initial && !sent[o.drop] {
					observed[relation.number].options |= o.bit
				}
			}
		}
		if problem := h.Schema.violation(observed); problem != "" {
			return &Violation{t.Name + ": " + problem, t, nil}
		}
	}
	return nil
}

// CountAudits returns how many audits CheckAudits judges.
func (h *History) CountAudits() (audits int) {
	for _, t := range h.transactions {
		if h.isConsistentAudit(t) {
			audits++
		}
	}
	return audits
}

// isConsistentAudit reports whether t is an audit that has read one state of all tables.
func (h *History) isConsistentAudit(t *Transaction) bool {
	return t.audit && t.completed() && (!h.Schema.cfg.NoSnapshots || t.final || !h.overlapsCommit(t))
}

// completed reports whether all statements have succeeded.
func (t *Transaction) completed() bool {
	return len(t.Steps) == len(t.statements) && !slices.ContainsFunc(t.Steps, func(s *Step) bool { return s.Return == 0 || s.Code != "" })
}

// UnexplainedError returns the error of an audit, unless a fault or conflict can have caused it.
func (t *Transaction) UnexplainedError() error {
	for _, step := range t.Steps {
		if step.Code != "" && !step.interrupted() {
			return fmt.Errorf("%s: %s returned %s", t.Name, step.Text, step.describe())
		}
	}
	return nil
}

func (h *History) overlapsCommit(audit *Transaction) bool {
	from, to := audit.Steps[0].Call, audit.Steps[len(audit.Steps)-1].Return
	return slices.ContainsFunc(h.transactions, func(t *Transaction) bool {
		return t.commit != nil && t.commit.Call <= to && (t.InDoubt() || t.commit.Return >= from)
	})
}

// observe returns the rows that an audit has read.
func (s *Schema) observe(audit *Transaction) (state, *Violation) {
	observed := mapped(s.relations, func(*table) *tableState { return &tableState{} })
	scanned := map[*table][]string{}
	for _, step := range audit.Steps {
		if len(step.reads) == 0 {
			continue
		}
		t, rows := step.reads[0], slices.Sorted(slices.Values(mapped(step.Rows, formatRow)))
		if all, found := scanned[t]; found && !slices.Equal(all, rows) {
			return nil, &Violation{fmt.Sprintf("%s: %s returned %s, but a sequential scan returned %s", audit.Name, step.Text, rows, all), audit, step}
		} else if found {
			continue
		}
		scanned[t] = rows
		for i, fields := range step.Rows {
			values := make([]value, columnCount)
			for c, field := range fields[:min(len(fields), columnCount)] {
				values[c] = t.columns[c].typ.parse(field)
			}
			observed[t.number].rows = append(observed[t.number].rows, &row{id: int64(i), values: values})
		}
	}
	return observed, nil
}
