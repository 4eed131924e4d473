package walrecords

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"tornpage/experiments/study/compare"
)

// What the points are.
const (
	whatBytes = "record with images, bytes"
	whatCount = "records of a type in the case"
)

// tally is what became of the records of one type.
type tally struct {
	cases, there, compared, exact int
	seen                          map[key]bool
	why                           map[string]bool
}

// summary collects what the cases came to.
type summary struct {
	rep     *compare.Report
	kinds   map[string]*tally
	skipped map[string]int // records of cases that are not executed
	differs [][]string     // rows of the table of differences
	causes  map[string]int // differences by mechanism
	own     map[string]map[string]int
	counted []compare.Point
	exact   int // records without compressed images
	plain   int // those that were compared
	packed  []compare.Point
	equal   int // counts
	cases   int
	ordered int
	bytes   []compare.Point
}

func newReport(j compare.Job, found map[key][]record) *compare.Report {
	s := &summary{rep: &compare.Report{Study: "wal-records", Short: j.Short}, kinds: map[string]*tally{}, skipped: map[string]int{},
		causes: map[string]int{}, own: map[string]map[string]int{}}
	for _, c := range measuredCases() {
		if why := noCase(c.key); why != "" {
			for i := range c.records {
				s.tally(c.key, &c.records[i]).why[why] = true
			}
			s.skipped[why] += len(c.records)
		} else if ours, ok := found[c.key]; ok {
			s.add(newComparison(c, ours))
		}
	}
	s.finish()
	return s.rep
}

func (s *summary) tally(at key, t *theirs) *tally {
	n := s.kinds[t.Kind]
	if n == nil {
		n = &tally{seen: map[key]bool{}, why: map[string]bool{}}
		s.kinds[t.Kind] = n
	}
	n.there++
	if !n.seen[at] {
		n.seen[at] = true
		n.cases++
	}
	return n
}

// add takes in a case.
func (s *summary) add(x *comparison) {
	for why, list := range x.absent { // each reason on its own
		for i := range list {
			s.tally(x.key, &list[i]).why[why] = true
		}
	}
	for why, list := range x.own { // each reason on its own
		for _, r := range list {
			if s.own[r.Kind] == nil {
				s.own[r.Kind] = map[string]int{}
			}
			s.own[r.Kind][why]++
		}
	}
	for _, p := range x.pairs {
		n := s.tally(x.key, p.there)
		n.compared++
		point := compare.Point{Group: x.key.String(), Case: fmt.Sprintf("%s %d", p.there.Kind, p.there.seq), What: whatBytes, There: float64(p.there.Total)}
		if p.here != nil {
			point.Here = float64(p.here.Total)
		}
		s.bytes = append(s.bytes, point)
		if p.packed() {
			s.packed = append(s.packed, point)
		} else {
			s.plain++
		}
		if p.exact() {
			n.exact++
			if !p.packed() {
				s.exact++
			}
			continue
		}
		here := "none"
		if p.here != nil {
			here = p.here.String()
		}
		s.differ(x.key, p.there.Kind, p.there.record.String(), here, mechanism(x.key, p.there))
	}
	s.cases++
	if x.order {
		s.ordered++
	} else {
		s.differ(x.key, "order", "as it is there", "another", "")
	}
	s.count(x)
}

// count takes in how many records of each group a case has.
func (s *summary) count(x *comparison) {
	for _, n := range x.counts {
		s.counted = append(s.counted, compare.Point{Group: x.key.String(), Case: n.group.String(), What: whatCount, There: float64(n.there), Here: float64(n.here)})
		if n.there == n.here {
			s.equal++
			continue
		}
		s.differ(x.key, n.group.String(), fmt.Sprintf("%d records", n.there), fmt.Sprintf("%d records", n.here), "")
	}
}

func (s *summary) differ(at key, what, there, here, why string) {
	if why == "" {
		why = "not known"
	}
	s.causes[why]++
	s.differs = append(s.differs, []string{at.String(), what, there, here})
}

// finish makes the report's parts.
func (s *summary) finish() {
	r := s.rep
	r.Points = append(append(r.Points, s.bytes...), s.counted...)
	r.Goals = []compare.Goal{
		s.goal("Every record of a supported type matches exactly: length, images, image bytes and holes", "records", s.exact, s.plain),
		s.goal("Each case writes as many records of each type as PostgreSQL", "record counts", s.equal, len(s.counted)),
		s.goal("Records are written in the same order", "cases", s.ordered, s.cases),
		s.compressed(),
	}
	r.Tables = []compare.Table{s.types(), {Title: "Differences: record bytes + image bytes",
		Header: []string{"case", "type", "PostgreSQL", "tornpage"}, Rows: s.differs}, s.ours()}
	line := compare.Chart{Title: "Length of each compared record, including images", X: "PostgreSQL, bytes", Y: "tornpage, bytes", LogX: true, LogY: true, Equal: true}
	r.Charts = []compare.Chart{s.series(line)}
	for _, why := range slices.Sorted(maps.Keys(s.causes)) {
		r.Notes = append(r.Notes, fmt.Sprintf("%d differences: %s.", s.causes[why], why))
	}
	for _, why := range slices.Sorted(maps.Keys(s.skipped)) {
		r.Notes = append(r.Notes, fmt.Sprintf("%d records belong to cases that are not run: %s.", s.skipped[why], why))
	}
	r.Notes = append(r.Notes, "The reference data has no SQL text; statements were reconstructed from record descriptions, line pointers and holes.")
}

func (s *summary) goal(text, of string, n, all int) compare.Goal {
	return compare.Goal{Text: text, Reached: fmt.Sprintf("%d of %d %s", n, all, of), Met: n == all && all > 0}
}

// slack is how many bytes a compressed image may be longer or shorter than
// theirs: the page's LSN, XIDs and some texts are not theirs. (Two runs of the
// real server, with and without checksums, differ by up to 3.)
const slack = 8

func (s *summary) compressed() compare.Goal {
	g := compare.Goal{Text: fmt.Sprintf("pglz-compressed images are within %d bytes of PostgreSQL's (LSNs, XIDs and some text values differ)", slack)}
	near, exact, worst := 0, 0, 0.0
	for _, p := range s.packed {
		off := math.Abs(p.Here - p.There)
		if off <= slack {
			near++
		}
		if off == 0 {
			exact++
		}
		worst = max(worst, off)
	}
	g.Reached = fmt.Sprintf("%d of %d, %d exactly; largest difference %g bytes", near, len(s.packed), exact, worst)
	g.Met = near == len(s.packed) && near > 0
	return g
}

// types is the table of record types.
func (s *summary) types() compare.Table {
	t := compare.Table{Title: "Record types", Header: []string{"type", "cases", "records", "compared", "exact", "not compared because"}, Right: []int{1, 2, 3, 4}}
	for _, kind := range slices.Sorted(maps.Keys(s.kinds)) {
		n := s.kinds[kind]
		t.Rows = append(t.Rows, []string{kind, fmt.Sprint(n.cases), fmt.Sprint(n.there), fmt.Sprint(n.compared), fmt.Sprint(n.exact),
			strings.Join(slices.Sorted(maps.Keys(n.why)), "; ")})
	}
	return t
}

// ours is the table of what only the engine logs.
func (s *summary) ours() compare.Table {
	t := compare.Table{Title: "Records that only tornpage writes", Header: []string{"type", "records", "why"}, Right: []int{1}}
	for _, kind := range slices.Sorted(maps.Keys(s.own)) {
		for _, why := range slices.Sorted(maps.Keys(s.own[kind])) {
			t.Rows = append(t.Rows, []string{kind, fmt.Sprint(s.own[kind][why]), why})
		}
	}
	return t
}

// series is one for each resource manager.
func (s *summary) series(c compare.Chart) compare.Chart {
	by := map[string][][2]float64{}
	for _, p := range s.bytes {
		rmgr, _, _ := strings.Cut(p.Case, "/")
		if p.Here > 0 { // a logarithm has no place for what is not there
			by[rmgr] = append(by[rmgr], [2]float64{p.There, p.Here})
		}
	}
	for _, rmgr := range slices.Sorted(maps.Keys(by)) {
		c.Series = append(c.Series, compare.Series{Name: rmgr, Points: by[rmgr]})
	}
	return c
}
