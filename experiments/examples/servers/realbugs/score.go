package main

import (
	"fmt"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"tornpage/experiments/simtest/plaingo"
)

// shownBy reports whether a failure has the bug's symptom.
func (b bug) shownBy(f plaingo.Failure) bool {
	matches := func(pattern, text string) bool { return regexp.MustCompile(pattern).MatchString(text) }
	return matches(b.symptom, f.Message) && matches(b.with, f.Plan) && (b.without == "" || !matches(b.without, f.Plan))
}

// showing returns the CPU times of the failures that show a bug.
func (r *release) showing(b bug) (times []time.Duration) {
	for _, f := range r.failures {
		if b.shownBy(f) {
			times = append(times, f.CPU)
		}
	}
	return times
}

// judge describes the result for a bug. It counts if the buggy release shows it within the budget, and the fixed one does not.
func judge(b bug, all []*release, budget time.Duration) (result string, counts bool) {
	if b.notRun != "" {
		return "not run: " + b.notRun, false
	}
	find := func(isWanted func(*release) bool) *release {
		return all[slices.IndexFunc(all, func(r *release) bool { return r.name == b.program && isWanted(r) })]
	}
	buggy := find(func(r *release) bool { return r.version == b.buggy })
	fixed := find(func(r *release) bool { return r.version == r.fixed })
	times := buggy.showing(b)
	switch {
	case buggy.plans == 0:
		return "not run", false
	case len(times) == 0:
		return "not found", false
	}
	result = fmt.Sprintf("%.0f s, %d of %d plans", slices.Min(times).Seconds(), len(times), buggy.plans)
	switch {
	case slices.Min(times) > budget:
		return result + "; too late", false
	case fixed.plans == 0:
		return result + "; fix not run", false
	case len(fixed.showing(b)) > 0:
		return result + "; also in " + fixed.version, false
	}
	return result, true
}

// printScores prints the hunts, the bugs and the scores, and returns how many bugs count.
func printScores(out io.Writer, all []*release) int {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	defer w.Flush()
	fmt.Fprintln(w, "Release\tCPU-minutes\tPlans\tFailed")
	for _, r := range all {
		fmt.Fprintf(w, "%v\t%.1f\t%d\t%d\n", r, r.cpu.Minutes(), r.plans, len(r.failures))
	}
	fmt.Fprintln(w, "\nBug\tRelease\tSet aside\tCPU time to the first failure")
	const builtAgainst, aside, etcd, others = "Built against", "Set aside", "etcd", "Other programs"
	listed, found := map[string]int{}, map[string]int{}
	var missed []string
	for i, b := range bugs {
		groups, mark := []string{builtAgainst, others}, ""
		if setAside(i) {
			groups[0], mark = aside, "yes"
		}
		if b.program == etcd {
			groups[1] = etcd
		}
		if *hide && setAside(i) {
			continue
		}
		result, counts := judge(b, all, *buggyCPU)
		fmt.Fprintf(w, "%s %s\t%s\t%s\t%s\n", b.program, path.Base(b.link), b.buggy, mark, result)
		if !counts {
			missed = append(missed, fmt.Sprintf("  %s %s: %s", b.program, path.Base(b.link), b.title))
		}
		for _, group := range groups {
			listed[group]++
			if counts {
				found[group]++
			}
		}
	}
	fmt.Fprintf(w, "\nMissed:\n%s\n\n", strings.Join(missed, "\n"))
	for _, group := range []string{aside, builtAgainst, etcd, others} {
		fmt.Fprintf(w, "%s: %d of %d\n", group, found[group], listed[group])
	}
	return found[aside] + found[builtAgainst]
}
