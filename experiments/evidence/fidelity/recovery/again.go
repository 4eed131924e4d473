package recovery

import (
	"fmt"
	"math"

	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/study/compare"
)

// asks are what recoveries of one crashed data set were on the server, run again
// and again: how many pages were asked for ahead of redo, and the times.
type asks struct {
	pages      float64
	cold, warm []float64 // s
}

// again gives the asks of cold cases, by series and name.
func again() map[string]*asks {
	all := map[string]*asks{}
	for _, r := range measured.Read(measured.RecoveryAgain) {
		if r.Text("recovery_prefetch") != "try" {
			continue
		}
		k := kase{scale: 50, txns: int(r.Int("txns_since_checkpoint")), cold: true, ahead: true}
		name := "full_page_writes=" + r.Text("full_page_writes") + " " + k.name()
		a := all[name]
		if a == nil {
			a = &asks{pages: r.Float("pages_asked_ahead")}
			all[name] = a
		}
		seconds := r.Float("redo_elapsed_s")
		if r.Text("os_cache") == "cold" {
			a.cold = append(a.cold, seconds)
		} else {
			a.warm = append(a.warm, seconds)
		}
	}
	return all
}

// price is what a page asked for adds to the time from a warm cache, in µs: in the
// quickest run from a cold one, and in the slowest.
func (a *asks) price() (least, most float64) {
	warm := 0.0
	for _, s := range a.warm {
		warm += s / float64(len(a.warm))
	}
	least, most = math.Inf(1), math.Inf(-1)
	for _, s := range a.cold {
		each := 1e6 * (s - warm) / a.pages
		least, most = min(least, each), max(most, each)
	}
	return least, most
}

// prices is what reading ahead from a cold cache costs, for each page that is asked
// for: the single runs that the times are compared with, the same cases again and
// again, and here.
func prices(results []result) compare.Table {
	t := compare.Table{Title: "Extra redo time per prefetched page compared with a warm cache, µs",
		Header: []string{"case", "PostgreSQL, runs", "each", "repeated, runs", "least", "most", "tornpage"}, Right: []int{1, 2, 3, 4, 5, 6}}
	repeated := again()
	for i := range results {
		cold := &results[i]
		if !cold.cold || !cold.ahead || cold.here.Ahead == 0 {
			continue
		}
		for j := range results {
			warm := &results[j]
			if warm.cold || warm.series != cold.series || warm.scale != cold.scale || warm.txns != cold.txns || warm.runs == 0 {
				continue
			}
			name := cold.series + " " + cold.name()
			row := []string{name, fmt.Sprint(cold.runs), fmt.Sprintf("%.1f", 1e6*(cold.facts.Seconds-warm.facts.Seconds)/cold.here.Ahead), "", "", "",
				fmt.Sprintf("%.1f", 1e6*(cold.here.Seconds-warm.here.Seconds)/cold.here.Ahead)}
			if a := repeated[name]; a != nil {
				least, most := a.price()
				row[3], row[4], row[5] = fmt.Sprint(len(a.cold)), fmt.Sprintf("%.1f", least), fmt.Sprintf("%.1f", most)
			}
			t.Rows = append(t.Rows, row)
		}
	}
	return t
}
