//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/harness/shrink"
	"tornpage/experiments/simtest/plaingo/internal/instrument"
	"tornpage/faults"
	"tornpage/internal/format"
)

// The steps of a plan have lines and counts, which edits of the servers change. A saved plan therefore has a comment
// for each of its statements, from which a replay corrects the steps.
const (
	statementPrefix = "statement: "
	delayFormat     = statementPrefix + "%s %s is match %d of %d for %q in %s" // server, place, among equal ones, text, function
	nextFormat      = " before %q"                                             // follows delayFormat: the text of the next statement
)

// statements are the delay points of a server's programs.
type statements []instrument.Statement

// statementsOf reads the source of a server. A program that cannot have delay points has no statements.
func (x *simulation) statementsOf(server string) (all statements) {
	built.Lock()
	defer built.Unlock()
	for _, s := range x.serverPrograms() {
		if s.Name != server && s.Name != upgradeOf(server) {
			continue
		}
		key := buildKey{absoluteDir(s.Dir), s.Package, x.delayVariant()}
		if built.statements[key] == nil {
			built.statements[key] = built.toolchain.Statements(context.Background(), key.target())
		}
		all = append(all, built.statements[key]...)
	}
	return all
}

// within returns the statements of a function, a type or a package that have a text. An empty text matches all.
func (all statements) within(scope, text string) (found statements) {
	for _, s := range all {
		if strings.HasPrefix(s.Function+".", scope+".") && (text == "" || s.Text == text) {
			found = append(found, s)
		}
	}
	return found
}

// textAfter returns the text of the statement that follows s in its function, or "".
func (all statements) textAfter(s instrument.Statement) string {
	if i := slices.Index(all, s) + 1; i < len(all) && all[i].Function == s.Function {
		return all[i].Text
	}
	return ""
}

// nameStatements returns a plan whose comments name the statements of its delays and calls.
func (x *simulation) nameStatements(sc run.Scenario, p faults.Plan) faults.Plan {
	p.Comment = slices.DeleteFunc(slices.Clone(p.Comment), func(c string) bool { return strings.HasPrefix(c, statementPrefix) })

	for _, d := range shrink.DelayedStatements(p.Steps) {
		all := x.statementsOf(d.Host)
		for _, s := range all {
			if s.Place == d.Place {
				equal := all.within(s.Function, s.Text)
				match := slices.Index(equal, s) + 1
				p.Comment = append(p.Comment, fmt.Sprintf(delayFormat+nextFormat, d.Host, d.Place, match, len(equal), s.Text, s.Function, all.textAfter(s)))
			}
		}
	}

	p.Comment = append(p.Comment, x.nameCalls(sc, p)...)
	return p
}

// locateDelays moves the delays of a saved plan to where their statements are now. It also describes those that are gone.
func (x *simulation) locateDelays(p faults.Plan) (_ faults.Plan, lost []string) {
	places := map[faults.StatementDelay][]string{}
	for _, comment := range p.Comment {
		d, s := faults.StatementDelay{}, savedStatement{}
		const required = 6 // values; the next statement is optional
		if n, _ := fmt.Sscanf(comment, delayFormat+nextFormat, &d.Host, &d.Place, &s.match, &s.matches, &s.Text, &s.Function, &s.next); n < required {
			continue
		}

		found, isLost := x.statementsOf(d.Host).find(s)
		places[d] = append(places[d], found...)
		if isLost {
			lost = append(lost, fmt.Sprintf("%q in %s (it was at %s), so its delays move to %s", s.Text, s.Function, d.Place, format.List(found)))
		}
	}

	// The plan of an earlier release has only lines. Its rate says nothing about the schedules of varyDelays.
	if expected, _, _ := run.ExpectedOf(p); expected.Check != "" && len(places) == 0 {
		for _, d := range shrink.DelayedStatements(p.Steps) {
			p.Comment = slices.DeleteFunc(p.Comment, search.IsRateComment)
			if !slices.ContainsFunc(x.statementsOf(d.Host), func(s instrument.Statement) bool { return s.Place == d.Place }) {
				lost = append(lost, "one at "+d.Place+", and the plan does not record its text")
			}
		}
	}

	var steps []faults.Step
	for _, step := range p.Steps {
		d, _ := step.Action.(faults.StatementDelay)
		moved := slices.Sorted(slices.Values(places[faults.StatementDelay{Host: d.Host, Place: d.Place}]))
		if len(moved) == 0 {
			steps = append(steps, step)
		}
		for _, d.Place = range slices.Compact(moved) { // a test and an upgrade can list a file twice
			steps = append(steps, faults.Step{Trigger: step.Trigger, Action: d})
		}
	}
	return p.WithSteps(steps), lost
}

// savedStatement is what a plan's comment says about a delayed statement.
type savedStatement struct {
	instrument.Statement
	match, matches int    // its rank among the equal statements of its function, and their number
	next           string // the text of the statement after it
}

// find returns the places that may be a saved statement now, and reports whether its function no longer has it for certain.
func (all statements) find(saved savedStatement) (places []string, isLost bool) {
	pkg, _, _ := strings.Cut(saved.Function, ".")
	equal, inPackage := all.within(saved.Function, saved.Text), all.within(pkg, saved.Text)
	withSameNext := func(found statements) statements {
		return slices.DeleteFunc(slices.Clone(found), func(s instrument.Statement) bool { return saved.next == "" || all.textAfter(s) != saved.next })
	}

	// Statements such as mu.Lock() repeat, and edits change their ranks. The next statement tells them apart.
	ranked := equal
	if len(equal) == saved.matches && 0 < saved.match && saved.match <= saved.matches {
		ranked = equal[saved.match-1 : saved.match]
	}
	switch {
	case len(withSameNext(ranked)) > 0:
		return withSameNext(ranked).places(), false
	case len(withSameNext(equal)) > 0:
		return withSameNext(equal).places(), false
	case len(equal) > 0 && (len(equal) >= saved.matches || saved.next == ""):
		return ranked.places(), false
	case len(withSameNext(inPackage)) > 0:
		return withSameNext(inPackage).places(), true
	}

	// The name of what is left of its function, type or package delays nothing, until varyDelays adds its statements.
	scope := saved.Function
	for scope != pkg && len(all.within(scope, "")) == 0 {
		scope = strings.TrimSuffix(scope, path.Ext(scope))
	}
	if len(inPackage) == 1 {
		return append(inPackage.places(), scope), true
	}
	return []string{scope}, true
}

func (all statements) places() (places []string) {
	for _, s := range all {
		places = append(places, s.Place)
	}
	return places
}
