package commands

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/runs"
	"tornpage/experiments"
	"tornpage/experiments/demo"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/labs"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/observed"
	"tornpage/faults"
)

// addCompletion makes the shell offer names for the arguments and flags of c and its subcommands.
// A command's usage line, such as "hunt SCENARIO", says what its first argument is.
func addCompletion(c *cobra.Command) {
	for _, sub := range c.Commands() {
		addCompletion(sub)
	}
	_, arguments, _ := strings.Cut(c.Use, " ")
	inLab := c.HasParent() && c.Parent().Name() == "lab"
	switch {
	case c.Name() == "study":
		c.ValidArgsFunction = completeArgument(arguments, studyNames)
	case strings.Contains(arguments, "SCENARIO"):
		c.ValidArgsFunction = completeArgument(arguments, scenarioNames)
	case strings.Trim(arguments, "[].") == "DESIGN":
		c.ValidArgsFunction = completeArgument(arguments, designNames)
	case c.Name() == "demo":
		c.ValidArgsFunction = completeArgument(arguments, demoNames)
	case inLab && strings.Contains(arguments, "NAME"):
		c.ValidArgsFunction = completeArgument(arguments, labNames)
	}
	flags := map[string]cobra.CompletionFunc{"strategy": completeStrategy}
	if c.Name() != "experiment" { // its --set has other keys
		flags["set"], flags["vary"] = completeSetting, completeSetting
	}
	for name, complete := range flags {
		if c.Flags().Lookup(name) != nil {
			_ = c.RegisterFlagCompletionFunc(name, complete) // fails only for a missing flag, or the second time
		}
	}
}

// completeArgument offers names, and falls back to file names where the usage line allows a file or folder.
func completeArgument(usage string, names func() []string) cobra.CompletionFunc {
	return func(_ *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		var matches []string
		if len(args) == 0 || strings.Contains(usage, "...") {
			matches = withPrefix(names(), typed)
		}
		if len(matches) > 0 && strings.Contains(usage, "FILE") { // a shell offers files only if nothing else matches
			matches = append(matches, planFiles(typed)...)
		}
		switch {
		case len(matches) == 0 && strings.Contains(usage, "FILE"):
			return nil, cobra.ShellCompDirectiveDefault
		case len(matches) == 0 && strings.Contains(usage, "DIR"):
			return nil, cobra.ShellCompDirectiveFilterDirs
		}
		return matches, cobra.ShellCompDirectiveNoFileComp
	}
}

// planFiles returns the plans and bundles whose names start with prefix.
func planFiles(prefix string) (files []string) {
	for _, extension := range []string{".plan", ".bundle"} {
		matches, _ := filepath.Glob(prefix + "*" + extension) // a malformed pattern matches nothing
		files = append(files, matches...)
	}
	return files
}

func withPrefix(candidates []string, prefix string) []string {
	return slices.DeleteFunc(candidates, func(candidate string) bool { return !strings.HasPrefix(candidate, prefix) })
}

func scenarioNames() (names []string) {
	for _, sc := range slices.Concat(experiments.Scenarios(), experiments.WrappedScenarios()) {
		names = append(names, sc.Name)
	}
	return names
}

// studyNames adds the workload observed, which is never hunted and so is in no list of scenarios.
func studyNames() []string {
	names := scenarioNames()
	for _, d := range experiments.Designs() {
		if sc, err := experiments.Find(d.Name + "/" + observed.Name); err == nil {
			names = append(names, sc.Name)
		}
	}
	return names
}

func designNames() (names []string) {
	for _, d := range experiments.Designs() {
		names = append(names, cobra.CompletionWithDesc(d.Name, d.About))
	}
	return names
}

func demoNames() (names []string) {
	for _, d := range demo.All() {
		names = append(names, d.Name)
	}
	return names
}

func labNames() (names []string) {
	for _, lab := range labs.All() {
		names = append(names, cobra.CompletionWithDesc(lab.Name, lab.Title))
	}
	return names
}

func completeStrategy(_ *cobra.Command, _ []string, typed string) (names []string, _ cobra.ShellCompDirective) {
	for _, s := range search.Strategies() {
		names = append(names, cobra.CompletionWithDesc(s.Name(), s.About()))
	}
	return withPrefix(names, typed), cobra.ShellCompDirectiveNoFileComp
}

// completeSetting offers the keys of the scenario on the command line, and after "=" the values of one.
func completeSetting(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
	key, value, hasValue := strings.Cut(typed, "=")
	var candidates []string
	for _, s := range settingsOf(c, args) {
		names := append([]string{s.Key}, faults.PostgresNames(s.Key)...)
		switch {
		case !hasValue:
			for _, name := range names {
				candidates = append(candidates, cobra.CompletionWithDesc(name+"=", s.Help))
			}
		case !slices.Contains(names, key):
		case s.File:
			return nil, cobra.ShellCompDirectiveDefault
		case strings.Contains(s.Range, ", ") && !strings.Contains(strings.ReplaceAll(s.Range, ", ", ""), " "): // a list of words
			earlier := value[:strings.LastIndex(value, ",")+1] // --vary takes several
			for choice := range strings.SplitSeq(s.Range, ", ") {
				candidates = append(candidates, key+"="+earlier+choice)
			}
		}
	}
	slices.Sort(candidates)
	candidates = withPrefix(slices.Compact(candidates), typed)
	if hasValue {
		return candidates, cobra.ShellCompDirectiveNoFileComp
	}
	return candidates, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
}

// settingsOf returns the settings of the named scenario, plan or design. Without one it uses local/register.
func settingsOf(c *cobra.Command, args []string) []scenario.Setting {
	name := "local/register"
	if len(args) > 0 {
		name = args[0]
	}
	if c.Name() == "serve" && len(args) > 0 {
		name += "/sql"
	}
	if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() { // reading a pipe would block the shell
		if p, err := runs.ReadPlan(name); err == nil {
			name = p.Scenario
		}
	}
	sc, err := experiments.Find(name)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(sc.Settings()), func(s scenario.Setting) bool {
		if c.Name() == "serve" {
			return s.Line != scenario.ConfigLine
		}
		return c.Name() == "study" && !s.AppliesIn(scenario.Measured)
	})
}
