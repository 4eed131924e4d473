package hostdisk

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"os"
	"time"

	"tornpage/experiments/study/compare"
)

// Experiment is the comparison.
func Experiment() compare.Experiment {
	return compare.Experiment{
		Name:      "host-disk",
		Title:     "Simulated and real disk",
		Asks:      "How close is commit latency on a simulated disk to this machine's disk, which it was fitted to?",
		Compares:  "commit latency on this machine's disk and on a simulated disk fitted to it",
		UsefulFor: "how closely a simulated disk matches a real one at each percentile",
		Real:      true,
		Run:       study,
	}
}

// percentiles that are compared, in millionths.
var percentiles = [...]struct {
	name string
	ppm  int
}{{"p50", 500_000}, {"p95", 950_000}, {"p99", 990_000}, {"p99.9", 999_000}}

func study(ctx context.Context, job compare.Job) (*compare.Report, error) {
	z := whole
	if job.Short {
		z = short
	}
	job.Plan(2)
	dirs, err := findLayout(cmp.Or(job.Dir, os.TempDir()), job.WALDir)
	if err != nil {
		return nil, fmt.Errorf("%w; choose a writable directory with --dir or --wal-dir", err)
	}
	devices, err := measureHardware(ctx, dirs, 2*z.last)
	if err != nil {
		return nil, err
	}
	there, err := onThisMachine(dirs.walDir, z, job.Seed)
	if err != nil {
		return nil, err
	}
	job.Tell("this machine")
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	here, err := simulated(there, z, job.Seed)
	if err != nil {
		return nil, err
	}
	job.Tell("simulated")
	rep := report(job.Short, there, here)
	devices.describe(rep)
	return rep, nil
}

// report compares: There is this machine, Here the simulated one.
func report(short bool, f *found, here []clientRun) *compare.Report {
	rep := &compare.Report{Study: "host-disk", Short: short, Notes: notes}
	var of []compare.Point
	for i, r := range f.Runs {
		h := here[i]
		add := func(what string, there, here float64) {
			rep.Points = append(rep.Points, compare.Point{Group: "this machine", Case: fmt.Sprintf("%d clients", r.Clients), What: what, There: there, Here: here})
		}
		add("commits per flush", r.PerFlush, h.PerFlush)
		add("transactions/s", float64(len(r.Latency))/r.Seconds, float64(len(h.Latency))/h.Seconds)
		a, b := r.Latency.sorted(), h.Latency.sorted()
		for _, p := range percentiles {
			add("latency "+p.name+", ms", ms(a.at(p.ppm)), ms(b.at(p.ppm)))
			of = append(of, rep.Points[len(rep.Points)-1])
		}
		rep.Charts = append(rep.Charts, chart(r.Clients, a, b))
	}
	rep.Tables = append(rep.Tables, probed(f))
	worst, _ := compare.Worst(of)
	rep.Goals = append(rep.Goals, compare.Goal{Text: "the error of each commit latency percentile is reported", Met: len(of) > 0,
		Reached: fmt.Sprintf("%d percentiles, %d within 25 %%; worst ratio (%s %s): %.3f", len(of), compare.Within(of, 0.25), worst.Case, worst.What, worst.Ratio())})
	return rep
}

func ms(d time.Duration) float64 { return float64(d) / 1e6 }

// probed shows what was timed.
func probed(f *found) compare.Table {
	t := compare.Table{Title: "Measured times used to fit the simulated machine, µs", Header: []string{"what", "calls", "p50", "p90", "p99", "p99.9", "max"}, Right: []int{1, 2, 3, 4, 5, 6}}
	for _, k := range []struct {
		name string
		of   times
	}{{"8 KiB write", f.Write}, {"fsync", f.Sync}, {"cached 8 KiB read", f.Read}, {"transaction without fsync", f.Async}} {
		s := k.of.sorted()
		row := []string{k.name, fmt.Sprint(len(s))}
		for _, ppm := range []int{500_000, 900_000, 990_000, 999_000, 1_000_000} {
			row = append(row, fmt.Sprintf("%.1f", float64(s.at(ppm))/1e3))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// chart is the latency by percentile.
func chart(clients int, there, here times) compare.Chart {
	c := compare.Chart{Title: fmt.Sprintf("Commit latency, %d clients", clients), X: "tail: 1 in N commits is slower", Y: "ms", LogX: true, LogY: true}
	for _, s := range []struct {
		name string
		of   times
	}{{"this machine", there}, {"simulated", here}} {
		line := compare.Series{Name: s.name, Line: true}
		for n := 2.0; n <= float64(len(s.of)); n *= 2 {
			line.Points = append(line.Points, [2]float64{n, math.Max(ms(s.of.at(int(1e6*(1-1/n)))), 1e-6)})
		}
		c.Series = append(c.Series, line)
	}
	return c
}

// notes are what a difference comes from.
var notes = []string{
	"The simulated disk draws each fsync time independently from the measured quantiles. Real slow fsyncs come in bursts, so the " +
		"tail differs more than the median.",
	"On the real machine, file calls run on worker threads whose wake-up time depends on other activity, which differs between the" +
		" probe and the workload.",
	"CPU cost is fitted to one client without fsync. The simulated machine has one core; the real process uses a second for file calls.",
}
