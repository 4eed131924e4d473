package shelltest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"tornpage/internal/crash"
	"tornpage/internal/crash/stacks"
	"tornpage/internal/crash/trace"
	"tornpage/internal/format"
)

// Unless the user sets a timeout, a check gets FirstTimeout on the undamaged directory.
// On a crash image it gets ten times as long as it took there, and at least MinTimeout.
const (
	FirstTimeout = 30 * time.Second
	MinTimeout   = 10 * time.Second
)

// workspace is a temporary directory in which commands run on copies of the user's files.
//
// Programs store absolute paths, so every command sees its copy at the same path: that of slot 0.
// The workload runs there too, and the other slots mount their directory over it.
type workspace struct {
	ignoresOutput bool // what the workload prints is not an acknowledgement

	scratch  string
	original string // the user's directory, or ""
	command  string // the check
	slots    []*slot
	bindErr  error // why the other slots have paths of their own
	unwinder stacks.Unwinder

	timeout  time.Duration
	adaptive bool
	slowest  time.Duration // of the checks before adaptTimeout
}

// slot is the place of one job. It starts when it is first used.
type slot struct {
	parent     string // holds the image and the acknowledgements
	seenAt     string // the path of parent for the job's commands
	mirror     *crash.Mirror
	supervisor *trace.Supervisor
}

func (s *slot) dir() string  { return filepath.Join(s.seenAt, "dir") }
func (s *slot) acks() string { return filepath.Join(s.seenAt, "acks") }

// show writes an image for the slot's next command.
func (s *slot) show(img crash.Image) error {
	if err := errors.Join(s.mirror.Show(img.State), writeAcks(filepath.Join(s.parent, "acks"), img.Acked)); err != nil {
		return fmt.Errorf("cannot write a crash image: %w", err)
	}
	return nil
}

const diskTemp = "/var/tmp"

// tempDir avoids a default temporary directory in memory, where programs behave differently.
func tempDir() string {
	const canWrite = 0o002
	if os.Getenv("TMPDIR") != "" || trace.UnusualFileSystem(os.TempDir()) == "" || trace.UnusualFileSystem(diskTemp) != "" {
		return os.TempDir()
	} else if info, err := os.Stat(diskTemp); err != nil || info.Mode()&canWrite == 0 {
		return os.TempDir()
	}
	return diskTemp
}

var slotPath = regexp.MustCompile(`^((.*)/tornpage-crash-[0-9]+)/[0-9]+/dir$`)

// claim creates the scratch directory of an earlier workspace again, given its $TORNPAGE_DIR.
// That path comes from a saved file, so it must be one that this user's workspace could have.
func claim(dir string) (scratch, parent string) {
	match := slotPath.FindStringSubmatch(dir)
	isTemp := func(temp string) bool {
		real, _ := crash.RealPath(temp)
		return real != "" && real == match[2]
	}
	if match == nil || !slices.ContainsFunc([]string{os.TempDir(), "/tmp", diskTemp}, isTemp) || os.Mkdir(match[1], 0o700) != nil {
		return "", ""
	}
	return match[1], filepath.Dir(dir)
}

// newWorkspace gives the commands the path earlierDir if it can. That may be "".
func newWorkspace(original, check, earlierDir string, jobs int, timeout time.Duration) (w *workspace, err error) {
	w = &workspace{command: check, slots: make([]*slot, jobs), timeout: cmp.Or(timeout, FirstTimeout), adaptive: timeout == 0}
	if original != "" {
		if w.original, err = crash.RealPath(original); err != nil {
			return nil, err
		}
	}
	temp, err := crash.RealPath(tempDir())
	if err != nil {
		return nil, err
	} else if _, inside := crash.Inside(w.original, temp); inside && original != "" {
		return nil, InputError{fmt.Errorf("the temporary directory %s is inside %s, which is only read; "+
			"set TMPDIR to another place", temp, original)}
	}
	var parent string
	if w.scratch, parent = claim(earlierDir); w.scratch == "" {
		if w.scratch, err = os.MkdirTemp(temp, "tornpage-crash-"); err != nil {
			return nil, err
		}
	}
	if err := w.start(parent); err != nil {
		w.close()
		return nil, err
	}
	return w, nil
}

// start starts slot 0, in parent unless that is "". Its supervisor removes the scratch directory
// even if this process is killed. Slot 1 shows whether the system allows bind mounts.
func (w *workspace) start(parent string) (err error) {
	if err := letOthersPass(w.scratch); err != nil {
		return err
	}
	if parent == "" {
		parent, err = w.subdirectory()
	} else {
		err = errors.Join(os.Mkdir(parent, 0o700), letOthersPass(parent))
	}
	if err != nil {
		return err
	}
	w.slots[0], err = w.startSlot(parent, trace.Bind{})
	if err == nil && len(w.slots) > 1 {
		_, w.bindErr = w.slot(1)
	}
	return err
}

// letOthersPass allows the commands of root to switch to another user, as a database
// server needs. That user must know the random name of the subdirectory.
func letOthersPass(dir string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	return os.Chmod(dir, 0o711)
}

func (w *workspace) subdirectory() (string, error) {
	dir, err := os.MkdirTemp(w.scratch, "")
	if err != nil {
		return "", err
	}
	return dir, letOthersPass(dir)
}

func (w *workspace) slot(job int) (*slot, error) {
	if w.slots[job] != nil {
		return w.slots[job], nil
	}
	parent, err := w.subdirectory()
	if err != nil {
		return nil, err
	}
	var bind trace.Bind
	if w.bindErr == nil {
		bind = trace.Bind{Source: parent, Target: w.slots[0].parent}
	}
	w.slots[job], err = w.startSlot(parent, bind)
	return w.slots[job], err
}

func (w *workspace) startSlot(parent string, bind trace.Bind) (*slot, error) {
	supervisor, err := trace.StartSupervisor(w.scratch, bind)
	if err != nil {
		return nil, err
	}
	s := &slot{parent: parent, seenAt: cmp.Or(bind.Target, parent), supervisor: supervisor}
	s.mirror = crash.NewMirror(filepath.Join(parent, "dir"))
	s.mirror.SeenAt = s.dir()
	s.mirror.KeepsSetuid = w.original != "" // not in a replay
	return s, nil
}

func (w *workspace) close() {
	w.unwinder.Close()
	for _, s := range w.slots {
		if s != nil {
			s.mirror.Close()
			s.supervisor.Close()
		}
	}
	_ = crash.RemoveAll(w.scratch) // in case a supervisor was killed
}

func shell(command string) []string { return []string{"/bin/sh", "-c", command} }

// environment returns this process's variables, between defaults and the two of tornpage.
func environment(dir, acks string, defaults ...string) []string {
	return (&exec.Cmd{Env: slices.Concat(defaults, os.Environ(), []string{"TORNPAGE_DIR=" + dir, "TORNPAGE_ACKS=" + acks})}).Environ()
}

// writeAcks replaces the file, whatever an earlier check did to it.
func writeAcks(file string, acks []string) error {
	text := strings.Join(acks, "\n")
	if len(acks) > 0 {
		text += "\n"
	}
	return errors.Join(os.RemoveAll(file), os.WriteFile(file, []byte(text), 0o644), os.Chmod(file, 0o644))
}

// recordingEnvironment switches off what defeats the recorder. Python would delay its
// acknowledgements, Node.js would try io_uring, and LeakSanitizer aborts under ptrace.
func recordingEnvironment(dir, acks string) []string {
	env := environment(dir, acks, "PYTHONUNBUFFERED=1", "UV_USE_IO_URING=0")
	for _, name := range []string{"ASAN_OPTIONS", "LSAN_OPTIONS"} {
		env = append(env, strings.TrimSuffix(name+"=detect_leaks=0:"+os.Getenv(name), ":"))
	}
	return (&exec.Cmd{Env: env}).Environ()
}

// record runs a command in slot 0 on the initial files of a recording; no check may run
// meanwhile. What it prints is acknowledged, unless it is a recovery, which has no injector.
func (w *workspace) record(ctx context.Context, initial *crash.Recording, command string, injector *crash.Injector, timeout time.Duration) (*crash.Recording, trace.Result, error) {
	scratch, err := w.subdirectory()
	if err != nil {
		return nil, trace.Result{}, err
	}
	defer crash.RemoveAll(scratch)
	s, b := w.slots[0], initial.Restart()
	if err := s.show(initial.Initial()); err != nil {
		return nil, trace.Result{}, err
	}
	defer s.removeStrays()
	workload := trace.Workload{
		Args: shell(command), Env: recordingEnvironment(s.dir(), s.acks()), Unwinder: &w.unwinder,
		Dir: s.dir(), Protected: w.original, Scratch: scratch, Injector: injector, Timeout: timeout,
	}
	if injector != nil && !w.ignoresOutput {
		workload.AckDescriptor = 1
	}
	result, err := trace.Record(ctx, b, workload)
	return b.Recording, result, err
}

// removeStrays removes what a workload has left beside its directory, which no image has.
func (s *slot) removeStrays() {
	entries, _ := os.ReadDir(s.parent) // the next image reports a failure
	for _, e := range entries {
		if e.Name() != "dir" {
			_ = crash.RemoveAll(filepath.Join(s.parent, e.Name()))
		}
	}
}

// CheckError is the failure of a check command.
type CheckError struct {
	Status  string // such as "exit code 1"
	Output  string // the end of what it printed
	message string // see messageOf
	result  trace.Result
}

// Error returns the check's message, and how it ended unless that was
// an ordinary exit.
func (e *CheckError) Error() string {
	const maxLength = 300
	line := []rune(e.message)
	if len(line) > maxLength {
		line = append(line[:maxLength], '…')
	}
	switch {
	case len(line) == 0:
		return "the check ended with " + e.Status
	case e.result.ExitCode < 0:
		return fmt.Sprintf("the check ended with %s: %s", e.Status, string(line))
	}
	return string(line)
}

// Is matches crash.ErrHang after a timeout.
func (e *CheckError) Is(target error) bool { return target == crash.ErrHang && e.result.TimedOut }

func (w *workspace) checkIn(s *slot) trace.Command {
	return trace.Command{Args: shell(w.command), Env: environment(s.dir(), s.acks()), Timeout: w.timeout}
}

// check runs the check command on an image. err means that it could not be run.
func (w *workspace) check(ctx context.Context, job int, img crash.Image) (failure *CheckError, err error) {
	s, err := w.slot(job)
	if err != nil {
		return nil, err
	}
	if err := s.show(img); err != nil {
		return nil, err
	}
	began := time.Now()
	result, err := s.supervisor.Run(ctx, w.checkIn(s))
	if w.adaptive {
		w.slowest = max(w.slowest, time.Since(began))
	}
	if err != nil || !result.Failed() {
		img.Watched.Observe(os.DirFS(filepath.Join(s.parent, "dir")))
		return nil, err
	}
	output := strings.NewReplacer(s.dir(), "$TORNPAGE_DIR", s.acks(), "$TORNPAGE_ACKS").Replace(result.Output)
	end := output[max(0, len(output)-trace.MaxOutput):]
	result.Output = "" // a survey keeps every failure
	failure = &CheckError{result.Status(), strings.Clone(strings.TrimSpace(crash.Printable(end))), strings.Clone(messageOf(crash.Printable(output))), result}
	if result.TimedOut {
		failure.Status = "a timeout after " + format.Duration(w.timeout)
	}
	return failure, nil
}

// adaptTimeout must be called before checks run in parallel.
func (w *workspace) adaptTimeout() {
	if w.adaptive {
		w.timeout, w.adaptive = max(MinTimeout, 10*w.slowest).Round(time.Second), false
	}
}

// indented returns the last lines of a command's output, to follow a message.
func indented(output string) string {
	const maxLines = 15
	if output = strings.TrimSpace(output); output == "" {
		return ""
	}
	lines := strings.Split(output, "\n")
	return "\n    " + strings.Join(lines[max(0, len(lines)-maxLines):], "\n    ")
}
