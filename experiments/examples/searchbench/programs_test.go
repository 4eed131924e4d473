//go:build linux && (amd64 || arm64)

package searchbench

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"tornpage/experiments/examples/internal/mistake"
	"tornpage/experiments/simtest/plaingo"
)

var (
	includeHeldOut = flag.Bool("heldout", false, "also run the held-out programs")

	source = flag.String("source", "", "TestServer builds the servers from the main package in this `folder`")
	hunt   = flag.Duration("hunt", 0, "TestServer runs generated plans until one fails or they have used this much CPU `time`")
)

// recoveryTime is the same for all programs, and that of raftkv.
const recoveryTime = 5 * time.Second

// program is a row of the benchmark's table.
type program struct {
	dir      string // of the main package, below this one
	scenario func() plaingo.Scenario
	mistakes []mistake.Mistake

	// heldOut marks a program that nobody who tunes the search may read or run before the final score.
	heldOut bool
}

var programs = []program{
	{dir: "logstore", scenario: logstoreScenario, mistakes: logstoreMistakes},
	{dir: "lsmstore", scenario: putGetScenario, mistakes: lsmstoreMistakes},
	{dir: "blobstore", scenario: putGetScenario, mistakes: blobstoreMistakes},
	{dir: "quorumkv", scenario: quorumkvScenario, mistakes: quorumkvMistakes},
	{dir: "failoverlog", scenario: failoverlogScenario, mistakes: failoverlogMistakes},
	{dir: "heldout/single", scenario: singleScenario, mistakes: singleMistakes, heldOut: true},
	{dir: "heldout/cluster", scenario: clusterScenario, mistakes: clusterMistakes, heldOut: true},
	{dir: "heldout/races1", scenario: races1Scenario, mistakes: races1Mistakes, heldOut: true},
	{dir: "heldout/races2", scenario: races2Scenario, mistakes: races2Mistakes, heldOut: true},
	{dir: "heldout/cluster2", scenario: cluster2Scenario, mistakes: cluster2Mistakes, heldOut: true},
}

// selectedPrograms leaves out the held-out programs, unless the flag asks for them.
func selectedPrograms() []program {
	return slices.DeleteFunc(slices.Clone(programs), func(p program) bool { return p.heldOut && !*includeHeldOut })
}

func (p program) name() string {
	return path.Base(p.dir)
}

func (p program) describe() mistake.Program {
	return mistake.Program{
		Name:     p.name(),
		Dir:      path.Join("searchbench", p.dir),
		TestDir:  "searchbench",
		TestName: "TestServer/" + p.name(),
		PlanDir:  path.Join("searchbench", p.dir, "testdata"),
		Mistakes: p.mistakes,
	}
}

// TestServer is the plaingo test of each program. The other tests run it as a child process, on copies of the source.
func TestServer(t *testing.T) {
	if *source == "" {
		t.Skip("needs -source, and -run to select the program")
	}

	for _, p := range programs {
		t.Run(p.name(), func(t *testing.T) {
			scenario := p.scenario()
			scenario.RecoveryTime = recoveryTime
			for i := range scenario.Servers {
				scenario.Servers[i].Package = "."
				scenario.Servers[i].Dir = *source
			}

			if *hunt == 0 {
				plaingo.Run(t, scenario)
				return
			}

			result := plaingo.Survey(t, scenario, *hunt, ".")
			if len(result.Failures) == 0 {
				t.Logf("ran %d plans in %.2f CPU-seconds", result.Plans, result.CPU.Seconds())
				return
			}
			first := result.Failures[0]
			t.Logf("ran %d plans in %.2f CPU-seconds", result.Plans, first.CPU.Seconds())
			t.Errorf("%s seed %d: %s\n%s", first.Strategy, first.Seed, first.Message, first.Plan)
		})
	}
}

// callHTTP sends a request, and returns the body of a successful response.
func callHTTP(ctx context.Context, method, url, body string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", response.Status, text)
	}
	return string(text), err
}
