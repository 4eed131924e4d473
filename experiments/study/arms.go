package study

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/engine/page"
	"tornpage/experiments"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/suggest"
)

// The keys that select a scenario.
const designKey, workloadKey = "design", "workload"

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

// prepare checks the study and returns a result whose arms have not run yet. Their
// plans are provisional until they have been surveyed.
func (s Study) prepare() (*Result, error) {
	r, err := s.newResult()
	if err != nil {
		return nil, err
	} else if s.Estimate {
		return r, r.prepareEstimate()
	}
	return r, r.makePlans()
}

// makePlans scales the arms down for their loads, and chooses their windows.
func (r *Result) makePlans() error {
	r.scaleDown()
	if err := r.chooseWindows(); err != nil {
		return err
	}

	for i, a := range r.Arms {
		if err := a.checkPlan(); err != nil {
			return fmt.Errorf("%s: %w", a.Name, err)
		}
		for _, b := range r.Arms[:i] { // plans identify bulk loads and stored results
			if a.origin != b.origin && a.fullPlan.String() == b.fullPlan.String() {
				return fmt.Errorf("%s and %s have different scenarios named %s; give each design its own Name", b.Name, a.Name, a.plan.Scenario)
			}
		}
	}
	return nil
}

// newResult makes the arms, and decides on the number of crash trials.
func (s Study) newResult() (*Result, error) {
	s.Seeds = cmp.Or(s.Seeds, DefaultSeeds)
	if err := s.checkShape(); err != nil {
		return nil, err
	}
	r := &Result{Scenario: s.Scenario.Name, Seeds: s.Seeds, Warnings: []string{}, VoidedBy: s.VoidedBy, given: s, study: s}
	known := []string{"fpw"} // the same comparison runs on every design; those without page images warn
	for _, levels := range combinations(s.Factors) {
		a, err := s.newArm(levels)
		if err != nil {
			return nil, err
		}
		for _, setting := range a.declared {
			if setting.AppliesIn(scenario.Measured) && setting.Key != "measure" && !slices.Contains(known, setting.Key) {
				known = append(known, setting.Key)
			}
		}
		r.Arms = append(r.Arms, a)
	}
	for _, a := range r.Arms {
		if err := r.applySettings(a, append(known, designKey, workloadKey, protectionKey)); err != nil {
			return nil, err
		}
		a.givenParams, a.givenConfig, a.ownDuration = slices.Clone(a.plan.Params), slices.Clone(a.plan.Config), a.sets("duration")
		if s.Server != nil {
			a.compareSettings(s.Server)
		}
	}
	r.completeArms()
	if s.Server != nil {
		r.study.Metrics = append(slices.Clip(s.Metrics), commitMean)
	}
	r.study.Crashes = r.chooseCrashes()
	return r, nil
}

// completeArms adds what the study assumes about the server, and what it knows of each load without a run.
func (r *Result) completeArms() {
	for _, a := range r.Arms {
		if len(a.plan.Steps) > 0 {
			a.setDefault(promoteKey, "on")
		}
		a.fullPlan = a.plan
		a.declaredBytes, a.declaredGrowth = a.declaredSize()
		if !r.study.Estimate { // a simulation cannot add enough to fill a real machine's memory
			a.declaredGrowth = 0
		}
	}
	r.assumeMemory()

	for i, a := range r.Arms {
		a.fullPlan = a.plan
		switch {
		case r.study.loads != nil:
			a.load = r.study.loads[i]
		case r.calibrated():
			a.load = a.loadFromFile(r.study.Server)
		default:
			a.load.pages = a.declaredBytes / page.Size
		}
	}
}

// calibrated reports whether a calibration file describes the load of all arms.
func (r *Result) calibrated() bool {
	return r.study.Server != nil && !slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.setting("observed.scale").Key == "" })
}

// needsSurveys reports whether the study learns the load of some arm from a short run.
func (r *Result) needsSurveys() bool {
	return !r.study.Estimate && !r.calibrated() && len(r.scalableArms()) > 0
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

// newArm gathers an arm's scenario, settings and faults from its levels.
func (s Study) newArm(levels []int) (a *Arm, err error) {
	a = &Arm{Settings: map[string]string{}, Points: []*Point{}, levels: levels, scenario: s.Scenario, given: slices.Clone(s.Settings)}
	a.plan = faults.Plan{Params: Settings("measure=on"), Steps: slices.Clone(s.Faults)}
	for i, f := range s.Factors {
		l := f.Levels[levels[i]]
		a.Settings[f.Name] = l.Label
		a.given, a.plan.Steps = append(a.given, l.Settings...), append(a.plan.Steps, l.Faults...)
		if l.Scenario != nil {
			a.scenario, a.origin = *l.Scenario, l.Scenario
		}
	}
	if a.given, err = expandProtection(a.given, a.scenario.Name); err != nil {
		return nil, err
	}
	design, workload, _ := strings.Cut(a.scenario.Name, "/")
	parts := map[string]*string{designKey: &design, workloadKey: &workload}
	selected := a.scenario.Name == ""
	for _, kv := range a.given {
		if part := parts[strings.ToLower(kv.Key)]; part != nil && *part != kv.Value {
			*part, selected = kv.Value, true
		}
	}
	if selected {
		if a.scenario, err = experiments.Find(design + "/" + workload); err != nil {
			return nil, err
		}
	}
	a.Name = cmp.Or(s.describe(a, -1), a.scenario.Name)
	a.plan.Scenario, a.declared = a.scenario.Name, a.scenario.Settings()
	return a, nil
}

// describe names an arm by its levels, leaving out the factor with index skip.
func (s Study) describe(a *Arm, skip int) string {
	var words []string
	for i, f := range s.Factors {
		if i != skip {
			words = append(words, f.Name+"="+a.Settings[f.Name])
		}
	}
	return strings.Join(words, " ")
}

// applySettings writes an arm's settings into its plan. known lists the keys that
// apply to at least one arm of the study.
func (r *Result) applySettings(a *Arm, known []string) error {
	var aliases faults.Aliases
	for _, arm := range r.Arms {
		aliases = append(aliases, arm.scenario.Aliases()...)
	}
	seen := map[string]bool{}
	for _, typed := range a.given {
		kv, err := aliases.Normalize(typed, known)
		if err != nil {
			return cmp.Or(a.inapplicable(typed, known), err)
		}
		if seen[kv.Key] {
			return fmt.Errorf("%s is given twice; either set it or vary it, once", kv.Key)
		}
		seen[kv.Key] = true
		if kv.Value, err = a.setting(kv.Key).PinFile(kv.Value); err != nil {
			return err
		}
		switch line := a.setting(kv.Key).Line; {
		case line == scenario.ScenarioLine:
			a.plan.Params = append(a.plan.Params, kv)
		case line == scenario.ConfigLine:
			a.plan.Config = append(a.plan.Config, kv)
		case kv.Key != designKey && kv.Key != workloadKey && !r.study.Server.has(kv):
			r.warn("%s does not apply to %s, which runs without it", kv.Key, a.scenario.Name)
		}
	}

	r.resolveCommitLevel(a)
	return nil
}

// resolveCommitLevel replaces the values of synchronous_commit that concern a standby.
// Without a standby they all mean on, as in PostgreSQL.
func (r *Result) resolveCommitLevel(a *Arm) {
	level, _ := faults.Lookup(a.plan.Config, "synchronous-commit")
	isUnsupported := level == "local" || level == "remote_write"
	if !isUnsupported && (level != "remote_apply" || a.hasStandby()) {
		return
	}

	a.plan.Config = faults.WithValues(a.plan.Config, faults.KV{Key: "synchronous-commit", Value: "on"})
	switch {
	case !a.hasStandby():
	case level == "local":
		a.plan.Config = faults.WithValues(a.plan.Config, faults.KV{Key: "standby.sync", Value: "off"})
	default:
		r.warn("synchronous_commit=%s is not supported, and runs as on", level)
	}
}

// commitsAsynchronously reports whether commits return before their WAL is flushed.
func (a *Arm) commitsAsynchronously() bool {
	return scenario.ReadCommitLevel(scenario.NewValues(a.plan, nil)) == scenario.CommitAsync
}

func (a *Arm) hasStandby() bool { return a.setting("standby.sync").Key != "" }

// inapplicable returns an error if the setting exists, but not in this study.
func (a *Arm) inapplicable(typed faults.KV, known []string) error {
	kv, err := a.scenario.NormalizeSetting(typed)
	if err != nil || slices.Contains(known, kv.Key) {
		return nil
	}
	return fmt.Errorf("setting %s does not apply to a study of %s%s", kv.Key, a.scenario.Name, suggest.DidYouMean(kv.Key, known))
}

// setting returns the declaration of a key, or the zero Setting.
func (a *Arm) setting(key string) scenario.Setting {
	if i := slices.IndexFunc(a.declared, func(s scenario.Setting) bool { return s.Key == key }); i >= 0 {
		return a.declared[i]
	}
	return scenario.Setting{}
}

// checkPlan validates the arm's values and fault targets.
func (a *Arm) checkPlan() error { return cmp.Or(a.scenario.CheckPlan(a.plan), a.plan.Check()) }
