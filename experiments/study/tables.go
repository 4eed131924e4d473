package study

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"tornpage/experiments"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/internal/plan"
	"tornpage/experiments/study/stats"
	"tornpage/faults"
	"tornpage/internal/format"
)

func formatWait(event string, share float64) string {
	if event == "" {
		return "-"
	}
	return fmt.Sprintf("%s %.0f%%", event, 100*share)
}

// Rows returns the point's main figures as pairs of label and text.
func (p *Point) Rows() (rows [][2]string) {
	for _, m := range slices.Concat(speedMetrics, costMetrics, prototypeMetrics(p)) {
		if v, ok := p.Metrics[m.Key]; ok {
			rows = append(rows, [2]string{m.Name, formatQuantity(stats.Estimate{Median: v}, m.Unit)})
		}
	}
	for _, capability := range p.Lost {
		rows = append(rows, [2]string{"a wrapper loses", capability})
	}
	event, share := topWait(p)
	if plan, err := faults.Parse("plan", p.Plan); err == nil {
		sc, _ := experiments.Find(plan.Scenario) // an unknown scenario has no labels
		event = sc.Design().WaitLabels.Label(event)
	}
	return append(rows, [2]string{"top wait event", formatWait(event, share)})
}

// Tables returns tables with one row per arm: speed, cost, bottleneck, checkpoints, page
// reconstruction, the study's own metrics and, after crash trials, risk.
// With a Baseline, its table comes first.
func (r *Result) Tables() []compare.Table {
	switch {
	case r.Baseline == nil:
		return r.armTables()
	case len(r.fullLoad) > 0 && !r.withholds(Throughput):
		return append([]compare.Table{r.baselineTable(), r.capacityTable()}, r.armTables()...)
	}
	return append([]compare.Table{r.baselineTable()}, r.armTables()...)
}

func (r *Result) armTables() []compare.Table {
	if r.Estimate != nil && r.study.Crashes > 0 {
		return append(r.estimateTables(), r.riskTable())
	} else if r.Estimate != nil {
		return r.estimateTables()
	}
	cost := r.Table("Cost", slices.DeleteFunc(slices.Clone(costMetrics), func(m Metric) bool {
		return (m.Key == LostCommits || m.Key == DiskSpace) && !r.has(m.Key) || r.withholds(m.Key)
	})...)
	speed := r.Table("Throughput and latency", r.measured(speedMetrics)...)
	if r.fixedRate {
		speed = r.Table("Latency", r.measured(latencyMetrics)...)
	}
	tables := []compare.Table{speed, cost, r.bottleneckTable()}
	tables = append(tables, r.storageTables()...)
	if r.withholds(Throughput) {
		tables = []compare.Table{cost}
	}
	if r.showsCheckpoints() {
		tables = append(tables, r.Table("Achieved checkpoint cycles", checkpointMetrics...))
	}
	if r.has(hotChainP50) {
		tables = append(tables, r.Table("Page reconstruction", r.measured(reconstructionMetrics)...))
	}
	if own := r.measured(r.ownMetrics()); len(own) > 0 {
		tables = append(tables, r.Table("Other metrics", own...))
	}
	if r.study.Crashes > 0 {
		tables = append(tables, r.riskTable())
	}
	return tables
}

// measured returns those of the metrics that have a name and a value in some arm, and are not withheld.
func (r *Result) measured(metrics []Metric) []Metric {
	return slices.DeleteFunc(slices.Clone(metrics), func(m Metric) bool { return !r.shows(m) })
}

func (r *Result) shows(m Metric) bool { return m.Name != "" && r.has(m.Key) && !r.withholds(m.Key) }

func (r *Result) has(key string) bool {
	return slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.Metrics[key].N > 0 })
}

// Table returns one row per arm and one column per metric.
func (r *Result) Table(title string, metrics ...Metric) compare.Table {
	t := r.newTable(title)
	for _, m := range metrics {
		header, cellUnit := r.columnHeader(m)
		r.addColumn(&t, header, func(a *Arm) string {
			s := a.Metrics[m.Key]
			cell := formatCell(s.Estimate, cellUnit)
			if text := a.inPlaceOfFigure(m.Key); text != "" {
				return text
			} else if seeds := a.fewerSeeds(m.Key); seeds != "" {
				cell += " (" + seeds + ")"
			}
			if s.Difference != nil {
				difference := formatDifference(s, cellUnit)
				if s.Difference.N == 1 && difference != "same" && !a.differs(r.referenceOf(a), m.Key) {
					difference = "~" + difference
				}
				cell += "\n" + cmp.Or(r.rangeOfChange(a, m.Key), difference)
			}
			return cell
		})
	}
	return t
}

// columnHeader puts a metric's unit into the header, unless some figure is better read in a larger one. The cells then need it.
func (r *Result) columnHeader(m Metric) (header, cellUnit string) {
	for _, a := range r.Arms {
		if _, unit := inNaturalUnit(a.Metrics[m.Key].Estimate, m.Unit); unit != m.Unit {
			return m.Name + "\n", m.Unit
		}
	}
	return m.Name + "\n" + m.Unit, ""
}

// inPlaceOfFigure returns what tables say if a metric has no single figure, and otherwise "".
func (a *Arm) inPlaceOfFigure(key string) string {
	switch {
	case a.Withheld[key] != "":
		return "withheld"
	case key == Recovery && (a.failedRecovery() != "" || a.Metrics[key].N == 0 && len(a.Points) > 0):
		return cmp.Or(a.failedRecovery(), "refused")
	case a.Metrics[key].N == 0:
		return "-"
	case a.isUnbounded(key):
		return "unbounded"
	}
	return a.cliffCell(key)
}

func (r *Result) riskTable() compare.Table {
	t := r.newTable("Risk: outcomes of crash trials (95% interval of the probability)")
	r.addColumn(&t, "trials", func(a *Arm) string { return strconv.Itoa(len(a.trials)) })
	for _, o := range r.outcomes() {
		r.addColumn(&t, strings.ReplaceAll(o.label(), " ", "\n"), func(a *Arm) string {
			switch {
			case a.Risk == nil:
				return "-"
			case o == Intact || o == Repaired || o == RolledBack:
				return strconv.Itoa(a.Risk.Outcomes[o].Count)
			case !a.Risk.Tested:
				return "not tested"
			}
			count := a.Risk.Outcomes[o].Count
			low, high := stats.Proportion(count, a.Risk.PowerCuts) // Outcomes lacks a rare one that only other arms had
			return fmt.Sprintf("%d\n%s-%s%%", count, FormatNumber(100*low), FormatNumber(100*high))
		})
	}
	r.addColumn(&t, "verdict of\nall runs", func(a *Arm) string { return a.Verdict.Text })
	return t
}

// newTable starts a table with the columns that identify the arms.
func (r *Result) newTable(title string) compare.Table {
	t := compare.Table{Title: title}
	for _, f := range r.study.Factors {
		t.Header = append(t.Header, f.Name)
	}
	for _, a := range r.Arms {
		t.Rows = append(t.Rows, r.labels(a))
	}
	return t
}

func (r *Result) addColumn(t *compare.Table, header string, cell func(*Arm) string) {
	t.Right, t.Header = append(t.Right, len(t.Header)), append(t.Header, header)
	for i, a := range r.Arms {
		t.Rows[i] = append(t.Rows[i], cell(a))
	}
}

// Notes explains how to read the tables, and what the figures rest on.
func (r *Result) Notes() (notes []string) {
	if r.Estimate != nil {
		notes = r.estimateNotes()
	} else {
		notes = r.simulationNotes()
	}
	if r.study.Crashes > 0 {
		notes = append(notes, "Power cuts and kills strike small, fully checked runs that write pages and checkpoint constantly, whatever the arm's "+
			"checkpoint distance, and aim at pages in flight; intact means that no page was torn. "+
			"The counts compare arms under stress and are not production failure rates.")
	}
	return append(notes, "Times are simulated. CPU and disk costs are calibrated on one core of one PostgreSQL server, and network "+
		"latencies are typical values, not measurements. Trust ratios more than absolute figures.")
}

func (r *Result) simulationNotes() []string {
	legend := fmt.Sprintf("Values are medians of %d seeds ± the 95%% confidence interval.", r.Seeds)
	if r.Seeds == 1 {
		legend = "Values are from one seed, so there are no confidence intervals."
	}
	if len(r.Arms) > 1 {
		reference := "the first arm"
		if r.study.crossesOptions() {
			reference = r.nameReference()
		}
		legend += " Below each is its change from " + reference + "; ~ marks one that may be noise."
	}
	notes := []string{legend}
	if r.has(Throughput) && !r.has(PageReadP50) {
		notes = append(notes, "There is no page read latency because no read missed the buffer pool; lower pool.pages to measure it.")
	}
	notes = append(notes, r.designNotes(r.Arms)...)
	if slices.ContainsFunc(r.study.Faults, func(s faults.Step) bool { return strings.HasSuffix(plan.FaultText(s), "zone a down") }) {
		notes = append(notes, "Zone a holds the first writer and, unless client.zone says otherwise, the clients. To lose only storage, take zone b or c down.")
	}
	if r.plan.Scale > 1 {
		notes = append(notes, "Recovery times, checkpoint cycles and, without faults, the time axes of charts are multiplied back by the scale factor. Replay lag is not.")
	}
	return notes
}

// designNotes returns what the designs of some arms say about their own figures.
func (r *Result) designNotes(arms []*Arm) (notes []string) {
	for _, a := range arms {
		for _, n := range a.run.Scenario.Design().Notes {
			if !n.OnFailover && (n.Metric == "" || r.has(n.Metric)) && !slices.Contains(notes, n.Text) {
				notes = append(notes, n.Text)
			}
		}
	}
	return notes
}

// Describe summarises the setup in one line.
func (r *Result) Describe() string {
	var windows []string
	for _, a := range r.Arms {
		if window := a.measuredTime(); !slices.Contains(windows, window) {
			windows = append(windows, window)
		}
	}
	text := fmt.Sprintf("%s: %s, %s each, measured for %s of simulated time", r.Scenario,
		format.Plural(len(r.Arms), "arm"), format.Plural(r.Seeds, "seed"), strings.Join(windows, " / "))
	if r.Estimate != nil {
		text = r.describeEstimate(windows)
	}
	for _, kv := range r.study.Settings {
		if kv.Key != "duration" && !r.study.Server.file().Has(kv) {
			text += ", " + kv.Key + "=" + kv.Value
		}
	}
	for _, step := range r.study.Faults {
		text += "; " + plan.FaultText(step)
	}
	return text
}

// DescribeRuns says in one sentence what the study's runs were for.
func (r *Result) DescribeRuns() string {
	var phrases []string
	for _, c := range r.Runs {
		phrases = append(phrases, fmt.Sprint(c.Runs, " ", c.Purpose))
	}
	return "Runs: " + format.List(phrases) + "."
}
