package sqlmodel

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
)

// recording builds a history by hand. Its schema has t1 with the rows 1 and 2, both with
// n = 0, and an empty t2 that refers to t1.
type recording struct {
	*generator
	history History
	clock   int64
	order   [][]string
}

func newRecording() *recording {
	s := &Schema{cfg: Config{Keys: 2}}
	r := &recording{generator: s.newGenerator(0, 0), history: History{Schema: s}}
	s.tables = []*table{r.newTable("t1", intType), r.newTable("t2", intType)}
	key := s.tables[1].add(&option{kind: foreignKeyOption, parent: s.tables[0], columns: []int{refColumn}, onDelete: noAction, clause: "its foreign key"})
	parent := func(id int64) *row {
		return &row{id: id, values: []value{integer(id), integer(0), {}, integer(0), {}, {}, {}}}
	}
	s.initial = state{{rows: []*row{parent(1), parent(2)}}, {options: key.bit}}
	return r
}

func (r *recording) begin(repeatable bool) *Transaction {
	return r.history.Add(&Transaction{schema: r.Schema, repeatable: repeatable}, "T"+strconv.Itoa(len(r.history.transactions)+1))
}

func (r *recording) step(st *Statement, tag string, rows ...string) *Step {
	r.clock += 2
	return &Step{Statement: st, Call: r.clock, Return: r.clock + 1, Tag: tag, Rows: mapped(rows, func(s string) []string { return strings.Split(s, ",") })}
}

// change records a statement that has changed one row.
func (r *recording) change(t *Transaction, command string, run func(*execution) []event) {
	t.Steps = append(t.Steps, r.step(&Statement{Text: command, writes: true, run: func(x *execution) expectation { return counted(command, len(run(x))) }}, command+" 1"))
}

// modifyFirst records an UPDATE or DELETE of the row 1 of t1.
func (r *recording) modifyFirst(t *Transaction, assign func([]value)) {
	r.change(t, "UPDATE", func(x *execution) []event {
		return x.modify(r.tables[0], x.newSnapshot(), func(values []value) bool { return values[idColumn].n == 1 }, assign)
	})
}

func (r *recording) increment(t *Transaction) *Transaction {
	r.modifyFirst(t, func(values []value) { values[numberColumn].n++ })
	return t
}

// read records that the row 1 of t1 had the value n.
func (r *recording) read(t *Transaction, n string) {
	st := r.selectStatement(r.wholeRelation(r.tables[0], []int{idColumn, numberColumn}).finish())
	t.Steps = append(t.Steps, r.step(st, "SELECT 2", "2,0", "1,"+n))
}

func (r *recording) commit(t *Transaction) {
	t.commit, r.order = r.step(commitStatement, "COMMIT"), append(r.order, []string{strconv.FormatInt(t.ID, 10)})
}

func (r *recording) check() string {
	final := r.begin(false)
	final.final, final.Steps = true, []*Step{r.step(unchecked("TABLE commits"), "")}
	final.Steps[0].Rows = r.order
	summary, v := r.history.Check(final)
	if v != nil {
		return v.What
	}
	return summary.String()
}

func TestHistories(t *testing.T) {
	const agrees = "the final rows agree"
	unanswered := func(survives bool, n string) func(*recording) {
		return func(r *recording) {
			txn := r.increment(r.begin(false))
			r.commit(txn)
			if txn.commit.Return = 0; !survives {
				r.order = nil
			}
			r.read(r.begin(false), n)
		}
	}
	rereads := func(repeatable bool, n string) func(*recording) {
		return func(r *recording) {
			reader := r.begin(repeatable)
			r.read(reader, "0")
			r.commit(r.increment(r.begin(false)))
			r.read(reader, n)
		}
	}
	// Two rows refer to each other, and the last update of their keys reports a foreign key violation.
	cascadeFails := func(rechecks bool, updates int) func(*recording) {
		return func(r *recording) {
			t1, initial := r.tables[0], r.initial[0]
			r.cfg.RechecksKeys = rechecks
			initial.options = t1.add(&option{kind: foreignKeyOption, parent: t1, columns: []int{refColumn}, onUpdate: cascade}).bit
			initial.rows[0].values[refColumn] = integer(2)
			initial.rows[1].values[refColumn] = integer(1)

			txn := r.begin(false)
			for i := range updates {
				r.change(txn, "UPDATE", func(x *execution) []event {
					all := func([]value) bool { return true }
					return x.modify(t1, x.newSnapshot(), all, func(values []value) { values[idColumn].n += 10 })
				})
				txn.Steps[i].Tag = "UPDATE 2"
			}
			txn.Steps[updates-1].Code = "23503"
		}
	}
	for name, c := range map[string]struct {
		record func(*recording)
		want   string
	}{
		"unanswered commit not yet visible": {unanswered(true, "0"), agrees},
		"unanswered commit visible":         {unanswered(true, "1"), agrees},
		"unanswered commit seen, then lost": {unanswered(false, "1"), "expected (1,0) (2,0)"},
		"read committed sees a commit":      {rereads(false, "1"), agrees},
		"stale read":                        {rereads(false, "0"), "expected (1,1) (2,0)"},
		"repeatable read":                   {rereads(true, "0"), agrees},
		"snapshot moves":                    {rereads(true, "1"), "expected (1,0) (2,0)"},
		"recheck precedes the cascade":      {cascadeFails(true, 2), agrees},
		"recheck of a committed row":        {cascadeFails(true, 1), "expected UPDATE 2"},
		"recheck outside PostgreSQL":        {cascadeFails(false, 2), "expected UPDATE 2"},
		"dirty read": {func(r *recording) {
			writer := r.increment(r.begin(false))
			r.read(r.begin(false), "1")
			r.commit(writer)
		}, "expected (1,0) (2,0)"},
		"lost commit": {func(r *recording) {
			r.commit(r.increment(r.begin(false)))
			r.order = nil
		}, "the commit of T1 was acknowledged, but"},
		"update does not wait": {func(r *recording) {
			first, second := r.increment(r.begin(false)), r.increment(r.begin(false))
			r.commit(first)
			r.commit(second)
		}, "T2 committed, but another transaction changed the row (1,0,"},
		"update waits": {func(r *recording) {
			first, second := r.increment(r.begin(false)), r.increment(r.begin(false))
			r.commit(first)
			second.Steps[0].Return = first.commit.Return
			r.commit(second)
			r.read(r.begin(false), "2")
		}, agrees},
		"update waits, and only the second order of its rows is unique": {func(r *recording) {
			t1, initial := r.tables[0], r.initial[0]
			initial.options = t1.add(&option{kind: uniqueOption, columns: []int{numberColumn}}).bit
			initial.rows[0].values[numberColumn], initial.rows[1].values[numberColumn] = integer(5), integer(4)

			first, second := r.begin(false), r.begin(false)
			r.modifyFirst(first, func(values []value) { values[numberColumn].n -= 2 })
			r.change(second, "UPDATE", func(x *execution) []event {
				all := func([]value) bool { return true }
				return x.modify(t1, x.newSnapshot(), all, func(values []value) { values[numberColumn].n++ })
			})
			r.commit(first)
			second.Steps[0].Tag, second.Steps[0].Return = "UPDATE 2", first.commit.Return
			r.commit(second)
		}, agrees},
		"orphan": {func(r *recording) {
			child, parent := r.begin(false), r.begin(false)
			r.change(child, "INSERT 0", func(x *execution) []event {
				return x.insert(r.tables[1], []int{idColumn, refColumn}, [][]value{{integer(5), integer(1)}}, nil)
			})
			r.modifyFirst(parent, nil)
			r.commit(parent)
			r.commit(child)
		}, "of t2 violates its foreign key"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRecording()
			c.record(r)
			require.Contains(t, r.check(), c.want)
		})
	}
}

// TestRestores restores to the point between two increments, T1 and T2.
func TestRestores(t *testing.T) {
	for _, c := range []struct{ commits, n, want string }{
		{"1", "1", "the final rows agree"},
		{"1", "0", "expected (1,1) (2,0)"},
		{"1", "2", "expected (1,1) (2,0)"},
		{"", "0", "lacks T1"},
		{"1 2", "2", "has T2"},
		{"2", "1", "their order in the original is"},
	} {
		r := newRecording()
		r.commit(r.increment(r.begin(false)))
		r.commit(r.increment(r.begin(false)))
		final, audit := &Transaction{Steps: []*Step{{Rows: r.order}}}, &Transaction{schema: r.Schema}
		r.read(audit, c.n)
		audit.Steps = append(audit.Steps, r.step(unchecked("TABLE commits"), "", strings.Fields(c.commits)...))
		if err := r.history.AddRestored(final, audit, nil, func(t *Transaction) (bool, bool) { return t.ID == 1, true }); err != nil {
			require.ErrorContains(t, err, c.want)
		} else {
			require.Contains(t, r.check(), c.want)
		}
	}
}

// TestTransactionsAreIndependent verifies what shrinking needs: a transaction is the same
// whichever others were generated before it.
func TestTransactionsAreIndependent(t *testing.T) {
	texts := func(s *Schema, number int) []string {
		r := host.NewRand(uint64(number))
		return mapped(s.Transaction(&r, number).statements, func(st *Statement) string { return st.Text })
	}
	for seed := range uint64(20) {
		cfg := Config{Seed: seed, Keys: 1 + int(seed), WritePercent: 70, FeaturePercent: 5 * int(seed+1)}
		used := NewSchema(cfg)
		for number := range 10 {
			require.Equal(t, texts(NewSchema(cfg), number), texts(used, number))
		}
	}
}
