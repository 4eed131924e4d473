package runs

import (
	"fmt"
	"strconv"
	"strings"

	"tornpage/faults"
	"tornpage/internal/format"
)

// some names the first seeds.
func some(seeds []uint64) string {
	var words []string
	for _, s := range seeds[:min(len(seeds), seedsTold)] {
		words = append(words, strconv.FormatUint(s, 10))
	}
	text := "seeds " + strings.Join(words, ", ")
	if n := len(seeds) - seedsTold; n > 0 {
		text += fmt.Sprintf(" and %s more", format.Count(n))
	}
	return text
}

func join(kinds []faults.Kind) string {
	var words []string
	for _, k := range kinds {
		words = append(words, k.String())
	}
	return strings.Join(words, ", ")
}
