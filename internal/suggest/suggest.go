// Package suggest finds the name that a user probably meant, for error messages.
package suggest

import (
	"fmt"
	"strings"

	"github.com/agnivade/levenshtein"
)

const (
	maxNameBytes = 200 // longer input is not a mistyped name
	maxListed    = 30  // more candidates would bury the error
)

// Closest returns the candidate most similar to name, ignoring case, or "" if
// none is similar. A candidate is similar if it is a typo away, or if it is the
// only one that contains name.
func Closest(name string, candidates []string) string {
	if len(name) > maxNameBytes {
		return ""
	}
	name = strings.ToLower(name)
	best, bestDistance := "", min(2, (len(name)+2)/3, len(name)-1)+1
	var containing []string
	for _, c := range candidates {
		lower := strings.ToLower(c)
		d := levenshtein.ComputeDistance(name, lower)
		if d == 2 && transposed(name, lower) {
			d = 1
		}
		if d < bestDistance {
			best, bestDistance = c, d
		}
		if len(name) > 2 && strings.Contains(lower, name) {
			containing = append(containing, c)
		}
	}
	if best == "" && len(containing) == 1 {
		return containing[0]
	}
	return best
}

// transposed reports whether swapping two adjacent bytes turns a into b.
func transposed(a, b string) bool {
	for i := range len(a) - 1 {
		if a[:i]+a[i+1:i+2]+a[i:i+1]+a[i+2:] == b {
			return true
		}
	}
	return false
}

// DidYouMean returns `; did you mean "x"?` for the end of a message, or "" if no
// candidate is similar to name.
func DidYouMean(name string, candidates []string) string {
	if c := Closest(name, candidates); c != "" {
		return fmt.Sprintf("; did you mean %q?", c)
	}
	return ""
}

// Unknown returns the error for a name that is not among the candidates; kind is
// a noun such as "scenario". It suggests the closest candidate or, failing that,
// lists them all if they are few. Characters outside ASCII are escaped, which exposes look-alikes.
func Unknown(kind, name string, candidates []string) error {
	hint := DidYouMean(name, candidates)
	if hint == "" && len(candidates) > 0 && len(candidates) <= maxListed {
		hint = "; available: " + strings.Join(candidates, ", ")
	}
	return fmt.Errorf("unknown %s %+.60q%s", kind, name, hint)
}
