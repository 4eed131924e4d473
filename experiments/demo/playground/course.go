package playground

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/experiments/demo"
	"tornpage/experiments/demo/playground/internal/inspect"
	"tornpage/experiments/demo/playground/internal/simulate"
	"tornpage/experiments/design/quorum"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

//go:embed course.json
var courseText []byte

const (
	courseTime = 250 * time.Millisecond // every design has started by then

	// coursePlan has slow flushes, so that commits share them. Its pool holds the table, so that a page is written after its commit.
	// Every write commits, and all stops have the seed of the playground's menu.
	coursePlan = "tornpage plan 1\nscenario %s mix=groups\nconfig disk.sync=2ms pool.pages=64 %s\nseed 3\n%s\n"
)

// stop is one lesson of the course. course.json has its words and parts, and runCourse adds the rest, in the JSON of demo.Lesson.
type stop struct {
	demo.Demo
	QuorumPlan string             `json:"quorumPlan,omitempty"` // in which its takeaway tries a student's quorum.scheme, given as %s
	Parts      []part             `json:"parts,omitempty"`
	Steps      []step             `json:"steps"`
	Runs       []demo.Run         `json:"runs"`
	Comparison []inspect.TableRow `json:"comparison"` // the outcome of each part
}

// part follows one write. Without a scenario, it continues the run of the part before.
type part struct {
	Label, Scenario, Config string
	Faults                  []string
	Steps                   []step
}

// step is a scene of the write. course.json names its kind, and may add a text before the scene's own, and a note after it.
type step struct {
	inspect.Scene
	Cut        string           `json:"cut,omitempty"` // the kind of an earlier scene, at which the power is cut
	Prediction *demo.Prediction `json:"prediction,omitempty"`
	Run        int              `json:"run"`    // index in the stop's Runs
	Follow     time.Duration    `json:"follow"` // the write is the first from this time on
	Plan       string           `json:"plan"`   // without the power cut
}

// runCourse simulates every stop. It fails if a run lacks a scene, so the course cannot show what did not happen.
func runCourse() (course []*stop, err error) {
	if err := json.Unmarshal(courseText, &course); err != nil {
		return nil, fmt.Errorf("course.json: %w", err)
	}

	// A term without a definition has that of an earlier stop, or else that of a demo.
	definitions := map[string]string{}
	for _, d := range slices.Backward(demo.All()) {
		for _, term := range d.Terms {
			definitions[term.Name] = term.Definition
		}
	}

	var plan string
	for _, s := range course {
		for i, term := range s.Terms {
			definitions[term.Name] = cmp.Or(term.Definition, definitions[term.Name])
			s.Terms[i].Definition = definitions[term.Name]
		}

		s.Comparison = []inspect.TableRow{{Cells: []string{"", "Outcome"}}}
		for _, p := range s.Parts {
			if p.Scenario != "" {
				plan = fmt.Sprintf(coursePlan, p.Scenario, p.Config, strings.Join(p.Faults, "\n"))
			}

			// Chance decides whether a power cut tears a page, so a later write may be needed.
			for at := courseTime; ; at += 20 * time.Millisecond {
				if err := s.add(p, plan, at); err == nil {
					break
				} else if at > 2*courseTime {
					return nil, fmt.Errorf("course.json: %s: %s: %w", s.Title, p.Label, err)
				}
			}
		}
		s.Parts = nil
	}
	return course, nil
}

// describeQuorums returns what each choice of a write and a read quorum among six copies survives, by its quorum.scheme.
func describeQuorums() map[string][]scenario.Fact {
	all := map[string][]scenario.Fact{}
	for choice := range 6 * 6 {
		scheme := fmt.Sprintf("%d/6+read%d", 1+choice/6, 1+choice%6)
		plan := faults.Plan{Config: []faults.KV{{Key: "quorum.scheme", Value: scheme}}}
		all[scheme] = quorum.Design().Facts(scenario.NewValues(plan, nil))[2:] // without the sizes and the members
	}
	return all
}

// add appends the steps of a part, for the first write from a time on. After an error the stop is unchanged.
func (s *stop) add(p part, plan string, at time.Duration) error {
	steps, runs, outcome := s.Steps, s.Runs, ""
	for _, wanted := range p.Steps {
		response := simulate.Run(simulate.Request{Input: []byte(plan), Follow: &simulate.Follow{At: at, Cut: wanted.Cut}})
		if response.Error != "" {
			return errors.New(response.Error)
		}
		i := slices.IndexFunc(response.Life.Scenes, func(s inspect.Scene) bool { return s.Kind == wanted.Kind })
		if i < 0 {
			return fmt.Errorf("the write has no scene %q", wanted.Kind)
		}

		if r := response.Recording; len(runs) == 0 || runs[len(runs)-1].Plan != r.Plan {
			runs = append(runs, demo.Run{Label: fmt.Sprintf("%d. %s", len(runs)+1, p.Label), Plan: r.Plan, Hash: r.Hash, Replay: "tornpage replay course.plan"})
		}
		scene := response.Life.Scenes[i]
		scene.View.Title, scene.Note, outcome = p.Label, wanted.Note, cmp.Or(scene.Outcome, outcome)
		scene.Text = strings.TrimSpace(wanted.Text + " " + scene.Text)
		steps = append(steps, step{scene, wanted.Cut, wanted.Prediction, len(runs) - 1, at, plan})
	}

	s.Steps, s.Runs = steps, runs
	if outcome != "" {
		s.Comparison = append(s.Comparison, inspect.TableRow{Cells: []string{p.Label, outcome}, Tone: "neutral"})
	}
	return nil
}
