// Package cli runs the tornpage command line inside your own program, so that its
// commands work on your designs, workloads and test scenarios:
//
//	func main() {
//		cli.Main(cli.Extensions{Designs: []scenario.Design{mydesign.Design()}})
//	}
//
// The program has every command of tornpage except zoo and play, which compile
// tornpage's own source. See docs/prototyping.md.
package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"syscall"
	"time"

	"golang.org/x/term"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/commands"
	"tornpage/experiments"
	"tornpage/experiments/scenario"
	"tornpage/experiments/serve"
	"tornpage/experiments/simtest/kvtest"
	"tornpage/internal/outfile"
	"tornpage/internal/program"
	"tornpage/internal/sysmem"
)

// Extensions lists what a program adds to tornpage. Names must differ from the built-in ones.
type Extensions struct {
	// Designs run with every workload that they support, as DESIGN/WORKLOAD.
	Designs []scenario.Design
	// Workloads run on every design that supports them.
	Workloads []scenario.Workload
	// Tests holds scenarios of kvtest. To replay the plans and bundles
	// of a Go test, use that test's name as the key, such as "TestStore".
	Tests map[string]kvtest.Scenario
}

// Main runs the command that os.Args names, and exits with its code. Call it at the
// start of main, because serve and run --real start the program again as their servers.
func Main(x Extensions) {
	if err := x.register(); err != nil {
		fmt.Fprintf(os.Stderr, "cli.Main: %v\n", err)
		os.Exit(app.ExitUsage)
	}
	if handled, code := experiments.DeployChild(); handled {
		os.Exit(code)
	}
	if handled, code := serve.Child(); handled {
		os.Exit(code)
	}
	os.Exit(run())
}

func (x Extensions) register() error {
	if len(x.Designs)+len(x.Workloads)+len(x.Tests) == 0 {
		return nil
	}
	program.SetExtended()
	var tests []experiments.Scenario
	for _, name := range slices.Sorted(maps.Keys(x.Tests)) {
		spec, err := x.Tests[name].Spec(name)
		if err != nil {
			return fmt.Errorf("test %s: %w", name, err)
		}
		sc, err := experiments.Catalog().Custom(spec)
		if err != nil {
			return fmt.Errorf("test %s: %w", name, err)
		}
		sc.About = "the scenario of a Go test"
		tests = append(tests, sc)
	}
	return experiments.Register(x.Designs, x.Workloads, tests...)
}

func run() int {
	if os.Getenv("GOGC") == "" {
		// Worlds are small and short: a larger heap saves a fifth of a hunt.
		debug.SetGCPercent(400)
	}
	if os.Getenv("GOMEMLIMIT") == "" {
		// Collect earlier than that when memory runs short.
		debug.SetMemoryLimit(sysmem.Available() / 4 * 3)
	}
	terminated, stopTerm := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	ctx, stop := signal.NotifyContext(terminated, os.Interrupt)
	// A later Ctrl-C kills the process. Wrappers such as timeout(1) deliver the first one twice.
	context.AfterFunc(ctx, func() { time.AfterFunc(app.InterruptGrace, func() { stop(); stopTerm() }) })
	a := &app.App{
		Out: os.Stdout, Err: os.Stderr, Env: os.Getenv, Now: time.Now, Terminated: terminated.Done(),
		OutTTY: term.IsTerminal(int(os.Stdout.Fd())), ErrTTY: term.IsTerminal(int(os.Stderr.Fd())),
	}
	a.Width = terminalWidth()
	a.CacheDir, _ = os.UserCacheDir() // without one, nothing is cached
	defer outfile.DiscardAll()
	return commands.Execute(ctx, a, os.Args[1:])
}

// terminalWidth returns 0 if no output goes to a terminal.
func terminalWidth() int {
	for _, f := range []*os.File{os.Stdout, os.Stderr} {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil {
			return cmp.Or(width, app.StandardWidth) // some terminals report no size
		}
	}
	return 0
}
