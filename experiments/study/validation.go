package study

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/validated"
	"tornpage/internal/format"
	"tornpage/model/estimate"
)

// regime groups the bottlenecks for which one comparison with a real server can speak.
func regime(bottleneck string) string {
	switch bottleneck {
	case estimate.CPU, estimate.Offered, estimate.ReadLatency:
		return bottleneck
	}
	return "commits"
}

func withinFactor(a, b, factor float64) bool { return a <= factor*b && b <= factor*a }

// likeness is a respect in which a comparison with a real server can resemble an arm.
type likeness struct {
	name  string
	holds func(*Arm, validated.Comparison) bool
}

// likenesses has the most important first.
var likenesses = []likeness{
	{"design", func(a *Arm, c validated.Comparison) bool { return c.Design == a.run.Scenario.Design().Name }},
	{"engine", func(_ *Arm, c validated.Comparison) bool { return !c.RatioOnly }},
	{"bottleneck", func(a *Arm, c validated.Comparison) bool { return regime(a.Bottleneck) == regime(c.Bottleneck) }},
	{"scale", func(a *Arm, c validated.Comparison) bool { return a.Scale > 1 == (c.Scale > 1) }},
	{"commit mode", func(a *Arm, c validated.Comparison) bool {
		return a.run.IsOn("synchronous-commit") && a.run.IsOn("standby.sync") == c.Standby
	}},
	{"workload", func(a *Arm, c validated.Comparison) bool { return c.Workload == a.run.Scenario.Workload().Name }},
	{"clients", func(a *Arm, c validated.Comparison) bool {
		return withinFactor(a.run.Number("clients"), float64(c.Clients), 2)
	}},
	{"speed", func(a *Arm, c validated.Comparison) bool {
		return withinFactor(a.Metrics[Throughput].Median, c.Throughput, 4)
	}},
	{"storage", func(a *Arm, c validated.Comparison) bool {
		return cmp.Or(a.run.Value("wal.compression"), "off") == c.Compression && a.hasPlainStorage()
	}},
	{"faults", func(a *Arm, _ validated.Comparison) bool { return !a.run.HasFaults() }},
}

// nearest returns the comparisons that resemble some arm most, and the respects in which they do not.
func nearest(arms []*Arm, all []validated.Comparison, respects []likeness) (cases []validated.Comparison, differences []string) {
	byArm := slices.Repeat([][]validated.Comparison{all}, len(arms))
	for _, l := range respects {
		for i, a := range arms {
			alike := slices.DeleteFunc(slices.Clone(byArm[i]), func(c validated.Comparison) bool { return !l.holds(a, c) })
			if len(alike) > 0 {
				byArm[i] = alike
			} else if !slices.Contains(differences, l.name) {
				differences = append(differences, l.name)
			}
		}
	}

	near := slices.Concat(byArm...)
	return slices.DeleteFunc(slices.Clone(all), func(c validated.Comparison) bool { return !slices.Contains(near, c) }), differences
}

// validation gives the error of the setups that are nearest to the arms, among those that were compared with a
// real server. A scaled-down study begins with those that were scaled down too. An estimate has its own sentence.
// brief has only the errors.
func (r *Result) validation(all []validated.Comparison) (text, brief string) {
	arms := r.armsWhere(func(a *Arm) bool { return len(a.Points) > 0 && a.Withheld[Throughput] == "" && a.wasCompared(all) })
	if r.Estimate != nil || r.withholds(Throughput) || len(arms) == 0 {
		return "", ""
	}

	designs, title := designsOf(arms), "Validation"
	all = slices.DeleteFunc(slices.Clone(all), func(c validated.Comparison) bool { return !slices.Contains(designs, c.Design) })
	if len(designs) < len(designsOf(r.Arms)) {
		title += " of " + format.List(designs)
	}

	// The clients of most scaled-down comparisons were paced, so those have no error of throughput.
	paced := func(c validated.Comparison) bool { return c.Scale > 0 && c.ThroughputError == 0 }
	scaled := slices.DeleteFunc(slices.Clone(all), func(c validated.Comparison) bool { return c.Scale <= 1 })
	decideVolume := slices.DeleteFunc(slices.Clone(likenesses), func(l likeness) bool { return l.name != "workload" && l.name != "storage" })

	text, brief = title+": ", "."
	if cases, _ := nearest(arms, scaled, decideVolume); r.plan.Scale > 1 && len(cases) > 0 && !r.withholds(WALBytes) {
		errors, source := describeComparisons(cases, "nearest scaled-down setup", func(c validated.Comparison) float64 { return c.WALError })
		text, brief = text+"WAL was off by "+errors+source+"; ", ", WAL by "+errors+"."
	}

	cases, differences := nearest(arms, slices.DeleteFunc(slices.Clone(all), paced), likenesses)
	figure := "throughput"
	if !slices.ContainsFunc(cases, func(c validated.Comparison) bool { return !c.RatioOnly }) {
		figure = "the throughput relative to no double-write buffer"
	}
	errors, source := describeComparisons(cases, "nearest setup", func(c validated.Comparison) float64 { return c.ThroughputError })
	text += figure + " was off by " + errors + source + "."
	if len(differences) > 0 {
		text += " This study differs in " + format.List(differences) + "."
	}
	return text, title + " on real servers: " + figure + " was off by " + errors + brief
}

// wasCompared reports whether the arm's design was ever compared with a real server.
func (a *Arm) wasCompared(all []validated.Comparison) bool {
	return slices.ContainsFunc(all, func(c validated.Comparison) bool { return c.Design == a.run.Scenario.Design().Name })
}

// uncompared names the designs for which no error is known, or returns "".
func (r *Result) uncompared(all []validated.Comparison) string {
	designs := designsOf(r.armsWhere(func(a *Arm) bool { return !a.wasCompared(all) }))
	if len(designs) == 0 {
		return ""
	}
	return "Never compared with a real server: " + format.List(designs) + "."
}

func designsOf(arms []*Arm) (names []string) {
	for _, a := range arms {
		if name := a.run.Scenario.Design().Name; !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// describeComparisons returns the range of their errors, and the words that say where those come from.
func describeComparisons(cases []validated.Comparison, setups string, errorOf func(validated.Comparison) float64) (errorRange, source string) {
	var errors []float64
	var servers []string
	blind := 0
	for _, c := range cases {
		errors, servers = append(errors, errorOf(c)), append(servers, c.Server+"'s")
		if c.Blind {
			blind++
		}
	}

	slices.Sort(servers)
	count := validated.CountSetups(cases)
	if count > 1 {
		setups = format.Plural(count, setups)
	}
	method := "not a blind test"
	if blind > 0 {
		method = fmt.Sprintf("%d of them in a blind test", blind)
	}
	if blind == count {
		method = "a blind test"
	}
	return describe.FormatRange(errors, formatError), fmt.Sprintf(" from %s in the %s (%s)", strings.Join(slices.Compact(servers), " or "), setups, method)
}

// extremeErrors gives the extreme errors of all setups, because similar ones are too few to bound them.
func (r *Result) extremeErrors(all []validated.Comparison) string {
	var throughput, p99 []float64
	for _, c := range all {
		if c.P99Error != 0 {
			throughput, p99 = append(throughput, c.ThroughputError), append(p99, c.P99Error)
		}
	}
	isCompared := slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.wasCompared(all) })
	if len(p99) == 0 || !isCompared || r.Estimate != nil || r.withholds(Throughput) {
		return ""
	}
	return fmt.Sprintf("Errors in all tests: throughput %s, p99 %s.",
		describe.FormatRange(throughput, formatError), describe.FormatRange(p99, formatError))
}

func formatError(fraction float64) string {
	return withSign(fraction, fmt.Sprintf("%.0f%%", math.Abs(100*fraction)))
}
