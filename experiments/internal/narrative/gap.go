package narrative

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/internal/format"
)

// reordering is the time within which a gap may close by itself without being stated: its records merely came out of order.
const reordering = 10 * time.Millisecond

// catchUp is one gap in one server's log.
type catchUp struct {
	span    // from its first mark to its last
	process string
	found   bool     // it began with LogGapFound
	closed  bool     // it ended with LogGapClosed
	sources []string // of LogGapFilled
	records int      // 0: the design does not count them
}

// logGap states the largest gap that a server filled before the final power cut, and counts the others.
func (t *teller) logGap() (Statement, bool) {
	var filled, unfilled []catchUp
	for _, c := range t.catchUps() {
		if c.sources != nil {
			filled = append(filled, c)
		} else if c.length() >= reordering || !c.closed && t.cutAt-c.from >= reordering {
			unfilled = append(unfilled, c)
		}
	}
	var resends []catchUp
	for _, m := range t.Log.marks {
		if m.Event == LogResent && !t.AfterFinalCrash(m.event) {
			resends = append(resends, catchUp{span: span{m.at, m.at}, process: m.process})
		}
	}

	s := Statement{Kind: LogGap, Numbers: Numbers{
		"filled": int64(len(filled)), "not_fetched": int64(len(unfilled)), "resent": int64(len(resends)),
	}}
	gaps := t.observe("gaps", incidental, spansOf(slices.Concat(filled, unfilled, resends)))
	fetches := map[string]effect{} // by server
	for _, c := range filled {
		own := slices.DeleteFunc(slices.Clone(filled), func(other catchUp) bool { return other.process != c.process })
		fetches[c.process] = t.observe(c.process+" caught up", incidental, spansOf(own))
	}
	notFetched := fmt.Sprintf("%s found %s in the log, for which nothing came from a peer", listServers(unfilled), format.Plural(len(unfilled), "gap"))
	switch {
	case filled != nil:
		clauses := t.describeCatchUps(filled, fetches, &s)
		if unfilled != nil {
			clauses = append(clauses, notFetched)
		}
		s.Text = strings.Join(clauses, nextLine)
	case unfilled != nil:
		s.Text = notFetched + ", " + t.locate(&s, gaps, spansOf(unfilled))
		if resends != nil {
			s.Text += nextLine + describeResends(resends)
		}
	case resends != nil:
		s.Text = describeResends(resends) + " " + t.locate(&s, gaps, spansOf(resends))
	}
	return s, s.Text != ""
}

// catchUps groups each server's marks by gap.
func (t *teller) catchUps() (all []catchUp) {
	latest := map[string]int{} // by process: an index in all
	for _, m := range t.Log.marks {
		if m.Event == LogResent || t.AfterFinalCrash(m.event) {
			continue
		}
		i, known := latest[m.process]
		if !known || t.hasEnded(all[i], m.at) {
			if m.Event == LogGapClosed {
				continue
			}
			i, all = len(all), append(all, catchUp{span: span{m.at, m.at}, process: m.process, found: m.Event == LogGapFound})
			latest[m.process] = i
		}

		c := &all[i]
		c.to, c.closed = m.at, m.Event == LogGapClosed
		if m.Event == LogGapFilled && !slices.Contains(c.sources, m.Source) {
			c.sources = append(c.sources, m.Source)
		}
	}

	for i := range all {
		all[i].records = t.countRecords(all[i])
	}
	return all
}

// hasEnded reports whether a mark at the given time belongs to a new gap.
func (t *teller) hasEnded(c catchUp, at time.Duration) bool {
	crashed := slices.ContainsFunc(t.outages, func(o outage) bool { return o.Process == c.process && c.to <= o.from && o.from < at })
	return c.closed || crashed || c.sources != nil && at-c.to > aftermath
}

func (t *teller) countRecords(c catchUp) int {
	records := map[page.LSN]bool{} // a server can store one record in several logs
	for _, r := range t.Log.fetched {
		if r.process == c.process && c.contains(r.at) {
			for _, end := range r.ends {
				records[end] = true
			}
		}
	}
	return len(records)
}

// describeCatchUps returns the clauses about filled gaps, and adds the largest one to s.
func (t *teller) describeCatchUps(all []catchUp, fetches map[string]effect, s *Statement) (clauses []string) {
	c := slices.MaxFunc(all, func(a, b catchUp) int {
		return cmp.Or(cmp.Compare(a.records, b.records), cmp.Compare(a.length(), b.length()))
	})
	gaps, repair := fetches[c.process], "caught up from "+format.List(c.sources)
	if c.records > 0 && len(c.sources) == 1 {
		repair = fmt.Sprintf("fetched %s from %s", format.Plural(c.records, "missing WAL record"), c.sources[0])
		s.Numbers["records"] = int64(c.records)
	}

	if !c.found {
		clauses = append(clauses, fmt.Sprintf("%s lagged, and %s %s", c.process, repair, t.locate(s, gaps, []span{c.span})))
	} else {
		s.From, s.To = c.from, c.to
		during := t.explain(s, gaps, span{c.from, c.from})
		clauses = append(clauses, fmt.Sprintf("%s found a gap in its log at %s%s, and %s within %s",
			c.process, formatTime(c.from), during, repair, format.Duration(c.length())))
	}
	if t.keptCommitting(c.span) {
		clauses = append(clauses, "commits did not stall")
	}

	if len(all) > 1 {
		total := fmt.Sprintf("in all, %s caught up %d times", listServers(all), len(all))
		if i := slices.IndexFunc(all, func(other catchUp) bool { return other.process != c.process }); i >= 0 && t.Rerun != nil {
			total += fmt.Sprintf("%s%s did so at %s%s", nextLine, all[i].process, formatTime(all[i].to), t.explain(s, fetches[all[i].process], all[i].span))
		}
		clauses = append(clauses, total)
	}
	return clauses
}

// keptCommitting reports whether writes were acknowledged around a gap, and no stall touched it.
func (t *teller) keptCommitting(gap span) bool {
	around := span{gap.from - aftermath, gap.to}
	acknowledged := slices.ContainsFunc(t.commits, func(op *checkers.Op) bool { return around.contains(op.End) })
	stalled := slices.ContainsFunc(t.stalls(), func(s answerGap) bool { return s.overlaps(around) })
	return acknowledged && !stalled
}

func describeResends(all []catchUp) string {
	return fmt.Sprintf("%s resent unacknowledged WAL %s", listServers(all), format.Plural(len(all), "time"))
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

func spansOf(all []catchUp) (spans []span) {
	for _, c := range all {
		spans = append(spans, c.span)
	}
	return spans
}
