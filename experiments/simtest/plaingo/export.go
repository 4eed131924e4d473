//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/simtest/plaingo/internal/vfs"
	"tornpage/faults"
	"tornpage/internal/shell"
	"tornpage/sim"
	"tornpage/sim/trace"
)

var (
	exportFlag      = flag.String("tornpage.export", "", "with -tornpage.plan: write the servers' disks to this new or empty `folder`")
	exportEventFlag = flag.Uint64("tornpage.export.at", 0, "export at this `event` (default: the last power failure, or the end)")
)

// exportedServer is a server's state at the event of an export.
type exportedServer struct {
	name, command string
	disk          *vfs.Snapshot
}

func checkExportFlags() error {
	switch {
	case *exportFlag == "" && *exportEventFlag != 0:
		return errors.New("-tornpage.export.at needs -tornpage.export=FOLDER")
	case *exportFlag != "" && flag.Lookup("tornpage.plan").Value.String() == "":
		return errors.New("-tornpage.export needs -tornpage.plan")
	}
	return nil
}

// exportIfAsked carries out the flag -tornpage.export.
func (x *simulation) exportIfAsked(t testing.TB, sc run.Scenario, plan func() faults.Plan) {
	t.Helper()
	if *exportFlag == "" {
		return
	}

	event, err := x.export(sc, plan(), *exportFlag, *exportEventFlag)
	if err != nil {
		t.Fatalf("plaingo: -tornpage.export: %v", err)
	}
	t.Logf("exported the disks and command lines at event %d to %s", event, *exportFlag)
}

func (x *simulation) export(sc run.Scenario, p faults.Plan, dir string, asked uint64) (event uint64, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	} else if len(entries) > 0 {
		return 0, fmt.Errorf("%s is not empty; name a new or empty folder", dir)
	}

	event, err = exportEvent(sc, p, asked)
	if err != nil {
		return 0, err
	}
	servers, err := x.serversAt(sc, p, event)
	if err != nil {
		return 0, err
	}

	for _, s := range servers {
		if err := s.write(filepath.Join(dir, s.name)); err != nil {
			return 0, err
		}
	}
	return event, nil
}

// exportEvent returns the event at which to copy the disks. A timeline shows the event at which a power failure
// begins, but the disks have lost their data only some events later, and several may fail at one instant.
func exportEvent(sc run.Scenario, p faults.Plan, asked uint64) (uint64, error) {
	event, askedAt := asked, int64(-1)
	result, err := sc.Run(p, run.Options{Trace: func(_ *sim.World, e *trace.Event) {
		if e.N == asked && (e.Kind == trace.PowerOff || e.Kind == trace.Fault) {
			askedAt = e.At
		}
		if e.Kind == trace.Crash && (asked == 0 || e.At == askedAt) {
			event = e.N
		}
	}})

	switch {
	case err != nil:
		return 0, err
	case asked > result.Events:
		return 0, fmt.Errorf("the run ends at event %d, before event %d", result.Events, asked)
	case event == 0:
		return result.Events, nil
	}
	return event, nil
}

// serversAt runs a plan up to an event.
func (x *simulation) serversAt(sc run.Scenario, p faults.Plan, event uint64) (servers []exportedServer, err error) {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()

	var w *world
	observe := func(_ *sim.World, e *trace.Event) {
		if e.N != event {
			return
		}
		for _, s := range w.servers {
			servers = append(servers, exportedServer{s.name, w.commandLine(s), vfs.TakeSnapshot(w.diskOf(s), w.programOf(s).files)})
		}
		stop()
	}

	_, err = x.rerun(sc, p, run.Options{Context: ctx, Trace: observe}, func(started *world) { w = started })
	if err == nil && servers == nil {
		err = fmt.Errorf("a second run of the plan did not reach event %d", event)
	}
	return servers, err
}

// commandLine returns a shell command for the server's next start, without the simulator's own variables.
func (w *world) commandLine(s *server) string {
	all := w.serverPrograms()
	declared := all[slices.IndexFunc(all, func(each Server) bool { return each.Name == s.program })]
	p := program{args: declared.Args, env: declared.Env}.withSettings(w.values)

	source := "package " + declared.Package
	if declared.Package == "" {
		source = "a program that calls the server's Main function"
	}

	words := []string{"exec", "env"}
	for _, variable := range slices.Backward(p.env) { // the first of a name counts in the simulator, but the last for env
		words = append(words, shell.Quote(variable))
	}
	words = append(words, `"${PROGRAM:?}"`)
	for _, arg := range slices.Concat(p.args, s.extraArgs) {
		words = append(words, shell.Quote(arg))
	}
	return fmt.Sprintf("# Run this in disk%s, with PROGRAM set to a normal build of %s.\n"+
		"# Absolute paths and host names are those of the simulation; change them first.\n%s\n", vfs.Home, source, strings.Join(words, " "))
}

func (s exportedServer) write(dir string) error {
	root := filepath.Join(dir, "disk")
	if err := os.MkdirAll(root, 0o755); err != nil {
		return err
	}
	if err := s.disk.Export(root); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "command.sh"), []byte(s.command), 0o644)
}
