package sqlmodel

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"tornpage/checkers"
	"tornpage/engine/page"
)

// History is the transactions of a run.
type History struct {
	Schema *Schema
	// Rollbacks are the losses that the database is allowed. Tokens has the commit LSNs that are known, by transaction ID.
	Rollbacks checkers.Rollbacks
	Tokens    map[int64]page.LSN
	// Restarts are the times at which a later writer began to accept clients.
	Restarts []int64

	transactions []*Transaction
}

// Violation is a result that the model does not allow.
type Violation struct {
	What        string
	Transaction *Transaction
	step        *Step // at which it showed; may be nil
}

// Add gives a transaction its ID. It must be called before the transaction runs.
func (h *History) Add(t *Transaction, name string) *Transaction {
	h.transactions = append(h.transactions, t)
	t.ID, t.Name = int64(len(h.transactions)), name
	return t
}

// Summary says how much of a history was compared with the model.
type Summary struct {
	Statements int  // whose results were compared
	Complete   bool // all commits were replayed, and the final rows compared
}

func (s Summary) String() string {
	if s.Complete {
		return fmt.Sprintf("%d statements and the final rows agree with the model", s.Statements)
	}
	return fmt.Sprintf("%d statements agree with the model, which could not follow the later commits", s.Statements)
}

// Check compares all results with the model. final is a final audit that has completed.
func (h *History) Check(final *Transaction) (Summary, *Violation) {
	for _, t := range h.transactions {
		if v := t.CheckScript(); v != nil {
			return Summary{}, v
		}
	}
	r := &replay{History: h, end: final.Steps[0].Call, firstLoss: math.MaxInt64}
	if v := cmp.Or(r.orderCommits(final), r.checkSequence()); v != nil {
		return Summary{}, v
	}
	if v := r.checkReplicaViews(); v != nil {
		return Summary{}, v
	}
	v := r.run()
	return r.Summary, v
}

// acknowledged reports whether the client saw its writes commit.
func (t *Transaction) acknowledged() bool {
	return t.commit != nil && t.commit.Return != 0 && t.commit.Code == ""
}

// InDoubt reports whether the client cannot know if its writes committed.
func (t *Transaction) InDoubt() bool {
	return t.commit != nil && (t.commit.Return == 0 || Interrupted(t.commit.Code) && !strings.HasPrefix(t.commit.Code, "40"))
}

// Undisturbed reports whether every statement got an answer, and none of them an error that only a fault causes.
// If such a transaction has not committed, it lost a conflict, or was generated to fail or to roll back.
func (t *Transaction) Undisturbed() bool {
	disturbed := func(s *Step) bool {
		// 55P03 is a lock that was not available, and 57014 a statement that was canceled or timed out.
		contention := strings.HasPrefix(s.Code, "40") || s.Code == "55P03" || s.Code == "57014"
		return s.Return == 0 || Interrupted(s.Code) && !contention
	}
	return len(t.Steps) > 0 && !slices.ContainsFunc(t.Steps, disturbed)
}

// orderCommits compares the table commits with what the clients saw.
func (r *replay) orderCommits(final *Transaction) *Violation {
	r.position = map[*Transaction]int{}
	for _, row := range final.Steps[len(final.Steps)-1].Rows {
		id, _ := strconv.Atoi(row[0])
		if id < 1 || id > len(r.transactions) || r.position[r.transactions[id-1]] != 0 {
			return &Violation{"the table commits has the unknown or repeated transaction " + row[0], final, nil}
		}
		t := r.transactions[id-1]
		if !t.acknowledged() && !t.InDoubt() {
			return &Violation{t.Name + " was rolled back, but the table commits has its row", t, nil}
		}
		r.committed = append(r.committed, t)
		r.position[t] = len(r.committed)
	}
	for _, t := range r.transactions {
		if r.position[t] != 0 || !t.acknowledged() && !t.InDoubt() {
			continue
		}

		r.firstLoss = min(r.firstLoss, t.commit.Call)
		commit := checkers.Access{Token: cmp.Or(r.Tokens[t.ID], checkers.UnknownToken), Call: t.commit.Call, Return: t.commit.Return, Writes: true}
		if t.acknowledged() && t.commit.Return < r.end && r.Rollbacks.Fate(commit) == checkers.Survived {
			return &Violation{"the commit of " + t.Name + " was acknowledged, but the table commits lacks its row", t, nil}
		}
	}
	return r.boundCommits()
}

// mayShowLoss reports whether a step can have seen a commit that was lost afterwards.
func (r *replay) mayShowLoss(t *Transaction, step *Step) bool {
	return r.Rollbacks.Fate(checkers.Access{Token: checkers.UnknownToken, Call: t.Steps[0].Call, Return: step.Return}) != checkers.Survived
}

// boundCommits computes when each commit can have become visible.
func (r *replay) boundCommits() *Violation {
	var sent int64
	for _, t := range r.committed {
		if sent = max(sent, t.commit.Call); t.acknowledged() && t.commit.Return < sent {
			return &Violation{"the sequence commit_order went back: " + t.Name + " got a higher value than a later transaction", t, nil}
		}
		r.notBefore = append(r.notBefore, sent)
	}
	r.visibleBy = make([]int64, len(r.committed))
	visible := int64(math.MaxInt64)
	for i, t := range slices.Backward(r.committed) {
		if t.acknowledged() {
			visible = min(visible, t.commit.Return)
		}
		r.visibleBy[i] = visible
	}
	return nil
}

// checkSequence verifies that nextval returns no value twice. A database that loses
// commits may repeat the values of transactions that did not survive, and a restored one
// those of the commits that it lacks. As in PostgreSQL, a new writer may also repeat the
// values of transaction blocks that have not committed.
func (r *replay) checkSequence() *Violation {
	first := map[string]*Transaction{}
	drawn := map[string]*Step{}
	for _, t := range r.transactions {
		for _, step := range t.Steps {
			if !step.nextval || len(step.Rows) == 0 || r.position[t] == 0 && t.restored == nil && r.mayShowLoss(t, step) {
				continue
			}
			switch value := step.Rows[0][0]; {
			case t.restored != nil && (r.position[first[value]] == 0 || r.position[first[value]] > t.restored.to):
			case first[value] == nil:
				first[value], drawn[value] = t, step
			case r.forgottenBefore(t, step, drawn[value]):
			case r.forgottenBefore(first[value], drawn[value], step):
				first[value], drawn[value] = t, step
			default:
				return &Violation{fmt.Sprintf("%s: nextval('ids') returned %s, which %s had got too", t.Name, value, first[value].Name), t, step}
			}
		}
	}
	return nil
}

// forgottenBefore reports whether a restart may have forgotten the value that t has drawn, before a later call of nextval.
func (r *replay) forgottenBefore(t *Transaction, drawn, later *Step) bool {
	last := t.Steps[len(t.Steps)-1]
	committed := r.position[t] > 0 || t.implicit || last.Statement == commitStatement && last.Tag == "COMMIT"
	return !committed && slices.ContainsFunc(r.Restarts, func(at int64) bool { return drawn.Call < at && at < later.Return })
}

// maxReportedSteps limits a report of a plan that was not shrunk.
const maxReportedSteps = 60

// Report returns the schema and the statements that led to a violation, as SQL.
func (h *History) Report(v *Violation) (lines []string) {
	type entry struct {
		*Step
		t *Transaction
	}
	var entries []entry
	until := v.Transaction.Steps[len(v.Transaction.Steps)-1]
	until = cmp.Or(v.step, v.Transaction.commit, until)
	for _, t := range h.transactions {
		relevant := t == v.Transaction || v.Transaction.script == nil && t.script == nil && !t.audit
		for _, step := range t.history() {
			if relevant && step.Call <= max(until.Call, until.Return) && (!t.audit || step == v.step || v.step == nil) {
				entries = append(entries, entry{step, t})
			}
		}
	}
	slices.SortStableFunc(entries, func(a, b entry) int { return cmp.Compare(a.Call, b.Call) })
	if v.Transaction.script == nil {
		lines = mapped(h.Schema.Setup, func(sql string) string { return sql + ";" })
	}
	if skipped := len(entries) - maxReportedSteps; skipped > 0 {
		lines, entries = append(lines, fmt.Sprintf("-- %d earlier statements are left out", skipped)), entries[skipped:]
	}
	for _, e := range entries {
		line := fmt.Sprintf("/* %s */ %s; -- %s", e.t.Name, e.Text, e.describe())
		if e.CopyData != nil {
			line += fmt.Sprintf(", from the data %q", e.CopyData)
		}
		if e.BindOnly {
			line += " (bound here, and fetched later)"
		} else if e.Extended {
			line += " (extended protocol)"
		}
		lines = append(lines, line)
	}
	return lines
}

// history returns the steps, with the commit of a writing transaction.
func (t *Transaction) history() []*Step {
	if t.commit == nil {
		return t.Steps
	}
	commit := *t.commit
	commit.Statement = commitStatement
	return append(slices.Clip(t.Steps), &commit)
}
