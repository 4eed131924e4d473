package recovery

import (
	"fmt"
	"math"

	"tornpage/experiments/evidence/calibration"
	"tornpage/experiments/study/compare"
)

// off is the goal: how far from the server's a time may be.
const off = 0.25

// report compares. Cases that were not measured there serve the shape only.
func report(short bool, results []result) *compare.Report {
	rep := &compare.Report{Study: "recovery", Short: short}
	repeated := again()
	for i := range results {
		r := &results[i]
		if r.runs == 0 {
			continue
		}
		there, here := &r.facts, &r.here
		add := func(what string, there, here float64) {
			rep.Points = append(rep.Points, compare.Point{Group: r.series, Case: r.name(), What: what, There: there, Here: here})
		}
		add(seconds, there.Seconds, here.Seconds)
		add(records, there.Records, here.Records)
		add(bytes, there.Bytes, here.Bytes)
		add(images, there.Images, here.Images)
		add(pages, there.Pages, here.Pages)
		if a := repeated[r.series+" "+r.name()]; a != nil {
			add(ahead, a.pages, here.Ahead)
		}
	}
	rep.Goals = append(rep.Goals, compare.Share("every redo time within 25 % of PostgreSQL's, with one calibration", compare.Of(rep.Points, seconds), 100, off))
	shape(rep, results)
	rep.Tables = append(rep.Tables, prices(results))
	rep.Charts = append(rep.Charts, charts(results)...)
	rep.Notes = append(rep.Notes, notes...)
	return rep
}

// model is a way to explain times.
type model struct {
	name  string
	terms []string
	of    func(*facts) []float64
}

// models: what recovery's time might follow.
var models = [...]model{
	{"records and pages", []string{"µs per record", "µs per page", "µs per image"}, func(f *facts) []float64 {
		return []float64{f.Records, max(f.Pages-f.Images, 0), f.Images}
	}},
	{"bytes", []string{"µs per byte"}, func(f *facts) []float64 { return []float64{f.Bytes} }},
}

// shape fits both models to the times of a warm cache, there and here, and
// demands that the first explains them and the second does not.
func shape(rep *compare.Report, results []result) {
	t := compare.Table{Title: "Predictors of redo time: least-squares fit of relative error, warm cache, uncompressed images",
		Header: []string{"where", "by", "cases", "terms", "typical error", "largest error"}, Right: []int{2, 4, 5}}
	ok, fits := true, 0
	var rms [2]float64 // here, by model
	for _, where := range []string{"PostgreSQL", "tornpage"} {
		for i, m := range models {
			x, y := rows(results, m, where == "tornpage")
			f, err := calibration.Relative(x, y)
			if err != nil || len(x) <= len(m.terms) {
				ok = ok && where == "PostgreSQL" // a short run has too few of them
				continue
			}
			fits++
			if where == "tornpage" {
				rms[i] = f.RMS
			}
			ok = ok && (f.RMS < 0.15) == (i == 0)
			t.Rows = append(t.Rows, []string{where, m.name, fmt.Sprint(len(x)), terms(m, f),
				fmt.Sprintf("%.1f %%", 100*f.RMS), fmt.Sprintf("%.1f %%", 100*f.Worst)})
		}
	}
	g := compare.Goal{Text: "in both systems, records and pages predict redo time (typical error below 15 %) and WAL bytes do not", Met: ok && fits >= 2}
	g.Reached = fmt.Sprintf("tornpage's typical error is %.1f %% using records and pages, %.1f %% using bytes", 100*rms[0], 100*rms[1])
	if fits < 2 {
		g.Reached = "too few cases for a fit"
	}
	rep.Goals = append(rep.Goals, g)
	rep.Tables = append(rep.Tables, t)
}

func terms(m model, f *calibration.Fit) (s string) {
	for i, v := range f.Terms {
		if i > 0 {
			s += ", "
		}
		s += fmt.Sprintf("%.3g %s", v, m.terms[i])
	}
	return s
}

// rows are what a model is fitted to, with times in µs.
func rows(results []result, m model, here bool) (x [][]float64, y []float64) {
	for i := range results {
		r := &results[i]
		f := &r.here
		if !here {
			f = &r.facts
		}
		if r.cold || r.series == "full_page_writes=on, pglz" || !here && r.runs == 0 || f.Seconds <= 0 {
			continue
		}
		x, y = append(x, m.of(f)), append(y, 1e6*f.Seconds)
	}
	return x, y
}

// charts show every time against the server's, and what they follow.
func charts(results []result) []compare.Chart {
	equal := compare.Chart{Title: "Redo time", X: "PostgreSQL, s", Y: "tornpage, s", LogX: true, LogY: true, Equal: true}
	byRecords := compare.Chart{Title: "Redo time by number of WAL records", X: "records", Y: "redo, s", LogX: true, LogY: true}
	byBytes := compare.Chart{Title: "Redo time by WAL size", X: "WAL bytes", Y: "redo, s", LogX: true, LogY: true}
	for _, c := range []bool{false, true} {
		for _, image := range []bool{true, false} {
			name := fmt.Sprintf("images %s, %s", map[bool]string{true: "on", false: "off"}[image], map[bool]string{true: "cold", false: "warm"}[c])
			both := compare.Series{Name: name}
			r, b := compare.Series{Name: name}, compare.Series{Name: name}
			for i := range results {
				k := &results[i]
				if k.cold != c || (k.here.Images > 0) != image || k.here.Seconds <= 0 {
					continue
				}
				if k.runs > 0 {
					both.Points = append(both.Points, [2]float64{k.facts.Seconds, k.here.Seconds})
				}
				r.Points = append(r.Points, [2]float64{k.here.Records, k.here.Seconds})
				b.Points = append(b.Points, [2]float64{math.Max(k.here.Bytes, 1), k.here.Seconds})
			}
			if len(r.Points) == 0 {
				continue
			}
			equal.Series, byRecords.Series, byBytes.Series = append(equal.Series, both), append(byRecords.Series, r), append(byBytes.Series, b)
		}
	}
	return []compare.Chart{equal, byRecords, byBytes}
}

// notes are the mechanisms.
var notes = []string{
	"Restoring a page from an image costs about as much as reading it. Full-page images therefore make the WAL twenty times longer" +
		" but hardly slow recovery.",
	"With a cold cache, recovery_prefetch speeds up recovery without images and slows it down with them. When a LOCK record with " +
		"an image is followed by an UPDATE, the UPDATE prefetches a page that the image is about to restore. tornpage uses the same " +
		"rule and shows the same effect.",
	"Errors above 25 % occur with a cold cache, images and prefetching, where the reference is a single run. A prefetched page " +
		"cost PostgreSQL 57 µs in one such case and 20 µs in the next, so no constant fits both. Repeated runs " +
		"(postgres-recovery-again.csv) fetch the same pages but vary up to twofold in cost. In a profile of 120,000 transactions, " +
		"hypervisor exits and interrupts made up two thirds of the cold-cache overhead.",
	"CPU costs are calibrated on the warm-cache measurements, and the disk on the one cold-cache measurement without prefetching " +
		"(experiments/evidence/calibration). Cold-cache measurements with prefetching were not used.",
	"The structure of the cost model was chosen with all measurements in view, so these figures show fit, not prediction.",
	"Decompressing an image is charged as one pass over its bytes; this cost is not calibrated.",
}
