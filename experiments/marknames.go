package experiments

import (
	_ "embed"
	"slices"
	"strings"

	"tornpage/faults"
)

// markNames lists the marks in this module's source, one per line. To regenerate it:
//
//	go test ./cmd/tornpage -run TestGenerated -rewrite
//
//go:embed marknames.txt
var markNames string

// MarkNames returns every mark that the built-in designs and workloads can reach, sorted.
func MarkNames() []string { return strings.Fields(markNames) }

// CheckMarks returns an error if a step of the plan waits for a mark that is
// neither in MarkNames nor declared by the scenario. Such a plan still runs, but
// unless other code reaches the mark, the step never triggers.
func (s Scenario) CheckMarks(p faults.Plan) error {
	known := slices.Concat(MarkNames(), s.Must(), s.Space.Names.Marks)
	slices.Sort(known)
	return p.CheckMarks(slices.Compact(known))
}
