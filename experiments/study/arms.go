package study

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments"
	"tornpage/experiments/study/internal/describe"
)

// checkShape refuses a study with malformed factors, or one beyond the limits.
func (s Study) checkShape() error {
	arms := 1
	for i, f := range s.Factors {
		if slices.ContainsFunc(s.Factors[:i], func(g Factor) bool { return g.Name == f.Name }) {
			return fmt.Errorf("%s is varied twice; list all its values at once", f.Name)
		}
		if arms *= len(f.Levels); arms == 0 {
			return fmt.Errorf("%s is varied over no values", f.Name)
		} else if arms > MaxArms {
			return fmt.Errorf("the study has more than %d arms; vary fewer values", MaxArms)
		}
		for j, l := range f.Levels {
			if l.Label == "" {
				return fmt.Errorf("value %d of %s is empty", j+1, f.Name)
			}
			if slices.ContainsFunc(f.Levels[:j], func(m Level) bool { return m.Label == l.Label }) {
				return fmt.Errorf("%s has the value %s twice", f.Name, l.Label)
			}
		}
	}
	if s.Crashes == AutoCrashes || s.Crashes == NoCrashes {
		s.Crashes = 0
	}
	if s.Seeds < 0 || s.Crashes < 0 {
		return fmt.Errorf("the numbers of seeds (%d) and crashes (%d) must not be negative", s.Seeds, s.Crashes)
	}
	if s.Seeds > MaxRuns/arms-s.Crashes {
		return fmt.Errorf("the study has more than %d runs; use fewer arms, seeds or crashes", MaxRuns)
	}
	return nil
}

// inputs returns the arms as the user gave them, and the level of each factor in each.
func (s Study) inputs() (inputs []describe.Input, levels [][]int, err error) {
	if err := s.checkShape(); err != nil {
		return nil, nil, err
	}

	levels = combinations(s.Factors)
	for _, arm := range levels {
		sc, settings, steps := cmp.Or(s.ownScenario(arm), &s.Scenario), s.Settings, s.Faults
		for _, l := range s.levelsOf(arm) {
			settings, steps = slices.Concat(settings, l.Settings), slices.Concat(steps, l.Faults)
		}

		in, err := describe.NewInput(s.nameLevels(arm, -1), *sc, settings, steps)
		if err != nil {
			return nil, nil, err
		}
		inputs = append(inputs, in)
	}
	return inputs, levels, nil
}

// newSetup returns a server for each arm.
func (s Study) newSetup() (describe.Setup, error) {
	inputs, levels, err := s.inputs()
	if err != nil {
		return describe.Setup{}, err
	}
	setup, err := describe.NewSetup(inputs, s.Server.file(), s.Estimate)

	if by := s.ScaledDown; by.Sizes > 0 {
		for i, server := range setup.Servers {
			setup.Servers[i].Config = server.WithDefaultsDivided(by.Sizes, by.Times)
		}
	}

	// Plans identify bulk loads and stored results.
	for i, a := range setup.Servers {
		for j, b := range setup.Servers[:i] {
			if s.ownScenario(levels[i]) != s.ownScenario(levels[j]) && a.Plan.String() == b.Plan.String() {
				return setup, fmt.Errorf("%s and %s have different scenarios named %s; give each design its own Name", b.Name, a.Name, a.Plan.Scenario)
			}
		}
	}
	return setup, err
}

// combinations returns, for each arm, the index of its level of each factor.
func combinations(factors []Factor) [][]int {
	all := [][]int{nil}
	for _, f := range factors {
		var longer [][]int
		for _, prefix := range all {
			for level := range f.Levels {
				longer = append(longer, append(slices.Clone(prefix), level))
			}
		}
		all = longer
	}
	return all
}

// crossesOptions reports whether the arms are several options that each run with several values.
func (s Study) crossesOptions() bool {
	if len(s.Factors) != 1 {
		return false
	}
	first, last := s.Factors[0].Levels[0], s.Factors[0].Levels[len(s.Factors[0].Levels)-1]
	return first.Values != last.Values && first.option() != last.option()
}

// references returns, for each arm, the index of the arm that it is compared with. That is the first arm,
// or with crossesOptions the first option at the same values, so that no option is credited with the effect of those.
func (s Study) references() []int {
	references := make([]int, len(combinations(s.Factors)))
	if !s.crossesOptions() {
		return references
	}

	levels := s.Factors[0].Levels
	for i, l := range levels {
		references[i] = slices.IndexFunc(levels, func(other Level) bool { return other.Values == l.Values })
	}
	return references
}

// levelsOf returns the levels with the indexes of one combination.
func (s Study) levelsOf(arm []int) (levels []Level) {
	for i, f := range s.Factors {
		levels = append(levels, f.Levels[arm[i]])
	}
	return levels
}

// ownScenario returns the scenario that one of an arm's levels gives it, or nil.
func (s Study) ownScenario(arm []int) (sc *experiments.Scenario) {
	for _, l := range s.levelsOf(arm) {
		sc = cmp.Or(l.Scenario, sc)
	}
	return sc
}

// nameLevels names an arm by its levels, leaving out the factor with index skip.
func (s Study) nameLevels(arm []int, skip int) string {
	var words []string
	for i, l := range s.levelsOf(arm) {
		if i != skip {
			words = append(words, s.Factors[i].nameLevel(l.Label))
		}
	}
	return strings.Join(words, " ")
}
