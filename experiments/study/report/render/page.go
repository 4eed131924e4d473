package render

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"slices"

	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/report"
	"tornpage/internal/format"
	"tornpage/internal/htmlreport"
)

// MaxBytes is what a page stays below (R3).
const MaxBytes = 1_000_000

//go:embed page.html
var pageHTML string

// section is a part ready for the page.
type section struct {
	report.Part
	ID      string
	Figures []figure
	Tables  []folded
	Points  folded
	Far     folded
	Within  string
}

// folded is a table of which at most so many rows are shown.
type folded struct {
	compare.Table
	most *int
}

// Shown are the rows that the page has.
func (t folded) Shown() [][]string { return t.Rows[:min(len(t.Rows), *t.most)] }

// Cut says what is missing.
func (t folded) Cut() string {
	if len(t.Rows) <= *t.most {
		return ""
	}
	return fmt.Sprintf("The first %d of %s; --csv FILE has all points, --json all tables.", *t.most, format.Plural(len(t.Rows), "row"))
}

// Open: the table is short enough to be shown at once.
func (t folded) Open() bool {
	const openRows = 12
	return len(t.Rows) <= openRows
}

// Align is the class of a column.
func (t folded) Align(column int) string {
	if slices.Contains(t.Right, column) {
		return "n"
	}
	return ""
}

// Title of a table that has none.
func (t folded) Caption() string {
	if t.Title == "" {
		return "Table"
	}
	return t.Title
}

// page.html's data.
type content struct {
	report.Page
	Summary  folded
	Sections []section
}

// Write writes the page.
func Write(w io.Writer, p report.Page) error {
	t := htmlreport.Template(pageHTML, template.FuncMap{"scatterSVG": ScatterSVG})
	rows := 0
	c := content{Page: p, Summary: folded{p.Summary, &rows}}
	for _, part := range p.Parts {
		s, err := sectionOf(part, &rows)
		if err != nil {
			return fmt.Errorf("%s: %w", part.Study.Name, err)
		}
		c.Sections = append(c.Sections, s)
	}
	var b bytes.Buffer
	// Tables are cut further until the page is small enough.
	for rows = 1 << 10; rows >= 1<<3; rows /= 2 {
		b.Reset()
		if err := t.Execute(&b, c); err != nil {
			return err
		}
		if b.Len() < MaxBytes {
			break
		}
	}
	_, err := w.Write(b.Bytes())
	return err
}

// sectionOf makes the section of a part, with tables of at most rows.
func sectionOf(p report.Part, rows *int) (section, error) {
	s := section{Part: p, ID: "part-" + p.Study.Name}
	r := p.Report
	if r == nil {
		return s, nil
	}
	charts := r.Charts
	if len(charts) == 0 && len(r.Points) > 0 {
		charts = []compare.Chart{hereAgainstThere(r.Points)}
	}
	for i, c := range charts {
		f, err := drawChart(fmt.Sprintf("%s-chart-%d", s.ID, i+1), c)
		if err != nil {
			return s, err
		}
		s.Figures = append(s.Figures, f)
	}
	for _, t := range r.Tables {
		s.Tables = append(s.Tables, folded{t, rows})
	}
	s.Points = folded{report.StudyPoints(p.Study, fmt.Sprintf("All %s", format.Plural(len(r.Points), "point")), r.Points), rows}
	if p.Study.Against != "" {
		s.Within = fmt.Sprintf("Baseline: %s.", p.Study.Against)
		s.Far = folded{most: rows}
		return s, nil
	}
	const far = 8
	s.Far = folded{report.StudyPoints(p.Study, "Largest errors", report.Farthest(r.Points, far)), rows}
	s.Within = fmt.Sprintf("%s: %d within 1 %%, %d within 5 %%, %d within 10 %%, %d within 25 %%.", format.Plural(len(r.Points), "point"),
		compare.Within(r.Points, 0.01), compare.Within(r.Points, 0.05), compare.Within(r.Points, 0.10), compare.Within(r.Points, 0.25))
	return s, nil
}

// hereAgainstThere is the chart of a study that drew none.
func hereAgainstThere(points []compare.Point) compare.Chart {
	c := compare.Chart{Title: "Results compared with the reference", X: "reference", Y: "tornpage", LogX: true, LogY: true, Equal: true}
	at := map[string]int{}
	for _, p := range points {
		i, ok := at[p.What]
		if !ok {
			i = len(c.Series)
			at[p.What] = i
			c.Series = append(c.Series, compare.Series{Name: p.What})
		}
		c.Series[i].Points = append(c.Series[i].Points, [2]float64{p.There, p.Here})
	}
	return c
}
