package mistake

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Test is the compiled plaingo test of a Program.
type Test struct {
	Name       string
	Executable string
	Dir        string // of its package, from which plaingo builds the clients
	Env        []string
}

// Outcome is the result of one run of a Test.
type Outcome struct {
	Output   string
	Check    string // that was broken, such as "linear"; "" if the test passed
	Strategy string // that generated the failing plan, such as "sweep"
}

// ErrUnsupported says that a Test skipped itself, because plaingo cannot run on this machine.
var ErrUnsupported = errors.New("the test was skipped")

var failureLine = regexp.MustCompile(`(?m)^\s*(?:\S+\.go:\d+: )?(.*)seed \d+: (\w+) broken`)

// Run tests the servers in the folder source. Any failure other than a broken check is an error.
func (t Test) Run(ctx context.Context, source string, flags ...string) (Outcome, error) {
	pattern := "^" + strings.ReplaceAll(t.Name, "/", "$/^") + "$"
	flags = append([]string{"-test.v", "-test.run=" + pattern, "-tornpage.shrink=0", "-source=" + source}, flags...)
	command := exec.CommandContext(ctx, t.Executable, flags...)
	command.Dir, command.Env = t.Dir, t.Env
	output, err := command.CombinedOutput()

	o := Outcome{Output: string(output)}
	if match := failureLine.FindStringSubmatch(o.Output); match != nil {
		o.Strategy, o.Check = strings.TrimSpace(match[1]), match[2]
	}

	switch {
	case (o.Check != "") != (err != nil):
		return o, fmt.Errorf("%s ended with the error %v and the broken check %q:\n%s", t.Name, err, o.Check, output)
	case !strings.Contains(o.Output, "=== RUN   "+t.Name+"\n"), strings.Contains(o.Output, " is a plan of "):
		return o, fmt.Errorf("%s does not exist, or the plan names another test:\n%s", t.Name, output)
	case strings.Contains(o.Output, "--- SKIP"):
		return o, fmt.Errorf("%w:\n%s", ErrUnsupported, output)
	}
	return o, nil
}

// SearchResult says how soon generated plans have broken a check. The last plan may have overrun the budget.
type SearchResult struct {
	Outcome
	Plans    int
	CPU      time.Duration // of the test and its children, without builds
	Comments []string      // of the failing plan
}

var (
	effortLine  = regexp.MustCompile(`ran (\d+) plans in ([\d.]+) CPU-seconds`)
	commentLine = regexp.MustCompile(`(?m)^\s*# (.*)$`)
)

// Search runs generated plans on the servers in the folder source, until one fails or they have used up the budget of CPU time.
func (t Test) Search(ctx context.Context, source string, firstSeed uint64, budget time.Duration) (SearchResult, error) {
	// On more cores, plans after the first failing one would already be using CPU time.
	outcome, err := t.Run(ctx, source, "-test.cpu=1", "-hunt="+budget.String(), fmt.Sprint("-tornpage.seed=", firstSeed))
	result := SearchResult{Outcome: outcome}
	if err != nil {
		return result, err
	}

	_, plan, _ := strings.Cut(result.Output, "tornpage plan ")
	for _, comment := range commentLine.FindAllStringSubmatch(plan, -1) {
		result.Comments = append(result.Comments, comment[1])
	}

	effort := effortLine.FindStringSubmatch(result.Output)
	if effort == nil {
		return result, fmt.Errorf("%s did not log its CPU time:\n%s", t.Name, result.Output)
	}
	if result.Plans, err = strconv.Atoi(effort[1]); err != nil {
		return result, err
	}
	result.CPU, err = time.ParseDuration(effort[2] + "s")
	return result, err
}
