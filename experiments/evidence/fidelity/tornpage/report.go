package tornpage

import (
	"fmt"
	"strings"

	"tornpage/experiments/study/compare"
)

// Groups of loads: those whose tears full-page writes are for, and the others.
const fiveLoads = "five loads"

func group(load string) string {
	switch load {
	case "hint", "lost_after_checkpoint":
		return load
	}
	return fiveLoads
}

func report(short bool, there, here tally, again []twin) *compare.Report {
	all := cells(there, here)
	both := merged(here, again)
	r := &compare.Report{Study: name, Short: short}
	for _, c := range all {
		r.Points = append(r.Points, points(c, there[c], here[c])...)
	}
	r.Tables = []compare.Table{summary(all, there, here), byCell(all, there, here, both), unequal(again)}
	r.Goals = []compare.Goal{
		classGoal(all, there, both),
		rateGoal(all, there, here),
		rightGoal(all, there, here),
		poolGoal(all, there, here),
		twinGoal(again),
	}
	torn := bytesPoints(again)
	r.Charts = []compare.Chart{chart("Rate of each outcome, five workloads combined", pooled(all, there, here)), chart("Rate of each outcome, by cell", r.Points), bytesChart(torn)}
	r.Points = append(r.Points, torn...)
	r.Notes = notes(all, here, again)
	return r
}

// points are the rates of the outcomes that a cell had, there or here.
func points(c cell, there, here counts) (all []compare.Point) {
	for _, o := range outcomes {
		if there[o]+here[o] == 0 {
			continue
		}
		all = append(all, compare.Point{Group: c.load, Case: c.String(), What: "share of " + string(o),
			There: share(there[o], there.sum()), Here: share(here[o], here.sum())})
	}
	return all
}

func share(k, n int) float64 { return float64(k) / float64(n) }

// differ are the outcomes of a cell whose counts differ beyond chance, and how
// many were tested.
func differ(there, here counts) (differing []trialOutcome, tested int) {
	for _, o := range outcomes {
		if there[o]+here[o] == 0 {
			continue
		}
		tested++
		if fisher(there[o], there.sum(), here[o], here.sum()) < significant {
			differing = append(differing, o)
		}
	}
	return differing, tested
}

// sameClasses reports that here has every outcome that there has, and no other
// that there would have had as well, had it been as frequent. equal: exactly
// those.
func sameClasses(there, here counts) (same, equal bool) {
	same, equal = true, true
	for _, o := range outcomes {
		switch {
		case there[o] > 0 && here[o] == 0:
			same, equal = false, false
		case there[o] == 0 && here[o] > 0:
			equal = false
			same = same && fisher(0, there.sum(), here[o], here.sum()) >= significant
		}
	}
	return same, equal
}

func classGoal(all []cell, there, here tally) compare.Goal {
	same, equal := 0, 0
	var not []string
	for _, c := range all {
		s, e := sameClasses(there[c], here[c])
		if s {
			same++
		} else {
			not = append(not, fmt.Sprintf("%s, %v (PostgreSQL %v; tornpage %v)", c.load, c, there[c], here[c]))
		}
		if e {
			equal++
		}
	}
	g := compare.Goal{Text: "every cell: the same outcomes as PostgreSQL, apart from rare ones that its few trials could have missed",
		Met: len(all) > 0 && same == len(all)}
	g.Reached = fmt.Sprintf("%d of %d cells (%d identical)%s", same, len(all), equal, listed("; exceptions: ", not))
	return g
}

func rateGoal(all []cell, there, here tally) compare.Goal {
	bad, tested := 0, 0
	var not []string
	for _, c := range all {
		differing, n := differ(there[c], here[c])
		tested += n
		bad += len(differing)
		for _, o := range differing {
			not = append(not, fmt.Sprintf("%s, %v: %s in %d of %d PostgreSQL trials, %d of %d tornpage trials", c.load, c, o,
				there[c][o], there[c].sum(), here[c][o], here[c].sum()))
		}
	}
	return compare.Goal{Text: "every cell: the rate of each outcome does not differ (Fisher's exact test at 5 %)",
		Reached: fmt.Sprintf("%d of %d rates%s", tested-bad, tested, listed("; exceptions: ", not)), Met: tested > 0 && bad == 0}
}

func rightGoal(all []cell, there, here tally) compare.Goal {
	var not []string
	for _, c := range all {
		if a, b := there[c], here[c]; fisher(a.right(), a.sum(), b.right(), b.sum()) < significant {
			not = append(not, fmt.Sprintf("%s, %v: %d of %d PostgreSQL trials, %d of %d tornpage trials", c.load, c, a.right(), a.sum(), b.right(), b.sum()))
		}
	}
	return compare.Goal{Text: "every cell: the share of trials without any damage does not differ (Fisher's exact test at 5 %)",
		Reached: fmt.Sprintf("%d of %d cells%s", len(all)-len(not), len(all), listed("; exceptions: ", not)), Met: len(all) > 0 && len(not) == 0}
}

// pool adds up the heap pages of the five loads: the same number of each.
func pool(all []cell, t tally) (sums tally, order []cell) {
	sums = tally{}
	for _, c := range all {
		p := c
		p.load = group(c.load)
		if c.target != targets[heapTarget] || p.load != fiveLoads {
			continue
		}
		if sums[p] == nil {
			order = append(order, p)
		}
		for _, o := range outcomes {
			for range t[c][o] {
				sums.add(p, o)
			}
		}
	}
	return sums, order
}

func pooled(all []cell, there, here tally) (points_ []compare.Point) {
	a, order := pool(all, there)
	b, _ := pool(all, here)
	for _, c := range order {
		points_ = append(points_, points(c, a[c], b[c])...)
	}
	return points_
}

func poolGoal(all []cell, there, here tally) compare.Goal {
	a, order := pool(all, there)
	b, _ := pool(all, here)
	g := rateGoal(order, a, b)
	g.Text = "the same test on pooled heap pages of all workloads except hint and lost_after_checkpoint"
	return g
}

// listed gives the first few of a list.
func listed(before string, all []string) string {
	const most = 4
	switch n := len(all); {
	case n == 0:
		return ""
	case n > most:
		return before + strings.Join(all[:most], "; ") + fmt.Sprintf("; and %d more", n-most)
	}
	return before + strings.Join(all, "; ")
}

// summary is the table of the server's README: by full-page writes, checksums and
// start option.
func summary(all []cell, there, here tally) compare.Table {
	t := compare.Table{Title: "By setting: trials and outcomes",
		Header: []string{"load", "full-page writes", "checksums", "start option", "PostgreSQL", "tornpage"}}
	for _, loads := range []string{fiveLoads, "hint", "lost_after_checkpoint"} {
		for _, images := range []bool{true, false} {
			for _, checksums := range []bool{false, true} {
				for _, option := range []string{noOption, ignoreChecksum, zeroDamaged} {
					a, b := counts{}, counts{}
					for _, c := range all {
						if group(c.load) == loads && c.images == images && c.checksums == checksums && c.option == option {
							a.add(there[c])
							b.add(here[c])
						}
					}
					if a.sum()+b.sum() > 0 {
						t.Rows = append(t.Rows, []string{loads, onOff(images), onOff(checksums), option, a.String(), b.String()})
					}
				}
			}
		}
	}
	return t
}

func byCell(all []cell, there, here, both tally) compare.Table {
	t := compare.Table{Title: "Cell by cell: trials and outcomes",
		Header: []string{"load", "checksums", "full-page writes", "page type", "tear", "start option", "PostgreSQL", "tornpage, random tears", "tornpage, same tears", "agrees"}}
	for _, c := range all {
		t.Rows = append(t.Rows, []string{c.load, onOff(c.checksums), onOff(c.images), c.target, c.tear, c.option,
			there[c].String(), here[c].String(), both[c].less(here[c]).String(), verdict(there[c], here[c], both[c])})
	}
	return t
}

// verdict says in a word how a cell compares.
func verdict(there, here, both counts) string {
	same, equal := sameClasses(there, both)
	differing, _ := differ(there, here)
	switch {
	case !same:
		return "outcomes differ"
	case len(differing) > 0:
		return "rates differ"
	case !equal:
		return "consistent"
	}
	return "yes"
}

func chart(title string, points []compare.Point) compare.Chart {
	ch := compare.Chart{Title: title, X: "PostgreSQL, share of trials", Y: "tornpage, share of trials", Equal: true}
	for _, o := range outcomes {
		s := compare.Series{Name: string(o)}
		for _, p := range compare.Of(points, "share of "+string(o)) {
			s.Points = append(s.Points, [2]float64{p.There, p.Here})
		}
		if len(s.Points) > 0 {
			ch.Series = append(ch.Series, s)
		}
	}
	return ch
}
