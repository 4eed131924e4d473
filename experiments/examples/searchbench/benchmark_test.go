//go:build linux && (amd64 || arm64)

package searchbench

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"tornpage/experiments/examples/internal/mistake"
	raftkv "tornpage/experiments/examples/raftkv/mistakes"
)

var (
	runBenchmark = flag.Bool("benchmark", false, "run TestBenchmark")
	budget       = flag.Duration("budget", 40*time.Second, "the CPU `time` for each mistake")
	leastFound   = flag.Int("min", 0, "fail unless the benchmark finds this `many` mistakes")
)

const rowFormat = "%-12s %-26s %11s %6s  %-10s %s\n"

// score sums up the searches of a group of programs.
type score struct {
	group           string
	found, searched int
	cpu             time.Duration // a missed mistake counts as the whole budget
}

// TestBenchmark prints how much CPU time generated plans need to expose each mistake.
func TestBenchmark(t *testing.T) {
	if !*runBenchmark {
		t.Skip("takes many minutes; run it with -benchmark")
	}
	open, raft, heldOut := &score{group: "open programs"}, &score{group: "raftkv"}, &score{group: "held-out programs"}

	fmt.Printf(rowFormat, "program", "mistake", "CPU-seconds", "plans", "check", "source of the plan")
	for _, p := range selectedPrograms() {
		if p.heldOut {
			heldOut.search(t, p.describe())
		} else {
			open.search(t, p.describe())
		}
	}
	raft.search(t, raftkv.Program)

	fmt.Printf("\nWith a budget of %.0f CPU-seconds for each mistake:\n", budget.Seconds())
	found := 0
	for _, s := range []*score{open, raft, heldOut} {
		if s.searched > 0 {
			fmt.Printf("%s: found %d of %d mistakes, and used %.0f CPU-seconds\n", s.group, s.found, s.searched, s.cpu.Seconds())
		}
		found += s.found
	}

	if found < *leastFound {
		t.Errorf("found %d mistakes, want at least %d", found, *leastFound)
	}
}

// search looks for each mistake of a program, prints its row and adds it to the score.
func (s *score) search(t *testing.T, p mistake.Program) {
	t.Run(p.Name, func(t *testing.T) {
		runner := mistake.NewRunner(t, p)

		for _, m := range p.Mistakes {
			t.Run(m.Name, func(t *testing.T) {
				result := runner.Search(t, m, *budget)
				t.Log(result.Output)
				s.searched++
				s.cpu += min(result.CPU, *budget)

				plans := fmt.Sprint(result.Plans)
				if !result.Found {
					fmt.Printf(rowFormat, p.Name, m.Name, "missed", plans, "-", "-")
					return
				}
				s.found++
				fmt.Printf(rowFormat, p.Name, m.Name, fmt.Sprintf("%.1f", result.CPU.Seconds()), plans, result.Check, result.Origin)
			})
		}
	})
}
