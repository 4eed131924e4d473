package runs

import (
	"fmt"
	"strings"

	"tornpage/checkers"
)

// judgedLines says how much each check judged, in one line per check.
func judgedLines(verdicts []checkers.Verdict) string {
	width := 0
	for _, v := range verdicts {
		width = max(width, len(v.Check))
	}

	var lines []string
	for _, v := range verdicts {
		count := "not counted"
		if j := v.Evidence.Judged; j != nil {
			count = j.String()
		}
		lines = append(lines, fmt.Sprintf("%-*s  %s", width, v.Check, count))
	}
	return strings.Join(lines, "\n")
}
