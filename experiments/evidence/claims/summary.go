package claims

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"tornpage/experiments/study/compare"
)

// kindName also names the claims of outside experiments that declare no kind.
func (r Result) kindName() string {
	if r.Verdict == NotTestable {
		return "-"
	}
	return cmp.Or(string(r.Kind), "not stated")
}

// Outcome returns the verdict, and the one at twice the scale if that differs.
func (r Result) Outcome() string {
	if r.DependsOnScale() {
		return fmt.Sprintf("%s; %s at twice the scale", r.Verdict, r.DoubleScale.Verdict)
	}
	return string(r.Verdict)
}

// scaleDependent is the column of Counts for a verdict that changes at twice the scale.
const scaleDependent = "depends on scale"

// outcomesBestFirst orders the columns of Counts.
var outcomesBestFirst = []string{string(Matches), scaleDependent, string(Direction), string(NotReproduced)}

// independentResult identifies the claims that Counts counts as one.
type independentResult struct{ study, kind, measurement string }

// worstOutcomes returns the column of Counts for each independent result.
func (all Findings) worstOutcomes() map[independentResult]string {
	worst := map[independentResult]string{}
	for _, f := range all {
		for _, r := range f.Results {
			if r.Verdict == NotTestable {
				continue
			}
			outcome := string(r.Verdict)
			if r.DependsOnScale() {
				outcome = scaleDependent
			}
			key := independentResult{f.Experiment.Name, r.kindName(), cmp.Or(r.Measurement, r.Name)}
			if slices.Index(outcomesBestFirst, outcome) > slices.Index(outcomesBestFirst, worst[key]) {
				worst[key] = outcome
			}
		}
	}
	return worst
}

// Counts returns the number of verdicts for each kind of claim. Claims that share a
// Measurement count once, with their worst verdict. A claim whose verdict depends on the
// scale is counted only as such.
func (all Findings) Counts() compare.Table {
	columns := []string{string(Matches), string(Direction), string(NotReproduced), scaleDependent}
	kinds := []string{string(compare.Predicted), string(compare.Fitted), string(compare.ByConstruction)}
	untestable := 0
	for _, r := range all.Results() {
		if r.Verdict == NotTestable {
			untestable++
		} else if !slices.Contains(kinds, r.kindName()) {
			kinds = append(kinds, r.kindName())
		}
	}
	counts, predictions := map[[2]string]int{}, 0
	for result, outcome := range all.worstOutcomes() {
		counts[[2]string{result.kind, outcome}]++
		if result.kind == string(compare.Predicted) {
			predictions++
		}
	}
	t := compare.Table{Header: append([]string{"kind"}, columns...), Right: []int{1, 2, 3, 4}}
	for _, kind := range kinds {
		row := []string{kind}
		for _, column := range columns {
			row = append(row, strconv.Itoa(counts[[2]string{kind, column}]))
		}
		t.Rows = append(t.Rows, row)
	}
	t.Title = fmt.Sprintf("Independent predictions that match: %d of %d. Claims that are not testable: %d.",
		counts[[2]string{string(compare.Predicted), string(Matches)}], predictions, untestable)
	return t
}

// Summary returns one row for each claim.
func (all Findings) Summary() compare.Table {
	t := compare.Table{Header: []string{"claim", "kind", "published", "tornpage", "95% interval", "verdict"}, Right: []int{2, 3, 4}}
	for _, r := range all.Results() {
		published, measured, interval := r.Figures()
		t.Rows = append(t.Rows, []string{r.Name, r.kindName(), published, measured, interval, r.Outcome()})
	}
	return t
}

// Markdown returns the counts, and a section with the results of each experiment.
func (all Findings) Markdown() string {
	var b strings.Builder
	counts := all.Counts()
	fmt.Fprintf(&b, "%s\n\n", counts.Title)
	writeMarkdown(&b, counts)
	for _, f := range all {
		fmt.Fprintf(&b, "\n### %s\n\n", f.Experiment.Title)
		f.writeMarkdown(&b)
		if f.Report == nil {
			continue
		}
		for _, t := range f.Report.ClaimTables {
			fmt.Fprintf(&b, "\n#### %s\n\n", t.Title)
			writeMarkdown(&b, t)
		}
	}
	return b.String()
}

// writeMarkdown has a row for every claim. Below the table, it says why some are not testable.
func (f Finding) writeMarkdown(b *strings.Builder) {
	t := compare.Table{Right: []int{1, 2, 3}, Header: []string{
		"claim", "published", "tornpage (95% interval)", "at twice the scale", "verdict", "kind",
		"fitted or assumed inputs", "what the source says",
	}}
	var reasons []string
	untestable := map[string][]string{}
	for _, r := range f.Results {
		name := "`" + r.Name + "`"
		published, measured, interval := r.Figures()
		kind := r.kindName()
		if r.Verdict == NotTestable {
			if untestable[r.Reason] = append(untestable[r.Reason], name); !slices.Contains(reasons, r.Reason) {
				reasons = append(reasons, r.Reason)
			}
			kind = "untestable"
		}
		if r.Measured.Low != r.Measured.High {
			measured += " (" + interval + ")"
		}
		doubled := "-"
		if r.DoubleScale != nil {
			doubled = r.DoubleScale.value()
		}
		t.Rows = append(t.Rows, []string{name, published, measured, doubled, r.Outcome(), kind, r.Inputs(), r.Text})
	}
	writeMarkdown(b, t)
	if len(reasons) > 0 {
		b.WriteString("\nNot testable:\n\n")
	}
	for _, reason := range reasons {
		fmt.Fprintf(b, "- %s. %s\n", strings.Join(untestable[reason], ", "), reason)
	}
}

func writeMarkdown(b *strings.Builder, t compare.Table) {
	escape := strings.NewReplacer("|", `\|`, "\n", " ")
	writeRow := func(cells []string) {
		for _, cell := range cells {
			fmt.Fprintf(b, "| %s ", escape.Replace(cell))
		}
		b.WriteString("|\n")
	}
	writeRow(t.Header)
	for i := range t.Header {
		if slices.Contains(t.Right, i) {
			b.WriteString("|--:")
		} else {
			b.WriteString("|---")
		}
	}
	b.WriteString("|\n")
	for _, row := range t.Rows {
		writeRow(row)
	}
}
