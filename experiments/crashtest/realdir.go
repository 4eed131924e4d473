package crashtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"tornpage/internal/crash"
	"tornpage/internal/crash/trace"
)

// A traced copy of the test process runs WorkloadDir or RecoverDir. workloadVariable
// identifies the call of Run and the function, and dirVariable names the directory.
// The copy writes each acknowledgement to ackDescriptor, quoted, on a line of its own.
const (
	workloadVariable = "CRASHTEST_WORKLOAD"
	dirVariable      = "CRASHTEST_WORKLOAD_DIR"
	ackDescriptor    = 3
)

// sessionCounts maps a running test to the number of its calls of Run and ExpectFailure.
var sessionCounts sync.Map

// sessionID returns a name for this call that a copy of the test process also arrives at.
func sessionID(t testing.TB) string {
	count, known := sessionCounts.LoadOrStore(t.Name(), 0)
	if !known {
		t.Cleanup(func() { sessionCounts.Delete(t.Name()) })
	}
	sessionCounts.Store(t.Name(), count.(int)+1)
	return fmt.Sprint(t.Name(), " ", count)
}

// serveWorkload does not return if this process was started to run a function of this
// session. It reports whether the process was started for another session.
func (s *session) serveWorkload() (skip bool) {
	wanted := os.Getenv(workloadVariable)
	function, ok := strings.CutPrefix(wanted, s.id+" ")
	if !ok {
		return wanted != ""
	}
	var err error
	switch dir := os.Getenv(dirVariable); function {
	case controlsFunction:
		err = s.serveControls()
	case "RecoverDir":
		err = s.RecoverDir(dir)
	default:
		acks := os.NewFile(ackDescriptor, "acknowledgements")
		err = s.WorkloadDir(dir, func(note string) { acks.WriteString(strconv.Quote(note) + "\n") })
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
	return true
}

// withTempDir calls use with the path of a directory that does not exist yet, in a
// scratch directory that it removes afterwards.
func withTempDir(use func(dir string) error) error {
	scratch, err := os.MkdirTemp("", "crashtest-")
	if err != nil {
		return err
	}
	defer crash.RemoveAll(scratch)
	if scratch, err = crash.RealPath(scratch); err != nil {
		return err
	}
	return use(filepath.Join(scratch, "dir"))
}

func setUpDir(setup func(dir string) error) (r *crash.Recording, err error) {
	err = withTempDir(func(dir string) (err error) {
		if err = os.Mkdir(dir, 0o755); err == nil {
			err = setup(dir)
		}
		if err == nil {
			r, _, err = crash.Load(context.Background(), dir)
		}
		return err
	})
	return r, err
}

// recordOnDir records the test's WorkloadDir. After an injected error, it may fail.
func (s *session) recordOnDir(injector *crash.Injector) (*crash.Recording, error) {
	fsys, err := setUp(&s.Test)
	if err != nil {
		return nil, err
	}
	initial := fsys.recorder.Recording
	if s.SetupDir == nil { // give the files of an FS real permissions and owners
		if initial, err = setUpDir(fsys.Export); err != nil {
			return nil, err
		}
		initial.SectorSize = int64(s.SectorSize)
	}
	r, result, err := s.trace(initial, "WorkloadDir", injector)
	switch {
	case err != nil:
		return nil, fmt.Errorf("recording the workload: %w", err)
	case r.Context != "":
	case result.Failed() && strings.Contains(result.Output, "--- FAIL"):
		return nil, fmt.Errorf("the test failed in the copy of the test process that runs WorkloadDir; that copy skips earlier calls "+
			"of Run and ExpectFailure, so give each its own t.Run\n%s", result.Output)
	case result.Failed():
		return nil, fmt.Errorf("workload: %s: %s", result.Status(), strings.TrimSpace(result.Output))
	case !r.ChangesFiles():
		return nil, fmt.Errorf("the workload changed no file in the directory that it is given\n%s", result.Output)
	default:
		s.traced = result
	}
	return r, nil
}

// trace runs a function of the test in a copy of the test process, on a copy of the
// initial files of a recording.
func (s *session) trace(initial *crash.Recording, function string, injector *crash.Injector) (r *crash.Recording, result trace.Result, err error) {
	program, err := os.Executable()
	if err != nil {
		return nil, result, err
	}
	b := initial.Restart()
	err = withTempDir(func(dir string) (err error) {
		if err := crash.Export(b.State, dir, false); err != nil {
			return err
		}
		scratch := filepath.Dir(dir) // also for the copy's temporary files, which it never removes
		w := trace.Workload{
			Args:    []string{program, "-test.run=" + runPattern(s.t)},
			Env:     environ(workloadVariable+"="+s.id+" "+function, dirVariable+"="+dir, "TMPDIR="+scratch, "GOTMPDIR="+scratch),
			WorkDir: startDir, Dir: dir, Scratch: scratch, Injector: injector,
			AckDescriptor: ackDescriptor, DescribeStack: describeStack,
			DecodeAck: func(line string) string { note, _ := strconv.Unquote(line); return note },
		}
		if function == "RecoverDir" || injector != nil && injector.Nth > 0 {
			w.Timeout = 10 * s.Timeout
		}
		result, err = trace.Record(s.t.Context(), b, w)
		return err
	})
	for _, spot := range result.BlindSpots {
		s.warnBlind(spot)
	}
	for _, note := range result.Notes {
		s.t.Log(note)
	}
	return b.Recording, result, err
}

func environ(more ...string) []string {
	return (&exec.Cmd{Env: append(os.Environ(), more...)}).Environ()
}

// checkDir runs CheckDir on a new copy of an image, because an earlier check may still
// hold files or locks.
func checkDir(test *Test, img crash.Image) error {
	return withTempDir(func(dir string) error {
		if err := crash.Export(img.State, dir, test.WorkloadDir == nil); err != nil {
			return errors.Join(errCannotCheck, err)
		}
		err := callCheck(test, func() error { return test.CheckDir(dir, slices.Clone(img.Acked)) })
		if err == nil {
			img.Watched.Observe(os.DirFS(dir))
		}
		return err
	})
}

var errCannotCheck = errors.New("cannot write the crash image")
