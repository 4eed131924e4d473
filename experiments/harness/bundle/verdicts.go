package bundle

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"tornpage/checkers"
)

// opsKey stands before the operations that show a breach.
const opsKey = "ops="

// countLine matches the count of a check. It has the form of a first detail, so that
// releases that know no counts can read the bundle.
var countLine = regexp.MustCompile(`^judged=(0|[1-9][0-9]{0,17}) unit=(\S.*)$`)

// verdictText writes a line for each check, and an indented one for its count and for each detail:
//
//	durable broken ops=17,4: op 17 wrote k3=41, which is gone
//	  judged=12 unit=write
//	  db opened boot 2 at event 3012
//	pages holds
func verdictText(vs []checkers.Verdict) string {
	var b strings.Builder
	for _, v := range vs {
		fmt.Fprintf(&b, "%s %v", checkName(v.Check), v.Result)
		for i, op := range v.Ops {
			word := ","
			if i == 0 {
				word = " " + opsKey
			}
			fmt.Fprintf(&b, "%s%d", word, op)
		}
		if what := oneLine(v.What); what != "" {
			b.WriteString(": " + what)
		}
		b.WriteByte('\n')
		if j := v.Evidence.Judged; j != nil && oneLine(j.Unit) != "" {
			fmt.Fprintf(&b, "  judged=%d unit=%s\n", j.Count, oneLine(j.Unit))
		}
		for _, d := range v.Details {
			if d = oneLine(d); d != "" {
				b.WriteString("  " + d + "\n")
			}
		}
	}
	return b.String()
}

// checkName makes a check's name one word.
func checkName(s string) string {
	s = strings.Join(strings.FieldsFunc(oneLine(s), func(r rune) bool { return r == ' ' || r == ':' }), "-")
	if s == "" {
		return "unnamed"
	}
	return s
}

func parseVerdicts(s *section) ([]checkers.Verdict, error) {
	var vs []checkers.Verdict
	for number, line := range s.lines() {
		if detail, ok := strings.CutPrefix(line, "  "); ok && len(vs) > 0 {
			addDetail(&vs[len(vs)-1], detail)
			continue
		}
		v, err := parseVerdict(line)
		if err != nil {
			return nil, s.errorf(number, "%v", err)
		}
		vs = append(vs, v)
	}
	if len(vs) == 0 {
		return nil, s.errorf(0, "expected at least one verdict")
	}
	return vs, nil
}

// addDetail adds an indented line to its verdict, as the count or as a detail.
func addDetail(v *checkers.Verdict, line string) {
	match := countLine.FindStringSubmatch(line)
	if match == nil || v.Evidence.Judged != nil || len(v.Details) > 0 {
		v.Details = append(v.Details, line)
		return
	}

	count, _ := strconv.ParseUint(match[1], 10, 64) // 18 digits always fit
	v.Evidence.Judged = &checkers.Judged{Count: count, Unit: match[2]}
}

func parseVerdict(line string) (v checkers.Verdict, err error) {
	head, what, _ := strings.Cut(line, ": ")
	words := strings.Split(head, " ")
	if len(words) < 2 || len(words) > 3 || words[0] == "" {
		return v, fmt.Errorf("%.60q: expected CHECK RESULT, optionally followed by ops=1,2 and a colon with a message", line)
	}
	v.Check, v.What = words[0], what
	if err := v.Result.UnmarshalText([]byte(words[1])); err != nil {
		return v, err
	}
	if len(words) == 2 {
		return v, nil
	}
	list, ok := strings.CutPrefix(words[2], opsKey)
	if !ok {
		return v, fmt.Errorf("%.60q: expected ops=1,2 or a colon", words[2])
	}
	for _, word := range strings.Split(list, ",") {
		op, err := strconv.ParseInt(word, 10, 64)
		if err != nil {
			return v, fmt.Errorf("operation %.60q: expected a number", word)
		}
		v.Ops = append(v.Ops, op)
	}
	return v, nil
}
