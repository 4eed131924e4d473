package runs

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/rerun"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/story"
	"tornpage/internal/program"
	"tornpage/sim"
)

// explanation is the text of a failure. hunt, run, shrink, replay and show all make it
// from the story that the HTML report shows, so that they agree.
type explanation []string

// tell reruns a failed run to explain it. It returns nil if the run is too long for
// that, has no history, or ctx ends first. reruns are those of findCauses, or nil.
func tell(ctx context.Context, a *app.App, sc experiments.Scenario, m *run.Traced, reruns *rerun.Reruns) *story.Story {
	const maxEvents = 5_000_000
	isTooLong := m.Events > maxEvents || m.Why == sim.TooMany
	if m.Worst().Green() || m.Interrupted || bench.StatsOf(m.Stats).Long != nil || isMeasured(m.Plan) || isTooLong {
		return nil
	}
	_, done := a.Progress(app.UnknownTotal, "explaining the failure")
	defer done()
	s, err := app.Interruptible(ctx, func() (*story.Story, error) { return story.Tell(sc.Harness(), m.Plan, story.More{Reruns: reruns}) })
	if err != nil {
		return nil
	}
	return s
}

// explainRun explains a run that file replays: from its story or, if s is nil, in the checker's own words.
func explainRun(m *run.Traced, s *story.Story, file string) explanation {
	if s == nil {
		namesUnsavedFile := func(line string) bool {
			return file == "" && (strings.HasPrefix(line, "  replay: ") || strings.HasPrefix(line, "  plan: "))
		}
		return slices.DeleteFunc(m.Explain(file), namesUnsavedFile)
	}
	return explanation(s.Text(story.Brief)).withReplay(file)
}

// withReplay adds the command that replays a file, unless none was saved.
func (e explanation) withReplay(file string) explanation {
	if file == "" {
		return e
	}
	return append(e, "  replay: "+program.Command()+" replay "+app.QuoteFile(file))
}

// print folds every line but the headline, which stays whole for grep unless it goes to a terminal.
// It returns the number of lines.
func (e explanation) print(a *app.App) (printed int) {
	for i, line := range e {
		if i > 0 && (a.OutTTY || !strings.HasPrefix(line, "  replay: ")) {
			line = app.Fold(line, a.ReportWidth())
		}
		if i == 0 {
			name, _, _ := strings.Cut(line, " ")
			line = strings.Replace(line, name, scenarioName(name), 1)
			line = strings.Replace(line, " broken: ", " "+a.Verdict(checkers.Broken)+": ", 1)
		}
		fmt.Fprintln(a.Out, line)
		printed += 1 + strings.Count(line, "\n")
	}
	return printed
}
