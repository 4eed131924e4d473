package pass

import (
	"cmp"
	"slices"
	"strings"
)

// Kind is a kind of Fact. Resume files store its value.
type Kind string

// The kinds of facts.
const (
	Finished    Kind = "finished"      // the named run came to its end
	Operation   Kind = "operation"     // an operation of a client succeeded
	Read        Kind = "read"          // a read succeeded
	Write       Kind = "write"         // a commit changed a row
	ReadOfWrite Kind = "read-of-write" // one operation read a key that another one wrote
	Guarantee   Kind = "guarantee"     // the checks judged the named promise
	Step        Kind = "step"          // the named step of a plan took effect
	Tear        Kind = "tear"          // a crash tore an unprotected page write
	Mark        Kind = "mark"          // the named mark was reached often enough
	Transition  Kind = "transition"    // the named drill completed a round
	Rejection   Kind = "rejection"     // a crash test's check rejected the named kind of damage
)

// description says how to report that facts of one kind are missing.
type description struct {
	kind   Kind
	reason string // NAME stands for the fact's name
	// isBasic is set if a fact of this kind is missing whenever one of an earlier basic kind is. Only the first is reported.
	isBasic bool
}

// descriptions is in the order in which gaps are reported.
var descriptions = []description{
	{Finished, "NAME did not finish", false},
	{Operation, "no operation of a client succeeded", true},
	{Read, "no read succeeded", true},
	{Write, "no write took effect", true},
	{ReadOfWrite, "no key that was written was also read by another operation", true},
	{Guarantee, "NAME was not tested", false},
	{Step, "NAME took no effect", false},
	{Tear, "no crash tore an unprotected page write", false},
	{Mark, "the required mark NAME was not reached", false},
	{Transition, "the transition NAME was never completed", false},
	{Rejection, "the check accepts NAME", false},
}

// Fact is something that a run can show. Facts are compared with ==.
type Fact struct {
	Kind Kind   `json:"kind"`
	Name string `json:"name,omitempty"` // which step, guarantee or mark
}

// Need is a fact without which a test cannot pass. Its texts are only printed, and never compared.
type Need struct {
	Fact
	Reason string `json:"reason,omitempty"` // replaces the usual clause of the fact's kind
	Next   string `json:"next"`             // what the user can do if no run shows the fact
}

// Evidence is the facts that some runs have shown, and those that they need. The zero value is empty.
//
// Both sets only grow, so a need is met only by a run that shows that very fact.
// A copy is independent of its original.
type Evidence struct {
	Shown []Fact `json:"shown,omitempty"`
	Needs []Need `json:"needs,omitempty"`
}

// Has reports whether a run has shown the fact.
func (e Evidence) Has(f Fact) bool { return slices.Contains(e.Shown, f) }

// Show adds a fact that a run has shown.
func (e *Evidence) Show(f Fact) {
	if !e.Has(f) {
		e.Shown = append(slices.Clip(e.Shown), f)
	}
}

// Need adds a fact that some run must show. The first need of a fact supplies the texts.
func (e *Evidence) Need(n Need) {
	if !slices.ContainsFunc(e.Needs, func(other Need) bool { return other.Fact == n.Fact }) {
		e.Needs = append(slices.Clip(e.Needs), n)
	}
}

// Require adds a need, and also its fact if this run has shown that.
func (e *Evidence) Require(f Fact, isShown bool, next string) {
	e.Need(Need{Fact: f, Next: next})
	if isShown {
		e.Show(f)
	}
}

// Add makes e the union of itself and the evidence of other runs.
func (e *Evidence) Add(other Evidence) {
	for _, f := range other.Shown {
		e.Show(f)
	}
	for _, n := range other.Needs {
		e.Need(n)
	}
}

// Gaps describes the needs that no run has met. It is empty exactly if all are met.
func (e Evidence) Gaps() (gaps Gaps) {
	unmet := slices.DeleteFunc(slices.Clone(e.Needs), func(n Need) bool { return e.Has(n.Fact) })
	slices.SortStableFunc(unmet, func(a, b Need) int { return cmp.Compare(rank(a.Kind), rank(b.Kind)) })

	lacksBasic := false
	for _, n := range unmet {
		d := description{reason: string(n.Kind) + " NAME is missing"} // a resume file may have any kind
		if i := rank(n.Kind); i >= 0 {
			d = descriptions[i]
		}
		if d.isBasic && lacksBasic {
			continue
		}

		lacksBasic = lacksBasic || d.isBasic
		gaps = append(gaps, Gap{Reason: cmp.Or(n.Reason, strings.Replace(d.reason, "NAME", n.Name, 1)), Next: n.Next})
	}
	return gaps
}

// rank returns the index of a kind in descriptions, or -1.
func rank(k Kind) int {
	return slices.IndexFunc(descriptions, func(d description) bool { return d.kind == k })
}
