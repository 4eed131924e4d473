package story

import (
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/rerun"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/faults"
	"tornpage/internal/format"
)

// faultGroup is the steps of a plan that inject the same kinds of fault.
type faultGroup struct {
	phrase  string
	steps   []int // indexes in the plan
	targets []string
}

func (g faultGroup) String() string { return g.phrase + " " + format.List(g.targets) }

// phraseOf returns the start of a noun phrase for a fault, which its targets complete.
func phraseOf(fault faults.Action) string {
	info, kinds := faults.Describe(fault), fault.Kinds()
	switch {
	case info.Phrase != "":
		return info.Phrase
	case info.AffectsOneCall:
		return "a failed or delayed call (" + list(kinds, faults.Kind.String) + ") in"
	case len(kinds) > 1:
		return "faults (" + list(kinds, faults.Kind.String) + ") on"
	}
	return faults.DescribeKind(kinds[0]).Phrase
}

// tookEffect reports whether a step of the plan is a fault, a delay or a cancel that affected the run.
func (w *watch) tookEffect(step int) bool {
	action := w.plan.Steps[step].Action
	_, isDelay := action.(faults.StatementDelay)
	_, isCancel := action.(faults.Cancel)
	return step < len(w.first.Effects) && w.first.Effects[step].Hits > 0 && (isDelay || isCancel || len(action.Kinds()) > 0)
}

// groupFaults groups the faults that took effect and that include accepts, in the order of their first start.
func (w *watch) groupFaults(include func(step int) bool) (groups []faultGroup) {
	for i, step := range w.plan.Steps {
		if !w.tookEffect(i) || !include(i) {
			continue
		}
		phrase := phraseOf(step.Action)
		n := slices.IndexFunc(groups, func(g faultGroup) bool { return g.phrase == phrase })
		if n < 0 {
			n = len(groups)
			groups = append(groups, faultGroup{phrase: phrase})
		}
		g := &groups[n]
		g.steps = append(g.steps, i)
		if target := faults.Describe(step.Action).Text; !slices.Contains(g.targets, target) {
			g.targets = append(g.targets, target)
		}
	}
	slices.SortStableFunc(groups, func(a, b faultGroup) int {
		return int(w.first.Effects[a.steps[0]].Event) - int(w.first.Effects[b.steps[0]].Event)
	})
	return groups
}

// neededFaults returns the faults without which the run passes, or fails only in the final power cut. If six disks ignore fsync
// and three would suffice, none is decisive by itself, so such a group is left out as a whole.
func (w *watch) neededFaults(causes []run.Counterfactual) []faultGroup {
	needed, settled := map[int]bool{}, map[int]bool{}
	for _, c := range causes {
		settled[c.Step-1] = true
		if c.Decisive() || c.Postpones {
			needed[c.Step-1] = true
		}
	}
	affordable := w.reruns != nil && w.first.Events <= rerunEvents && (len(causes) > 0 || w.size().Faults <= rerunFaults)
	for _, g := range w.groupFaults(func(int) bool { return affordable }) {
		triedAlready := len(g.steps) == 1 && settled[g.steps[0]]
		if triedAlready || slices.ContainsFunc(g.steps, func(step int) bool { return needed[step] }) {
			continue
		}
		var numbers []int
		for _, step := range g.steps {
			numbers = append(numbers, step+1)
		}
		answer, _ := w.reruns.Needs(w.reruns.Without(numbers...), w.reruns.EffectIf(rerun.Fails))
		for _, step := range g.steps {
			needed[step] = answer == rerun.Needed
		}
	}
	return w.groupFaults(func(step int) bool { return needed[step] })
}

// unprovenFaults lists the faults for which the paired test had no answer.
func (w *watch) unprovenFaults(causes []run.Counterfactual) string {
	groups := w.groupFaults(func(step int) bool {
		return slices.ContainsFunc(causes, func(c run.Counterfactual) bool { return c.Step == step+1 && c.Breach == run.Unconfirmed })
	})
	return list(groups, faultGroup.String)
}

// helps reports whether a change prevents the failure. If that is too rare for the paired test, the own
// seed is enough only for a change that protects pages, where the run itself shows a damaged one.
func (w *watch) helps(c run.Counterfactual) bool {
	protects := c.Unsafe.Key != "" || makesPagesAtomic(c) || skipsDamagedPages(c)
	return c.Breach.Result == checkers.Holds || c.Breach == run.Unconfirmed && protects && w.verdict.Evidence.Page != nil
}

func makesPagesAtomic(c run.Counterfactual) bool {
	sector, _ := faults.Lookup(c.Plan.Config, "disk.sector")
	return c.Step == 0 && sector == "8192"
}

func skipsDamagedPages(c run.Counterfactual) bool {
	return strings.Contains(c.Change, setting.SkipDamagedKey+"=on)")
}

// blamePolicy says what a user's image policy did to the torn page, as clauses that end a sentence.
func (w *watch) blamePolicy(causes []run.Counterfactual) string {
	switch {
	case !w.first.FollowsPolicy:
		return ""
	case slices.ContainsFunc(causes, func(c run.Counterfactual) bool { return skipsDamagedPages(c) && w.helps(c) }):
		return ", and the policy had declined its image until later; set SkipDamaged in the policy, with which a rerun passes"
	}
	return ", and the policy had declined its image"
}

// neededSettings returns the unsafe settings whose correction made the plan pass.
func (w *watch) neededSettings(reruns []run.Counterfactual) (needed []faults.KV) {
	for _, c := range reruns {
		if c.Unsafe.Key != "" && w.helps(c) {
			needed = append(needed, c.Unsafe)
		}
	}
	return needed
}

// stallingSettings returns the settings because of which the plan stalls even without faults.
func (w *watch) stallingSettings() []faults.KV {
	const fixedReruns, mostEvents = 12, 75_000_000
	isAffordable := w.reruns != nil && w.first.Events*uint64(fixedReruns+len(w.plan.Config)) <= mostEvents
	if w.sc.StallingSettings == nil || !w.first.OnlyUnavailable || !isAffordable {
		return nil
	}
	return w.sc.StallingSettings(w.plan)
}

// unpromised lists the guarantees that the plan demands and the design does not promise.
func (w *watch) unpromised() string {
	if w.sc.Guarantees == nil {
		return ""
	}
	promised, demanded := w.sc.Guarantees(w.plan)
	return format.List(slices.DeleteFunc(demanded, func(g string) bool { return slices.Contains(promised, g) }))
}

// cause names the faults and settings that reruns have shown to cause the failure, or returns "".
func (w *watch) cause(told []telling, causes []run.Counterfactual, settings []faults.KV) string {
	var parts, afterFinalCut []string
	groups := w.neededFaults(causes)
	for _, g := range groups {
		if w.first.Record().AfterFinalCrash(int64(w.first.Effects[g.steps[0]].Event)) {
			afterFinalCut = append(afterFinalCut, g.String())
		} else {
			parts = append(parts, g.String())
		}
	}
	torn := false
	for _, t := range told {
		tearing := t.fatal || t.tore && t.Decisive && w.atomicPagesHelp(causes)
		listed := slices.ContainsFunc(groups, func(g faultGroup) bool { return slices.Contains(g.steps, t.step-1) })
		switch {
		case t.final && t.rank == rankPower && (tearing || len(parts)+len(afterFinalCut) > 0):
			parts = append(parts, "the final power cut")
		case tearing && !listed && t.rank == rankKill:
			parts = append(parts, "a kill of "+format.List(t.lanes()))
		case tearing && !listed: // without it, the final power cut would tear a page
			parts = append(parts, "a power failure of "+format.List(t.lanes()))
		}
		torn = torn || tearing
	}
	text := strings.Join(append(parts, afterFinalCut...), ", then ")
	if torn {
		text += "; a page was torn" + w.blamePolicy(causes)
		if w.sc.ExplainTear != nil {
			text += w.sc.ExplainTear(settings)
		}
	}
	if !torn && w.first.FollowsPolicy && w.first.Group().Cause == run.TornPageCause { // the run shows that without reruns
		text = strings.TrimPrefix(text+"; a page was torn"+w.blamePolicy(causes), "; ")
	}
	return withSettingNames(text, settings)
}

// withSettingNames adds to a cause the settings that it does not mention yet.
func withSettingNames(cause string, settings []faults.KV) string {
	var names []string
	for _, kv := range settings {
		if name := kv.Key + "=" + kv.Value; !strings.Contains(cause, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return cause
	}

	text := verb(len(names), "the setting ", "the settings ") + format.List(names)
	if cause == "" {
		return text
	}
	return cause + "; " + text
}

// atomicPagesHelp reports whether the plan passes on a disk that cannot tear a page.
func (w *watch) atomicPagesHelp(causes []run.Counterfactual) bool {
	return slices.ContainsFunc(causes, func(c run.Counterfactual) bool { return makesPagesAtomic(c) && w.helps(c) })
}
