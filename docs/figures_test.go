package docs_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/template"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	rewrite = flag.Bool("rewrite", false, "write the figures into their pages instead of comparing them")
	slow    = flag.Bool("slow", false, "include the figures that are marked slow")

	// figureBlock matches a figure's opening comment, which has one command or page per line, and its text:
	//
	//	<!-- [slow] figure NAME: tornpage ARGUMENTS -->
	//	TEXT
	//	<!-- end -->
	figureBlock    = regexp.MustCompile(`(?ms)^<!-- (slow )?figure ([a-z-]+):\s(.*?) -->\n(.*?)^<!-- end -->$`)
	figureMark     = regexp.MustCompile(`(?m)^<!-- *(slow|figure)`)
	filePattern    = regexp.MustCompile(`\S+/\*\S*`)
	statementStart = regexp.MustCompile(`^ *([\d.]+[µm]?s +)?`)
	worstCase      = regexp.MustCompile(`worst ratio \(.*\):`)
)

// output is what one command of a figure printed. A template gets a list of them.
type output struct {
	Command string
	Text    string
	JSON    map[string]any // nil for a command with --markdown or "# text"
}

func figureTemplates(t *testing.T) *template.Template {
	templates := template.New("figures.tmpl").Option("missingkey=error")
	_, err := templates.Funcs(template.FuncMap{
		"include": func(name string, outputs []output) (string, error) {
			var text strings.Builder
			err := templates.ExecuteTemplate(&text, name, outputs)
			return text.String(), err
		},
		"number":  formatNumber,
		"rounded": twoDigits,
		"margin":  func(median, high float64) string { return fmt.Sprintf("%.0f%%", 100*(high/median-1)) },
		"part":    validationPart,
		"errors":  errorRange,
		"seconds": func(ms float64) float64 { return ms / 1000 },
		"reached": func(o output, goal int) string {
			text := o.JSON["goals"].([]any)[goal].(map[string]any)["reached"].(string)
			return worstCase.ReplaceAllString(strings.ReplaceAll(text, " %", "%"), "worst ratio")
		},
		"section":     section,
		"claim":       claimFigure,
		"predictions": countPredictions,
		"cell":        cell,
		"excerpt":     excerpt,
		"columns":     func(names ...string) []string { return names },
		"replace":     func(old, new, text string) string { return strings.ReplaceAll(text, old, new) },
		"lines":       linesBetween,
		"match":       matches,
		"fold":        fold,
		"recorded":    recordedErrors,
		"span":        span,
		"worst":       worst,
		"before":      func(separator, text string) string { return strings.Split(text, separator)[0] },
	}).ParseFiles("figures.tmpl")
	require.NoError(t, err)
	return templates
}

// TestFigureMarks finds mistyped comments, which would leave a figure unchecked.
func TestFigureMarks(t *testing.T) {
	templates := figureTemplates(t)
	for name, text := range readTree(t, ".md") {
		figures := figureBlock.FindAllStringSubmatch(text, -1)
		assert.Len(t, figures, len(figureMark.FindAllString(text, -1)), "%s has a malformed figure comment", name)
		for _, m := range figures {
			assert.NotNil(t, templates.Lookup(m[2]), "%s: figures.tmpl does not define %q", name, m[2])
		}
	}
}

// TestFigures runs the commands of each figure and compares the result with the page.
// Its subtests are named PAGE/FIGURE, such as designs.md/failures.
func TestFigures(t *testing.T) {
	binary, templates := buildCommand(t), figureTemplates(t)
	for name, text := range readTree(t, ".md") {
		figures := figureBlock.FindAllStringSubmatch(text, -1)
		figures = slices.DeleteFunc(figures, func(m []string) bool { return m[1] != "" && !*slow })
		if len(figures) == 0 {
			continue
		}
		t.Run(strings.ReplaceAll(strings.TrimPrefix(filepath.ToSlash(name), "docs/"), "/", "-"), func(t *testing.T) {
			dir := t.TempDir()
			for _, block := range codeBlock.FindAllStringSubmatch(text, -1) {
				saveFile(t, dir, block)
			}
			for _, m := range figures {
				t.Run(m[2], func(t *testing.T) {
					var fresh strings.Builder
					require.NoError(t, templates.ExecuteTemplate(&fresh, m[2], runFigure(t, binary, dir, m[3])))
					if *rewrite {
						replaceFigure(t, filepath.Join("..", name), m[2], fresh.String())
						if m[2] == "guarantees" {
							savePlans(t, dir, m[2])
						}
						return
					}
					assert.Equal(t, m[4], fresh.String(), "%s is stale. Run go test ./docs -timeout 0 -run %s -slow -rewrite, "+
						"and check the text around the figure.", name, t.Name())
				})
			}
		})
	}
}

// savePlans replaces a folder of docs with the plans that a figure's command wrote, to which the figure links.
// Their trace hashes are left out, because those change with the engine.
func savePlans(t *testing.T, dir, folder string) {
	require.NoError(t, os.RemoveAll(folder))
	require.NoError(t, os.Mkdir(folder, 0o755))
	files, err := filepath.Glob(filepath.Join(dir, folder, "*.plan"))
	require.NoError(t, err)

	hashComment := regexp.MustCompile(`(?m)^# hash:.*\n`)
	for _, file := range files {
		plan, err := os.ReadFile(file)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(folder, filepath.Base(file)), hashComment.ReplaceAll(plan, nil), 0o644))
	}
}

func runFigure(t *testing.T, binary, dir, commands string) (outputs []output) {
	for line := range strings.Lines(commands) {
		o := output{Command: strings.TrimSpace(line)}
		if strings.HasSuffix(o.Command, ".md") {
			page, err := os.ReadFile(filepath.Join("..", o.Command))
			require.NoError(t, err)
			outputs = append(outputs, output{Text: strings.ReplaceAll(string(page), "\r\n", "\n")})
			continue
		}

		o.Command = expandPatterns(t, dir, o.Command)
		e := parseExample(t, o.Command, "")
		wantsText := slices.Contains(e.args, "--markdown") || strings.HasSuffix(o.Command, " # text")
		o.Command = strings.TrimSuffix(o.Command, " # text")
		if !wantsText {
			e.args = append(e.args, "--json")
		}
		program := binary
		if example, _, _ := strings.Cut(o.Command, " "); strings.HasPrefix(example, "./") {
			program = goBuild(t, "../experiments/examples", example)
		}
		stdout, stderr, code := e.execute(t.Context(), t, program, dir)
		// An experiment with a large error, and a hunt or replay with a failed check, exit with 1. Those are results too.
		mayFail := slices.Contains([]string{"experiment", "validate", "hunt", "replay", "run"}, e.args[0])
		require.True(t, code == 0 || code == 1 && mayFail, "%s exited with %d\n%s", o.Command, code, stderr)
		if o.Text = stdout; !wantsText {
			require.NoError(t, json.Unmarshal([]byte(stdout), &o.JSON), o.Command)
		}
		if i := slices.Index(e.args, "--svg"); i >= 0 {
			svg, err := os.ReadFile(filepath.Join(dir, e.args[i+1]))
			require.NoError(t, err)
			checkChart(t, strings.TrimSuffix(e.args[i+1], ".svg"), string(svg))
		}
		outputs = append(outputs, o)
	}
	return outputs
}

// expandPatterns replaces each file pattern of a command by the first file in dir that matches it.
func expandPatterns(t *testing.T, dir, command string) string {
	return filePattern.ReplaceAllStringFunc(command, func(pattern string) string {
		files, err := fs.Glob(os.DirFS(dir), pattern)
		require.NoError(t, err)
		require.NotEmpty(t, files, "no file matches %s in: %s", pattern, command)
		return files[0]
	})
}

// replaceFigure reads the page again, so that edits made during a long run are kept.
func replaceFigure(t *testing.T, path, name, body string) {
	page, err := os.ReadFile(path)
	require.NoError(t, err)
	text := strings.ReplaceAll(string(page), "\r\n", "\n")
	for _, m := range figureBlock.FindAllStringSubmatchIndex(text, -1) {
		if text[m[4]:m[5]] == name {
			require.NoError(t, os.WriteFile(path, []byte(text[:m[8]]+body+text[m[9]:]), 0o644))
			return
		}
	}
	t.Errorf("%s no longer has the figure %s", path, name)
}

// linesBetween returns whole lines of a text: from the first that contains one string, up to but without the next that
// contains another. An empty end stands for a blank line.
func linesBetween(start, end, text string) (string, error) {
	lines := slices.Collect(strings.Lines(text))
	first := slices.IndexFunc(lines, func(line string) bool { return strings.Contains(line, start) })
	if first < 0 {
		return "", fmt.Errorf("no line contains %q", start)
	}

	for i := first + 1; i < len(lines); i++ {
		if end == "" && lines[i] == "\n" || end != "" && strings.Contains(lines[i], end) {
			return strings.Join(lines[first:i], ""), nil
		}
	}
	return "", fmt.Errorf("no line after %q contains %q", start, end)
}

// matches returns the first match of a pattern in a text. If the pattern has a group, it lists that group of every match.
func matches(pattern, text string) (string, error) {
	all := regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1)
	if all == nil {
		return "", fmt.Errorf("nothing matches %q in:\n%s", pattern, text)
	}
	if len(all[0]) == 1 {
		return all[0][0], nil
	}

	var groups []string
	for _, m := range all {
		groups = append(groups, m[1])
	}
	return strings.Join(groups, ", "), nil
}

// fold breaks the long lines of a run's statements, so that readers need not scroll sideways.
func fold(text string) string {
	const width = 100
	var lines []string
	for line := range strings.SplitSeq(text, "\n") {
		indent := strings.Repeat(" ", len(statementStart.FindString(line))+2)
		for utf8.RuneCountInString(line) > width {
			end := strings.LastIndex(line[:width], " ")
			lines, line = append(lines, line[:end]), indent+line[end+1:]
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

// formatNumber prints a value with the given decimals and with thousands separators.
func formatNumber(decimals int, value float64) string {
	text := strconv.FormatFloat(value, 'f', decimals, 64)
	whole, _, _ := strings.Cut(text, ".")
	for i := len(whole) - 3; i > strings.Count(whole, "-"); i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

// twoDigits prints as many digits as three seeds support.
func twoDigits(value float64) string {
	value, _ = strconv.ParseFloat(strconv.FormatFloat(value, 'g', 2, 64), 64)
	return formatNumber(0, value)
}

// validationPart returns one experiment from the output of "tornpage validate".
func validationPart(o output, name string) (output, error) {
	for _, part := range o.JSON["parts"].([]any) {
		if fields := part.(map[string]any); fields["name"] == name {
			return output{Command: o.Command, JSON: fields}, nil
		}
	}
	return output{}, fmt.Errorf("%s has no part %s", o.Command, name)
}

// errorRange returns the lowest and the highest error of one quantity in an experiment.
func errorRange(o output, quantity string) (string, error) {
	var percents []float64
	for _, point := range o.JSON["points"].([]any) {
		if fields := point.(map[string]any); fields["what"] == quantity {
			percents = append(percents, 100*(fields["ratio"].(float64)-1))
		}
	}
	if len(percents) == 0 {
		return "", fmt.Errorf("%s has no points of %q", o.JSON["name"], quantity)
	}

	signed := func(percent float64) string { return fmt.Sprintf("%+d%%", int(math.Round(percent))) } // an int has no -0
	ends := []string{signed(slices.Min(percents)), signed(slices.Max(percents))}
	return strings.Join(slices.Compact(ends), " to "), nil
}
