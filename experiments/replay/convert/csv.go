package convert

import (
	"encoding/csv"
	"fmt"
	"io"
	"strconv"
	"strings"

	"tornpage/checkers"
)

// columns of the history's table. Lists have blanks between their values.
var columns = []string{
	"op", "client", "worker", "kind", "outcome", "swapped", "keys", "values", "expected", "results",
	"lsn", "at_least_lsn", "call_event", "return_event", "call_ns", "return_ns", "host", "boot",
}

// CSV writes the history, an operation a row, in the order of calls as recorded.
// An operation without an end has an empty return.
func CSV(w io.Writer, h *checkers.History) error {
	out := csv.NewWriter(w)
	rows := [][]string{columns}
	for i := range h.Ops {
		o := &h.Ops[i]
		end, endNS := strconv.FormatInt(o.Return, 10), strconv.FormatInt(int64(o.End), 10)
		if o.Return == checkers.Open {
			end, endNS = "", ""
		}
		swapped := ""
		if o.Kind == checkers.CAS && o.Outcome == checkers.Committed {
			swapped = strconv.FormatBool(o.OK)
		}
		expected := ""
		if o.Kind == checkers.CAS {
			expected = strconv.FormatUint(o.Old, 10)
		}
		rows = append(rows, []string{
			strconv.FormatInt(o.ID, 10), strconv.Itoa(o.Client), strconv.Itoa(o.Worker), o.Kind.String(), o.Outcome.String(), swapped,
			list(o.Keys), list(o.Values), expected, list(o.Results), o.Token.String(), o.AtLeast.String(),
			strconv.FormatInt(o.Call, 10), end, strconv.FormatInt(int64(o.Start), 10), endNS, o.Host, strconv.FormatUint(o.Boot, 10),
		})
	}
	return out.WriteAll(rows)
}

func list[T int64 | uint64](values []T) string { return strings.Trim(fmt.Sprint(values), "[]") }
