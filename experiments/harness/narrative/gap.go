package narrative

import (
	"cmp"
	"slices"
	"time"

	"tornpage/engine/page"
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

// logGaps are the gaps in servers' logs before the final power cut.
type logGaps struct {
	filled, unfilled, resends []catchUp

	stated *Finding // the gaps of the server with the largest filled one, or all if none was filled
}

func (d *detector) findLogGaps() *logGaps {
	g := &logGaps{}
	for _, c := range d.catchUps() {
		if c.sources != nil {
			g.filled = append(g.filled, c)
		} else if c.length() >= reordering || !c.closed && d.cutAt-c.from >= reordering {
			g.unfilled = append(g.unfilled, c)
		}
	}
	for _, m := range d.Log.marks {
		if m.Event == LogResent && !d.AfterFinalCrash(m.event) {
			g.resends = append(g.resends, catchUp{span: span{m.at, m.at}, process: m.process})
		}
	}

	spans := spansOf(slices.Concat(g.filled, g.unfilled, g.resends))
	if spans == nil {
		return nil
	}

	// A rerun may have another largest gap, so it needs the findings of every server.
	g.stated = d.count("gaps", spans)
	for _, c := range g.filled {
		own := slices.DeleteFunc(slices.Clone(g.filled), func(other catchUp) bool { return other.process != c.process })
		if fetches := d.count(c.process+" caught up", spansOf(own)); c.process == g.largest().process {
			g.stated = fetches
		}
	}
	return g
}

// largest returns the filled gap with the most records.
func (g *logGaps) largest() catchUp {
	return slices.MaxFunc(g.filled, func(a, b catchUp) int {
		return cmp.Or(cmp.Compare(a.records, b.records), cmp.Compare(a.length(), b.length()))
	})
}

// catchUps groups each server's marks by gap.
func (d *detector) catchUps() (all []catchUp) {
	latest := map[string]int{} // by process: an index in all
	for _, m := range d.Log.marks {
		if m.Event == LogResent || d.AfterFinalCrash(m.event) {
			continue
		}
		i, known := latest[m.process]
		if !known || d.hasEnded(all[i], m.at) {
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
		all[i].records = d.countRecords(all[i])
	}
	return all
}

// hasEnded reports whether a mark at the given time belongs to a new gap.
func (d *detector) hasEnded(c catchUp, at time.Duration) bool {
	crashed := slices.ContainsFunc(d.outages, func(o outage) bool { return o.Process == c.process && c.to <= o.from && o.from < at })
	return c.closed || crashed || c.sources != nil && at-c.to > aftermath
}

func (d *detector) countRecords(c catchUp) int {
	records := map[page.LSN]bool{} // a server can store one record in several logs
	for _, r := range d.Log.fetched {
		if r.process == c.process && c.contains(r.at) {
			for _, end := range r.ends {
				records[end] = true
			}
		}
	}
	return len(records)
}

func spansOf(all []catchUp) (spans []span) {
	for _, c := range all {
		spans = append(spans, c.span)
	}
	return spans
}
