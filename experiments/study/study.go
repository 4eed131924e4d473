package study

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"tornpage/experiments"
	"tornpage/experiments/study/internal/describe"
	"tornpage/faults"
)

// DefaultSeeds is the number of points per arm if Study.Seeds is 0.
const DefaultSeeds = 3

// DefaultCrashes is the number of crash trials per arm if the study chooses to run some.
const DefaultCrashes = 20

// Special values of Study.Crashes.
const (
	// AutoCrashes runs DefaultCrashes trials if an arm weakens a safeguard, as fpw=off does,
	// or has a design that is not built in. It is the default of the study command.
	AutoCrashes = math.MinInt32 + iota
	// NoCrashes runs none, even for a design that is not built in.
	NoCrashes
)

// Limits of a study.
const (
	MaxArms = 256
	MaxRuns = 100_000 // points and crash trials together
)

// Study describes what to measure.
type Study struct {
	Scenario experiments.Scenario
	// Settings apply to every arm that has them. Besides the scenario's own, the
	// keys "design" and "workload" select another registered scenario, and "protection"
	// one of fpw, compressed-fpw, double-write and none.
	Settings []faults.KV
	// Factors are varied in all combinations, the last one fastest. The first arm
	// is the baseline.
	Factors []Factor
	// Faults strike in every point. Times count from the start of the measured window.
	Faults    []faults.Step
	Seeds     int    // points per arm; 0: DefaultSeeds
	FirstSeed uint64 // the seeds are FirstSeed, FirstSeed+1, ...
	// Crashes is the number of power-cut trials per arm; see Risk. 0 means DefaultCrashes
	// if an arm has a design that is not built in, and otherwise none.
	Crashes int
	Metrics []Metric // reported in addition to the standard ones
	// Axes names the two metrics of the trade-off chart, by key or by name. If nil, they are WAL volume and recovery time.
	Axes []string

	// ScaledDown says that Settings describe a server which the caller has scaled down, and measures for a duration of its own.
	// The scaled settings that it leaves at their defaults are then divided too.
	ScaledDown Divisors

	// Estimate predicts throughput and WAL volume with an analytic model instead of
	// simulating the arms, so that they may be of any size. Each arm then has one point.
	Estimate bool
	// SkipChecks leaves out the simulations that show an estimate's error.
	SkipChecks bool

	// Server, if set, is the real server that Settings describe.
	Server *Server
	// SkipBaseline leaves out the runs that compare the study with its Server, and those for ranges and headroom.
	SkipBaseline bool
	// SkipAlternatives leaves out the runs that show whether the answer depends on what the study assumed.
	SkipAlternatives bool
	// VoidedBy lists settings of the real server, such as "fsync = off", that are not
	// simulated and under which no verdict on risk holds. Every output then says so.
	VoidedBy []string
}

// Divisors are the factors by which a server's sizes and its intervals are divided. They differ if
// the server also has fewer cores and slower disks, and so takes longer to go through its data.
type Divisors struct{ Sizes, Times float64 }

// Factor is one dimension of a study.
type Factor struct {
	Name   string
	Levels []Level
}

// ArmFactor is the name of a factor whose levels are whole options, each with a name and settings of its own.
const ArmFactor = "arm"

// nameLevel returns what sentences call a level.
func (f Factor) nameLevel(label string) string {
	if f.Name == ArmFactor {
		return label
	}
	return f.Name + "=" + label
}

// Level is one value of a factor, and what it changes in the study.
type Level struct {
	Label string
	// Values is the end of Label, such as " clients=32", if the level is an option of ArmFactor that runs with each of several values.
	Values   string
	Settings []faults.KV
	Faults   []faults.Step
	Scenario *experiments.Scenario // replaces Study.Scenario if not nil
}

// option returns the name of the level without its Values.
func (l Level) option() string { return strings.TrimSuffix(l.Label, l.Values) }

// Vary returns a factor that gives a setting each of the values.
func Vary(key string, values ...string) Factor {
	f := Factor{Name: key}
	for _, v := range values {
		f.Levels = append(f.Levels, Level{Label: v, Settings: []faults.KV{{Key: key, Value: v}}})
	}
	return f
}

// Settings splits "key=value key=value". Study.Run checks keys and values.
func Settings(text string) (settings []faults.KV) { return describe.Settings(text) }

// ParseFaults reads fault steps as a plan has them: "at 2s for 1s zone a down".
func ParseFaults(lines ...string) (steps []faults.Step, err error) {
	for _, line := range lines {
		if words := strings.Fields(strings.ToLower(line)); len(words) == 0 || words[0] != "at" && words[0] != "after" {
			return nil, fmt.Errorf("fault %q: expected a step that starts with its time, such as \"at 2s for 1s zone a down\"", line)
		}
		p, err := faults.Parse("", "tornpage plan 1\nscenario study\nseed 0\n"+line+"\n")
		if syntax, ok := errors.AsType[*faults.SyntaxError](err); ok {
			return nil, fmt.Errorf("fault %q, column %d: %s", line, syntax.Col, syntax.Msg)
		} else if err != nil {
			return nil, fmt.Errorf("fault %q: %w", line, err)
		}
		steps = append(steps, p.Steps...)
	}
	return steps, nil
}
