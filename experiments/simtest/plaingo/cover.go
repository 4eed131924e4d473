//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/simtest/plaingo/internal/cover"
	"tornpage/faults"
	"tornpage/internal/format"
)

// shownFunctions is how many functions that never ran are named.
const shownFunctions = 10

// codeCoverage counts the statements that the servers run under "go test -cover".
//
// Counters change inlining and the addresses of code, and with them some schedules. Every verdict
// therefore comes from the ordinary build, and the plans run once more on the other when the test ends.
type codeCoverage struct {
	covered  executables // empty without -cover
	scenario run.Scenario
	plans    []faults.Plan
	counters cover.Collector

	countsCoverage bool // the plans are running again
}

// notePlan is driver.Observers.Ran.
func (c *codeCoverage) notePlan(sc run.Scenario, plan func() faults.Plan) {
	if len(c.covered) > 0 {
		c.scenario, c.plans = sc, append(c.plans, plan())
	}
}

// countStatements runs the plans again, and adds what the servers ran to the test's own coverage.
// No other plan may run during or after the call.
func (c *codeCoverage) countStatements(t testing.TB) {
	t.Helper()
	if len(c.plans) == 0 {
		return
	}
	c.countsCoverage = true

	var workers sync.WaitGroup
	plans := make(chan faults.Plan)
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for p := range plans {
				_, _ = c.scenario.Run(p, run.Options{}) // the first run has given the verdict
			}
		})
	}
	for _, p := range c.plans {
		plans <- p
	}
	close(plans)
	workers.Wait()

	if err := c.addToProfile(); err != nil {
		t.Errorf("plaingo: the servers' coverage is not counted: %v", err)
	}
	t.Logf("%s", describeFunctions(c.counters.Functions()))
}

// addToProfile passes the counters to package testing. By default that reports only the test's
// own package. If the servers have no code there, their code is passed as part of that package.
func (c *codeCoverage) addToProfile() error {
	folder, err := coverageFolder()
	if err != nil {
		return err
	}
	selected, err := c.isSelected(folder.testHash)
	if err != nil {
		return err
	}

	asPackage := ""
	if info, ok := debug.ReadBuildInfo(); ok && !selected {
		asPackage = strings.TrimSuffix(info.Path, ".test")
	}
	return c.counters.Write(folder.dir, folder.testHash, asPackage)
}

// isSelected reports whether "go test" covers any of the servers' code. A test cannot
// ask which packages those are, so the test binary writes a profile of the counters.
func (c *codeCoverage) isSelected(testHash string) (bool, error) {
	scratch, err := os.MkdirTemp("", "tornpage-cover")
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(scratch)

	file := filepath.Join(scratch, "profile")
	if err := c.counters.Write(scratch, testHash, ""); err != nil {
		return false, err
	}
	if err := runWithoutTests("-test.gocoverdir="+scratch, "-test.coverprofile="+file); err != nil {
		return false, err
	}

	profile, err := os.ReadFile(file)
	inProfile := func(f cover.Function) bool { return bytes.Contains(profile, []byte("\n"+f.File+":")) }
	return slices.ContainsFunc(c.counters.Functions(), inProfile), err
}

// runWithoutTests runs the test binary with some flags.
func runWithoutTests(flags ...string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}

	command := exec.Command(self, append(flags, "-test.run=^$")...)
	command.Dir = testDir
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("the test binary fails without tests: %w\n%s", err, output)
	}
	return nil
}

func describeFunctions(all []cover.Function) string {
	unused := slices.DeleteFunc(slices.Clone(all), func(f cover.Function) bool { return f.Ran })
	text := fmt.Sprintf("the servers ran %d of their %s", len(all)-len(unused), format.Plural(len(all), "function"))
	if len(unused) > 0 {
		text += "; the largest that never ran:"
	}
	for _, f := range unused[:min(len(unused), shownFunctions)] {
		text += fmt.Sprintf("\n  %s at %s:%d (%s)", f.Name, f.File, f.Line, format.Plural(f.Statements, "statement"))
	}
	return text
}

// testCoverage says where package testing looks for counters, and under which name.
type testCoverage struct{ dir, testHash string }

// coverageFolder runs the test binary without tests, because a test cannot learn its own hash before it ends.
var coverageFolder = sync.OnceValues(func() (testCoverage, error) {
	scratch, err := os.MkdirTemp("", "tornpage-cover")
	if err != nil {
		return testCoverage{}, err
	}
	if err := runWithoutTests("-test.gocoverdir=" + scratch); err != nil {
		return testCoverage{}, err
	}

	// A package without statements writes no file. Its hash is all zeros.
	found := testCoverage{dir: flag.Lookup("test.gocoverdir").Value.String(), testHash: strings.Repeat("0", 32)}
	if files, _ := filepath.Glob(filepath.Join(scratch, "covmeta.*")); len(files) > 0 {
		found.testHash = strings.TrimPrefix(filepath.Base(files[0]), "covmeta.")
	}
	if found.dir != "" {
		return found, os.RemoveAll(scratch)
	}
	found.dir = scratch // the binary was started without the go command
	return found, flag.Set("test.gocoverdir", scratch)
})
