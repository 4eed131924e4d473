//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"

	"tornpage/experiments/simtest/plaingo/internal/overlay"
)

// executables are the servers' programs in one overlay.Variant, by the names of Scenario.serverPrograms.
// A program without packages of the user's own is missing.
type executables map[string]*os.File

func (x *simulation) buildVariant(t testing.TB, v overlay.Variant) (executables, error) {
	all := executables{}
	for _, server := range x.serverPrograms() {
		f, err := buildProgram(t, server.Dir, server.Package, v)
		if err == nil {
			all[server.Name] = f
		} else if !errors.Is(err, overlay.ErrNoOwnPackages) {
			return nil, err
		}
	}
	return all, nil
}

// buildVariants builds what the plans of this test may need. A saved plan waits until it turns out to need delays.
func (x *simulation) buildVariants(t testing.TB) (err error) {
	x.delayable = sync.OnceValues(func() (executables, error) { return x.buildDelayed(t) })
	if flag.Lookup("tornpage.plan").Value.String() == "" && !x.scripted && !x.skips(delayFault) {
		all, err := x.delayable()
		x.delaysStatements = len(all) > 0
		if err != nil && len(x.DelayPackages) > 0 { // the user relies on these delays, so a warning is not enough
			return err
		} else if err != nil {
			fmt.Fprintf(os.Stderr, "%s: warning: goroutines will not be delayed between statements: %v\n", t.Name(), err)
		}
	}

	if mode := testing.CoverMode(); mode != "" {
		x.covered, err = x.buildVariant(t, overlay.Variant{CoverMode: mode})
	}
	return err
}

// programOf returns the program that a server starts in this run.
func (w *world) programOf(s *server) program {
	p := w.programs[s.program].withSettings(w.values)
	if !p.isTest {
		p.args = slices.Concat(p.args, s.extraArgs)
	}
	if executable := w.variant[s.program]; executable != nil {
		p.executable = executable
	}
	return p
}
