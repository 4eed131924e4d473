package runs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/story"
	"tornpage/internal/format"
)

// mostWrittenSteps tells a plan that somebody wrote from one that a hunt saved.
const mostWrittenSteps = 8

// printChart draws the clients' work above the plan's steps, and returns the number of lines.
func printChart(a *app.App, chart *narrative.Chart) int {
	locale := strings.ToUpper(cmp.Or(a.Env("LC_ALL"), a.Env("LC_CTYPE"), a.Env("LANG"), "UTF-8"))
	isUnicode := strings.Contains(locale, "UTF-8") || strings.Contains(locale, "UTF8")

	lines := chart.Lines(!isUnicode)
	fmt.Fprintf(a.Out, "\n%s\n\n", strings.Join(lines, "\n"))
	return len(lines) + 2
}

// printBrief prints the chart, what a reader must know in time order, and which run it was.
// printed is the number of lines above it, which count toward one screen.
func printBrief(a *app.App, m *run.Traced, chart *narrative.Chart, told *story.Story, printed int, isGenerated bool) {
	const screenLines, nextLines, leastStatementLines = 24, 1, 3
	text := fmt.Sprintf("%s, hash %016x", describeScenario(m), m.Hash)
	if implied := describeImplied(m); implied != "" {
		text += "; the plan implies " + implied
	}
	rows := append([][2]string{{"scenario", text}}, qualifyingRows(m)...)

	if told != nil { // its headline names the run, and its plan is saved
		rows = nil
		for _, d := range demandsOf(m) {
			rows = append(rows, [2]string{"demanded", d.String()})
		}
	}

	room := screenLines - printed - nextLines
	for _, row := range rows {
		room -= 1 + strings.Count(row[1], "\n")
	}

	// A long report of a failure names the steps that matter, so they can share a row.
	if printed > 1 && room < len(chart.Lines(true))+2+leastStatementLines {
		chart = chart.WithOneRow()
	}
	room -= printChart(a, chart)

	// Nobody expects each step of a generated plan to meet the clients.
	highlights := m.Findings().Highlights(max(room-1, leastStatementLines), func(s narrative.Statement) bool {
		return isGenerated && s.Kind == narrative.UntestedSteps || told != nil && !addsTo(told, s)
	})
	for _, line := range highlights {
		printStatementLine(a, line)
	}
	if len(highlights) > 0 && len(highlights) < room && rows != nil {
		fmt.Fprintln(a.Out)
	}
	if rows != nil {
		printRows(a, rows)
	}
}

// addsTo reports whether a statement says something about a failure that its timeline and the chart do not.
func addsTo(told *story.Story, s narrative.Statement) bool {
	if s.Kind == narrative.TornPages || s.Kind == narrative.ServerEvents {
		return !slices.ContainsFunc(told.Told, func(e story.Event) bool { return e.At == s.From })
	}
	return s.Kind == narrative.LostCommits || s.Kind == narrative.Failover || s.Kind == narrative.Anomalies
}

// scenarioName returns DESIGN/WORKLOAD for a scenario that plans and file names call by an older name.
func scenarioName(stored string) string {
	sc, _ := experiments.Find(stored) // an unknown one has no design
	name := sc.Design().Name + "/" + sc.Workload().Name
	if same, err := experiments.Find(name); err == nil && same.Name == stored {
		return name
	}
	return stored
}

// describeImplied lists the settings that the plan does not give, but that follow from its steps.
func describeImplied(m *run.Traced) string {
	var implied []string
	for _, kv := range m.ExplicitLoad {
		if kv.Key != "ops" && kv.Key != "horizon" {
			implied = append(implied, kv.Key+"="+kv.Value)
		}
	}
	return format.List(implied)
}
