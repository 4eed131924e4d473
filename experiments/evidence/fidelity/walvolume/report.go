package walvolume

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/study/compare"
)

// The quantities that are compared.
const (
	bytesTxn   = "WAL bytes a transaction"
	recordsTxn = "WAL records a transaction"
	imagesTxn  = "page images a transaction"
	pagesTxn   = "distinct pages a transaction"
)

func report(job compare.Job, cs []*configuration, here map[string][]checkpointInterval, again bool) *compare.Report {
	r := &compare.Report{Study: "wal-volume", Short: job.Short}
	for _, c := range cs {
		for i, p := range c.parts {
			v := here[c.id][i]
			r.Points = append(r.Points, points(c, p, &v)...)
		}
	}
	var plain, packed []compare.Point
	for _, c := range cs {
		of := compare.Of(r.Points, bytesTxn)
		of = slices.DeleteFunc(of, func(p compare.Point) bool { return p.Group != c.id })
		for i := range of { // goals name their worst point
			of[i].Group = c.label() + ","
		}
		if c.pglz {
			packed = append(packed, of...)
		} else {
			plain = append(plain, of...)
		}
	}
	r.Goals = goals(plain, packed, again)
	r.Tables = []compare.Table{kinds(cs, here)}
	r.Charts = append(distanceCharts(cs, here), scatterChart(cs, r.Points))
	if ch, ok := curves(cs, here); ok {
		r.Charts = append(r.Charts, ch)
	}
	r.Notes = notes
	return r
}

// goals are what was to be reached, and the same of compressed images if some
// were.
func goals(plain, packed []compare.Point, again bool) (g []compare.Goal) {
	if len(plain) > 0 {
		g = append(g, compare.Share("WAL bytes per transaction: 90 % of intervals within 5 %", plain, 90, 0.05),
			compare.Share("WAL bytes per transaction: all intervals within 10 %", plain, 100, 0.10))
	}
	if len(packed) > 0 {
		g = append(g, compare.Share("WAL bytes per transaction with pglz compression: 90 % of intervals within 5 %", packed, 90, 0.05))
	}
	reached := "a second run of the smallest configuration wrote a different volume"
	if again {
		reached = "a second run of the smallest configuration wrote the same volume"
	}
	return append(g, compare.Goal{Text: "the same seed gives exactly the same WAL volume", Met: again, Reached: reached})
}

// points are the quantities of one interval.
func points(c *configuration, p part, v *checkpointInterval) []compare.Point {
	t, n := v.total(), float64(p.txns)
	point := func(what, column string, here int64) compare.Point {
		return compare.Point{Group: c.id, Case: fmt.Sprintf("interval %d", p.interval), What: what,
			There: p.row.Float(column) / n, Here: float64(here) / n}
	}
	return []compare.Point{
		point(bytesTxn, "stat_wal_bytes", t.Bytes()),
		point(recordsTxn, "stat_wal_records", t.Records),
		point(imagesTxn, "stat_wal_fpi", t.Images),
		point(pagesTxn, "distinct_pages_total", v.Pages),
	}
}

// kinds adds up the kinds of records over all intervals whose kinds were
// counted on the real server: the first and the last of each configuration.
func kinds(cs []*configuration, here map[string][]checkpointInterval) compare.Table {
	type both struct {
		there, here walSum
		equal, of   int
	}
	all := map[string]*both{}
	at := func(op string) *both {
		if all[op] == nil {
			all[op] = &both{}
		}
		return all[op]
	}
	rows := rmgrRows()
	for _, c := range cs {
		for _, v := range here[c.id] {
			there := rows[intervalKey(c.id, v.Number)]
			if there == nil {
				continue
			}
			ops := maps.Clone(there)
			maps.Copy(ops, v.Ops)
			for op := range ops { // each on its own
				b := at(op)
				b.there.add(there[op])
				b.here.add(v.Ops[op])
				b.of++
				if there[op] == v.Ops[op] {
					b.equal++
				}
			}
		}
	}
	t := compare.Table{
		Title: "WAL by record type, over the first and last interval of each configuration",
		Header: []string{"record", "count: PostgreSQL", "tornpage", "bytes: PostgreSQL", "tornpage",
			"image bytes: PostgreSQL", "tornpage", "exact intervals"},
		Right: []int{1, 2, 3, 4, 5, 6, 7},
	}
	num := func(n int64) string { return strconv.FormatInt(n, 10) }
	for _, op := range slices.Sorted(maps.Keys(all)) {
		b := all[op]
		t.Rows = append(t.Rows, []string{op, num(b.there.Records), num(b.here.Records), num(b.there.RecordBytes), num(b.here.RecordBytes),
			num(b.there.ImageBytes), num(b.here.ImageBytes), fmt.Sprintf("%d of %d", b.equal, b.of)})
	}
	return t
}

// scatterChart has a point an interval, a series a script.
func scatterChart(cs []*configuration, all []compare.Point) compare.Chart {
	ch := compare.Chart{Title: "WAL bytes per transaction, all intervals", X: measured.ServerName + ", bytes", Y: "tornpage, bytes", LogX: true, LogY: true, Equal: true}
	script := map[string]string{}
	for _, c := range cs {
		script[c.id] = scriptLabel(c.script)
		if !slices.ContainsFunc(ch.Series, func(s compare.Series) bool { return s.Name == script[c.id] }) {
			ch.Series = append(ch.Series, compare.Series{Name: script[c.id]})
		}
	}
	for _, p := range compare.Of(all, bytesTxn) {
		i := slices.IndexFunc(ch.Series, func(s compare.Series) bool { return s.Name == script[p.Group] })
		ch.Series[i].Points = append(ch.Series[i].Points, [2]float64{p.There, p.Here})
	}
	return ch
}

// curves are the bytes since a checkpoint, added up.
func curves(cs []*configuration, here map[string][]checkpointInterval) (compare.Chart, bool) {
	ch := compare.Chart{Title: "WAL since the checkpoint", X: "transactions since the checkpoint", Y: "WAL, MB", LogX: true, LogY: true}
	const mb = 1e6
	for _, c := range cs {
		if c.every != curve {
			continue
		}
		name := c.workloadLabel() + ", " + c.imageLabel()
		there, ours := compare.Series{Name: name + ", " + measured.ServerName, Line: true, Dashed: true}, compare.Series{Name: name + ", tornpage", Line: true}
		var a, b float64
		for i, p := range c.parts {
			t := here[c.id][i].total()
			a += p.row.Float("stat_wal_bytes") / mb
			b += float64(t.Bytes()) / mb
			x := float64(p.since + p.txns)
			there.Points = append(there.Points, [2]float64{x, a})
			ours.Points = append(ours.Points, [2]float64{x, b})
		}
		ch.Series = append(ch.Series, ours, there)
	}
	return ch, len(ch.Series) > 0
}

// notes are the mechanisms of what differs.
var notes = []string{
	"NEXTXID is a 30-byte record that only tornpage writes. It reserves 1,024 XIDs at a time; PostgreSQL recovers the next XID " +
		"from records and checkpoints.",
	"In the first interval PostgreSQL prunes one more page and logs one more image, for a catalog page. tornpage's catalog is one small table.",
	"PostgreSQL's background writer logs RUNNING_XACTS every 15 seconds. tornpage does not.",
	"With wal_compression = pglz, tornpage's images are up to 1 % smaller. The likely cause, not measured separately, is that its " +
		"XIDs, command IDs and LSNs are smaller and contain more zero bytes.",
}
