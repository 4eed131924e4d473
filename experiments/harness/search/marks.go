package search

import "slices"

// leastCheckpoints is how many checkpoints a set must have: with fewer there
// was none between two others, and no segment was used again after one.
const leastCheckpoints = 3

// Least is how often a set of runs must reach a mark that it must reach.
func Least(mark string) uint64 {
	if mark == "checkpoint.done" {
		return leastCheckpoints
	}
	return 1
}

// missing are the marks of a list that were reached less often than they must.
func missing(must []string, marks map[string]uint64) (missed []string) {
	return slices.DeleteFunc(slices.Clone(must), func(m string) bool { return marks[m] >= Least(m) })
}
