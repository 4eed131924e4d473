// Package pass has the rule by which every command and Go test calls a result a pass.
//
// That no check has failed is not enough. A pass also needs evidence:
//
//   - Every run that was started has finished.
//   - The checks have judged what the command is for.
//   - Over several seeds, each step that the user wrote has taken effect in one of them.
//
// Whatever is missing is a Gap, and a result without a failure but with a gap is inconclusive.
package pass

import (
	"slices"
	"strings"
)

// Gap is evidence that a test lacks.
type Gap struct {
	Reason string `json:"reason"` // a clause, such as "no read succeeded"
	Next   string `json:"next"`   // what the user can do about it
}

// Gaps is all that a test lacks. Only a test without gaps can pass.
type Gaps []Gap

// Shared returns the gaps that two tests have together. Either one can supply what the other lacks.
func (g Gaps) Shared(other Gaps) Gaps {
	return slices.DeleteFunc(slices.Clone(g), func(gap Gap) bool {
		return !slices.ContainsFunc(other, func(o Gap) bool { return o.Reason == gap.Reason })
	})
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
