package lazyrestore

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"tornpage/experiments/study/compare"
)

func duration(minutes float64) string {
	switch {
	case minutes == 0:
		return "at once"
	case minutes < 10:
		return fmt.Sprintf("%.1f min", minutes)
	case minutes < 180:
		return fmt.Sprintf("%.0f min", minutes)
	}
	return fmt.Sprintf("%.1f h", minutes/60)
}

func (r *results) addStrategies() {
	needs := map[strategy]string{tables: "SQL", indexes: "SQL", device: "access to the block device",
		workingSet: "a recorded list of blocks", provisioned: "a paid EBS option", fastRestore: "a paid EBS option, enabled in advance"}
	t := compare.Table{Title: "Time from \"available\" until the data is local", Right: []int{1, 2, 3, 4},
		Header: []string{"warm-up", "working set", "tables, indexes", "everything", "(model)", "needs"}}
	worst := 0.0
	for _, s := range r.strategies {
		o, modelled := r.outcomes[s], 0.0
		if s != fastRestore {
			modelled = r.model(s).Complete() / 60
		}
		worst = max(worst, math.Abs(o.Complete-modelled)/max(modelled, 5))
		t.Rows = append(t.Rows, []string{string(s), duration(o.WorkingSet), duration(o.Live), duration(o.Complete), duration(modelled), needs[s]})
		r.Points = append(r.Points, compare.Point{Group: "model", Case: string(s), What: "minutes until loaded", There: modelled, Here: o.Complete})
	}
	r.Tables = append(r.Tables, t)
	r.Goals = append(r.Goals, compare.Goal{Text: "The closed-form model gives the loading time within 20% or one minute",
		Reached: fmt.Sprintf("largest difference %.1f%%", 100*worst), Met: worst <= 0.2})
}

// addProgress compares the idle and the scanned instance over time.
func (r *results) addProgress(withArticle bool) {
	minutes := articleMinutes
	if !withArticle {
		minutes = nil
		for i := range 19 {
			minutes = append(minutes, i*10*(1+int(r.outcomes[tables].Cold.End/150)))
		}
	}
	t := compare.Table{Title: "Reported progress in percent; the model is continuous", Header: []string{"minute"}, Right: []int{0}}
	for _, minute := range minutes {
		t.Rows = append(t.Rows, []string{fmt.Sprint(minute)})
	}
	column := func(name string, value func(row, minute int) float64) (s compare.Series) {
		t.Right, t.Header, s.Name = append(t.Right, len(t.Header)), append(t.Header, name), name
		for i, minute := range minutes {
			t.Rows[i] = append(t.Rows[i], fmt.Sprintf("%.0f", value(i, minute)))
			s.Points = append(s.Points, [2]float64{float64(minute), value(i, minute)})
		}
		return s
	}
	for i, s := range []strategy{none, tables} {
		o, m, name := r.outcomes[s], r.model(s), []string{"idle", "scanned"}[i]
		simulated := column(name+": tornpage", func(_, minute int) float64 { return o.published(minute) })
		modelled := column("model", func(_, minute int) float64 { return 100 * m.Loaded(60*float64(minute)) / m.Snapshot })
		simulated.Name, simulated.Line, modelled.Line, modelled.Dashed = "tornpage", true, true, true
		chart := compare.Chart{Title: "Initialization of the " + name + " instance", X: "minutes", Y: "percent", ZeroY: true,
			Series: []compare.Series{simulated, modelled}}
		if withArticle {
			chart.Events = []compare.Event{{Label: "instance stopped", From: 302, To: 440}}
			chart.Series = append(chart.Series, column(name+": RDS", func(row, _ int) float64 { return articleProgress[s][row] }))
			for row, minute := range minutes {
				r.Points = append(r.Points, compare.Point{Group: "RDS " + name, Case: fmt.Sprint("minute ", minute), What: "percent",
					There: articleProgress[s][row], Here: o.published(minute)})
			}
		}
		r.Charts = append(r.Charts, chart)
	}
	r.Tables, r.ClaimTables = append(r.Tables, t), append(r.ClaimTables, t)
}

func (r *results) addScans(withArticle bool) {
	o, m := r.outcomes[tables], r.model(tables)
	t := compare.Table{Title: "The same table scans, twice", Header: []string{"scan", "", "IOPS", "MB/s", "latency (ms)", "limited by"}, Right: []int{2, 3, 4}}
	add := func(scan, source string, s scanStats, limit string) {
		t.Rows = append(t.Rows, []string{scan, source, fmt.Sprintf("%.0f", s.IOPS), fmt.Sprintf("%.1f", s.MBPerSecond), fmt.Sprintf("%.0f", s.LatencyMillis), limit})
	}
	for _, pass := range []struct {
		name, limit string
		stats       scanStats
		rate        float64
		article     []string
	}{
		{"first", "fetch latency", o.Cold, m.ColdRate(), []string{"", "RDS", "1000-1700", "15-28", "73-116", ""}},
		{"second", "outstanding reads", o.Warm, m.WarmRate(), []string{"", "RDS", "3000", "49", "29-38", ""}},
	} {
		if pass.stats.IOPS > 0.9*m.IOPS {
			pass.limit = "IOPS"
		} else if pass.stats.MBPerSecond*1e6 > 0.9*m.Throughput {
			pass.limit = "throughput"
		}
		add(pass.name, "tornpage", pass.stats, pass.limit)
		add("", "model", scanStats{IOPS: pass.rate / min(m.ReadSize, maxIO), MBPerSecond: pass.rate / 1e6, LatencyMillis: 1e3 * m.Latency(pass.rate)}, "")
		if withArticle {
			t.Rows = append(t.Rows, pass.article)
		}
	}
	r.Tables = append(r.Tables, t)
}

func (r *results) addChunkMaps() {
	t := compare.Table{Title: "Chunk map (▁ remote, █ local)", Right: []int{1, 2},
		Header: []string{"warm-up", "minute", "local", "other data, then indexes, then tables"}}
	for _, s := range []strategy{none, tables} {
		for i, minute := range r.mapMinutes() {
			o := r.outcomes[s]
			t.Rows = append(t.Rows, []string{string(s), fmt.Sprint(minute), fmt.Sprintf("%.0f%%", o.loaded(minute)), o.Maps[i]})
		}
	}
	r.Tables = append(r.Tables, t)
}

func (r *results) addNotes() {
	note := func(format string, args ...any) { r.Notes = append(r.Notes, fmt.Sprintf(format, args...)) }
	free := slices.DeleteFunc(slices.Clone(r.strategies), func(s strategy) bool { return s == provisioned || s == fastRestore })
	if len(free) > 1 {
		live := slices.MinFunc(free, func(a, b strategy) int { return cmp.Compare(r.outcomes[a].Live, r.outcomes[b].Live) })
		hot := slices.MinFunc(free, func(a, b strategy) int { return cmp.Compare(r.outcomes[a].WorkingSet, r.outcomes[b].WorkingSet) })
		note("Best without a paid option: %q has all tables and indexes local after %s, and %q the working set after %s.",
			live, duration(r.outcomes[live].Live), hot, duration(r.outcomes[hot].WorkingSet))
	}
	note("AWS documents neither the background rate nor the fetch concurrency. Their defaults are fitted to one published restore, and "+
		"fetchers=%d caps every warm-up by reads, whatever the IOPS. Calibrate fetchers and fill-rate with a restore of your own.", r.fetchers)
	note("Only \"none\" and \"tables\" have been compared with a real system. RDS gives no access to the block device or its EBS options.")
	note("Fast snapshot restore must be enabled about %s ahead for this snapshot. Without a volume creation credit, the volume silently loads lazily.",
		duration(60*float64(r.snapshot)/(1<<40)))
	if scale := r.scale(r.Short); scale > 1 {
		note("The simulation ran at 1/%d of the size, and its times are multiplied by %d.", scale, scale)
	}
}
