package narrative

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/harness/pagehistory"
	"tornpage/internal/format"
)

func (w *writer) writeFailovers() {
	f := w.failovers
	if f == nil {
		return
	}

	subject := "The writer failed over "
	var changes []string
	for i, h := range f.handovers {
		if s := f.spans[i]; h.To == "" {
			subject = "The other servers acknowledged a write "
			changes = append(changes, fmt.Sprintf("without %s at %s", h.From, formatTime(s.to)))
		} else {
			changes = append(changes, fmt.Sprintf("from %s to %s at %s", h.From, h.To, formatTime(s.to)))
		}
	}
	listed := shortList(changes, "more time")
	if len(w.Steps) <= MaxRerunSteps && len(changes) <= MaxRerunSteps {
		listed = format.List(changes)
	}

	opened := ends(f.spans)
	s := Statement{Kind: Failover, Server: cmp.Or(f.handovers[0].To, f.handovers[0].From), From: opened.from, To: opened.to, Numbers: Numbers{"failovers": int64(len(changes))}}
	text := subject + listed + w.explain(&s, f.Finding, f.spans...)
	w.highlight(s, text)
}

// writeServerEvents states each crash, exit, restart, exclusion and rebuild once, with its reason.
func (w *writer) writeServerEvents() {
	if w.events == nil {
		return
	}

	all := Statement{Kind: ServerEvents, From: forever, Server: w.events[0].servers[0], Numbers: Numbers{}}
	lines := []string{"What the servers did:"}
	for _, e := range w.events {
		s := w.describeEvent(e)
		all.From, all.To, all.Causes = min(all.From, s.From), max(all.To, s.To), union(all.Causes, s.Causes)
		all.Numbers["events"] += s.Numbers["events"]
		lines = append(lines, strings.ReplaceAll(s.Text, "\n", nextLine))

		if e.step == 0 || w.endsAtHorizon(e) {
			w.highlights = append(w.highlights, highlight{s, e.isEssential || e.restart > 0 || e.what == diskFilled})
		}
	}
	w.add(all, lines...)
}

// endsAtHorizon reports whether the plan left some servers down. Without a word on that, the outage would seem to end by itself.
func (w *writer) endsAtHorizon(e *serverEvent) bool {
	isLeftDown := func(s Step) bool { return s.Number == e.step && (s.EndEvent == 0 || s.To > w.Horizon) }
	return w.Horizon > 0 && e.restart == w.Horizon && slices.ContainsFunc(w.Steps, isLeftDown)
}

func (w *writer) describeEvent(e *serverEvent) Statement {
	whole := hull(e.times)
	s := Statement{Kind: ServerEvents, From: whole.from, To: whole.to, Numbers: Numbers{"events": int64(len(e.times))}}
	text, isRepeated := format.List(e.servers)+" "+e.what, e.isSpread || len(e.times) > len(e.servers)
	if isRepeated {
		text += " " + format.Plural(len(e.times), "time")
	}
	if isRepeated && len(e.servers) > 1 {
		text += " in all"
	}
	if text += " " + describeSpan(whole); e.finding != nil {
		text += w.explain(&s, e.finding, e.times...)
	}

	switch {
	case e.restart >= w.cutAt:
		text += ", and stayed down"
	case w.endsAtHorizon(e):
		text += ", and stayed down until the run restarted all servers at " + formatTime(e.restart) + " (setting horizon)"
	case e.restart > 0 && isRepeated:
		text += ", and last restarted at " + formatTime(e.restart)
	case e.restart > 0:
		text += ", and restarted at " + formatTime(e.restart)
	}

	reason := strings.Join(strings.Fields(e.reason), " ")
	switch {
	case reason == "":
		return w.complete(s, text)
	case e.isError && isRepeated:
		reason = "the first error: " + reason
	case e.isError: // it need not be true: a server that is cut off takes the others for dead
		reason = "the error: " + reason
	}
	return w.complete(s, text, reason)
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
			s.From, s.To = min(s.From, torn.At), max(s.To, torn.At)
		}
		clauses = append(clauses, w.describeTears(g))
	}

	w.add(s, format.Capitalize(strings.Join(clauses, nextLine)))

	// Every power cut can tear the end of a log, which harms nothing.
	if ofPages != nil {
		s.From = w.tears[slices.IndexFunc(w.tears, func(g tearGroup) bool { return g.holdsPages })].tears[0].At
		w.highlights = append(w.highlights, highlight{w.complete(s, format.Capitalize(strings.Join(ofPages, nextLine))), true})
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
		if clauses = []string{notFetched + ", " + w.locate(&s, g.stated, spansOf(g.unfilled))}; g.resends != nil {
			clauses = append(clauses, resent)
		}
	default:
		clauses = []string{resent + " " + w.locate(&s, g.stated, spansOf(g.resends))}
	}
	w.highlight(s, clauses...)
}

// describeCatchUps returns the clauses about filled gaps, and adds the largest one to s.
func (w *writer) describeCatchUps(g *logGaps, s *Statement) (clauses []string) {
	c := g.largest()
	s.Server = c.process
	repair := "caught up from " + strings.Join(c.sources, ", then from ")
	if c.records > 0 && len(c.sources) == 1 {
		repair = fmt.Sprintf("fetched %s from %s", format.Plural(c.records, "missing WAL record"), c.sources[0])
		s.Numbers["records"] = int64(c.records)
	}

	if !c.found {
		clauses = append(clauses, fmt.Sprintf("%s %s %s", c.process, repair, w.locate(s, g.stated, []span{c.span})))
	} else {
		s.From, s.To = c.from, c.to
		cause := w.explain(s, g.stated, span{c.from, c.from})
		clauses = append(clauses, fmt.Sprintf("%s found a gap in its log at %s%s, and %s within %s",
			c.process, formatTime(c.from), cause, repair, format.Duration(c.length())))
	}

	if len(g.filled) > 1 {
		clauses = append(clauses, fmt.Sprintf("in all, %s caught up %d times", listServers(g.filled), len(g.filled)))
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
