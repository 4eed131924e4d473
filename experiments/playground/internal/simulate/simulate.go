// Package simulate answers the playground's requests. It runs in the browser's
// worker, and is ordinary Go so that native tests cover it.
package simulate

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments"
	"tornpage/experiments/bundle"
	"tornpage/experiments/internal/pagehistory"
	"tornpage/experiments/internal/recording"
	"tornpage/experiments/playground/internal/inspect"
	"tornpage/experiments/playground/internal/tradeoff"
	"tornpage/faults"
)

// Request asks for one run or, with Tradeoff, for the analytic model's predictions.
type Request struct {
	Tradeoff *tradeoff.Sliders `json:"tradeoff"`

	Name  string `json:"name"` // of the input, for errors
	Input []byte `json:"-"`    // a plan or a bundle
	// AddSteps are plan lines to append.
	AddSteps []string `json:"addSteps"`
	// NextSeed replaces the plan with the one that its scenario draws for the next seed.
	NextSeed bool `json:"nextSeed"`
	// Tell adds the run's statements, and the explanation of a failure. Causes adds what only reruns show.
	Tell   bool `json:"tell"`
	Causes bool `json:"causes"`
	// Inspect asks for a server's pages instead of a recording.
	Inspect *inspect.Selection `json:"inspect"`
}

// Response holds a recording, an inspection, predictions or an error.
type Response struct {
	Tradeoff   []tradeoff.Row       `json:"tradeoff,omitempty"`
	Recording  *recording.Recording `json:"recording,omitempty"`
	Inspection *inspect.Inspection  `json:"inspection,omitempty"`
	Error      string               `json:"error,omitempty"`
	// UnknownScenario is set if this build lacks the plan's scenario.
	UnknownScenario string `json:"unknownScenario,omitempty"`
}

// Run answers a request.
func Run(req Request) Response {
	if req.Tradeoff != nil {
		rows, err := tradeoff.Predict(*req.Tradeoff)
		if err != nil {
			return Response{Error: err.Error()}
		}
		return Response{Tradeoff: rows}
	}
	in, err := bundle.ReadInput(req.Name, req.Input)
	if err != nil {
		return Response{Error: err.Error()}
	}
	plan := in.Plan
	sc, err := experiments.Find(plan.Scenario)
	if err != nil {
		return Response{Error: err.Error(), UnknownScenario: strings.ToLower(plan.Scenario)}
	}
	if req.Inspect != nil {
		return inspectRun(sc, plan, *req.Inspect)
	}
	if req.NextSeed {
		plan = sc.Plan(plan.Seed + 1)
	}
	if len(req.AddSteps) > 0 {
		if plan, err = addSteps(plan, req.AddSteps); err != nil {
			return Response{Error: err.Error()}
		}
	}
	r, err := recording.Record(sc, plan)
	if err != nil {
		return Response{Error: in.Locate(err).Error()}
	}
	if req.Tell {
		r.Tell(sc, req.Causes)
	}
	if in.Bundle != nil {
		r.Notes = append(r.Notes, compareWithBundle(in.Bundle, r))
	}
	return Response{Recording: r}
}

// inspected is the plan that was rerun last, so that further selections need no rerun. The worker answers one request at a time.
var inspected struct {
	plan    string
	history *pagehistory.History
}

func inspectRun(sc experiments.Scenario, p faults.Plan, selected inspect.Selection) Response {
	if text := faults.Print(p); text != inspected.plan {
		history, err := recording.Pages(sc, p)
		if err != nil {
			return Response{Error: err.Error()}
		}
		inspected.plan, inspected.history = text, history
	}
	return Response{Inspection: inspect.Inspect(inspected.history, selected)}
}

// addSteps appends steps, and postpones a quiet step that would cut them short.
func addSteps(p faults.Plan, lines []string) (faults.Plan, error) {
	added, err := faults.Parse("new fault", faults.Print(faults.Plan{Scenario: p.Scenario})+strings.Join(lines, "\n")+"\n")
	if err != nil {
		return p, err
	}
	end, ends := added.QuietAt()
	position := len(p.Steps)
	for i, step := range slices.Backward(p.Steps) {
		if _, quiet := step.Action.(faults.Quiet); quiet && ends && step.Trigger.Kind == faults.AtTime {
			p.Steps[i].Trigger.Time, position = max(step.Trigger.Time, end), i
		}
	}
	p.Steps = slices.Insert(p.Steps, position, added.Steps...)
	// A recorded result does not apply to the edited plan.
	p.Comment = slices.DeleteFunc(p.Comment, func(c string) bool { return strings.HasPrefix(c, "expect:") || strings.HasPrefix(c, "hash:") })
	return p, nil
}

func compareWithBundle(b *bundle.Bundle, r *recording.Recording) string {
	switch {
	case b.Edit != "":
		return "The bundle was recorded with a planted bug, which this run does not have. Use tornpage replay to include it."
	case b.Real():
		return "The bundle was recorded on real processes. This is a simulation of its plan and may end differently."
	case b.Expected().Hash != r.Hash:
		return fmt.Sprintf("This run differs from the bundle's, which ended with %s %v. It may come from another version of tornpage.", b.Worst().Check, b.Worst().Result)
	}
	return "This run has the trace hash that the bundle recorded."
}
