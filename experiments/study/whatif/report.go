package whatif

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/report"
	"tornpage/internal/format"
)

var safety = []string{
	"full_page_writes=off is safe only if recovery can never read a half-written page: on storage that rebuilds pages from WAL " +
		"(Neon, Lakebase, Aurora), or that writes 8 KiB atomically. Every standby needs the same guarantee. " +
		"ZFS with a recordsize of at least 8 KiB is widely relied on for this, but does not guarantee it.",
	"On ext4, XFS or NTFS over ordinary disks or cloud volumes, full_page_writes=off can corrupt data: a power failure or kernel crash can tear a page, " +
		"and redo cannot repair it. Checksums only detect the damage. Compression and longer checkpoint intervals are safe everywhere; they cost CPU and recovery time.",
	"With full_page_writes=off, base backups from a standby stop working, even on such storage. " +
		"PostgreSQL's manual also requires full-page writes for pg_rewind, so after a failover plan for a new base backup of the old primary.",
}

func size(n int64) string                 { return humanize.IBytes(uint64(max(0, n))) }
func (r *Result) percent(n int64) float64 { return 100 * float64(n) / float64(r.WALBytes) }

// Headline describes the input in two sentences, followed by the findings.
func (r *Result) Headline() string {
	server := "PostgreSQL"
	if r.Version != 0 {
		server = fmt.Sprint(server, " ", r.Version)
	}
	last := r.LastLSN
	if r.Timeline > 1 {
		last = fmt.Sprint(last, " on timeline ", r.Timeline)
	}
	headline := fmt.Sprintf("%s WAL from %s to %s: %s records, %s bytes, %s pages, %s. Full-page images (FPI) are %s bytes, or %.1f%%.",
		server, r.FirstLSN, last, format.Count(r.Records), format.Count(r.WALBytes), format.Count(r.Pages),
		format.Plural(r.Cycles, "checkpoint cycle"), format.Count(r.FPIBytes), r.percent(r.FPIBytes))
	return strings.Join(append([]string{headline}, r.Findings...), " ")
}

// Tables returns the predictions, the activity over time, the top record types and relations, and the delta chains.
func (r *Result) Tables(top int) []compare.Table {
	predicted := compare.Table{Title: "Predicted WAL volume", Header: []string{"setting", "WAL bytes", "change", "low", "high"}, Right: []int{1, 2, 3, 4},
		Rows: [][]string{{"as captured", format.Count(r.WALBytes), "", "", ""}}}
	for _, p := range r.Predictions {
		row := []string{p.Setting, "unknown", "", format.Count(p.Low), format.Count(p.High)}
		if p.WALBytes != 0 {
			row[1], row[2] = format.Count(p.WALBytes), fmt.Sprintf("%+.1f%%", r.percent(p.WALBytes)-100)
		}
		predicted.Rows = append(predicted.Rows, row)
	}
	chains := compare.Table{Title: "Delta chains on a page server (records replayed per page read)",
		Header: []string{"images", "mean", "p99", "max", "images built", "their size"}, Right: []int{1, 2, 3, 4, 5}}
	for _, c := range r.Chains {
		name := "as captured"
		if c.Threshold > 0 {
			name = fmt.Sprintf("FPW off, pushdown K=%d", c.Threshold)
		} else if c.FPWOff {
			name = "FPW off, no pushdown"
		}
		chains.Rows = append(chains.Rows, []string{name, fmt.Sprintf("%.1f", c.Mean), format.Count(int64(c.P99)), format.Count(c.Max), format.Count(c.Images), size(c.ImageBytes)})
	}
	return []compare.Table{predicted, r.Activity.table(), r.shareTable("record type", r.Types, top), r.shareTable("relation", r.Relations, top), chains}
}

func (r *Result) shareTable(by string, shares []Share, top int) compare.Table {
	if len(shares)-1 > top {
		others := Share{Name: fmt.Sprintf("(%d others)", len(shares)-top)}
		for _, s := range shares[top:] {
			others.add(s.Volume)
		}
		shares = append(shares[:top:top], others)
	}
	t := compare.Table{Title: "WAL by " + by, Header: []string{by, "records", "WAL bytes", "FPI bytes", "share", ""}, Right: []int{1, 2, 3, 4}}
	for _, s := range shares {
		share := r.percent(s.WALBytes)
		t.Rows = append(t.Rows, []string{s.Name, format.Count(s.Records), format.Count(s.WALBytes), format.Count(s.FPIBytes),
			fmt.Sprintf("%.1f%%", share), format.Bar("█", share, 100, 20)})
	}
	return t
}

// Notes explains the ranges and says when FPW off is safe.
func (r *Result) Notes() (notes []string) {
	for _, p := range r.Predictions {
		for _, why := range p.Why {
			if !slices.Contains(notes, why) {
				notes = append(notes, why)
			}
		}
	}
	notes = append(notes, "Relations are tablespace/database/filenode. In that database, SELECT pg_filenode_relation(tablespace, filenode) gives the name.")
	return append(notes, r.Safety...)
}

// Page returns the HTML report. command is the command line that reproduces it.
func (r *Result) Page(command string, top int) report.Page {
	tables := r.Tables(top)
	return report.Page{
		Title: "What if: WAL volume under other settings", Lead: r.Headline(), Good: true, Summary: tables[0],
		Verdict: fmt.Sprintf("With full_page_writes=off this workload would write %.1f%% less WAL. That is safe only on storage that cannot tear a page, and it rules out backups from a standby and the supported use of pg_rewind.",
			100-r.percent(r.WALBytesFPWOff)),
		Parts: []report.Part{{
			Study:   compare.Experiment{Name: "whatif", Title: "Details", Asks: "Where does the WAL go, and what would reads cost without full-page images?"},
			Report:  &compare.Report{Tables: tables[1:], Charts: r.charts(), Notes: slices.Concat(r.Warnings, r.Notes())},
			Command: command,
		}},
		Foot: "Byte counts are sums of record lengths, as in pg_waldump --stats.",
	}
}

func (r *Result) charts() []compare.Chart {
	const mib = 1 << 20
	spacing := compare.Series{Name: "predicted", Line: true, Points: [][2]float64{{1, float64(r.WALBytes) / mib}}}
	for i, p := range r.Predictions[len(r.Predictions)-len(checkpointFactors):] {
		if i == 0 || checkpointFactors[i] <= r.Cycles {
			spacing.Points = append(spacing.Points, [2]float64{float64(checkpointFactors[i]), float64(p.WALBytes) / mib})
		}
	}
	off, longest := float64(r.WALBytesFPWOff)/mib, spacing.Points[len(spacing.Points)-1][0]
	tradeoff := compare.Series{Name: "FPW off, one point per threshold K", Line: true}
	for _, c := range r.Chains[1:] {
		tradeoff.Points = append(tradeoff.Points, [2]float64{c.Mean, float64(c.ImageBytes) / mib})
	}
	slices.SortFunc(tradeoff.Points, func(a, b [2]float64) int { return cmp.Compare(a[0], b[0]) })
	return []compare.Chart{
		{Title: "WAL volume by checkpoint interval", X: "interval, relative to the input", Y: "WAL (MiB)", Series: []compare.Series{
			spacing, {Name: "full_page_writes=off", Line: true, Dashed: true, Points: [][2]float64{{1, off}, {longest, off}}}}},
		{Title: "Image cost against read cost", X: "mean delta chain (records)", Y: "page images (MiB)", LogX: true, Series: []compare.Series{
			tradeoff, {Name: "as captured: images in the WAL", Points: [][2]float64{{r.Chains[0].Mean, float64(r.FPIBytes) / mib}}}}},
	}
}
