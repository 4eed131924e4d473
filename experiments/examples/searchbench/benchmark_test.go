//go:build linux && (amd64 || arm64) && !tornpage_guest

package searchbench

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/examples/internal/mistake"
	raftkv "tornpage/experiments/examples/raftkv/mistakes"
	"tornpage/experiments/examples/searchbench/internal/score"
	"tornpage/internal/seedtext"
)

var (
	runBenchmark = flag.Bool("benchmark", false, "run TestBenchmark")
	budget       = flag.Duration("budget", 40*time.Second, "the CPU `time` for each trial")
	seedCount    = flag.Uint64("seeds", 5, "search for each mistake from this `many` first seeds, each in its own block")
	firstBlock   = flag.Uint64("block", 0, "the `number` of the first block of seeds")
	against      = flag.String("against", "", "also score the plaingo of this git `revision`, or of the checkout in this folder")
	resultsFile  = flag.String("results", "", "append each trial to this `file`, and reuse the trials that it has")
	jobs         = flag.Int("jobs", 1, "run this `many` trials at once")
	leastFound   = flag.Int("min", 0, "fail unless the working tree finds this `many` mistakes from an average first seed")
)

const (
	// seedsPerBlock is more than any search uses. It is 13 modulo 64, so that five first seeds spread evenly over a round of 64 seeds.
	seedsPerBlock = 1_000_013

	savedComments = 3 // lines of a failing plan
)

// TestBenchmark prints how often generated plans expose the mistakes within some amounts of CPU time.
func TestBenchmark(t *testing.T) {
	if !*runBenchmark {
		t.Skip("takes many minutes; run it with -benchmark")
	}
	require.True(t, *budget > 0 && *seedCount > 0 && *jobs > 0, "-budget, -seeds and -jobs must be above 0")

	b := benchmark{Benchmark: score.Benchmark{FirstSeeds: firstSeeds(t), Budget: budget.Seconds(), Results: openResults(t)}}
	for _, p := range selectedPrograms() {
		b.addProgram(t, p.describe(), p.heldOut)
	}
	b.addProgram(t, raftkv.Program, false)
	require.NotEmpty(t, b.Mistakes, "-run selects no mistake")

	sides := newSides(t, *against)
	for _, s := range sides {
		b.Sides = append(b.Sides, s.Side)
		fmt.Printf("%s: code %s\n", s.Name, s.Code)
	}

	b.run(t, b.pendingTrials(t, sides))
	require.NoError(t, b.Print(os.Stdout))

	if found := b.FoundPerSeed(); found < float64(*leastFound) {
		t.Errorf("found %.1f mistakes from an average first seed, want at least %d", found, *leastFound)
	}
}

func firstSeeds(t *testing.T) (seeds []uint64) {
	base, err := seedtext.Parse(cmp.Or(flag.Lookup("tornpage.seed").Value.String(), "1"))
	require.NoError(t, err, "TORNPAGE_SEED")

	for i := range *seedCount {
		seeds = append(seeds, base+(*firstBlock+i)*seedsPerBlock)
	}
	return seeds
}

func openResults(t *testing.T) *score.Results {
	if *resultsFile == "" {
		return &score.Results{}
	}

	results, err := score.Open(*resultsFile)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, results.Close()) })
	return results
}

// benchmark runs the trials of a score.Benchmark.
type benchmark struct {
	score.Benchmark
	targets []target // for each of the Mistakes
}

// target is the copy of a program with one mistake.
type target struct {
	program mistake.Program
	dir     string // of the main package
}

// addProgram adds a program's mistakes. Its subtests run no trials, and serve to let -run select among them.
func (b *benchmark) addProgram(t *testing.T, p mistake.Program, heldOut bool) {
	t.Run(p.Name, func(t *testing.T) {
		source := mistake.ReadSource(t, p)

		for _, m := range p.Mistakes {
			t.Run(m.Name, func(t *testing.T) {
				module := source.WriteModule(t, m.Edits...)
				b.targets = append(b.targets, target{program: p, dir: filepath.Join(module, p.Dir)})
				b.Mistakes = append(b.Mistakes, score.Mistake{
					Program: p.Name, Name: m.Name, Source: filepath.Base(module), HeldOut: heldOut, Race: m.Race,
				})
			})
		}
	})
}

// pendingTrial is a search that has no result yet.
type pendingTrial struct {
	score.Key
	side   string
	test   mistake.Test
	source string
}

// pendingTrials orders the missing trials seed by seed, so that an interrupted run treats all mistakes alike.
// The sides take turns to go first, so that a change in the machine's load affects both.
func (b *benchmark) pendingTrials(t *testing.T, sides []*side) (pending []pendingTrial) {
	for i, seed := range b.FirstSeeds {
		for j, target := range b.targets {
			for k := range sides {
				s := sides[(i+j+k)%len(sides)]
				key := score.NewKey(s.Side, b.Mistakes[j], seed)
				if _, isDone := b.Results.Lookup(key, b.Budget); !isDone {
					pending = append(pending, pendingTrial{Key: key, side: s.Name, test: s.buildTest(t, target.program), source: target.dir})
				}
			}
		}
	}
	return pending
}

// run runs trials until all are done or the user interrupts. A trial that ends with an error fails t, and counts for neither side.
func (b *benchmark) run(t *testing.T, pending []pendingTrial) {
	ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	queue := make(chan pendingTrial, len(pending))
	for _, p := range pending {
		queue <- p
	}
	close(queue)

	var workers sync.WaitGroup
	var finished atomic.Int64
	var isUnsupported atomic.Bool
	for range *jobs {
		workers.Go(func() {
			for p := range queue {
				summary, err := b.runTrial(ctx, t, p)
				switch {
				case ctx.Err() != nil:
					return
				case errors.Is(err, mistake.ErrUnsupported):
					isUnsupported.Store(true)
					t.Log(err)
					return
				case err != nil:
					summary = "error"
					t.Errorf("%s: %v", p, err)
				}
				fmt.Printf("[%d/%d] %s: %s\n", finished.Add(1), len(pending), p, summary)
			}
		})
	}
	workers.Wait()

	if isUnsupported.Load() {
		t.SkipNow()
	}
	if ctx.Err() != nil {
		t.Errorf("interrupted after %d of %d trials", finished.Load(), len(pending))
	}
}

func (p pendingTrial) String() string {
	return fmt.Sprintf("%s/%s, %s, first seed %d", p.Program, p.Mistake, p.side, p.FirstSeed)
}

// runTrial runs one search, and saves and summarizes its result.
func (b *benchmark) runTrial(ctx context.Context, t *testing.T, p pendingTrial) (summary string, err error) {
	result, err := p.test.Search(ctx, p.source, p.FirstSeed, *budget)
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return "", err
	}
	if testing.Verbose() {
		t.Log(result.Output)
	}

	trial := score.Trial{
		Side: p.side, Key: p.Key, Budget: b.Budget,
		Found: result.Check != "" && result.CPU <= *budget, CPU: float64(result.CPU.Milliseconds()) / 1000, Plans: result.Plans,
		Check: result.Check, Strategy: result.Strategy, Comments: result.Comments[:min(len(result.Comments), savedComments)],
	}
	summary = fmt.Sprintf("missed in %d plans", trial.Plans)
	if trial.Found {
		summary = fmt.Sprintf("%s broke %s after %.1f CPU-seconds and %d plans", trial.Strategy, trial.Check, trial.CPU, trial.Plans)
	}
	return summary, b.Results.Add(trial)
}
