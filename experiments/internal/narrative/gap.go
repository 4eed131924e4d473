package narrative

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/engine/page"
	"tornpage/internal/format"
)

// catchUp is one server's recovery from one gap in its log.
type catchUp struct {
	span    // from the first sign of the gap to the last step of filling it
	process string
	found   bool // it began with a LogGapFound mark
	sources []string
	records int // 0: the design does not count them
}

// logGap states the largest gap that a server filled before the final power cut, and counts the other repairs.
func (t *teller) logGap() (Statement, bool) {
	var filled []catchUp
	var unfilled []string
	var spans []span
	for _, c := range t.catchUps() {
		if c.sources != nil {
			filled = append(filled, c)
		} else {
			unfilled, spans = append(unfilled, c.process), append(spans, c.span)
		}
	}

	var senders []string
	for _, m := range t.Log.marks {
		if m.Event == LogResent && !t.afterFinalCut(m.event) {
			senders, spans = append(senders, m.process), append(spans, span{m.at, m.at})
		}
	}
	if filled == nil && spans == nil {
		return Statement{}, false
	}

	s := Statement{Kind: LogGap, Numbers: Numbers{"filled": int64(len(filled)), "not_fetched": int64(len(unfilled)), "resent": int64(len(senders))}}
	var clauses []string
	if filled != nil {
		clauses = t.describeCatchUps(filled, &s)
	}
	if unfilled != nil {
		clauses = append(clauses, fmt.Sprintf("%s saw %s in the arriving WAL without fetching records",
			distinctList(unfilled), format.Plural(len(unfilled), "gap")))
	}
	if senders != nil {
		clauses = append(clauses, fmt.Sprintf("%s resent unacknowledged WAL %s", distinctList(senders), format.Plural(len(senders), "time")))
	}
	s.Text = strings.Join(clauses, "; ")

	if filled == nil {
		var during string
		whole := hull(spans)
		s.From, s.To = whole.from, whole.to
		s.Faults, during = t.faultsIn(spans...)
		s.Text += ", " + describeSpan(whole) + during
	}
	return s, true
}

// catchUps groups the marks of each server. A pause longer than aftermath begins a new group.
func (t *teller) catchUps() (all []catchUp) {
	latest := map[string]int{} // by process: an index in all
	for _, m := range t.Log.marks {
		if m.Event == LogResent || t.afterFinalCut(m.event) {
			continue
		}
		i, known := latest[m.process]
		if !known || m.at-all[i].to > aftermath {
			i, all = len(all), append(all, catchUp{span: span{m.at, m.at}, process: m.process, found: m.Event == LogGapFound})
			latest[m.process] = i
		}

		c := &all[i]
		c.to = m.at
		if m.Event == LogGapFilled && !slices.Contains(c.sources, m.Source) {
			c.sources = append(c.sources, m.Source)
		}
	}

	for i := range all {
		t.countRecords(&all[i])
	}
	return all
}

// countRecords sets c.records, and ends c when it last received anything from a source.
func (t *teller) countRecords(c *catchUp) {
	records := map[page.LSN]bool{} // a server can store one record in several logs
	for _, r := range t.Log.fetched {
		if r.process == c.process && c.overlaps(span{r.at, r.at}) {
			for _, end := range r.ends {
				records[end] = true
			}
		}
	}
	c.records = len(records)

	for _, m := range slices.Backward(t.Log.marks) {
		if m.process == c.process && m.Event == LogGapFilled && c.overlaps(span{m.at, m.at}) {
			c.to = m.at
			return
		}
	}
}

// describeCatchUps returns the clauses about filled gaps, and adds the largest one to s.
func (t *teller) describeCatchUps(all []catchUp, s *Statement) (clauses []string) {
	c := slices.MaxFunc(all, func(a, b catchUp) int {
		return cmp.Or(cmp.Compare(a.records, b.records), cmp.Compare(a.length(), b.length()))
	})
	actions, during := t.faultsIn(c.span)
	s.From, s.To, s.Faults = c.from, c.to, actions

	repair := "caught up from " + format.List(c.sources)
	if c.records > 0 {
		s.Numbers["records"] = int64(c.records)
		if len(c.sources) == 1 {
			repair = fmt.Sprintf("fetched %s from %s", format.Plural(c.records, "missing WAL record"), c.sources[0])
		}
	}
	if c.found {
		clauses = append(clauses, fmt.Sprintf("%s found a gap in its log at %s%s, and %s within %s",
			c.process, format.Duration(c.from), during, repair, format.Duration(c.length())))
	} else {
		clauses = append(clauses, fmt.Sprintf("%s lagged, and %s %s%s", c.process, repair, describeSpan(c.span), during))
	}

	for _, op := range t.commits {
		if c.overlaps(span{op.End, op.End}) {
			s.Numbers["commits_meanwhile"]++
		}
	}
	if n := int(s.Numbers["commits_meanwhile"]); n > 0 && c.found {
		clauses = append(clauses, fmt.Sprintf("%s %s acknowledged meanwhile", format.Plural(n, t.noun), wasOrWere(n)))
	}

	if len(all) > 1 {
		var servers []string
		for _, other := range all {
			servers = append(servers, other.process)
		}
		clauses = append(clauses, fmt.Sprintf("in all, %s caught up %d times", distinctList(servers), len(all)))
	}
	return clauses
}

// distinctList names each server once.
func distinctList(servers []string) string {
	return shortList(slices.Compact(slices.Sorted(slices.Values(servers))), "other server")
}
