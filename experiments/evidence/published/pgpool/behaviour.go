// Package pgpool compares the query cache with pgpool-II: its behaviour with
// measurements of version 4.3.5, and its speed with the published figures.
//
// This package is not supported API and may change in any release.
package pgpool

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
)

// Behaviour returns the comparison of hits and stale results.
func Behaviour() compare.Experiment {
	return compare.Experiment{
		Name: "query-cache", Title: "Hits and stale results of pgpool-II's query cache", Run: runProbes,
		Asks:      "Does pgpool mode cache, invalidate and go stale where pgpool-II 4.3.5 does, and does safe mode never?",
		Compares:  "hits and results before and after writes, DDL, triggers, cascades, privilege changes and races, on both stores",
		UsefulFor: "which queries pgpool-II caches and when it serves stale rows",
	}
}

// timingDependent is the measurement that a race decided; see the data's README.
const timingDependent = "read_own_write_in_txn/memcached"

func (p probe) label() string { return p.name() + "/" + p.Text("method") }

// outcome is a probe's result in both modes.
type outcome struct {
	Unsupported  string
	Pgpool, Safe observation
}

func (p probe) observe(seed uint64) (o outcome, err error) {
	settings := "memqcache_method=" + p.Text("method")
	if own := p.Text("pgpool_setting"); own != "default" {
		settings += " " + strings.NewReplacer("'", "", "kB", "KiB").Replace(own)
	}
	c, err := simulate(seed, study.Settings(settings+" cache.mode=pgpool"), func(c *testbed) { o.Pgpool = p.run(c) })
	if err != nil {
		return o, err
	}
	if o.Unsupported = c.unsupported; o.Unsupported == "" {
		_, err = simulate(seed, study.Settings(settings), func(c *testbed) { o.Safe = p.run(c) })
	}
	return o, err
}

func runProbes(ctx context.Context, job compare.Job) (*compare.Report, error) {
	rows := slices.DeleteFunc(measured.Read(measured.CacheBehaviour), func(r measured.Row) bool {
		return !job.Selects(probe{r}.label()) || job.Short && r.Text("method") != "shmem"
	})
	if len(rows) == 0 {
		return nil, fmt.Errorf("no case matches %q. Cases are named PROBE/STORE, such as trigger_updated/shmem", job.Only)
	}
	job.Plan(len(rows))
	var t tally
	for _, row := range rows {
		p := probe{row}
		o, err := resume.Once(job.Journal, p.label(), func() (outcome, error) { return p.observe(job.Seed) })
		if err != nil {
			return nil, fmt.Errorf("probe %s: %w", p.label(), err)
		} else if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		t.add(p, o)
		job.Tell(p.label())
	}
	return t.report(), nil
}

// tally collects the outcomes of the probes.
type tally struct {
	points                                []compare.Point
	staleRows, differences, unsupported   [][]string
	repeatable, agreeing, staleInSafeMode int
}

func isStale(text string) bool { return text != "" && text != "no" }

func (t *tally) add(p probe, o outcome) {
	if o.Unsupported != "" {
		t.unsupported = addRow(t.unsupported, p, o.Unsupported)
		return
	}
	point := compare.Point{Group: p.Text("method"), Case: p.name(), What: "observations equal to pgpool-II's"}
	for _, column := range slices.Sorted(maps.Keys(o.Pgpool)) {
		want, got := p.measured(column), o.Pgpool[column]
		if want == "" {
			continue
		}
		if point.There++; got == want {
			point.Here++
		} else {
			t.differences = addRow(t.differences, p, column, want, got)
		}
	}
	t.points = append(t.points, point)
	if p.label() != timingDependent {
		if t.repeatable++; point.Here == point.There {
			t.agreeing++
		}
	}
	if isStale(o.Safe[stale]) {
		t.staleInSafeMode++
	}
	if verdicts := []string{p.measured(stale), o.Pgpool[stale], o.Safe[stale]}; slices.ContainsFunc(verdicts, isStale) {
		t.staleRows = addRow(t.staleRows, p, verdicts...)
	}
}

// addRow appends a table row for a probe, or merges it with an equal one of the other store.
func addRow(rows [][]string, p probe, cells ...string) [][]string {
	for _, row := range rows {
		if row[0] == p.name() && slices.Equal(row[2:], cells) {
			row[1] = "both"
			return rows
		}
	}
	return append(rows, append([]string{p.name(), p.Text("method")}, cells...))
}

func (t *tally) report() *compare.Report {
	r := &compare.Report{Points: t.points, Goals: []compare.Goal{
		{Text: "pgpool mode agrees with pgpool-II in every probe that does not depend on timing",
			Reached: fmt.Sprintf("%d of %d probes", t.agreeing, t.repeatable), Met: t.agreeing == t.repeatable},
		{Text: "safe mode returns no stale or forbidden row",
			Reached: fmt.Sprintf("%d of %d probes", len(t.points)-t.staleInSafeMode, len(t.points)), Met: t.staleInSafeMode == 0},
	}, Notes: []string{
		timingDependent + " depends on timing: a SELECT sent right after the answer to COMMIT apparently overtook pgpool-II's invalidation. " +
			"pgpool mode invalidates before it answers.",
		"The race probes use 300 rows instead of 3,000 and run once. For them, for maxcache and for the function probes, the rows are not compared.",
	}}
	add := func(title string, rows [][]string, header ...string) {
		if len(rows) > 0 {
			r.Tables = append(r.Tables, compare.Table{Title: title, Header: append([]string{"probe", "store"}, header...), Rows: rows})
		}
	}
	add("Probes with a stale or forbidden result", t.staleRows, "pgpool-II", "pgpool mode", "safe mode")
	add("Differences", t.differences, "observation", "pgpool-II", "pgpool mode")
	add("Probes outside the SQL subset", t.unsupported, "reason")
	return r
}
