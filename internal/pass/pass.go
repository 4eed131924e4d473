// Package pass has the rule by which every command and Go test calls a result a pass.
//
// That no check has failed is not enough. Each run returns its Evidence: the facts that it has shown,
// and the facts that a pass needs, such as a committed write or an effect of each step that the user wrote.
// Several runs have the union of both sets. A need that no run has met is a Gap, and a result without
// a failure but with a gap is inconclusive.
package pass

import "strings"

// Gap describes a need that no run has met.
type Gap struct {
	Reason string `json:"reason"` // a clause, such as "no read succeeded"
	Next   string `json:"next"`   // what the user can do about it
}

// Gaps is all that a test lacks. Only a test without gaps can pass.
type Gaps []Gap

// Reasons returns the reason of each gap.
func (g Gaps) Reasons() (reasons []string) {
	for _, gap := range g {
		reasons = append(reasons, gap.Reason)
	}
	return reasons
}

// Summary gives the first reason for a headline, and says if there are more.
func (g Gaps) Summary() string {
	if len(g) > 1 {
		return g[0].Reason + ", and more"
	}
	return g[0].Reason
}

// String lists the reasons, each with its next step. Adjacent reasons share a next step if it is the same.
func (g Gaps) String() string {
	var lines []string
	for i, gap := range g {
		lines = append(lines, "inconclusive: "+gap.Reason)
		if i+1 == len(g) || g[i+1].Next != gap.Next {
			lines = append(lines, gap.Next)
		}
	}
	return strings.Join(lines, "\n")
}
