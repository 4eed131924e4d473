//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"os"
	"regexp"
	"slices"
	"sync"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/simtest/plaingo/internal/assertion"
)

// assertionFile is where the Antithesis SDK writes. It is not on the disk, so no fault touches it.
const assertionFile = "/dev/antithesis"

const assertionCheck = "assertion"

// logMark is an entry of Scenario.LogMarks.
type logMark struct {
	name    string
	pattern *regexp.Regexp
}

// checkAssertion handles a line of the Antithesis SDK's output. A failed assertion ends the run.
func (w *world) checkAssertion(m host.Machine, line []byte) {
	e, err := assertion.Parse(line)
	switch {
	case err != nil:
		w.stop(fmt.Errorf("%s: %w", m.Name(), err))
	case e.Failed():
		v := checkers.Verdict{Check: assertionCheck, What: fmt.Sprintf("%v failed in %s", e, m.Name())}
		if len(e.Details) > 0 && string(e.Details) != "null" {
			v.Details = []string{"details: " + string(e.Details)}
		}
		w.violate(v)
	case e.Reached():
		w.reach(m, assertion.MarkName(e.Message))
	case e.Type == "sometimes" || e.Function == "Reachable":
		w.coverage.addMark(assertion.MarkName(e.Message), false)
	}
	if e.Hit && e.Type == "always" {
		w.coverage.addEvaluated(e.Message)
	}
}

// checkLogLine applies LogFailures and LogMarks to a line of a server's output.
func (w *world) checkLogLine(m host.Machine, line string) {
	for _, pattern := range w.logFailures {
		if pattern.MatchString(line) {
			what := fmt.Sprintf("%s logged a line that matches `%v`", m.Name(), pattern)
			w.violate(checkers.Verdict{Check: assertionCheck, What: what, Details: []string{line}})
		}
	}
	for _, mark := range w.logMarks {
		if mark.pattern.MatchString(line) {
			w.reach(m, mark.name)
		}
	}
}

func (x *simulation) reach(m host.Machine, mark string) {
	x.coverage.addMark(mark, true) // first, because a fault at the mark may end the process
	m.Mark(mark)
}

// markNames returns the marks at which faults aim.
func (x *simulation) markNames() []string {
	names := slices.Clone(x.assertions.Marks)
	for _, mark := range x.logMarks {
		names = append(names, mark.name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// scanned caches the assertions in the source of each program that this test binary has built.
var scanned struct {
	sync.Mutex
	catalogs map[*os.File]assertion.Catalog
}

// findAssertions lists the assertions of the servers, which must have been built.
func (x *simulation) findAssertions(ctx context.Context) error {
	scanned.Lock()
	defer scanned.Unlock()
	if scanned.catalogs == nil {
		scanned.catalogs = map[*os.File]assertion.Catalog{}
	}
	for _, server := range x.serverPrograms() {
		executable := x.programs[server.Name].executable
		catalog, known := scanned.catalogs[executable]
		if !known && !hasOldSDK(executable) {
			code, err := io.ReadAll(io.NewSectionReader(executable, 0, math.MaxInt64))
			if err == nil && bytes.Contains(code, []byte("antithesis-sdk-go/assert")) { // listing the packages takes seconds
				catalog, err = assertion.Scan(ctx, absoluteDir(server.Dir), cmp.Or(server.Package, "."), server.Package == "", buildTags())
			}
			if err != nil {
				return err
			}
			scanned.catalogs[executable] = catalog
		}
		x.assertions.Merge(catalog)
	}
	return nil
}
