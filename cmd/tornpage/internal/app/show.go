package app

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"

	"tornpage/checkers"
	"tornpage/experiments/study/compare"
	"tornpage/internal/format"
	"tornpage/internal/shell"
)

// The colours, as SGR codes.
const (
	Red    = "31"
	Green  = "32"
	Yellow = "33"
)

// Colours says whether the output is a person's who wants colour (no-color.org).
func (a *App) Colours() bool {
	return !a.NoColor && a.OutTTY && a.Env("NO_COLOR") == "" && a.Env("TERM") != "dumb"
}

// Paint colours s, or does not.
func (a *App) Paint(colour, s string) string {
	if !a.Colours() {
		return s
	}
	return "\x1b[" + colour + "m" + s + "\x1b[0m"
}

// Verdict paints a result; undecided is never green.
func (a *App) Verdict(r checkers.Result) string {
	switch r {
	case checkers.Holds:
		return a.Paint(Green, r.String())
	case checkers.Broken:
		return a.Paint(Red, r.String())
	}
	return a.Paint(Yellow, r.String())
}

// AlignRight aligns columns to the right, from 1.
func AlignRight(columns ...int) []table.ColumnConfig {
	var cs []table.ColumnConfig
	for _, c := range columns {
		cs = append(cs, table.ColumnConfig{Number: c, Align: text.AlignRight, AlignHeader: text.AlignRight})
	}
	return cs
}

// SpeedUp is how much faster than the clock on the wall a world went.
func SpeedUp(virtual, wall time.Duration) string {
	if wall <= 0 {
		return "?x"
	}
	f := float64(virtual) / float64(wall)
	if f < 10 {
		return strconv.FormatFloat(f, 'f', 1, 64) + "x"
	}
	return format.Count(uint64(f)) + "x"
}

// MaxRows is how many rows of a table are printed.
const MaxRows = 40

// Indent puts blanks before every line but the first.
func Indent(s string, n int) string { return strings.ReplaceAll(s, "\n", "\n"+strings.Repeat(" ", n)) }

// PrintTable prints a table of a study.
func (a *App) PrintTable(t compare.Table) {
	if t.Title != "" {
		fmt.Fprintln(a.Out, t.Title)
	}
	var header []any
	for _, h := range t.Header {
		header = append(header, h)
	}
	p := NewTable(header...)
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
	for _, r := range t.Rows[:min(MaxRows, len(t.Rows))] {
		var row []any
		for _, cell := range r {
			row = append(row, cell)
		}
		p.AppendRow(row)
	}
	a.Print(p)
	if n := len(t.Rows) - MaxRows; n > 0 {
		fmt.Fprintf(a.Out, "... %s more; see --html FILE or --json\n", format.Plural(n, "row"))
	}
	fmt.Fprintln(a.Out)
}

func (a *App) PrintJSON(v any) error {
	e := json.NewEncoder(a.Out)
	e.SetIndent("", "  ")
	if err := e.Encode(v); err != nil {
		return Unknown(err, "try it without --json")
	}
	return nil
}

// Next hints at the next useful command.
func (a *App) Next(format string, args ...any) {
	if !a.JSON {
		fmt.Fprintln(a.Err, "next:", a.Renamed(fmt.Sprintf(format, args...)))
	}
}

// Warn tells of something that makes a result weaker than it looks.
func (a *App) Warn(format string, args ...any) {
	fmt.Fprintln(a.Err, a.Paint(Yellow, "warning:"), a.Renamed(fmt.Sprintf(format, args...)))
}

// Renamed applies Rename, if there is one. Hints, warnings and errors need no call.
func (a *App) Renamed(text string) string {
	if a.Rename == nil {
		return text
	}
	return a.Rename(text)
}

// WrapAt is the width of a paragraph, which leaves room for an indent or a table's first column.
const WrapAt = 66

// Quote is a word as a shell takes it.
func Quote(s string) string { return shell.Quote(s) }

// QuoteFile is Quote for a file name.
func QuoteFile(name string) string { return shell.QuoteFile(name) }
