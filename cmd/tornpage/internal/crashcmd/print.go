package crashcmd

import (
	"bufio"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/internal/crash/shelltest"
	"tornpage/internal/format"
)

const width = 80

// hanging matches the start of a line that its continuations are indented past: the number and
// fate of an operation, a count of images, a list item, or plain indentation.
var hanging = regexp.MustCompile(`^ *([0-9]+ (lost|torn|persisted|done|later) +|[0-9,]+ images?: |- |in |at )?`)

// wrap breaks lines at spaces. used is the number of columns that precede the first line.
func wrap(text string, used int) string {
	var lines []string
	for line := range strings.SplitSeq(text, "\n") {
		lines = append(lines, wrapLine(hanging.FindString(line), line, used))
		used = 0
	}
	return strings.Join(lines, "\n")
}

// wrapLine indents the continuations of a line past its prefix. It divides only a word that is
// longer than a line.
func wrapLine(prefix, line string, used int) string {
	indent := min(utf8.RuneCountInString(prefix), width/2)
	rest, wrapped := []rune(line), ""
	for start := indent; len(rest) > width-used; used, start = indent, 0 {
		end := width - used
		for end > start && rest[end] != ' ' {
			end--
		}
		if end == start {
			end = width - used
		}
		wrapped += strings.TrimRight(string(rest[:end]), " ") + "\n" + strings.Repeat(" ", indent)
		rest = []rune(strings.TrimLeft(string(rest[end:]), " "))
	}
	return strings.TrimRight(wrapped+string(rest), " \n")
}

func warn(a *app.App, message string) { a.Warn("%s", wrap(message, len("warning: "))) }

// wrappedError breaks the lines of an error that follows the program's name.
type wrappedError struct{ error }

func (e wrappedError) Error() string { return wrap(e.error.Error(), len("tornpage: ")) }
func (e wrappedError) Unwrap() error { return e.error }

func printReport(a *app.App, r *shelltest.Report) {
	colour := app.Green
	if r.Failed > 0 {
		colour = app.Red
	} else if r.Interrupted || r.Images == 0 || len(r.Warnings) > 0 {
		colour = app.Yellow
	}
	fmt.Fprintln(a.Out, a.Paint(colour, r.Headline()))
	for i, f := range r.Findings {
		heading := "Cause"
		if r.Run != "" {
			heading = fmt.Sprintf("Cause %d, in %s", i+1, format.Plural(f.Images, "image"))
		}
		fmt.Fprintf(a.Out, "\n%s\n", wrap(heading+": "+f.Mechanism.Title()+"\n  "+app.Indent(f.Details(), 2), 0))
		if r.Run != "" && f.File != "" {
			fmt.Fprintf(a.Out, "  Saved as %s\n", f.File)
		}
	}
	printProtocol(a, r)
	if len(r.Models) > 0 && r.Run != "" {
		t := app.NewTable("model", "images checked", "failed", "coverage")
		t.SetColumnConfigs(app.AlignRight(2, 3))
		for _, c := range r.Models {
			t.AppendRow([]any{c.Model, format.Count(c.Checked), format.Count(c.Failed), shelltest.Method(c)})
		}
		fmt.Fprintf(a.Out, "\n%s\n", t.Render())
	}
	if r.Run != "" {
		fmt.Fprintf(a.Out, "\n%s\n", wrap(strings.Join(r.Notes(), "\n"), 0))
	}
}

func printProtocol(a *app.App, r *shelltest.Report) {
	if len(r.Protocol) == 0 {
		return
	}
	processWidth, callWidth := len("process"), len("call")
	for _, e := range r.Protocol {
		processWidth, callWidth = max(processWidth, len(e.Process)), max(callWidth, len(e.Call))
	}
	out := bufio.NewWriter(a.Out)
	defer out.Flush()
	row := func(number, process, call, text string) {
		prefix := fmt.Sprintf("%*s %-*s %-*s ", len(strconv.Itoa(len(r.Protocol))), number, processWidth, process, callWidth, call)
		fmt.Fprintln(out, wrapLine(prefix, prefix+text, 0))
	}
	fmt.Fprintln(out)
	row("#", "process", "call", "operation")
	for _, e := range r.Protocol {
		row(strconv.Itoa(e.Number), e.Process, e.Call, e.Operation)
		for _, line := range shelltest.DescribeUnsynced(e) {
			row("", "", "", "  "+line)
		}
	}
}
