package runs

import (
	"context"
	"errors"
	"fmt"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/harness/story"
	"tornpage/faults"
	"tornpage/internal/outfile"
)

// reportFile returns the file for the run's report, or "". With --load, --html names the load report instead.
func (w *watchFlags) reportFile() string {
	if w.load.load {
		return ""
	}
	return w.load.html
}

// checkReport refuses, before a run, a report that could not be made after it.
func (w *watchFlags) checkReport(p faults.Plan) error {
	if settings, err := experiments.Catalog().SettingsOf(p); w.reportFile() == "" || err != nil || !settings.Soak && !isMeasured(p) {
		return nil
	}
	return app.Usage(errors.New("--html needs the history of operations, which a soak test or a benchmark run does not keep"),
		"add --load for a report of the database load")
}

// writeReport writes the report of a finished run, if --html asks for one. replay is the command that repeats the run.
func (w *watchFlags) writeReport(ctx context.Context, a *app.App, sc experiments.Scenario, s simulation, replay string) (err error) {
	if w.reportFile() == "" {
		return nil
	}

	told := s.story
	if told == nil {
		if told, err = summarize(ctx, a, sc, s.m.Plan, replay); err != nil {
			return err
		}
	}
	if told.Overview != nil {
		told.Overview.Statements = s.m.Statements() // with their causes
	}
	told.Replay = replay
	return saveReport(w.reportFile(), told)
}

// summarize reruns a plan for the report of a run that passed, or whose failure is too long to explain.
func summarize(ctx context.Context, a *app.App, sc experiments.Scenario, p faults.Plan, replay string) (*story.Story, error) {
	_, done := a.Progress(app.UnknownTotal, "making the report")
	defer done()

	s, err := app.Interruptible(ctx, func() (*story.Story, error) { return story.Summarize(sc.Harness(), p, replay) })
	if err != nil {
		return nil, app.Unknown(fmt.Errorf("no report was written: %w", err), "try: "+replay)
	}
	return s, nil
}

func saveReport(file string, s *story.Story) error {
	if err := outfile.Write(file, s.HTML); err != nil {
		return app.Unknown(err, "choose another file with --html")
	}
	return nil
}
