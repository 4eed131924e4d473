package rig

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"tornpage/experiments/evidence/fidelity/agreement"
	"tornpage/experiments/evidence/fidelity/rig/rigcase"
	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/validated"
)

// The compared quantities.
const (
	throughput   = "throughput, txn/s"
	latency      = "p99 latency, ms"
	walVolume    = "WAL bytes per transaction"
	ratio        = "throughput ratio"
	mariadbRatio = "MariaDB's throughput ratio"
	recoveryTime = "recovery time, s"
)

// How far the runs of a case may differ for the figure to count.
const throughputSpread, latencySpread = 0.10, 0.25

// pair is two setups that differ in one key.
type pair struct {
	first, second *setup
	key           string
}

func (p pair) change() string {
	value := func(s *setup) string {
		if text := s.Value(p.key); text != "" {
			return text
		}
		return "default"
	}
	return fmt.Sprintf("%s: %s / %s", p.key, value(p.second), value(p.first))
}

func (p pair) isMeasured() bool { return len(p.first.throughput) > 0 && len(p.second.throughput) > 0 }

func (p pair) counts() bool {
	return p.first.throughput.agree(throughputSpread) && p.second.throughput.agree(throughputSpread)
}

func (p pair) measuredRatio() float64 { return p.second.throughput.mean() / p.first.throughput.mean() }

func (p pair) simulatedRatio() float64 {
	return p.second.simulated(study.Throughput) / p.first.simulated(study.Throughput)
}

// pairs returns the pairs of setups that differ in one key, in the order of the setups.
// A double-write buffer is always compared as on / off.
func (all setups) pairs() (pairs []pair) {
	for i, first := range all {
		for _, second := range all[i+1:] {
			keys := first.DifferentKeys(&second.Case)
			switch {
			case len(keys) != 1 || first.Replay: // its primary is paced
			case first.design() == "doublewrite" && second.design() == "local":
				pairs = append(pairs, pair{second, first, keys[0]})
			default:
				pairs = append(pairs, pair{first, second, keys[0]})
			}
		}
	}
	return pairs
}

// points returns the figures that count.
func (all setups) points() (points []compare.Point) {
	for _, s := range all {
		add := func(what string, measured samples, metric string) {
			points = append(points, compare.Point{Group: s.name(), What: what, There: measured.mean(), Here: s.simulated(metric)})
		}
		if s.recovery.agree(latencySpread) {
			point := compare.Point{Group: s.name(), What: recoveryTime, There: s.recovery.mean(), Here: s.simulatedRecovery()}
			points = append(points, point)
		}
		if s.replayed.agree(latencySpread) {
			add(replayRate, s.replayed, study.ReplayRate)
		}
		if s.Server != rigcase.Postgres || s.Replay || !s.throughput.agree(throughputSpread) {
			continue
		}
		add(throughput, s.throughput, study.Throughput)
		if s.p99.agree(latencySpread) {
			add(latency, s.p99, study.TxnP99)
		}
		if len(s.walBytes) > 0 {
			add(walVolume, s.walBytes, study.WALBytes)
		}
	}
	for _, p := range all.pairs() {
		what := ratio
		if p.first.Server == rigcase.MariaDB {
			what = mariadbRatio
		}
		if p.counts() {
			points = append(points, compare.Point{
				Group: p.first.name(), Case: p.change(), What: what, There: p.measuredRatio(), Here: p.simulatedRatio(),
			})
		}
	}
	return points
}

func (all setups) report(short, recorded bool) *compare.Report {
	r := &compare.Report{Study: studyName, Short: short, Points: all.points(), Tables: all.tables()}
	agreement.AddGoal(r, throughput, 15)
	agreement.AddGoal(r, ratio, 15)
	agreement.AddGoal(r, latency, 40)
	agreement.AddGoal(r, mariadbRatio, 25)
	agreement.AddGoal(r, recoveryTime, 20)
	agreement.AddGoal(r, replayRate, 25)
	if replays := all.replayTable(); len(replays.Rows) > 0 {
		r.Tables = append(r.Tables, replays)
	}
	if recoveries := all.recoveryTable(); len(recoveries.Rows) > 0 {
		r.Tables = append(r.Tables, recoveries)
	}
	r.Notes = []string{
		"Cases are the rig's arguments. The other keys have their defaults: " + rigcase.Defaults + ".",
		fmt.Sprintf("A figure in parentheses does not count for the goals. Either its runs differ by more than %.0f%% (throughput) "+
			"or %.0f%% (p99 and recovery), or it is MariaDB's, another engine, of which only ratios count.",
			100*throughputSpread, 100*latencySpread),
	}
	for i, s := range all {
		if s.busy {
			r.Notes = append(r.Notes, fmt.Sprintf("Case %d was measured with less than %g idle cores, so waits for a CPU distort it.",
				i+1, rigcase.MinIdleCores))
		}
	}
	if len(r.Points) == 0 {
		r.Notes = append(r.Notes, "No figure was compared with a measurement. A cell that starts with \"- /\" is a prediction.")
	}
	if recorded {
		r.Notes = append(r.Notes, "No constant was fitted to these results, but they were used to find defects in the model. "+
			"To test it on new cases, use --set predict='KEY=VALUE ...', run the rig, and then use --set results=FILE.")
	}
	return r
}

func (all setups) tables() []compare.Table {
	const title = "measured / tornpage, and the error"
	cases := compare.Table{
		Title: "Cases: " + title, Header: []string{"#", "txn/s", "p99 ms", "WAL bytes/txn"}, Right: []int{0, 1, 2, 3},
	}
	names := compare.Table{Title: "Cases", Header: []string{"#", "arguments of the rig"}, Right: []int{0}}
	numbers := map[*setup]string{}
	for i, s := range all {
		numbers[s] = fmt.Sprint(i + 1)
		counts := s.Server == rigcase.Postgres && s.throughput.agree(throughputSpread)
		names.Rows = append(names.Rows, []string{numbers[s], s.name()})
		cases.Rows = append(cases.Rows, []string{
			numbers[s],
			cell("%.1f", s.throughput, s.simulated(study.Throughput), counts),
			cell("%.0f", s.p99, s.simulated(study.TxnP99), counts && s.p99.agree(latencySpread)),
			cell("%.0f", s.walBytes, s.simulated(study.WALBytes), counts),
		})
	}
	ratios := compare.Table{Title: "Throughput ratios: " + title, Header: []string{"cases", "change", "ratio"}, Right: []int{0, 2}}
	for _, p := range all.pairs() {
		var measured samples
		if p.isMeasured() {
			measured = samples{p.measuredRatio()}
		}
		ratios.Rows = append(ratios.Rows, []string{
			numbers[p.second] + " / " + numbers[p.first], p.change(), cell("%.2f", measured, p.simulatedRatio(), p.counts()),
		})
	}
	if len(ratios.Rows) == 0 {
		return []compare.Table{names, cases}
	}
	return []compare.Table{names, cases, ratios}
}

func (s *setup) simulatedRecovery() float64 { return s.simulated(study.Recovery) / 1000 }

// recoveryTable has the cases that end with a crash.
func (all setups) recoveryTable() compare.Table {
	t := compare.Table{Title: "Recovery: measured / tornpage, and the error", Header: []string{"#", "seconds"}, Right: []int{0, 1}}
	for i, s := range all {
		if s.Crash {
			seconds := cell("%.1f", s.recovery, s.simulatedRecovery(), s.recovery.agree(latencySpread))
			t.Rows = append(t.Rows, []string{fmt.Sprint(i + 1), seconds})
		}
	}
	return t
}

// cell formats a measured and a simulated figure. Without a measurement it is a prediction.
func cell(format string, measured samples, simulated float64, counts bool) string {
	if len(measured) == 0 {
		return fmt.Sprintf("- / "+format, simulated)
	}
	both := fmt.Sprintf(format+" / "+format, measured.mean(), simulated)
	if !counts {
		return "(" + both + ")"
	}
	return both + strings.Replace(fmt.Sprintf(" %+.0f%%", 100*(simulated/measured.mean()-1)), "-0%", "+0%", 1)
}

// Comparisons simulates the recorded cases, those of the blind test included, and returns their errors.
func Comparisons(ctx context.Context, job compare.Job) (list []validated.Comparison, err error) {
	var all setups
	err = all.addResults("recorded results", measured.RigResults)
	err = errors.Join(err, all.addResults("blind results", measured.RigBlindResults))
	if err == nil {
		all, err = all.simulate(ctx, job)
	}
	if err != nil {
		return nil, err
	}
	for _, s := range all {
		if s.Server == rigcase.Postgres && s.throughput.agree(throughputSpread) {
			c := s.describe()
			c.FullPageWrites, c.Compression = !isOff(s.Value("full_page_writes")), s.Value("wal_compression")
			c.ThroughputError = validated.Error(s.throughput.mean(), s.simulated(study.Throughput))
			c.P99Error = validated.Error(s.p99.mean(), s.simulated(study.TxnP99))
			list = append(list, c)
		}
	}
	for _, p := range all.pairs() {
		if p.key == "innodb_doublewrite" && p.counts() {
			c := p.second.describe()
			c.Server, c.RatioOnly = "MariaDB", true
			c.ThroughputError = validated.Error(p.measuredRatio(), p.simulatedRatio())
			list = append(list, c)
		}
	}
	return list, nil
}

func (s *setup) describe() validated.Comparison {
	return validated.Comparison{
		Experiment: studyName, Case: s.name(), Server: "PostgreSQL",
		Design: s.design(), Workload: s.Workload, Layout: s.Disks, Standby: s.HasStandby(), Compression: "off",
		Clients: s.Clients, EmulatedDisk: true, Bottleneck: s.simulation.Bottleneck,
		Throughput: float64(int(10*s.throughput.mean())) / 10,
	}
}
