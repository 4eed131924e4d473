package runs

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/runner"
	"tornpage/faults"
	"tornpage/internal/format"
)

// namesJSON is what the steps of a plan can name.
type namesJSON struct {
	Machines []runner.MachineNames `json:"machines"`
	Marks    []string              `json:"marks"`
}

// namesOf returns the machines of a plan's world, and the marks that its scenario declares.
func namesOf(sc experiments.Scenario, p faults.Plan) (*namesJSON, error) {
	machines, err := sc.Machines(p)
	if err != nil {
		return nil, app.Usage(err, "try: tornpage list "+sc.Name+" --all")
	}

	space := sc.SpaceWith(p.Config)
	marks := slices.Concat(faults.BuiltinMarks(), sc.Must(), space.Marks, space.Profile.Marks, space.Profile.RareMarks, space.Profile.Transitions)
	slices.Sort(marks)
	return &namesJSON{machines, slices.Compact(marks)}, nil
}

// print lists the names. required are the marks that a hunt must reach.
func (n *namesJSON) print(a *app.App, required []string) {
	const clientRows = 1
	clients, hidden := 0, ""
	t := app.NewTable("  process", "machine", "zone", "disks")
	for _, m := range n.Machines {
		if m.Client {
			if clients++; clients > clientRows {
				hidden = strings.Join(m.Processes, ", ")
				continue
			}
		}
		t.AppendRow([]any{"  " + strings.Join(m.Processes, ", "), m.Name, m.Zone, strings.Join(m.Disks, ", ")})
	}
	a.Print(t)
	if hidden != "" {
		fmt.Fprintf(a.Out, "  and further clients up to %s\n", hidden)
	}

	marks := slices.Clone(n.Marks)
	for i, mark := range marks {
		if slices.Contains(required, mark) {
			marks[i] += "*"
		}
	}

	const width = 120 // about that of the table of settings
	fmt.Fprintln(a.Out, "\n  Marks that a step can wait for (*: a hunt must reach it; run --marks shows more)")
	fmt.Fprintf(a.Out, "%s\n\n", format.Wrap("    ", "    ", strings.Join(marks, ", "), width))
}
