package narrative

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/internal/format"
)

// describeReasons returns the clauses about why clients waited that no earlier statement has.
func (w *writer) describeReasons(r reasons) []string {
	var absences, clauses []string
	if r.downFor >= r.least {
		absences = append(absences, fmt.Sprintf("%s down for %s of that time", w.describeServers(r.down), format.Duration(r.downFor)))
		if r.timedOut {
			absences[0] += ", but clients waited for their timeout of " + format.Duration(w.Timeout)
		}
	}
	if r.partlyDown != nil {
		absences = append(absences, w.describeServers(r.partlyDown)+" down for a part of it")
	}
	if absences != nil {
		clauses = append(clauses, strings.Join(absences, nextLine))
	}

	for _, restart := range r.restarts {
		clauses = append(clauses, fmt.Sprintf("%s spent %s restarting", restart.process, format.Duration(restart.length)))
	}
	for _, s := range r.sessions {
		if s.Holder == "" {
			clauses = append(clauses, "sessions waited for "+s.Resource)
		} else {
			clauses = append(clauses, fmt.Sprintf("%q waited for a lock (%s) behind %q", s.Statement, s.Event, s.Holder))
		}
	}
	return w.unsaid(append(clauses, describeWaits(r.servers)...))
}

func describeWaits(waits []serverWait) (clauses []string) {
	for _, w := range waits {
		clauses = append(clauses, format.List(w.servers)+" waited for "+w.source)
	}
	return clauses
}

// describeServers returns the subject and verb of a clause: "2 of 6 storage nodes (s1 and s2) and replica were".
func (w *writer) describeServers(servers []string) string {
	var subjects []string
	others := slices.Clone(servers)
	for _, role := range w.Roles {
		inRole := func(server string) bool { return slices.Contains(role.Servers, server) }
		members := slices.DeleteFunc(slices.Clone(others), func(server string) bool { return !inRole(server) })
		if len(members) == 0 || len(role.Servers) == 1 {
			continue
		}
		others = slices.DeleteFunc(others, inRole)

		names := format.List(members)
		if role.Spares {
			names += "; counting spares"
		}
		subjects = append(subjects, fmt.Sprintf("%d of %d %ss (%s)", len(members), len(role.Servers), role.Name, names))
	}
	if len(others) > 0 {
		subjects = append(subjects, format.List(others))
	}
	return strings.Join(subjects, " and ") + " " + wasOrWere(len(servers))
}

func (w *writer) writeFailovers() {
	f := w.failovers
	if f == nil {
		return
	}

	subject := "The writer failed over "
	var changes []string
	for i, h := range f.handovers {
		if s := f.spans[i]; h.To == "" {
			subject = "The other servers took over "
			changes = append(changes, fmt.Sprintf("from %s between %s and %s", h.From, formatTime(s.from), formatTime(s.to)))
		} else {
			changes = append(changes, fmt.Sprintf("from %s to %s at %s", h.From, h.To, formatTime(s.to)))
		}
	}
	listed := shortList(changes, "more time")
	if len(w.Steps) <= MaxRerunSteps && len(changes) <= MaxRerunSteps {
		listed = format.List(changes)
	}

	opened := ends(f.spans)
	s := Statement{Kind: Failover, From: opened.from, To: opened.to, Numbers: Numbers{"failovers": int64(len(changes))}}
	text := subject + listed + w.explain(&s, f.Finding, f.spans...)
	w.highlight(s, text)
}

// writeServerEvents states each crash, exit, restart, exclusion and rebuild once, with its reason.
func (w *writer) writeServerEvents() {
	if w.events == nil {
		return
	}

	all := Statement{Kind: ServerEvents, From: forever, Numbers: Numbers{}}
	lines := []string{"What the servers did:"}
	for _, e := range w.events {
		s := w.describeEvent(e)
		all.From, all.To = min(all.From, s.From), max(all.To, s.To)
		all.Faults, all.Causes = union(all.Faults, s.Faults), union(all.Causes, s.Causes)
		all.Numbers["events"] += s.Numbers["events"]

		reason := strings.Join(strings.Fields(e.reason), " ")
		if lines = append(lines, s.Text); reason != "" {
			view := ""
			if e.what == exited { // a server that is cut off takes the others for dead
				view = "as " + e.servers[0] + " saw it: "
			}
			lines = append(lines, "  "+view+reason)
			s.Text += nextLine + view + innermostCause(reason)
		}
		if e.step == 0 && !w.isQuotedByFailure(e.reason) {
			isEssential := e.isEssential || e.restart > 0 || e.what == diskFilled
			w.highlights = append(w.highlights, highlight{s, isEssential})
		}
	}
	w.add(all, lines...)
}

func (w *writer) describeEvent(e *serverEvent) Statement {
	whole := hull(e.times)
	s := Statement{Kind: ServerEvents, From: whole.from, To: whole.to, Numbers: Numbers{"events": int64(len(e.times))}}
	text, isRepeated := format.List(e.servers)+" "+e.what, len(e.times) > len(e.servers)
	if isRepeated {
		text += " " + format.Plural(len(e.times), "time")
	}
	if text += " " + describeSpan(whole); e.finding != nil {
		text += w.explain(&s, e.finding, e.times...)
	}

	switch {
	case e.restart >= w.cutAt:
		text += ", and stayed down"
	case e.restart > 0 && isRepeated:
		text += ", and last restarted at " + formatTime(e.restart)
	case e.restart > 0:
		text += ", and restarted at " + formatTime(e.restart)
	}
	if e.what == exited && e.restart-whole.to >= aftermath {
		text += " (see restart.delay)"
	}

	s.Text = text
	return s
}

// innermostCause returns the end of a wrapped error: its last part, and the one before if that says too little.
func innermostCause(reason string) string {
	const leastWords = 5
	parts := strings.Split(reason, ": ")
	first := len(parts) - 1
	if first > 0 && len(strings.Fields(parts[first])) < leastWords {
		first--
	}
	return strings.Join(parts[first:], ": ")
}

// isQuotedByFailure reports whether the report of a failed check shows a server's error.
func (w *writer) isQuotedByFailure(reason string) bool {
	return reason != "" && slices.ContainsFunc(w.Verdicts, func(v checkers.Verdict) bool {
		return v.Result == checkers.Broken && strings.Contains(v.What+strings.Join(v.Details, "\n"), reason)
	})
}

// fateTexts complete "was torn, and" for one page and for several.
var fateTexts = map[pagehistory.Fate][2]string{
	pagehistory.Discarded:   {"deleted without being read"},
	pagehistory.NotRead:     {"not read again"},
	pagehistory.Overwritten: {"overwritten without being read"},
	pagehistory.NotRepaired: {"not repaired: it failed verification when it was read", "not repaired: they failed verification when they were read"},
	pagehistory.ReadBack:    {"read again without an error"},
	pagehistory.BeforeRedo:  {"overwritten before redo began"},
	pagehistory.Restored:    {"restored from "},
	pagehistory.FromImage:   {"restored from its image in the WAL", "restored from their images in the WAL"},
	pagehistory.Rebuilt:     {"rebuilt from WAL records"},
}

func (w *writer) writeTears() {
	if w.tears == nil {
		return
	}

	s := Statement{Kind: TornPages, From: forever, Numbers: Numbers{"torn": 0, "by_final_power_cut": 0}}
	var clauses, ofPages []string
	var planned []span
	for _, g := range w.tears {
		n := int64(len(g.tears))
		s.Numbers[g.number()] += n
		if g.holdsPages {
			s.Numbers["torn"] += n
			ofPages = append(ofPages, w.describeTears(g))
		}
		if g.holdsPages && g.final {
			s.Numbers["by_final_power_cut"] += n
		}

		for _, torn := range g.tears {
			if s.From, s.To = min(s.From, torn.At), max(s.To, torn.At); !g.final {
				planned = append(planned, span{torn.At, torn.At})
			}
		}
		clauses = append(clauses, w.describeTears(g))
	}

	steps, _ := w.activeIn(planned, 0)
	s.Faults = actionsOf(steps)
	w.add(s, format.Capitalize(strings.Join(clauses, nextLine)))

	// Every power cut can tear the end of a log, which harms nothing.
	if ofPages != nil {
		s.Text = format.Capitalize(strings.Join(ofPages, nextLine))
		w.highlights = append(w.highlights, highlight{s, true})
	}
}

// describeTears returns a clause such as "page 9 of db-m/data/rel-1 was torn by the power cut at 1s, and not read again".
func (w *writer) describeTears(g tearGroup) string {
	var files, times []string
	for _, torn := range g.tears {
		files = union(files, []string{torn.Machine + "/" + torn.Disk + "/" + w.Evidence.FileName(torn.File)})
		times = append(times, formatTime(torn.At))
	}

	crash := "power cut"
	if g.byKill {
		crash = "kill"
	}
	cause := "the " + crash + " at " + times[0]
	if times = slices.Compact(times); g.final {
		cause = "the final power cut"
	} else if len(times) > 1 {
		cause = fmt.Sprintf("%d %ss from %s to %s", len(times), crash, times[0], times[len(times)-1])
	}

	n, place := len(g.tears), files[0]
	if len(files) > 1 {
		place = format.Plural(len(files), "file")
	}
	subject, fate := format.Plural(n, "page"), fateTexts[g.fate][0]
	switch {
	case !g.holdsPages:
		subject = format.Plural(n, "block")
	case n == 1:
		subject = fmt.Sprintf("page %d", g.tears[0].Block)
	case fateTexts[g.fate][1] != "":
		fate = fateTexts[g.fate][1]
	}
	if g.holdsPages && !g.isPage {
		fate = "may hold table data or WAL"
	}

	text := fmt.Sprintf("%s of %s %s torn by %s", subject, place, wasOrWere(n), cause)
	if fate != "" {
		text += ", and " + fate + g.source
	}
	return text
}

// writeLogGaps states the largest gap that a server filled before the final power cut, and counts the others.
func (w *writer) writeLogGaps() {
	g := w.gaps
	if g == nil {
		return
	}

	s := Statement{Kind: LogGap, Numbers: Numbers{
		"filled": int64(len(g.filled)), "not_fetched": int64(len(g.unfilled)), "resent": int64(len(g.resends)),
	}}
	notFetched := fmt.Sprintf("%s found %s in the log, for which nothing came from a peer", listServers(g.unfilled), format.Plural(len(g.unfilled), "gap"))
	resent := fmt.Sprintf("%s resent unacknowledged WAL %s", listServers(g.resends), format.Plural(len(g.resends), "time"))

	var clauses []string
	switch {
	case g.filled != nil:
		if clauses = w.describeCatchUps(g, &s); g.unfilled != nil {
			clauses = append(clauses, notFetched)
		}
	case g.unfilled != nil:
		if clauses = []string{notFetched + ", " + w.locate(&s, g.all, spansOf(g.unfilled))}; g.resends != nil {
			clauses = append(clauses, resent)
		}
	default:
		clauses = []string{resent + " " + w.locate(&s, g.all, spansOf(g.resends))}
	}
	w.highlight(s, clauses...)
}

// describeCatchUps returns the clauses about filled gaps, and adds the largest one to s.
func (w *writer) describeCatchUps(g *logGaps, s *Statement) (clauses []string) {
	c := g.largest()
	repair := "caught up from " + format.List(c.sources)
	if c.records > 0 && len(c.sources) == 1 {
		repair = fmt.Sprintf("fetched %s from %s", format.Plural(c.records, "missing WAL record"), c.sources[0])
		s.Numbers["records"] = int64(c.records)
	}

	if !c.found {
		clauses = append(clauses, fmt.Sprintf("%s lagged, and %s %s", c.process, repair, w.locate(s, g.fetches[c.process], []span{c.span})))
	} else {
		s.From, s.To = c.from, c.to
		cause := w.explain(s, g.fetches[c.process], span{c.from, c.from})
		clauses = append(clauses, fmt.Sprintf("%s found a gap in its log at %s%s, and %s within %s",
			c.process, formatTime(c.from), cause, repair, format.Duration(c.length())))
	}

	if len(g.filled) > 1 {
		clauses = append(clauses, fmt.Sprintf("in all, %s caught up %d times", listServers(g.filled), len(g.filled)))
	}
	if other, exists := g.otherServer(); exists {
		clauses = append(clauses, fmt.Sprintf("%s did so at %s%s", other.process, formatTime(other.to), w.explain(s, g.fetches[other.process], other.span)))
	}
	return clauses
}

// listServers names each server once.
func listServers(all []catchUp) string {
	var servers []string
	for _, c := range all {
		servers = append(servers, c.process)
	}
	slices.Sort(servers)
	return shortList(slices.Compact(servers), "other server")
}
