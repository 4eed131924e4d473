package labs

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const rubricFile = "RUBRIC.md"

var (
	handoutQuestion = regexp.MustCompile(`(?m)^- (.*)$`)
	reportSection   = regexp.MustCompile(`(?m)^\d\. \*\*(.*?)\*\*`)
	rubricEntry     = regexp.MustCompile(`(?m)^> (.*)\n\n(?:[^>\n].*\n+)+?\*\*Credit:\*\* .+; .+`)
)

// section returns the text below a second-level heading, or "".
func section(page, heading string) string {
	_, rest, _ := strings.Cut(page, "\n## "+heading+"\n")
	text, _, _ := strings.Cut(rest, "\n## ")
	return text
}

// captures returns the first group of each match.
func captures(pattern *regexp.Regexp, text string) (all []string) {
	for _, match := range pattern.FindAllStringSubmatch(text, -1) {
		all = append(all, match[1])
	}
	return all
}

// modelAnswers returns the beginning of each line of the rubric that gives an answer away.
func modelAnswers(t *testing.T, course Course) (lines []string) {
	const distinctive = 50 // bytes
	rubric, err := course.read(solutionsDir, rubricFile)
	require.NoError(t, err)

	for line := range strings.Lines(rubric) {
		if len(line) > distinctive && !strings.HasPrefix(line, "> ") {
			lines = append(lines, line[:distinctive])
		}
	}
	require.NotEmpty(t, lines)
	return lines
}

func requireNoAnswers(t *testing.T, answers []string, name, text string) {
	require.NotContains(t, name, rubricFile)
	for _, answer := range answers {
		require.False(t, strings.Contains(text, answer), "%s contains %q", name, answer)
	}
}

func TestRubricAnswersEveryQuestion(t *testing.T) {
	for _, lab := range All() {
		course, _ := openLab(t, lab.Name)
		rubric, err := course.read(solutionsDir, rubricFile)
		require.NoError(t, err)
		handout, err := course.read(docsDir, lab.Name+".md")
		require.NoError(t, err)

		_, report, _ := strings.Cut(handout, "Submit `STUDY.md`")
		questions := append(captures(handoutQuestion, section(handout, "Questions")), captures(reportSection, report)...)
		require.NotEmpty(t, questions, lab.Name)
		require.Equal(t, questions, captures(rubricEntry, section(rubric, lab.Name)), lab.Name)
	}
}

// TestHandoutsHoldNoModelAnswers covers the documents and skeletons of every lab.
// TestStartGivesNoSolutionAway covers whole modules.
func TestHandoutsHoldNoModelAnswers(t *testing.T) {
	for _, lab := range All() {
		course, _ := openLab(t, lab.Name)
		files, err := course.sources(lab, skeletonsDir)
		require.NoError(t, err)
		require.NoError(t, course.addDocs(files, lab))

		answers := modelAnswers(t, course)
		for name, text := range files {
			requireNoAnswers(t, answers, name, text)
		}
	}
}
