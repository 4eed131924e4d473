// Package simulate answers the playground's requests. It runs in the browser's
// worker, and is ordinary Go so that native tests cover it.
package simulate

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/experiments"
	"tornpage/experiments/demo/playground/internal/inspect"
	"tornpage/experiments/demo/playground/internal/tradeoff"
	"tornpage/experiments/demo/recording"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// Request asks for one run or, with Tradeoff, for the analytic model's predictions.
type Request struct {
	Tradeoff *tradeoff.Sliders `json:"tradeoff"`

	Name  string `json:"name"` // of the input, for errors
	Input []byte `json:"-"`    // a plan or a bundle
	// AddSteps are plan lines to append.
	AddSteps []string `json:"addSteps"`
	// Set changes settings of the plan.
	Set []faults.KV `json:"set"`
	// NextSeed replaces the plan with the one that its scenario draws for the next seed.
	NextSeed bool `json:"nextSeed"`
	// Hunt replaces a plan of the design quorum with one that loses a commit under the same settings.
	Hunt bool `json:"hunt"`
	// Tell adds the run's statements, and the explanation of a failure. Causes adds what only reruns show.
	Tell   bool `json:"tell"`
	Causes bool `json:"causes"`
	// Inspect asks for a server's pages instead of a recording.
	Inspect *inspect.Selection `json:"inspect"`
	// Follow adds the life of one write.
	Follow *Follow `json:"follow"`
}

// Follow chooses the first write that commits from a time on.
type Follow struct {
	At time.Duration `json:"at"`
	// Cut is the kind of a scene. The plan is then rerun with a power cut there, and the response is about that rerun.
	Cut string `json:"cut"`
}

// Life is a write's scenes.
type Life struct {
	Plan   string          `json:"plan"` // with the request's settings, and without a power cut
	Title  string          `json:"title"`
	Scenes []inspect.Scene `json:"scenes"`
}

// Response holds a recording, an inspection, predictions or an error.
type Response struct {
	Tradeoff   []tradeoff.Row       `json:"tradeoff,omitempty"`
	Recording  *recording.Recording `json:"recording,omitempty"`
	Inspection *inspect.Inspection  `json:"inspection,omitempty"`
	Life       *Life                `json:"life,omitempty"`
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
	in, err := bundle.ReadInput(req.Name, req.Input, experiments.Catalog().Normalize)
	if err != nil {
		return Response{Error: err.Error()}
	}
	plan := in.Plan
	sc, err := experiments.Find(plan.Scenario)
	if err != nil {
		return Response{Error: in.Locate(faults.ScenarioError(err)).Error(), UnknownScenario: strings.ToLower(plan.Scenario)}
	}
	if req.Inspect != nil {
		r, err := recordPages(sc, plan)
		if err != nil {
			return Response{Error: err.Error()}
		}
		return Response{Inspection: inspect.Inspect(r.Pages, *req.Inspect)}
	}
	if req.NextSeed {
		plan = sc.Plan(plan.Seed + 1)
	}
	if req.Hunt {
		if plan, err = huntLostCommit(sc, plan); err != nil {
			return Response{Error: err.Error()}
		}
	}
	if len(req.AddSteps) > 0 {
		if plan, err = run.AddSteps(plan, req.AddSteps...); err != nil {
			return Response{Error: err.Error()}
		}
	}
	for _, setting := range req.Set {
		if plan, err = sc.Set(run.WithoutResult(plan), setting.Key, setting.Value); err != nil {
			return Response{Error: err.Error()}
		}
	}

	if req.Follow != nil {
		r, life, err := followWrite(sc, plan, *req.Follow)
		if err != nil {
			return Response{Error: in.Locate(err).Error()}
		}
		r.Switches = switchesOf(sc, plan)
		return Response{Recording: r, Life: life}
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
	r.Switches = switchesOf(sc, plan)
	return Response{Recording: r}
}

// inspected is the plan that was rerun last, so that further selections need no rerun. The worker answers one request at a time.
var inspected *recording.Recording

func recordPages(sc experiments.Scenario, p faults.Plan) (_ *recording.Recording, err error) {
	if inspected == nil || inspected.Plan != faults.Print(p) {
		inspected, err = recording.RecordPages(sc, p)
	}
	return inspected, err
}

func followWrite(sc experiments.Scenario, p faults.Plan, follow Follow) (*recording.Recording, *Life, error) {
	// A plan's first fault changes the schedule from time 0 on, and a further one only from its own time on.
	// So a plan without faults is followed with a late power cut, which has the same past as an earlier one.
	followed, end := p, recording.Never
	if quiet, isFixed := p.QuietAt(); isFixed && quiet == 0 {
		if follow.At > time.Second { // the clients would go on until the late power cut, however late
			if r, err := recordPages(sc, p); err == nil {
				follow.At = min(follow.At, r.WorkloadEnd)
			}
		}
		end = follow.At.Truncate(time.Millisecond) + 300*time.Millisecond
		followed, _ = run.AddSteps(p, []string{fmt.Sprintf("at %dms for 60ms power-off db-m", end.Milliseconds())}...) // the step is valid
	}

	r, err := recordPages(sc, followed)
	if err != nil {
		return nil, nil, err
	}
	write, err := inspect.FindWrite(r, follow.At, min(end, r.WorkloadEnd))
	if err != nil {
		return nil, nil, err
	}
	life := &Life{faults.Print(p), write.Title, write.Life(end)}

	// With other settings, the write may lack the scene that an address names.
	i := slices.IndexFunc(life.Scenes, func(s inspect.Scene) bool { return s.Kind == follow.Cut })
	if i < 0 {
		return r, life, nil
	}

	at := life.Scenes[i].At
	if p, err = run.AddSteps(p, write.PowerCut(at)); err != nil {
		return nil, nil, err
	}
	if r, err = recording.RecordPages(sc, p); err != nil {
		return nil, nil, err
	}
	life.Scenes, err = write.Aftermath(r, at)
	return r, life, err
}

func switchesOf(sc experiments.Scenario, p faults.Plan) map[string]bool {
	protection, isGiven := faults.Lookup(p.Config, "protection")
	defaults := map[string]bool{"fpw": !isGiven || protection == "fpw", "checksums": true}

	switches := map[string]bool{}
	for _, s := range sc.Settings() {
		if isOn, isSwitch := defaults[s.Key]; isSwitch {
			switches[s.Key] = scenario.NewValues(p, nil).Config(s.Key, "").Bool(isOn)
		}
	}
	return switches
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
