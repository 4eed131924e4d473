package docs_test

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The functions of this file let a figure summarize the tables of another page.

// section returns the text between a heading and the next one.
func section(page, heading string) (string, error) {
	_, rest, found := strings.Cut(page, "# "+heading+"\n")
	if !found {
		return "", fmt.Errorf("no section is named %q", heading)
	}
	text, _, _ := strings.Cut(rest, "\n#")
	return text, nil
}

// tableRow is a row of a Markdown table, with the header of that table.
type tableRow struct{ header, cells []string }

func tableRows(text string) (rows []tableRow) {
	var header []string
	for line := range strings.Lines(text) {
		cells := strings.Split(strings.Trim(line, "|\n"), "|")
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}

		switch {
		case !strings.HasPrefix(line, "|"):
			header = nil
		case header == nil:
			header = cells
		case !strings.HasPrefix(line, "|--"):
			rows = append(rows, tableRow{header, cells})
		}
	}
	return rows
}

// cell returns a column of the first row that begins with a text.
func cell(text, beginning, column string) (string, error) {
	for _, row := range tableRows(text) {
		if i := slices.Index(row.header, column); i >= 0 && strings.HasPrefix(row.cells[0], beginning) {
			return row.cells[i], nil
		}
	}
	return "", fmt.Errorf("no row that begins with %q has a column %q", beginning, column)
}

var noteReference = regexp.MustCompile(`<sup>(\d+)</sup>`)

// excerpt returns some columns of the first row with each of some names. The numbered notes to which they refer follow, numbered anew.
// A column is named by its header, without any reference to a note. The columns may come from several
// tables, and a row that one of those lacks gets a dash there.
func excerpt(text string, columns []string, names ...string) (string, error) {
	rows := tableRows(text)
	header, lines := "", make([]string, len(names))
	for c, column := range columns {
		isColumn := func(name string) bool { return name == column || strings.HasPrefix(name, column+" <sup>") }
		having := slices.DeleteFunc(slices.Clone(rows), func(row tableRow) bool { return !slices.ContainsFunc(row.header, isColumn) })
		if len(having) == 0 {
			return "", fmt.Errorf("no column is named %q", column)
		}
		position := slices.IndexFunc(having[0].header, isColumn)
		header += "| " + having[0].header[position] + " "

		for n, name := range names {
			switch i := slices.IndexFunc(having, func(row tableRow) bool { return row.cells[0] == name }); {
			case i >= 0:
				lines[n] += "| " + having[i].cells[position] + " "
			case c == 0:
				return "", fmt.Errorf("no row is named %q", name)
			default:
				lines[n] += "| – "
			}
		}
	}
	table := header + "|\n" + strings.Repeat("|---", len(columns)) + "|\n" + strings.Join(lines, "|\n") + "|\n"

	var numbers []string
	var notes strings.Builder
	table = noteReference.ReplaceAllStringFunc(table, func(reference string) string {
		number := noteReference.FindStringSubmatch(reference)[1]
		if !slices.Contains(numbers, number) {
			numbers = append(numbers, number)
			_, rest, _ := strings.Cut(text, "\n"+number+". ")
			note, _, _ := strings.Cut(rest, "\n")
			fmt.Fprintf(&notes, "%d. %s\n", len(numbers), note)
		}
		return fmt.Sprintf("<sup>%d</sup>", slices.Index(numbers, number)+1)
	})
	return table + "\n" + notes.String(), nil
}

// recordedErrors returns the percentages in each column "Error" that follows "Measured QUANTITY" and "Predicted".
func recordedErrors(text, quantity string) (percents []int, err error) {
	for _, row := range tableRows(text) {
		i := slices.IndexFunc(row.header, func(name string) bool { return strings.HasPrefix(name, "Measured "+quantity) })
		if i < 0 || row.cells[i+2] == "withheld" {
			continue
		}

		percent, err := strconv.Atoi(strings.NewReplacer("−", "-", "%", "").Replace(row.cells[i+2]))
		if err != nil {
			return nil, err
		}
		percents = append(percents, percent)
	}
	if percents == nil {
		return nil, fmt.Errorf("no table has a column %q", "Measured "+quantity)
	}
	return percents, nil
}

func span(percents []int) string {
	return fmt.Sprintf("%+d%% to %+d%%", slices.Min(percents), slices.Max(percents))
}

func worst(percents []int) string {
	return fmt.Sprintf("%d%%", max(-slices.Min(percents), slices.Max(percents)))
}

func TestTablesOfOtherPages(t *testing.T) {
	const table = "| Case | Measured txn/s | Predicted | Error |\n|---|--:|--:|--:|\n"
	page := "## One\n\n" + table + "| a | 10 | 7 | −30% |\n| b | 10 | 11 | +10% |\n\n## Two\n\n" + table + "| c | 10 | 20 | +100% |\n"

	text, err := section(page, "One")
	require.NoError(t, err)
	percents, err := recordedErrors(text, "txn/s")
	require.NoError(t, err)
	require.Equal(t, "-30% to +10%", span(percents))
	require.Equal(t, "30%", worst(percents))

	predicted, err := cell(page, "c", "Predicted")
	require.NoError(t, err)
	require.Equal(t, "20", predicted)

	_, err = recordedErrors(text, "p99")
	require.ErrorContains(t, err, `no table has a column "Measured p99"`)
}
