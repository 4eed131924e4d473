//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/userrun"
	"tornpage/experiments/simtest/internal/driver"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/experiments/simtest/plaingo/internal/vfs"
	"tornpage/faults"
	"tornpage/internal/suggest"
	"tornpage/sim"
)

const panicCheck = "panic"

// mostKnownCrashes is how often a server is restarted after a known panic once the faults have ended.
const mostKnownCrashes = 2

func matchesAny(patterns []*regexp.Regexp, text string) bool {
	return slices.ContainsFunc(patterns, func(p *regexp.Regexp) bool { return p.MatchString(text) })
}

// compileKnownCauses checks Scenario.KnownFailuresAfter, and prepares it for the driver.
func (x *simulation) compileKnownCauses() error {
	names := injectedFaults()
	for _, name := range slices.Sorted(maps.Keys(x.KnownFailuresAfter)) {
		kind, err := faults.ParseKind(name)
		if err != nil || !slices.Contains(names, name) {
			return fmt.Errorf("KnownFailuresAfter: %w", suggest.Unknown("fault", name, names))
		}
		pattern, err := regexp.Compile(x.KnownFailuresAfter[name])
		if err != nil {
			return fmt.Errorf("KnownFailuresAfter: %w", err)
		}
		x.knownCauses = append(x.knownCauses, driver.KnownCause{Fault: kind, Pattern: pattern})
	}
	return nil
}

// injectedFaults returns the names of the kinds of fault that generated plans can have.
func injectedFaults() (names []string) {
	for _, kind := range faults.LocalBudget().Claims[0].Kinds {
		names = append(names, kind.String())
	}
	return names
}

// isKnown reports whether a verdict matches Scenario.KnownFailures. The driver decides that for a stall.
func (x *simulation) isKnown(v checkers.Verdict) bool {
	return v.Result == checkers.Broken && !driver.IsStall(v) && matchesAny(x.knownFailures, v.String())
}

// violate ends the run with a verdict. After a known failure the run goes on, so that it cannot hide another.
func (w *world) violate(v checkers.Verdict) {
	v.Result = checkers.Broken
	if !w.isKnown(v) {
		panic(run.Violation(v))
	}
	w.noteKnown(v)
}

func (w *world) noteKnown(v checkers.Verdict) {
	if len(w.known) == 0 { // one is enough to count the run, and to fail its replay
		v.Evidence.Event = w.run.Env.Recorder.Stamp()
		w.known = append(w.known, v)
	}
}

// restartsAfterCrash reports whether a server's panic is a known failure, after which the server starts again.
func (w *world) restartsAfterCrash(m host.Machine, exit kernel.Exit) bool {
	s := w.server(m.Name())
	if s == nil || exit.OverLimit { // each further loop would take as long
		return false
	}

	failure := sim.Failure{
		Process: m.Name(), Boot: m.Boot(), Task: "main", At: m.Now(), Event: w.run.Env.World.Event(), Value: exit.Message,
	}
	v := checkers.Verdict{Check: panicCheck, Result: checkers.Broken, What: failure.Error()}

	// A panic seldom says why, so a pattern that begins in its message may go on into the last log lines.
	withLog := v
	withLog.Details = strings.Split(exit.Log, "\n")
	continuesInLog := func(pattern *regexp.Regexp) bool {
		match := pattern.FindStringIndex(withLog.String())
		return match != nil && match[0] < len(v.String())
	}
	isKnownByMessage := w.isKnown(v)
	if !isKnownByMessage && slices.ContainsFunc(w.knownFailures, continuesInLog) {
		v = withLog
	}

	// A pattern may name the time or the boot of a panic. A crash loop outlasts those, but is still the same failure.
	if w.isKnown(v) {
		s.knownPanic, s.knownVerdict = exit.Message, v
	} else if s.knownPanic == "" || exit.Message != s.knownPanic {
		return false
	}
	if s.knownCrashes == mostKnownCrashes {
		if !isKnownByMessage { // the run's own verdict would have only the message
			panic(run.Violation(s.knownVerdict))
		}
		return false
	}

	if w.run.Env.Quiet() {
		s.knownCrashes++
	}
	s.knownProcess = s.process
	w.noteKnown(s.knownVerdict)
	return true
}

// consequences lists, for a check, the checks that the same violation also breaks.
var consequences = map[string][]string{
	"dirty":   {"durable", "linear", "isolation", "log", "queue", "prefix"},
	"durable": {"linear", "isolation"},
}

// Prioritize implements userrun.Extension. It moves the first failure that is not known in front of those that are.
func (w *world) Prioritize(verdicts []checkers.Verdict, complete bool) []checkers.Verdict {
	var explained []string
	for i, v := range verdicts {
		cutShort := !complete && (driver.IsStall(v) || v.Result == checkers.Undecided)
		switch {
		case w.isKnown(v):
			explained = append(explained, consequences[v.Check]...)
		case i > 0 && (v.Green() || cutShort || run.IsUnaudited(v) || slices.Contains(explained, v.Check)):
		default:
			return slices.Concat(verdicts[i:i+1], verdicts[:i], verdicts[i+1:])
		}
	}
	return verdicts
}

// disclaimableFaults are those that a report proposes to skip. Skipping a crash or a partition would hide far more than one failure.
var disclaimableFaults = []faults.Kind{faults.KindFailSync, faults.KindFull, faults.KindEIOWrite, faults.KindEIORead, faults.KindSkew}

// explainOptions returns the lines of a report that rank the promises, and that name the fields of Scenario which accept the failure.
func (s *lossSearch) explainOptions(maySearch bool) (lines []string) {
	const option = "option: to search on without a fix, "
	switch {
	case s.isKnown(s.failed.Worst()):
		return []string{option + "delete the saved plan. KnownFailures already accepts this failure."}
	case slices.ContainsFunc(s.failed.Plan.Steps, s.exceedsPromise):
		return []string{option + "delete the saved plan. It has a fault that Survives leaves out."}
	}

	var offered *simulation
	if maySearch {
		lines, offered = s.rankPromises()
	}
	narrower := s.narrowOptions()
	noneHolds := maySearch && offered == nil

	// Even if another failure breaks the weakest promise, that hides less than a pattern for every lost write.
	if offered == nil && s.Survives != Kills && (maySearch || s.needsLoss && len(narrower) == 0) {
		if kills := s.variant(func(changed *Scenario) { changed.Survives = Kills }); s.passesUnder(kills, s.failed.Plan) {
			offered = kills
		}
	}
	if offered == nil || offered.Survives == s.Survives {
		if len(narrower) == 0 {
			return append(lines, option+s.suggestPattern())
		}
		return append(lines, option+narrower[0].text)
	}

	// A weaker promise takes whole kinds of fault out of the test, so it is the last resort.
	if offered.Survives == Kills {
		narrower = append(narrower, s.durabilityOptions()...)
	}
	for _, r := range narrower {
		if !maySearch || s.survivesSearch(r) {
			return append(lines, option+r.text)
		}
	}

	lines = append(lines, option+s.suggestPromise(offered))
	if noneHolds {
		lines = append(lines, "  the test will still fail, and will then explain a failure that needs no power failure or disk error")
	}
	if len(narrower) > 0 {
		lines = append(lines, "  or, for this failure alone, "+narrower[0].text)
	}
	return lines
}

// relaxation is a change of the scenario under which a failed plan has passed a rerun.
type relaxation struct {
	variant *simulation
	plan    faults.Plan // without the faults that the variant leaves out
	text    string      // the fields to set, and what the test then no longer checks
}

func (s *lossSearch) survivesSearch(r relaxation) bool {
	failure, _ := r.variant.newDriver(s.t).SearchBriefly(r.plan)
	return failure == nil
}

// narrowOptions returns the relaxations that keep all crashes in the test, the narrowest first.
func (s *lossSearch) narrowOptions() (all []relaxation) {
	failed := s.failed.Plan
	journaled := s.variant(func(changed *Scenario) { changed.JournaledNames = true })
	if s.isSavedOnExt4 && !s.JournaledNames && s.passesUnder(journaled, failed) {
		const text = "set `JournaledNames: true`. A pass then holds for ext4, but not for every file system."
		all = append(all, relaxation{journaled, failed, text})
	}

	lenient := s.variant(showUnsyncedWrites)
	if !s.ShowsUnsyncedWrites && s.passesUnder(lenient, failed) {
		const text = "set `ShowsUnsyncedWrites: true`. A crash may then lose a value that a client has read, unless its write was acknowledged."
		all = append(all, relaxation{lenient, failed, text})
	}

	// A mistake that has a tested fix needs only a crash, so it would return without the skipped fault.
	for _, kind := range disclaimableFaults {
		injects := func(step faults.Step) bool { return slices.Contains(step.Action.Kinds(), kind) }
		p := failed.WithSteps(slices.DeleteFunc(slices.Clone(failed.Steps), injects))
		if !s.hasFix && len(p.Steps) < len(failed.Steps) && s.passes(p, vfs.History{}, nil) {
			skipping := s.variant(func(changed *Scenario) { changed.SkipFaults = append(slices.Clip(s.SkipFaults), kind.String()) })
			text := suggestEntry("SkipFaults", s.SkipFaults, kind.String(),
				"Do so only if you do not claim to survive that fault. It is then never tested, and the bug stays and may have other triggers.")
			all = append(all, relaxation{skipping, p, text})
		}
	}
	return all
}

// durabilityOptions returns the relaxations that excuse lost writes, but keep the power failures that can tear a file.
func (s *lossSearch) durabilityOptions() (all []relaxation) {
	if s.finalCrash() != userrun.FinalPowerFailure {
		return nil
	}
	for promise := s.Survives; promise < Kills; promise++ {
		for durability := s.Durability + 1; durability <= DurabilityNone; durability++ {
			v := s.variant(func(changed *Scenario) {
				changed.Survives = promise
				changed.Durability = durability
			})
			if s.passesUnder(v, s.failed.Plan) {
				all = append(all, relaxation{v, v.withinPromise(s.failed.Plan), s.suggestPromise(v)})
			}
		}
	}
	return all
}

// suggestPattern proposes an entry of KnownFailures.
func (s *lossSearch) suggestPattern() string {
	if pattern := patternOf(s.failed); pattern != "" {
		cost := "Any bug with a matching message then goes unnoticed."
		if v := s.failed.Worst(); v.Check != panicCheck && !driver.IsStall(v) {
			cost += " The message names no cause, so that can turn the whole check " + v.Check + " off."
		}
		return suggestEntry("KnownFailures", s.KnownFailures, pattern, cost)
	}
	return "delete the saved plan and add a pattern to KnownFailures that matches the cause: one of the log lines or goroutines below."
}

// suggestEntry proposes one more entry for a list in Scenario, unless the list has it and only a saved plan still fails.
func suggestEntry(field string, list []string, entry, cost string) string {
	if slices.Contains(list, entry) {
		return fmt.Sprintf("delete the saved plan. %s already has %q.", field, entry)
	}
	return fmt.Sprintf("delete the saved plan and set `%s: %#v`. %s", field, append(slices.Clip(list), entry), cost)
}

// varyingText matches the parts of a message that differ between plans: a word with a digit, and all from an operation's number on.
var varyingText = regexp.MustCompile(`\S*\d\S*| \\\(op .*`)

// patternOf returns an entry of KnownFailures for a failure, or "" for a stall whose verdict names no cause.
func patternOf(failed *run.Traced) string {
	v := failed.Worst()
	message := v.String()
	if v.Check == panicCheck && failed.Failure != nil {
		message = fmt.Sprint(failed.Failure.Value)
	} else if driver.IsStall(v) {
		message = ""
		for _, exit := range failed.History.Exits {
			if strings.Contains(v.String(), exit.Reason) {
				message = exit.Reason
			}
		}
	}

	message, _, _ = strings.Cut(message, "\n")
	return strings.ReplaceAll(varyingText.ReplaceAllString(regexp.QuoteMeta(fmt.Sprintf("%.200s", message)), ".*"), ".*.*", ".*")
}
