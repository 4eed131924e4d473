package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/text"
	"github.com/spf13/cobra"

	"tornpage/experiments"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

type settingJSON struct {
	Key      string   `json:"key"`
	Default  string   `json:"default"`
	Measured string   `json:"measured_default,omitempty"`
	Range    string   `json:"range"`
	Swarm    []string `json:"swarm_values,omitempty"`
	About    string   `json:"about"`
}

type scenarioJSON struct {
	Name   string        `json:"name"`
	About  string        `json:"about"`
	Params []settingJSON `json:"params"`
	Config []settingJSON `json:"config"`
	Budget []string      `json:"budget"`
	Must   []string      `json:"marks"`
}

func listCommand(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "list [SCENARIO]",
		Short: "List designs, workloads and faults, or the settings of one scenario",
		Args:  cobra.MaximumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			all := experiments.Scenarios()
			if len(args) == 1 {
				sc, err := experiments.Find(args[0])
				if err != nil {
					return usage(err, "try: tornpage list")
				}
				all = []experiments.Scenario{sc}
			}
			if a.json {
				return a.listJSON(all)
			}
			if len(args) == 1 {
				a.scenario(describe(all[0]))
				a.next("tornpage run %s --seed 1", all[0].Name)
				return nil
			}
			a.overview()
			a.next("tornpage list %s", all[0].Name)
			return nil
		},
	}
}

// overview prints the designs and the workloads, whose pairs are the scenarios.
func (a *app) overview() {
	fmt.Fprintf(a.out, "A scenario is DESIGN/WORKLOAD, such as local/register. failover/register is also\nnamed quorum/failover, and demo/torn-page is the scenario of the demo.\n\n")
	designs, workloads := newTable("design", "servers"), newTable("workload", "transactions")
	for _, d := range experiments.Designs() {
		designs.AppendRow([]any{d.Name, text.WrapSoft(d.About, wrapAt)})
	}
	for _, w := range experiments.Workloads() {
		workloads.AppendRow([]any{w.Name, text.WrapSoft(w.About, wrapAt)})
	}
	a.print(designs)
	fmt.Fprintln(a.out)
	a.print(workloads)
	fmt.Fprintf(a.out, "\nKinds of fault\n  %s\n", indent(wrap(names(faults.Kinds())), 2))
}

func (a *app) listJSON(all []experiments.Scenario) error {
	j := struct {
		Scenarios []scenarioJSON `json:"scenarios"`
		Kinds     []string       `json:"fault_kinds"`
	}{Kinds: names(faults.Kinds())}
	for _, sc := range all {
		j.Scenarios = append(j.Scenarios, describe(sc))
	}
	return a.printJSON(j)
}

// describe gathers what is known of a scenario.
func describe(sc experiments.Scenario) scenarioJSON {
	j := scenarioJSON{Name: sc.Name, About: sc.About, Must: sc.Must()}
	j.Params, j.Config = settings(sc, scenario.ScenarioLine), settings(sc, scenario.ConfigLine)
	for _, c := range sc.Budget.Claims {
		s := join(c.Kinds)
		if len(c.On) > 0 {
			s += " on " + strings.Join(c.On, ", ")
		}
		if c.AtOnce > 0 {
			s += fmt.Sprintf("; at most %d at once", c.AtOnce)
		}
		if c.Forever {
			s += "; also permanently"
		}
		j.Budget = append(j.Budget, s)
	}
	return j
}

func settings(sc experiments.Scenario, line scenario.Line) (all []settingJSON) {
	for _, s := range sc.Settings() {
		if s.Line == line {
			all = append(all, settingJSON{Key: s.Key, Default: s.Default, Measured: s.Measured, Range: s.Range, Swarm: s.Drawn, About: s.Help})
		}
	}
	slices.SortFunc(all, func(a, b settingJSON) int { return strings.Compare(a.Key, b.Key) })
	return all
}

// scenario prints one scenario.
func (a *app) scenario(j scenarioJSON) {
	fmt.Fprintf(a.out, "%s\n  %s\n\n", a.paint(green, j.Name), j.About)
	t := newTable("  setting", "line", "default", "in studies", "drawn by seeds", "meaning")
	for _, part := range []struct {
		line string
		all  []settingJSON
	}{{"scenario", j.Params}, {"config", j.Config}} {
		for _, s := range part.all {
			t.AppendRow([]any{"  " + s.Key, part.line, s.Default, s.Measured, strings.Join(s.Swarm, " "), text.WrapSoft(s.About, 56)})
		}
	}
	a.print(t)
	fmt.Fprintf(a.out, "\n  Tolerated faults\n")
	for _, b := range j.Budget {
		fmt.Fprintf(a.out, "    %s\n", indent(wrap(strings.Split(b, ", ")), 4))
	}
	fmt.Fprintf(a.out, "  Marks that a hunt must reach\n    %s\n\n", indent(wrap(j.Must), 4))
}

// indent puts blanks before every line but the first.
func indent(s string, n int) string { return strings.ReplaceAll(s, "\n", "\n"+strings.Repeat(" ", n)) }
