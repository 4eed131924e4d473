package runs

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/text"
	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/internal/program"
)

type settingJSON struct {
	Key      string   `json:"key"`
	Default  string   `json:"default"`
	Measured string   `json:"measured_default,omitempty"`
	Range    string   `json:"range"`
	Swarm    []string `json:"swarm_values,omitempty"`
	About    string   `json:"about"`
}

type ScenarioJSON struct {
	Name   string          `json:"name"`
	About  string          `json:"about"`
	Params []settingJSON   `json:"params"`
	Config []settingJSON   `json:"config"`
	Budget []string        `json:"budget"`
	Must   []string        `json:"marks"`
	Names  *namesJSON      `json:"names,omitempty"` // only if one scenario is listed
	Facts  []scenario.Fact `json:"facts,omitempty"` // likewise
}

func ListCommand(a *app.App) *cobra.Command {
	var f runFlags
	var all bool
	c := &cobra.Command{
		Use:   "list [SCENARIO|FILE]",
		Short: "List designs, workloads and faults, or one scenario's settings",
		Example: `  tornpage list quorum/bank --set quorum.replicas=3
  tornpage list quorum/bank --all`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return listAll(a, &f)
			}
			sc, err := f.readArgument(a, c, args[0])
			if err != nil {
				return err
			}
			return listOne(a, sc, &f, all)
		},
	}
	c.Flags().BoolVar(&all, "all", false, "show every setting, not only the common ones")
	c.Flags().StringArrayVar(&f.set, "set", nil, "list the names that exist with the setting `KEY=VALUE`; repeatable")
	return c
}

func listAll(a *app.App, f *runFlags) error {
	scenarios := experiments.Scenarios()
	if len(f.set) > 0 {
		return app.Usage(errors.New("--set needs a scenario"), "try: tornpage list "+scenarios[0].Name+f.setAgain())
	}

	if a.JSON {
		var described []ScenarioJSON
		for _, sc := range scenarios {
			described = append(described, describe(sc))
		}
		return listJSON(a, described...)
	}
	printOverview(a)
	a.Next("tornpage list %s", scenarios[0].Name)
	return nil
}

// listOne describes one scenario. Without all, the text has only its common settings.
func listOne(a *app.App, sc experiments.Scenario, f *runFlags, all bool) error {
	p := faults.Plan{Scenario: sc.Name}
	if f.given != nil {
		p = f.given.plan
	}
	p, err := f.change(p)
	if err != nil {
		return err
	}
	if _, err := checkMemory(sc, p); err != nil {
		return err
	}

	if budget := sc.SpaceWith(p.Config).Budget; budget != nil { // a layout may tolerate fewer faults
		sc.Budget = *budget
	}
	j := describe(sc)
	if j.Names, err = namesOf(sc, p); err != nil {
		return err
	}
	if facts := sc.Design().Facts; facts != nil {
		j.Facts = facts(scenario.NewValues(p, nil))
	}
	if margins, err := sc.Margins(p); err == nil && len(margins.Servers) > 0 { // a measured plan has none
		j.Facts = append(j.Facts, describeMargins(margins)...)
	}
	if a.JSON {
		return listJSON(a, j)
	}

	fmt.Fprintf(a.Out, "%s: %s\n", a.Paint(app.Green, j.Name), j.About)
	for _, fact := range j.Facts {
		fmt.Fprintf(a.Out, "  %-31s%s\n", fact.Name+":", fact.Value)
	}
	fmt.Fprintln(a.Out)
	j.Names.print(a, j.Must)
	printTolerated(a, j.Budget)
	if all {
		printSettings(a, j)
	} else {
		printCommonSettings(a, j, commonKeys(sc))
	}
	a.Next("tornpage run %s --seed %d%s", f.argument(sc), max(1, p.Seed), f.setAgain())
	return nil
}

func describeMargins(m dbrun.Margins) []scenario.Fact {
	durability := "a crash or a failover can lose an acknowledged commit, without a lost disk"
	if len(m.Disks) > 0 {
		durability = fmt.Sprintf("losing %s or %s can lose an acknowledged commit", format.Plural(len(m.Disks), "disk"), format.Plural(len(m.Zones), "zone"))
	}
	availability := format.Plural(len(m.Servers), "failed server") + " with disks can stop new commits or the writer's recovery"
	return []scenario.Fact{{Name: "durability", Value: durability}, {Name: "availability", Value: availability}}
}

// printOverview prints the designs and the workloads, whose pairs are the scenarios.
func printOverview(a *app.App) {
	fmt.Fprintf(a.Out, "A scenario is DESIGN/WORKLOAD, such as local/register. failover/register is also\nnamed quorum/failover, and demo/torn-page is the scenario of the demo.\n\n")
	designs, workloads := app.NewTable("design", "servers"), app.NewTable("workload", "transactions")
	for _, d := range experiments.Designs() {
		designs.AppendRow([]any{d.Name, text.WrapSoft(d.About, app.WrapAt)})
	}
	for _, w := range experiments.Workloads() {
		workloads.AppendRow([]any{w.Name, text.WrapSoft(w.About, app.WrapAt)})
	}
	a.Print(designs)
	fmt.Fprintln(a.Out)
	a.Print(workloads)
	if program.IsExtended() {
		printTests(a)
	}
	fmt.Fprintf(a.Out, "\nKinds of fault\n  %s\n", app.Indent(format.WrapList(names(faults.Kinds())), 2))
}

func listJSON(a *app.App, scenarios ...ScenarioJSON) error {
	j := struct {
		Scenarios []ScenarioJSON `json:"scenarios"`
		Kinds     []string       `json:"fault_kinds"`
	}{scenarios, names(faults.Kinds())}
	return a.PrintJSON(j)
}

// describe gathers what is known of a scenario.
func describe(sc experiments.Scenario) ScenarioJSON {
	j := ScenarioJSON{Name: sc.Name, About: sc.About, Must: sc.Must()}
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
			all = append(all, settingJSON{Key: s.Key, Default: s.Default, Measured: s.Measured,
				Range: s.Range, Swarm: s.Drawn, About: s.Help})
		}
	}
	slices.SortFunc(all, func(a, b settingJSON) int { return strings.Compare(a.Key, b.Key) })
	return all
}

func printTolerated(a *app.App, budget []string) {
	fmt.Fprintf(a.Out, "  Tolerated faults\n")
	for _, b := range budget {
		fmt.Fprintf(a.Out, "    %s\n", app.Indent(format.WrapList(strings.Split(b, ", ")), 4))
	}
	fmt.Fprintln(a.Out)
}

func printSettings(a *app.App, j ScenarioJSON) {
	t := app.NewTable("  setting", "line", "default", "in studies", "drawn by seeds", "meaning")
	for _, part := range []struct {
		line string
		all  []settingJSON
	}{{"scenario", j.Params}, {"config", j.Config}} {
		for _, s := range part.all {
			t.AppendRow([]any{"  " + s.Key, part.line, s.Default, s.Measured, strings.Join(s.Swarm, " "), text.WrapSoft(s.About, 56)})
		}
	}
	a.Print(t)
}

// printCommonSettings prints the settings with these keys, and counts the others.
func printCommonSettings(a *app.App, j ScenarioJSON, keys []string) {
	total := len(j.Params) + len(j.Config)
	isRare := func(s settingJSON) bool { return !slices.Contains(keys, s.Key) }
	j.Params, j.Config = slices.DeleteFunc(j.Params, isRare), slices.DeleteFunc(j.Config, isRare)
	printSettings(a, j)

	if more := total - len(j.Params) - len(j.Config); more > 0 {
		fmt.Fprintf(a.Out, "  %s: add --all\n", format.Plural(more, "more setting"))
	}
}

// printTests prints the scenarios that come from Go tests.
func printTests(a *app.App) {
	var tests []string
	for _, sc := range experiments.Scenarios() {
		if isTest(sc) {
			tests = append(tests, sc.Name)
		}
	}
	if len(tests) > 0 {
		fmt.Fprintf(a.Out, "\nScenarios of Go tests\n  %s\n", app.Indent(format.WrapList(tests), 2))
	}
}
