package main

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"

	"tornpage/experiments/compare"
	"tornpage/experiments/measured"
	"tornpage/experiments/report"
	"tornpage/experiments/validate"
)

// Limits of what is printed; --html and --json have more.
const (
	mostRows  = 40 // of a table
	mostWorst = 8  // points
)

// showStudy prints one part.
func (a *app) showStudy(r validate.Result, f *studyFlags) error {
	if a.json {
		return a.printJSON(jsonOfStudy(r, f))
	}
	form := ""
	if f.short {
		form = " (short form)"
	}
	if r.Study.Real {
		form += "; it also measures this machine, so figures vary between runs"
	}
	fmt.Fprintf(a.out, "%s: %s%s\n%s\n\n", r.Study.Name, r.Study.Title, form, report.Fold(r.Study.Asks, wrapAt))
	a.goals(r.Report.Goals)
	for _, t := range r.Report.Tables {
		a.tableOf(t)
	}
	if far := report.Farthest(r.Report.Points, mostWorst); len(far) > 0 && r.Study.Against == "" {
		a.tableOf(report.StudyPoints(r.Study, "Largest differences from the reference", far))
	}
	a.notes(r)
	if r.Study.Against == "" {
		fmt.Fprintf(a.out, "%s compared with the reference: %s\n", plural(len(r.Report.Points), "point"), within(r.Report.Points))
	}
	fmt.Fprintln(a.out, a.painted(validate.Together([]validate.Result{r}), r.Means()))
	return nil
}

// within counts points by how far they are off.
func within(points []compare.Point) string {
	var words []string
	for _, percent := range []int{1, 5, 10, 25} {
		words = append(words, fmt.Sprintf("%d within %d %%", compare.Within(points, float64(percent)/100), percent))
	}
	return strings.Join(words, ", ")
}

// painted paints what was said of an outcome.
func (a *app) painted(o validate.Outcome, s string) string {
	return a.paint(map[validate.Outcome]string{validate.Met: green, validate.Missed: red, validate.Undecided: yellow}[o], report.Fold(s, wrapAt))
}

// goals prints what was to be reached, and what was.
func (a *app) goals(goals []compare.Goal) {
	for _, g := range goals {
		mark := a.paint(green, "met   ")
		if !g.Met {
			mark = a.paint(red, "missed")
		}
		fmt.Fprintf(a.out, "  %s  %s\n          %s\n", mark, indent(report.Fold(g.Text, wrapAt), 10), indent(report.Fold(g.Reached, wrapAt), 10))
	}
	if len(goals) > 0 {
		fmt.Fprintln(a.out)
	}
}

// notes prints what differs, and by which mechanism.
func (a *app) notes(r validate.Result) {
	for _, n := range r.Report.Notes {
		fmt.Fprintf(a.out, "  - %s\n", indent(report.Fold(n, wrapAt), 4))
	}
	if len(r.Report.Notes) > 0 {
		fmt.Fprintln(a.out)
	}
}

// tableOf prints a table of a study.
func (a *app) tableOf(t compare.Table) {
	if t.Title != "" {
		fmt.Fprintln(a.out, t.Title)
	}
	var header []any
	for _, h := range t.Header {
		header = append(header, h)
	}
	p := newTable(header...)
	var columns []table.ColumnConfig
	for i := range t.Header {
		c := table.ColumnConfig{Number: i + 1, WidthMax: 60, WidthMaxEnforcer: text.WrapSoft}
		for _, r := range t.Right {
			if r == i {
				c.Align, c.AlignHeader = text.AlignRight, text.AlignRight
			}
		}
		columns = append(columns, c)
	}
	p.SetColumnConfigs(columns)
	for _, r := range t.Rows[:min(mostRows, len(t.Rows))] {
		var row []any
		for _, cell := range r {
			row = append(row, cell)
		}
		p.AppendRow(row)
	}
	a.print(p)
	if n := len(t.Rows) - mostRows; n > 0 {
		fmt.Fprintf(a.out, "... %s more; see --html FILE or --json\n", plural(n, "row"))
	}
	fmt.Fprintln(a.out)
}

// showValidate prints what all parts found.
func (a *app) showValidate(all []validate.Result, f *studyFlags) error {
	if a.json {
		j := validateJSON{Server: measured.ServerName, Result: validate.Together(all).String(), Verdict: validate.Verdict(all), Parts: []studyJSON{}}
		for _, r := range all {
			j.Parts = append(j.Parts, jsonOfStudy(r, f))
		}
		return a.printJSON(j)
	}
	t := newTable("experiment", "points", "within 5 %", "goals met", "largest difference (tornpage / reference)")
	t.SetColumnConfigs(right(2, 3))
	for _, row := range validate.Summary(all).Rows {
		t.AppendRow([]any{row[0], row[2], row[3], row[4], row[5]})
	}
	a.print(t)
	fmt.Fprintln(a.out)
	for _, r := range all {
		fmt.Fprintf(a.out, "%s: %s\n  %s\n\n", r.Study.Name, r.Study.Title, indent(a.painted(r.Outcome(), r.Means()), 2))
		if r.Report != nil {
			a.goals(r.Report.Goals)
			a.notes(r)
		}
	}
	fmt.Fprintln(a.out, a.painted(validate.Together(all), validate.Verdict(all)))
	return nil
}

// The JSON forms. A ratio through 0 is no number of JSON's: it is null.

type validateJSON struct {
	Server  string      `json:"server"`
	Result  string      `json:"result"`
	Verdict string      `json:"verdict"`
	Parts   []studyJSON `json:"parts"`
}

type studyJSON struct {
	Name     string      `json:"name"`
	Title    string      `json:"title"`
	Question string      `json:"question"`
	Real     bool        `json:"measures_this_machine,omitempty"`
	Result   string      `json:"result,omitempty"`
	Means    string      `json:"means,omitempty"`
	Error    string      `json:"error,omitempty"`
	Command  string      `json:"command,omitempty"`
	Goals    []goalJSON  `json:"goals,omitempty"`
	Points   []pointJSON `json:"points,omitempty"`
	Tables   []tableJSON `json:"tables,omitempty"`
	Charts   []chartJSON `json:"charts,omitempty"`
	Notes    []string    `json:"notes,omitempty"`
}

type goalJSON struct {
	Goal    string `json:"goal"`
	Reached string `json:"reached"`
	Met     bool   `json:"met"`
}

type pointJSON struct {
	Group string     `json:"group"`
	Case  string     `json:"case"`
	What  string     `json:"what"`
	There jsonNumber `json:"there"`
	Here  jsonNumber `json:"here"`
	Ratio jsonNumber `json:"ratio"`
}

type tableJSON struct {
	Title  string     `json:"title"`
	Header []string   `json:"header"`
	Rows   [][]string `json:"rows"`
}

type chartJSON struct {
	Title  string       `json:"title"`
	X      string       `json:"x"`
	Y      string       `json:"y"`
	Series []seriesJSON `json:"series"`
}

type seriesJSON struct {
	Name   string          `json:"name"`
	Points [][2]jsonNumber `json:"points"`
}

// jsonNumber is a number that JSON may not have.
type jsonNumber float64

// MarshalJSON gives null for what is no number.
func (n jsonNumber) MarshalJSON() ([]byte, error) {
	v := float64(n)
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return []byte("null"), nil
	}
	return strconv.AppendFloat(nil, v, 'g', -1, 64), nil
}

func jsonOfStudy(r validate.Result, f *studyFlags) studyJSON {
	j := studyJSON{Name: r.Study.Name, Title: r.Study.Title, Question: r.Study.Asks, Real: r.Study.Real,
		Result: r.Outcome().String(), Means: r.Means(), Command: f.again(r.Part)}
	if r.Report == nil {
		j.Error = r.Err.Error()
		return j
	}
	j.Notes = r.Report.Notes
	for _, g := range r.Report.Goals {
		j.Goals = append(j.Goals, goalJSON{g.Text, g.Reached, g.Met})
	}
	for _, p := range r.Report.Points {
		j.Points = append(j.Points, pointJSON{p.Group, p.Case, p.What, jsonNumber(p.There), jsonNumber(p.Here), jsonNumber(p.Ratio())})
	}
	for _, t := range r.Report.Tables {
		j.Tables = append(j.Tables, tableJSON{t.Title, t.Header, t.Rows})
	}
	for _, c := range r.Report.Charts {
		x := chartJSON{Title: c.Title, X: c.X, Y: c.Y}
		for _, s := range c.Series {
			y := seriesJSON{Name: s.Name, Points: [][2]jsonNumber{}}
			for _, p := range s.Points {
				y.Points = append(y.Points, [2]jsonNumber{jsonNumber(p[0]), jsonNumber(p[1])})
			}
			x.Series = append(x.Series, y)
		}
		j.Charts = append(j.Charts, x)
	}
	return j
}
