package sqlmodel

import (
	"fmt"
	"slices"
)

// Audit returns a transaction that reads every table, whole and in the order of each index.
// A final audit also reads the table commits.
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
	if final {
		t.add(unchecked("SELECT txn FROM commits ORDER BY position"))
	}
	return t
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
		if !t.audit || !t.completed() || h.Schema.cfg.NoSnapshots && !t.final && h.overlapsCommit(t) {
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
