package measure

import (
	"fmt"
	"slices"

	"github.com/jedib0t/go-pretty/v6/text"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/internal/format"
)

const (
	studyWidth = 80 // columns of a study's text output
	noteWords  = 71 // after the table; with the next step, at most 80
	columnGap  = 2
	widestCell = 26 // longer text is folded
)

func showStudyResult(a *app.App, r *study.Result, verbose bool) (err error) {
	if a.JSON {
		err = a.PrintJSON(r)
	} else {
		printStudy(a, r, verbose)
	}
	for _, w := range r.Warnings {
		a.Warn("%s", format.Wrap("", "", w, studyWidth-len("warning: ")))
	}
	return err
}

func printStudy(a *app.App, r *study.Result, verbose bool) {
	printFolded := func(paragraphs ...string) {
		for _, p := range paragraphs {
			fmt.Fprintln(a.Out, format.Wrap("", "", p, studyWidth))
		}
	}
	brief := r.Brief(noteWords, studyWidth)
	printFolded(brief.Answer, "")
	printWholeTable(a, brief.Table)
	if !verbose {
		printFolded(brief.Notes...)
		return
	}

	printFolded(r.Describe(), r.DescribeServer(), "")
	tables := r.Tables()
	if r.Baseline != nil {
		a.PrintTable(tables[0])
		tables = tables[1:]
	}
	printFolded(r.Summary...)
	fmt.Fprintln(a.Out)
	for _, whole := range tables {
		for _, t := range splitColumns(whole, len(r.Arms[0].Settings)) {
			printWholeTable(a, t)
		}
	}
	printFolded(append(r.Notes(), r.DescribeRuns())...)
}

func printWholeTable(a *app.App, t compare.Table) {
	for rows := range slices.Chunk(t.Rows, app.MaxRows) {
		a.PrintTable(compare.Table{Title: t.Title, Header: t.Header, Right: t.Right, Rows: rows})
	}
}

// splitColumns divides a table into tables that fit studyWidth. Each repeats the columns
// that identify a row: at most labels, and none that holds figures.
func splitColumns(t compare.Table, labels int) (parts []compare.Table) {
	if len(t.Right) > 0 {
		labels = min(labels, t.Right[0])
	}
	var columns []int
	width := -columnGap
	for i := range t.Header {
		w := columnGap + columnWidth(t, i)
		if len(columns) > labels && width+w > studyWidth {
			parts = append(parts, selectColumns(t, columns))
			for _, printed := range columns[labels:] {
				width -= columnGap + columnWidth(t, printed)
			}
			columns = columns[:labels]
		}
		columns, width = append(columns, i), width+w
	}
	parts = append(parts, selectColumns(t, columns))
	for i := 1; i < len(parts); i++ {
		parts[i].Title = t.Title + ", continued"
	}
	return parts
}

func foldCell(cell string) string {
	if text.LongestLineLen(cell) <= widestCell {
		return cell
	}
	return format.Wrap("", "", cell, widestCell)
}

func columnWidth(t compare.Table, column int) int {
	width := text.LongestLineLen(t.Header[column])
	for _, row := range t.Rows {
		width = max(width, text.LongestLineLen(foldCell(row[column])))
	}
	return width
}

func selectColumns(t compare.Table, columns []int) compare.Table {
	part := compare.Table{Title: t.Title, Rows: make([][]string, len(t.Rows))}
	for position, column := range columns {
		part.Header = append(part.Header, t.Header[column])
		if slices.Contains(t.Right, column) {
			part.Right = append(part.Right, position)
		}
		for i, row := range t.Rows {
			part.Rows[i] = append(part.Rows[i], foldCell(row[column]))
		}
	}
	return part
}
