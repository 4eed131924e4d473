package demo

import (
	"cmp"
	"embed"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/experiments"
	"tornpage/experiments/demo/recording"
	"tornpage/experiments/labs"
	"tornpage/experiments/labs/kit"
	"tornpage/faults"
	"tornpage/internal/suggest"
)

// Default is the name of the demo that runs if none is named.
const Default = "torn-page"

// All lists the demos in teaching order.
func All() []Demo {
	return []Demo{
		tornPage,
		undo,
		groupCommit,
		quorumLoss,
		gossipGap,
		delayedAck,
		replicaView,
		imagePushdown,
		lazyRestore,
		splitBrain,
		gcpLoss,
		staleCache,
	}
}

//go:embed plans/*.plan
var planFiles embed.FS

// Demo is a short experiment that shows one phenomenon.
type Demo struct {
	Name     string `json:"name"`
	Title    string `json:"title"`    // must not give a prediction away
	Question string `json:"question"` // the setup, ending with what students should predict
	Takeaway string `json:"takeaway"`
	// Terms defines the words that the question and the steps use. It must not give a prediction away.
	Terms []Term `json:"terms"`
	// Lab is set if the demo runs the reference solution of a lab. Its plan then replays
	// in that lab's directory, but not in "tornpage replay" or the playground.
	Lab string `json:"lab,omitempty"`

	variants []variant // if empty, the plan runs once as written
	explain  explainFunc
	// observe replaces explain in a lab's demo. It returns the solution to run, and a
	// function that explains what that solution saw.
	observe func() (kit.Solution, explainFunc)
}

type explainFunc func(runs []*recording.Recording) (Figure, []Step, error)

// variant is one run of a demo's plan.
type variant struct {
	label    string
	plan     string // the name of its plan file, if that is not the demo's
	settings string // KEY=VALUE, separated by spaces
	mayFail  bool   // a failed check is part of the lesson
}

// Lesson is a demo that has run.
type Lesson struct {
	Demo
	Figure Figure `json:"figure"`
	Steps  []Step `json:"steps"`
	Runs   []Run  `json:"runs"`
}

// Step is a moment that a lecturer stops at: one idea, and the picture that shows it.
type Step struct {
	Run        int           `json:"run"` // index in Lesson.Runs
	At         time.Duration `json:"at_ns"`
	Text       string        `json:"text"`
	View       *View         `json:"view"`
	Prediction *Prediction   `json:"prediction,omitempty"` // asked before the next step
}

func stepf(run int, at time.Duration, view *View, format string, args ...any) Step {
	return Step{Run: run, At: at, Text: fmt.Sprintf(format, args...), View: view}
}

// Run is one of a lesson's simulations.
type Run struct {
	Label     string               `json:"label"`
	Plan      string               `json:"plan"`
	Hash      string               `json:"hash"`
	Passed    bool                 `json:"passed"` // every check
	Replay    string               `json:"replay"` // a shell command
	Recording *recording.Recording `json:"-"`
}

// Find returns the named demo.
func Find(name string) (Demo, error) {
	var names []string
	for _, d := range All() {
		if strings.EqualFold(d.Name, name) {
			return d, nil
		}
		names = append(names, d.Name)
	}
	return Demo{}, suggest.Unknown("demo", name, names)
}

func (d Demo) runVariants() []variant {
	if len(d.variants) == 0 {
		return []variant{{label: d.Name}}
	}
	return d.variants
}

// Plans returns the plan of each run. A nil seed selects the demo's own.
func (d Demo) Plans(seed *uint64) (plans []faults.Plan, err error) {
	for _, v := range d.runVariants() {
		file := "plans/" + cmp.Or(v.plan, d.Name) + ".plan"
		text, err := planFiles.ReadFile(file)
		if err != nil {
			return nil, err
		}
		p, err := faults.Parse(file, string(text))
		if err != nil {
			return nil, err
		}
		if seed != nil {
			p.Seed = *seed
		}
		for setting := range strings.FieldsSeq(v.settings) {
			key, value, _ := strings.Cut(setting, "=")
			if p, err = experiments.Set(p, key, value); err != nil {
				return nil, err
			}
		}
		plans = append(plans, p)
	}
	return plans, nil
}

// Run simulates and explains the demo. A nil seed selects the demo's own. It is an
// error if a check fails unexpectedly or the runs do not show the phenomenon.
func (d Demo) Run(seed *uint64) (*Lesson, error) {
	plans, err := d.Plans(seed)
	if err != nil {
		return nil, err
	}
	sc, explain, err := d.prepare(plans[0])
	if err != nil {
		return nil, err
	}
	lesson := &Lesson{Demo: d}
	var runs []*recording.Recording
	for i, v := range d.runVariants() {
		r, err := recording.Record(sc, plans[i])
		if err != nil {
			return nil, err
		}
		run := Run{v.label, r.Plan, r.Hash, r.Result.Green(), d.replayCommand(i, seed), r}
		if !run.Passed && !v.mayFail {
			return nil, fmt.Errorf("demo %s: check %q failed: %s\nreplay: %s", d.Name, r.Verdicts[0].Check, r.Verdicts[0].What, run.Replay)
		}
		runs, lesson.Runs = append(runs, r), append(lesson.Runs, run)
	}
	if lesson.Figure, lesson.Steps, err = explain(runs); err != nil {
		return nil, fmt.Errorf("demo %s does not show its effect with seed %d: %w", d.Name, plans[0].Seed, err)
	}
	if i := slices.IndexFunc(lesson.Steps, func(s Step) bool { return s.At > runs[s.Run].End }); i >= 0 {
		return nil, fmt.Errorf("demo %s does not reach step %d with seed %d", d.Name, i+1, plans[0].Seed)
	}
	return lesson, nil
}

// prepare returns the scenario that runs the demo's plans, and the function that explains the runs.
func (d Demo) prepare(plan faults.Plan) (experiments.Scenario, explainFunc, error) {
	if d.Lab == "" {
		sc, err := experiments.Find(plan.Scenario)
		return sc, d.explain, err
	}

	lab, err := labs.Find(d.Lab)
	if err != nil {
		return experiments.Scenario{}, nil, err
	}
	solution, explain := d.observe()
	sc, err := lab.Scenario(solution)
	return sc, explain, err
}

func (d Demo) replayCommand(run int, seed *uint64) string {
	command := "tornpage demo " + d.Name
	if seed != nil {
		command += fmt.Sprintf(" --seed %d", *seed)
	}
	if d.Lab != "" {
		return fmt.Sprintf("%s --plan %d > demo.plan && go test -plan demo.plan", command, run+1)
	}
	return fmt.Sprintf("%s --plan %d | tornpage replay -", command, run+1)
}
