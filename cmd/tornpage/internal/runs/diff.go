package runs

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/replay/inspect"
	"tornpage/faults"
	"tornpage/internal/format"
)

func DiffCommand(a *app.App) *cobra.Command {
	var lines uint64
	c := &cobra.Command{
		Use:   "diff A B",
		Short: "Compare two runs: settings, faults and the first event that differs",
		Long: `Compares two bundles or plans: settings, steps, and the first event in which the
runs differ, with context. Exits with 3 if the plans are identical but the
runs are not.`,
		Args: app.Exactly(2, "two files, bundles or plans"),
		RunE: func(_ *cobra.Command, args []string) error {
			var sides [2]*side
			for i, file := range args {
				g, err := readGiven(file)
				if err != nil {
					return err
				}
				if sides[i], err = sideOf(g); err != nil {
					return err
				}
			}
			return diff(a, sides[0], sides[1], lines)
		},
	}
	c.Flags().Uint64Var(&lines, "lines", 4, "how many events to show before and after the first that differs")
	return c
}

// side is one of two runs that are compared.
type side struct {
	*given
	course *bundle.Course
	known  uint64 // events up to here are the same when the plan runs here
}

// sideOf takes the course of a run from its bundle, or runs the plan.
func sideOf(g *given) (*side, error) {
	if g.b != nil && g.b.Real() {
		return nil, app.Usage(fmt.Errorf("%s was recorded on real processes and has no event trace", g.file), "compare the plans: tornpage plan print FILE")
	}
	sc, err := g.scenario()
	if err != nil {
		return nil, err
	}
	recorder, opt := bundle.NewRecorder(run.Options{})
	if _, err := sc.Trace(g.plan, opt); err != nil {
		return nil, app.Usage(err, "try: tornpage list "+g.plan.Scenario)
	}
	s := &side{g, recorder.Course(), recorder.Course().Events}
	if g.b == nil {
		return s, nil
	}
	s.course = g.b.Course
	if split, differs := s.course.Split(recorder.Course()); differs {
		s.known = split.Event - split.Every
	}
	return s, nil
}

// lines are the events of the run from one to another. Where it cannot be
// repeated, the bundle knows what they were but not more.
func (s *side) lines(from, to uint64) (lines []string, err error) {
	to = min(to, s.course.Events)
	if to <= s.known {
		sc, _ := s.scenario() // the plan has run already
		lines, err = sc.Harness().Events(s.plan, from, to)
		for i, l := range lines {
			_, lines[i], _ = strings.Cut(l, " ") // the hash differs in every line from the first on
		}
		return lines, err
	}
	for n := from; n <= to; n++ {
		lines = append(lines, fmt.Sprintf("%d %s", n, s.course.Event(n)))
	}
	return lines, nil
}

type DiffJSON struct {
	Settings []settingDiff `json:"settings"`
	Steps    [2][]string   `json:"steps_apart"`
	Event    uint64        `json:"first_event"` // 0: the runs are equal
	Before   []string      `json:"before"`
	After    [2][]string   `json:"after"`
}

// settingDiff is a setting with its value on both sides; "" where it is not set.
type settingDiff struct {
	Key    string    `json:"key"`
	Values [2]string `json:"values"`
}

func diff(a *app.App, x, y *side, around uint64) error {
	j := DiffJSON{Settings: settingsApart(x.plan, y.plan), Steps: [2][]string{stepsApart(x.plan, y.plan), stepsApart(y.plan, x.plan)}}
	split, differs := x.course.Split(y.course)
	if differs {
		j.Event = split.Event - split.Every + 1
		from := j.Event - min(around, j.Event-1)
		for i, s := range []*side{x, y} {
			lines, err := s.lines(from, j.Event+around)
			if err != nil {
				return app.Unknown(err, "try: "+s.again())
			}
			n := min(int(j.Event-from), len(lines))
			j.Before, j.After[i] = lines[:n], lines[n:]
		}
	}
	if a.JSON {
		if err := a.PrintJSON(j); err != nil {
			return err
		}
	} else {
		printDiff(a, &j, x, y)
	}
	samePlan := len(j.Settings)+len(j.Steps[0])+len(j.Steps[1]) == 0
	if differs && samePlan {
		return &app.ExitError{Code: app.ExitDiverged, Err: fmt.Errorf("the same plan gave different runs: the code changed, or the run is not deterministic\ntry: tornpage replay %s", app.QuoteFile(x.file))}
	}
	if differs {
		a.Next("tornpage replay %s --until %d --shell", app.QuoteFile(x.file), max(1, j.Event-1))
	}
	return nil
}

func printDiff(a *app.App, j *DiffJSON, x, y *side) {
	if len(j.Settings) > 0 {
		t := app.NewTable("setting", x.file, y.file)
		for _, s := range j.Settings {
			t.AppendRow([]any{s.Key, orDash(s.Values[0]), orDash(s.Values[1])})
		}
		a.Print(t)
	}
	for i, s := range []*side{x, y} {
		for _, step := range j.Steps[i] {
			fmt.Fprintf(a.Out, "only in %s: %s\n", s.file, step)
		}
	}
	if j.Event == 0 {
		fmt.Fprintf(a.Out, "the runs are equal: %s, hash %016x\n", format.Plural(x.course.Events, "event"), x.course.Hash)
		return
	}
	fmt.Fprintf(a.Out, "event %s is the first that differs\n", format.Count(j.Event))
	for _, l := range j.Before {
		fmt.Fprintf(a.Out, "  both  %s\n", l)
	}
	for i, s := range []*side{x, y} {
		fmt.Fprintf(a.Out, "%s\n", s.file)
		if len(j.After[i]) == 0 {
			fmt.Fprintf(a.Out, "        the run has ended\n")
		}
		for _, l := range j.After[i] {
			fmt.Fprintf(a.Out, "        %s\n", l)
		}
	}
}

func orDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

// settingsApart are the settings that two plans do not share.
func settingsApart(a, b faults.Plan) []settingDiff {
	all := []settingDiff{}
	add := func(key, x, y string) {
		if x != y {
			all = append(all, settingDiff{key, [2]string{x, y}})
		}
	}
	add("scenario", a.Scenario, b.Scenario)
	add("seed", fmt.Sprint(a.Seed), fmt.Sprint(b.Seed))
	for _, line := range [][2][]faults.KV{{a.Params, b.Params}, {a.Config, b.Config}} {
		var keys []string
		for _, kv := range slices.Concat(line[0], line[1]) {
			if !slices.Contains(keys, kv.Key) {
				keys = append(keys, kv.Key)
			}
		}
		for _, k := range keys {
			x, _ := faults.Lookup(line[0], k)
			y, _ := faults.Lookup(line[1], k)
			add(k, x, y)
		}
	}
	return all
}

// stepsApart are the steps that a has and b has not.
func stepsApart(a, b faults.Plan) []string {
	var theirs []string
	for _, s := range b.Steps {
		theirs = append(theirs, inspect.StepLine(s))
	}
	apart := []string{}
	for _, s := range a.Steps {
		line := inspect.StepLine(s)
		if i := slices.Index(theirs, line); i >= 0 {
			theirs = slices.Delete(theirs, i, i+1)
		} else {
			apart = append(apart, line)
		}
	}
	return apart
}
