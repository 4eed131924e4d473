package measure

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/evidence/validate"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/report"
	"tornpage/internal/format"
)

// Limits of what is printed; --html and --json have more.
const (
	mostWorst = 8 // points
)

// showStudy prints one experiment.
func showStudy(a *app.App, r validate.Result, f *StudyFlags) error {
	if a.JSON {
		return a.PrintJSON(JsonOfStudy(r, f))
	}
	form := ""
	if f.job.Short {
		form = " (short form)"
	}
	if r.Real {
		form += "; it also measures this machine, so figures vary between runs"
	}
	fmt.Fprintf(a.Out, "%s: %s%s\n%s\n\n", r.Name, r.Title, form, format.Wrap("", "", r.Asks, app.WrapAt))
	printGoals(a, r.Report.Goals)
	for _, t := range r.Report.Tables {
		a.PrintTable(t)
	}
	if far := report.Farthest(r.Report.Points, mostWorst); len(far) > 0 && r.Against == "" {
		a.PrintTable(report.StudyPoints(r.Experiment, "Largest differences from the reference", far))
	}
	printNotes(a, r)
	if r.Against == "" {
		fmt.Fprintf(a.Out, "%s compared with the reference: %s\n", format.Plural(len(r.Report.Points), "point"), within(r.Report.Points))
	}
	fmt.Fprintln(a.Out, painted(a, r.Outcome(), r.Means()))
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
func painted(a *app.App, o validate.Outcome, s string) string {
	return a.Paint(map[validate.Outcome]string{validate.Met: app.Green, validate.Missed: app.Red, validate.Undecided: app.Yellow}[o], format.Wrap("", "", s, app.WrapAt))
}

// printGoals prints what was to be reached, and what was.
func printGoals(a *app.App, goals []compare.Goal) {
	for _, g := range goals {
		mark := a.Paint(app.Green, "met   ")
		if !g.Met {
			mark = a.Paint(app.Red, "missed")
		}
		fmt.Fprintf(a.Out, "  %s  %s\n          %s\n", mark, app.Indent(format.Wrap("", "", g.Text, app.WrapAt), 10), app.Indent(format.Wrap("", "", g.Reached, app.WrapAt), 10))
	}
	if len(goals) > 0 {
		fmt.Fprintln(a.Out)
	}
}

// printNotes prints what differs, and by which mechanism.
func printNotes(a *app.App, r validate.Result) {
	for _, n := range r.Report.Notes {
		fmt.Fprintf(a.Out, "  - %s\n", app.Indent(format.Wrap("", "", n, app.WrapAt), 4))
	}
	if len(r.Report.Notes) > 0 {
		fmt.Fprintln(a.Out)
	}
}

// showValidate prints what all experiments found.
func showValidate(a *app.App, all []validate.Result, f *StudyFlags) error {
	if a.JSON {
		j := validateJSON{Server: measured.ServerName, Result: validate.Together(all).String(), Verdict: validate.Verdict(all), Parts: []studyJSON{}}
		for _, r := range all {
			j.Parts = append(j.Parts, JsonOfStudy(r, f))
		}
		return a.PrintJSON(j)
	}
	t := app.NewTable("experiment", "points", "within 5 %", "goals met", "largest difference (tornpage / reference)")
	t.SetColumnConfigs(app.AlignRight(2, 3))
	for _, row := range validate.Summary(all).Rows {
		t.AppendRow([]any{row[0], row[2], row[3], row[4], row[5]})
	}
	a.Print(t)
	fmt.Fprintln(a.Out)
	for _, r := range all {
		fmt.Fprintf(a.Out, "%s: %s\n  %s\n\n", r.Name, r.Title, app.Indent(painted(a, r.Outcome(), r.Means()), 2))
		if r.Report != nil {
			printGoals(a, r.Report.Goals)
			printNotes(a, r)
		}
	}
	fmt.Fprintln(a.Out, painted(a, validate.Together(all), validate.Verdict(all)))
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
	Goals    []GoalJSON  `json:"goals,omitempty"`
	Points   []pointJSON `json:"points,omitempty"`
	Tables   []tableJSON `json:"tables,omitempty"`
	Charts   []chartJSON `json:"charts,omitempty"`
	Notes    []string    `json:"notes,omitempty"`
}

type GoalJSON struct {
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

func JsonOfStudy(r validate.Result, f *StudyFlags) studyJSON {
	j := studyJSON{Name: r.Name, Title: r.Title, Question: r.Asks, Real: r.Real,
		Result: r.Outcome().String(), Means: r.Means(), Command: f.again(r.Experiment)}
	if r.Report == nil {
		j.Error = r.Err.Error()
		return j
	}
	j.Notes = r.Report.Notes
	for _, g := range r.Report.Goals {
		j.Goals = append(j.Goals, GoalJSON{g.Text, g.Reached, g.Met})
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
