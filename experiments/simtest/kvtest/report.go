package kvtest

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"tornpage/experiments/internal/bundle"
	"tornpage/experiments/internal/runner"
	"tornpage/experiments/story"
	"tornpage/faults"
)

// headline returns the first lines of a failure: the headline and cause that the HTML report has, and then
// the checker's own words, which ExpectFailure matches. checkerLine is the first line of Measured.Explain.
func (h *hunt) headline(m *runner.Measured, checkerLine string, more story.More) []string {
	h.t.Helper()
	more.NoReruns = more.NoReruns || h.shrinkTries() == 0
	s, err := story.Tell(h.sc, m.Plan, more)
	if err != nil || s.Hash != fmt.Sprintf("%016x", m.Hash) {
		return []string{checkerLine}
	}
	lines := []string{checkerLine}
	if s.Cause != "" {
		lines = append(lines, "  cause: "+s.Cause)
	}
	if s.Verdict.What != s.Verdict.Said {
		lines[0] = strings.ReplaceAll(s.Headline(), "\n", "; ")
		lines = append(lines, "  check: "+strings.TrimPrefix(checkerLine, fmt.Sprintf("%s seed %d: ", s.Scenario, s.Seed)))
		lines = append(lines, renumbered(m, s.Verdict.What)...)
	}
	return lines
}

// renumbered returns a line for each client of the headline that has another number in the rest of the text.
// Reports number the clients' processes, but checkers give a client a new number after each unknown outcome.
func renumbered(m *runner.Measured, headline string) []string {
	var lines []string
	for _, o := range m.OpsOf(m.Worst()) {
		line := fmt.Sprintf("  note: client %d of the headline is called client %d below", o.Worker, o.Client)
		named := regexp.MustCompile(fmt.Sprintf(`\bclient %d\b`, o.Worker)).MatchString(headline)
		if named && o.Client != o.Worker && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return lines
}

// report writes the page and the bundle of a failing plan, if somebody wants them,
// and gives the page's name. first is the plan as it was found, if that is another.
func (h *hunt) report(p faults.Plan, file string, first *faults.Plan, more story.More) string {
	h.t.Helper()
	dir := h.opt.report
	if f := flag.Lookup("test.artifacts"); dir == "" && f != nil && f.Value.String() == "true" {
		dir = h.t.ArtifactDir()
	}
	if dir == "" {
		return ""
	}
	more.Replay = h.replayLine(file)
	page, err := h.write(dir, p, first, more)
	if err != nil {
		h.t.Logf("there is no report: %v", err)
	}
	return page
}

func (h *hunt) write(dir string, p faults.Plan, first *faults.Plan, more story.More) (string, error) {
	b, m, err := bundle.Record(h.sc, p)
	if err != nil {
		return "", err
	}
	b.First, b.Env.Replay = first, h.replayLine("FILE")
	if err := b.Tell(h.sc, more); err != nil {
		return "", err
	}
	told := b.Page(more.Replay)
	if told == nil {
		return "", story.ErrGreen
	}
	told.Picture = cmp.Or(m.Picture(), told.Picture)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	name := filepath.Join(dir, b.FileName())
	if err := os.WriteFile(name, b.Text(), 0o644); err != nil {
		return "", err
	}
	page := strings.TrimSuffix(name, filepath.Ext(name)) + ".html"
	if h.hooks.RealProcesses {
		if err := h.writeLogs(strings.TrimSuffix(page, ".html"), p); err != nil {
			return "", err
		}
	}
	f, err := os.Create(page)
	if err != nil {
		return "", err
	}
	if err := told.HTML(f); err != nil {
		f.Close()
		return "", err
	}
	return page, f.Close()
}
