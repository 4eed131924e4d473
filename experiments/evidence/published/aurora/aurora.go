package aurora

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/stats"
)

// Aurora returns the experiment that tests the figures of AWS's slides on Aurora PostgreSQL.
func Aurora() compare.Experiment {
	return compare.Experiment{
		Name: "aurora", Title: "Aurora: quorum storage compared with PostgreSQL on EBS",
		Asks:      "Which of Aurora's published advantages follow from sending only WAL to a quorum?",
		Against:   "the first configuration of each part",
		Compares:  "throughput, load time, latency, recovery, failover, traffic, replicas and durability",
		UsefulFor: "what quorum storage gains over checkpoints and full-page writes",
		Run:       runAurora, Claims: auroraClaims(),
	}
}

// estimates holds measured values by claim name, without claimPrefix.
type estimates map[string]stats.Estimate

const claimPrefix = "aurora-"

func (e estimates) copyTo(claims map[string]stats.Estimate) {
	for name, value := range e {
		claims[claimPrefix+name] = value
	}
}

// part is one study within the experiment. No part's name contains another's.
type part struct {
	study.Study
	name     string
	shown    []study.Metric // in its table; the first also in a chart
	evaluate func(*study.Result) estimates
	details  func(*study.Result, *compare.Report) // optional
	double   bool                                 // it repeats a part at twice the scale
	variant  string                               // the label of the variant with which it repeats a part
}

// auroraParts returns the parts that a job selects, and the names of all.
func auroraParts(job compare.Job) (parts []part, names []string) {
	z := scale(2)
	if job.Short {
		z = 1
	}
	parts = append(z.parts(job.Short), failoverPart())
	for _, p := range parts {
		names = append(names, p.name)
	}
	if job.Costs == nil {
		for _, p := range (2 * z).parts(job.Short) {
			p.Seeds, p.double = 1, true
			parts = append(parts, p)
		}
	}
	if !job.Short {
		for _, v := range append(slices.Clone(plausibleVariants), fpwOff) {
			changed := assumedSetup(z)
			v.change(&changed)
			for _, p := range changed.benchmarks() {
				isSkipped := p.name == fullSize+errorsCase || p.name == recoveryCase && v.label == fpwOff.label
				if p.Seeds, p.variant = 1, v.label; !isSkipped {
					parts = append(parts, p)
				}
			}
		}
	}
	return slices.DeleteFunc(parts, func(p part) bool { return !job.Selects(p.name) }), append(names, durabilityCase)
}

func runAurora(ctx context.Context, job compare.Job) (*compare.Report, error) {
	parts, names := auroraParts(job)
	if !slices.ContainsFunc(names, job.Selects) {
		return nil, fmt.Errorf("no case matches %q. Available: %s", job.Only, strings.Join(names, ", "))
	}
	runs := 0
	for _, p := range parts {
		runs += p.Runs()
	}
	job.Plan(runs)
	job.Planned = nil
	job.Journal = cmp.Or(job.Journal, &resume.Journal{}) // a variant shares the runs that it does not change

	report := &compare.Report{Claims: estimates{}, DoubleScale: estimates{}, Notes: []string{machineScaling}}
	variants, limits := map[string]estimates{}, newLimitsTable()
	for _, p := range parts {
		r, err := p.run(ctx, job)
		switch {
		case err != nil:
			return nil, fmt.Errorf("%s: %w", strings.TrimSpace(p.name+" "+p.variant), err)
		case p.variant == "":
			p.addTo(r, report)
			if name, isThroughput := strings.CutPrefix(p.name, fullSize); isThroughput && !p.double {
				addLimits(&limits, name, r)
			}
		case variants[p.variant] == nil:
			variants[p.variant] = p.evaluate(r)
		default:
			maps.Copy(variants[p.variant], p.evaluate(r))
		}
	}

	if len(limits.Rows) > 0 {
		report.ClaimTables = append(report.ClaimTables, limits)
	}
	if len(variants) > 0 {
		table := rangeTable(report.Claims, variants)
		report.Tables, report.ClaimTables = append(report.Tables, table), append(report.ClaimTables, table)
	}
	if runs > 0 {
		report.Goals = append(report.Goals, compare.Goal{Text: "no run fails a check", Reached: fmt.Sprint(runs, " runs"), Met: true})
	}
	if job.Selects(durabilityCase) {
		return report, addDurability(ctx, job, report)
	}
	return report, nil
}

// run measures the part. A failed check is an error, because its figures would mean nothing.
func (p part) run(ctx context.Context, job compare.Job) (*study.Result, error) {
	r, err := p.RunJob(ctx, job)
	if err == nil && slices.ContainsFunc(r.Arms, func(a *study.Arm) bool { return a.FailedPoints() > 0 }) {
		err = fmt.Errorf("a check failed: %s", strings.Join(r.Warnings, "\n"))
	}
	return r, err
}

// addTo adds the part's table, charts and figures to a report.
func (p part) addTo(r *study.Result, report *compare.Report) {
	p.name = strings.TrimPrefix(p.name, fullSize)
	table := r.Table(p.name, p.shown...)
	table.Header = append(table.Header, "bottleneck")
	for i, a := range r.Arms {
		table.Rows[i] = append(table.Rows[i], a.Bottleneck)
	}
	if p.double {
		table.Title += ", at twice the scale"
		p.evaluate(r).copyTo(report.DoubleScale)
	} else {
		chart := r.Chart(p.shown[0])
		chart.Title += ": " + p.name
		report.Charts, report.Points = append(report.Charts, chart), append(report.Points, r.Report().Points...)
		p.evaluate(r).copyTo(report.Claims)
		if p.details != nil {
			p.details(r, report)
		}
	}
	report.Tables = append(report.Tables, table)
}
