package walrecords

import "slices"

// comparison is a case on both sides.
type comparison struct {
	*known
	own    map[string][]record // of ours by the reason why there is none there
	absent map[string][]theirs // of theirs by the reason why there is none here
	pairs  []pair
	counts []count
	order  bool // what was compared comes in the same order
}

// pair is a record of theirs and ours.
type pair struct {
	there *theirs
	here  *record // nil: there is none
}

func (p pair) exact() bool { return p.here != nil && p.there.record == *p.here }

// packed is a record with an image that is compressed on both sides, in which
// all but the compressed length is exact.
func (p pair) packed() bool {
	if p.here == nil || p.there.Saved == 0 || p.here.Saved == 0 {
		return false
	}
	a, b := p.there.record, *p.here
	a.Total, a.Saved, b.Total, b.Saved = 0, 0, 0, 0
	return a == b
}

// count is how many records of a group there are.
type count struct {
	group
	there, here int
}

// newComparison compares the records of a case.
func newComparison(c *known, ours []record) *comparison {
	x := &comparison{known: c, own: map[string][]record{}, absent: map[string][]theirs{}, order: true}
	var groups []group // of ours, in the order of their first records
	at := map[group][]int{}
	for i := range ours {
		if why := ownReason(c.name, &ours[i]); why != "" {
			x.own[why] = append(x.own[why], ours[i])
			continue
		}
		g := ours[i].group()
		if at[g] == nil {
			groups = append(groups, g)
		}
		at[g] = append(at[g], i)
	}
	last := -1
	for i := range c.records {
		t := &c.records[i]
		if why := noCounterpart(t); why != "" {
			x.absent[why] = append(x.absent[why], *t)
			continue
		}
		g := t.group()
		if t.nth == 0 {
			x.counts = append(x.counts, count{g, t.same, len(at[g])})
		}
		p := pair{there: t}
		if t.nth < len(at[g]) {
			n := at[g][t.nth]
			p.here = &ours[n]
			x.order = x.order && n > last
			last = n
		} else if n := at[group{g.kind, !g.images}]; len(n) > 0 && t.same == 1 {
			p.here = &ours[n[0]] // to be shown beside it
		}
		x.pairs = append(x.pairs, p)
	}
	for _, g := range groups {
		if !slices.ContainsFunc(x.counts, func(n count) bool { return n.group == g }) {
			x.counts = append(x.counts, count{g, 0, len(at[g])})
		}
	}
	return x
}
