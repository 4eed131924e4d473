package validate_test

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"runtime/debug"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/evidence/fidelity/agreement"
	"tornpage/experiments/evidence/validate"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/validated"
)

// knownMiss is a goal that the simulator is known to miss, and the size of that miss.
type knownMiss struct {
	goal     string
	cases    int       // how many cases miss the goal
	quantity string    // of the goal's points; empty if a case only agrees or differs
	errors   []float64 // the largest relative errors, in descending order and without their signs
}

// knownMisses lists the misses of each experiment. README.md discusses them.
// The list is not generated, so that regenerating the figures cannot accept a worse model.
var knownMisses = map[string][]knownMiss{
	"torn-page": {
		{goal: "PostgreSQL's trials, repeated on the same sectors of the same pages, have the same outcomes", cases: 2},
	},
	"recovery": {
		{"every redo time within 25 % of PostgreSQL's, with one calibration", 2, "redo, s", []float64{0.429}},
	},
	"group-commit": {
		{"with commit_delay, commits per flush within 25 % of PostgreSQL's", 3, "commits per flush", []float64{0.558, 0.532, 0.252}},
	},
	"rig": {
		{"MariaDB's throughput ratio within 25%", 1, "MariaDB's throughput ratio", []float64{0.640}},
	},
	"real-disk": {
		{"throughput, txn/s within 15%", 2, "throughput, txn/s", []float64{0.295, 0.243}},
		{"p99 latency, ms within 40%", 2, "p99 latency, ms", []float64{0.534, 0.499}},
	},
}

// TestKnownMisses runs the experiments of "tornpage validate", and fails on a new or larger miss.
func TestKnownMisses(t *testing.T) {
	if !*slow {
		t.Skip("needs -slow")
	}
	defer debug.SetGCPercent(debug.SetGCPercent(40)) // the tables take gigabytes

	for _, p := range validate.Experiments() {
		if p.Real {
			continue // it times this machine's disk, so its result does not repeat
		}
		t.Run(p.Name, func(t *testing.T) {
			result := validate.Run(t.Context(), p, compare.Job{Seed: 1})
			t.Logf("goals met: %s", result.Goals())
			require.NoError(t, checkMisses(result, knownMisses[p.Name]))
		})
	}
}

// checkMisses returns an error if the result is undecided, or has a miss that the known ones do not cover.
func checkMisses(result validate.Result, known []knownMiss) (err error) {
	if result.Outcome() == validate.Undecided {
		return errors.New(result.Means())
	}

	for _, goal := range result.Report.Goals {
		if goal.Met {
			continue
		}
		i := slices.IndexFunc(known, func(m knownMiss) bool { return m.goal == goal.Text })
		if i < 0 {
			err = errors.Join(err, fmt.Errorf("newly missed goal %q: %s", goal.Text, goal.Reached))
			continue
		}
		err = errors.Join(err, known[i].checkCount(goal), known[i].checkErrors(result.Report.Points))
	}
	return err
}

// checkCount returns an error if more cases miss the goal than are known to.
func (m knownMiss) checkCount(goal compare.Goal) error {
	var met, total int
	if _, err := fmt.Sscanf(goal.Reached, "%d of %d", &met, &total); err != nil || total == 0 {
		return fmt.Errorf("%s: the result %q counts no cases", m.goal, goal.Reached)
	}
	if total-met > m.cases {
		return fmt.Errorf("%s: %d cases miss the goal instead of %d: %s", m.goal, total-met, m.cases, goal.Reached)
	}
	return nil
}

// checkErrors compares the largest errors with the known ones, to a tenth of a percent.
func (m knownMiss) checkErrors(all []compare.Point) error {
	points := compare.Of(all, m.quantity)
	if len(points) < len(m.errors) {
		return fmt.Errorf("%s: the report has only %d points of %q", m.goal, len(points), m.quantity)
	}
	slices.SortFunc(points, func(a, b compare.Point) int { return cmp.Compare(b.Off(), a.Off()) })

	for i, known := range m.errors {
		p := points[i]
		if actual := math.Abs(validated.Error(p.There, p.Here)); actual > known {
			return fmt.Errorf("%s: %s %s is off by %.1f%% instead of %.1f%%", m.goal, p.Group, p.Case, 100*actual, 100*known)
		}
	}
	return nil
}

func TestCheckMisses(t *testing.T) {
	known := []knownMiss{
		{"throughput within 15%", 2, "throughput", []float64{0.5, 0.3}},
		{goal: "same outcomes", cases: 2},
	}

	// The real server's figure is 100 in every case.
	check := func(quantity string, simulated ...float64) error {
		report := &compare.Report{}
		for _, value := range simulated {
			report.Points = append(report.Points, compare.Point{What: quantity, There: 100, Here: value})
		}
		agreement.AddGoal(report, quantity, 15)
		return checkMisses(validate.Result{Report: report}, known)
	}
	require.NoError(t, check("throughput", 100, 70, 150.04), "the known misses")
	require.NoError(t, check("throughput", 100, 100, 140), "fewer and smaller misses")
	require.NoError(t, check("latency", 110), "a goal that is met")
	require.ErrorContains(t, check("throughput", 100, 70, 150.1), "off by 50.1% instead of 50.0%")
	require.ErrorContains(t, check("throughput", 100, 69, 150), "off by 31.0% instead of 30.0%")
	require.ErrorContains(t, check("throughput", 116, 70, 150), "3 cases miss the goal instead of 2")
	require.ErrorContains(t, check("throughput", 150), "only 1 points")
	require.ErrorContains(t, check("latency", 116), `newly missed goal "latency within 15%"`)

	checkOutcomes := func(reached string) error {
		goal := compare.Goal{Text: "same outcomes", Reached: reached}
		report := &compare.Report{Points: []compare.Point{{What: "trials"}}, Goals: []compare.Goal{goal}}
		return checkMisses(validate.Result{Report: report}, known)
	}
	require.NoError(t, checkOutcomes("8 of 10"))
	require.ErrorContains(t, checkOutcomes("7 of 10"), "3 cases miss")
	require.ErrorContains(t, checkOutcomes("0 of 0"), "counts no cases")
	require.ErrorContains(t, checkOutcomes("too few trials"), "counts no cases")

	require.ErrorContains(t, checkMisses(validate.Result{Err: errors.New("disk full")}, known), "disk full")
}
